// `send` among machines on a hub, where another machine records every frame.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { encodeHandshake } from '../../src/bittorrent/peer-wire.ts';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { findProgram, missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { SWARMKEEPER, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { missingForLan } from './lan.ts';
import { NetworkNamespace } from './network-namespace.ts';

const NAMES = ['pupil', 'teacher', 'tutor', 'outsider'] as const;
type Name = (typeof NAMES)[number];
const addressOf = (name: Name) => `10.69.0.${NAMES.indexOf(name) + 1}`;
const PEER_PORT = 6_881;
/** A desktop's default: only replies, ping and multicast DNS get in. */
const FIREWALL = `table inet firewall { chain input { type filter hook input priority 0; policy drop;
  iif lo accept; ct state established,related accept; meta l4proto { icmp, ipv6-icmp, igmp } accept; udp dport 5353 accept; }; }`;

const skip = missingForLan() || missingPrograms('nft', 'tcpdump');

test('only the recipients learn anything of what is sent, also after a restart', { skip }, async (t) => {
  await using folder = await temporaryFolder();
  await using running = new AsyncDisposableStack();
  const machines = hub(running);
  const path = (...names: string[]) => join(folder.path, ...names);
  const start = (name: Name, ...command: string[]) => {
    const named = ['unshare', '--uts', 'sh', '-c', 'hostname "$0" && exec "$@"', name, ...command];
    const options = { env: { ...process.env, HOME: path(name) }, stdin: 'pipe' } as const;
    const started = () => new RunningProcess('setpriv', ['--pdeathsig', 'KILL', ...named], options);
    return running.use(machines[name].within(started));
  };
  const run = (name: Name, ...args: string[]) =>
    start(name, SWARMKEEPER, ...args, '--data', path(name, 'data'), '--json');
  const nft = (name: Name, input: string) =>
    machines[name].within(() => execFileSync(findProgram('nft')!, ['-f', '-'], { input }));
  const startPeer = async (name: Name, ...args: string[]) => {
    const peer = run(name, 'peer', '--port', `${PEER_PORT}`, '--downloads', path(name, 'in'), ...args);
    await eventOf(peer, 'listening');
    return peer;
  };
  const write = (name: string, size: number) => {
    const bytes = randomBytes(size);
    writeFileSync(path(name), bytes);
    return { name, bytes, path: path(name), sha1: '' };
  };
  const assertArrived = (name: Name, file: { name: string; bytes: Buffer }) =>
    assert.ok(readFileSync(path(name, 'in', 'from-pupil', file.name)).equals(file.bytes));

  for (const name of NAMES) mkdirSync(path(name));
  for (const key of ['lab.key', 'tracker.key']) writeFileSync(path(key), formatMemberKey(generateMemberKey()));
  const withKey = ['--key-file', path('lab.key')];
  const [answer, essay, notice] = [
    write('answer.txt', 1_000_000),
    write('essay.txt', 50_000),
    write('notice.txt', 50_000),
  ];
  const capture = [
    '-i',
    'eth0',
    '-Z',
    'root',
    '-B',
    '65536',
    '--immediate-mode',
    '-s',
    '65535',
    '-U',
    '-w',
    path('all'),
  ];
  const recorder = start('outsider', findProgram('tcpdump')!, ...capture);
  await recorder.until('it records', () => recorder.stderr.includes('listening on'));
  for (const name of ['pupil', 'teacher', 'tutor'] as const) nft(name, FIREWALL);
  const tracker = run('outsider', 'tracker', '--host', addressOf('outsider'), '--key-file', path('tracker.key'));
  let [teacher] = await Promise.all([startPeer('teacher', ...withKey), startPeer('tutor', ...withKey)]);
  await eventOf(tracker, 'listening');

  await t.test('with a key, through two firewalls', async () => {
    const send = run('pupil', 'send', answer.path, '--to', 'teacher', ...withKey);
    await succeeded(send);
    answer.sha1 = String((await eventOf(send, 'sending')).sha1);
    assertArrived('teacher', answer);
    assert.ok(!existsSync(path('tutor', 'in', 'from-pupil')), 'the key alone does not make a recipient');
  });

  await t.test('recipients help each other', async () => {
    // The sender alone would need a quarter of an hour.
    const slowly = ['--upload-rate', '1', ...withKey];
    await succeeded(run('pupil', 'send', answer.path, '--to', 'teacher', '--to', 'tutor', ...slowly));
    assertArrived('tutor', answer);
  });

  await t.test('without a key, after both users have compared the code', async () => {
    teacher.kill('SIGTERM');
    await succeeded(teacher);
    nft('teacher', 'flush ruleset');
    nft('pupil', 'flush ruleset');
    teacher = await startPeer('teacher');
    const send = run('pupil', 'send', essay.path, '--to', 'teacher');
    const { code } = await eventOf(send, 'confirm');
    const incoming = await eventOf(teacher, 'code');
    assert.deepEqual([incoming.name, incoming.code], ['pupil', code]);
    const accept = run('teacher', 'accept', String(code));
    await accept.until('its wait', () => accept.stderr.includes('confirms it'));
    assert.ok(!teacher.stdout.includes(essay.name));
    send.tell('y');
    const offer = await eventOf(teacher, 'offer');
    assert.deepEqual([offer.name, offer.from, offer.code], [essay.name, 'pupil', code]);
    await succeeded(accept);
    await succeeded(send);
    essay.sha1 = String(offer.sha1);
    assertArrived('teacher', essay);
  });

  await t.test('not if the sender says no', async () => {
    const send = run('pupil', 'send', notice.path, '--to', 'teacher', '--confirm');
    const { code } = await eventOf(send, 'confirm');
    await teacher.until('the code', () => teacher.stdout.includes(String(code)));
    const accept = run('teacher', 'accept', String(code));
    await accept.until('its wait', () => accept.stderr.includes('confirms it'));
    send.tell('n');
    assert.deepEqual([(await accept.ended()).code, (await send.ended()).code], [1, 1]);
    assert.equal(accept.jsonLines.at(-1)?.code, 'NOT_CONFIRMED');
    assert.ok(!teacher.stdout.includes(notice.name));
  });

  await t.test('the recording has everything about a shared file, and nothing about the sent ones', async () => {
    notice.sha1 = String((await eventOf(run('teacher', 'share', notice.path, '--background'), 'seeding')).sha1);
    await succeeded(run('outsider', 'get', notice.name, '-o', path('outsider'), '--no-seed'));
    const traces = ({ name, bytes, sha1 }: typeof notice) => {
      const all = readFileSync(path('all'));
      // A packet may end inside a sample, so there are many.
      const samples = Array.from({ length: 200 }, (_, i) => bytes.subarray(i * (bytes.length / 200)).subarray(0, 16));
      return {
        name: all.includes(name),
        bytes: samples.some((sample) => all.includes(sample)),
        sha1: [Buffer.from(sha1, 'hex'), sha1, sha1.toUpperCase()].some((form) => all.includes(form)),
      };
    };
    await recorder.until('the shared file is recorded', () => Object.values(traces(notice)).every(Boolean));
    recorder.kill('SIGTERM');
    assert.match((await recorder.ended()).stderr, /^0 packets dropped by kernel/m);
    assert.ok(readFileSync(path('all')).length > 2 * answer.bytes.length, 'both deliveries are recorded');
    for (const file of [answer, essay]) assert.deepEqual(traces(file), { name: false, bytes: false, sha1: false });
  });

  await t.test('the sha1 gets nothing from the restarted recipient', async () => {
    const home = running.adopt(NetworkNamespace.current(), (namespace) => namespace.close());
    running.defer(() => home.enter());
    machines.outsider.enter();
    const reply = async (sha1: string) => {
      const socket = connect(PEER_PORT, addressOf('teacher'));
      const features = { extended: true, fast: true, dht: false };
      socket.write(encodeHandshake({ infoHash: Buffer.from(sha1, 'hex'), peerId: randomBytes(20), features }));
      const outcomes = ['data', 'end'].map((event) => once(socket, event).then(() => event));
      return await Promise.race(outcomes).finally(() => socket.destroy());
    };
    assert.deepEqual(
      [await reply(answer.sha1), await reply(essay.sha1), await reply(notice.sha1)],
      ['end', 'end', 'data'],
    );
    // The shared file shows that `get` has had its chance.
    const from = ['--peer', `${addressOf('teacher')}:${PEER_PORT}`, '-o', path('outsider', 'again')];
    await eventOf(run('outsider', 'get', answer.sha1, notice.sha1, ...from), 'done');
    assert.deepEqual(
      [answer, notice].map(({ name }) => existsSync(path('outsider', 'again', name))),
      [false, true],
    );
  });
});

/** Connects the machines by a bridge that forgets every address immediately, so that each frame reaches all of them. */
function hub(stack: AsyncDisposableStack): Record<Name, NetworkNamespace> {
  const create = () => stack.adopt(NetworkNamespace.create(), (namespace) => namespace.close());
  const ip = (namespace: NetworkNamespace, ...commands: string[]) =>
    namespace.within(() => execFileSync(findProgram('ip')!, ['-batch', '-'], { input: commands.join('\n') }));
  const middle = create();
  ip(middle, 'link add name hub type bridge ageing_time 0 mcast_snooping 0', 'link set hub up');
  const connected = NAMES.map((name) => {
    const machine = create();
    ip(middle, `link add ${name} type veth peer name eth0 netns ${machine.path}`, `link set ${name} master hub up`);
    ip(machine, 'link set lo up', `addr add ${addressOf(name)}/24 dev eth0`);
    ip(machine, 'link set eth0 gso_max_segs 1 up', 'route add default dev eth0');
    return [name, machine];
  });
  return Object.fromEntries(connected);
}

function eventOf(process: RunningProcess, name: string): Promise<Record<string, unknown>> {
  return process.until(name, () => process.jsonLines.find(({ event }) => event === name));
}

async function succeeded(process: RunningProcess): Promise<void> {
  const { code, stdout, stderr } = await process.ended();
  assert.equal(code, 0, stdout + stderr);
}
