package io.meshd.operator.cli.services;

import io.meshd.config.Config;
import io.meshd.config.ConfigEdit;
import io.meshd.config.ConfigException;
import io.meshd.config.files.FileException;
import io.meshd.config.ports.HttpsSite;
import io.meshd.config.ports.PortForward;
import io.meshd.config.ports.SiteTarget;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.NotRunningException;
import io.meshd.control.Texts;
import io.meshd.control.services.SiteTrialsReport;
import io.meshd.control.services.SitesReport;
import io.meshd.identity.HostPort;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.trust.ServiceCommand;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Adds or removes a site: {@code meshd expose --https}. */
public final class SiteCommand {
    private SiteCommand() {}

    public static void run(Invocation invocation, boolean removes)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        if (invocation.arguments().size() != (removes ? 1 : 2)) {
            throw invocation.usage(removes
                    ? "--https --remove needs a NAME, and nothing else"
                    : "--https needs a NAME and a HOST:PORT");
        }
        Config config = invocation.config();
        String[] front = invocation.peer().replaceFirst("^https://", "").replaceFirst("/$", "").split(":", 2);
        String name = CertifiedNames.parse(invocation, config, front[0]);
        List<HttpsSite> wanted = new ArrayList<>(config.services().https());
        boolean wasThere = wanted.removeIf(one -> one.name().equals(name));
        if (removes) {
            if (!wasThere) {
                throw CommandException.failed(name + " is not in the list: see `meshd expose`");
            }
            ServiceCommand.configure(invocation, new ConfigEdit().setList("services", "https", wanted),
                    name + " is closed");
            return;
        }
        if (String.valueOf(invocation.argument(1)).startsWith("https+insecure:")) {
            throw invocation.usage("write https://HOST:PORT, and add --insecure if HOST is not localhost");
        }
        HttpsSite site = invocation
                .parsed("https",
                        name + (front.length == 1 ? "" : ":" + front[1]) + "=" + invocation.argument(1)
                                + options(invocation).map(word -> "+" + word).collect(Collectors.joining()),
                        HttpsSite::parse);
        wanted.add(site);
        CertifiedNames.requirePossible(wanted, config.services().certificates(), config.userspace().expose());
        check(invocation, config, site);
        ServiceCommand.configure(invocation, new ConfigEdit().setList("services", "https", wanted),
                name + " leads to " + site.target());
        tellEffects(invocation, config, site);
        tellResult(invocation, site);
    }

    /** The {@link HttpsSite.Option}s on the command line. */
    public static Stream<String> options(Invocation invocation) {
        return Stream.of(HttpsSite.Option.values()).map(HttpsSite.Option::word).filter(invocation::has);
    }

    private static void check(Invocation invocation, Config config, HttpsSite site)
            throws CommandException, ConfigException, ControlException, IOException {
        SiteTarget target = site.target();
        if (site.has(HttpsSite.Option.INSECURE) && !target.scheme().hasTls()) {
            throw invocation.usage("--insecure needs a target with https:// or grpcs://");
        } else if (site.has(HttpsSite.Option.CONTAINERS) && config.tun().mode().hasProxy()) {
            throw CommandException.failed("--containers needs an interface. In user space, containers use the proxy: "
                    + "see `meshd help proxy`");
        }
        Exposing.requireUnshared(invocation, target.toString(),
                other -> other.userspace().expose().stream().anyMatch(target::isTargetOf)
                        || other.services().https().stream().map(HttpsSite::target).anyMatch(target::isSameService));
        HostPort address = target.address();
        if (address != null) {
            Exposing.requireService(config, new PortForward(site.ports().getFirst(), address));
        }
        for (PortForward.Port port : site.ports()) {
            Exposing.requireFree(invocation, config, port, port.number() != site.port()
                    ? "leave out --redirect"
                    : "choose another port, as in `meshd expose --https " + site.name() + ":PORT " + target
                            + "`. If that is a web server, it can serve the name itself, with the files of `meshd cert "
                            + site.name() + "`");
        }
    }

    private static void tellEffects(Invocation invocation, Config before, HttpsSite site) {
        before.services().https().stream().filter(one -> one.name().equals(site.name()) && !one.equals(site))
                .forEach(one -> invocation.note("this replaces " + one));
        site.ports().stream().filter(port -> !Exposing.ports(before).contains(port))
                .forEach(port -> invocation.note("meshd takes " + port + " of this host's mesh addresses"
                        + (before.tun().mode().hasProxy()
                                ? ""
                                : ", so no other server can listen at 0.0.0.0:" + port.number())));
        if (site.has(HttpsSite.Option.REDIRECT)) {
            invocation.note("if the mesh has rules, the redirect needs one for tcp/80");
        }
    }

    private static void tellResult(Invocation invocation, HttpsSite site)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        String host = CertifiedNames.await(invocation, site.name());
        SiteTrialsReport.Site trial = trials(invocation).stream().filter(one -> one.name().equals(site.name()))
                .findFirst().orElse(null);
        if (trial != null) {
            trial.warnings().forEach(invocation::warn);
        }
        String visitors = trial == null ? null : visitors(invocation, site);
        if (site.has(HttpsSite.Option.REWRITE_HOST)) {
            invocation.warn("--rewrite-host defeats the check that guards a service without a password. "
                    + "The site is open to " + Objects.requireNonNullElse(visitors, "all whom the policy allows it")
                    + ": set a password in the service");
        } else if (visitors != null) {
            invocation.note("the policy opens " + site.name() + " to " + visitors);
        }
        if (host == null) {
            return;
        }
        String url = "https://" + HttpsSite.authority(host, site.port());
        if (trial == null || trial.serving()) {
            invocation.line("serving " + url);
        } else {
            invocation.note(url + " does not work yet. The daemon keeps trying: see `meshd status`");
        }
        boolean hasProxy = invocation.config().tun().mode().hasProxy();
        if (hasProxy) {
            invocation.note("programs of this host itself reach the site only through `meshd proxy`");
        }
        if (!host.equals(site.name())) {
            invocation.note("for browsers to accept the certificate, run `" + (hasProxy ? "" : "sudo ")
                    + "meshd cert --trust` once on each machine");
        }
    }

    private static @Nullable String visitors(Invocation invocation, HttpsSite site)
            throws CommandException, ControlException, IOException {
        return invocation.daemon().ask(new ControlRequest.Sites(null), SitesReport.class).sites().stream()
                .filter(one -> one.name().equals(site.name())).findFirst()
                .map(one -> one.allowed().contains("all")
                        ? "all peers, their devices and the networks behind them"
                        : one.allowed().isEmpty()
                                ? "no other member, until `meshd allow` adds a rule"
                                : Texts.list(one.allowed()))
                .map(peers -> site.has(HttpsSite.Option.CONTAINERS)
                        ? "all containers of this host, and to " + peers
                        : peers)
                .orElse(null);
    }

    /** Lets the daemon try its sites. Empty if none runs, this user may not ask it, or it has an earlier version. */
    public static List<SiteTrialsReport.Site> trials(Invocation invocation)
            throws CommandException, ControlException, IOException {
        try {
            return invocation.daemon().ask(ControlRequest.Simple.TRY_SITES, SiteTrialsReport.class).sites();
        } catch (NotRunningException | FileException _) {
            return List.of();
        } catch (ControlException e) {
            if (e.code() != ControlException.Code.UNKNOWN_COMMAND) {
                throw e;
            }
            return List.of();
        }
    }
}
