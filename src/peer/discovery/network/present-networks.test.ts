import assert from 'node:assert/strict';
import type { NetworkInterfaceInfo } from 'node:os';
import { type TestContext, test } from 'node:test';
import { POLL_MS } from '../../../net/address-watch.ts';
import type { Router } from '../../../net/router-table.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import type { Audience } from './audience.ts';
import { CONNECT_WITHIN_MS, FRESH_MS, PresentNetworks } from './present-networks.ts';
import { SETTLE_MS } from './stay.ts';

interface Plugged {
  readonly address: string;
  readonly router?: Router | undefined;
}

const OFFICE = { address: '192.168.1.5', router: { host: '192.168.1.1', mac: '02:00:00:00:00:01' } };
const HOTEL = { address: '192.168.1.5', router: { host: '192.168.1.1', mac: '02:00:00:00:00:02' } };
const CAFE = { address: '10.0.0.5', router: { host: '10.0.0.1', mac: '02:00:00:00:00:03' } };
const UNKNOWN = { address: '192.168.1.5', router: { host: '192.168.1.1', mac: undefined } };
const NO_ROUTER = { address: '192.168.1.5' };
const NEIGHBOUR = '192.168.1.9';
const FAR = '198.51.100.7';

/** @param needsPrograms true for a system that shows its routers only through programs */
function laptop(t: TestContext, first: Record<string, Plugged>, needsPrograms = false) {
  const { scope, clock } = testScope(t);
  let cards = first;
  let linkChanges = 0;
  let printed = first;
  const asked: string[] = [];
  const infoOf = (address: string) => {
    const [family, netmask, bits] = address.includes(':') ? ['IPv6', 'ffff::', 64] : ['IPv4', '255.255.255.0', 24];
    return {
      address,
      family,
      netmask,
      cidr: `${address}/${bits}`,
      mac: '02:aa',
      internal: false,
    } as NetworkInterfaceInfo;
  };
  const machine = {
    interfaces: () => Object.fromEntries(Object.entries(cards).map(([name, { address }]) => [name, [infoOf(address)]])),
    routerTable: () => ({
      read: (_: unknown, runsPrograms: boolean) => {
        if (runsPrograms || !needsPrograms) printed = cards;
        return new Map(Object.entries(printed).flatMap(([name, { router }]) => (router ? [[name, router]] : [])));
      },
      linkChanges: (card: string) => (card === 'wlan0' ? String(linkChanges) : ''),
      resolve: ({ host }: Router) => void asked.push(host),
    }),
  };
  let networks = new PresentNetworks(machine, {}, scope);
  /** Changes the system, and waits far less than the time between two regular looks. */
  const set = async (next: Record<string, Plugged>) => {
    cards = next;
    await clock.advance(FRESH_MS);
  };
  return {
    clock,
    asked,
    set,
    here: () => networks.here(),
    around: (host: string) => networks.around(host),
    renewed: ({ ids }: Audience) => networks.audience(ids),
    async reconnect(next: Record<string, Plugged>) {
      linkChanges++;
      await set(next);
    },
    restart() {
      networks = new PresentNetworks(machine, {}, scope);
    },
  };
}

function offered(audience: Audience): boolean[] {
  return [audience.includesCard('wlan0'), audience.includes(NEIGHBOUR), audience.includes(FAR)];
}

const EVERYWHERE = [true, true, true];
const NOWHERE = [false, false, false];

test('another router is another network at the first question, even with the same address', async (t) => {
  const { here, set } = laptop(t, { wlan0: OFFICE });
  const item = here();
  assert.deepEqual(offered(item), EVERYWHERE);
  await set({ wlan0: HOTEL });
  assert.deepEqual([...offered(item), item.isAway], [...NOWHERE, true]);
  assert.equal(item.includes('127.0.0.1'), true);
  await set({ wlan0: { ...OFFICE, address: '192.168.1.77' } });
  assert.deepEqual([...offered(item), item.isAway], [...EVERYWHERE, false]);
});

test('a router that is not known yet allows nothing, and is asked until it answers', async (t) => {
  const { here, set, reconnect, clock, asked } = laptop(t, { wlan0: OFFICE });
  const item = here();
  await reconnect({ wlan0: UNKNOWN });
  assert.deepEqual([...offered(item), item.isAway], [...NOWHERE, false]);
  await clock.advance(60_000);
  assert.deepEqual([...offered(item), item.isAway], [...NOWHERE, true]);
  const before = asked.length;
  await clock.advance(20_000);
  assert.ok(asked.length > before && asked.length <= before + 2, `asked ${asked.length - before} times`);
  await set({ wlan0: OFFICE });
  assert.deepEqual(offered(item), EVERYWHERE);
});

test('a router that the neighbour table forgets is asked immediately, and its answer changes nothing else', async (t) => {
  const { here, set, asked } = laptop(t, { wlan0: OFFICE });
  const item = here();
  const { reach } = item;
  await set({ wlan0: UNKNOWN });
  assert.deepEqual([...offered(item), item.isAway, item.reach], [...NOWHERE, false, reach]);
  assert.deepEqual(asked, [OFFICE.router.host]);
  await set({ wlan0: OFFICE });
  assert.deepEqual([...offered(item), item.reach], [...EVERYWHERE, reach]);
});

test('a VPN that takes the default route holds nothing', async (t) => {
  const { here, set, clock } = laptop(t, { wlan0: OFFICE });
  const item = here();
  await set({ wlan0: NO_ROUTER, tun0: { address: '10.8.0.2' } });
  await clock.advance(60_000);
  assert.deepEqual(offered(item), EVERYWHERE);
});

test('an item that is added before the router has answered works immediately, and remembers that router', async (t) => {
  const { here, set, renewed, restart } = laptop(t, { wlan0: UNKNOWN });
  const early = here();
  assert.deepEqual(offered(early), EVERYWHERE);
  await set({ wlan0: OFFICE });
  const stored = renewed(early);
  await set({ wlan0: HOTEL });
  restart();
  assert.deepEqual(offered(renewed(stored)), NOWHERE);
  await set({ wlan0: OFFICE });
  assert.deepEqual(offered(renewed(stored)), EVERYWHERE);
});

test('a network without a router is not taken for one whose route is still to come', async (t) => {
  const { here, set, reconnect, clock } = laptop(t, { wlan0: NO_ROUTER });
  const item = here();
  await reconnect({ wlan0: NO_ROUTER });
  assert.deepEqual(offered(item), NOWHERE);
  await set({ wlan0: HOTEL });
  await clock.advance(SETTLE_MS + POLL_MS);
  assert.deepEqual(offered(item), NOWHERE);
  await reconnect({ wlan0: NO_ROUTER });
  await clock.advance(SETTLE_MS + POLL_MS);
  assert.deepEqual(offered(item), EVERYWHERE);
});

test('with only IPv6, the router counts and not the prefix', async (t) => {
  const withIpv6 = (address: string, mac: string) => ({ wlan0: { address, router: { host: 'fe80::1', mac } } });
  const { here, set } = laptop(t, withIpv6('2001:db8:1::5', OFFICE.router.mac));
  const item = here();
  await set(withIpv6('2001:db8:2::5', OFFICE.router.mac));
  assert.equal(item.includes('2001:db8:2::9'), true);
  await set(withIpv6('2001:db8:2::5', HOTEL.router.mac));
  assert.equal(item.includes('2001:db8:2::9'), false);
});

test('what programs have printed counts no longer once the link has changed', async (t) => {
  const { here, reconnect } = laptop(t, { wlan0: OFFICE }, true);
  const item = here();
  await reconnect({ wlan0: HOTEL });
  assert.deepEqual(offered(item), NOWHERE);
});

test('each card counts for itself, and a virtual one neither holds an item nor keeps it at home', async (t) => {
  const docker0 = { address: '172.17.0.1' };
  const { here, around, set } = laptop(t, { eth0: CAFE, docker0 });
  const item = here();
  await set({ eth0: CAFE, docker0, tun0: { address: '10.8.0.2' }, wlan0: HOTEL });
  assert.deepEqual(['eth0', 'docker0', 'tun0', 'wlan0'].map(item.includesCard, item), [true, true, false, false]);
  assert.deepEqual([item.includes('10.0.0.9'), item.includes(NEIGHBOUR), item.isAway], [true, false, false]);
  assert.equal(around('10.0.0.9').includesCard('wlan0'), false);
  await set({ docker0, wlan0: HOTEL });
  assert.deepEqual([...offered(item), item.isAway], [...NOWHERE, true]);
});

test('a machine behind a router is refused while the router of any other network could have brought it', async (t) => {
  const { here, set } = laptop(t, { eth0: CAFE });
  const item = here();
  const mayConnect = () => item.allowsLink(FAR, true);
  await set({ eth0: CAFE, wlan0: NO_ROUTER });
  assert.equal(mayConnect(), true);
  for (const wlan0 of [UNKNOWN, HOTEL, NO_ROUTER]) {
    await set({ eth0: CAFE, wlan0 });
    assert.deepEqual([mayConnect(), item.includes('10.0.0.9')], [false, true]);
  }
  assert.equal(here().allowsLink(FAR, true), true);
  await set({ eth0: CAFE });
  assert.equal(mayConnect(), true);
});

test('an address that two different networks may have is refused', async (t) => {
  const { here, set } = laptop(t, { eth0: OFFICE });
  const item = here();
  await set({ eth0: OFFICE, wlan0: { ...OFFICE, address: '192.168.1.6' } });
  assert.deepEqual(offered(item), EVERYWHERE);
  await set({ eth0: OFFICE, wlan0: { ...HOTEL, address: '192.168.1.6' } });
  assert.equal(item.includes(NEIGHBOUR), false);
});

test('an item that is added offline takes a network that comes soon, and no later one', async (t) => {
  const { here, set, renewed, clock } = laptop(t, {});
  const onTheTrain = here();
  await clock.advance(CONNECT_WITHIN_MS);
  const atBoot = here();
  await set({ wlan0: OFFICE });
  assert.deepEqual([...offered(renewed(onTheTrain)), onTheTrain.isAway], [...NOWHERE, true]);
  const stored = renewed(atBoot);
  assert.deepEqual(offered(stored), EVERYWHERE);
  await set({ wlan0: HOTEL });
  assert.deepEqual(offered(renewed(stored)), NOWHERE);
});

test('items of one network share their audience', (t) => {
  const { here, renewed } = laptop(t, { wlan0: OFFICE });
  assert.equal(renewed(here()), here());
});
