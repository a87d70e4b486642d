# A scrape configuration: each host serves its own metrics, here read over the mesh itself or on the same host.
global:
  scrape_interval: 15s
rule_files:
  - meshd-alerts.yml
scrape_configs:
  - job_name: meshd
    scrape_timeout: 5s
    static_configs:
      - targets:
          - 127.0.0.1:9000
