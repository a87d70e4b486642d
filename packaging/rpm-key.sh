# replace_rpm_key FILE: makes rpm and dnf trust these keys in place of the repository's present ones. Both keep copies of
# a key, which they neither renew nor remove by themselves. A part of update-key and of install.sh.
replace_rpm_key() {
    if [ -e /etc/pki/rpm-gpg/meshd.asc ] \
        && [ "$(grep -v ^Comment: "$1")" != "$(grep -v ^Comment: /etc/pki/rpm-gpg/meshd.asc)" ]; then
        # An empty database tells under which names rpm has imported the keys.
        database=$(mktemp -d) || return
        rpm --dbpath "$database" --import /etc/pki/rpm-gpg/meshd.asc 2>/dev/null || true
        imported=$(rpm --dbpath "$database" -qa --queryformat '%{NAME}-%{VERSION}\n')
        rm -r "$database"
        for each in $imported; do
            ! rpm --quiet -q "$each" || rpm -e --allmatches "$each" || return
        done
        rm -rf /var/cache/dnf/meshd-???????????????? /var/cache/libdnf5/meshd-????????????????
    fi
    rpm --import "$1" && install -Dm 644 "$1" /etc/pki/rpm-gpg/meshd.asc
}
