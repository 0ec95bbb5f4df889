#!/bin/sh
# Unpacks a Linux kernel that runs as a program, and the servers for NFS and SMB, into /opt/homes-guest or $HOMES_GUEST.
# Nothing is installed, so no service starts. It needs root on Debian 12.
set -eu

target=${HOMES_GUEST:-/opt/homes-guest}
packages=$(mktemp -d)
trap 'rm -r "$packages"' EXIT

apt-get update -q
apt-get install -y -q --no-install-recommends iproute2 e2fsprogs openssh-sftp-server
cd "$packages"
apt-get install -s --no-install-recommends samba cifs-utils nfs-kernel-server sshfs user-mode-linux kmod |
  awk '/^Inst/ { print $2 }' | xargs apt-get download -q

mkdir -p "$target/usr" "$target/etc"
for package in *.deb; do dpkg -x "$package" "$target"; done
for folder in bin sbin lib; do
  if [ -d "$target/$folder" ]; then cp -a "$target/$folder" "$target/usr/"; fi
done
ln -sfn uml/modules "$target/usr/lib/modules"
