#!/usr/bin/env bash
# Lets the signing key expire under apt and dnf, and replaces it. Alpha upgrades in time, and beta too late. Both begin with
# the install.sh of 3cdf5263, whose packages have no key. Needs a clone with its history.
# Usage: build/release/signing-key.sh RELEASE [SUITE...]; default: bookworm trixie
set -euo pipefail
. "$(dirname "$0")/steps.sh"
needs gpg=gpg gpg-agent=gpg-agent rpmbuild=rpm
suites=("${@:2}")
(($# > 1)) || suites=(bookworm trixie)
hosts="alpha beta alpha-dnf beta-dnf"
export GNUPGHOME=$work/gpg MESHD_NO_CACHE=1
mkdir -m 700 "$GNUPGHOME"
trap 'gpgconf --kill all; end_release_test' EXIT
# Enough for four installations and two upgrades.
lifetime=120

new_key() {
    gpg --quiet --batch --yes --passphrase '' --status-fd 1 --quick-generate-key "Test key $RANDOM" rsa2048 sign "$1" |
        awk '$2 == "KEY_CREATED" { print $4 }'
}

# repack NUMBER: the release's files and scripts in packages of another version. A build for each would take minutes.
repack() {
    rm -f "$work"/served/{apt/pool/*.deb,rpm/*.rpm}
    sed -i "s/^Version: .*/Version: $1/" "$work/package/DEBIAN/control"
    dpkg-deb --build -Znone "$work/package" "$work/served/apt/pool"
    cat >"$work/meshd.spec" <<END
$(rpm -qp --nosignature "$release"/rpm/*.x86_64.rpm --queryformat "Name: meshd\nVersion: $1\nRelease: 1\nSummary: meshd
License: none\nAutoReqProv: no\n%%description\n%%pre\n%{PREIN}\n%%preun\n%{PREUN}\n%%posttrans\n%{POSTTRANS}" | sed '/^#/d')
%install
cp -al $work/package/usr %{buildroot}
%files
/usr/share/meshd
$(rpm -qpl --nosignature "$release"/rpm/*.x86_64.rpm | grep -E '^/usr/(bin|lib)/' | grep -v '^/usr/lib/meshd/')
END
    rpmbuild -bb --define "_topdir $work/rpmbuild" --define '_binary_payload w0.ufdio' --define '__spec_install_post %{nil}' \
        --define '_unpackaged_files_terminate_build 0' --define '_build_id_links none' "$work/meshd.spec"
    mv "$work"/rpmbuild/RPMS/*/*.rpm "$work/served/rpm"
}

# publish NUMBER SIGNER [KEY...]: serves a release with all these keys.
publish() {
    local key=$work/served/key.asc
    gpg --armor --comment "meshd release $EPOCHSECONDS" --export-options export-minimal --export "${@:2}" >"$key"
    if (($1 == 1)); then
        rm "$work/package/usr/share/meshd/key.asc"
        git show 3cdf5263:packaging/release/install.sh | sed -e "s|@URL@|$url|" -e "/^@KEY@$/{r $key" -e 'd}' | sed '/^Comment:/d'
    else
        cp "$key" "$work/package/usr/share/meshd"
        sed -e "/^-----END PGP/r $key" -e '/^-----BEGIN PGP/,/^-----END PGP/d' "$release/install.sh"
    fi >"$work/served/install.sh"
    step "release $1 is packed" repack "$1"
    step "and signed" build/sign.sh "$work/served" "$2"
}

update='apt-get update -o APT::Update::Error-Mode=any -o Dir::Etc::SourceList=/dev/null'
dnf='dnf -y --refresh --setopt=meshd.skip_if_unavailable=0'

# upgrade NUMBER
upgrade() {
    step "apt upgrades to $1" on alpha "$update && apt-get install -y meshd=$1"
    step "dnf upgrades to $1" on alpha-dnf "$dnf upgrade meshd && rpm -q meshd-$1"
    soon "and takes its keys" 60 on alpha-dnf "cmp /usr/share/meshd/key.asc /etc/pki/rpm-gpg/meshd.asc"
}

dpkg-deb --raw-extract "$release"/apt/pool/meshd_*_amd64.deb "$work/package"
step "the .deb has the release's key" cmp "$release/key.asc" "$work/package/usr/share/meshd/key.asc"
step "so has the RPM" cmp "$release/key.asc" <(rpm2archive - <"$(echo "$release"/rpm/*.x86_64.rpm)" | tar -xzO ./usr/share/meshd/key.asc)
for suite in "${suites[@]}"; do
    echo "== $suite"
    make_dnf_system "$suite"
    start_hosts
    serve
    for host in alpha beta; do
        on $host "echo 'APT::Install-Recommends false;' >/etc/apt/apt.conf.d/offline"
        use_dnf $host-dnf
    done
    new=$(new_key never)
    old=$(new_key "seconds=$lifetime")
    expiry=$((SECONDS + lifetime))
    publish 1 "$old"
    for host in $hosts; do
        step "$host installs" on "$host" "$install MESHD_NO_CACHE=1 MESHD_START=no sh"
    done

    gpg --quiet --quick-set-expire "$old" 2y
    publish 2 "$old"
    upgrade 2
    on alpha "apt-get download -qq meshd" 2>/dev/null
    step "alpha begins a mesh" on alpha "systemctl enable --now meshd && meshd invite"
    token=$(grep -o 'meshd://[^ ]*' <<<"$output" | head -n 1)
    while ((SECONDS <= expiry)); do sleep 1; done

    refused "a key that the release lacks cannot sign it" 'is missing or has expired' build/sign.sh "$work/served" "$new"
    publish 3 "$old" "$new"
    refused "beta's key has expired" 'EXPKEYSIG|Expired' on beta "$update"
    upgrade 3
    step "install.sh renews the key for apt" on beta "$install MESHD_NO_CACHE=1 MESHD_JOIN=$token sh && $update"
    step "and for dnf" on beta-dnf "$install MESHD_NO_CACHE=1 MESHD_START=no sh && rpm -q meshd-3"

    publish 4 "$new"
    upgrade 4
    soon "the mesh still works" 60 on beta "meshd ping -c 1 alpha"
    step "a downgrade keeps the new key" on alpha "systemctl stop meshd && dpkg -i meshd_2_amd64.deb && $update"
    step "so does a purge" on alpha "apt-get purge -y meshd && $update"

    publish 5 "$old"
    refused "apt refuses the replaced key" 'NO_PUBKEY|Missing key' on alpha "$update"
    refused "so does dnf" 'GPG signature' on alpha-dnf "$dnf upgrade meshd"
    refused "and rpm" 'NOT OK' on alpha-dnf "curl -fsSO $url/rpm/meshd-5-1.x86_64.rpm && rpm -K meshd-5-*.rpm"
done
echo passed
