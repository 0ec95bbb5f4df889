import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { test } from 'node:test';
import { encode } from '../../src/bittorrent/bencode.ts';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { serve } from '../../src/peer/swarm/web/testing/test-web-seed.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { trackerMemory } from '../../src/sharing/base/data-folder/peer-folder.ts';
import { isRunning } from '../harness/processes.ts';
import { runSwarmkeeper, SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { asking } from '../harness/test-network.ts';
import { Stage } from './stage.ts';

const env = { ...process.env, SWARMKEEPER_API_PORT: '0' };
const linesOf = (stdout: string) => stdout.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));

test('commands hand their work to one peer, which outlives them and a crash', async (t) => {
  const started: number[] = [];
  // Before the hook of the stage, which deletes the peer's folder.
  t.after(async () => {
    for (const pid of started.filter(isRunning)) process.kill(pid, 'SIGKILL');
    await waitFor('the end of the peers', () => !started.some(isRunning));
  });
  const stage = await Stage.open(t);
  const data = ['--data', stage.path('mine')];
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await runSwarmkeeper([...args, ...data], { env });
    const lines = args.includes('--json') ? linesOf(stdout) : [];
    for (const { event, pid } of lines) if (event === 'peer-started') started.push(pid);
    return { code, stdout, stderr, lines, last: lines.at(-1) };
  };
  const background = (...args: string[]) => run(...args, '--background', ...stage.args);
  for (const name of ['a.bin', 'b.bin', 'theirs/film', 'in/film']) await stage.write(name, 50_000);

  assert.equal((await run('list', '--json')).last.code, 'NO_PEER');
  const both = await Promise.all(['a.bin', 'b.bin'].map((name) => background('share', stage.path(name))));
  for (const { code, stderr, last } of both) {
    assert.deepEqual([code, last.event], [0, 'seeding'], stderr);
    assert.ok(existsSync(last.torrent));
  }
  assert.equal(started.length, 1);
  assert.match(readFileSync(stage.path('mine/peer/peer.log'), 'utf8'), /"event":"listening"/);
  const refused = await background('share', stage.path('a.bin'), '--encryption', 'require');
  assert.deepEqual([refused.code, refused.last.code], [1, 'OTHER_OPTIONS']);

  // The next command starts a peer again, despite the note of the killed one.
  process.kill(started[0], 'SIGKILL');
  await waitFor('its end', () => !isRunning(started[0]));
  const [film] = (await stage.share(stage.path('theirs/film'))).shared;
  const get = (folder: string) => background('get', film.magnet, '--peer', `127.0.0.1:${film.port}`, '-o', folder);
  await get(stage.path('in'));
  assert.equal(started.length, 2);
  const listed = await waitFor('the file in the way', async () => {
    const { stdout } = await run('list');
    return stdout.includes('--overwrite') && stdout;
  });
  assert.match(listed, /^a\.bin +sharing +100 % +48\.8 KiB /m);
  assert.equal((await run('resume', 'film', '--overwrite')).code, 0);
  await waitFor('the download', () => readFileSync(stage.path('mine/peer/peer.log'), 'utf8').includes('"arrived"'));
  await stage.assertSame('theirs/film', 'in/film');
  assert.equal((await get(stage.path('elsewhere'))).last.code, 'ELSEWHERE');

  const removed = await run('remove', 'film', stage.path('a.bin'), '--delete-files', '--json');
  const remains = Object.fromEntries(removed.lines.map(({ name, filesRemain }) => [name, filesRemain]));
  assert.deepEqual(remains, { film: false, 'a.bin': true });
  assert.deepEqual([existsSync(stage.path('in/film')), existsSync(stage.path('a.bin'))], [false, true]);
});

test('a peer keeps its labels, folders and key when it is stopped and started again', async (t) => {
  // Before the hook of the stage, which deletes the peer's folder.
  t.after(() => run('stop'));
  const stage = await Stage.open(t);
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await runSwarmkeeper([...args, '--json', '--data', stage.path('data')], { env });
    return { code, stderr, lines: linesOf(stdout), last: linesOf(stdout).at(-1) };
  };
  const described = async () => (await run('status', '--peer-only')).last.peer;
  const key = formatMemberKey(generateMemberKey());
  writeFileSync(stage.path('lab.key'), key);
  await stage.write('task', 100);
  const own = ['--label', 'room-7', '--downloads', stage.path('my files'), '--key-file', stage.path('lab.key')];
  const started = await run('peer', '--background', ...stage.args, ...own);
  assert.deepEqual(
    [started.code, ...started.lines.map(({ event }) => event)],
    [0, 'peer-started', 'saved-key'],
    started.stderr,
  );
  const first = await described();
  assert.deepEqual([first.pid, first.labels], [started.lines[0].pid, ['room-7']]);
  assert.ok(first.key && !key.includes(first.key));
  assert.equal((await run('peer', '--background', '--label', 'room-8')).last.code, 'OTHER_OPTIONS');
  const keyless = await run('send', stage.path('task'), '--to', 'all', '--background', '--without-key');
  assert.equal(keyless.last.code, 'NEEDS_KEY');

  // Another command finds the key without being told.
  rmSync(stage.path('lab.key'));
  const sent = await stage.run('send', stage.path('task'), '--to', 'room-7').ended();
  assert.equal(sent.code, 0, sent.stderr);

  const { process: terminal } = await stage.share(stage.path('task'));
  const commands = [{ name: 'share', pid: terminal.pid }];
  await waitFor('the command in the list', async () => (await run('list', '--all')).lines.some((each) => each.command));
  assert.deepEqual((await run('stop')).last, { event: 'stopped', wasRunning: true, pid: first.pid, commands });
  assert.equal(await described(), null);

  assert.equal((await run('share', stage.path('task'), '--background')).code, 0);
  const second = await described();
  assert.deepEqual([second.labels, second.key], [first.labels, first.key]);
  const { downloads } = await (await fetch(`${second.url}api/v1/peer`)).json();
  assert.equal(downloads, stage.path('my files'));

  await run('stop');
  await run('peer', '--background', '--fresh', '--without-key', ...stage.args);
  const third = await described();
  assert.deepEqual([third.labels, third.key], [[], null]);
});

test('only `peer --background` leaves a key for later commands, and only one that was typed', async (t) => {
  // Before the hook of the stage, which deletes the peer's folder.
  t.after(() => run(['stop']));
  const stage = await Stage.open(t);
  const run = async (args: string[], variables = {}) => {
    const all = [...args, '--json', '--data', stage.path('data')];
    const { code, stdout, stderr } = await runSwarmkeeper(all, { env: { ...env, ...variables } });
    assert.equal(code, 0, stdout + stderr);
    return linesOf(stdout).at(-1);
  };
  const keyFile = stage.path('lab.key');
  writeFileSync(keyFile, formatMemberKey(generateMemberKey()));
  await stage.write('task', 100);
  const own = ['--data', stage.path('data'), '--label', 'room-7', '--key-file', keyFile];
  await using plain = new SwarmkeeperProcess(['peer', ...stage.args, ...own], {
    env: { ...env, SWARMKEEPER_BACKGROUND: '1' },
  });
  await plain.until('its start', () => plain.jsonLines.find(({ event }) => event === 'listening'));
  await run(['peer', '--background'], { SWARMKEEPER_KEY_FILE: keyFile });
  await run(['stop']);

  await run(['send', stage.path('task'), '--to', 'all', '--background', '--key-file', keyFile, ...stage.args]);
  assert.deepEqual((await run(['status', '--peer-only'])).peer.labels, ['room-7']);
  assert.equal((await run(['key'])).key, null);
  // The peer runs already, and the key is saved all the same.
  const saved = await run(['peer', '--background', '--key-file', keyFile]);
  assert.deepEqual([saved.event, saved], ['saved-key', await run(['key'])]);
});

test('`share --watch --background` reports the next version if that has already replaced the first', async (t) => {
  const stage = await Stage.open(t);
  const peer = stage.run('peer', '--api-port', '0');
  const { apiPort } = await peer.until('its start', () => peer.jsonLines.find(({ event }) => event === 'listening'));
  // The command reaches the peer through this server, which holds its request for the torrent.
  const [asked, replaced] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const relay = createServer(async (incoming, response) => {
    const { method, url: path, headers } = incoming;
    if (path!.endsWith('/torrent')) {
      asked.resolve();
      await replaced.promise;
    }
    const target = { host: '127.0.0.1', port: apiPort, method, path, headers, agent: false };
    incoming.pipe(request(target, (reply) => reply.pipe(response.writeHead(reply.statusCode!))));
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  t.after(() => relay.close());
  const note = stage.path('data/peer/api.json');
  writeFileSync(note, JSON.stringify({ ...JSON.parse(readFileSync(note, 'utf8')), port: relay.address().port }));

  await stage.write('task', 100);
  const share = stage.run('share', stage.path('task'), '--watch', '--background');
  await Promise.race([asked.promise, share.ended()]);
  await stage.write('saved', 200);
  renameSync(stage.path('saved'), stage.path('task'));
  const { sha1 } = await peer.until('the next version', () => peer.jsonLines.find(({ version }) => version === 2));
  replaced.resolve();
  const { code, stderr } = await share.ended();
  assert.equal(code, 0, stderr);
  const told = share.jsonLines.at(-1)!;
  assert.deepEqual([told.sha1, told.version, told.size], [sha1, 2, 200]);
  assert.ok(told.magnet.includes(sha1) && existsSync(told.torrent));
});

test('two peers that want the usual port both run, but neither makes `status` succeed without a tracker', async (t) => {
  const stage = await Stage.open(t);
  const peers = ['ann', 'bob'].map((user) => stage.run('peer', '--data', stage.path(user)));
  const [ann, bob] = await Promise.all(
    peers.map((peer) => peer.until('its start', () => peer.jsonLines.find(({ event }) => event === 'listening'))),
  );
  assert.notEqual(ann.url, bob.url);
  const status = (...args: string[]) =>
    runSwarmkeeper(['status', ...asking(stage.network), '--data', stage.path('bob'), ...args]);
  // Ann's peer has had a tracker, so its absence is an error.
  (await trackerMemory(stage.path('ann'), stage.network.group)).add({ host: '127.0.0.1', port: bob.port });
  const [{ code, stdout }, calm, missed] = await Promise.all([
    status('--json'),
    status(),
    status('--data', stage.path('ann')),
  ]);
  assert.deepEqual([calm.code, calm.stderr, missed.code], [1, '', 1]);
  assert.match(calm.stdout, /^Your peer is running .*^Tracker: +none;/ms);
  assert.match(missed.stderr, /no tracker answers/);
  assert.deepEqual([code, JSON.parse(stdout).code, JSON.parse(stdout).peer.url], [1, 'NO_TRACKER', bob.url]);
});

test('the terminal of a peer says when an offer waits, and when a file has arrived', async (t) => {
  const stage = await Stage.open(t);
  const args = [...stage.args.filter((arg) => arg !== '--json'), '--data', stage.path('lab'), '--api-port', '0'];
  await using peer = new SwarmkeeperProcess(['peer', ...args, '--downloads', stage.path('in')]);
  await stage.write('build.zip', 2_048);
  const [{ sha1 }] = (await stage.share(stage.path('build.zip'), '--to', 'all')).shared;
  const offer = /offers build\.zip \(2\.0 KiB\)\. Accept or decline it at (\S+) or with `swarmkeeper accept`\n/;
  const [, url] = await peer.until('the offer', () => offer.exec(peer.stdout));
  assert.equal((await fetch(`${url}api/v1/offers/${sha1}/accept`, { method: 'POST' })).status, 201);
  await peer.until('the arrival', () => peer.stdout.includes(`${stage.path('in/build.zip')} (2.0 KiB) has arrived.\n`));
  assert.equal(peer.stdout.split(' offers ').length, 2);
});

test('a peer says which names of a download it had to change, as `get` does', async (t) => {
  const stage = await Stage.open(t);
  const { url } = await serve(t, (_, response) => {
    response.writeHead(206, { 'content-range': 'bytes 0-3/4', 'content-length': 4 }).end('text');
  });
  const [pieces, files] = [createHash('sha1').update('text').digest(), [{ length: 4, path: ['a\\b.txt'] }]];
  const torrent = stage.path('notes.torrent');
  writeFileSync(torrent, encode({ info: { files, name: 'notes', 'piece length': 16_384, pieces }, 'url-list': url }));
  const peer = stage.run('peer', '--api-port', '0');
  await peer.until('its start', () => peer.stdout.includes('"listening"'));
  const commands = [
    { teller: peer, folder: 'later', get: stage.run('get', torrent, '-o', stage.path('later'), '--background') },
    { folder: 'now', get: stage.run('get', torrent, '-o', stage.path('now'), '--no-seed') },
  ];
  for (const { get, teller = get, folder } of commands) {
    const { code, stderr } = await get.ended();
    assert.equal(code, 0, stderr);
    const path = stage.path(folder, 'notes/a_b.txt');
    const told = await teller.until('the event', () => teller.jsonLines.find(({ event }) => event === 'renamed'));
    assert.deepEqual([told.from, told.path], ['notes/a\\b.txt', path]);
    await teller.until('the warning', () => teller.stderr.includes(`b.txt -> ${path}`));
    assert.equal(readFileSync(path, 'utf8'), 'text');
  }
});
