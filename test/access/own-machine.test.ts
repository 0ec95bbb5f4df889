import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatCommand } from '../../src/cli/terminal/format-command.ts';
import { OwnDataCheck } from '../../src/peer/disk/tree/own-data.ts';
import { freePorts } from '../harness/free-ports.ts';
import { otherUserMissing, runAsNobody } from '../harness/other-user.ts';
import { missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import {
  runSwarmkeeper,
  SWARMKEEPER,
  SwarmkeeperProcess,
  startSwarmkeeper,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { formatGroup, testNetwork } from '../harness/test-network.ts';

const operatorIn = (folder: string) => readFileSync(join(folder, 'operator.token'), 'utf8').trim();

function inTerminal(args: readonly string[]): RunningProcess {
  const command = `exec ${formatCommand([SWARMKEEPER, ...args])}`;
  return new RunningProcess('script', ['--quiet', '--command', command, '/dev/null'], { stdin: 'pipe' });
}

test("the commands of an instance's user need no option, whatever their home and temporary folder are", async () => {
  await using folder = await temporaryFolder();
  await using instance = await startSwarmkeeper({ args: ['--viewer', '192.0.2.7'] });
  const env = { ...process.env, HOME: folder.path, TMPDIR: folder.path, XDG_DATA_HOME: folder.path };
  const byGroup = ['--group', formatGroup(instance.network.group), '--interface', '127.0.0.1'];
  writeFileSync(join(folder.path, 'notes.txt'), 'what is shared');
  const asPeer = (name: string) => [
    ...byGroup,
    '--host',
    '127.0.0.1',
    '--no-local-discovery',
    '--data',
    join(folder.path, name),
  ];
  await using sharer = new SwarmkeeperProcess(
    ['share', join(folder.path, 'notes.txt'), '--json', ...asPeer('sharer')],
    { env },
  );
  await sharer.until('it shares', () => sharer.jsonLines.find(({ event }) => event === 'seeding'));
  mkdirSync(join(folder.path, 'got'));
  const commands = [
    ['status', ...byGroup],
    ['members', '--tracker', `localhost:${instance.clientPort}`],
    ['events', ...byGroup],
    ['contents', ...byGroup],
    ['admission', 'mode', 'deny', ...byGroup],
    ['backup', join(folder.path, 'backup'), ...byGroup],
    ['get', 'notes.txt', '--no-seed', '-o', join(folder.path, 'got'), ...asPeer('getter')],
  ];
  for (const args of commands) {
    const { code, stdout, stderr } = await runSwarmkeeper(args, { env });
    assert.equal(code, 0, `${args[0]}: ${stderr}`);
    assert.ok(!(stdout + stderr).includes(operatorIn(instance.dataDir)), args[0]);
  }
});

test('another user of the machine is no administrator, and cannot read a token', {
  skip: otherUserMissing,
}, async () => {
  await using instance = await startSwarmkeeper();
  await using other = runAsNobody(`(async () => {
    const { rights, runFile } = await (await fetch('${instance.url}/api/v1/caller')).json();
    const problems = [runFile, runFile.replace('swarmkeeper-run.json', 'operator.token')].map((file) => {
      try { require('fs').readFileSync(file); } catch ({ code }) { return code; }
    });
    const { status } = await fetch('${instance.url}/api/v1/cluster/step-down', { method: 'POST' });
    console.log(JSON.stringify({ rights, problems, status }));
  })()`);
  const { stdout, stderr } = await other.ended();
  assert.deepEqual(JSON.parse(stdout), { rights: 'viewer', problems: ['EACCES', 'EACCES'], status: 401 }, stderr);
});

test('`up` and `status` print a link that signs in, but only to a terminal', {
  skip: missingPrograms('script'),
}, async () => {
  await using folder = await temporaryFolder();
  const [port] = freePorts(1);
  const args = [
    'up',
    '--instances',
    '1',
    '--port',
    String(port),
    '--data',
    folder.path,
    '--log-level',
    'trace',
    ...testNetwork().args,
  ];
  const status = ['status', '--tracker', `127.0.0.1:${port}`];
  {
    await using up = new SwarmkeeperProcess(args);
    await up.until('the welcome', () => up.stdout.includes('Press Ctrl-C'));
    const link = `Cluster pages: http://127.0.0.1:${port}/?pages#token=${operatorIn(folder.path)}`;
    await using watched = inTerminal(status);
    assert.ok((await watched.ended()).stdout.includes(link));
    assert.ok(up.stdout.includes(join(folder.path, 'operator.token')), up.stdout);
    const logged = [
      up.stdout,
      up.stderr,
      (await runSwarmkeeper(status)).stdout,
      (await runSwarmkeeper([...status, '--json'])).stdout,
    ];
    assert.ok(!logged.join().includes(operatorIn(folder.path)));
    up.kill('SIGTERM');
    await up.ended();
  }
  await using up = inTerminal(args);
  await up.until('the link', () => up.stdout.includes(`http://127.0.0.1:${port}/#token=${operatorIn(folder.path)}`));
  up.tell('\x03');
  await up.ended();
});

test('the link of `status` leads to the pages, not to the site of --redirect-url', async () => {
  await using instance = await startSwarmkeeper({ args: ['--redirect-url', 'http://127.0.0.1:9/'] });
  await using status = inTerminal(['status', '--tracker', `127.0.0.1:${instance.clientPort}`]);
  const [link] = /http:\S+#token=\S+/.exec((await status.ended()).stdout)!;
  assert.equal((await fetch(link, { redirect: 'manual' })).status, 200);
});

test('a token option also counts for an instance that a search finds on this machine', async () => {
  await using folder = await temporaryFolder();
  await using instance = await startSwarmkeeper({ args: ['--private'] });
  const file = join(folder.path, 'wrong.token');
  writeFileSync(file, 'not-the-token-of-the-viewers', { mode: 0o600 });
  const byGroup = ['--group', formatGroup(instance.network.group), '--interface', '127.0.0.1'];
  const { code, stderr } = await runSwarmkeeper(['status', ...byGroup, '--viewer-token-file', file]);
  assert.equal(code, 1);
  assert.match(stderr, /the token is wrong/);
});

test("nothing in a running instance's data folder can be shared", async () => {
  await using instance = await startSwarmkeeper();
  await using folder = await temporaryFolder();
  const backup = ['backup', join(folder.path, 'backup'), '--tracker', `127.0.0.1:${instance.clientPort}`];
  assert.equal((await runSwarmkeeper(backup)).code, 0);
  const names = readdirSync(instance.dataDir);
  assert.ok(names.includes('operator.token') && names.includes('snapshots'), names.join());
  const check = new OwnDataCheck();
  assert.deepEqual(
    names.filter((name) => !check.covers(join(instance.dataDir, name))),
    [],
  );
});
