#!/usr/bin/env bash
# Makes a release of the last commit: a folder for a static web server. See usage below, and packaging/README.md.
set -euo pipefail
caller=$PWD
cd "$(dirname "$0")/.."
. build/lib/needs.sh
umask 022

usage() {
    cat <<'END'
Usage: build/release.sh URL KEY [FOLDER]

URL     where a web server will serve the folder
KEY     a file with the public keys that hosts will trust; build/sign.sh then signs the release.
        Or the fingerprint of a secret key of gpg, to build and sign on this machine.
FOLDER  must not exist; default: target/release
END
}

fail() {
    echo "error: $*" >&2
    exit 1
}

[[ ${1:-} != -h && ${1:-} != --help ]] || { usage && exit; }
(($# == 2 || $# == 3)) || { usage >&2 && exit 2; }
url=${1%/} key=$2
result=${3:-$PWD/target/release}
[[ $result == /* ]] || result=$caller/$result
# The address is written into scripts and sources lists as it is.
[[ $url =~ ^https?://[][A-Za-z0-9._~:/-]+$ ]] || fail "$url is no http or https URL of letters, digits and ._~:/-"
[[ ! -e $result ]] || fail "$result exists"
git diff --quiet HEAD || fail "a release is made of a commit: commit or stash the changes"
needs_root_on_x86_64
needs jdk mvn=maven gpg=gpg gpg-agent=gpg-agent mmdebstrap=mmdebstrap buildah=buildah jq=jq \
    /usr/share/keyrings/debian-archive-keyring.gpg=debian-archive-keyring

downloads=$PWD/.build/release-downloads
mkdir -p "$downloads" "$(dirname "$result")"
work=$(mktemp -d /var/tmp/meshd-release.XXXXXX)
trap 'rm -rf --one-file-system "$work"' EXIT
# Apt downloads as a user of its own.
chmod 755 "$work"
out=$work/release

public=$key
[[ $public == /* ]] || public=$caller/$public
if [[ ! -f $public ]]; then
    gpg --local-user "$key" --armor --detach-sign </dev/null >/dev/null || fail "$key is neither a file nor a key that gpg can sign with"
    gpg --export "$key" >"$work/public"
    # The build finds neither the files of gpg nor its agent.
    unshare --mount sh -ec 'mount -t tmpfs none "$1"; mount -t tmpfs none "$2"; shift 2; exec "$@"' - \
        "$(gpgconf --list-dirs socketdir)" "$(gpgconf --list-dirs homedir)" build/release.sh "$url" "$work/public" "$result"
    build/sign.sh "$result" "$key"
    exit
fi
mkdir -m 700 "$work/gpg"
gpg=(gpg --homedir "$work/gpg" --batch --quiet --no-autostart)
keys=$("${gpg[@]}" --show-keys --with-colons "$public") || fail "$public has no keys of gpg"
! grep -q '^sec:' <<<"$keys" || fail "$public has a secret key, which the build must not see: use gpg --export"
# Some versions of rpm refuse the whole file then.
! grep -q '^pub:[er]:' <<<"$keys" || fail "$public has an expired or revoked key: renew it, or leave it out"
maintainer=$(awk -F: '$1 == "uid" && !found++ { print $10 }' <<<"$keys")
[[ $maintainer == *'<'*@*'>' ]] || fail "the key needs a name and a mail address, which the packages give as their maintainer"
"${gpg[@]}" --import "$public" 2>/dev/null || fail "gpg cannot import $public"

git clone --quiet --config advice.detachedHead=false . "$work/source"
cd "$work/source"
dist=daemon/target/dist
plain_version=$(sed -n 's|^  <version>\(.*\)</version>|\1|p' pom.xml)
tag=$(git tag --points-at HEAD --list 'v*')
[[ -z $tag || $tag == "v$plain_version" ]] || fail "the commit has the tag $tag, but pom.xml has the version $plain_version"
version=$(build/version.sh "$plain_version")
SOURCE_DATE_EPOCH=$(git log -1 --no-show-signature --format=%ct)
export SOURCE_DATE_EPOCH
mkdir -p "$out"/{apt/pool,rpm,archives}
# packaging/prepare.sh puts the second file into the packages. The comment tells packaging/update-key which keys are newer.
"${gpg[@]}" --armor --comment "meshd release $SOURCE_DATE_EPOCH" --export-options export-minimal --export |
    tee "$out/key.asc" >packaging/release/key.asc

# fetch_debian ARCHITECTURE: unpacks Debian 13's programs for the image, and its JDK. Runs none of them.
fetch_debian() {
    local system=$work/system-$1 debs=$downloads/$1 package
    mkdir -p "$debs"
    # Apt checks the signatures, and keeps a JDK that it has already.
    debs=$debs work=$work mmdebstrap --quiet --variant=extract --architectures="$1" --skip=check/qemu \
        --include="$(grep -v '^#' packaging/release/image-packages | paste -sd,)" \
        --setup-hook='mkdir -p "$1"/usr/bin "$1"/usr/sbin "$1"/usr/lib && ln -s usr/bin usr/sbin usr/lib "$1"' \
        --extract-hook='export APT_CONFIG=$MMDEBSTRAP_APT_CONFIG
            java="openjdk-25-jre-headless openjdk-25-jdk-headless"
            cd "$debs" && apt-get -qq -o APT::Sandbox::User=root download $java || exit
            for package in $java; do
                ls -v "$debs/$package"_*.deb | head -n -1 | xargs -r -d "\n" rm
            done
            cp -r "$1/var/cache/apt/archives" "$work/debs"' \
        trixie "$system"
    # Where scanners look for the packages of an image without dpkg.
    mkdir -p "$system/var/lib/dpkg/status.d"
    for package in "$work"/debs/*.deb; do
        dpkg-deb --field "$package" >"$system/var/lib/dpkg/status.d/$(dpkg-deb --field "$package" Package)"
    done
    dpkg-deb --show --showformat='${Package} ${Version} ${Architecture}\n' "$debs"/openjdk-25-jre-*.deb >>"$work/debian"
    for package in "$work"/debs/*.deb; do
        dpkg-deb --show --showformat='${Package} ${Version} ${Architecture}\n' "$package"
    done >>"$work/debian"
    rm -r "$work/debs"
    cp -al "$system" "$work/java-$1"
    for package in "$debs"/*.deb; do
        dpkg-deb --extract "$package" "$work/java-$1"
    done
}

# build ARCHITECTURE MACHINE ARGUMENT...: makes the packages. Their files get the whole version, for caches on the way.
build() {
    maven -Punchecked -DskipTests \
        "-Druntime.system=$work/java-$1" "-Dpackages.maintainer=$maintainer" "${@:3}" || return
    mv "$dist/meshd_${plain_version}_$1.deb" "$out/apt/pool/meshd_${version}_$1.deb"
    mv "$dist/meshd-$plain_version.$2.rpm" "$out/rpm/meshd-$version-1.$2.rpm"
    mv "$dist"/meshd-"$plain_version"-{"linux-$2.tar.gz",portable.zip} "$out/archives"
}

finish_maven_repository() {
    local file
    find "$out/maven" -name '*-tests.jar*' -delete
    for file in "$out"/maven/io/meshd/*/maven-metadata.xml; do
        sed -i "s/<lastUpdated>[0-9]*/<lastUpdated>$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S)/" "$file"
        md5sum <"$file" | head -c 32 >"$file.md5"
        sha1sum <"$file" | head -c 40 >"$file.sha1"
    done
}

# Maven knows the Java libraries; the runtime and the programs of the image are Debian's.
list_components() {
    sort "$work/debian" | jq --raw-input --slurpfile libraries daemon/target/unchecked/bom.json --null-input '
        [inputs | split(" ") | "pkg:deb/debian/\(.[0])@\(.[1] | @uri)?arch=\(.[2])&distro=debian-13" as $purl
            | {type: "library", "bom-ref": $purl, name: .[0], version: .[1], purl: $purl}] as $debian
        | $libraries[0] | .components += $debian' >"$out/archives/meshd-$plain_version.cdx.json"
}

make_image() {
    local pair root buildah=(buildah --root "$work/images" --runroot "$work/images-run" --storage-driver vfs)
    for pair in amd64:x86_64 arm64:aarch64; do
        root=$work/system-${pair%:*}
        packaging/release/fill-image "$root" "$out/archives/meshd-$plain_version-linux-${pair#*:}.tar.gz"
        "${buildah[@]}" build --quiet --platform "linux/${pair%:*}" --timestamp "$SOURCE_DATE_EPOCH" --identity-label=false \
            --label "org.opencontainers.image.version=$version" --label "org.opencontainers.image.url=$url" \
            --manifest meshd --file "$PWD/packaging/release/Containerfile" "$root" >/dev/null
    done
    "${buildah[@]}" manifest push --quiet --all meshd "oci:$out/image:$plain_version"
    # Covers every byte of both architectures, in whichever registry they are.
    jq --raw-output '.manifests[-1].digest' "$out/image/index.json" >"$out/image.digest"
}

for architecture in amd64 arm64; do
    with_progress "fetching Debian's programs for $architecture" fetch_debian $architecture
done
with_progress "building for x86-64" build amd64 x86_64 -Dmaven.install.skip -Prelease deploy \
    "-DaltDeploymentRepository=release::file://$out/maven"
with_progress "building for ARM64" build arm64 aarch64 -Paarch64 -pl daemon -am package
with_progress "making the image" make_image
finish_maven_repository
list_components
(cd "$out/archives" && sha256sum meshd-* >SHA256SUMS)

sed -e "s|@URL@|$url|; s|@VERSION@|$plain_version|" -e "/^@KEY@$/{r $out/key.asc" -e 'd}' \
    -e '/^# @RPM_KEY@$/{r packaging/rpm-key.sh' -e 'd}' packaging/release/install.sh >"$out/install.sh"
build/site.sh "$url" >/dev/null
cp -r target/site/. packaging/release/compose.yaml "$out"
mv "$out" "$result"
echo "meshd $version is in $result; once build/sign.sh has signed it, serve it at $url"
