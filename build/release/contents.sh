#!/usr/bin/env bash
# Gives the parts of a release to the programs that users have: dnf, a registry and a container runtime, Maven, the linters.
# Usage: build/release/contents.sh RELEASE
set -euo pipefail
. "$(dirname "$0")/steps.sh"
needs jdk mvn=maven skopeo=skopeo umoci=umoci jq=jq lintian=lintian rpmlint=rpmlint gpg=gpg gpgv=gpgv
version=$(sed -n "s/^version='\(.*\)'/\1/p" "$release/install.sh")

by_dnf() {
    use_dnf beta
    sed -i 's/<revision>/<revision>1/' "$work/served/rpm/repodata/repomd.xml"
    refused "dnf refuses a changed index" 'Bad GPG signature' on beta "$install sh"
    restore
    spoil "$work"/served/rpm/*.x86_64.rpm
    refused "and a changed package" "checksum doesn't match" on beta "$install sh"
    restore
    step "dnf installs" on beta "$install MESHD_NO_CACHE=1 sh"
    step "a package with a good signature" on beta "curl -fsSO $url/rpm/$(basename "$release"/rpm/*.x86_64.rpm) &&
        rpm -K meshd-*.rpm | grep 'signatures OK'"
    step "whose service runs" on beta "meshd status"
}

by_registry() {
    printf '%s\n' 'version: 0.1' 'storage: {filesystem: {rootdirectory: /root/registry}}' 'http: {addr: ":5000"}' \
        >"$folder/run/alpha/system/root/registry.yml"
    on alpha "systemctl stop docker-registry; systemd-run --quiet docker-registry serve /root/registry.yml"
    local image=docker://192.168.64.1:5000/meshd:$version
    soon "skopeo copies the image to a registry" 20 in_lan skopeo copy --all --preserve-digests --dest-tls-verify=false \
        "oci:$release/image:$version" "$image"
    image=${image%:*}@$(<"$release/image.digest")
    step "whose signed digest has both architectures" jq -e '[.manifests[].platform.architecture] | sort == ["amd64", "arm64"]' \
        <(in_lan skopeo inspect --raw --tls-verify=false "$image")
    step "and returns one" in_lan skopeo copy --src-tls-verify=false "$image" "oci:$work/image:meshd"
}

# With the user and the variables of the container, as an engine does it.
in_container() {
    jq '.process | .args = $ARGS.positional' "$work/$1/changed.json" --args "${@:2}" >"$work/process.json"
    crun --root "$work/crun" --cgroup-manager disabled exec --process "$work/process.json" "$1"
}

# run_container NAME NUMBER JQ [COMMAND...]: runs the image with crun, in a network of its own, changed as in packaging/release/compose.yaml.
run_container() {
    local bundle=$work/$1
    umoci unpack --image "$work/image:meshd" "$bundle"
    # As an engine fills a new volume.
    cp -a "$bundle/rootfs/var/lib/meshd-userspace" "$bundle/volume"
    step "beta invites the container $1" on beta "meshd invite --name $1"
    grep -o 'meshd://[^ ]*' <<<"$output" | head -n 1 >"$bundle/invitation"
    ip -n "$lan-$1" link add eth0 type veth peer name "$1" netns "$lan"
    ip -n "$lan" link set "$1" master lan up
    ip -n "$lan-$1" -batch - <<<$'link set lo up\nlink set eth0 up\n'"address add 192.168.64.$2/24 dev eth0"
    jq --arg net "/run/netns/$lan-$1" --arg secret "$bundle/invitation" '.process.terminal = false
        | .process.env += ["MESHD_JOIN=/run/secrets/invitation", "MESHD_NO_CACHE=1"] | del(.linux.resources, .process.rlimits)
        | .mounts += [{destination: "/run/secrets/invitation", type: "bind", source: $secret, options: ["bind", "ro"]}]
        | .mounts |= map(select(.type != "cgroup")) | (.linux.namespaces[] | select(.type == "network")).path = $net
        | '"$3" "$bundle/config.json" >"$bundle/changed.json"
    # crun refuses a host that has cgroups of both versions.
    unshare --mount sh -c 'umount --recursive --lazy /sys/fs/cgroup; mount -t cgroup2 none /sys/fs/cgroup; exec "$@"' - \
        crun --root "$work/crun" --cgroup-manager disabled run --bundle "$bundle" --config "$bundle/changed.json" "$1" \
        </dev/null &>"$bundle/log" &
    disown
    ip netns exec "$lan-$1" python3 -m http.server --directory "$release" 80 &>/dev/null &
    disown
    soon "it starts" 60 sh -c "cat '$bundle/log'; grep -q 'meshd is ready' '$bundle/log'"
    (($# == 3)) || step "and runs ${*:4}" in_container "$1" "${@:4}"
    soon "the service beside it answers at $1.mesh" 60 on beta "curl -fsS -m 5 http://$1.mesh/key.asc"
    step "its health check passes" in_container "$1" meshd daemon status
    crun --root "$work/crun" --cgroup-manager disabled kill "$1" TERM
    soon "it stops at SIGTERM" 15 sh -c "! test -e '$work/crun/$1'"
}

by_maven() {
    cp -r docs/examples/embed/client "$work/client"
    sed -i "s|</project>|<repositories><repository><id>meshd</id><url>$url/maven</url>\\
        <releases><checksumPolicy>fail</checksumPolicy></releases></repository></repositories></project>|" "$work/client/pom.xml"
    # Plugins and JNA come from this machine's downloads, because the network has no way out.
    mkdir "$work/plugins"
    sed '/<dependencies>/,/<\/dependencies>/d' docs/examples/embed/client/pom.xml >"$work/plugins/pom.xml"
    step "this machine has Maven's plugins" env "JAVA_HOME=$(find_java bin/javac)" mvn -B -f "$work/plugins" package
    mkdir -p "$work/m2/io"
    find ~/.m2/repository -mindepth 1 -maxdepth 1 ! -name io -exec ln -st "$work/m2" {} +
    find ~/.m2/repository/io -mindepth 1 -maxdepth 1 ! -name meshd -exec ln -st "$work/m2/io" {} +
    # The usual settings block plain HTTP.
    echo '<settings/>' >"$work/settings.xml"
    step "a fresh Maven project gets the library" in_lan env "JAVA_HOME=$(find_java bin/javac)" mvn -B -f "$work/client" \
        --global-settings "$work/settings.xml" "-Dmaven.repo.local=$work/m2" package
    step "from the release" cmp {"$work/m2","$release/maven"}"/io/meshd/meshd-library/$version/meshd-library-$version.jar"
}

gpg --homedir "$work" --quiet --dearmor <"$release/key.asc" >"$work/key.gpg"
for file in install.sh compose.yaml image.digest; do
    step "$file is signed" gpgv --keyring "$work/key.gpg" "$release/$file.asc" "$release/$file"
done
step "lintian passes" lintian --allow-root --fail-on error,warning "$release"/apt/pool/*.deb
step "rpmlint passes" rpmlint --config packaging/rpm/rpmlint.toml --strict "$release"/rpm/*.rpm
step "the components have the runtime" jq -e '.bomFormat == "CycloneDX" and
    ([.components[].name] | contains(["openjdk-25-jre-headless", "libc6", "netty-handler"]))' "$release"/archives/*.cdx.json

needs crun=crun rpm=rpm
make_dnf_system bookworm
start_hosts
# So that their networks end with the others.
hosts="alpha beta wiki notes"
ip netns add "$lan-wiki"
ip netns add "$lan-notes"
serve
by_dnf
by_registry
run_container wiki 11 '.process.capabilities |= map_values(["CAP_NET_ADMIN", "CAP_NET_BIND_SERVICE"])
    | .linux.devices += [{path: "/dev/net/tun", type: "c", major: 10, minor: 200, fileMode: 438}]'
run_container notes 12 '.process.capabilities = {} | .process.user = {uid: 65534, gid: 65534} | .root.readonly = true
    | .mounts += [{destination: "/var/lib/meshd-userspace", type: "bind", source: "volume", options: ["bind"]}]
    | .process.env += ["MESHD_HOME=/var/lib/meshd-userspace"] | .process.args += ["--userspace"]' meshd expose 80
by_maven
echo passed
