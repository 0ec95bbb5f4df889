// Parsers for the values of options. They throw commander's InvalidArgumentError for a bad value, which leads to exit code 2.

import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { InvalidArgumentError } from '@commander-js/extra-typings';
import { DEFAULT_GROUP } from '../../bittorrent/tracker-service.ts';
import { parseTrackerTarget } from '../../bittorrent/tracker-target.ts';
import { isClusterName, MAX_CLUSTER_NAME } from '../../cluster/cluster-name.ts';
import { DEFAULT_ELECTION_TIMEOUT_MS, LONGEST_ELECTION_TIMEOUT_MS } from '../../cluster/consensus/config.ts';
import { parseBroker } from '../../cluster/transport/jms/broker-address.ts';
import { authority, formatIp, isLoopback, isWildcard, parseIp, withoutBrackets } from '../../net/address.ts';
import { isMulticast } from '../../net/discovery/multicast-interface.ts';
import { isNetwork } from '../../net/proxies/network-list.ts';
import type { LogLevel } from '../../runtime/logger.ts';
import { visibleText } from '../../runtime/text/visible-text.ts';
import { LOCAL_VIEWERS } from '../../tracker/base/configuration.ts';
import type { ListenAddress, MulticastGroup } from '../../tracker/base/listen-address.ts';
import { MOST_SERVE_THREADS } from '../../tracker/threads/thread-count.ts';

export const LOG_LEVELS: readonly LogLevel[] = ['silent', 'fatal', 'error', 'warn', 'info', 'debug', 'trace'];
/** Longest name of a cluster or an instance, characters. */
const MAX_NAME = 63;
const SHORTEST_INTERVAL_SECONDS = 1;
const LONGEST_INTERVAL_SECONDS = 24 * 60 * 60;
/** More voters make each change slower, and losing four machines at the same time is too unlikely to matter. */
const MOST_INSTANCES = 7;
const SHORTEST_REPLACE_AFTER_SECONDS = 1;
const LONGEST_REPLACE_AFTER_SECONDS = 30 * 24 * 60 * 60;
/** Largest log kept for members that are offline and may never return. */
const MOST_LOG_MIB = 4_096;
const KIB = 1_024;
/** Admits 1kB, which rounds to 1 KiB. */
const LEAST_RATE_BYTES = 1_000;
const RATE_ADVICE =
  'Give a whole number for KiB per second, or a rate from 1K up, such as 500K, 1.5M or 80Mbit. 0 means no limit.';

/**
 * TCP port for members on different machines. It is fixed so that firewalls can be configured for it. It lies below the default
 * client port because `up` uses the ports from there upwards.
 */
export const FIXED_MEMBER_PORT = 6968;

/** Port on which an instance serves clients. */
export const DEFAULT_CLIENT_PORT = 6969;

export { DEFAULT_GROUP };

/** The help of `--allow-host`, for instances and peers. */
export const ALLOW_HOST =
  'Additional host name under which browsers may open the pages, such as tracker.example.org; may be repeated. IP addresses, localhost and the name of this machine always work';

export interface TrackerAddress {
  readonly host: string;
  readonly port: number;
  /** Set if its API must be asked by HTTPS. */
  readonly isHttps?: true;
  /** Sent with every request to it. */
  readonly token?: string;
}

export function clusterName(value: string): string {
  if (!isClusterName(value)) {
    throw new InvalidArgumentError(
      `A cluster's name has 1 to ${MAX_CLUSTER_NAME} letters, digits, dots, dashes or underscores, and starts with a letter or digit.`,
    );
  }
  return value;
}

export function instanceName(value: string): string {
  if (value.length === 0 || value.length > MAX_NAME || visibleText(value) !== value) {
    throw new InvalidArgumentError(`A name has 1 to ${MAX_NAME} printable characters.`);
  }
  return value;
}

export function defaultInstanceName(): string {
  return hostname().slice(0, MAX_NAME) || 'tracker';
}

/** 0 stands for any free port. */
export function port(value: string): number {
  return wholeNumber(value, 0, 65_535);
}

export function intervalSeconds(value: string): number {
  return wholeNumber(value, SHORTEST_INTERVAL_SECONDS, LONGEST_INTERVAL_SECONDS);
}

export function positiveCount(value: string): number {
  return wholeNumber(value, 1, Number.MAX_SAFE_INTEGER);
}

/** Number of instances that form a cluster. */
export function expectedInstances(value: string): number {
  return wholeNumber(value, 1, MOST_INSTANCES);
}

/** Number of instances that `up` runs. */
export function instanceCount(value: string): number {
  const count = wholeNumber(value, 1, MOST_INSTANCES);
  if (count % 2 === 0) {
    throw new InvalidArgumentError(
      `Give 1, 3, 5 or 7: a majority must stay alive, so ${count} instances survive no more failures than ${count - 1}.`,
    );
  }
  return count;
}

export function electionTimeoutMs(value: string): number {
  return wholeNumber(value, DEFAULT_ELECTION_TIMEOUT_MS, LONGEST_ELECTION_TIMEOUT_MS);
}

export function replaceAfterSeconds(value: string): number {
  return wholeNumber(value, SHORTEST_REPLACE_AFTER_SECONDS, LONGEST_REPLACE_AFTER_SECONDS);
}

/** Time between two compactions of etcd: up to a day. */
export function compactSeconds(value: string): number {
  return wholeNumber(value, 1, 86_400);
}

export function serveThreads(value: string): number {
  return wholeNumber(value, 1, MOST_SERVE_THREADS);
}

/** Size of the log to keep, MiB. */
export function keptLogMib(value: string): number {
  return wholeNumber(value, 1, MOST_LOG_MIB);
}

export function tablesWaitSeconds(value: string): number {
  return wholeNumber(value, 1, LONGEST_TABLES_WAIT_SECONDS);
}

/** Large tables are written this often anyway. */
const LONGEST_TABLES_WAIT_SECONDS = 1_800;

/** Bytes per unit of a rate. A letter alone is binary, as in curl and rsync. */
const RATE_UNITS: ReadonlyMap<string, number> = new Map(
  ['k', 'm', 'g'].flatMap((prefix, index): [string, number][] => [
    [prefix, KIB ** (index + 1)],
    [`${prefix}ib`, KIB ** (index + 1)],
    [`${prefix}b`, 1_000 ** (index + 1)],
    [`${prefix}bit`, 1_000 ** (index + 1) / 8],
  ]),
);

/**
 * Parses a rate such as `500`, `10M`, `1.5 MiB/s` or `80Mbit`. A number alone means KiB per second.
 * @returns whole KiB per second, because the result is passed on and parsed again; 0 for no limit
 */
export function kibPerSecond(value: string): number {
  const text = /^\d+$/.test(value) ? `${value}K` : value.trim().replace(/bps$/, 'bit');
  const [, amount, unit = ''] = /^(\d+(?:\.\d+)?)\s?([a-z]+?)(?:\/s|ps)?$/i.exec(text) ?? [];
  const unitBytes = RATE_UNITS.get(unit.toLowerCase());
  if (unitBytes === undefined) throw new InvalidArgumentError(RATE_ADVICE);
  if (unit.endsWith('b')) {
    const start = `${amount}${unit[0].toUpperCase()}`;
    throw new InvalidArgumentError(
      `${unit} can mean bytes or bits. Write ${start} for bytes, or ${start}bit for bits.`,
    );
  }
  const bytes = Number(amount) * unitBytes;
  if (bytes === 0) return 0;
  const kib = Math.round(bytes / KIB);
  if (bytes < LEAST_RATE_BYTES || !Number.isSafeInteger(kib)) throw new InvalidArgumentError(RATE_ADVICE);
  return kib;
}

export const UNREACHABLE_HOST =
  'Others cannot connect to this address. Give the address of a network interface, and repeat the option for more.';

/** Collects the values of a repeatable option, without duplicates. 0.0.0.0 and :: stand for all addresses of the machine. */
export function listeningAddresses(value: string, previous: readonly string[] | undefined): readonly string[] {
  return isWildcard(value) ? [...(previous ?? []), value] : hostAddresses(value, previous);
}

/** Collects the values of a repeatable option, without duplicates. */
export function hostAddresses(value: string, previous: readonly string[] | undefined): readonly string[] {
  if (isIP(value) === 0) throw new InvalidArgumentError('Give an IP address, such as 127.0.0.1 or ::1.');
  if (isWildcard(value) || isMulticast(value)) throw new InvalidArgumentError(UNREACHABLE_HOST);
  return previous?.includes(value) ? previous : [...(previous ?? []), value];
}

/** Collects addresses such as `udp://0.0.0.0:80` and `[::1]`. Without a protocol, the value stands for both. */
export function listenAddresses(
  value: string,
  previous: readonly ListenAddress[] | undefined,
): readonly ListenAddress[] {
  const [, scheme, address] = /^(?:(udp|tcp|http):\/\/)?(.*)$/s.exec(value)!;
  const [, bracketed, plain, digits] = /^(?:\[(.*)\]|([^:]*))(?::(\d+))?$/.exec(address) ?? [];
  const ip = parseIp(bracketed ?? plain ?? address);
  const number = digits === undefined ? DEFAULT_CLIENT_PORT : Number(digits);
  if (ip === undefined || isMulticast(formatIp(ip)!) || number < 1 || number > 65_535) {
    throw new InvalidArgumentError(
      'Give an IP address and a port, such as 0.0.0.0:80, udp://192.0.2.1:1337 or tcp://[::]:8080.',
    );
  }
  const protocols = (['udp', 'tcp'] as const).filter((each) => !scheme || (scheme === 'udp') === (each === 'udp'));
  return [...(previous ?? []), ...protocols.map((protocol) => ({ protocol, host: formatIp(ip)!, port: number }))];
}

/** The paths of an instance's API, pages, metrics and health checks, except `/` and the files in it. */
export const OWN_PATH =
  /^\/(?:api|assets|contents|settings|users|metrics|healthz|readyz)(?:\/|$)|^\/(?:published|sign-in|torrents(?:\/feed\.xml|\/changes\.json)?)\/?$/;

/** Returns the path with a slash at its start. */
export function statsPath(value: string): string {
  const path = `/${value.replace(/^\/+/, '')}`;
  if (!/^(?:\/[\w~+=@-][\w.~+=@-]*)+$/.test(path)) {
    throw new InvalidArgumentError('Give a path of letters, digits and dashes, such as /my-stats.');
  }
  if (parseTrackerTarget(path) || OWN_PATH.test(path)) {
    throw new InvalidArgumentError('The tracker uses this path for something else. Choose another.');
  }
  return path;
}

/** Returns the URL in the form that a header needs. */
export function webAddress(value: string): string {
  const url = URL.parse(value);
  if (url === null || !/^https?:$/.test(url.protocol)) {
    throw new InvalidArgumentError('Give a URL such as https://example.org/.');
  }
  return url.href;
}

/** Collects at most one address of each family. */
export function publicAddresses(value: string, previous: readonly string[] | undefined): readonly string[] {
  const all = hostAddresses(value, previous);
  if (isLoopback(value)) throw new InvalidArgumentError('Give an address that other machines can reach.');
  if (new Set(all.map(isIP)).size < all.length) throw new InvalidArgumentError('Give only one for each IP version.');
  return all;
}

/** Collects the values of a repeatable option: addresses, and networks in CIDR notation. */
export function networks(value: string, previous: readonly string[] | undefined): readonly string[] {
  if (!isNetwork(value)) {
    throw new InvalidArgumentError('Give an IP address or a network, such as 192.0.2.1 or 2001:db8::/32.');
  }
  return [...(previous ?? []), value];
}

/** Every instance stores the viewers of all others. */
const MAX_VIEWERS = 1_000;

/** Like `networks`, but also takes the word for the default viewers. */
export function viewers(value: string, previous: readonly string[] = []): readonly string[] {
  if (previous.length >= MAX_VIEWERS) {
    throw new InvalidArgumentError(`Give at most ${MAX_VIEWERS} viewers, or use --viewer-token-file.`);
  }
  return value === LOCAL_VIEWERS ? [...previous, value] : networks(value, previous);
}

/** Collects the values of a repeatable option. */
export function interfaceAddresses(value: string, previous: readonly string[] | undefined): readonly string[] {
  if (isIP(value) === 0) throw new InvalidArgumentError('Give an address of this machine, such as 127.0.0.1.');
  return [...(previous ?? []), value];
}

/** Collects folders as absolute paths, for a repeatable option. */
export function folderList(value: string, previous: readonly [string, ...string[]] | undefined): [string, ...string[]] {
  const folder = resolve(value);
  return previous === undefined ? [folder] : [...previous, folder];
}

/** Checks the name of a machine or of a group of machines, for a repeatable option. */
export function machineNames(value: string, previous: readonly string[] | undefined): string[] {
  if (!/^[\w.-]{1,100}$/.test(value)) {
    throw new InvalidArgumentError('Give a name of letters, digits, dots and hyphens.');
  }
  return [...(previous ?? []), value];
}

/** Parses `ADDR:PORT` of a multicast group. */
export function multicastGroup(value: string): MulticastGroup {
  const [, host = '', digits] = /^([\d.]+):(\d{1,5})$/.exec(value) ?? [];
  const number = Number(digits);
  if (!isMulticast(host) || !(number >= 1 && number <= 65_535)) {
    throw new InvalidArgumentError(`Give ADDR:PORT of an IPv4 multicast group, such as ${formatGroup(DEFAULT_GROUP)}.`);
  }
  return { host, port: number };
}

export function formatGroup({ host, port }: MulticastGroup): string {
  return `${host}:${port}`;
}

/** Parses `HOST:PORT`, with IPv6 addresses in brackets. */
export function trackerAddress(value: string): TrackerAddress {
  const [, inBrackets, plain, digits] = /^(?:\[([^\]]+)\]|([^:[\]/@?#\s]+)):(\d{1,5})$/.exec(value) ?? [];
  const host = inBrackets ?? plain;
  const number = Number(digits);
  if (host === undefined || (inBrackets !== undefined && isIP(inBrackets) !== 6) || number < 1 || number > 65_535) {
    throw new InvalidArgumentError('Give HOST:PORT, such as 127.0.0.1:6969 or [::1]:6969.');
  }
  return { host, port: number };
}

/** Parses `HOST[:PORT]` of a tracker. An IPv6 address needs brackets only if a port follows. */
export function trackerHost(value: string): TrackerAddress {
  const hasNoPort = value.endsWith(']') || (!value.includes(':') && /\D/.test(value));
  try {
    // Node's first test for IPv6 takes a twentieth of a short command's time.
    if (value.split(':').length > 2 && isIP(value) === 6) return { host: value, port: DEFAULT_CLIENT_PORT };
    return trackerAddress(hasNoPort ? `${value}:${DEFAULT_CLIENT_PORT}` : value);
  } catch {
    throw new InvalidArgumentError(
      `Give HOST:PORT, such as 127.0.0.1:6969 or [::1]:6969, or only HOST if the port is ${DEFAULT_CLIENT_PORT}.`,
    );
  }
}

/** Parses `HOST[:PORT]` or `https://HOST[:PORT]` of a tracker's API. */
export function apiAddress(value: string): TrackerAddress {
  if (!value.includes('://')) return trackerHost(value);
  const url = URL.parse(value);
  if (url?.protocol !== 'https:' || url.href !== `${url.origin}/` || url.port === '0') {
    throw new InvalidArgumentError('Give HOST:PORT, or https://HOST:PORT without a path or a login.');
  }
  return { host: withoutBrackets(url.hostname), port: Number(url.port || HTTPS_PORT), isHttps: true };
}

const HTTPS_PORT = 443;

/** Returns the address as `--tracker` takes it. */
export function formatTracker({ host, port, isHttps }: TrackerAddress): string {
  return `${isHttps ? 'https://' : ''}${authority(host, port)}`;
}

/** Collects the addresses of other instances, `HOST[:PORT]`. */
export function memberAddresses(value: string, previous: readonly TrackerAddress[] | undefined): TrackerAddress[] {
  const { host, port: given = FIXED_MEMBER_PORT } = hostAndPort(value);
  return [...(previous ?? []), { host, port: given }];
}

/** Parses `HOST[:PORT]`, with IPv6 addresses in brackets if a port follows. */
export function hostAndPort(value: string): { readonly host: string; readonly port: number | undefined } {
  const bare = /^\[.*\]$/.test(value) ? value.slice(1, -1) : value;
  const alone = isIP(bare) !== 0 || /^[^:[\]/@?#\s]+$/.test(bare);
  const { host, port: given } = alone ? { host: bare, port: undefined } : trackerAddress(value);
  if (isWildcard(host) || isMulticast(host)) {
    throw new InvalidArgumentError('Others cannot connect to this address. Give the address of one machine.');
  }
  return { host, port: given };
}

/** Parses the URL of a site's home page and returns it with a slash at the end. */
export function pagesAddress(value: string): string {
  const url = URL.parse(value);
  if (url === null || !/^https?:$/.test(url.protocol) || url.pathname !== '/' || url.search !== '' || url.hash !== '') {
    throw new InvalidArgumentError('Give the URL of its home page, such as http://127.0.0.1:7070/.');
  }
  return url.href;
}

/** Parses the URLs of etcd's nodes, separated by commas. */
export function etcdUrls(value: string, previous: readonly string[] | undefined): readonly string[] {
  const urls = value.split(',').map((text) => {
    const [, scheme, host, port = String(ETCD_PORT)] =
      /^(https?):\/\/([^/?#@:[\]]+|\[[^\]]+\])(?::(\d{1,5}))?\/?$/.exec(text) ?? [];
    const url = `${scheme}://${host}:${port}`;
    if (host === undefined || !URL.canParse(url)) {
      throw new InvalidArgumentError(
        'Give URLs such as http://192.0.2.1:2379, separated by commas, without a password.',
      );
    }
    return url;
  });
  return [...new Set([...(previous ?? []), ...urls])];
}

/** The port on which etcd serves clients by default. */
const ETCD_PORT = 2_379;

/** Collects the values of a repeatable option: host names as in the address bar of a browser. */
export function hostNames(value: string, previous: readonly string[] | undefined): string[] {
  const url = URL.parse(`http://${value}/`);
  if (url === null || url.port !== '' || url.host !== value.toLowerCase()) {
    throw new InvalidArgumentError('Give a host name without a port, such as tracker.example.org.');
  }
  return [...(previous ?? []), url.host];
}

/** Collects the values of a repeatable option: URLs of message brokers. */
export function brokerUrls(value: string, previous: readonly string[] | undefined): string[] {
  try {
    return [...(previous ?? []), parseBroker(value).url];
  } catch (error) {
    throw new InvalidArgumentError(`${(error as Error).message}.`);
  }
}

export function logLevel(value: string): LogLevel {
  const level = LOG_LEVELS.find((each) => each === value);
  if (level === undefined) throw new InvalidArgumentError(`Give one of ${LOG_LEVELS.join(', ')}.`);
  return level;
}

function wholeNumber(value: string, least: number, most: number): number {
  const number = /^\d{1,16}$/.test(value) ? Number(value) : Number.NaN;
  if (!(number >= least && number <= most)) {
    const range = most === Number.MAX_SAFE_INTEGER ? `of at least ${least}` : `from ${least} to ${most}`;
    throw new InvalidArgumentError(`Give a whole number ${range}.`);
  }
  return number;
}

/** Port of the pages and the API of `peer`. */
export const DEFAULT_API_PORT = 7070;
