#!/usr/bin/env bash
# Signs a release that build/release.sh has built, and makes the indexes of its repositories. Runs nothing of the release.
set -euo pipefail
. "$(dirname "$0")/lib/needs.sh"
umask 022

usage() {
    cat <<'END'
Usage: build/sign.sh FOLDER KEY

FOLDER  the release; a second run replaces its signatures
KEY     fingerprint of a secret key of gpg, whose public key the release was built with
END
}

fail() {
    echo "error: $*" >&2
    exit 1
}

[[ ${1:-} != -h && ${1:-} != --help ]] || { usage && exit; }
(($# == 2)) || { usage >&2 && exit 2; }
needs gpg=gpg gpg-agent=gpg-agent apt-ftparchive=apt-utils rpmsign=rpm createrepo_c=createrepo-c
out=$(realpath "$1") key=$2
built=$(sed -n 's/^Comment: meshd release \([0-9]*\)$/\1/p' "$out/key.asc" | grep .) || fail "$out is no release of meshd"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

sign() { gpg --yes --local-user "$key" --digest-algo SHA512 --armor "$@"; }

# Hosts know only the release's copy of the key, which may be older than gpg's.
check_key() {
    local public=(gpg --homedir "$work" --batch --quiet --no-autostart) status expiry
    # Without the "!", gpg prefers a subkey, which some versions of dnf refuse.
    if key=$key! sign --detach-sign </dev/null &>/dev/null; then
        key=$key!
    fi
    sign --detach-sign </dev/null >"$work/signature" || fail "gpg cannot sign with the key $key"
    "${public[@]}" --import "$out/key.asc" 2>/dev/null || fail "gpg cannot read $out/key.asc"
    status=$("${public[@]}" --status-fd 1 --verify "$work/signature" /dev/null 2>/dev/null) && [[ $status == *' GOODSIG '* ]] \
        || fail "the key ${key%!} is missing or has expired in $out/key.asc: export it, and build the release again"
    expiry=$("${public[@]}" --list-keys --with-colons | awk -F: -v signer="$(awk '$2 == "GOODSIG" { print $3 }' <<<"$status")" '
        $1 == "pub" { primary = $7 } $5 == signer { print ($7 && (!primary || $7 < primary)) ? $7 : primary }')
    if [[ -n $expiry ]] && ((expiry < EPOCHSECONDS + 365 * 86400)); then
        echo "warning: the key expires on $(date -uI -d "@$expiry"). Hosts need a release with a renewed or new key before" \
            "then: see packaging/README.md" >&2
    fi
}

# Without Valid-Until, which would make apt fail on all hosts whenever no release appears in time.
make_apt_repository() (
    cd "$out/apt"
    rm -rf dists
    for architecture in amd64 arm64; do
        mkdir -p "dists/stable/main/binary-$architecture"
        apt-ftparchive --arch $architecture packages pool >"dists/stable/main/binary-$architecture/Packages"
    done
    cd dists/stable
    for field in Origin=meshd Label=meshd Suite=stable Codename=stable Components=main 'Architectures=amd64 arm64' \
        "Date=$(date -Ru -d "@$built")"; do
        fields+=(-o "APT::FTPArchive::Release::$field")
    done
    apt-ftparchive "${fields[@]}" release . >"$work/Release"
    mv "$work/Release" Release
    sign --clearsign --output InRelease Release
)

make_dnf_repository() {
    rpmsign --define "_gpg_name $key" --define "__gpg $(command -v gpg)" --resign "$out"/rpm/*.rpm >/dev/null
    touch -d "@$built" "$out"/rpm/*.rpm
    createrepo_c --quiet --no-database --revision "$built" --set-timestamp-to-revision "$out/rpm"
}

# A link that the build has left could lead a signature over any file of this machine.
[[ -z $(find "$out" -type l) ]] || fail "$out has symbolic links, which no release has"
check_key
make_apt_repository
make_dnf_repository
for file in "$out"/{install.sh,compose.yaml,image.digest,archives/SHA256SUMS,rpm/repodata/repomd.xml} \
    "$out"/maven/io/meshd/*/*/*.{jar,pom}; do
    sign --detach-sign "$file"
done
echo "signed $out"
