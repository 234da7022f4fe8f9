#!/bin/sh
# Process 1 of a copy of this system, whose changes are only in memory. Arguments: an empty folder, the packages' folder.
# Inside, /run/changes has every file that was written, and /run/packages the packages.
set -eu
mount -t tmpfs changes "$1"
cd "$1"
mkdir changes work root
mount -t overlay root -o lowerdir=/,upperdir=changes,workdir=work root
mount -t proc proc root/proc
mount --rbind /dev root/dev
for folder in dev/shm run tmp; do mount -t tmpfs "$folder" "root/$folder"; done
mkdir root/run/changes root/run/packages root/run/outside
mount --bind changes root/run/changes
mount --bind "$2" root/run/packages
# Electron's sandbox does not work in a chroot.
pivot_root root root/run/outside
cd /
umount -l /run/outside
ip link set lo up
echo ready
# It ends with the test's process, and takes all others with it.
read -r _
