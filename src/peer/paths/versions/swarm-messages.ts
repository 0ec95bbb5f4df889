// What the members of a key's swarm tell each other. After the BitTorrent handshake, each message is a length of 4
// bytes and a bencoded dictionary; a length of 0 only keeps the link alive. Unknown keys are ignored. The README of
// this folder says who sends what.

import {
  BencodeDictionary,
  BencodeError,
  type BencodeValue,
  decodeDictionary,
  encode,
} from '../../../bittorrent/bencode.ts';
import { within } from '../../../bittorrent/extension-protocol.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { formatIp, parseIp, withoutZone } from '../../../net/address.ts';
import { MAX_VERSION_NUMBER, VERSION_BYTES } from '../../base/versions/version.ts';
import { shortened } from '../../discovery/local/neighbour-messages.ts';

/** Changes only if older members would misread a message. They close the link then. */
const FORMAT = 1;
export const MAX_MESSAGE_BYTES = 32 * 1024;
export const MAX_REPORTS_IN_MESSAGE = 64;
export const MAX_NAME_BYTES = 63;
export const MAX_PROBLEM_BYTES = 300;
/** A longer way to the publisher counts as none. That ends the loops which remain when it leaves. */
export const MAX_HOPS = 24;
export const ID_BYTES = 8;
/** Of `MemberState.below`. They take half of a message. */
export const MAX_BELOW = 2_000;
/** Of `SwarmMessage.members`: the neighbours that a newcomer wants, and one to spare. */
export const MAX_INTRODUCED = 4;

const STATES = ['current', 'updating', 'paused', 'failed', 'left'] as const;
export type MachineState = (typeof STATES)[number];

/** A member's way to the publisher. */
export interface Route {
  /** Random, for each run of the publisher; 16 digits. */
  readonly publisher: string;
  readonly hops: number;
}

/** All that a member says about itself. It replaces what the member said before. */
export interface MemberState {
  /** Where it accepts connections. */
  readonly port: number;
  /** The newest version that it knows, encoded. Its signature is not checked yet. */
  readonly version: Uint8Array;
  /** Another version with the same number, if it has seen one. */
  readonly rival?: Uint8Array | undefined;
  readonly route?: Route | undefined;
  /** True if it says that it is the publisher. */
  readonly isPublisher: boolean;
  /** It has no neighbour yet. In its first state, this asks for `members`. Releases up to 0.4.0 never do. */
  readonly isAlone?: boolean | undefined;
  /** Promises a message every few seconds to neighbours that promise the same. Release 0.3.0 never does. */
  readonly beats?: boolean | undefined;
  /**
   * Only for the neighbour at which its route begins: the `run` of each follower that reports through it, and its own.
   */
  readonly below?: readonly string[] | undefined;
}

/** What a follower says about its folder. Members pass it on towards the publisher. */
export interface MachineReport {
  /** The same in each run; 16 digits. */
  readonly machine: string;
  /** Random, for each run; 16 digits. */
  readonly run: string;
  /** Rises with each change in a run. A report can overtake an earlier one that takes another route. */
  readonly serial: number;
  /** Its host name. */
  readonly name: string;
  /** Its address, as the first member on the way sees it. */
  readonly host?: string | undefined;
  /** The version that is whole in its folder; 0 for none. */
  readonly number: number;
  readonly state: MachineState;
  readonly problem?: string | undefined;
  /** How many members have passed it on. */
  readonly hops: number;
  /**
   * True if every member on its way names its `run` in `below`. Those of release 0.3.0 do not, and they drop this
   * field.
   */
  readonly isTracked?: boolean | undefined;
}

export interface SwarmMessage {
  readonly state?: MemberState | undefined;
  readonly reports?: readonly MachineReport[] | undefined;
  /** Other members, which the sender introduces. */
  readonly members?: readonly PeerEndpoint[] | undefined;
}

/** Shortens names and problems to their limits. */
export function encodeSwarmMessage({ state, reports, members }: SwarmMessage): Uint8Array {
  return encode({
    f: FORMAT,
    s: state && {
      p: state.port,
      v: state.version,
      c: state.rival,
      r: state.route && Buffer.from(state.route.publisher, 'hex'),
      h: state.route?.hops,
      i: state.isPublisher ? 1 : undefined,
      a: state.isAlone ? 1 : undefined,
      k: state.beats ? 1 : undefined,
      b: state.below && Buffer.from(state.below.join(''), 'hex'),
    },
    n: members?.map(({ host, port }) => ({ a: parseIp(withoutZone(host)), p: port })),
    m: reports?.map(({ machine, run, serial, name, host, number, state, problem, hops, isTracked }) => ({
      m: Buffer.from(machine, 'hex'),
      r: Buffer.from(run, 'hex'),
      i: serial,
      n: shortened(name, MAX_NAME_BYTES),
      a: host === undefined ? undefined : parseIp(host),
      v: number,
      s: STATES.indexOf(state),
      p: problem && shortened(problem, MAX_PROBLEM_BYTES),
      h: hops,
      t: isTracked ? 1 : undefined,
    })),
  });
}

/**
 * Returns undefined for anything but a dictionary of this format. A state or report that is not well-formed is left
 * out.
 */
export function parseSwarmMessage(bytes: Uint8Array): SwarmMessage | undefined {
  let fields: BencodeDictionary;
  try {
    fields = decodeDictionary(bytes, { maxBytes: MAX_MESSAGE_BYTES, maxDepth: 6 });
  } catch (error) {
    if (error instanceof BencodeError) return undefined;
    throw error;
  }
  if (fields.get('f') !== FORMAT) return undefined;
  return {
    state: stateOf(fields.get('s')),
    reports: rowsOf(fields.get('m'), MAX_REPORTS_IN_MESSAGE)?.flatMap((row) => reportOf(row) ?? []),
    members: rowsOf(fields.get('n'), MAX_INTRODUCED)?.flatMap((row) => endpointOf(row) ?? []),
  };
}

function rowsOf(value: BencodeValue | undefined, most: number): BencodeValue[] | undefined {
  return Array.isArray(value) ? value.slice(0, most) : undefined;
}

function endpointOf(fields: BencodeValue): PeerEndpoint | undefined {
  if (!(fields instanceof BencodeDictionary)) return undefined;
  const address = fields.get('a');
  const host = address instanceof Uint8Array ? formatIp(address) : undefined;
  const port = within(fields.get('p'), 1, 65_535);
  return host === undefined || port === undefined ? undefined : { host, port };
}

function stateOf(fields: BencodeValue | undefined): MemberState | undefined {
  if (!(fields instanceof BencodeDictionary)) return undefined;
  const port = within(fields.get('p'), 0, 65_535);
  const version = bytesOf(fields.get('v'), VERSION_BYTES);
  if (port === undefined || !version) return undefined;
  const publisher = idOf(fields.get('r'));
  const hops = within(fields.get('h'), 0, MAX_HOPS);
  return {
    port,
    version,
    rival: bytesOf(fields.get('c'), VERSION_BYTES),
    route: publisher === undefined || hops === undefined ? undefined : { publisher, hops },
    isPublisher: fields.get('i') === 1,
    isAlone: fields.get('a') === 1,
    beats: fields.get('k') === 1,
    below: idsOf(fields.get('b')),
  };
}

function reportOf(fields: BencodeValue): MachineReport | undefined {
  if (!(fields instanceof BencodeDictionary)) return undefined;
  const machine = idOf(fields.get('m'));
  const run = idOf(fields.get('r'));
  const name = textOf(fields.get('n'), MAX_NAME_BYTES);
  const number = within(fields.get('v'), 0, MAX_VERSION_NUMBER);
  const hops = within(fields.get('h'), 0, MAX_HOPS);
  const state = STATES.at(within(fields.get('s'), 0, STATES.length) ?? STATES.length);
  if (!machine || !run || name === undefined || number === undefined || hops === undefined || !state) return undefined;
  const serial = within(fields.get('i'), 0, Number.MAX_SAFE_INTEGER) ?? 0;
  const address = fields.get('a');
  const host = address instanceof Uint8Array ? formatIp(address) : undefined;
  const problem = textOf(fields.get('p'), MAX_PROBLEM_BYTES) || undefined;
  return { machine, run, serial, name, host, number, state, problem, hops, isTracked: fields.get('t') === 1 };
}

/** Returns a copy, because the link reuses its memory. */
function bytesOf(value: BencodeValue | undefined, length: number): Buffer | undefined {
  return value instanceof Uint8Array && value.length === length ? Buffer.from(value) : undefined;
}

function idOf(value: BencodeValue | undefined): string | undefined {
  return bytesOf(value, ID_BYTES)?.toString('hex');
}

function idsOf(value: BencodeValue | undefined): string[] | undefined {
  if (!(value instanceof Uint8Array) || value.length > MAX_BELOW * ID_BYTES) return undefined;
  return Buffer.from(value).toString('hex').match(/.{16}/g) ?? undefined;
}

function textOf(value: BencodeValue | undefined, maxBytes: number): string | undefined {
  if (!(value instanceof Uint8Array) || value.length > maxBytes) return undefined;
  // Replacement characters could make it longer than its limit.
  return shortened(Buffer.from(value).toString(), maxBytes);
}
