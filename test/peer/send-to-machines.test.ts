import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import type { MachinesView, PeerSnapshot } from '../../src/api/peer/peer-schemas.ts';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { listenTo } from '../harness/server-sent-events.ts';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { runSwarmkeeper, SWARMKEEPER, type SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage, VERY_SLOWLY } from './stage.ts';

const MIB = 1024 * 1024;

let cluster: TestCluster;
before(async () => {
  cluster = await startCluster({ instances: 1 });
});
after(() => cluster[Symbol.asyncDispose]());

/** Starts a peer whose data and downloads are in the folder `name`. */
async function startPeer(
  stage: Stage,
  name: string,
  ...args: string[]
): Promise<{ process: SwarmkeeperProcess; api: string }> {
  const folders = ['--data', stage.path(name), '--downloads', stage.path(name, 'downloads')];
  const process = stage.run('peer', ...folders, '--api-port', '0', ...args);
  const { apiPort } = await process.until('it listens', () =>
    process.jsonLines.find(({ event }) => event === 'listening'),
  );
  return { process, api: `http://127.0.0.1:${apiPort}/api/v1` };
}

async function writeKey(stage: Stage, name: string): Promise<string[]> {
  await writeFile(stage.path(name), formatMemberKey(generateMemberKey()));
  return ['--key-file', stage.path(name)];
}

test('machines with the same key get a file without being asked, and `share --wait` ends when all have it', async (t) => {
  const stage = await Stage.open(t, cluster);
  const key = await writeKey(stage, 'key');
  await Promise.all([
    startPeer(stage, 'one', ...key, '--label', 'lab-a'),
    startPeer(stage, 'two', ...key, '--label', 'lab-a'),
  ]);
  await startPeer(stage, 'elsewhere', ...key, '--label', 'lab-b');
  await startPeer(stage, 'stranger', ...(await writeKey(stage, 'other-key')), '--label', 'lab-a');
  await stage.write('big.iso', 3 * MIB);
  // `--wait` ends if no other machine answers for a few seconds, so one that stalls must have time to answer.
  const { code, stdout, stderr } = await stage
    .run('share', stage.path('big.iso'), '--to', 'lab-a', '--wait', '--upload-rate', '512', ...key)
    .ended();
  assert.equal(code, 0, stdout + stderr);
  assert.match(stderr, /left out, because .* same key, or none: [^,\n]+$/m);
  await stage.assertSame('big.iso', 'one/downloads/big.iso');
  await stage.assertSame('big.iso', 'two/downloads/big.iso');
  for (const name of ['elsewhere', 'stranger']) {
    await assert.rejects(readFile(stage.path(name, 'downloads/big.iso')), { code: 'ENOENT' });
  }
});

test('a peer without a key asks its user first', async (t) => {
  const stage = await Stage.open(t, cluster);
  const [willing, unwilling] = await Promise.all([startPeer(stage, 'willing'), startPeer(stage, 'unwilling')]);
  await stage.write('talk.pdf', MIB);
  const sharing = stage.run('share', stage.path('talk.pdf'), '--to', 'all', '--wait');
  const offers = await Promise.all([willing, unwilling].map(({ api }) => listenTo(t, `${api}/events`)));
  const offerOf = (i: number) =>
    waitFor('the offer', () => {
      const told = offers[i].findLast(({ data }) => (data as PeerSnapshot).offers !== undefined);
      return (told?.data as PeerSnapshot | undefined)?.offers[0];
    });
  const { sha1, name, size } = await offerOf(0);
  assert.deepEqual([name, size], ['talk.pdf', MIB]);
  await offerOf(1);
  const asked = () => sharing.jsonLines.filter(({ event, state }) => event === 'machine' && state === 'asked');
  await sharing.until(
    'both machines wait for their users',
    () => new Set(asked().map(({ machine }) => machine)).size === 2,
  );
  const decide = (api: string, decision: string) => fetch(`${api}/offers/${sha1}/${decision}`, { method: 'POST' });
  assert.equal((await decide(willing.api, 'accept')).status, 201);
  assert.equal((await decide(unwilling.api, 'decline')).status, 204);
  const { code, stderr } = await sharing.ended();
  assert.equal(code, 1);
  assert.match(stderr, /1 of 2 downloads are not complete:\n.*its user declined/);
  await stage.assertSame('talk.pdf', 'willing/downloads/talk.pdf');
  await assert.rejects(readFile(stage.path('unwilling/downloads/talk.pdf')), { code: 'ENOENT' });
});

test('a file of the user is never overwritten, and the sender learns why the machine stopped', async (t) => {
  const stage = await Stage.open(t, cluster);
  const key = await writeKey(stage, 'key');
  await mkdir(stage.path('one/downloads'), { recursive: true });
  await writeFile(stage.path('one/downloads/notes.txt'), 'mine');
  await startPeer(stage, 'one', ...key);
  await stage.write('notes.txt', 1_000);
  const { code, stderr } = await stage.run('share', stage.path('notes.txt'), '--to', 'all', '--wait', ...key).ended();
  assert.equal(code, 1);
  assert.match(stderr, /1 of 1 downloads are not complete:\n.*notes.txt: stopped: /);
  assert.equal(await readFile(stage.path('one/downloads/notes.txt'), 'utf8'), 'mine');
});

test('a machine that is killed resumes without being told, and one that starts late catches up', async (t) => {
  const stage = await Stage.open(t, cluster);
  const key = await writeKey(stage, 'key');
  const first = await startPeer(stage, 'one', ...key, ...VERY_SLOWLY);
  await stage.write('big.iso', 4 * MIB);
  const sharing = stage.run('share', stage.path('big.iso'), '--to', 'all', ...key);
  const machines = () => sharing.jsonLines.filter(({ event }) => event === 'machine');
  const done = () => machines().filter(({ state }) => state === 'done');
  await sharing.until('the download has begun', () => machines().some(({ bytes }) => Number(bytes) > MIB / 4));
  first.process.kill('SIGKILL');
  await first.process.ended();
  await Promise.all([startPeer(stage, 'one', ...key), startPeer(stage, 'late', ...key)]);
  await sharing.until('both have it', () => new Set(done().map(({ machine }) => machine)).size === 2);
  assert.equal(done().length, 2, 'each machine is reported once');
  await stage.assertSame('big.iso', 'one/downloads/big.iso');
  await stage.assertSame('big.iso', 'late/downloads/big.iso');
});

test('a peer sends a content through its API, and does not offer it to itself', async (t) => {
  const stage = await Stage.open(t, cluster);
  const key = await writeKey(stage, 'key');
  const [sender] = await Promise.all([startPeer(stage, 'sender', ...key), startPeer(stage, 'receiver', ...key)]);
  await stage.write('big.iso', MIB);
  const ask = async (method: string, path: string, body?: object) => {
    const json = body && { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
    return await (await fetch(sender.api + path, { method, ...json })).json();
  };
  await ask('POST', '/shares', { path: stage.path('big.iso') });
  const sha1 = await waitFor('the file to be shared', async () => {
    const { contents } = (await ask('GET', '/contents')) as PeerSnapshot;
    return contents.find(({ state }) => state === 'seeding')?.sha1;
  });
  await ask('PUT', `/contents/${sha1}/machines`, { to: ['all'] });
  const machines = await waitFor('the other peer to have it', async () => {
    const { machines } = (await ask('GET', `/contents/${sha1}/machines`)) as MachinesView;
    return machines.some(({ state }) => state === 'done') ? machines : undefined;
  });
  assert.equal(machines.length, 1);
  await stage.assertSame('big.iso', 'receiver/downloads/big.iso');
});

test('a machine that was seen before is named, a signal ends the wait with 1, and `machines --forget` forgets it', async (t) => {
  const stage = await Stage.open(t, cluster);
  const key = await writeKey(stage, 'key');
  const { process: peer } = await startPeer(stage, 'one', ...key, '--label', 'lab-a');
  await waitFor('the machine in the list', async () => {
    const { stdout } = await stage.run('machines', ...key).ended();
    return /"labels":\["lab-a"\],"version":"[\d.]+.*"key":"same"/.test(stdout);
  });
  peer.kill('SIGKILL');
  await peer.ended();
  await stage.write('notes.txt', 1_000);
  const sharing = stage.run('share', stage.path('notes.txt'), '--to', 'all', '--wait', ...key);
  await sharing.until('it misses the machine', () =>
    sharing.jsonLines.some(({ state, reason }) => state === 'silent' && /last seen/.test(String(reason))),
  );
  sharing.kill('SIGINT');
  assert.equal((await sharing.ended()).code, 1);
  assert.deepEqual(
    sharing.jsonLines.slice(-2).map(({ event, code, complete }) => [event, code ?? complete]),
    [
      ['machines', 0],
      ['error', 'INTERRUPTED'],
    ],
  );
  const script = '"$0" "$@" | true; exit $PIPESTATUS';
  const args = ['share', stage.path('notes.txt'), '--to', 'all', '--wait', '--data', stage.path('data'), ...stage.args];
  await using piped = new RunningProcess('bash', ['-c', script, SWARMKEEPER, ...args]);
  assert.equal((await piped.ended()).code, 1, 'a closed pipe is no success');
  const forget = async () => (await stage.run('machines', '--forget', 'lab-a').ended()).code;
  assert.deepEqual([await forget(), await forget()], [0, 1]);
});

test('a damaged list of machines stays as it is, and `send` names it instead of missing a machine', async (t) => {
  const stage = await Stage.open(t, cluster);
  const key = await writeKey(stage, 'key');
  await startPeer(stage, 'one', ...key, '--label', 'lab-a');
  await stage.write('notes.txt', 1_000);
  const list = stage.path('data', 'machines.json');
  await mkdir(stage.path('data'), { recursive: true, mode: 0o700 });
  await writeFile(list, '{"version":1,"machines":[{"name":"pc-02","labels":["lab-a"]');
  const damaged = await readFile(list, 'utf8');
  const send = () => stage.run('send', stage.path('notes.txt'), '--to', 'lab-a', ...key);
  const refused = send();
  assert.equal((await refused.ended()).code, 1);
  assert.match(String(refused.jsonLines.at(-1)?.message), /machines\.json is damaged.*delete it/);
  assert.equal(await readFile(list, 'utf8'), damaged);
  await rm(list);
  assert.equal((await send().ended()).code, 0);
});

test('a missing key and a mistyped label end `send` with their cause', async (t) => {
  const stage = await Stage.open(t, cluster);
  await startPeer(stage, 'one', ...(await writeKey(stage, 'key')), '--label', 'library');
  await stage.write('notes.txt', 1_000);
  const causes = { library: /it needs its key/, libary: /did you mean "library"/, all: /it needs its key/ };
  await Promise.all(
    Object.entries(causes).map(async ([to, cause]) => {
      const { code, stderr } = await stage.run('send', stage.path('notes.txt'), '--to', to).ended();
      assert.equal(code, 1);
      assert.match(stderr, cause);
    }),
  );
});

test('a mistyped label ends a long hashing, with the message that would have followed it', async (t) => {
  const stage = await Stage.open(t, cluster);
  await startPeer(stage, 'one', '--label', 'library');
  for (const name of ['notes.txt', 'small.img', 'disk.img']) await stage.write(name, 1_000);
  await truncate(stage.path('small.img'), 30_000 * MIB);
  await truncate(stage.path('disk.img'), 500_000 * MIB);
  const late = await stage.run('send', stage.path('notes.txt'), '--to', 'libary').ended();
  const commands = [
    stage.run('send', stage.path('disk.img'), '--to', 'libary'),
    stage.run('share', stage.path('disk.img'), stage.path('notes.txt'), '--to', 'libary', '--wait'),
    // These two are hashed in time, but begin their waits at different moments.
    stage.run('share', stage.path('small.img'), stage.path('notes.txt'), '--to', 'libary', '--wait'),
  ];
  for (const command of commands) {
    const { code, stderr } = await command.ended();
    assert.deepEqual([code, stderr], [1, late.stderr]);
    assert.equal(command.jsonLines.at(-1)?.code, 'NOT_EVERYWHERE');
  }
});

test('the cause is also told if the machine answers only after a warning that nobody does', async (t) => {
  const stage = await Stage.open(t, cluster);
  const { process: peer } = await startPeer(stage, 'one', '--label', 'library');
  await stage.write('notes.txt', 1_000);
  peer.kill('SIGSTOP');
  const send = stage.run('send', stage.path('notes.txt'), '--to', 'libary');
  await send.until('it warns', () => send.stderr.includes('no machine answers at all'));
  peer.kill('SIGCONT');
  const { code, stderr } = await send.ended();
  assert.equal(code, 1);
  assert.match(stderr, /did you mean "library"/);
});

test('`accept --all` sorts by sender and leaves updates waiting, and `remove --finished` keeps the files', async (t) => {
  const stage = await Stage.open(t, cluster);
  const { api } = await startPeer(stage, 'teacher');
  const tell = (...args: string[]) => runSwarmkeeper([...args, '--data', stage.path('teacher'), '--json']);
  const count = async (command: string) => (await tell(command)).stdout.split('\n').length - 1;
  for (const path of ['answer.txt', 'public.txt', 'mirror/a']) await stage.write(path, 1_000);
  const senders = [
    stage.run('send', stage.path('answer.txt'), '--to', 'all'),
    stage.run('share', stage.path('public.txt'), '--to', 'all', '--wait'),
  ];
  stage.run('send', stage.path('mirror'), '--to', 'all', '--update');
  const heard = await listenTo(t, `${api}/events`);
  await waitFor('three offers', () => heard.some(({ data }) => (data as PeerSnapshot).offers?.length === 3));
  assert.equal(await count('accept'), 3);
  const { code, stderr } = await tell('accept', '--all', '-o', stage.path('answers'));
  assert.equal(code, 1);
  assert.match(stderr, /mirror from .* is not accepted: .*`swarmkeeper accept \d{4} \d{4}`/);
  for (const sender of senders) assert.equal((await sender.ended()).code, 0);
  assert.equal((await tell('remove', '--finished')).code, 0);
  assert.deepEqual([await count('list'), await count('accept')], [0, 1]);
  const files = await readdir(stage.path('answers'), { recursive: true });
  assert.deepEqual(
    files
      .map((path) => path.replace(/^from-[^/]+\/?/, '/'))
      .filter((path) => path !== '/')
      .sort(),
    ['/answer.txt', '/public.txt'],
  );
});

test('`list`, `stop` and `remove` name the machine that lacks a delivery, also after a restart', async (t) => {
  const stage = await Stage.open(t, cluster);
  const key = await writeKey(stage, 'key');
  await Promise.all([startPeer(stage, 'boss', ...key), startPeer(stage, 'node', ...key, '--label', 'farm')]);
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await runSwarmkeeper([...args, '--data', stage.path('boss')]);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  await stage.write('scene', 1_000);
  await run('send', stage.path('scene'), '--to', 'farm,switched-off', '--background', ...key);
  await waitFor('the first machine', async () => JSON.parse(await run('list', '--json')).delivery.done === 1);
  assert.match(await run('stop'), /1 of 2 machines has it.*\n {2}switched-off: /);
  await startPeer(stage, 'boss', ...key);
  assert.match(await run('list'), /^scene +sending +1 of 2 .*\n {2}switched-off: /ms);
  await run('send', stage.path('scene'), '--to', 'visitor', '--background', ...key);
  assert.match(await run('list'), /^scene +sending +1 of 3 /m);
  assert.match(await run('remove', 'scene'), /had not reached switched-off/);
});
