#!/bin/bash
# Fetches Debian packages for a host of a lab, which has no way out: packages.sh CACHE SUITE NAME… with the host's /var/lib/dpkg/status on
# standard input. Of bookworm, which hosts are, with all that they need and the host lacks; of another suite alone. Writes a tar, in base64.
set -euo pipefail
cache=$1/apt-$2 suite=$2
shift 2
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
mkdir -p "$cache/lists/partial" "$folder/archives/partial"
cat >"$folder/status"
# The lists of packages stay in CACHE: reading them anew takes longer than all the rest.
exec 9>"$cache/lock"
flock 9
# What was fetched for such a host serves for a week.
kept=$cache/$(cat "$folder/status" - <<<"$*" | sha256sum | cut -c 1-16).tar
[ -z "$(find "$kept" -mtime -7 2>/dev/null)" ] || { base64 --wrap=0 "$kept"; exit; }
mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 2>/dev/null | grep -v security | head -n 1)}
line="deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror:-http://deb.debian.org/debian} $suite main"
[ "$(cat "$cache/sources" 2>/dev/null)" = "$line" ] || echo "$line" >"$cache/sources"
apt() {
  apt-get -qq -o Dir::Etc::SourceList="$cache/sources" -o Dir::Etc::SourceParts=/dev/null -o Dir::State::Lists="$cache/lists" \
    -o Dir::Cache::srcpkgcache="$cache/lists.bin" -o Dir::Cache::pkgcache= -o Acquire::Languages=none \
    -o Dir::State::Status="$folder/status" -o Dir::Cache="$folder" -o APT::Sandbox::User=root -o Acquire::Retries=1 "$@" >&2
}
apt update -o pkgCacheFile::Generate=false
cd "$folder/archives"
if [ "$suite" = bookworm ]; then apt install --yes --no-install-recommends --download-only "$@"; else apt download "$@"; fi
tar -cf "$kept.part" -- *.deb
mv "$kept.part" "$kept"
base64 --wrap=0 "$kept"
