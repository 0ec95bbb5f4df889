import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { missingForLan } from './lan.ts';
import { openLaptop } from './laptop.ts';
import { said } from './two-machines.ts';

const skip = missingForLan();

test('a share is silent in the hotel, also after a restart, until the user resumes it', { skip }, async (t) => {
  const place = await openLaptop(t);
  const port = ['--port', '6881'];
  const peer = await place.startPeer('a', ...port);
  await place.done('a', 'share', place.path('big.iso'), '--background', '--watch');
  const [{ sha1 }] = await place.done('a', 'list');
  await place.gets('big.iso');

  await place.tracker('c', '--host', place.lan.host('c').address);
  await place.trackerLists(place.lan.host('c').address);
  place.moveTo('hotel');
  const direct = ['--peer', `${place.lan.host('a').address}:6881`, '--timeout', '2s', '--no-seed'];
  const refusesGuest = async () => {
    const { code } = await place.run('b', 'get', String(sha1), ...direct, '-o', place.path('stolen')).ended();
    assert.deepEqual([code, existsSync(place.path('stolen', 'big.iso'))], [1, false]);
    assert.deepEqual(await place.stalls(), ['OTHER_NETWORK']);
  };
  await refusesGuest();
  await peer[Symbol.asyncDispose]();
  await place.startPeer('a', ...port);
  await refusesGuest();

  await place.done('a', 'resume', '--all');
  assert.deepEqual(await place.stalls(), [undefined]);
  await place.gets('big.iso');
});

test('neither the guests nor the cluster of the hotel hear of a share in a terminal', { skip }, async (t) => {
  const place = await openLaptop(t);
  const { process, sha1 } = await place.share('--log-level', 'debug');
  assert.match(await place.listed(), /big\.iso/);
  place.moveTo('hotel');
  const { address } = place.lan.host('c');
  await place.tracker('c', '--host', address);
  assert.equal((await said(process, 'stalled')).code, 'OTHER_NETWORK');
  assert.match(process.stderr, /big\.iso is waiting: .* run it again/);
  await process.until('it finds the cluster', () => process.stderr.includes('using the tracker'));
  assert.doesNotMatch(await place.listed(), /big\.iso/);
  assert.doesNotMatch(await (await fetch(`http://${address}:6969/api/v1/contents`)).text(), new RegExp(sha1));

  place.moveTo('office');
  await said(process, 'stall-ended');
  await place.trackerLists(address);
  await place.gets('big.iso');
});

test('a stored delivery waits for its network, although another one is made in the hotel', { skip }, async (t) => {
  const place = await openLaptop(t);
  const key = ['--key-file', place.path('key')];
  await place.startPeer('a', ...key);
  await place.done('a', 'send', place.path('big.iso'), '--to', 'all', '--background', ...key);
  place.moveTo('hotel');
  const other = await place.startPeer('b', ...key);
  await waitFor('the reason', async () => (await place.stalls())[0] === 'OTHER_NETWORK');
  await writeFile(place.path('menu.txt'), 'soup');
  await place.done('a', 'send', place.path('menu.txt'), '--to', 'all', '--background', ...key);
  await said(other, 'arrived');
  assert.deepEqual(
    (await place.done('b', 'list')).map(({ name }) => name),
    ['menu.txt'],
  );
  place.moveTo('office');
  await other.until('the delivery arrives', () =>
    other.jsonLines.some(({ event, name }) => event === 'arrived' && name === 'big.iso'),
  );
});

test('a torrent from a magnet link is found by its info hash, but not listed', { skip }, async (t) => {
  const place = await openLaptop(t);
  const { address } = place.lan.host('c');
  const origin = place.run('c', 'share', place.path('big.iso'), '--data', place.path('origin'));
  const { sha1 } = await said(origin, 'seeding');
  await said(place.run('a', 'get', `magnet:?xt=urn:btih:${sha1}&dn=big.iso`, '-o', place.path('in-a')), 'done');
  await origin[Symbol.asyncDispose]();
  await place.tracker('c', '--host', address);
  const atCluster = async () => await (await fetch(`http://${address}:6969/api/v1/contents`)).text();
  await waitFor('the announce', async () => (await atCluster()).includes(String(sha1)));
  assert.doesNotMatch((await atCluster()) + (await place.listed()), /big\.iso/);
  await place.gets(String(sha1));
});
