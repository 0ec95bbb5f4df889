import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missingForLan } from '../lan.ts';
import { Room, type RoomMachine } from './room.ts';

const skip = missingForLan();
const BYTES = 500_000;
const PORT = 7000;
/** Headers and acknowledgements add about a tenth, and a busy machine adds retransmissions. */
const MOST_OVERHEAD = 1.4;

const SERVER = `net.createServer((socket) => socket.end(Buffer.alloc(${BYTES}))).listen(${PORT}, () => console.log('{}'))`;
const CLIENT = `net.connect(${PORT}, process.argv[1]).resume()`;

interface Transfer {
  readonly mbits: number;
  readonly airCopies: number;
}

async function transfer(room: Room, from: RoomMachine, to: RoomMachine): Promise<Transfer> {
  await using server = room.start(from, [process.execPath, '-e', SERVER]);
  await server.printed('the server listens', () => true);
  const airBefore = room.airBytes();
  const beganMs = performance.now();
  const { code, stderr } = await room.start(to, [process.execPath, '-e', CLIENT, from.host]).ended();
  if (code !== 0) throw new Error(stderr);
  return {
    mbits: (BYTES * 8) / 1000 / (performance.now() - beganMs),
    airCopies: (room.airBytes() - airBefore) / BYTES,
  };
}

function assertCopies(copies: number, expected: number): void {
  assert.ok(copies >= expected && copies <= expected * MOST_OVERHEAD, `${copies} copies instead of ${expected}`);
}

function assertSlowerThan({ mbits }: Transfer, limitMbits: number): void {
  assert.ok(mbits <= limitMbits, `${mbits} Mbit/s instead of at most ${limitMbits}`);
}

test('a packet crosses the air once per laptop on its way', { skip }, async () => {
  await using room = new Room({ receivers: 2, mbits: 1_000, wifi: { mbits: 20 } });
  const [first, second] = room.receivers;

  const fromWire = await transfer(room, room.sender, first);
  assertCopies(fromWire.airCopies, 1);
  assertSlowerThan(fromWire, 20);

  const betweenLaptops = await transfer(room, first, second);
  assertCopies(betweenLaptops.airCopies, 2);
  assertSlowerThan(betweenLaptops, 20 / 2);
});

test('only the programs of laptops see a wireless card', { skip }, async () => {
  await using room = new Room({ receivers: 2, mbits: 100, wifi: { mbits: 20, laptops: ['sender', 'pc-2'] } });
  const seesWireless: boolean[] = [];
  for (const machine of [room.sender, ...room.receivers]) {
    const { stdout } = await room.start(machine, ['cat', '/sys/class/net/eth0/uevent']).ended();
    assert.match(stdout, /^INTERFACE=eth0$/m);
    seesWireless.push(stdout.includes('DEVTYPE=wlan'));
  }
  assert.deepEqual(seesWireless, [true, false, true]);
});

test('a room refuses a laptop that does not exist', () => {
  const wifi = { mbits: 20, laptops: ['pc-2'] };
  assert.throws(() => new Room({ receivers: 1, mbits: 100, wifi }), /no machine "pc-2"/);
});
