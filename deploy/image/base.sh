#!/bin/sh
# Make the two base images from Debian packages, for machines that reach no image registry:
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
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mirror=$(sed -En 's/^(URIs:|deb( +\[[^]]*\])?) +([^ ]+).*/\3/p' $sources | grep -v ^cdrom: | head -n 1)

# commit ROOT NAME
commit() {
  rm -r "$1/var/cache/apt/archives"
  container=$($builder from scratch)
  $builder add --quiet "$container" "$1" /
  $builder commit --quiet --rm "$container" "$2"
}

# The static agent is linked with the Python of Debian 12. Its stage installs packages.
root=$work/agent
debootstrap --variant=minbase --include=ca-certificates bookworm "$root" "$mirror"
rm "$root/etc/apt/sources.list"
cp $sources "$root$sources"
apt-config dump | grep ^Acquire:: >"$root/etc/apt/apt.conf"
commit "$root" "$1-agent"

# Debian 14 is the first with Python 3.15. The debootstrap of Debian 12 knows it only by the script of sid.
root=$work/python
debootstrap --variant=minbase --include=ca-certificates,python3-pip,python3.15-venv forky "$root" "$mirror" sid
ln -s /usr/bin/python3.15 "$root/usr/local/bin/python3"
commit "$root" "$1"
