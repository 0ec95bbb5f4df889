import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { CLIENT } from './lan.ts';
import { openMachines, said } from './two-machines.ts';

// The laptop a moves between an office and a hotel. Both have the same addresses, and differ only in the hardware
// address of the router c. The machine b is a colleague in the one, and a guest in the other.

const ROUTERS = { office: '02:00:00:00:00:01', hotel: '02:00:00:00:00:02' };

export async function openLaptop(t: TestContext) {
  const place = await openMachines(t);
  const { lan } = place;
  const moveTo = (network: keyof typeof ROUTERS) => {
    lan.ip('a', 'link set dev eth0 down');
    lan.ip('c', `link set dev eth0 address ${ROUTERS[network]}`);
    for (const host of ['a', 'b', CLIENT]) lan.ip(host, 'neigh flush dev eth0');
    lan.ip('a', 'link set dev eth0 up', `route add default via ${lan.host('c').address}`);
  };
  const done = async (host: string, ...args: string[]) => {
    const process = place.run(host, ...args);
    const { code, stderr } = await process.ended();
    assert.equal(code, 0, stderr);
    return process.jsonLines;
  };
  moveTo('office');
  return {
    ...place,
    moveTo,
    done,
    startPeer: async (host: string, ...args: string[]) => {
      const process = place.run(host, 'peer', '--downloads', place.path(`in-${host}`), ...args);
      await said(process, 'listening');
      return process;
    },
    listed: async () => (await place.run('b', 'contents').ended()).stdout,
    stalls: async () => (await done('a', 'list')).map(({ stall }) => (stall as { code: string } | undefined)?.code),
  };
}
