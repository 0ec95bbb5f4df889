/** A namespace inherits `/sys`, which describes the cards of the real machine. These launchers show it its own. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

const OWN_MOUNTS = ['unshare', '--mount', 'sh', '-c'];
const MOUNT_SYS = 'mount -t sysfs sysfs /sys';
/** Linux marks a wireless card with this type. */
const WIRELESS_UEVENT = 'DEVTYPE=wlan\nINTERFACE=eth0\n';

/** Returns the words to put before a command, so that it sees a wired card. The pid stays. */
export function withWiredCard(): string[] {
  return [...OWN_MOUNTS, `${MOUNT_SYS} && exec "$@"`, 'sh'];
}

/** The same for a wireless card. @param folder gets a file, which must stay while such commands start */
export function withWirelessCard(folder: string): string[] {
  const uevent = join(folder, 'wireless-uevent');
  writeFileSync(uevent, WIRELESS_UEVENT);
  return [...OWN_MOUNTS, `${MOUNT_SYS} && mount --bind "$0" /sys/class/net/eth0/uevent && exec "$@"`, uevent];
}
