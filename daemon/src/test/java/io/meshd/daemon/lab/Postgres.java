package io.meshd.daemon.lab;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;

import java.time.Duration;

/** A PostgreSQL server at port 5432 of a lab host. User and database are "postgres", without a password. */
public final class Postgres {

    private Postgres() {}

    /** Starts the server, and waits until it answers. Its files are in a mount of its own, and end with it. */
    public static void start(LabHost host) {
        host.start("postgres.log", "unshare", "--mount", "--ipc", "sh", "-ec", """
                mount -t tmpfs none /dev/shm
                cd /dev/shm
                PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -1):$PATH
                as='setpriv --reuid postgres --regid postgres --clear-groups'
                $as initdb --no-sync --no-locale --auth=trust data
                echo 'host all all all trust' >>data/pg_hba.conf
                exec $as postgres -D data -h '*' -p 5432 -k /dev/shm
                """);
        await(Duration.ofSeconds(30), () -> host.log("postgres.log"),
                () -> assertSucceeds(host.run("pg_isready", "-h", "127.0.0.1", "-p", "5432")));
    }
}
