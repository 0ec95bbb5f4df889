import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { COMMAND_NAMES } from '../../src/cli/command-names.ts';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceContents, type NamedContent } from '../harness/announce-contents.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { LONG_ELECTION_TIMEOUT_MS, type SwarmkeeperInstance, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { asking, testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';

/** Their random names make a backup and a snapshot of many chunks, which streams write with one call. */
const CONTENTS = 3_000;
const FILM = randomBytes(3_000_000);

export interface Installation {
  readonly program: string;
  readonly env?: NodeJS.ProcessEnv;
  /** A folder that the program can reach under the same path as the test. */
  readonly folder: string;
}

/** Runs the commands that need each part of a package: the launcher, the threads, native code and the pages. */
export async function runMainCommands(installation: Installation): Promise<void> {
  await using user = new User(installation);
  const up = await startUp(user);
  await transferFile(user);
  await startPeer(user);
  await stopUp(up);
}

/**
 * Runs every command of an installed program, and lets it copy a snapshot between instances. Starts as few processes as
 * it can.
 */
export async function runEveryCommand(installation: Installation): Promise<void> {
  await using user = new User(installation);
  assert.match(await user.run('completion', 'bash'), /^complete .* swarmkeeper$/m);
  const up = await startUp(user);
  await transferFile(user);
  await controlPeer(user);

  const contents = Array.from({ length: CONTENTS }, () => ({
    infoHash: newInfoHash(),
    name: randomBytes(180).toString('base64url'),
    size: 1,
  }));
  await announceContents(up.clientPort, contents);
  await administerTracker(user, new TrackerApi(up));
  await user.ask('backup', user.path('backup'));
  await stopUp(up);
  await restoreCluster(user, contents[0]);

  const missing = COMMAND_NAMES.filter((name) => !user.called.has(name));
  assert.deepEqual(missing, [], 'each command must run in the packages');
}

/** For packages that have the same files and the same Node as another one, with which CI runs every command. */
export const runMainOrEveryCommand = scaled({ usual: runMainCommands, soak: runEveryCommand });

/** Runs the commands of an installation, with a folder and a network of their own. */
class User implements AsyncDisposable {
  readonly installation: Installation;
  readonly called = new Set<string>();
  readonly #work: string;
  readonly #network = testNetwork();
  readonly #running = new AsyncDisposableStack();

  constructor(installation: Installation) {
    this.installation = installation;
    this.#work = mkdtempSync(join(installation.folder, 'work-'));
    chmodSync(this.#work, 0o777);
  }

  path(name: string): string {
    return join(this.#work, name);
  }

  start(...args: string[]): RunningProcess {
    const { program, env = process.env } = this.installation;
    this.called.add(args[0]);
    return this.#running.use(new RunningProcess(program, args, { env, stdin: args[0] === 'send' ? 'yes' : 'ignore' }));
  }

  startAsPeer(...args: string[]): RunningProcess {
    return this.start(...args, ...asking(this.#network), '--host', '127.0.0.1', '--data', this.path('peers'), '--json');
  }

  async startInstance(command: 'up' | 'tracker', name: string, ...own: string[]): Promise<SwarmkeeperInstance> {
    const { program, env = process.env } = this.installation;
    this.called.add(command);
    const args = [...own, '--election-timeout', String(LONG_ELECTION_TIMEOUT_MS)];
    const options = { program, env, command, network: this.#network, dataDir: this.path(name), args };
    return this.#running.use(await startSwarmkeeper(options));
  }

  run(...args: string[]): Promise<string> {
    return outputOf(this.start(...args));
  }

  /** Runs a command for the tracker. */
  ask(...args: string[]): Promise<string> {
    return this.run(...args, ...asking(this.#network));
  }

  /** Runs a command for the peer. */
  tell(...args: string[]): Promise<string> {
    return this.run(...args, '--data', this.path('peers'));
  }

  async setPassword(): Promise<void> {
    const { program, env = process.env } = this.installation;
    const typing = ['-c', 'echo a-long-enough-password | "$0" password --data "$1"', program, this.path('peers')];
    this.called.add('password');
    await outputOf(this.#running.use(new RunningProcess('sh', typing, { env })));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#running.disposeAsync();
  }
}

/** `service` names the launcher, `up` starts the program again for its instance, and that loads native code in several threads. */
async function startUp(user: User): Promise<SwarmkeeperInstance> {
  await user.run('keygen', '--out', user.path('key'));
  const unit = await user.run('service', 'install', '--print', '--run-as', 'nobody', '--key-file', user.path('key'));
  const [, launcher] = /^ExecStart="(.*?)" "peer"/m.exec(unit) ?? assert.fail(unit);
  assert.ok(existsSync(launcher) || existsSync(join(user.installation.folder, launcher)), launcher);

  const up = await user.startInstance('up', 'up', '--instances', '1');
  await assertPage(up.url);
  await waitFor('a master', async () => (await new TrackerApi(up).cluster()).master !== null);
  return up;
}

async function stopUp(up: SwarmkeeperInstance): Promise<void> {
  const { code, stderr } = await up.stop();
  assert.equal(code, 0, stderr);
  const logged = (stderr.match(/.+/g) ?? []).map((line) => (line.startsWith('{') ? JSON.parse(line).msg : line));
  assert.deepEqual(logged, []);
}

async function transferFile(user: User): Promise<void> {
  mkdirSync(user.path('from'));
  writeFileSync(user.path('from/film'), FILM);
  const sharer = user.startAsPeer('share', user.path('from/film'));
  const { sha1 } = await eventOf(sharer, 'seeding');
  await outputOf(user.startAsPeer('get', String(sha1), '-o', user.path('got'), '--no-seed'));
  assert.ok(FILM.equals(readFileSync(user.path('got/film'))));
  sharer.kill('SIGTERM');
  await outputOf(sharer);
}

async function startPeer(user: User): Promise<RunningProcess> {
  const peer = user.startAsPeer('peer', '--api-port', '0', '--downloads', user.path('in'));
  await assertPage(String((await eventOf(peer, 'listening')).url));
  return peer;
}

async function controlPeer(user: User): Promise<void> {
  await user.setPassword();
  const peer = await startPeer(user);
  await outputOf(user.startAsPeer('machines'));
  await user.tell('share', user.path('from/film'), '--background');
  assert.match(await user.tell('pause', 'film'), /paused/);
  assert.match(await user.tell('list'), /^film +paused /m);
  await user.tell('resume', 'film');
  await user.tell('remove', 'film');
  const data = ['--data', user.path('peers')];
  assert.match(await user.ask('publish', user.path('from/film'), ...data), /^film .* published$/m);
  assert.match(await user.ask('retire', 'film', ...data), /no longer seeds film/);
  writeFileSync(user.path('from/answer'), FILM);
  const sender = user.startAsPeer('send', user.path('from/answer'), '--to', 'all');
  await user.tell('accept', String((await eventOf(peer, 'offer')).code), '-o', user.path('in'));
  await outputOf(sender);
  assert.ok(FILM.equals(readFileSync(user.path('in/answer'))));
  await user.tell('stop');
  await outputOf(peer);
  await user.tell('key', user.path('key'));
}

async function administerTracker(user: User, api: TrackerApi): Promise<void> {
  assert.match(await user.ask('contents', '--limit', '1'), /^NAME .*\n\S/);
  await user.ask('admission', 'mode', 'deny');
  assert.equal((await api.admission('deny')).mode, 'deny');
  await user.ask('admission', 'block', '192.0.2.0/24', 'ab'.repeat(20));
  assert.match(await user.ask('admission', 'show'), /192\.0\.2\.0\/24 is blocked.*\n(ab){20}/s);
  await user.ask('site', '--upload-factor', '2');
  await user.ask('users', 'add', 'ann');
  await user.ask('members');
  assert.match(await user.ask('announce-urls'), /^udp:/);
}

/** The log of a restored instance lacks the entries of the backup, so every instance that joins needs a snapshot. */
async function restoreCluster(user: User, { infoHash, name }: NamedContent): Promise<void> {
  await user.run('restore', user.path('backup'), '--data', user.path('a'));
  const api = new TrackerApi(await user.startInstance('tracker', 'a', '--name', 'a'));
  await waitFor('a master', async () => (await api.cluster()).master !== null);
  const others = await Promise.all(
    ['b', 'c'].map((other) => user.startInstance('tracker', other, '--name', other, '--expect', '3')),
  );
  await waitFor('three voters', async () => (await api.cluster()).members.filter(({ voter }) => voter).length === 3);
  for (const other of others) {
    await waitFor('the copied tables', async () => (await new TrackerApi(other).content(infoHash))?.name === name);
  }
  assert.match(await user.ask('events'), /b (was sent|has received) a copy of all data/);
  assert.match(await user.ask('status'), /^a +master +yes +yes /m);
  await user.ask('step-down');
  await waitFor('another master', async () => {
    const { master, self } = await api.cluster();
    return master !== null && master !== self;
  });
}

async function outputOf(process: RunningProcess): Promise<string> {
  const { code, stdout, stderr } = await process.ended();
  assert.equal(code, 0, stderr);
  return stdout;
}

function eventOf(process: RunningProcess, name: string): Promise<Record<string, unknown>> {
  return process.until(name, () => process.jsonLines.find(({ event }) => event === name));
}

async function assertPage(url: string): Promise<void> {
  const page = await (await fetch(url)).text();
  const [, script] = /<script type="module"[^>]* src="([^"]+)"/.exec(page) ?? assert.fail(page);
  assert.match((await fetch(new URL(script, url))).headers.get('content-type') ?? '', /javascript/);
}
