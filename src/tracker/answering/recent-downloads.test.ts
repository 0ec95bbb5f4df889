import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Announce } from './announce.ts';
import { MAX_DOWNLOADS, RecentDownloads } from './recent-downloads.ts';

function completed(content: number, peer: number, ip: readonly number[], port = 1): Announce {
  const announce = new Announce();
  announce.family = ip.length === 4 ? 4 : 6;
  announce.infoHash.fill(content);
  new DataView(announce.peerId.buffer).setUint32(0, peer + 1);
  announce.address.set([...ip, 0, port]);
  return announce;
}

const IPV4 = [192, 0, 2, 1];
const IPV6 = Array(16).fill(7);

test('a download counts once, from whichever address it is reported first', () => {
  const downloads = new RecentDownloads();
  assert.ok(downloads.counts(completed(1, 1, IPV6)));
  assert.ok(!downloads.counts(completed(1, 1, IPV4)));
  assert.ok(downloads.counts(completed(1, 1, IPV6)));
  assert.ok(downloads.counts(completed(2, 1, IPV4)));
  assert.ok(downloads.counts(completed(1, 2, IPV4)));
  assert.ok(downloads.counts(completed(1, 1, IPV4, 2)));
});

test('only a limited number of downloads is remembered', () => {
  const downloads = new RecentDownloads();
  for (let peer = 0; peer <= MAX_DOWNLOADS; peer++) downloads.counts(completed(1, peer, IPV4));
  assert.ok(!downloads.counts(completed(1, 1, IPV6)));
  assert.ok(downloads.counts(completed(1, 0, IPV6)));
});
