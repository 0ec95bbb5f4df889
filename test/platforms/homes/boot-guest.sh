#!/bin/bash
# boot-guest.sh GUEST SCRIPT: runs a shell script as root in a kernel of its own, which can serve and mount NFS and SMB.
# Call it in new namespaces for mounts, processes and the network. The guest sees this machine's files, read-only.
set -eu

guest=$1
script=$2
here=$(dirname "$(realpath "$0")")

mount -t overlay overlay -o "lowerdir=/usr:$guest/usr" /usr
mount -t overlay overlay -o "lowerdir=/etc:$guest/etc" /etc
mount -t tmpfs tmpfs /mnt
truncate -s 1G /mnt/disk
mkfs.ext4 -q /mnt/disk

# The kernel signals its whole process group when it halts.
HOME=/mnt TMPDIR=/mnt setsid -w linux.uml quiet mem=3G ubda=/mnt/disk root=/dev/root rootfstype=hostfs ro \
  con=null con0=null,fd:1 "init=$here/guest-init.sh" "script=$script" </dev/null 2>&1 | cat
