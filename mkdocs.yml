# The web site. build/site.sh collects its sources, because some pages are outside docs.
site_name: meshd
docs_dir: target/site-sources
site_dir: target/site
use_directory_urls: false

theme:
  name: material
  # The default font comes from another host.
  font: false
  palette:
    primary: blue grey

markdown_extensions:
  - pymdownx.highlight:
      use_pygments: false
  - pymdownx.superfences
  - toc:
      permalink: true

plugins:
  - search
  - redirects:
      # Earlier versions of install.sh print these addresses.
      redirect_maps:
        operations.md: docs/guides/install.md
        userspace.md: docs/guides/without-root.md

nav:
  - Overview: README.md
  - Install: docs/guides/install.md
  - docs/quick-start.md
  - Guides:
      - Connect hosts:
          - docs/guides/invite.md
          - docs/guides/two-homes.md
          - docs/guides/windows-macos.md
          - docs/guides/phone.md
          - docs/guides/wireguard-router.md
          - docs/guides/relay.md
          - docs/guides/blocked-udp.md
          - docs/guides/container.md
          - docs/guides/without-root.md
          - docs/guides/autostart.md
          - docs/guides/fleet.md
          - docs/guides/several-networks.md
          - docs/guides/exchange-keys.md
      - Route traffic:
          - docs/guides/lan.md
          - docs/guides/nas.md
          - docs/guides/site-to-site.md
          - docs/guides/exit-node.md
      - Offer services:
          - docs/guides/dns.md
          - docs/guides/https.md
          - docs/guides/self-hosted.md
          - docs/guides/wake.md
      - Secure the mesh:
          - docs/guides/access.md
          - docs/guides/port-rules.md
          - docs/guides/office.md
          - docs/guides/remove-host.md
          - docs/guides/rotate-key.md
          - docs/guides/administrators.md
      - Operate:
          - docs/guides/members.md
          - docs/guides/web-ui.md
          - docs/guides/outages.md
          - docs/monitoring/README.md
          - docs/guides/configure.md
          - docs/guides/backup.md
          - docs/guides/lost-administrator.md
          - docs/guides/upgrade.md
          - docs/guides/uninstall.md
  - docs/troubleshooting.md
  - FAQ: docs/faq.md
  - Concepts:
      - docs/concepts/how-it-works.md
      - docs/concepts/nat.md
      - docs/concepts/security.md
      - docs/performance.md
      - docs/coming-from.md
  - Reference:
      - Commands: docs/reference/cli.md
      - Configuration: docs/reference/configuration.md
      - authorized_keys.example/README.md
      - docs/reference/connectivity.md
      - docs/reference/installation.md
      - docs/reference/containers.md
      - docs/reference/trust.md
      - docs/reference/policy.md
      - docs/reference/devices.md
      - docs/reference/gateways.md
      - docs/reference/firewalls.md
      - docs/reference/dns.md
      - docs/reference/https.md
      - docs/examples/certificates/README.md
      - docs/reference/userspace.md
      - docs/reference/wireguard-app.md
      - docs/reference/kernel.md
      - docs/reference/web-ui.md
      - docs/reference/history.md
      - docs/monitoring/logs.md
      - docs/reference/restore.md
      - docs/glossary.md
  - For developers:
      - docs/architecture.md
      - docs/developers/internals.md
      - docs/developers/protocol.md
      - docs/developers/control.md
      - docs/developers/benchmarks.md
      - docs/schema/README.md
      - docs/examples/embed/README.md
      - CONTRIBUTING.md
      - packaging/README.md
      - SECURITY.md
  - CHANGELOG.md
  - All pages: docs/README.md
