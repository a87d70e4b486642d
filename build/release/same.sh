#!/usr/bin/env bash
# Compares two releases of one commit, apart from their signatures. Usage: build/release/same.sh RELEASE OTHER
set -euo pipefail
# An RPM has its signature inside, and the index of dnf has the checksum of that.
diff -r --exclude='*.asc' --exclude=InRelease --exclude=rpm "$1" "$2"
for file in "$1"/rpm/*.rpm; do
    cmp <(rpm -qp --nosignature --queryformat '%{SHA256HEADER} %{PAYLOADDIGEST}' "$file") \
        <(rpm -qp --nosignature --queryformat '%{SHA256HEADER} %{PAYLOADDIGEST}' "$2/rpm/${file##*/}")
done
echo "the same bytes twice"
