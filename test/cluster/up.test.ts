import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import type { Settings } from '../../src/api/schemas.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { freePorts } from '../harness/free-ports.ts';
import { withoutStalls } from '../harness/log-lines.ts';
import { childrenOf, isRunning } from '../harness/processes.ts';
import { missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import {
  type Listening,
  runSwarmkeeper,
  SWARMKEEPER,
  SwarmkeeperProcess,
  startSwarmkeeper,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { asking, testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { formed } from './formed.ts';

/** Waits until `up` has printed a line for each of its instances, and returns these lines. */
async function listeningLines(up: SwarmkeeperProcess, count: number): Promise<Listening[]> {
  return await up.until(`${count} instances listen`, () => {
    const lines = up.jsonLines.filter(({ event }) => event === 'listening');
    return lines.length === count ? (lines as unknown as Listening[]) : undefined;
  });
}

// The first test mostly waits, so the others run beside it.
describe('`up`', { concurrency: 2 }, () => {
  test('three new machines wait for the member that they are to join, and say so', async () => {
    await using folder = await temporaryFolder();
    const key = join(folder.path, 'key');
    await runSwarmkeeper(['keygen', '--out', key]);
    const [port] = freePorts(1);
    const common = ['--json', '--host', '127.0.0.1', '--port', '0', '--key-file', key, ...testNetwork().args];
    const own = (name: string) => [...common, '--name', name, '--data', join(folder.path, name)];
    const joining = (name: string) => new SwarmkeeperProcess(['up', '--member', `127.0.0.1:${port}`, ...own(name)]);
    await using b = joining('b');
    // Each takes the usual member port if it is free, so they start one after another.
    await listeningLines(b, 1);
    await using c = joining('c');
    await listeningLines(c, 1);
    await using d = joining('d');
    for (const up of [b, c, d]) {
      const told = await up.until('it says that it waits', () =>
        up.jsonLines.find(({ event }) => event === 'not-joined'),
      );
      assert.match(String(told.message), new RegExp(`no cluster answers at 127.0.0.1:${port};`));
    }
    assert.ok([b, c, d].every(({ jsonLines }) => !jsonLines.some(({ event }) => event === 'master')));
  });

  test('up runs three instances, reports the death of one and how to restart it, and stops all that it started', async () => {
    await using folder = await temporaryFolder();
    const network = testNetwork();
    const port = String(freePorts(3)[0]);
    const args = ['--json', '--port', port, '--data', folder.path, '--name', 'n', ...network.args];
    await using up = new SwarmkeeperProcess(['up', ...args]);
    const lines = await listeningLines(up, 3);
    assert.deepEqual(lines.map(({ name }) => name).sort(), ['n-1', 'n-2', 'n-3']);
    assert.deepEqual(
      lines.map(({ data }) => data).sort(),
      ['1', '2', '3'].map((n) => join(folder.path, n)),
    );
    assert.equal(new Set([up.pid, ...lines.map(({ pid }) => pid)]).size, 4);
    const { members, master } = await formed(lines[0], 3);
    await up.until('it reports the master', () =>
      up.jsonLines.find((line) => line.event === 'master' && line.id === master),
    );

    const status = await runSwarmkeeper(['status', '--json', ...asking(network)]);
    assert.equal(status.code, 0, status.stderr);
    assert.equal(JSON.parse(status.stdout).self, master, 'only the master may answer in the multicast group');

    const victim = lines.find(({ clientPort }) => clientPort !== members.find(({ id }) => id === master)!.clientPort)!;
    process.kill(victim.pid, 'SIGKILL');
    const told = await up.until('it reports the dead instance', () =>
      up.jsonLines.find(({ event }) => event === 'ended'),
    );
    const { name, pid, code, signal, command } = told;
    assert.deepEqual([name, pid, code, signal], [victim.name, victim.pid, null, 'SIGKILL']);
    assert.ok(up.running, 'up must keep running the others');

    const [program, ...commandArgs] = command as string[];
    await using again = new SwarmkeeperProcess(commandArgs, { program });
    assert.equal((await formed(victim, 3)).master, master);
    up.kill('SIGINT');
    const ended = await up.ended();
    assert.deepEqual([ended.code, withoutStalls(ended.stderr)], [0, '']);
    for (const { pid } of lines) assert.ok(!isRunning(pid));
    assert.ok(again.running, 'up must not stop an instance that it did not start');
    again.kill('SIGTERM');
    assert.equal((await again.ended()).code, 0);
  });

  test("up also runs a peer, and its instances link to the peer's pages; the cluster survives the death of the peer", async () => {
    await using folder = await temporaryFolder();
    const { args } = testNetwork();
    const peerPort = String(freePorts(1)[0]);
    const words = ['up', '--json', '--instances', '1', '--port', '0', '--peer-port', peerPort, '--data', folder.path];
    await using up = new SwarmkeeperProcess([...words, ...args]);
    const [instance] = await listeningLines(up, 1);
    const peer = up.jsonLines.find(({ event }) => event === 'peer-listening')!;
    const { url, pid } = peer as { url: string; pid: number };
    assert.deepEqual([peer.data, peer.downloads], [join(folder.path, 'peer'), join(folder.path, 'peer', 'downloads')]);
    const settings = await fetch(`http://127.0.0.1:${instance.clientPort}/api/v1/settings`);
    assert.equal(((await settings.json()) as Settings).peerPages, url);
    const tracker = `127.0.0.1:${instance.clientPort}`;
    await waitFor('the peer to find the cluster', async () => {
      const status = (await (await fetch(`${url}api/v1/peer`)).json()) as { tracker: string | null };
      return status.tracker === tracker || undefined;
    });

    process.kill(pid, 'SIGKILL');
    const told = await up.until('it reports the death of the peer', () =>
      up.jsonLines.find(({ event }) => event === 'peer-ended'),
    );
    assert.deepEqual([told.pid, told.signal], [pid, 'SIGKILL']);
    await formed(instance, 1);
    // The restarted peer must use the same port, so that the links on the pages work again.
    const [program, ...commandArgs] = told.command as string[];
    await using again = new SwarmkeeperProcess([...commandArgs, '--json'], { program });
    const back = await again.until('it listens', () => again.jsonLines.find(({ event }) => event === 'listening'));
    assert.equal(back.url, url);

    // If the port of the peer is taken, the cluster must run without a peer.
    await using second = await temporaryFolder();
    const taken = ['--port', '0', '--peer-port', new URL(url).port, '--data', second.path, ...testNetwork().args];
    await using without = new SwarmkeeperProcess(['up', '--json', '--instances', '1', ...taken]);
    const [alone] = await listeningLines(without, 1);
    const failed = without.jsonLines.find(({ event }) => event === 'peer-failed')!;
    assert.equal(failed.code, 'EADDRINUSE');
    assert.match(String(failed.message), /^port \d+ is already in use .* choose another with --peer-port/);
    const its = await fetch(`http://127.0.0.1:${alone.clientPort}/api/v1/settings`);
    assert.equal(((await its.json()) as Settings).peerPages, null);
    for (const each of [without, up, again]) {
      each.kill('SIGTERM');
      assert.equal((await each.ended()).code, 0);
    }
  });

  test('the greeting of `npm start` fits 24 rows of 80 columns', { skip: missingPrograms('script') }, async () => {
    await using folder = await temporaryFolder();
    const args = ['up', '--port', '0', '--peer-port', '0', '--data', folder.path, '--name', 'n', ...testNetwork().args];
    const command = `stty rows 24 cols 80; npm_lifecycle_event=start TERM=xterm exec ${SWARMKEEPER} ${args.join(' ')}`;
    await using terminal = new RunningProcess('script', ['--quiet', '--command', command, '/dev/null']);
    const shown = (part: RegExp) => part.exec(stripVTControlCharacters(terminal.stdout).replaceAll('\r', ''))?.[0];
    const greeting = await terminal.until('the greeting', () => shown(/^Cluster .*?^Press Ctrl-C.*?\n/ms));
    const master = await terminal.until('the master', () => shown(/^.* is the master now\.\n/m));
    const view = await terminal.until('all instances', () => shown(/\ncluster (.+\n)+\nNAME.*\n(n-.*\n){3}\n.*\n/));
    const screen = greeting + master + view;
    const rows = screen.split('\n').flatMap((line) => line.match(/.{1,80}/g) ?? '');
    assert.ok(rows.length <= 24, screen);
    const [up] = await childrenOf(terminal.pid);
    process.kill(up, 'SIGINT');
    await terminal.ended();
  });

  test('up stops its peer when it stops', async () => {
    await using folder = await temporaryFolder();
    const words = ['up', '--instances', '1', '--port', '0', '--peer-port', '0', '--data', folder.path];
    await using up = new SwarmkeeperProcess([...words, ...testNetwork().args]);
    const [, url] = await up.until('it prints the URL of the peer', () => /Share and download: (\S+)/.exec(up.stdout));
    assert.equal((await fetch(url)).status, 200);
    const children = await childrenOf(up.pid);
    assert.equal(children.length, 2);
    up.kill('SIGINT');
    const { code, stderr } = await up.ended();
    assert.deepEqual([code, withoutStalls(stderr)], [0, '']);
    for (const pid of children) assert.ok(!isRunning(pid));
  });

  test('the instances of up stop if up is killed', async () => {
    await using folder = await temporaryFolder();
    await using up = new SwarmkeeperProcess([
      'up',
      '--json',
      '--port',
      '0',
      '--data',
      folder.path,
      ...testNetwork().args,
    ]);
    const lines = await listeningLines(up, 3);
    up.kill('SIGKILL');
    await up.ended();
    for (const { pid } of lines) await waitFor('the end of an instance', () => !isRunning(pid));
  });

  test('up exits with 1 when all of its instances have ended, and reports how each one ended', async () => {
    await using folder = await temporaryFolder();
    const args = ['--port', '0', '--data', folder.path, '--name', 'n', '--instances', '3', ...testNetwork().args];
    await using up = new SwarmkeeperProcess(['up', ...args]);
    const died = (n: number) =>
      new RegExp(`n-${n} (died|stopped) \\(pid (\\d+), .*\\. To restart it: \\S+/bin/swarmkeeper tracker`);
    await up.until('the welcome', () => up.stdout.includes('Press Ctrl-C to stop.'));
    const ports = [...up.stdout.matchAll(/udp:\/\/127\.0\.0\.1:(\d+)\//g)].map(([, port]) => Number(port));
    await up.until('the master', () => /^n-[123] is the master now\.$/m.test(up.stdout));
    for (const clientPort of ports) await formed({ clientPort }, 3);
    const pids = await childrenOf(up.pid);
    assert.equal(pids.length, 3);
    for (const [i, pid] of pids.entries()) process.kill(pid, i === 0 ? 'SIGTERM' : 'SIGKILL');
    const { code, stdout, stderr } = await up.ended();
    assert.equal(code, 1);
    for (const n of [1, 2, 3]) assert.match(stdout, died(n));
    assert.equal(stdout.match(/ stopped \(pid \d+, ended with exit code 0\)/g)?.length, 1);
    assert.match(withoutStalls(stderr), /^swarmkeeper: all instances on this machine have ended; /);
  });

  test('a single instance can become a cluster of three and keeps its data, but cannot go back to one', async () => {
    await using folder = await temporaryFolder();
    const infoHash = newInfoHash();
    const network = testNetwork();
    {
      await using alone = await startSwarmkeeper({ dataDir: folder.path, network });
      await using client = await UdpClient.open('127.0.0.1', alone.clientPort);
      await client.announce({ infoHash, left: 0n });
      await alone.stop();
    }
    {
      await using up = new SwarmkeeperProcess(['up', '--json', '--port', '0', '--data', folder.path, ...network.args]);
      const lines = await listeningLines(up, 3);
      assert.deepEqual(lines.map(({ data }) => data).sort(), [
        folder.path,
        join(folder.path, '2'),
        join(folder.path, '3'),
      ]);
      await formed(lines[0], 3);
      for (const line of lines) {
        await waitFor(
          'the content on every instance',
          async () => (await new TrackerApi(line).content(infoHash))?.seeders === 1,
        );
      }
      up.kill('SIGTERM');
      assert.equal((await up.ended()).code, 0);
    }
    const fewer = await runSwarmkeeper([
      'up',
      '--instances',
      '1',
      '--port',
      '0',
      '--data',
      folder.path,
      ...network.args,
    ]);
    assert.equal(fewer.code, 1);
    assert.match(fewer.stderr, /holds a cluster of more than 1 instance, .*: use --instances 3/);
  });
});
