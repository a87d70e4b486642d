package io.meshd.operator.cli;

import io.meshd.config.files.Home;
import io.meshd.control.history.HistoryFile;
import io.meshd.operator.cli.common.ExitStatus;
import java.util.LinkedHashMap;
import java.util.Map;

/** Text about all commands, for the command reference and the manual pages. */
final class Conventions {
    static final String SUMMARY = "mesh VPN without a server";
    static final String ABOUT = "meshd joins hosts into one private network without a server. Each host trusts the "
            + "keys of others, as with ssh. Hosts connect directly, through NATs, or by a relay, which sees only "
            + "encrypted packets.";
    static final String OPTIONS = "Options can stand before or after the command, as --option VALUE or "
            + "--option=VALUE. In `meshd ping`, -c followed by a number is the count. Results go to standard output, "
            + "everything else to standard error. For a mistyped command, option or name, meshd proposes the nearest "
            + "one. For a command or option of another VPN, it names its own. On a narrow terminal, lines break "
            + "between words, and tables leave out columns and shorten texts; a pipe or file gets everything. "
            + "`meshd help` lists the daily commands, and `meshd help --all` lists all.";
    static final String JSON = "Commands that report accept --format text|json, or --json for short. The output is "
            + "one JSON document with names in snake_case and times in RFC 3339 (UTC). Rates and sizes are plain "
            + "numbers in the unit that the name of the field contains. Later versions may add fields, and remove "
            + "none.";

    private Conventions() {}

    static Map<String, String> exitStatus() {
        Map<String, String> meanings = new LinkedHashMap<>();
        meanings.put(Integer.toString(ExitStatus.DONE), "Done.");
        meanings.put(Integer.toString(ExitStatus.FAILED),
                "The operation failed, the daemon refused a rule or a name, or the output could not be written. "
                        + "One line on standard error says why, and what to do next.");
        meanings.put(Integer.toString(ExitStatus.USAGE),
                "Wrong usage, or an invalid value or configuration. The message names the file, line and key, and "
                        + "what is expected.");
        return meanings;
    }

    static Map<String, String> environment() {
        Map<String, String> meanings = new LinkedHashMap<>();
        meanings.put(Home.VARIABLE, "The same as --home, which takes precedence.");
        meanings.put("COLUMNS", "The width of the terminal, if it is exported.");
        meanings.put("NO_COLOR", "If set and not empty, text has no colours. The same holds if TERM is dumb.");
        meanings.put("MESHD_TRACE", "If set, an internal error shows its stack trace.");
        return meanings;
    }

    static Map<String, String> signals() {
        Map<String, String> meanings = new LinkedHashMap<>();
        for (DaemonSignal signal : DaemonSignal.values()) {
            meanings.put("SIG" + signal.name(), signal.meaning() + " As `meshd " + signal.command() + "`.");
        }
        return meanings;
    }

    static Map<String, String> files() {
        Home home = Home.system();
        Map<String, String> meanings = new LinkedHashMap<>();
        meanings.put(home.config().toString(), "The configuration, see meshd.toml(5). It is optional.");
        meanings.put(home.operatorTrust() + "/NAME.pub",
                "The trusted peers, one file each. `meshd trust` writes them.");
        meanings.put(home.admittedTrust() + "/NAME.pub", "Peers that the daemon admitted itself.");
        meanings.put(home.identity().toString(), "The secret key of this host, mode 0600.");
        meanings.put(home.state() + "/", "What the daemon remembers between runs.");
        meanings.put(home.revoked().toString(),
                "Keys that were untrusted. No administrator and no older invitation can admit them again.");
        meanings.put(home.decisions().toString(), "The decisions of the administrators: see `meshd decisions`.");
        meanings.put(home.knownPeers().toString(), "Names and keys of newcomers that an open host admitted.");
        meanings.put(home.state().resolve(HistoryFile.NAME).toString(), "What `meshd history` shows; always 8 MiB.");
        meanings.put(home.log().toString(), "The log of a daemon started with --detach.");
        meanings.put(home.socket().toString(), "The control socket of the running daemon.");
        meanings.put(home.pidFile().toString(), "The process ID of the daemon.");
        return meanings;
    }
}
