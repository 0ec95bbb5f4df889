// Loading modules is most of what a short command costs. Unlike its time, their number is the same on a busy machine.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSwarmkeeper, SwarmkeeperProcess, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { asking } from '../harness/test-network.ts';
import { Stage } from '../peer/stage.ts';

/** The program without a command: its own few files, and those of Commander. */
const MOST_WITHOUT_COMMAND = 32;

/** Node makes stderr non-blocking, so a write must be repeated while the test has not read the earlier ones. */
const REPORTER = `
  import { writeSync } from 'node:fs';
  import { registerHooks } from 'node:module';
  function report(url) {
    for (;;) {
      try {
        return writeSync(2, 'loaded ' + url + '\\n');
      } catch (error) {
        if (error.code !== 'EAGAIN') throw error;
      }
    }
  }
  registerHooks({ load: (url, context, next) => (report(url), next(url, context)) });`;

const env = {
  ...process.env,
  // The bundles would hide the modules, so run the source.
  SWARMKEEPER_BUILT_CHECKOUT: undefined,
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(REPORTER)}`,
};

/** Runs the program, and returns the URLs of the files that it has loaded. */
async function filesLoadedBy(line: string | readonly string[], exitCode = 0): Promise<string[]> {
  const { code, stderr } = await runSwarmkeeper(typeof line === 'string' ? (line.match(/\S+/g) ?? []) : line, { env });
  assert.equal(code, exitCode, stderr);
  return filesIn(stderr);
}

function filesIn(stderr: string): string[] {
  const files = stderr.match(/(?<=^loaded )file:.*/gm) ?? [];
  assert.ok(
    files.some((file) => file.endsWith('/cli/main.ts')),
    stderr,
  );
  return files;
}

const commandsIn = (files: readonly string[]) =>
  files.flatMap((file) => /\/src\/cli\/(?!help\/|terminal\/).*\/([\w-]+)-commands?\.ts$/.exec(file)?.[1] ?? []);

test('the version, the top help and a mistyped command load no command', async () => {
  for (const [line, exitCode] of Object.entries({ '--version': 0, '--help': 0, '': 2, shaer: 2 })) {
    const files = await filesLoadedBy(line, exitCode);
    assert.deepEqual(commandsIn(files), [], line);
    assert.ok(files.length <= MOST_WITHOUT_COMMAND, `"${line}" loads ${files.length} files:\n${files.join('\n')}`);
  }
});

const SERVER_OR_SCHEMAS = /\/node_modules\/(?:@?fastify|zod)\//;
const PEER = /\/src\/peer\/(?:store|content|discovery)\//;

function assertNone(files: readonly string[], ...patterns: RegExp[]): void {
  assert.deepEqual(
    files.filter((file) => patterns.some((pattern) => pattern.test(file))),
    [],
  );
}

test('the help of a command loads no other command, no peer, and no server or schemas', async () => {
  for (const line of [
    'help get',
    ...['get', 'share', 'send', 'contents', 'machines'].map((name) => `${name} --help`),
  ]) {
    const files = await filesLoadedBy(line);
    assert.deepEqual(commandsIn(files), [line.replace(/^help | --help$/, '')]);
    assertNone(files, SERVER_OR_SCHEMAS, PEER);
  }
});

test('without a tracker, `get` and `contents` load no server or schemas, in any thread', async (t) => {
  const stage = await Stage.open(t);
  await stage.write('note.txt', 1_000);
  await stage.share(stage.path('note.txt'));
  const get = ['get', 'note.txt', '--no-seed', '-o', stage.path('copy'), '--data', stage.path('data'), ...stage.args];
  assertNone(await filesLoadedBy(get), SERVER_OR_SCHEMAS, /\/src\/api\//);
  const contents = await filesLoadedBy(['contents', ...asking(stage.network)]);
  assertNone(contents, SERVER_OR_SCHEMAS, /\/src\/peer\/store\//);
});

test('without a peer, `list` and `status` load no schemas and nothing of a peer', async (t) => {
  const data = ['--data', (await Stage.open(t)).path('data')];
  for (const line of [['list'], ['status', '--peer-only']]) {
    assertNone(await filesLoadedBy([...line, ...data], 1), SERVER_OR_SCHEMAS, PEER);
  }
});

/** No route of ours needs these, and only the pages and the OpenAPI document need the last three. */
const RARE_LIBRARIES = /\/node_modules\/(?:ajv|pino|ws|yaml|@fastify\/swagger|@fastify\/static)\//;

/** A peer without contents needs none of these. */
const FOR_CONTENTS = /\/(?:swarm\/download|peer-session|share-path|watcher)\.ts$/;
/** In both threads. Each file costs time at the start, and memory for as long as the peer runs. */
const MOST_OF_IDLE_PEER = 700;

/** Asks a server for these paths, stops it, and returns the files that it has loaded. */
async function filesOfServer(server: SwarmkeeperProcess, url: string, paths: readonly string[]): Promise<string[]> {
  for (const path of paths) assert.equal((await fetch(new URL(path, url))).status, 200, path);
  server.kill('SIGTERM');
  return filesIn((await server.ended()).stderr);
}

test('a peer has one more thread, loads its routes for the first request, and then no rare library', async (t) => {
  const stage = await Stage.open(t);
  const filesAfter = async (...paths: string[]) => {
    const args = ['peer', '--api-port', '0', '--data', stage.path('peer'), ...stage.args];
    await using peer = new SwarmkeeperProcess(args, { env });
    const { url } = await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
    return await filesOfServer(peer, url, paths);
  };
  const idle = await filesAfter();
  assertNone(idle, SERVER_OR_SCHEMAS, RARE_LIBRARIES, /\/link-server\.ts$/, /\/background-peer\.ts$/);
  assertNone(idle, FOR_CONTENTS, /\/node_modules\/socks\//);
  assert.ok(idle.length <= MOST_OF_IDLE_PEER, `an idle peer loads ${idle.length} files:\n${idle.join('\n')}`);
  const threads = idle.flatMap((file) => /\/(writing|reading|pool[\w-]*)-thread\.ts$/.exec(file)?.[1] ?? []);
  assert.deepEqual(threads, ['writing']);
  assertNone(await filesAfter('/api/v1/identity', '/api/v1/contents'), RARE_LIBRARIES, /\/src\/api\/tracker\//);
});

test('a tracker loads its routes for the first request, and then no rare library', async () => {
  const filesAfter = async (...paths: string[]) => {
    await using tracker = await startSwarmkeeper({ env });
    return await filesOfServer(tracker.process, tracker.url, paths);
  };
  assertNone(await filesAfter(), SERVER_OR_SCHEMAS, RARE_LIBRARIES, /\/@prometheus-io\//);
  assertNone(await filesAfter('/api/v1/identity', '/metrics'), RARE_LIBRARIES);
});
