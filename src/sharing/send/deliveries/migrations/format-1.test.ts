import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Scope } from '../../../../runtime/scope.ts';
import { pinnedRecord } from '../pinned-record.ts';
import { fromFormat1 } from './format-1.ts';

const peer = { paths: { entries: { withSha1: () => ({ id: 'entry' }) } }, contents: new Map(), scope: Scope.root() };

test('an address in a record of 0.6.0 means the machine that has answered there', async () => {
  const anna = { machine: 'a1', name: 'anna', host: '10.0.0.2', targets: ['10.0.0.2'] };
  const stored = { to: ['lab', '10.0.0.2', '10.0.0.3'], mode: 'plain', machines: [anna] };
  const { to, machines } = pinnedRecord(await fromFormat1(stored, peer));
  assert.deepEqual([to, machines[0].targets], [['lab', '10.0.0.2@a1', '10.0.0.3'], ['10.0.0.2@a1']]);
});

test("each command of a record gets today's mode and its entry, and loses the versions of other folders", async () => {
  const signed = { origin: '/2/app', version: {}, sequence: 7 };
  const earlier = [{ to: ['ben'], mode: 'mirror', signed: { ...signed, heldKeys: [{ origin: '/1/app' }] } }];
  const record = await fromFormat1({ to: ['anna', 'ben'], mode: 'mirror', machines: [], earlier }, peer);
  assert.partialDeepStrictEqual(record, { format: 2, mode: 'update', entryId: 'entry' });
  assert.deepEqual(record.earlier, [
    { to: ['ben'], mode: 'update', entryId: 'entry', signed: { ...signed, hasLineage: true } },
  ]);
});
