package io.meshd.daemon.lab;

import io.meshd.operator.docs.Page;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** Makes images on a {@link DebianServer}, which reaches no registry. */
public final class ContainerImages {
    /** Copies the installed files of a release's packages, and of those that they depend on, into the folder root. */
    private static final String SYSTEM = """
            cd "$(mktemp -d)"; mkdir -p root/usr/bin root/usr/sbin root/usr/lib root/usr/lib64
            ln -s usr/bin usr/sbin usr/lib usr/lib64 root
            packages=$(apt-cache depends --recurse --installed --important $(grep -v '^#' %s | tr , ' ') | grep '^[a-z]')
            dpkg -L $packages 2>/dev/null | sed -n 's|^/||p' | sort -u | grep -v '^\\(proc\\|sys\\|dev\\|run\\)/' |
                tar -C / --no-recursion --ignore-failed-read -cT - 2>/dev/null | tar -C root --keep-directory-symlink -x
            """
            .formatted(Page.ROOT.resolve("packaging/release/image-packages"));
    private static final Path FILL = Page.ROOT.resolve("packaging/release/fill-image");

    private final DebianServer server;
    private final String engine;

    /** {@code engine} is "docker" or "podman". */
    public ContainerImages(DebianServer server, String engine) {
        this.server = server;
        this.engine = engine;
    }

    /** The archive that {@code mvn package} has left. */
    public static Optional<Path> archive() {
        Path folder = Page.ROOT.resolve("daemon/target/dist");
        try (Stream<Path> files = Files.isDirectory(folder) ? Files.list(folder) : Stream.empty()) {
            return files.filter(file -> file.toString().endsWith(".tar.gz")).findFirst();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Makes the image of a release, as {@code build/release.sh} does. */
    public void release(String tag) {
        build(tag, Page.ROOT, "");
    }

    /** Makes the image of an earlier version, with its own launcher and libraries, and the Java runtime of today. */
    public void release(String tag, ReleasedMeshd.Version version) {
        Path old = Page.ROOT.resolve(".build/released").resolve(version.commit());
        build(tag, old, """
                (cd root/usr/lib/meshd; rm -r lib/*.jar native libexec/container-init; old=%s
                cp -r $old/daemon/target/dist/lib $old/daemon/target/dist/native .; cp $old/packaging/meshd bin
                cp $old/packaging/launch.sh $old/packaging/caches.sh $old/packaging/make-caches libexec)
                """.formatted(old));
    }

    private void build(String tag, Path checkout, String changes) {
        server.shell(SYSTEM + FILL + " root " + archive().orElseThrow() + "\n" + changes
                + "%s build -q -t %s -f %s root; rm -r root".formatted(engine, tag,
                        checkout.resolve("packaging/release/Containerfile")));
    }

    /** Keeps the containers of an image from making start-up caches, which takes the processors for a minute. */
    public void withoutCaches(String tag) {
        server.shell("printf 'FROM %2$s\\nENV MESHD_NO_CACHE=1\\n' | %1$s build -q -t %2$s -".formatted(engine, tag));
    }

    /** Stands in for the base of {@code packaging/Containerfile}, with its packages installed already. */
    public void debian() {
        server.shell(SYSTEM + """
                ln -sf true root/usr/bin/apt-get; cp /etc/passwd /etc/group root/etc
                for program in iptables iptables-save ip6tables ip6tables-save; do
                    ln -s xtables-nft-multi root/usr/sbin/$program
                done
                tar -C root -c . | %s import - docker.io/library/debian:stable-slim; rm -r root
                """.formatted(engine));
    }

    /** Stands in for nginx: the web server of busybox, whose page is "hello". */
    public void nginx() {
        server.importBusybox(engine);
        server.shell("""
                printf '%%s\\n' 'FROM busybox' 'RUN mkdir /www && echo hello >/www/index.html' \\
                    'CMD ["httpd", "-f", "-h", "/www"]' | %s build -q -t nginx -
                """.formatted(engine));
    }
}
