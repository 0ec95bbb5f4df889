import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ClusterSchema, ContentSchema, MAX_PAGE } from '../src/api/schemas.ts';
import { API_DEFAULTS } from '../src/api/tracker/api-settings.ts';
import { buildApp } from '../src/api/tracker/app.ts';
import { Logger, SILENT } from '../src/runtime/logger.ts';
import { waitFor } from '../src/runtime/testing/wait-for.ts';
import { freePorts } from './harness/free-ports.ts';
import { withoutStalls } from './harness/log-lines.ts';
import { MEMBER_ID, MemoryTracker, OPERATOR_TOKEN, otherMember } from './harness/memory-tracker.ts';
import { RunningProcess } from './harness/running-process.ts';
import {
  runSwarmkeeper,
  SWARMKEEPER,
  SwarmkeeperProcess,
  startSwarmkeeper,
  temporaryFolder,
} from './harness/start-swarmkeeper.ts';
import { asking, testNetwork } from './harness/test-network.ts';
import { TrackerApi } from './harness/tracker-api.ts';
import { newInfoHash, UdpClient } from './harness/udp-client.ts';

const sha1Of = (n: number) => n.toString(16).padStart(40, '0');

/** Serves the API with a tracker in memory, for tests that need only its replies. Returns HOST:PORT. */
async function serveMemory(t: TestContext, tracker: MemoryTracker): Promise<string> {
  const app = await buildApp(tracker, { ...API_DEFAULTS, logger: new Logger(SILENT) });
  t.after(() => app.close());
  const url = new URL(await app.listen({ host: '127.0.0.1', port: 0 }));
  return url.host;
}

// ---- Usage ----

test('wrong usage exits with 2 and says what is wrong', async () => {
  const cases: [args: string, message: RegExp][] = [
    ['nonsense', /unknown command 'nonsense'/],
    ['--nonsense', /unknown option '--nonsense'/],
    ['tracker --nonsense', /unknown option '--nonsense'/],
    ['tracker extra', /too many arguments/],
    ['tracker --port', /argument missing/],
    ['tracker --port 65536', /Give a whole number from 0 to 65535/],
    ['tracker --port x', /Give a whole number from 0 to 65535/],
    ['up --interval 0', /Give a whole number from 1 to 86400/],
    ['tracker --cluster ../x', /A cluster's name has/],
    ['tracker --host 0.0.0.0', /Others cannot connect to this address/],
    ['tracker --host 192.0.2.1', /192\.0\.2\.1 is not a loopback address, and .* Make a key with `swarmkeeper keygen/],
    ['up --host 192.0.2.1', /without a cluster key an instance serves only this machine/],
    ['up --host ::ffff:192.0.2.1', /not a loopback address/],
    ['tracker --member 192.0.2.1', /192\.0\.2\.1 is on another machine .* with --host/],
    ['tracker --member a:b:c', /Give HOST:PORT/],
    ['tracker --advertise 0.0.0.0', /Others cannot connect to this address/],
    ['tracker --member a --broker amqp://127.0.0.1', /not through a broker/],
    ['tracker --expect 8', /Give a whole number from 1 to 7/],
    ['tracker --replace-after 0', /Give a whole number from 1 to/],
    ['tracker --keep-log 0', /Give a whole number from 1 to 4096/],
    ['tracker --group 192.0.2.1:6969', /Give ADDR:PORT of an IPv4 multicast group/],
    ['tracker --peer-pages javascript:alert(1)', /Give the URL of its home page/],
    ['tracker --peer-pages http://127.0.0.1:7070/share', /Give the URL of its home page/],
    ['up --instances 2', /a majority must stay alive/],
    ['up --port 65534', /3 instances starting at port 65534 need ports above 65535/],
    ['status --interface lo', /Give an address of this machine/],
    ['tracker --host localhost', /Give an IP address/],
    ['tracker --log-level loud', /Give one of silent, /],
    ['status --tracker 6969', /Give HOST:PORT, such as 127\.0\.0\.1:6969/],
    ['share lesson --watch --to all --wait', /--watch does not work with --wait/],
    ['get lesson --follow --no-seed', /to update once, use --update/],
    ['contents --limit 0', /Give a whole number of at least 1/],
  ];
  // If all ran at the same time, a busy machine could need more than a minute for each of them.
  const waiting = cases.values();
  const worker = async () => {
    for (const [args, message] of waiting) {
      const { code, stdout, stderr } = await runSwarmkeeper(args.replace(/ |$/, ' --json ').trim().split(' '));
      assert.equal(code, 2, args);
      assert.match(stderr, message, args);
      assert.match(stderr, /Run `swarmkeeper .*--help` for help/, args);
      const { event, code: errorCode, message: text } = JSON.parse(stdout);
      assert.deepEqual({ event, errorCode }, { event: 'error', errorCode: 'WRONG_USAGE' });
      if (!args.startsWith('-')) assert.match(text, message, args);
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, worker));
});

test('--version prints the version of the package', async () => {
  const { code, stdout } = await runSwarmkeeper(['--version']);
  assert.equal(code, 0);
  const { version } = JSON.parse(await readFile(join(import.meta.dirname, '../package.json'), 'utf8'));
  assert.equal(stdout, `${version}\n`);
});

// ---- Queries ----

test('status prints a table, or a JSON object', async (t) => {
  const at = await serveMemory(t, new MemoryTracker());
  const table = await runSwarmkeeper(['status', '--tracker', at]);
  assert.equal(table.code, 0, table.stderr);
  assert.match(table.stdout, /^cluster test {2}master one {2}election term 1 {2}changes 0 {2}feature level \d\n/);
  assert.match(table.stdout, /\nNAME +ROLE +VOTES +ALIVE +ADDRESS .*\none +master +yes +yes +127\.0\.0\.1:6969 /);
  const json = await runSwarmkeeper(['status', '--tracker', at, '--json']);
  assert.equal(json.code, 0);
  assert.equal(ClusterSchema.parse(JSON.parse(json.stdout)).cluster, 'test');
});

test('contents prints all contents, or as many as requested', async (t) => {
  const tracker = new MemoryTracker();
  const total = 2 * MAX_PAGE + 3;
  for (let n = 0; n < total; n++) tracker.add(sha1Of(n), { name: `content ${n}`, size: 1_536 });
  const at = await serveMemory(t, tracker);
  const list = (...args: string[]) => runSwarmkeeper(['contents', '--tracker', at, ...args]);

  const all = await list('--json');
  assert.equal(all.code, 0, all.stderr);
  const contents = all.stdout
    .trimEnd()
    .split('\n')
    .map((line) => ContentSchema.parse(JSON.parse(line)));
  assert.deepEqual(
    contents.map(({ sha1 }) => sha1),
    Array.from({ length: total }, (_, n) => sha1Of(n)),
  );
  assert.equal((await list('--json', '--limit', '1001')).stdout.trimEnd().split('\n').length, 1_001);

  const table = (await list()).stdout.trimEnd().split('\n');
  assert.equal(table.length, total + 1, 'the column titles must appear only once');
  assert.match(table[0], /^NAME +SIZE +SEEDERS +LEECHERS +COMPLETED +SHARED$/);
  assert.match(table[1], /^content 0 +1\.5 KiB +0 +0 +0 +-$/);
  assert.equal(new Set(table.map((line) => line.length)).size, 1, 'the columns of all pages must line up');
});

test('an empty list is a success', async (t) => {
  const at = await serveMemory(t, new MemoryTracker());
  const json = await runSwarmkeeper(['contents', '--tracker', at, '--json']);
  assert.deepEqual([json.code, json.stdout], [0, '']);
});

test('a reader that closes the pipe early causes no error', async (t) => {
  const tracker = new MemoryTracker();
  for (let n = 0; n < 5_000; n++) tracker.add(sha1Of(n));
  const at = await serveMemory(t, tracker);
  const child = spawn(SWARMKEEPER, ['contents', '--tracker', at], { stdio: ['ignore', 'pipe', 'pipe'] });
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
  });
  child.stdout.once('data', () => child.stdout.destroy());
  const [code] = await once(child, 'exit');
  assert.deepEqual([code, stderr], [0, '']);
});

test('a full disk for the output does not stop an instance', { skip: !existsSync('/dev/full') }, async () => {
  await using folder = await temporaryFolder();
  const [port] = freePorts(1);
  const toFullDisk = (...args: string[]) =>
    new RunningProcess('sh', ['-c', 'exec "$@" >/dev/full', 'sh', SWARMKEEPER, ...args]);
  const problem =
    /^swarmkeeper: cannot write the output: the disk is full; free some space, or choose another place$/gm;
  const data = ['--data', folder.path, ...testNetwork().args];
  await using instance = toFullDisk('tracker', '--port', String(port), ...data);
  await instance.until('it serves', async () => (await fetch(`http://127.0.0.1:${port}/healthz`)).ok);
  await using query = toFullDisk('status', '--tracker', `127.0.0.1:${port}`);
  await query.ended();
  instance.kill('SIGTERM');
  for (const { code, stderr } of [await query.ended(), await instance.ended()]) {
    assert.equal(code, 1);
    assert.equal(stderr.match(problem)?.length, 1, stderr);
  }
});

test('a query to an address without a tracker exits with 1 and says what to do', async () => {
  const [port] = freePorts(1);
  for (const command of ['status', 'events', 'contents', 'step-down']) {
    const { code, stdout, stderr } = await runSwarmkeeper([command, '--tracker', `127.0.0.1:${port}`, '--json']);
    assert.equal(code, 1);
    assert.match(
      stderr,
      /^swarmkeeper: cannot reach a tracker at 127\.0\.0\.1:\d+: nothing is listening there; start one with/,
    );
    const { event, code: errorCode, message } = JSON.parse(stdout);
    assert.deepEqual([event, errorCode], ['error', 'UNREACHABLE']);
    assert.equal(stderr, `swarmkeeper: ${message}\n`);
  }
});

test('without --tracker, a query looks for one by multicast, and reports if none answers', async () => {
  const { code, stdout } = await runSwarmkeeper(['status', ...asking(testNetwork()), '--json']);
  assert.equal(code, 1);
  const { event, code: errorCode, message } = JSON.parse(stdout);
  assert.deepEqual([event, errorCode], ['error', 'NO_TRACKER']);
  assert.match(message, /or name an instance with --tracker HOST:PORT/);
});

test('status prints warnings about problems, but still succeeds', async (t) => {
  const tracker = new MemoryTracker();
  tracker.others = [otherMember({ alive: false, lastKeepaliveMs: 61_000 })];
  const at = await serveMemory(t, tracker);
  const table = await runSwarmkeeper(['status', '--tracker', at]);
  assert.equal(table.code, 0);
  assert.match(table.stdout, /\n\nwarning: two is dead \(last heard 61 s ago\): start it again/);
  const json = await runSwarmkeeper(['status', '--tracker', at, '--json']);
  assert.equal(json.code, 0);
  assert.deepEqual(JSON.parse(json.stdout).warnings.length, 1);
});

test('events prints what the instance remembers, and with --follow what happens next', async (t) => {
  const tracker = new MemoryTracker();
  const two = { id: 'two', name: 'two' };
  tracker.tellEvent({ kind: 'suspected', member: two, cause: 'silent', ms: 300 });
  const at = await serveMemory(t, tracker);
  const { code, stdout } = await runSwarmkeeper(['events', '--tracker', at]);
  assert.equal(code, 0);
  assert.match(
    stdout,
    /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3} {2}two no longer responds: it has been silent for 300 ms\n$/,
  );
  await using following = new SwarmkeeperProcess(['events', '--follow', '--json', '--tracker', at]);
  await waitFor('the past', () => following.stdout.includes('suspected'));
  tracker.tellEvent({ kind: 'returned', member: two });
  await waitFor('the news', () => following.stdout.split('\n').length === 3);
  const [, returned] = following.stdout.trim().split('\n');
  assert.deepEqual([JSON.parse(returned).kind, JSON.parse(returned).member], ['returned', two]);
});

test('status --why explains the last change of the master', async (t) => {
  const tracker = new MemoryTracker();
  const at = await serveMemory(t, tracker);
  const why = () => runSwarmkeeper(['status', '--why', '--tracker', at]);
  assert.match((await why()).stdout, /\n\nThis instance has not known a master since it started\.\n$/);
  const one = { id: MEMBER_ID, name: 'one' };
  tracker.tellEvent({ kind: 'suspected', member: { id: 'two', name: 'two' }, cause: 'closed' });
  tracker.tellEvent({ kind: 'master', member: one, cause: 'elected', ms: 5_000 });
  const { code, stdout } = await why();
  assert.equal(code, 0);
  assert.match(
    stdout,
    /\n\nThe last change of the master:\n *\d+ ms {2}two no longer responds: .*\n *\d+ ms {2}one became the master/,
  );
});

test('step-down sends the request to the given instance and shows the new master', async (t) => {
  const tracker = new MemoryTracker();
  const at = await serveMemory(t, tracker);
  const done = await runSwarmkeeper(['step-down', '--tracker', at], {
    env: { ...process.env, SWARMKEEPER_ADMIN_TOKEN: OPERATOR_TOKEN },
  });
  assert.equal(done.code, 0, done.stderr);
  assert.equal(tracker.stepDowns, 1);
  assert.match(done.stdout, /^cluster test {2}master one /);
  const refused = await runSwarmkeeper(['step-down', '--tracker', at], {
    env: { ...process.env, SWARMKEEPER_ADMIN_TOKEN: 'not-the-one-of-the-tracker' },
  });
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /the token is wrong/);
});

// ---- Keys ----

test('keygen prints a key, or writes it to a new file that only its owner can read', async () => {
  const printed = await runSwarmkeeper(['keygen']);
  assert.deepEqual([printed.code, printed.stderr], [0, '']);
  assert.match(printed.stdout, /^[0-9a-f]{64}\n$/);
  const json = JSON.parse((await runSwarmkeeper(['keygen', '--json'])).stdout);
  assert.equal(json.event, 'key');
  assert.notEqual(`${json.key}\n`, printed.stdout);

  await using folder = await temporaryFolder();
  const file = join(folder.path, 'cluster.key');
  const written = await runSwarmkeeper(['keygen', '--out', file]);
  assert.equal(written.code, 0, written.stderr);
  const key = await readFile(file, 'utf8');
  assert.match(key, /^[0-9a-f]{64}\n$/);
  assert.ok(!written.stdout.includes(key.trim()), 'a key that is written to a file must not be printed');
  assert.match(written.stdout, /a cluster .*--key-file.*\n.*sending files .*swarmkeeper key /);
  assert.equal((await stat(file)).mode & 0o777, 0o600);
  const again = await runSwarmkeeper(['keygen', '--out', file, '--json']);
  assert.equal(again.code, 1);
  assert.match(again.stderr, /cannot write the key to .*: the file already exists, and a cluster may depend on it/);
  assert.equal(JSON.parse(again.stdout).code, 'EEXIST');
  assert.equal(await readFile(file, 'utf8'), key);
});

test('an invalid key is refused, and so is an address that this machine does not have', async () => {
  await using folder = await temporaryFolder();
  const data = join(folder.path, 'data');
  const start = (key: string) =>
    runSwarmkeeper(['tracker', '--json', '--port', '0', '--data', data, '--host', '192.0.2.1', ...testNetwork().args], {
      env: { ...process.env, SWARMKEEPER_KEY: key },
    });
  const bad = await start('0123');
  assert.equal(bad.code, 1);
  assert.match(bad.stderr, /SWARMKEEPER_KEY is not a key: .* Make one with: swarmkeeper keygen/);
  const { stdout: key } = await runSwarmkeeper(['keygen']);
  const elsewhere = await start(key);
  assert.equal(elsewhere.code, 1);
  assert.match(
    elsewhere.stderr,
    /this machine does not have all of these addresses: 192\.0\.2\.1; give only its own with --host/,
  );
});

// ---- Running an instance ----

test('an instance reports where it listens, serves there, and stops cleanly after a signal', async () => {
  for (const [command, args, signal] of [
    ['tracker', [], 'SIGINT'],
    ['tracker', [], 'SIGTERM'],
    ['up', ['--instances', '1'], 'SIGINT'],
  ] as const) {
    await using instance = await startSwarmkeeper({ command, args: ['--cluster', 'films', '--name', 'one', ...args] });
    const { listening, clientPort, dataDir } = instance;
    assert.ok(clientPort > 0);
    assert.ok(listening.hosts.includes('127.0.0.1'));
    const { hosts, memberPort, pid, ...rest } = listening;
    assert.ok(memberPort > 0 && memberPort !== clientPort);
    assert.equal(pid === instance.pid, command === 'tracker', 'only `up` runs the instance in a separate process');
    assert.deepEqual(rest, {
      event: 'listening',
      clientPort,
      cluster: 'films',
      name: 'one',
      data: dataDir,
      private: false,
    });

    const api = new TrackerApi(instance);
    await waitFor('it to be the master', async () => (await api.cluster()).master);
    const cluster = await api.cluster();
    assert.equal(cluster.cluster, 'films');
    assert.deepEqual(
      cluster.members.map(({ name, role, clientPort }) => ({ name, role, clientPort })),
      [{ name: 'one', role: 'master', clientPort }],
    );
    const ended = await instance.stop(signal);
    assert.deepEqual([ended.code, ended.signal, ended.stderr], [0, null, '']);
    assert.equal(instance.process.jsonLines.filter(({ event }) => event === 'listening').length, 1);
  }
});

test('an instance stops cleanly if a signal arrives twice: from the terminal and again from npm', async () => {
  await using instance = await startSwarmkeeper();
  // Signals that are further apart end an instance immediately. So let these two arrive together, however busy the machine is.
  for (const signal of ['SIGSTOP', 'SIGINT', 'SIGTERM'] as const) instance.process.kill(signal);
  const { code, stderr } = await instance.stop('SIGCONT');
  assert.deepEqual([code, stderr], [0, '']);
});

test('contents lists what clients have announced', async () => {
  await using instance = await startSwarmkeeper({ args: ['--interval', '60'] });
  await using client = await UdpClient.open('127.0.0.1', instance.clientPort);
  const infoHash = newInfoHash();
  const reply = await client.announce({ infoHash, left: 0n, urlData: '/announce?name=a%20film&size=2048' });
  assert.ok(Math.abs(reply.intervalSeconds - 60) <= 6, `${reply.intervalSeconds}`);
  const { stdout } = await runSwarmkeeper(['contents', '--json', '--tracker', `127.0.0.1:${instance.clientPort}`]);
  const { sharedAt, ...content } = JSON.parse(stdout);
  assert.ok(Math.abs(Date.now() - sharedAt) < 60_000, `${sharedAt}`);
  assert.deepEqual(content, {
    sha1: Buffer.from(infoHash).toString('hex'),
    name: 'a film',
    size: 2_048,
    seeders: 1,
    leechers: 0,
    completed: 0,
  });
});

test('the output for people shows the announce URLs for torrents', async () => {
  await using folder = await temporaryFolder();
  await using process = new SwarmkeeperProcess([
    ...['tracker', '--port', '0', '--data', folder.path, '--name', 'one'],
    ...testNetwork().args,
  ]);
  await process.until('the welcome', () => process.stdout.includes('Press Ctrl-C to stop.'));
  const [, port] = /udp:\/\/127\.0\.0\.1:(\d+)\/announce {2}or {2}http:\/\/127\.0\.0\.1:\1\/announce\n/.exec(
    process.stdout,
  )!;
  assert.match(process.stdout, /^Instance one of cluster test-\w+ is running\.\n\n/);
  assert.ok(process.stdout.includes(`Data folder:    ${folder.path}\n`));
  const [, status] = /Status as JSON: (\S+)\n/.exec(process.stdout)!;
  assert.equal(status, `http://127.0.0.1:${port}/api/v1/cluster`);
  assert.equal((await fetch(status)).status, 200);
});

test('an instance that cannot form its cluster yet says how many others it waits for', async () => {
  await using folder = await temporaryFolder();
  const network = testNetwork();
  const args = ['tracker', '--port', '0', '--data', folder.path, '--expect', '3', ...network.args];
  await using waiting = new SwarmkeeperProcess(args);
  await waiting.until('the welcome', () => waiting.stdout.includes('Press Ctrl-C to stop.'));
  assert.match(waiting.stdout, /is waiting for 2 more instances to form the cluster, or/);
  await waiting.until('the log to say it', () => /waiting for 2 more instances to form the/.test(waiting.stderr));

  await using second = await startSwarmkeeper({ network, args: ['--expect', '3'] });
  const status = async () => (await runSwarmkeeper(['status', '--tracker', `127.0.0.1:${second.clientPort}`])).stdout;
  await waitFor('the status to say it', async () =>
    /^warning: waiting for 1 more instance to form the cluster: start/m.test(await status()),
  );
  await waiting.until('the log to follow', () => /waiting for 1 more instance to form the/.test(waiting.stderr));
  await using _third = await startSwarmkeeper({ network, args: ['--expect', '3'] });
  await waitFor('the warning to disappear', async () => !/waiting for/.test(await status()));
});

test('share says how to download on another machine', async () => {
  await using folder = await temporaryFolder();
  const file = join(folder.path, 'my notes.txt');
  await writeFile(file, 'notes');
  const args = ['share', file, '--data', join(folder.path, 'data'), ...asking(testNetwork())];
  await using sharing = new SwarmkeeperProcess(args);
  await sharing.until('the hint', () =>
    sharing.stdout.includes("Next: run `swarmkeeper get 'my notes.txt'` on another machine\n"),
  );
});

test('without --data, each cluster has its own folder in the XDG data folder', async () => {
  await using folder = await temporaryFolder();
  const env = { ...process.env, XDG_DATA_HOME: folder.path };
  await using running = new SwarmkeeperProcess(
    ['tracker', '--json', '--port', '0', ...testNetwork().args, '--cluster', 'films'],
    { env },
  );
  await running.until('the listening line', () => running.jsonLines.length > 0);
  const expected = join(folder.path, 'swarmkeeper', 'films');
  assert.equal(running.jsonLines[0].data, expected);
  assert.ok((await stat(expected)).isDirectory());
});

test('an instance fails with a clear message if its port is taken', async () => {
  const [before, taken] = freePorts(3);
  await using first = await startSwarmkeeper({ args: ['--port', String(taken)] });
  await using folder = await temporaryFolder();
  const args = ['tracker', '--json', '--data', folder.path, '--port', String(taken), ...testNetwork().args];
  const { code, stdout, stderr } = await runSwarmkeeper(args);
  assert.equal(code, 1);
  assert.match(stderr, new RegExp(`port ${taken} is already in use.*choose another with --port`));
  const { event, code: errorCode } = JSON.parse(stdout);
  assert.deepEqual([event, errorCode], ['error', 'EADDRINUSE']);

  const member = await runSwarmkeeper([...args, '--port', '0', '--member-port', String(first.listening.memberPort)]);
  assert.equal(member.code, 1);
  assert.match(
    member.stderr,
    new RegExp(`port ${first.listening.memberPort} is already in use.*choose another with --member-port`),
  );

  // The port of one of three instances is taken, so all three must stop.
  const up = await runSwarmkeeper(['up', ...args.slice(1), '--port', String(before), '--name', 'n']);
  assert.equal(up.code, 1);
  assert.match(
    withoutStalls(up.stderr),
    new RegExp(`^swarmkeeper: n-2 cannot start: port ${taken} is already in use.*\n$`),
  );
});

test('an unusable data folder causes an error that names it', async () => {
  // The path of a file instead of a folder.
  const { code, stderr, stdout } = await runSwarmkeeper([
    ...['tracker', '--json', '--port', '0', '--data', SWARMKEEPER],
    ...testNetwork().args,
  ]);
  assert.equal(code, 1);
  assert.ok(stderr.includes(SWARMKEEPER), stderr);
  assert.doesNotMatch(stderr, /\n {4}at /, 'an expected error must not print a stack trace');
  assert.equal(JSON.parse(stdout).event, 'error');
});

test('an unusable admin token is refused before the instance starts', async () => {
  await using folder = await temporaryFolder();
  const args = ['tracker', '--port', '0', '--data', join(folder.path, 'data')];
  const missing = await runSwarmkeeper([...args, '--admin-token-file', join(folder.path, 'none')]);
  assert.equal(missing.code, 1);
  assert.match(missing.stderr, /cannot read the admin token/);
  const short = await runSwarmkeeper(args, { env: { ...process.env, SWARMKEEPER_ADMIN_TOKEN: 'short' } });
  assert.equal(short.code, 1);
  assert.match(short.stderr, /SWARMKEEPER_ADMIN_TOKEN must contain one admin token of at least 16/);
});
