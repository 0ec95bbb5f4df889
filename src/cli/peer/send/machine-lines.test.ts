import assert from 'node:assert/strict';
import { test } from 'node:test';
import { finalLines, type MachineDownload, machineLines, machineRows } from './machine-lines.ts';
import { machineTargets } from './machine-targets.ts';

function download(id: string, name: string, file: string, state: MachineDownload['state']): MachineDownload {
  const progress = { state, bytesDone: state === 'done' ? 100 : 0, bytesPerSecond: 0, reason: null };
  return { id, name, host: `192.0.2.${id}`, ...progress, content: { sha1: file, name: file, size: 100 } };
}

const rows = machineRows([
  download('1', 'lab', 'a.txt', 'done'),
  download('2', 'lab', 'a.txt', 'done'),
  download('3', 'pc-3', 'a.txt', 'downloading'),
  download('1', 'lab', 'b.txt', 'done'),
  download('2', 'lab', 'b.txt', 'declined'),
  download('3', 'pc-3', 'b.txt', 'downloading'),
]);

test('a pipe gets one line for each machine, and a count', () => {
  assert.deepEqual(finalLines(rows), [
    'lab (192.0.2.1) has all 2',
    'lab (192.0.2.2) does not have b.txt: its user declined',
    'pc-3 does not have a.txt and 1 more: it has 0 %',
    '1 of 3 machines has everything',
  ]);
});

test('a table has all machines if there is room, and otherwise those that need attention', () => {
  assert.deepEqual(
    [machineLines(rows), machineLines(rows, 4)].map((lines) => lines.map((line) => line.replace(/ {2,}/g, '|'))),
    [
      [
        'MACHINE|DONE|SPEED|STATE',
        'lab (192.0.2.1)|100 %|complete',
        'lab (192.0.2.2)|50 %|b.txt: its user declined',
        'pc-3|0 %|0 B/s|waiting',
        '1 of 3 machines has everything',
      ],
      [
        'MACHINE|DONE|SPEED|STATE',
        'lab (192.0.2.2)|50 %|b.txt: its user declined',
        'and 2 more',
        '1 of 3 machines has everything',
      ],
    ],
  );
});

test('--to takes names and addresses, but no ports', () => {
  for (const target of ['pc-2.local', '192.0.2.1', 'fe80::1%eth0'])
    assert.deepEqual(machineTargets(target, []), [target]);
  assert.deepEqual(machineTargets('[2001:db8::1]', undefined), ['2001:db8::1']);
  assert.deepEqual(machineTargets('pc-2, pc-3,[::1]', ['lab']), ['lab', 'pc-2', 'pc-3', '::1']);
  for (const target of ['', 'a b', 'pc-2,', '192.0.2.1:7070', 'pc%1'])
    assert.throws(() => machineTargets(target, []), target);
});

test('a stalled download shows its reason, although another one of that machine continues', () => {
  const content = { sha1: 'a', name: 'film', size: 10 };
  const machine = { id: '1', name: 'pc', host: null, state: 'downloading', reason: null } as const;
  const moving = { ...machine, content, bytesDone: 1, bytesPerSecond: 1 };
  const stall = { code: 'DISK', message: 'why', since: 0 };
  const rows = machineRows([moving, { ...moving, content: { ...content, name: 'notes' }, stall }]);
  assert.match(machineLines(rows)[1], /notes: waiting: why$/);
  assert.match(finalLines(rows)[0], /waiting: why$/);
});
