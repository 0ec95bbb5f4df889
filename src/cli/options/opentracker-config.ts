// Translates the configuration of opentracker into options of `tracker`. Its lines have a key, white space and a value.

import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { InvalidArgumentError } from '@commander-js/extra-typings';
import { authority } from '../../net/address.ts';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { readUserText } from '../../runtime/files/user-text.ts';
import { LINE_END } from '../../runtime/text/lines.ts';
import type { ListenAddress } from '../../tracker/base/listen-address.ts';
import { MOST_SERVE_THREADS } from '../../tracker/threads/thread-count.ts';
import { badConfig, misreadValue } from './configuration-file.ts';
import { listenAddresses } from './option-values.ts';

export interface OpentrackerConfig {
  /** The values of options, by their names without dashes, and the first line that sets each. */
  readonly options: ReadonlyMap<string, { readonly values: readonly string[]; readonly place: string }>;
  /** A message for each line that has no effect. */
  readonly unused: readonly string[];
}

/** Anything much longer is some other file. */
const LONGEST_FILE_BYTES = 1 << 20;

/** @throws {CommandError} BAD_CONFIG */
export function readOpentrackerConfig(path: string): OpentrackerConfig {
  let text: string;
  try {
    ({ text } = readUserText(path, { maxBytes: LONGEST_FILE_BYTES }));
  } catch (cause) {
    throw badConfig(path, fileProblem(cause as Error), cause);
  }
  return parseOpentrackerConfig(text, path);
}

/** @throws {CommandError} BAD_CONFIG, which names the line */
export function parseOpentrackerConfig(text: string, path: string): OpentrackerConfig {
  const lines = linesOf(text, path);
  // Nothing of the file is quoted, since it may be a secret that was given by mistake.
  if (lines.length > 0 && !lines.some(({ key }) => OPTIONS.has(key) || key === ROOT || reasonFor(key))) {
    throw badConfig(path, 'it has no keys of opentracker, such as listen.tcp_udp; check that it is the right file');
  }
  const root = lines.findLast(({ key }) => key === ROOT)?.value;
  const options = new Map<string, { values: string[]; place: string }>();
  const unused: string[] = [];
  const addresses: ListenAddress[] = [];
  for (const line of lines) {
    const { key, value, place } = line;
    if (key === ROOT) continue;
    const name = OPTIONS.get(key);
    if (name === undefined) {
      const shown = /^[\w.-]{1,64}$/.test(key) ? key : 'this line';
      unused.push(`${place}: ${shown} is not used: ${reasonFor(key) ?? 'it is not a known key; check its spelling'}`);
      continue;
    }
    if (value === '') throw badConfig(place, `${key} has no value; write one after it, or remove the line`);
    const problem = misreadValue(value, false);
    if (problem !== undefined) throw badConfig(place, `${key} ${problem}`);
    // Like opentracker, ignore what follows an address.
    const [word] = value.split(/[\s#]/);
    const earlier = options.get(name) ?? { values: [], place };
    if (name === 'listen') {
      const own = addressesOf(line, word);
      addresses.push(...own);
      earlier.values.push(...own.map(({ protocol, host, port }) => `${protocol}://${authority(host, port)}`));
    } else if (name === 'serve-threads') earlier.values = [String(threadsOf(line, word, earlier.values))];
    else if (name === 'viewer' || name === 'trusted-proxy') earlier.values.push(word);
    else earlier.values = [name.endsWith('-list') ? listPath(value, root, path) : value];
    options.set(name, earlier);
  }
  const both = options.has('allow-list') ? options.get('deny-list') : undefined;
  if (both !== undefined) {
    throw badConfig(both.place, 'there is a white-list too; keep only the list that your opentracker was built for');
  }
  const listen = options.get('listen');
  if (listen !== undefined) options.set('port', { values: [String(mainPort(addresses))], place: listen.place });
  return { options, unused };
}

const ROOT = 'tracker.rootdir';
/** The option for each key. */
const OPTIONS = new Map([
  ['listen.tcp_udp', 'listen'],
  ['listen.tcp', 'listen'],
  ['listen.udp', 'listen'],
  ['listen.udp.workers', 'serve-threads'],
  ['access.whitelist', 'allow-list'],
  ['access.blacklist', 'deny-list'],
  ['access.stats', 'viewer'],
  ['access.stats_path', 'stats-path'],
  ['access.proxy', 'trusted-proxy'],
  ['tracker.redirect_url', 'redirect-url'],
]);
/** Why the other keys of opentracker have no effect, by their beginning. */
const REASONS = [
  ['tracker.user', 'the instance keeps the user who starts it; start it as that user, not as root'],
  ['livesync.', 'instances share their peers by forming a cluster; see docs/operating/cluster.md'],
  ['batchsync.', 'instances share their peers by forming a cluster; see docs/operating/cluster.md'],
  ['access.fifo_', 'change the file of the list instead; it is read again immediately'],
] as const;

function reasonFor(key: string): string | undefined {
  return REASONS.find(([start]) => key.startsWith(start))?.[1];
}

interface Line {
  readonly key: string;
  readonly value: string;
  /** Such as `opentracker.conf, line 17`. */
  readonly place: string;
}

function linesOf(text: string, path: string): Line[] {
  return text.split(LINE_END).flatMap((whole, at) => {
    const line = whole.trim();
    if (line === '' || line.startsWith('#')) return [];
    const [key] = line.split(/\s/, 1);
    return [{ key, value: line.slice(key.length).trim(), place: `${path}, line ${at + 1}` }];
  });
}

function addressesOf({ key, place }: Line, address: string): readonly ListenAddress[] {
  const scheme = key === 'listen.tcp_udp' ? '' : `${key.slice('listen.'.length)}://`;
  try {
    return listenAddresses(scheme + address, undefined);
  } catch (cause) {
    if (!(cause instanceof InvalidArgumentError)) throw cause;
    throw badConfig(place, `${key} needs an IP address, with or without a port, such as 192.0.2.1:6969`, cause);
  }
}

/** opentracker can have another number for each address, and has no further thread for 0. Our threads serve all addresses. */
function threadsOf({ key, place }: Line, workers: string, earlier: readonly string[]): number {
  if (!/^\d+$/.test(workers)) throw badConfig(place, `${key} needs a number, such as 4`);
  return Math.min(Math.max(1, Number(workers), ...earlier.map(Number)), MOST_SERVE_THREADS);
}

/** The client port is opened for both protocols, so prefer one that opentracker had for both. Other programs seldom use UDP ports. */
function mainPort(addresses: readonly ListenAddress[]): number {
  const tcp = addresses.filter(({ protocol }) => protocol === 'tcp');
  const hasUdp = ({ port }: ListenAddress) => addresses.some((each) => each.protocol === 'udp' && each.port === port);
  return (tcp.find(hasUdp) ?? tcp[0] ?? addresses[0]).port;
}

/**
 * Finds a list where opentracker does. Started as root, it makes `tracker.rootdir` its root folder; otherwise it only changes into it.
 * That folder can also be on its command line, and then is usually the one of the configuration.
 */
function listPath(value: string, root: string | undefined, configuration: string): string {
  const inRoot = resolve(join(root ?? dirname(configuration), value));
  const usual = root === undefined || isAbsolute(value) ? resolve(value) : inRoot;
  const candidates = root === undefined ? [usual, inRoot] : [inRoot, usual];
  return candidates.find((path) => existsSync(path)) ?? usual;
}
