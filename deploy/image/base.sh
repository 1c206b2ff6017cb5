#!/bin/sh
# Make a base image from Debian packages, for machines that reach no image registry:
#
#     deploy/image/base.sh localhost/5spot-base
#     make image BASE=localhost/5spot-base
#
# It needs Debian 12, root, buildah and debootstrap. The packages come from the mirror that apt uses.
set -eu
builder=${BUILDER:-buildah}
sources=/etc/apt/sources.list.d/debian.sources
# Docker's image has that file. Debian's installer and debootstrap write this one.
grep -qs ^URIs: $sources || sources=/etc/apt/sources.list
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
mirror=$(sed -En 's/^(URIs:|deb( +\[[^]]*\])?) +([^ ]+).*/\3/p' $sources | grep -v ^cdrom: | head -n 1)
debootstrap --variant=minbase --include=ca-certificates,python3-pip,python3-venv bookworm "$root" "$mirror"
rm -r "$root/etc/apt/sources.list" "$root/var/cache/apt/archives"
cp $sources "$root$sources"
apt-config dump | grep ^Acquire:: >"$root/etc/apt/apt.conf"
container=$($builder from scratch)
$builder add --quiet "$container" "$root" /
$builder commit --quiet --rm "$container" "$1"
