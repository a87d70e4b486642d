package io.meshd.daemon.lab;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;

import io.meshd.testing.Needs;
import java.time.Duration;

/** A PostgreSQL server at port 5432 of a lab host. User and database are "postgres", without a password. */
@Needs({"initdb", "pg_isready", "postgres"})
public final class Postgres {

    private Postgres() {}

    /** Starts the server, and waits until it answers. Its files are in a mount of its own, and end with it. */
    public static void start(LabHost host) {
        host.start("postgres.log", "unshare", "--mount", "--ipc", "sh", "-ec", """
                mount -t tmpfs none /dev/shm
                cd /dev/shm
                as='setpriv --reuid nobody --regid nogroup --clear-groups'
                $as initdb --no-sync --no-locale --auth=trust --username=postgres data
                echo 'host all all all trust' >>data/pg_hba.conf
                exec $as postgres -D data -h '*' -p 5432 -k /dev/shm
                """);
        await(Duration.ofSeconds(30), () -> host.log("postgres.log"),
                () -> assertSucceeds(host.run("pg_isready", "-h", "127.0.0.1", "-p", "5432")));
    }
}
