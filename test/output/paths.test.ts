import assert from 'node:assert/strict';
import { chmod, mkdir, readdir, writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { smallDisk, temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { runSwarmkeeper, SWARMKEEPER, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { formatGroup, testNetwork } from '../harness/test-network.ts';

/** Removes root's right to ignore permissions, which root has by default. */
const WITHOUT_PRIVILEGES = ['--bounding-set', '-dac_override,-dac_read_search', SWARMKEEPER];

/** Paths that cannot be used, in the folder that `prepare` creates. */
const PROBLEMS = {
  missing: 'none',
  'a folder instead of a file': 'folder',
  'a file instead of a folder': 'file/below',
  'no permission': 'locked/secret',
} as const;
type Problem = keyof typeof PROBLEMS;
const ALL = Object.keys(PROBLEMS) as Problem[];

async function prepare(): Promise<string> {
  const folder = temporaryFolder();
  for (const name of ['folder', 'locked']) await mkdir(join(folder, name));
  await writeFile(join(folder, 'file'), 'not what you expect');
  // The names in it can be listed, but nothing can be opened or created.
  await chmod(join(folder, 'locked'), 0o444);
  return folder;
}

/** A command, where PATH stands for a path that it cannot use. */
type Case = readonly [command: string, problems: readonly Problem[]];

/** The ways to read a file share most of their code, so only one command meets every problem. */
const READING: readonly Case[] = [
  ['restore PATH --data new', ALL],
  ['admission import PATH --tracker 127.0.0.1:1', ['a folder instead of a file']],
  ['tracker --check --admin-token-file PATH', ['missing']],
  ['tracker --check --config PATH', ['a folder instead of a file']],
  ['tracker --check --key-file PATH', ['no permission']],
  ['tracker --check --viewer-token-file PATH', ['a folder instead of a file']],
  ['tracker --check --tls-cert PATH --tls-key PATH', ['a folder instead of a file', 'no permission']],
  ['tracker --check --transport jms --broker amqp://127.0.0.1 --broker-login-file PATH', ['missing']],
  ['tracker --check --transport jms --broker amqps://127.0.0.1 --broker-ca PATH', ['a folder instead of a file']],
  ['tracker --check --engine etcd --etcd https://127.0.0.1 --etcd-login-file PATH', ['no permission']],
  ['tracker --check --engine etcd --etcd https://127.0.0.1 --etcd-ca PATH', ['missing']],
  ['backup new --tracker 127.0.0.1:1 --admin-token-file PATH', ['a folder instead of a file']],
  ['share PATH --data data', ['missing', 'a file instead of a folder', 'no permission']],
  ['get PATH/some.torrent --data data', ['missing', 'no permission']],
];

const WRITING: readonly Case[] = [
  ['backup PATH/new --tracker 127.0.0.1:1', ['missing', 'a file instead of a folder', 'no permission']],
  ['keygen --out PATH/new', ['missing']],
  ['tracker --port 0 --data PATH', ['a file instead of a folder', 'no permission']],
  ['peer --api-port 0 --data PATH', ['a file instead of a folder', 'no permission']],
  ['peer --api-port 0 --data data --downloads PATH', ['a file instead of a folder', 'no permission']],
  ['peer --api-port 0 --data data --share-folder PATH', ['missing', 'no permission']],
  ['share file --data data --torrents PATH', ['a file instead of a folder', 'no permission']],
];

/** A message must say why without the system's codes, and name no files of ours that the user does not know. */
function assertHelpful(message: string, path: string, command: string): void {
  assert.ok(message.includes(path), `${command}: does not name the path: ${message}`);
  // After a hyphen, it is not a code but the random end of a folder's name, such as `swarmkeeper-EVQKZA`.
  assert.doesNotMatch(message, /(?<!-)\bE[A-Z]{3,}\b|\.part\b|\n {4}at /, command);
  assert.match(message, /\b(?:check|choose|change|create|free|make|give)\b/, `${command}: does not say what to do`);
}

/** Keeps a command away from the clusters and peers of this network. */
function networkOf(command: string): readonly string[] {
  const network = testNetwork();
  if (command === 'tracker') return network.args;
  const isPeer = ['share', 'get', 'peer'].includes(command);
  return isPeer ? ['--group', formatGroup(network.group), '--interface', '127.0.0.1'] : [];
}

async function assertExplained(command: string, problem: Problem): Promise<void> {
  const folder = await prepare();
  const path = join(folder, PROBLEMS[problem]);
  const [name, ...words] = command.split(' ').map((word) => {
    if (word.startsWith('PATH')) return word.replace('PATH', path);
    return ['new', 'data', 'file'].includes(word) ? join(folder, word) : word;
  });
  const args = [name, ...words, ...networkOf(name)];
  const isRoot = process.getuid?.() === 0;
  await using run = isRoot
    ? new RunningProcess('setpriv', [...WITHOUT_PRIVILEGES, ...args])
    : new RunningProcess(SWARMKEEPER, args);
  const { code, stderr } = await run.ended();
  assert.equal(code, 1, `${command}, ${problem}: ${stderr}`);
  assertHelpful(stderr, path, `${command}, ${problem}`);
}

test('a path that cannot be used is named, with the reason and what to do', async () => {
  const cases = [...READING, ...WRITING].flatMap(([command, problems]) =>
    problems.map((problem) => [command, problem] as const),
  );
  const waiting = cases.values();
  const worker = async () => {
    for (const [command, problem] of waiting) await assertExplained(command, problem);
  };
  await Promise.all(Array.from({ length: availableParallelism() }, worker));
});

test('a backup or a key on a full disk names the file, and leaves nothing behind', async (t) => {
  const disk = smallDisk(t, '4k');
  if (!disk) return;
  await using instance = await startSwarmkeeper();
  const path = join(disk.folder, 'films');
  await writeFile(join(disk.folder, 'other'), Buffer.alloc(4_096));
  for (const command of [
    ['backup', path, '--tracker', `127.0.0.1:${instance.clientPort}`],
    ['keygen', '--out', path],
  ]) {
    const { code, stdout, stderr } = await runSwarmkeeper([...command, '--json']);
    assert.equal(code, 1, `${command[0]}: ${stderr}${stdout}`);
    const { message } = JSON.parse(stdout) as { message: string };
    assertHelpful(message, path, command[0]);
    assert.match(message, /the disk is full/);
    assert.deepEqual(await readdir(disk.folder), ['other']);
  }
});
