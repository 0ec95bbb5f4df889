// `node:os` for the machine of the running process.

import type { NetworkInterfaceInfo } from 'node:os';
import { LOOPBACK } from '../world/network.ts';
import { currentProcess, isInProcess } from '../world/process.ts';

export { constants, endianness, release } from 'node:os';

export const availableParallelism = (): number => 2;
export const homedir = (): string => '/home';
export const tmpdir = (): string => '/tmp';

/** The logger asks while it is loaded. */
export function hostname(): string {
  return isInProcess() ? currentProcess().machine.hostName : 'simulation';
}

export function networkInterfaces(): Record<string, NetworkInterfaceInfo[]> {
  const { host, mac } = currentProcess().machine;
  const family = 'IPv4';
  return {
    lo: [
      {
        address: LOOPBACK,
        netmask: '255.0.0.0',
        family,
        mac: '00:00:00:00:00:00',
        internal: true,
        cidr: `${LOOPBACK}/8`,
      },
    ],
    eth0: [{ address: host, netmask: '255.255.0.0', family, mac, internal: false, cidr: `${host}/16` }],
  };
}
