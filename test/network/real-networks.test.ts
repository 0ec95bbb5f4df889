import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { missingPrograms } from '../harness/programs.ts';
import { enableUfw, startAvahi, startFirewalld } from './daemons.ts';
import { missingForLan } from './lan.ts';
import { openMachines, said } from './two-machines.ts';

// `share` on the machine a and `get` on the machine b, among the firewalls and daemons that Linux machines come with.

const skip = missingForLan() || missingPrograms('nft', 'ufw', 'avahi-daemon');
const COUNT_WRONG_TTL = `table inet ttl { chain output { type filter hook output priority 0;
  udp sport 5353 ip ttl != 255 counter; udp sport 5353 ip6 hoplimit != 255 counter; }; }`;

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

test(
  'files pass in both directions between ufw and firewalld, and the named command repairs it',
  withFirewalld,
  async (t) => {
    const place = await openMachines(t);
    const [firewalld] = await Promise.all([startFirewalld(place.lan, 'a'), enableUfw(place.lan, 'b')]);
    await using _ = firewalld;
    const { process } = await place.share();
    const { cause, message } = await said(process, 'mdns-blocked');
    assert.equal(cause, 'firewall');
    await place.gets('big.iso');
    await process[Symbol.asyncDispose]();

    const waiting = place.run('a', 'peer', '--downloads', place.path('in'));
    await said(waiting, 'listening');
    assert.ok((await place.run('b', 'machines').ended()).stdout.includes(`"host":"${place.lan.host('a').address}"`));
    assert.equal(
      JSON.parse((await place.run('a', 'status', '--peer-only').ended()).stdout).peer.networkNotice,
      message,
    );
    assert.equal((await place.run('a', 'peer', '--background').ended()).stderr, `swarmkeeper: ${message}\n`);
    await waiting[Symbol.asyncDispose]();

    const back = place.run('b', 'share', place.path('big.iso'));
    await said(back, 'seeding');
    const get = (output: string) => place.run('a', 'get', 'big.iso', '-o', place.path(output), '--no-seed').ended();
    const warned = await get('warned');
    assert.deepEqual([warned.code, warned.stderr], [0, `swarmkeeper: ${message}\n`]);

    firewalld.run(String(message).split('run: ')[1].replaceAll('sudo ', ''));
    const repaired = await get('repaired');
    assert.deepEqual([repaired.code, repaired.stderr, back.stderr], [0, '', '']);
  },
);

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
      await each.until('it names the cause', () => cause.test(each.stderr));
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
