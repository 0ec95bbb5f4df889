import assert from 'node:assert/strict';
import { globSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { oldPeers } from './mixed-peers.ts';
import { peerFormatsFrom } from './releases.ts';

for (const release of peerFormatsFrom('0.5.0')) {
  test(`the deliveries of ${release.version} continue after an upgrade`, async (t) => {
    await using peers = await oldPeers(t, release);
    const { stage } = peers;
    writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
    const key = ['--key-file', stage.path('key')];
    const send = async (name: string, to: string, ...options: string[]) => {
      await stage.write(name, 1_000);
      const { code, stderr } = await peers
        .run('sender', 'send', stage.path(name), '--to', to, '--background', ...key, ...options)
        .ended();
      assert.equal(code, 0, stderr);
    };
    const stop = async (peer: SwarmkeeperProcess) => {
      peer.kill('SIGTERM');
      await peer.ended();
    };
    let api = '';
    const useApiOf = async (peer: SwarmkeeperProcess) => {
      api = `${(await peer.printed('it listens', ({ event }) => event === 'listening')).url}api/v1/contents`;
      return peer;
    };
    const deliveries = async () => {
      const { contents } = await (await fetch(api)).json();
      return Object.fromEntries(contents.map(({ name, delivery }) => [name, delivery]));
    };
    const reach = (name: string, state: string, done: number) =>
      waitFor(`${name} to be ${state}`, async () => {
        const delivery = (await deliveries())[name];
        return delivery.state === state && delivery.done === done;
      });
    const counts = async () =>
      Object.entries(await deliveries())
        .map(([name, { state, mode, to, until, done, total }]) => [name, state, mode, to, until, done, total])
        .sort();

    const early = await peers.peer('early', '--label', 'early', ...key);
    const old = await useApiOf(await peers.peer('sender', ...key));
    await send('open', 'early,late', release.version === '0.5.0' ? '--mirror' : '--update');
    await send('ended', 'early');
    await reach('open', 'open', 1);
    await reach('ended', 'complete', 1);
    const before = await counts();
    await Promise.all([stop(old), stop(early)]);

    peers.upgrade();
    const upgraded = await useApiOf(await peers.peer('sender', ...key));
    await reach('open', 'open', 1);
    assert.deepEqual(await counts(), before);
    await send('later', 'late');
    await peers.peer('late', '--label', 'late', ...key);
    await reach('open', 'complete', 2);
    await reach('later', 'complete', 1);
    const [copy] = globSync('late-in/from-*/open', { cwd: stage.folder });
    await stage.assertSame('open', copy);
    const after = await counts();
    await stop(upgraded);

    await useApiOf(await peers.peer('sender', ...key));
    assert.deepEqual(await counts(), after);
  });
}
