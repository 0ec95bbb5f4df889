import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FollowingView } from '../../../../src/api/peer/follow/following-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import {
  amountOf,
  isEndangered,
  isFinished,
  isIn,
  magnetLink,
  otherPeers,
  progressOf,
  stateOf,
  timeLeft,
  troubleOf,
  wrongPieces,
} from './content-words.ts';
import { editsText } from './edit-words.ts';

const SHA1 = 'ab'.repeat(20);

function content(told: Partial<PeerContentView>): PeerContentView {
  const numbers = { bytesDone: 0, downloaded: 0, uploaded: 0, downSpeed: 0, upSpeed: 0, peers: 0 };
  const { bytesDone = 0, size = 1_000 } = told;
  const nothing = {
    reason: null,
    reasonCode: null,
    savedAs: null,
    seeders: null,
    leechers: null,
    trackerError: null,
    trackerWarning: null,
    isPrivate: false,
    wrongPieces: 0,
    wrongFrom: null,
    added: null,
  };
  const left = { size, bytesLeft: size === null ? null : size - bytesDone };
  return { sha1: SHA1, name: 'film', folder: '/', state: 'downloading', ...numbers, ...left, ...nothing, ...told };
}

test('a file from a URL shows its step, and is never undecided', () => {
  const fromUrl = (step: string | null, told: Partial<PeerContentView> = {}) =>
    content({ web: { id: SHA1, step } as NonNullable<PeerContentView['web']>, ...told });
  assert.equal(stateOf(fromUrl('asking')).label, 'Asking the server');
  assert.equal(stateOf(fromUrl('fetching')).label, 'From the server');
  assert.equal(stateOf(fromUrl('copying')).label, 'From neighbours');
  assert.equal(stateOf(fromUrl(null, { state: 'paused' })).label, 'Paused');
  assert.equal(stateOf(fromUrl(null, { state: 'paused', reason: 'it is gone' })).label, 'Stopped');
  assert.equal(stateOf(fromUrl(null, { state: 'seeding', isPrivate: true })).label, 'Complete, not shared');
  assert.equal(stateOf(fromUrl(null, { state: 'seeding', sha1: 'cd'.repeat(20) })).label, 'Sharing');
  assert.equal(amountOf(fromUrl('fetching', { size: null, bytesDone: 500 })), '500 B, size unknown');
});

test('the state says why a download does not make progress', () => {
  assert.equal(stateOf(content({})).label, 'Looking for peers');
  assert.equal(stateOf(content({ peers: 2 })).label, 'Waiting for peers');
  assert.equal(stateOf(content({ peers: 2, downSpeed: 5 })).label, 'Downloading');
  const seed = { url: 'http://a.example/', state: 'active', downloaded: 5, downSpeed: 5, problem: null } as const;
  assert.equal(stateOf(content({ webSeeds: [seed], downSpeed: 5 })).label, 'Downloading');
  assert.equal(stateOf(content({ webSeeds: [{ ...seed, state: 'resting' }] })).label, 'Looking for peers');
  assert.equal(stateOf(content({ state: 'paused', bytesDone: 1 })).label, 'Paused');
  assert.equal(stateOf(content({ state: 'paused' })).label, 'Not started');
  assert.deepEqual(stateOf(content({ state: 'paused', reason: 'the disk is full' })).tone, 'danger');
});

test('progress is unknown without metadata, and complete for a shared content', () => {
  assert.equal(progressOf(content({ bytesDone: 250 })), 0.25);
  assert.equal(progressOf(content({ state: 'metadata' })), undefined);
  assert.equal(progressOf(content({ size: null })), undefined);
  assert.equal(progressOf(content({ size: 0 })), 1);
  assert.equal(progressOf(content({ state: 'seeding' })), 1);
});

test('a content whose files cannot be reached shows its size, and does not look complete', () => {
  for (const bytesLeft of [0, null]) {
    const away = content({ state: 'paused', reason: '/disk is not mounted', size: 900, bytesLeft });
    assert.deepEqual([amountOf(away), progressOf(away) ?? 0, isFinished(away)], ['900 B', 0, false]);
  }
  assert.equal(amountOf(content({ size: 900, bytesDone: 100, bytesLeft: 200 })), '100 B of 300 B');
});

test('nothing private is shown as sharing', () => {
  const here = { state: 'seeding', bytesDone: 1_000, isPrivate: true } as const;
  const own = { number: 1, key: '', isOwn: true };
  const all = [content(here), content({ ...here, sentBy: 'me', version: own }), content({ ...here, sentBy: 'pc-1' })];
  assert.deepEqual(
    all.map((each) => stateOf(each).label),
    ['Private', 'Private', 'Received'],
  );
  assert.ok(all.every((each) => isIn(each, 'private', '') && !isIn(each, 'sharing', '')));
});

const TAKEN = { count: 1, files: [{ path: '/film', why: 'missing' as const }], isNew: false };

test('nothing of a moved download counts as complete', () => {
  const moved = content({ state: 'paused', bytesLeft: 0, taken: TAKEN });
  assert.deepEqual([stateOf(moved).label, progressOf(moved)], ['Moved', 0]);
});

test('an edited item is neither partial nor moved', () => {
  const taken = { ...TAKEN, files: [{ path: '/exam/answers', why: 'edited' as const }] };
  const edited = content({ state: 'paused', bytesLeft: 0, taken });
  assert.deepEqual([stateOf(edited).label, editsText(edited)], ['Paused', '1 file edited by you']);
  assert.doesNotMatch(amountOf({ ...edited, bytesDone: 1 }), / of /);
});

test('the row of a follower quotes its problems, and an edit is none', () => {
  const follower = (code: string) => {
    const following = { version: 2, newest: 2, problem: { code, message: 'a message' } } as FollowingView;
    return content({ state: 'seeding', taken: TAKEN, following });
  };
  assert.equal(troubleOf(follower('EDITED')), null);
  assert.equal(troubleOf(follower('DISK_FULL')), 'a message');
});

test('estimates the time left from the current speed', () => {
  assert.equal(timeLeft(content({ downSpeed: 10 })), '1 min 40 s');
  assert.equal(timeLeft(content({ downSpeed: 10, bytesDone: 1_000 })), '1 s');
  assert.equal(timeLeft(content({ downSpeed: 0 })), undefined);
  assert.equal(timeLeft(content({ downSpeed: 1, reuseSpeed: 9 })), '1 min 40 s');
  assert.equal(timeLeft(content({ downSpeed: 1, size: 1e15 })), 'more than a year');
  assert.equal(timeLeft(content({ downSpeed: 10, state: 'paused' })), undefined);
});

test('does not count this peer among those that the trackers know', () => {
  const known = { seeders: 1, leechers: 1 };
  assert.equal(otherPeers(content({})), undefined);
  assert.deepEqual(otherPeers(content(known)), { seeders: 1, leechers: 0 });
  assert.deepEqual(otherPeers(content({ ...known, state: 'metadata', size: null })), { seeders: 1, leechers: 0 });
  assert.deepEqual(otherPeers(content({ ...known, state: 'seeding', bytesDone: 1_000 })), { seeders: 0, leechers: 1 });
  assert.deepEqual(otherPeers(content({ ...known, state: 'paused' })), known);
});

test('warns of missing pieces only if the trackers know nobody who is complete', () => {
  assert.equal(isEndangered(content({ seeders: 0, leechers: 3 })), true);
  assert.equal(isEndangered(content({ seeders: 1, leechers: 3 })), false);
  assert.equal(isEndangered(content({ seeders: 0, leechers: 3, state: 'paused' })), false);
  assert.equal(isEndangered(content({})), false);
});

test('reports damaged pieces, and the peer that sent them if it is known', () => {
  assert.equal(wrongPieces(content({})), undefined);
  assert.match(wrongPieces(content({ wrongPieces: 1 }))!, /^1 piece arrived damaged\. /);
  assert.match(
    wrongPieces(content({ wrongPieces: 3, wrongFrom: '192.0.2.1:6881' }))!,
    /^3 pieces arrived damaged, the last from 192\.0\.2\.1:6881\. /,
  );
});

test('selects contents that match both the filter and the search', () => {
  const film = content({ name: 'Été à Zürich', state: 'seeding' });
  assert.equal(isIn(film, 'all', 'ZÜRICH'), true);
  assert.equal(isIn(film, 'sharing', 'ete'), false);
  assert.equal(isIn(film, 'downloading', ''), false);
  assert.equal(isIn(film, 'all', 'ABAB'), true);
  assert.equal(isIn(content({ state: 'metadata', name: null }), 'downloading', 'abab'), true);
  assert.equal(isIn(content({ state: 'paused' }), 'paused', 'b'), false);
});

test('creates a magnet link for any name', () => {
  assert.equal(magnetLink({ sha1: SHA1, name: null }), `magnet:?xt=urn:btih:${SHA1}`);
  assert.equal(
    magnetLink({ sha1: SHA1, name: 'a&b=é\ud800' }),
    `magnet:?xt=urn:btih:${SHA1}&dn=a%26b%3D%C3%A9%EF%BF%BD`,
  );
});

test('a magnet link has the trackers of its torrent, except those with a passkey', () => {
  const trackers = [
    { url: 'udp://192.0.2.1:6969', isCluster: true },
    { url: 'https://site.test/***/announce' },
    { url: 'https://site.test/announce?passkey=***' },
    { url: 'udp://open.test:1337/announce' },
  ];
  const link = magnetLink({ sha1: SHA1, name: null, trackers });
  assert.deepEqual(new URL(link).searchParams.getAll('tr'), ['udp://open.test:1337/announce']);
});

test('a sent original that the user has changed does not look like a download', () => {
  const changed = content({ isShared: true, sentBy: 'teacher', size: 900 });
  assert.deepEqual([stateOf(changed).label, amountOf(changed), isFinished(changed)], ['Changed', '900 B', true]);
  assert.equal(troubleOf(changed), 'your changes are not sent yet');
  assert.equal(isIn(changed, 'downloading', ''), false);
  assert.equal(isIn(content({ sentBy: 'teacher' }), 'downloading', ''), true);
});
