import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { MessageChannel } from 'node:worker_threads';
import { COUNTER, newCounters } from '../../base/counters.ts';
import { HttpsEntrances, KEEPS_UP_BELOW, RUN_LENGTH, SENT, TAKEN } from './https-entrances.ts';

/** The threads take nothing unless the test says so. */
function newEntrances(t: TestContext, threads: number, mostBacklog = 100) {
  const counters = newCounters();
  const entrances = new HttpsEntrances(counters);
  const backlogs = Array.from({ length: threads }, () => new Int32Array(new SharedArrayBuffer(8)));
  for (const backlog of backlogs) {
    const { port1: port } = new MessageChannel();
    t.after(() => port.close());
    entrances.add({ port, backlog, mostBacklog });
  }
  const admitted = (hosts: string[]) =>
    hosts.filter((host) => entrances.enter(-1, Uint8Array.of(0x16), host, false)).length;
  return { counters, backlogs, admitted };
}

for (const earlier of [0, 2 ** 31 - RUN_LENGTH]) {
  test(`threads that keep up get runs of connections in turn, after ${earlier} earlier ones`, (t) => {
    const { backlogs, admitted } = newEntrances(t, 3);
    backlogs[0].fill(earlier);
    const nextThread = () => {
      admitted(['192.0.2.1']);
      const chosen = backlogs.findIndex((backlog) => backlog[SENT] !== backlog[TAKEN]);
      backlogs[chosen][TAKEN]++;
      return chosen;
    };
    const runs = backlogs.map(() => [...new Set(Array.from({ length: RUN_LENGTH }, nextThread))]);
    assert.deepEqual(runs.toSorted(), [[0], [1], [2]]);
  });
}

test('connections that do not fit into the turn of one thread spread over the others', (t) => {
  const { backlogs, admitted } = newEntrances(t, 3);
  admitted(Array(KEEPS_UP_BELOW + 6).fill('192.0.2.1'));
  assert.deepEqual(
    backlogs.map((backlog) => backlog[SENT]),
    [KEEPS_UP_BELOW, 3, 3],
  );
});

test('a burst from one address leaves room for others, up to the bound', (t) => {
  const { counters, backlogs, admitted } = newEntrances(t, 1, 12);
  assert.equal(admitted(Array(100).fill('192.0.2.1')), 10);
  assert.equal(admitted(['192.0.2.2', '192.0.2.3', '192.0.2.4']), 2);
  assert.deepEqual([counters[COUNTER.httpsConnections], counters[COUNTER.httpsRefused]], [103, 91]);
  backlogs[0][TAKEN] = backlogs[0][SENT];
  assert.equal(admitted(Array(100).fill('192.0.2.1')), 10);
});
