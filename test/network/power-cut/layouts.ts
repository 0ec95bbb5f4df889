import { MOVING_ADDRESS, TRACKER_PORT } from './cluster.ts';

/** One order of the cluster's machines. */
export interface Order {
  readonly hosts: readonly string[];
  /** A host name with these addresses, in this order. */
  readonly name: string;
}

/** A way to name the cluster in a torrent. */
export interface Layout {
  readonly title: string;
  /** Returns the announce URLs by tier (BEP 12). Each tier is one `-a` of mktorrent. */
  tiers(order: Order): string[][];
}

const udp = (host: string) => `udp://${host}:${TRACKER_PORT}/announce`;
const http = (host: string) => `http://${host}:${TRACKER_PORT}/announce`;
const both = (host: string) => [udp(host), http(host)];
const oneTierEach = (urls: readonly string[]) => urls.map((url) => [url]);

export const LAYOUTS = {
  'tiers-udp': { title: 'a tier per URL: UDP', tiers: ({ hosts }) => oneTierEach(hosts.map(udp)) },
  'tiers-http': { title: 'a tier per URL: HTTP', tiers: ({ hosts }) => oneTierEach(hosts.map(http)) },
  'tiers-udp-first': {
    title: 'a tier per URL: all UDP, then all HTTP',
    tiers: ({ hosts }) => oneTierEach([...hosts.map(udp), ...hosts.map(http)]),
  },
  'tiers-http-first': {
    title: 'a tier per URL: all HTTP, then all UDP',
    tiers: ({ hosts }) => oneTierEach([...hosts.map(http), ...hosts.map(udp)]),
  },
  'tiers-by-machine': {
    title: 'a tier per URL: both, by machine',
    tiers: ({ hosts }) => oneTierEach(hosts.flatMap(both)),
  },
  'one-tier-udp': { title: 'one tier: UDP', tiers: ({ hosts }) => [hosts.map(udp)] },
  'one-tier-http': { title: 'one tier: HTTP', tiers: ({ hosts }) => [hosts.map(http)] },
  'one-tier-udp-first': {
    title: 'one tier: all UDP, then all HTTP',
    tiers: ({ hosts }) => [[...hosts.map(udp), ...hosts.map(http)]],
  },
  'one-tier-by-machine': { title: 'one tier: both, by machine', tiers: ({ hosts }) => [hosts.flatMap(both)] },
  'name-udp': { title: 'one name: UDP', tiers: ({ name }) => [[udp(name)]] },
  'name-http': { title: 'one name: HTTP', tiers: ({ name }) => [[http(name)]] },
  'name-both': { title: 'one name: UDP, then HTTP', tiers: ({ name }) => oneTierEach(both(name)) },
  'moving-udp': { title: 'moving address: UDP', tiers: () => [[udp(MOVING_ADDRESS)]] },
  'moving-http': { title: 'moving address: HTTP', tiers: () => [[http(MOVING_ADDRESS)]] },
  'moving-both': { title: 'moving address: UDP, then HTTP', tiers: () => oneTierEach(both(MOVING_ADDRESS)) },
} satisfies Record<string, Layout>;

/** Returns the orders in which each machine comes first once. */
export function rotationsOf(hosts: readonly string[]): Order[] {
  return hosts.map((_, i) => ({ hosts: [...hosts.slice(i), ...hosts.slice(0, i)], name: `tracker${i}.test` }));
}
