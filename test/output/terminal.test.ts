import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { testClusterJson } from '../../src/api/testing/test-cluster-json.ts';
import { formatCommand } from '../../src/cli/terminal/format-command.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { MemoryTracker, otherMember } from '../harness/memory-tracker.ts';
import { missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { SWARMKEEPER, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { Stage } from '../peer/stage.ts';
import { assertHarmless, HOSTILE, HOSTILE_NAME, READABLE } from './strangers-text.ts';

/** The terminal commands of our own live view: move up, move to the first column, clear the rest. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern must match control characters
const OWN_SEQUENCES = /\x1b\[(?:\d*[AG]|0J)/g;

/** Runs a command in a terminal, checks that its output is harmless, and returns the lines. */
async function linesOf(args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string[]> {
  const command = formatCommand([SWARMKEEPER, ...args]);
  const options = { env: { ...process.env, ...env } };
  await using terminal = new RunningProcess('script', ['--quiet', '--command', command, '/dev/null'], options);
  const { stdout } = await terminal.ended();
  const lines = stdout.replaceAll(OWN_SEQUENCES, '').replaceAll('\r\n', '\n').split('\n');
  lines.forEach(assertHarmless);
  assert.ok(!lines.some((line) => line.startsWith('swarmkeeper: all is well')), stdout);
  return lines;
}

/** Starts a server that gives the same reply to every request, as a malicious one could. Returns HOST:PORT. */
async function serve(t: TestContext, status: number, answer: object): Promise<string> {
  const server = createServer((_, reply) => reply.writeHead(status).end(JSON.stringify(answer)));
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  t.after(() => server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const has = (lines: readonly string[], text: string) => assert.ok(lines.join('\n').includes(text), lines.join('\n'));

test('text from other people cannot control the terminal', { skip: missingPrograms('script') }, async (t) => {
  await t.test('names of contents', async () => {
    await using instance = await startSwarmkeeper();
    const contents = [1, 2].map((size) => ({ infoHash: newInfoHash(), name: HOSTILE_NAME, size }));
    await announceContents(instance.clientPort, contents);
    const tracker = ['--tracker', `127.0.0.1:${instance.clientPort}`];
    has(await linesOf(['contents', ...tracker]), READABLE);
    const [first] = await linesOf(['contents', '--json', ...tracker]);
    assert.equal(JSON.parse(first).name, HOSTILE_NAME, '--json must print the exact name');
    const stage = await Stage.open(t, instance.network);
    const options = stage.args.filter((arg) => arg !== '--json');
    const ambiguous = await linesOf(['get', HOSTILE_NAME, ...options, '--data', stage.path('data')]);
    has(ambiguous, '; give the sha1 of one:');
    for (const { infoHash } of contents) has(ambiguous, `\n  ${Buffer.from(infoHash).toString('hex')}  `);
  });

  await t.test('names of shared and downloaded files', async () => {
    const stage = await Stage.open(t);
    await stage.write(HOSTILE_NAME, 100_000);
    await using _instance = await startSwarmkeeper({ network: stage.network });
    const { shared } = await stage.share(stage.path(HOSTILE_NAME));
    const options = stage.args.filter((arg) => arg !== '--json');
    const folders = ['--data', stage.path('data'), '-o', stage.path('out')];
    has(await linesOf(['get', shared[0].sha1, '--no-seed', ...options, ...folders]), 'done: ');
    has(await linesOf(['share', stage.path(HOSTILE), ...options, ...folders.slice(0, 2)]), READABLE);
  });

  await t.test('names of members, and error messages of a tracker', async (t) => {
    const tracker = new MemoryTracker();
    tracker.others = [otherMember({ name: HOSTILE, alive: false, stateHash: HOSTILE })];
    has(await linesOf(['status', '--tracker', await serve(t, 200, testClusterJson(tracker.status()))]), READABLE);
    const refusal = { error: { code: HOSTILE, message: HOSTILE } };
    has(await linesOf(['contents', '--tracker', await serve(t, 500, refusal)]), `replied: film`);
  });

  await t.test('wrong arguments and unexpected errors', async () => {
    has(await linesOf(['status', `--${HOSTILE}`]), 'unknown option');
    has(await linesOf(['status', '--help']), '--tracker');
    const thrower = `data:text/javascript,setTimeout(()=>{throw new Error(${JSON.stringify(HOSTILE)})})`;
    const lines = await linesOf(['tracker', '--port', '0'], { NODE_OPTIONS: `--import=${encodeURI(thrower)}` });
    has(lines, 'swarmkeeper: Error: film');
    has(lines, '    at ');
  });
});
