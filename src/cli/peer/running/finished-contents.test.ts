import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MachinesView } from '../../../api/peer/peer-schemas.ts';
import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import { finishedContents } from './finished-contents.ts';

const SENT = { version: { isOwn: true }, sentBy: 'me' };
const FINISHED = {
  downloaded: {},
  received: { sentBy: 'anna', version: { isOwn: false } },
  'paused when complete': { state: 'paused' },
  'moved away': { state: 'paused', bytesDone: 0, bytesLeft: 9, taken: { files: [{ why: 'missing' }] } },
  delivered: { ...SENT, states: ['done', 'done'] },
};
const UNFINISHED = {
  downloading: { state: 'downloading', bytesLeft: 1 },
  checking: { state: 'checking' },
  'paused halfway': { state: 'paused', bytesLeft: 1 },
  stopped: { state: 'paused', reason: 'the disk is full' },
  'without its links': { isManifestMissing: true },
  shared: { isShared: true },
  followed: { following: { role: 'follow' } },
  watched: { following: { role: 'watch' } },
  'being replaced': {},
  replacing: { update: { from: 'being replaced', state: 'updating' } },
  'partly delivered': { ...SENT, states: ['done', 'asked'] },
  'sent, and nobody has answered': { ...SENT, states: [] },
  'downloaded, and being passed on': { states: ['downloading'] },
};

test('only work that is over counts as finished', async () => {
  const cases: Record<string, { states?: string[] }> = { ...FINISHED, ...UNFINISHED };
  const complete = { state: 'seeding', reason: null, bytesDone: 9, bytesLeft: 0 };
  const all = Object.entries(cases).map(([sha1, more]) => ({ sha1, ...complete, ...more }) as ContentStatus);
  const offeredTo = async (sha1: string) => {
    const { states } = cases[sha1];
    return { to: states ? ['all'] : [], machines: states?.map((state) => ({ state })) ?? [] } as MachinesView;
  };
  const finished = await finishedContents({ offeredTo }, all);
  assert.deepEqual(
    finished.map(({ sha1 }) => sha1),
    Object.keys(FINISHED),
  );
});
