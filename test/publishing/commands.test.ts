import assert from 'node:assert/strict';
import { existsSync, truncateSync } from 'node:fs';
import { test } from 'node:test';
import { readMetainfo } from '../../src/peer/store/base/local-metainfo.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { MAX_TORRENT_BYTES } from '../../src/tracker/base/catalogue.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { SwarmkeeperProcess, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newTorrent, Operator, succeeded } from './operator.ts';

async function fetchTorrent(url: unknown) {
  return readMetainfo(await (await fetch(String(url))).bytes());
}

test('bad files are named and the others are published; an ambiguous name retires nothing', async () => {
  await using instance = await startSwarmkeeper();
  await new TrackerApi(instance).ready();
  await using user = await Operator.of(instance);
  const good = ['a', 'twin', 'twin'].map((name, at) => user.write(`${at}.torrent`, newTorrent(name)));
  const bad = [user.write('cut.torrent', 'd4:info'), user.write('huge.torrent'), user.path('missing.iso')];
  truncateSync(bad[1], MAX_TORRENT_BYTES + 1);

  const first = await user.change('publish', ...bad, '--from-file', user.write('list', good.join('\n')));
  assert.deepEqual([first.code, first.events('torrent').length, first.events('peer-started')], [1, 3, []]);
  for (const path of bad) assert.ok(first.stderr.includes(`${path}: `), first.stderr);

  const refused = await user.change('retire', 'a', 'twin');
  assert.equal(refused.events('error')[0].code, 'AMBIGUOUS_NAME');
  assert.equal(refused.stderr.match(/^ {2}\w{40} {2}\d{4}-/gm)?.length, 2);
  const retired = succeeded(await user.change('retire', 'a', good[1])).events('retired');
  assert.deepEqual(
    retired.map(({ wasRetired }) => wasRetired),
    [false, false],
  );
  assert.equal(succeeded(await user.change('retire', 'a')).events('retired')[0].wasRetired, true);

  assert.match((await user.ask('contents', '--sort', 'downloads')).stdout, /^NAME .* RECENT\ntwin +1 B .*\n$/);
  const listed = (await user.ask('contents', '--retired', '--sort', 'name', '--json')).events();
  assert.deepEqual(
    listed.map(({ name }) => name),
    ['a', 'twin'],
  );
  assert.match((await user.ask('contents', '--daily-downloads')).stdout, /day,sha1,name,downloads\n$/);

  const proxy = 'https://tracker.example.org/announce';
  assert.equal(succeeded(await user.ask('announce-urls', proxy)).stdout, `${proxy}\n`);
  assert.match(succeeded(await user.ask('announce-urls', '--clear')).stdout, /^udp:\/\/127\.0\.0\.1:/);
});

test('the peer seeds a folder despite an allow-list, also after a restart, and until it is replaced or retired', async () => {
  await using instance = await startSwarmkeeper();
  const api = new TrackerApi(instance);
  await api.ready();
  await api.setAdmissionMode('allow');
  await using user = await Operator.of(instance);
  user.write('nightly/image');
  user.write('nightly/.env', 'SECRET=1');
  const fields = ['--web-seed', 'http://127.0.0.1:1/', '--comment', 'Nightly'];
  const publish = async (...args: string[]) =>
    succeeded(await user.change('publish', user.path('nightly'), ...fields, ...args));
  const seedersOf = async (sha1: unknown) => (await api.content(Uint8Array.fromHex(String(sha1))))?.seeders ?? 0;

  const first = await publish();
  const [{ sha1, url }] = first.events('torrent');
  assert.equal(await seedersOf(sha1), 1);
  assert.deepEqual(first.events('left-out')[0].entries, [{ path: '.env', reason: 'secret' }]);
  const { info, comment, webSeeds, creationDate } = await fetchTorrent(url);
  assert.deepEqual([info.files.length, comment, webSeeds, creationDate], [1, 'Nightly', [fields[1]], undefined]);
  const [again] = (await publish()).events('torrent');
  assert.deepEqual([again.sha1, again.outcome], [sha1, 'unchanged']);
  const fieldsAfter = async (...args: string[]) => {
    succeeded(await user.change('publish', user.path('nightly'), ...args));
    const served = await fetchTorrent(url);
    return [served.comment, served.webSeeds];
  };
  assert.deepEqual(await fieldsAfter('--web-seed', 'http://127.0.0.1:2/'), ['Nightly', ['http://127.0.0.1:2/']]);
  assert.deepEqual(await fieldsAfter('--comment', ''), [undefined, ['http://127.0.0.1:2/']]);
  succeeded(await user.change('retire', String(sha1)));
  assert.deepEqual(await fieldsAfter(), [undefined, []]);

  await user.tell('stop');
  await waitFor('its farewell', async () => (await seedersOf(sha1)) === 0);
  succeeded(await user.tell('peer', '--background'));
  await waitFor('its return', async () => (await seedersOf(sha1)) === 1);

  user.write('nightly/image');
  const lonely = await user.change('publish', user.path('nightly'), '--wait-for', '1', '--timeout', '1s', '--replace');
  assert.deepEqual([lonely.events('error')[0].code, lonely.events('retired')], ['TIMED_OUT', []]);
  const second = await publish('--replace');
  assert.deepEqual(
    second.events('retired').map((each) => each.sha1),
    [sha1],
  );
  assert.equal(await seedersOf(second.events('torrent')[0].sha1), 1);

  // What the user has shared is not `retire`'s to remove.
  succeeded(await user.tell('share', user.write('own'), '--background'));
  assert.match(succeeded(await user.change('publish', user.path('own'))).stderr, /without the announce URLs/);
  assert.match(succeeded(await user.change('retire', 'nightly', 'own')).stderr, /`swarmkeeper remove \w{40} /);
  assert.deepEqual(
    (await user.tell('list', '--json')).events().map(({ name }) => name),
    ['own'],
  );
  assert.ok(existsSync(user.path('nightly/image')));
});

test('a private tracker gets a private torrent without the passkey of its seeder', async () => {
  await using instance = await startSwarmkeeper({ args: ['--private'] });
  await new TrackerApi(instance).ready();
  await using user = await Operator.of(instance);
  const passkeyOf = async (name: string) =>
    String(succeeded(await user.ask('users', 'add', name, '--json')).events('changed')[0].passkey);
  const [seeder, visitor] = await Promise.all(['seeder', 'visitor'].map(passkeyOf));
  const publish = (...args: string[]) => user.change('publish', user.path('film'), ...args);
  user.write('film/a');

  const refusals = await Promise.all([
    publish(),
    publish('--passkey-file', user.write('wrong', 'a'.repeat(32))),
    publish('--passkey-file', user.write('film/key', seeder)),
  ]);
  assert.deepEqual(
    refusals.map(({ events }) => events('error')[0].code),
    ['NEEDS_PASSKEY', 'BAD_PASSKEY', 'OWN_DATA'],
  );
  assert.ok(!existsSync(user.path('peer')));

  const published = succeeded(await publish('--passkey-file', user.write('key', `${seeder}\n`), '--exclude', 'key'));
  assert.ok(!(published.stdout + published.stderr).includes(seeder));
  const { info, trackers } = await fetchTorrent(String(published.events('torrent')[0].url).replace('PASSKEY', visitor));
  assert.deepEqual([info.isPrivate, trackers], [true, [[`${instance.url}/${visitor}/announce`]]]);
});

test('what would leak, or be no release, is refused and replaces nothing', async () => {
  await using instance = await startSwarmkeeper();
  await new TrackerApi(instance).ready();
  await using user = await Operator.of(instance);
  const good = user.write('out/image');
  const key = user.write('out/server.key', '-----BEGIN PRIVATE KEY-----');
  const passkey = ['--passkey-file', user.write('passkey', 'a'.repeat(32))];
  const refusal = async (...args: string[]) =>
    (await user.change('publish', ...args, '--replace')).events('error')[0]?.code;
  succeeded(await user.change('publish', good));
  user.write('holes/a');
  user.write('holes/back\\slash');

  const codes = await Promise.all([
    refusal(good, key),
    refusal(good, ...passkey),
    refusal(user.write('a.torrent', newTorrent('image')), ...passkey),
    refusal(user.write('failed/image', '')),
    refusal(user.path('holes')),
  ]);
  assert.deepEqual(codes, ['SECRET', 'NOT_PRIVATE', 'NOT_PRIVATE', 'BAD_TORRENT', 'INCOMPLETE']);
  for (const listed of [await user.ask('contents', '--published', '--json'), await user.tell('list', '--json')]) {
    assert.deepEqual(
      listed.events().map(({ name, size }) => [name, size]),
      [['image', 100_000]],
    );
  }
  succeeded(await user.change('publish', key, '--include', key));
});

test('files that are published again as private lose their public torrent, unless the user shares it', async () => {
  await using instance = await startSwarmkeeper();
  await new TrackerApi(instance).ready();
  await using user = await Operator.of(instance);
  const [film, own] = [user.write('film'), user.write('own')];
  succeeded(await user.change('publish', film));
  succeeded(await user.tell('share', own, '--background'));
  assert.match(succeeded(await user.ask('site', '--mode', 'private')).stderr, /to anybody/);
  const [{ passkey }] = succeeded(await user.ask('users', 'add', 'seeder', '--json')).events('changed');

  const { stderr } = succeeded(await user.change('publish', film, own, '--passkey-file', user.write('key', passkey)));
  assert.match(stderr, /own: your peer also shares these files without a passkey/);
  const listed = (await user.tell('list', '--json')).events().map(({ name, isPrivate }) => `${name} ${isPrivate}`);
  assert.deepEqual(listed.sort(), ['film true', 'own false', 'own true']);
});

test('a long list is published through the death of the master', async () => {
  const count = 200;
  await using cluster = await startCluster();
  const master = await cluster.master();
  const slaves = await cluster.slaves();
  await using user = await Operator.of(slaves[0]);
  const paths = Array.from({ length: count }, (_, at) => user.write(`${at}.torrent`, newTorrent(`file-${at}`)));
  await using publishing = new SwarmkeeperProcess(['publish', ...paths, ...user.tracker, '--json']);
  await publishing.until('the first one', () => publishing.jsonLines.length > 0);
  await master.stop('SIGKILL');
  const { code, stderr } = await publishing.ended();
  assert.equal(code, 0, stderr);
  for (const { url } of slaves) assert.equal((await (await fetch(`${url}/api/v1/torrents`)).json()).total, count);
});
