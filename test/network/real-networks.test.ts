import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { missingPrograms } from '../harness/programs.ts';
import type { RunningProcess } from '../harness/running-process.ts';
import { enableUfw, startAvahi, startFirewalld } from './daemons.ts';
import { missingForLan } from './lan.ts';
import { openMachines, said } from './two-machines.ts';

// `share` on the machine a and `get` on the machine b, among the firewalls and daemons that Linux machines come with.

const skip = missingForLan() || missingPrograms('nft', 'ufw', 'avahi-daemon');
const COUNT_WRONG_TTL = `table inet ttl { chain output { type filter hook output priority 0;
  udp sport 5353 ip ttl != 255 counter; udp sport 5353 ip6 hoplimit != 255 counter; }; }`;
const DROP_MDNS = 'table inet own { chain incoming { type filter hook input priority 0; udp dport 5353 drop; }; }';

for (const [docked, other] of ['ab', 'ba']) {
  const role = docked === 'a' ? 'shares' : 'gets';
  test(`a docked laptop ${role} through ufw on both machines, beside Avahi, and after undocking`, {
    skip,
  }, async (t) => {
    const place = await openMachines(t);
    const { lan } = place;
    const nft = async (command: string) => (await lan.run(docked, 'nft', [command]).ended()).stdout;
    const wireless = `${lan.host(docked).address}/24 dev eth0`;
    lan.ip('c', `link set dev eth0 netns ${lan.host(docked).namespace.path} name cable`);
    lan.ip(docked, `addr del ${wireless}`, `addr add ${wireless} metric 600`, 'addr add fe80::1/64 dev eth0 nodad');
    lan.ip(docked, 'link set dev cable addrgenmode none up', 'addr add 10.69.0.101/24 dev cable metric 100');
    lan.ip(docked, 'addr add fe80::101/64 dev cable nodad');
    lan.ip(other, 'addr add fe80::2/64 dev eth0 nodad');
    await Promise.all([enableUfw(lan, 'a'), enableUfw(lan, 'b'), nft(COUNT_WRONG_TTL)]);
    await using _ = await startAvahi(lan, docked);
    const { process } = await place.share();
    await place.gets('big.iso');
    lan.ip(docked, 'link set dev cable down');
    await waitFor('the list', async () => (await place.run('b', 'contents').ended()).stdout.includes('big.iso'));
    await place.gets('big.iso');
    assert.equal(process.stderr, '');
    assert.deepEqual((await nft('list table inet ttl')).match(/packets \d+/g), ['packets 0', 'packets 0']);
  });
}

const withFirewalld = { skip: skip || missingPrograms('firewalld', 'dbus-daemon') };

test('behind firewalld, every command names the command that opens it, and that works', withFirewalld, async (t) => {
  const place = await openMachines(t);
  const [firewalld] = await Promise.all([startFirewalld(place.lan, 'b'), enableUfw(place.lan, 'a')]);
  await using _ = firewalld;
  const other = await place.share();
  const run = (...args: string[]) => place.run('b', ...args);
  const own = run('share', place.path('big.iso'), '--data', place.path('own'));
  const { cause, message } = await said(own, 'mdns-blocked');
  assert.equal(cause, 'firewall');
  await own[Symbol.asyncDispose]();
  const namesCommand = (process: RunningProcess) =>
    process.until('it names the command', () => `${process.stdout}${process.stderr}`.includes(String(message)));

  const lists = [run('contents'), run('machines')];
  const send = run('send', place.path('big.iso'), '--to', 'all', '--key-file', place.path('key'));
  for (const each of [...lists, send, run('get', 'big.iso', '-o', place.path('got')), run('status')]) {
    await namesCommand(each);
    if (lists.includes(each)) assert.equal((await each.ended()).code, 1);
    await each[Symbol.asyncDispose]();
  }

  await said(run('peer', '--downloads', place.path('in')), 'listening');
  const notice = async () => JSON.parse((await run('status', '--peer-only').ended()).stdout).peer.networkNotice;
  assert.equal(await waitFor('the notice', notice), message);
  assert.equal((await run('peer', '--background').ended()).stderr, `swarmkeeper: ${message}\n`);

  firewalld.run(commandOf(message));
  await waitFor('the notice to end', async () => (await notice()) === undefined);
  await place.gets('big.iso');
  assert.equal(other.process.stderr, '');
});

test('behind plain nftables, get ends with the command that opens it, and that works', { skip }, async (t) => {
  const place = await openMachines(t);
  const shell = (line: string) => place.lan.run('b', 'sh', ['-c', line]).ended();
  await shell(`nft '${DROP_MDNS}'`);
  await place.share();
  const failed = place.run('b', 'get', 'big.iso', '-o', place.path('got'));
  const { message } = await said(failed, 'error');
  assert.equal(commandOf(message), 'nft insert rule inet own incoming udp dport 5353 accept');
  assert.equal((await shell(commandOf(message))).code, 0);
  await place.gets('big.iso');
});

test('a machine says that another program has port 5353, or that it may not send', { skip }, async (t) => {
  const place = await openMachines(t);
  await using _ = await startAvahi(place.lan, 'a', 'disallow-other-stacks=yes');
  const refusal = 'table inet vpn { chain output { type filter hook output priority 0; udp dport 5353 drop; }; }';
  await place.lan.run('b', 'nft', [refusal]).ended();
  const { process } = await place.share();
  assert.equal((await said(process, 'mdns-blocked')).cause, 'port-taken');
  for (const [host, cause] of [
    ['a', /another program keeps UDP port 5353/],
    ['b', /the system refuses to send multicast DNS \(EPERM\)/],
  ] as const) {
    for (const each of [place.run(host, 'contents'), place.run(host, 'machines'), place.run(host, 'get', 'x')]) {
      await each.until('it names the cause', () => cause.test(`${each.stdout}${each.stderr}`));
    }
  }
});

test('a tracker is found through ufw, behind a router on which Avahi reflects multicast DNS', { skip }, async (t) => {
  const place = await openMachines(t);
  const { lan } = place;
  const [tracker, router] = [lan.host('a').address, lan.host('c').address];
  lan.ip('b', 'addr flush dev eth0');
  lan.ip('c', `link add name eth1 up type veth peer name eth1 netns ${lan.host('b').namespace.path}`);
  lan.ip('c', 'addr add 10.70.0.254/24 dev eth1');
  lan.ip('b', 'addr add 10.70.0.2/24 dev eth1', 'link set dev eth1 up', 'route add default via 10.70.0.254');
  lan.ip('a', `route add default via ${router}`);
  await lan.run('c', 'sh', ['-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward']).ended();
  await enableUfw(lan, 'b');
  await using _ = await startAvahi(lan, 'c', '[reflector]', 'enable-reflector=yes');
  await place.tracker('a', '--host', tracker);
  await place.share();
  await place.trackerLists(tracker);
  await place.gets('big.iso');
});

/** The tests run as root. */
function commandOf(message: unknown): string {
  return String(message).split('run: ')[1].replaceAll('sudo ', '');
}
