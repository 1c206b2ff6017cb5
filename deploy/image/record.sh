#!/bin/sh
# Record the Debian packages of a trimmed root folder, where SBOM tools and scanners look for them:
#
#     record.sh ROOT [PACKAGE...]
#
# These are the named packages, and those from which files in ROOT were copied.
set -eu
root=$1
shift
mkdir -p "$root/etc" "$root/var/lib/dpkg"
# dpkg knows a library below /lib or below /usr/lib, and fails for each path that it does not know.
owners=$(find "$root" -path "$root/opt" -prune -o -type f ! -name '*.pyc' -printf '/%P\0/usr/%P\0' \
  | xargs -0 -r dpkg-query --search 2>/dev/null | sed -n 's/^\([^ ]*\): .*/\1/p')
printf '%s\n' "$owners" "$@" | sort -u | xargs dpkg-query --status >"$root/var/lib/dpkg/status"
cp /etc/os-release "$root/etc/"
