import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { COMMAND_NAMES } from '../../src/cli/command-names.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { startCluster } from '../harness/start-cluster.ts';
import {
  runSwarmkeeper,
  SWARMKEEPER,
  type SwarmkeeperProcess,
  startSwarmkeeper,
} from '../harness/start-swarmkeeper.ts';
import { asking } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { Stage } from '../peer/stage.ts';

test('each command does its job', async (t) => {
  await using cluster = await startCluster();
  const stage = await Stage.open(t, cluster);
  const film = { infoHash: newInfoHash(), name: 'a film', size: 7 };

  /** Runs a command that must succeed, and returns its output. */
  const run = async (...args) => {
    const { code, stdout, stderr } = await runSwarmkeeper(args);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  /** The same for a command that finds the cluster by multicast. */
  const ask = (...args) => run(...args, ...asking(cluster.network));

  /** The same for a command that talks to the running peer. */
  const tell = (...args) => run(...args, '--data', stage.path('peer'));
  let peer: SwarmkeeperProcess;
  let sender: SwarmkeeperProcess;

  // They run in this order, and later ones use what earlier ones left.
  const smokeTests = {
    async up() {
      await using up = await startSwarmkeeper({ command: 'up' });
      await waitFor('three voters and a master', async () => {
        const { members, master } = await new TrackerApi(up).cluster();
        return master !== null && members.filter(({ voter }) => voter).length === 3;
      });
      assert.match(await (await fetch(up.url)).text(), /<div id="app">/);
      assert.equal((await up.stop()).code, 0);
    },
    async tracker() {
      const [slave] = await cluster.slaves();
      await announceContents(slave.clientPort, [film]);
      assert.equal((await new TrackerApi(await cluster.master()).content(film.infoHash))?.seeders, 1);
    },
    async status() {
      const { name } = (await cluster.master()).listening;
      assert.match(await ask('status'), new RegExp(`^${name} +master +yes +yes `, 'm'));
    },
    async events() {
      assert.match(await ask('events'), /instance-\d became the master/);
    },
    async contents() {
      assert.match(await ask('contents'), /^a film +\d/m);
    },
    async share() {
      await stage.write('lesson/task.txt', 100_000);
      const { shared } = await stage.share(stage.path('lesson'));
      assert.deepEqual([shared[0].name, shared[0].size], ['lesson', 100_000]);
    },
    async get() {
      await stage.get('lesson', 'copy');
      await stage.assertSame('lesson', 'copy/lesson');
    },
    async peer() {
      peer = stage.run('peer', '--api-port', '0', '--data', stage.path('peer'), '--downloads', stage.path('in'));
      const { url } = await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
      const headers = { 'content-type': 'application/json' };
      const added = await fetch(`${url}api/v1/contents`, { method: 'POST', headers, body: '{"content":"lesson"}' });
      assert.equal(added.status, 201);
      const { sha1 } = await added.json();
      await peer.until('the download is complete', async () => {
        return (await (await fetch(`${url}api/v1/contents/${sha1}`)).json()).state === 'seeding';
      });
      await stage.assertSame('lesson', 'in/lesson');
    },
    async machines() {
      await waitFor('the peer in the list', async () => {
        const { stdout } = await stage.run('machines').ended();
        return stdout.includes('"accepts":true');
      });
    },
    async send() {
      await stage.write('answer.txt', 1_000);
      sender = stage.run('send', stage.path('answer.txt'), '--to', 'all');
      await sender.until('its offer', () => sender.jsonLines.some(({ state, reason }) => state === 'asked' && !reason));
    },
    async accept() {
      const code = String(sender.jsonLines.findLast(({ code }) => code)!.code);
      assert.match(await tell('accept'), new RegExp(`^answer\\.txt +${code} `, 'm'));
      await tell('accept', code, '-o', stage.path('in'));
      assert.equal((await sender.ended()).code, 0);
      await stage.assertSame('answer.txt', 'in/answer.txt');
      await tell('remove', 'answer.txt', '--delete-files');
    },
    async pause() {
      assert.match(await tell('pause', 'lesson'), /lesson {2}paused\n$/);
    },
    async list() {
      assert.match(await tell('list'), /^lesson +paused +100 % /m);
    },
    async resume() {
      assert.equal(JSON.parse(await tell('resume', '--all', '--json')).state, 'seeding');
    },
    async remove() {
      await tell('remove', 'lesson', '--delete-files');
      assert.deepEqual([await tell('list', '--json'), await readdir(stage.path('in'))], ['', []]);
    },
    async publish() {
      const published = await ask('publish', stage.path('answer.txt'), '--data', stage.path('peer'));
      assert.match(published, /^answer\.txt .* published$/m);
    },
    async retire() {
      assert.match(await ask('retire', 'answer.txt', '--data', stage.path('peer')), /no longer seeds answer\.txt/);
    },
    async 'announce-urls'() {
      assert.equal((await ask('announce-urls')).match(/^http:.*\/announce$/gm)?.length, 3);
    },
    async stop() {
      const status = JSON.parse(await ask('status', '--json', '--data', stage.path('peer')));
      assert.deepEqual([status.peer.pid, status.members.length > 0], [peer.pid, true]);
      assert.match(await tell('stop'), new RegExp(`^Your peer has ended \\(process ${peer.pid}\\)`));
      assert.equal((await peer.ended()).code, 0);
    },
    async key() {
      await run('keygen', '--out', stage.path('lab.key'));
      const saved = await tell('key', stage.path('lab.key'));
      assert.match(saved, /fingerprint [0-9a-f]{8}\./);
      assert.equal(await tell('key'), saved);
      assert.match(await tell('key', '--forget'), /^No key is saved/);
    },
    async service() {
      const unit = await run('service', 'install', '--print', '--run-as', 'nobody', '--label', 'room-7');
      assert.match(unit, /^ExecStart=".*swarmkeeper" "peer" "--label=room-7"$/m);
    },
    async password() {
      const script = 'echo a-long-enough-password | "$0" password --data "$1"';
      await using typing = new RunningProcess('sh', ['-c', script, SWARMKEEPER, stage.path('peer')]);
      const { code, stderr } = await typing.ended();
      assert.equal(code, 0, stderr);
      assert.doesNotMatch(await readFile(stage.path('peer/peer/password'), 'utf8'), /a-long-enough-password/);
    },
    async backup() {
      await ask('backup', stage.path('films.backup'));
      assert.ok((await readdir(stage.folder)).includes('films.backup'));
    },
    async restore() {
      await run('restore', stage.path('films.backup'), '--data', stage.path('restored'));
      await using restored = await startSwarmkeeper({ dataDir: stage.path('restored') });
      assert.equal((await new TrackerApi(restored).content(film.infoHash))?.name, film.name);
    },
    async admission() {
      await ask('admission', 'mode', 'deny');
      assert.equal((await new TrackerApi(await cluster.master()).admission('deny')).mode, 'deny');
    },
    async site() {
      assert.match(
        await ask('site', '--download-factor', '0', '--clients', '-qB,-TR'),
        /download x0\n.*\n.*\n.* -qB, -TR\n/,
      );
    },
    async users() {
      assert.match(await ask('users', 'add', 'ann', '--may-leech', 'no'), /^The passkey of ann is [0-9a-f]{32}\./);
      assert.match(await ask('users', 'list'), /^ann +0 B .*\s+(rules: )?may only seed$/m);
    },
    async members() {
      assert.match(await ask('members'), /^\S+ +master +yes +yes +127\.0\.0\.1:\d+ +[0-9a-f]{8}$/m);
    },
    async 'step-down'() {
      const before = await cluster.master();
      await ask('step-down');
      assert.notEqual((await cluster.master()).clientPort, before.clientPort);
    },
    async keygen() {
      assert.match(await run('keygen'), /^[0-9a-f]{64}\n$/);
    },
    async completion() {
      assert.match(await run('completion', 'bash'), /^complete .* swarmkeeper$/m);
    },
  };
  assert.deepEqual(Object.keys(smokeTests).sort(), [...COMMAND_NAMES].sort(), 'each command needs a smoke test');
  for (const [command, smokeTest] of Object.entries(smokeTests)) await t.test(command, smokeTest);
});
