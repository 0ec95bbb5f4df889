import assert from 'node:assert/strict';
import { test } from 'node:test';
import { effect } from '@preact/signals';
import type { PeerContentView, PeerSnapshot, ShareView } from '../../../../src/api/peer/peer-schemas.ts';
import { MAX_SAMPLES as API_SAMPLES } from '../../../../src/api/peer/peer-schemas.ts';
import { MAX_SAMPLES, PeerState } from './peer-state.ts';

const content = (sha1: string, bytesDone = 0) => ({ id: sha1, sha1, bytesDone }) as PeerContentView;
const share = (id: number, state: ShareView['state'] = 'hashing') => ({ id, state }) as ShareView;

function snapshot(told: Partial<PeerSnapshot> = {}): PeerSnapshot {
  const peer = { port: 1 } as PeerSnapshot['peer'];
  return {
    peer,
    contents: [],
    shares: [],
    offers: [],
    transfer: { at: 0, samples: [], downloaded: 0, uploaded: 0 },
    ...told,
  };
}

const sha1s = ({ contents }: PeerState) => contents.value.map(({ value }) => value.sha1);

test('adds and removes contents, newest first', () => {
  const state = new PeerState();
  state.snapshot(snapshot({ contents: [content('a'), content('b')] }));
  assert.deepEqual(sha1s(state), ['b', 'a']);
  state.changes({ contents: [content('c')], removedContents: ['a'] });
  assert.deepEqual(sha1s(state), ['c', 'b']);
  state.snapshot(snapshot({ contents: [content('b', 5)] }));
  assert.deepEqual(sha1s(state), ['b']);
  assert.equal(state.content('b')?.value.bytesDone, 5);
  assert.equal(state.content('c'), undefined);
});

test('a change to one content notifies only its own subscribers', () => {
  const state = new PeerState();
  state.snapshot(snapshot({ contents: [content('a'), content('b')] }));
  const runs = { list: 0, a: 0, b: 0 };
  const stops = [
    effect(() => {
      runs.list += state.contents.value.length > 0 ? 1 : 0;
    }),
    effect(() => {
      runs.a += state.content('a')!.value ? 1 : 0;
    }),
    effect(() => {
      runs.b += state.content('b')!.value ? 1 : 0;
    }),
  ];
  state.changes({ contents: [content('a', 1)] });
  state.changes({ contents: [content('a', 2)] });
  assert.deepEqual(runs, { list: 1, a: 3, b: 1 });
  for (const stop of stops) stop();
});

test('updates shares in place, and removes them', () => {
  const state = new PeerState();
  state.snapshot(snapshot({ shares: [share(1), share(2)] }));
  state.changes({ shares: [share(1, 'done'), share(3)] });
  assert.deepEqual(
    state.shares.value.map(({ id, state }) => [id, state]),
    [
      [1, 'done'],
      [2, 'hashing'],
      [3, 'hashing'],
    ],
  );
  state.changes({ removedShares: [2] });
  assert.deepEqual(
    state.shares.value.map(({ id }) => id),
    [1, 3],
  );
});

test('appends samples and drops the oldest', () => {
  assert.equal(MAX_SAMPLES, API_SAMPLES);
  const state = new PeerState();
  const samples = Array.from({ length: MAX_SAMPLES }, (_, i): [number, number] => [i, 0]);
  state.snapshot(snapshot({ transfer: { at: 1, samples, downloaded: 1, uploaded: 0 } }));
  state.changes({ transfer: { at: 2, samples: [[7, 8]], downloaded: 2, uploaded: 8 } });
  const { at, samples: kept, downloaded } = state.transfer.value!;
  assert.deepEqual([at, kept.length, kept[0], kept.at(-1), downloaded], [2, MAX_SAMPLES, [1, 0], [7, 8], 2]);
});

test('a followed content keeps its row and its signal from version to version', () => {
  const version = (sha1: string, shown: string) =>
    ({ id: 'e', sha1, following: { id: 'f', sha1: shown } }) as PeerContentView;
  const state = new PeerState();
  state.snapshot(snapshot({ contents: [version('v1', 'v1'), content('b')] }));
  const row = state.content('v1');
  state.changes({ contents: [version('v1', 'v2'), version('v2', 'v2')] });
  assert.deepEqual(sha1s(state), ['b', 'v2']);
  state.changes({ contents: [version('v3', 'v2')], removedContents: ['v1', 'v2'] });
  assert.deepEqual(sha1s(state), ['b', 'v3']);
  assert.equal(state.content('v1'), row);
  assert.equal(state.content('e'), row);
});

test('a correction keeps the row, and the earlier version returns if it is cancelled', () => {
  const version = (sha1: string) => ({ id: 'e', sha1, sentBy: 'pc-1', isPrivate: true }) as PeerContentView;
  const state = new PeerState();
  state.snapshot(snapshot({ contents: [version('v1')] }));
  const row = state.content('e')!;
  state.changes({ contents: [version('v2'), version('v1')] });
  assert.deepEqual([sha1s(state), row.value.sha1], [['v2'], 'v2']);
  state.changes({ removedContents: ['v2'] });
  assert.equal(row.value.sha1, 'v1');
});

test('a path that is both shared and sent is one public item, whichever came first', () => {
  const both = [
    { id: 'e', sha1: 'shared' },
    { id: 'e', sha1: 'sent', sentBy: 'me', isShared: true },
  ] as PeerContentView[];
  for (const contents of [both, both.toReversed()]) {
    const state = new PeerState();
    state.snapshot(snapshot({ contents }));
    assert.deepEqual(
      state.items.value.map(({ value }) => value.sha1),
      ['shared'],
    );
    assert.equal(state.sent('e')?.value.sha1, 'sent');
    state.changes({ removedContents: ['shared'] });
    assert.deepEqual(
      state.items.value.map(({ value }) => value.sha1),
      ['sent'],
    );
  }
});

test('the first ID of a download leads to the entry that it has joined', () => {
  const state = new PeerState();
  state.snapshot(snapshot({ contents: [{ ...content('a'), id: 'first', savedAs: null }] }));
  state.changes({ contents: [{ ...content('a'), id: 'e', savedAs: 'exam' }] });
  assert.deepEqual([sha1s(state), state.content('first')?.value.id], [['a'], 'e']);
});

test('a file from a URL keeps its row when it gets a sha1, and both lead to it', () => {
  const fromUrl = (sha1: string) => ({ id: 'e', sha1, web: { id: 'id' } }) as PeerContentView;
  const state = new PeerState();
  state.snapshot(snapshot({ contents: [fromUrl('id'), content('b')] }));
  const row = state.content('id');
  state.changes({ contents: [fromUrl('real')], removedContents: ['id'] });
  assert.deepEqual(sha1s(state), ['b', 'real']);
  assert.equal(state.content('id'), row);
  assert.equal(state.content('real'), row);
  state.changes({ removedContents: ['real'] });
  assert.deepEqual(sha1s(state), ['b']);
});

test('a folder that was sent back shows as sent, in whichever order the peer lists it', () => {
  const received = { ...content('a'), id: 'exam', isPrivate: true, sentBy: 'teacher', added: 1 };
  const both = [received, { ...received, sha1: 'b', sentBy: 'pupil', added: 2 }];
  for (const contents of [both, both.toReversed()]) {
    const state = new PeerState();
    state.snapshot(snapshot({ contents }));
    assert.deepEqual(sha1s(state), ['b']);
  }
});
