// What the members of a key's swarm tell each other. The README of this folder says who sends what.

import { BencodeDictionary, type BencodeValue, encode } from '../../bittorrent/bencode.ts';
import { within } from '../../bittorrent/extension-protocol.ts';
import { formatIp, parseIp } from '../../net/address.ts';
import { MAX_VERSION_NUMBER, VERSION_BYTES } from '../../peer/base/versions/version.ts';
import { shortened } from '../../peer/discovery/local/neighbour-messages.ts';
import { PROTOCOL } from '../base/protocol.ts';
import {
  bytesOf,
  encodeMembers,
  fieldsOf,
  ID_BYTES,
  idOf,
  type LinkState,
  MAX_NAME_BYTES,
  type MemberMessage,
  membersOf,
  rowsOf,
  type SwarmFormat,
  textOf,
} from '../machines/members/member-messages.ts';

export const MAX_REPORTS_IN_MESSAGE = 64;
export const MAX_PROBLEM_BYTES = 300;
/** A longer way to the publisher counts as none. That ends the loops which remain when it leaves. */
export const MAX_HOPS = 24;
/** The most IDs in `MemberState.below`. They take half of a message. */
export const MAX_BELOW = 2_000;

const STATES = ['current', 'updating', 'paused', 'failed', 'left'] as const;
export type MachineState = (typeof STATES)[number];

/** A member's way to the publisher. */
export interface Route {
  /** Random, for each run of the publisher; 16 digits. */
  readonly publisher: string;
  readonly hops: number;
}

export interface MemberState extends LinkState {
  /** The newest version that it knows, encoded. Its signature is not checked yet. */
  readonly version: Uint8Array;
  /** Another version with the same number, if it has seen one. */
  readonly rival?: Uint8Array | undefined;
  readonly route?: Route | undefined;
  /** True if it says that it is the publisher. */
  readonly isPublisher: boolean;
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
  /** The problem in words, if its code is not enough. */
  readonly reason?: string | undefined;
  /** How many members have passed it on. */
  readonly hops: number;
}

export interface SwarmMessage extends MemberMessage<MemberState> {
  readonly reports?: readonly MachineReport[] | undefined;
}

export const VERSIONS_FORMAT: SwarmFormat<SwarmMessage> = {
  name: 'versions',
  encode: encodeSwarmMessage,
  parse: parseSwarmMessage,
};

/** Shortens names and problems to their limits. */
export function encodeSwarmMessage({ state, reports, members }: SwarmMessage): Uint8Array {
  return encode({
    f: PROTOCOL,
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
    n: encodeMembers(members),
    m: reports?.map(({ machine, run, serial, name, host, number, state, problem, reason, hops }) => ({
      m: Buffer.from(machine, 'hex'),
      r: Buffer.from(run, 'hex'),
      i: serial,
      n: shortened(name, MAX_NAME_BYTES),
      a: host === undefined ? undefined : parseIp(host),
      v: number,
      s: STATES.indexOf(state),
      p: problem && shortened(problem, MAX_PROBLEM_BYTES),
      w: reason && shortened(reason, MAX_PROBLEM_BYTES),
      h: hops,
    })),
  });
}

/**
 * Returns undefined for anything but a dictionary with a protocol. A state or report that is not well-formed is left
 * out. The keys `f`, `s` and `s.i` must keep their meaning in every protocol.
 */
export function parseSwarmMessage(bytes: Uint8Array): SwarmMessage | undefined {
  const fields = fieldsOf(bytes);
  const protocol = within(fields?.get('f'), 1, Number.MAX_SAFE_INTEGER);
  if (!fields || protocol === undefined) return undefined;
  if (protocol !== PROTOCOL) {
    const state = fields.get('s');
    return { foreign: { protocol, isPublisher: state instanceof BencodeDictionary && state.get('i') === 1 } };
  }
  return {
    state: stateOf(fields.get('s')),
    reports: rowsOf(fields.get('m'), MAX_REPORTS_IN_MESSAGE)?.flatMap((row) => reportOf(row) ?? []),
    members: membersOf(fields.get('n')),
  };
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
  const reason = textOf(fields.get('w'), MAX_PROBLEM_BYTES);
  return { machine, run, serial, name, host, number, state, problem, ...(reason && { reason }), hops };
}

function idsOf(value: BencodeValue | undefined): string[] | undefined {
  if (!(value instanceof Uint8Array) || value.length > MAX_BELOW * ID_BYTES) return undefined;
  return Buffer.from(value).toString('hex').match(/.{16}/g) ?? undefined;
}
