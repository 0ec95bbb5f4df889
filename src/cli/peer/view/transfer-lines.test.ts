import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textWidth } from '../../terminal/text-width.ts';
import { formatSeconds, type Transfer, transferLines } from './transfer-lines.ts';

const MIB = 1024 * 1024;
const transfer = (told: Partial<Transfer> = {}): Transfer => ({
  name: 'big.iso',
  state: 'downloading',
  reason: undefined,
  done: 25 * MIB,
  total: 100 * MIB,
  downSpeed: 5 * MIB,
  upSpeed: 0,
  sent: 0,
  peers: 3,
  ...told,
});

test('formats remaining time in minutes and seconds, and in hours if needed', () => {
  assert.deepEqual([0, 0.2, 75, 3_599.5, 3_675].map(formatSeconds), ['0:00', '0:01', '1:15', '1:00:00', '1:01:15']);
});

test('shows progress, size, speed, peers and time left, or what matters in the state of a transfer', () => {
  const cases: [Partial<Transfer>, string][] = [
    [{}, 'big.iso  [#####...............]  25.0%   100.0 MiB     5.0 MiB/s  3 peers  0:15 left'],
    [
      { upSpeed: MIB, peers: 1 },
      'big.iso  [#####...............]  25.0%   100.0 MiB     5.0 MiB/s  1 peer  0:15 left  sending 1.0 MiB/s',
    ],
    [{ downSpeed: 0, peers: 0 }, 'big.iso  [#####...............]  25.0%   100.0 MiB         0 B/s  0 peers  waiting'],
    [
      { reuseSpeed: 20 * 1024 * 1024 },
      'big.iso  [#####...............]  25.0%   100.0 MiB     5.0 MiB/s  3 peers  0:03 left  reusing 20.0 MiB/s',
    ],
    [{ state: 'hashing' }, 'big.iso  [#####...............]  25.0%   100.0 MiB  hashing     5.0 MiB/s  0:15 left'],
    [
      { state: 'checking', done: 100 * MIB },
      'big.iso  [####################] 100.0%   100.0 MiB  checking     5.0 MiB/s  finishing',
    ],
    [{ done: 1, total: 4, stall: { code: 'DISK', message: 'why', since: 0 } }, 'big.iso  waiting at 25.0%: why'],
    [{ state: 'seeding', upSpeed: 2 * MIB, sent: 7 * MIB }, 'big.iso  sharing     2.0 MiB/s  3 peers  7.0 MiB sent'],
    [{ state: 'hashing', done: 0, total: 0 }, 'big.iso  listing files'],
    [{ state: 'hashing', done: 0, total: 0, filesFound: 123_456 }, 'big.iso  123,456 files found'],
    [{ state: 'metadata' }, 'big.iso  looking for peers'],
    [{ state: 'paused' }, 'big.iso  paused'],
    [{ state: 'paused', reason: 'the disk is full' }, 'big.iso  paused: the disk is full'],
  ];
  for (const [told, line] of cases) assert.deepEqual(transferLines([transfer(told)], 120, 10), [line]);
});

test('aligns the names of several transfers and ends with a summary', () => {
  const transfers = [
    transfer(),
    transfer({ name: 'photos', state: 'seeding', upSpeed: MIB }),
    transfer({ name: '日本' }),
  ];
  const lines = transferLines(transfers, 100, 10);
  assert.deepEqual(
    lines.slice(0, 3).map((line) => line.slice(0, 12).trimEnd()),
    ['big.iso  [##', 'photos   sha', '日本     [####'],
  );
  assert.equal(lines[3], '3 in total: 2 downloading, 1 sharing  10.0 MiB/s down  0:15 left  1.0 MiB/s up');
});

test('shows active transfers first if not all of them fit', () => {
  const idle = Array.from({ length: 30 }, (_, i) => transfer({ name: `idle-${i}`, state: 'seeding' }));
  const lines = transferLines(
    [...idle, transfer({ name: 'moves' }), transfer({ name: 'waits', downSpeed: 0 })],
    100,
    6,
  );
  assert.equal(lines.length, 6);
  assert.deepEqual(
    lines.map((line) => line.split(' ')[0]),
    ['moves', 'waits', 'idle-0', 'idle-1', 'and', '32'],
  );
  assert.equal(lines[4], 'and 28 more');
});

test('shortens long names so that no line is wider than the terminal', () => {
  for (const name of ['x'.repeat(300), '日'.repeat(300)]) {
    for (const columns of [10, 20, 80, 200]) {
      for (const line of transferLines([transfer({ name }), transfer()], columns, 10)) {
        assert.ok(textWidth(line) <= columns, line);
      }
    }
  }
  assert.match(transferLines([transfer({ name: 'x'.repeat(300) })], 100, 10)[0], /^x+… {2}\[#{5}\.{15}\] {2}25\.0%/);
});

test('removes escape sequences from names', () => {
  assert.ok(!transferLines([transfer({ name: '\u001b[2Jname' })], 100, 10)[0].includes('\u001b'));
});

test('a private content is never called `sharing`', () => {
  const speeds = { downSpeed: 0, upSpeed: 0, sent: 0, peers: 0 };
  const sent = {
    name: 'exam',
    state: 'seeding',
    reason: undefined,
    done: 1,
    total: 1,
    isPrivate: true,
    ...speeds,
  } as const;
  const lines = transferLines([sent, sent], 80, 10);
  assert.match(lines[0], /^exam +private /);
  assert.equal(lines[2], '2 in total: 2 private');
});

test('shows a file from a URL with its remaining time in 80 columns, and who fetches it', () => {
  const file = {
    name: 'model.bin',
    state: 'downloading',
    reason: undefined,
    upSpeed: 0,
    sent: 0,
    peers: 0,
  } as const;
  const line = (web, total = 2 ** 30) =>
    transferLines([{ ...file, done: 2 ** 29, total, downSpeed: 2 ** 20, web }], 80, 5)[0];
  assert.match(line({ step: 'fetching', fetcher: null }), /^model\.bin .* 50\.0% .* server {2}8:32 left$/);
  assert.match(line({ step: 'fetching', fetcher: null }, 0), /512\.0 MiB .* server$/);
  assert.match(line({ step: 'waiting', fetcher: { name: 'pc-3', bytes: 2 ** 28 } }), /25\.0% .* pc-3 fetches it$/);
});

test('every kind of progress keeps its name and its main numbers in 80 columns', () => {
  const large = { done: 250 * 1024 * MIB, total: 1_000 * 1024 * MIB, downSpeed: 1_000 * 1024, peers: 200 };
  const moving = /25\.0% .* KiB\/s .*\d left$/;
  const kinds: [Partial<Transfer>, RegExp][] = [
    [{}, moving],
    [{ upSpeed: 1_000 * MIB, reuseSpeed: MIB, webSeeds: 12 }, moving],
    [{ state: 'hashing' }, moving],
    [{ state: 'checking' }, moving],
    [{ state: 'seeding', upSpeed: 1_000 * MIB, sent: 1_000 * MIB }, /MiB\/s {2}200 peers .* sent$/],
    [{ web: { step: 'fetching', fetcher: null } }, moving],
    [{ web: { step: 'checking', fetcher: null } }, /25\.0% .* checking$/],
    [{ web: { step: 'waiting', fetcher: { name: 'pc'.repeat(50), bytes: 0 } } }, /0\.0% .* fetches it$/],
  ];
  for (const name of ['big.iso', 'x'.repeat(255), '日本語'.repeat(28), '🎬'.repeat(60), 'e\u0301'.repeat(80)]) {
    for (const [kind, expected] of kinds) {
      const [line] = transferLines([transfer({ name, ...large, ...kind })], 80, 10);
      assert.ok(textWidth(line) <= 80, line);
      assert.ok(line.startsWith(name.slice(0, 9)), line);
      assert.match(line, expected);
    }
  }
});

test('a usual download keeps all details in 80 columns, even beside a long reason', () => {
  const paused = transfer({ state: 'paused', reason: 'why '.repeat(50) });
  const [line] = transferLines([transfer(), paused], 80, 10);
  assert.equal(line, 'big.iso  [##........]  25.0%   100.0 MiB     5.0 MiB/s  3 peers  0:15 left');
});

test('a long summary takes a second line', () => {
  const transfers = [transfer({ upSpeed: MIB }), transfer({ state: 'metadata' }), transfer({ state: 'seeding' })];
  assert.deepEqual(transferLines(transfers, 80, 4).slice(1), [
    'and 2 more',
    '3 in total: 1 downloading, 1 looking for peers, 1 sharing',
    '5.0 MiB/s down  0:15 left  1.0 MiB/s up',
  ]);
});
