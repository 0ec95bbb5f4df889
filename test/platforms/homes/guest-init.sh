#!/bin/bash
# The first process of the guest. The kernel passes `script` from its command line.
export PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/mnt TMPDIR=/mnt

mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /var
mount /dev/ubda /mnt
chmod 1777 /mnt
ln -s /proc/self/fd /dev/fd
ln -s /run /var/run
mkdir -p /var/lib/nfs/{v4recovery,sm,sm.bak} /var/{log,cache}/samba /var/lib/samba/private /run/samba
mkdir -m 1777 /var/tmp
modprobe -a ipv6 veth bridge nfsd nfsv4 cifs nls_utf8 cmac gcm ccm sha512 sha256 md5 hmac aes ecb

bash "$script" </dev/null 2>&1 | cat
echo "the guest's script exited with ${PIPESTATUS[0]}"
# Powers off.
python3 -c 'import ctypes; ctypes.CDLL(None).reboot(0x4321fedc)'
