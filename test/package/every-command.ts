import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { COMMAND_NAMES } from '../../src/cli/command-names.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { LONG_ELECTION_TIMEOUT_MS, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { asking, testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';

/** Their random names make a backup and a snapshot of many chunks, which streams write with one call. */
const CONTENTS = 3_000;

export interface Installation {
  readonly program: string;
  readonly env?: NodeJS.ProcessEnv;
  /** A folder that the program can reach under the same path as the test. */
  readonly folder: string;
  /** The messages that an instance must log. By default there are none. */
  readonly warnings?: readonly string[];
}

/**
 * Runs every command of an installed program, and lets it copy a snapshot between instances. Starts as few processes as
 * it can.
 */
export async function runEveryCommand(installation: Installation): Promise<void> {
  const { program, env = process.env, folder, warnings = [] } = installation;
  const work = mkdtempSync(join(folder, 'work-'));
  chmodSync(work, 0o777);
  const path = (name: string) => join(work, name);
  const network = testNetwork();
  const called = new Set<string>();
  await using running = new AsyncDisposableStack();

  const start = (...args: string[]) => {
    called.add(args[0]);
    return running.use(new RunningProcess(program, args, { env }));
  };
  const outputOf = async (process: RunningProcess) => {
    const { code, stdout, stderr } = await process.ended();
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const run = (...args: string[]) => outputOf(start(...args));
  const ask = (...args: string[]) => run(...args, ...asking(network));
  const eventOf = (process: RunningProcess, name: string) =>
    process.until(name, () => process.jsonLines.find(({ event }) => event === name));
  const startInstance = async (command: 'up' | 'tracker', name: string, ...own: string[]) => {
    called.add(command);
    const args = [...own, '--election-timeout', String(LONG_ELECTION_TIMEOUT_MS)];
    return running.use(await startSwarmkeeper({ program, env, command, network, dataDir: path(name), args }));
  };
  const assertPage = async (url: string) => {
    const page = await (await fetch(url)).text();
    const [, script] = /<script type="module"[^>]* src="([^"]+)"/.exec(page) ?? assert.fail(page);
    assert.match((await fetch(new URL(script, url))).headers.get('content-type') ?? '', /javascript/);
  };

  assert.match(await run('completion', 'bash'), /^complete .* swarmkeeper$/m);
  await run('keygen', '--out', path('key'));
  const unit = await run('service', 'install', '--print', '--run-as', 'nobody', '--key-file', path('key'));
  const [, launcher] = /^ExecStart="(.*?)" "peer"/m.exec(unit) ?? assert.fail(unit);
  assert.ok(existsSync(launcher) || existsSync(join(folder, launcher)), launcher);

  // `up` starts the program again for its instance, and an instance loads native code in several threads.
  const up = await startInstance('up', 'up', '--instances', '1');
  await assertPage(up.url);
  await waitFor('a master', async () => (await new TrackerApi(up).cluster()).master !== null);
  const contents = Array.from({ length: CONTENTS }, () => ({
    infoHash: newInfoHash(),
    name: randomBytes(180).toString('base64url'),
    size: 1,
  }));
  await announceContents(up.clientPort, contents);
  await ask('backup', path('backup'));
  const ended = await up.stop();
  assert.equal(ended.code, 0, ended.stderr);
  const logged = (ended.stderr.match(/.+/g) ?? []).map((line) => (line.startsWith('{') ? JSON.parse(line).msg : line));
  assert.deepEqual(logged, warnings);

  // The log of a restored instance lacks the entries of the backup, so every instance that joins needs a snapshot.
  await run('restore', path('backup'), '--data', path('a'));
  const first = await startInstance('tracker', 'a', '--name', 'a');
  const api = new TrackerApi(first);
  await waitFor('a master', async () => (await api.cluster()).master !== null);
  const others = await Promise.all(
    ['b', 'c'].map((name) => startInstance('tracker', name, '--name', name, '--expect', '3')),
  );
  await waitFor('three voters', async () => (await api.cluster()).members.filter(({ voter }) => voter).length === 3);
  for (const other of others) {
    const { infoHash, name } = contents[0];
    await waitFor('the copied tables', async () => (await new TrackerApi(other).content(infoHash))?.name === name);
  }
  assert.match(await ask('events'), /b (was sent|has received) a copy of all data/);
  assert.match(await ask('status'), /^a +master +yes +yes /m);

  const film = randomBytes(3_000_000);
  mkdirSync(path('from'));
  writeFileSync(path('from/film'), film);
  const asPeer = [...asking(network), '--host', '127.0.0.1', '--data', path('peers'), '--json'];
  const { sha1 } = await eventOf(start('share', path('from/film'), ...asPeer), 'seeding');
  await run('get', String(sha1), '-o', path('got'), '--no-seed', ...asPeer);
  assert.ok(film.equals(readFileSync(path('got/film'))));
  assert.match(await ask('contents', '--limit', '1'), /^NAME .*\n\S/);

  const typing = ['-c', 'echo a-long-enough-password | "$0" password --data "$1"', program, path('peers')];
  called.add('password');
  await outputOf(running.use(new RunningProcess('sh', typing, { env })));
  const peer = start('peer', '--api-port', '0', '--downloads', path('in'), ...asPeer);
  await assertPage(String((await eventOf(peer, 'listening')).url));
  const tell = (...args: string[]) => run(...args, '--data', path('peers'));
  await run('machines', ...asPeer);
  await tell('share', path('from/film'), '--background');
  assert.match(await tell('pause', 'film'), /paused/);
  assert.match(await tell('list'), /^film +paused /m);
  await tell('resume', 'film');
  await tell('remove', 'film');
  writeFileSync(path('from/answer'), film);
  const sender = start('send', path('from/answer'), '--to', 'all', ...asPeer);
  await tell('accept', String((await eventOf(peer, 'offer')).code), '-o', path('in'));
  await outputOf(sender);
  assert.ok(film.equals(readFileSync(path('in/answer'))));
  await tell('stop');
  await outputOf(peer);
  await tell('key', path('key'));

  await ask('admission', 'mode', 'deny');
  assert.equal((await api.admission('deny')).mode, 'deny');
  await ask('site', '--upload-factor', '2');
  await ask('users', 'add', 'ann');
  await ask('members');
  await ask('step-down');
  await waitFor('another master', async () => {
    const { master, self } = await api.cluster();
    return master !== null && master !== self;
  });

  const missing = COMMAND_NAMES.filter((name) => !called.has(name));
  assert.deepEqual(missing, [], 'each command must run in the packages');
}
