import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { missingPrograms } from '../harness/programs.ts';
import { SWARMKEEPER } from '../harness/start-swarmkeeper.ts';
import { DESKTOP, NO_UDP, REJECTING, setFirewall } from './firewall.ts';
import { missingForLan } from './lan.ts';
import { openMachines, said } from './two-machines.ts';

// `share` on the machine a and `get` on the machine b, as the README has them: with no option that concerns the network.

const skip = missingForLan() || missingPrograms('nft');

for (const family of ['IPv4', 'link-local IPv6']) {
  test(`names, sha1s and the list pass two firewalls without a tracker, over ${family}`, { skip }, async (t) => {
    const rules = family === 'IPv4' ? REJECTING : DESKTOP;
    const place = await openMachines(t, { a: rules, b: rules });
    if (family !== 'IPv4') place.onlyIpv6('fe80::');
    // More than one datagram holds.
    const others = Array.from({ length: 8 }, (_, i) => `${'long name '.repeat(20)}${i}`);
    await mkdir(place.path('more'));
    for (const name of others) await writeFile(place.path('more', name), name);
    const { process, sha1 } = await place.share(...others.map((name) => place.path('more', name)));
    await process.until('all is shared', () => process.jsonLines.length > others.length);
    await place.gets(family === 'IPv4' ? 'big.iso' : sha1);
    const list = place.run('b', 'contents');
    assert.equal((await list.ended()).stderr, '');
    assert.deepEqual(list.jsonLines.map(({ name }) => name).sort(), ['big.iso', ...others]);
    assert.ok(list.jsonLines.every(({ sharedBy, seeders }) => (sharedBy as string[]).length === 1 && seeders === 1));
    assert.equal(process.stderr, '');
  });
}

test('a sharer behind a firewall connects outwards, and sends the metadata that way too', { skip }, async (t) => {
  const place = await openMachines(t, { a: NO_UDP });
  await place.share('--host', '0.0.0.0');
  await place.gets('big.iso', '--encryption', 'require');
});

test('if nothing gets through, both users learn which machine blocks, and which port to open', { skip }, async (t) => {
  const place = await openMachines(t, { a: NO_UDP, b: DESKTOP });
  const { process, port } = await place.share();
  const get = place.run('b', 'get', 'big.iso', '-o', place.path('got'), '--no-seed');
  const [there, here] = [await said(get, 'blocked'), await said(process, 'blocked')];
  assert.deepEqual(
    [there.by, there.peer, here.by],
    ['the other machine', `${place.lan.host('a').address}:${port}`, 'this machine'],
  );
  assert.match(String(here.message), new RegExp(`Open TCP and UDP port ${port} on this machine`));
  place.lan.host('a').namespace.within(() => setFirewall([...NO_UDP, `tcp dport ${port} accept`]));
  await said(get, 'done');
});

test('a tracker in a network with only IPv6 starts, and is found through a firewall', { skip }, async (t) => {
  const place = await openMachines(t, { b: DESKTOP });
  place.onlyIpv6('fe80::', 'fd00:69::');
  await place.tracker('c', '--host', 'fd00:69::3');
  await place.share('--no-local-discovery');
  const lists = async (...args: string[]) =>
    (await place.run('b', 'contents', ...args).ended()).stdout.includes('big.iso');
  await waitFor('the tracker to list it', () => lists('--no-local-discovery', '--interface', 'fd00:69::2'));
  await place.gets('big.iso', '--no-local-discovery');
});

test('a share that uses a tracker on loopback tells nothing to the tracker of the network', { skip }, async (t) => {
  const place = await openMachines(t);
  const own = await place.tracker('a');
  const { process } = await place.share();
  const lists = async (on: string, tracker: string) => {
    return (await place.run(on, 'contents', '--tracker', tracker).ended()).stdout.includes('big.iso');
  };
  await waitFor('its own tracker to list it', () => lists('a', '127.0.0.1'));
  const { address } = place.lan.host('c');
  await place.tracker('c', '--host', address);
  own.kill('SIGKILL');
  assert.match(String((await said(process, 'cluster-ignored')).message), /start again with --tracker/);
  assert.equal(await lists('b', address), false);
});

test('contents says when the tracker no longer answers, and still lists the neighbours', { skip }, async (t) => {
  const place = await openMachines(t);
  const tracker = await place.tracker('c', '--host', place.lan.host('c').address);
  await place.share();
  await place.trackerLists(place.lan.host('c').address);
  assert.equal((await place.run('b', 'contents').ended()).stderr, '');
  tracker.kill('SIGKILL');
  await tracker.ended();
  const { code, stdout, stderr } = await place.run('b', 'contents').ended();
  assert.equal(code, 0);
  assert.match(stdout, /big\.iso/);
  assert.match(stderr, /no tracker answers \(the last one was at 10\.69\.0\.\d:6969\)/);
});

test('contents does not claim that nothing is shared, because a machine may be too slow', { skip }, async (t) => {
  const place = await openMachines(t);
  const { process } = await place.share();
  process.kill('SIGSTOP');
  const list = place.lan.run('b', 'env', [`XDG_DATA_HOME=${place.path('b')}`, SWARMKEEPER, 'contents']);
  const { code, stdout, stderr } = await list.ended();
  process.kill('SIGCONT');
  assert.deepEqual([code, stdout], [0, '']);
  assert.match(stderr, /^Found nothing in this network\./m);
});
