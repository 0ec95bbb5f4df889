import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readFileSync } from '../builtins/fs.ts';
import { Machine } from '../world/machine.ts';
import { Network } from '../world/network.ts';
import { Process } from '../world/process.ts';
import { World } from '../world/world.ts';
import { Layout } from './layout.ts';
import type { LayoutOptions } from './layout-options.ts';

const COPY_BYTES = 1000;
/** One copy per second. */
const AIR: LayoutOptions = { airBytesPerSecond: COPY_BYTES };

/** Connects a seeder and four receivers. */
function layOut(options: LayoutOptions): { layout: Layout; receivers: Machine[] } {
  const network = new Network<Machine>(new World(1));
  const [seeder, ...receivers] = Array.from({ length: 5 }, (_, at) => new Machine(network, `m${at}`, 1e9));
  return { layout: new Layout(seeder, receivers, options), receivers };
}

function ueventOf(machine: Machine): string | Buffer {
  return new Process(machine).peek(() => readFileSync('/sys/class/net/eth0/uevent', 'latin1'));
}

const BOUNDS: [network: string, options: LayoutOptions, seconds: number][] = [
  ['one switch', {}, 0],
  ['a wired sender', { ...AIR, laptops: 4 }, 4],
  ['a weak laptop', { ...AIR, laptops: 4, weak: 1 }, 13],
  ['laptops only', { ...AIR, laptops: 4, isSenderWireless: true }, 8],
  ['laptops only, one of them weak', { ...AIR, laptops: 4, weak: 1, weakCost: 3, isSenderWireless: true }, 10],
  ['a wireless sender in a mixed room', { ...AIR, laptops: 2, isSenderWireless: true }, 3],
  ['a trunk that is slower than the air', { ...AIR, laptops: 1, far: 3, trunkBytesPerSecond: COPY_BYTES / 2 }, 2],
];

for (const [network, options, seconds] of BOUNDS) {
  it(`knows the bound of the shared channels for ${network}`, () => {
    const { layout, receivers } = layOut(options);
    assert.equal(layout.boundMs(COPY_BYTES, receivers), seconds * 1000);
  });
}

it('describes each card as Linux does, unless the cards are unknown', () => {
  const { receivers } = layOut({ ...AIR, laptops: 1 });
  assert.equal(ueventOf(receivers[0]), 'DEVTYPE=wlan\nINTERFACE=eth0\n');
  assert.equal(ueventOf(receivers[1]), 'INTERFACE=eth0\n');
  const unknown = layOut({ ...AIR, laptops: 1, hasUnknownCards: true });
  assert.throws(() => ueventOf(unknown.receivers[0]), { code: 'ENOENT' });
});

it('refuses options that contradict each other or have no effect', () => {
  const cases: [LayoutOptions, RegExp][] = [
    [{ ...AIR, laptops: 1.5 }, /whole number/],
    [{ laptops: 1, airBytesPerSecond: 0 }, /above 0/],
    [{ ...AIR, laptops: 3, far: 2, trunkBytesPerSecond: 1 }, /Raise --machines/],
    [{ ...AIR, laptops: 1, weak: 2 }, /Raise --laptops/],
    [{ laptops: 1 }, /Add --air/],
    [AIR, /Add --laptops/],
    [{ far: 1 }, /Add --trunk/],
    [{ ...AIR, laptops: 4, isSenderWireless: true, isIsolated: true }, /reaches no laptop/],
  ];
  for (const [options, message] of cases) assert.throws(() => layOut(options), message);
});
