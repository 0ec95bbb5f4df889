import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { missingPrograms } from '../harness/programs.ts';
import type { RunningProcess } from '../harness/running-process.ts';
import { SWARMKEEPER } from '../harness/start-swarmkeeper.ts';
import { Stage } from '../peer/stage.ts';
import { Lan, missingForLan } from './lan.ts';

const skip = missingForLan() || missingPrograms('nft');

/** What the default firewall of a desktop admits. */
const FIREWALL = `table inet firewall { chain input { type filter hook input priority 0; policy drop;
  iif lo accept; ct state established,related accept; meta l4proto { icmp, ipv6-icmp, igmp } accept; udp dport 5353 accept; }; }`;
const NO_MULTICAST = `table inet lossy { chain input { type filter hook input priority -1;
  iif eth0 meta pkttype { multicast, broadcast } drop; }; }`;

/** A sender and a receiver with the same key, and a host for a tracker. */
async function openRoom(t: TestContext) {
  const stage = await Stage.open(t);
  const lan = await Lan.open(['sender', 'receiver', 'tracker']);
  const running: RunningProcess[] = [];
  await writeFile(stage.path('key'), formatMemberKey(generateMemberKey()), { mode: 0o600 });
  const run = (host: string, command: string, ...args: string[]) => {
    const own = ['--data', stage.path(host), '--key-file', stage.path('key')];
    running.push(lan.run(host, SWARMKEEPER, [command, ...own, ...args]));
    return running.at(-1)!;
  };
  const start = async (host: string, command: string, ...args: string[]) => {
    const process = run(host, command, '--json', ...args);
    await process.until('it listens', () => process.jsonLines.some(({ event }) => event === 'listening'));
  };
  let sent = 0;
  return {
    lan,
    stage,
    run,
    start,
    startPeer: (...args: string[]) =>
      start('receiver', 'peer', '--downloads', stage.path('in'), '--label', 'lab', ...args),
    async nft(rules: string, ...hosts: string[]) {
      for (const host of hosts) assert.equal((await lan.run(host, 'nft', [rules]).ended()).code, 0);
    },
    /** Returns the address at which `machines` lists the receiver. */
    listed: (...args: string[]) =>
      waitFor('the receiver in the list', async () => {
        const machines = run('sender', 'machines', '--json', ...args);
        await machines.ended();
        return machines.jsonLines.find(({ key }) => key === 'same')?.host as string | undefined;
      }),
    async send(...args: string[]) {
      const name = `file-${++sent}`;
      await stage.write(name, 500_000);
      const { code, stdout, stderr } = await run('sender', 'share', stage.path(name), '--wait', ...args).ended();
      assert.equal(code, 0, stdout + stderr);
      assert.match(stdout, new RegExp(`\nEverybody in the network can .*\n\\S+ has ${name}\n1 of 1 machine has it\n$`));
      await stage.assertSame(name, `in/${name}`);
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(running.map((process) => process[Symbol.asyncDispose]()));
      await lan[Symbol.asyncDispose]();
    },
  };
}

test('machines are listed and sent to through default firewalls on both sides', { skip }, async (t) => {
  await using room = await openRoom(t);
  await room.nft(FIREWALL, 'sender', 'receiver');
  await room.startPeer();
  const { address } = room.lan.host('receiver');
  assert.equal(await room.listed(), address);
  await room.send('--to', 'lab', '--to', address);
});

test('machines are listed and sent to in a network with only IPv6, and firewalls', { skip }, async (t) => {
  await using room = await openRoom(t);
  for (const [i, host] of ['sender', 'receiver'].entries()) {
    const added = [`fe80::${i + 1}`, `fd69::${i + 1}`].map((address) => `addr add ${address}/64 dev eth0 nodad`);
    room.lan.ip(host, `addr del ${room.lan.host(host).address}/24 dev eth0`, ...added);
  }
  await room.nft(FIREWALL, 'sender', 'receiver');
  await room.startPeer();
  await room.send('--to', await room.listed(), '--to', 'fd69::2');
});

for (const closed of ['sender', 'receiver']) {
  test(`without multicast, machines meet at the tracker, although the ${closed} has a firewall`, {
    skip,
  }, async (t) => {
    await using room = await openRoom(t);
    await room.nft(NO_MULTICAST, 'sender', 'receiver');
    await room.nft(FIREWALL, closed);
    const { address } = room.lan.host('tracker');
    await Promise.all([room.start('tracker', 'tracker', '--host', address), room.startPeer('--tracker', address)]);
    await room.send('--to', 'lab', '--tracker', address);
    await room.listed('--tracker', address);
    const { contents } = await (await fetch(`http://${address}:6969/api/v1/contents`)).json();
    assert.deepEqual(
      contents.map(({ name }: { name: string }) => name),
      ['file-1'],
    );
  });
}

test('an address needs neither multicast nor a tracker', { skip }, async (t) => {
  await using room = await openRoom(t);
  await room.nft(NO_MULTICAST, 'sender', 'receiver');
  await room.nft(FIREWALL, 'sender');
  await room.startPeer();
  await room.send('--to', room.lan.host('receiver').address);
});

test('a command for this machine itself fails in the background as in the foreground', { skip }, async (t) => {
  await using room = await openRoom(t);
  const { stage, run, lan } = room;
  await Promise.all([room.startPeer(), room.start('sender', 'peer', '--downloads', stage.path('own'))]);
  await stage.write('notes', 100);
  const fails = async (verb: string, to: string, how: string) => {
    const command = run('sender', verb, stage.path('notes'), '--to', to, how, '--json');
    const { code, stdout } = await command.ended();
    assert.deepEqual([code, command.jsonLines.at(-1)?.code], [1, 'NOT_EVERYWHERE'], stdout);
    assert.match(stdout, /that is this machine/);
  };
  for (const how of ['--wait', '--background']) {
    await fails('send', lan.host('sender').address, how);
    await fails('share', 'localhost', how);
  }
  const listed = await lan.run('sender', SWARMKEEPER, ['list', '--json', '--data', stage.path('sender')]).ended();
  assert.deepEqual([listed.code, listed.stdout], [0, '']);
  await fails('share', 'localhost,lab', '--background');
  await waitFor('the other machine to have it', () => existsSync(stage.path('in/notes')));
});
