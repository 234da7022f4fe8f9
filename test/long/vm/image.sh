#!/bin/bash
# image.sh FOLDER: builds Debian 13 for the virtual machine: system.img, kernel, initrd, and the keys to log in. As root.
set -euo pipefail
mkdir -p "$1"
cd "$1"

inside() {
  unshare -mpf sh -c 'mount -t proc proc root/proc && exec chroot root "$@"' - \
    env PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive LC_ALL=C "$@"
}
install() { inside apt-get install -qy --no-install-recommends "$@"; }

if [ ! -e unpacked ]; then
  rm -rf --one-file-system root
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  unshare -m debootstrap --variant=minbase --components=main,contrib trixie root "$mirror"
  touch unpacked
fi

printf '#!/bin/sh\nexit 101\n' >root/usr/sbin/policy-rc.d
chmod +x root/usr/sbin/policy-rc.d
echo force-unsafe-io >root/etc/dpkg/dpkg.cfg.d/quick
inside dpkg --configure -a
inside apt-get update -q
install tiny-initramfs linux-image-amd64 systemd-sysv udev dbus libpam-systemd openssh-server sudo iproute2 procps ethtool \
  e2fsprogs xfsprogs btrfs-progs lvm2 mdadm cryptsetup-bin multipath-tools fdisk smartmontools nfs-kernel-server \
  fapolicyd selinux-policy-default policycoreutils policycoreutils-python-utils
# The guest runs under its own qemu, so every machine has the same version and needs none installed.
install qemu-system-x86
# Debian has ZFS only as source. Compiling it takes most of this script's time.
install linux-headers-amd64 zfs-dkms zfsutils-linux

[ -f key ] || ssh-keygen -q -t ed25519 -N '' -C '' -f key
inside sh -e <<END
id ops || useradd -m -s /bin/bash -p '*' ops
echo 'ops ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ops
for home in /root /home/ops; do mkdir -p \$home/.ssh; echo '$(cat key.pub)' >\$home/.ssh/authorized_keys; done
chown -R ops: /home/ops
echo guest >/etc/hostname
echo '127.0.0.1 localhost guest' >/etc/hosts
echo '/dev/vda / ext4 defaults 0 0' >/etc/fstab
printf '[Match]\nName=eth0\n[Network]\nAddress=10.0.2.15/24\n' >/etc/systemd/network/eth0.network
systemctl enable systemd-networkd
systemctl disable fapolicyd smartmontools multipathd zfs.target nfs-server nfs-client.target rpcbind
systemctl mask apt-daily.timer apt-daily-upgrade.timer e2scrub_reap.service e2scrub_all.timer fstrim.timer \
  getty.target systemd-networkd-wait-online.service selinux-autorelabel-mark.service
mktirfs -o /boot/initrd -m no -M no --include-modules=virtio_pci,virtio_blk,crc32c_generic,ext4 \$(ls /lib/modules)
apt-get clean
rm -f /.autorelabel
setfiles -m -e /proc -e /sys /etc/selinux/default/contexts/files/file_contexts /
END
cp root/boot/vmlinuz-* kernel
cp root/boot/initrd initrd
cp root/etc/ssh/ssh_host_ed25519_key.pub host-key.pub
rm -f system.new
mke2fs -q -t ext4 -d root system.new 6G
mv system.new system.img
