// What the members of a file's swarm tell each other. Nothing of it is trusted, and it names no URL.

import { BencodeDictionary, type BencodeInput, type BencodeValue, encode } from '../../bittorrent/bencode.ts';
import { within } from '../../bittorrent/extension-protocol.ts';
import { INFO_HASH_DIGITS } from '../../bittorrent/info-hash.ts';
import { shortened } from '../../peer/discovery/local/neighbour-messages.ts';
import {
  bytesOf,
  encodeMembers,
  fieldsOf,
  idOf,
  type LinkState,
  MAX_NAME_BYTES,
  type MemberMessage,
  membersOf,
  rowsOf,
  type SwarmFormat,
  textOf,
} from '../machines/members/member-messages.ts';

/** A member with another format closes the link. */
const FORMAT = 2;
/** The most entries in `KnownStatuses.best`: the leader, and those that would follow it. */
export const MAX_PASSED_ON = 3;
/** The most entries in `KnownStatuses.refused`. */
export const MAX_REFUSALS_PASSED_ON = 8;

const PHASES = ['waiting', 'fetching', 'copying', 'complete', 'refused'] as const;
/** `fetching` is from the server, and `copying` from neighbours. `refused` waits, because the server has failed this machine. */
export type Phase = (typeof PHASES)[number];

/** What one machine says about its download. */
export interface FetchStatus {
  /** Random, for each download; 16 digits. */
  readonly id: string;
  /** Its host name. */
  readonly name: string;
  /** Rises every second, and with each phase. A status replaces one with a lower beat. */
  readonly beat: number;
  readonly phase: Phase;
  /** How much of the file it has from the server. */
  readonly bytes: number;
  /** Of the torrent that it copies or has. */
  readonly sha1?: string | undefined;
}

export interface KnownStatuses extends LinkState {
  readonly own: FetchStatus;
  /** The best statuses of others that the sender has received. */
  readonly best: readonly FetchStatus[];
  /** The latest machines that the server has refused, so that nobody waits for them. */
  readonly refused?: readonly FetchStatus[] | undefined;
}

export type StatusMessage = MemberMessage<KnownStatuses>;

export const STATUS_FORMAT: SwarmFormat<StatusMessage> = {
  name: 'url',
  encode: ({ state, members }) =>
    encode({
      f: FORMAT,
      s: state && {
        p: state.port,
        a: state.isAlone ? 1 : undefined,
        o: encodeStatus(state.own),
        b: state.best.map(encodeStatus),
        r: state.refused?.length ? state.refused.map(encodeStatus) : undefined,
      },
      n: encodeMembers(members),
    }),
  parse(bytes) {
    const fields = fieldsOf(bytes, FORMAT);
    return fields && { state: stateOf(fields.get('s')), members: membersOf(fields.get('n')) };
  },
};

function encodeStatus({ id, name, beat, phase, bytes, sha1 }: FetchStatus): BencodeInput {
  return {
    i: Buffer.from(id, 'hex'),
    n: shortened(name, MAX_NAME_BYTES),
    t: beat,
    p: PHASES.indexOf(phase),
    b: bytes,
    h: sha1 && Buffer.from(sha1, 'hex'),
  };
}

function stateOf(fields: BencodeValue | undefined): KnownStatuses | undefined {
  if (!(fields instanceof BencodeDictionary)) return undefined;
  const port = within(fields.get('p'), 0, 65_535);
  const own = statusOf(fields.get('o'));
  if (port === undefined || !own) return undefined;
  const statusesAt = (key: string, most: number) =>
    rowsOf(fields.get(key), most)?.flatMap((row) => statusOf(row) ?? []) ?? [];
  const best = statusesAt('b', MAX_PASSED_ON);
  const refused = statusesAt('r', MAX_REFUSALS_PASSED_ON);
  return { port, isAlone: fields.get('a') === 1, beats: true, own, best, refused };
}

function statusOf(fields: BencodeValue | undefined): FetchStatus | undefined {
  if (!(fields instanceof BencodeDictionary)) return undefined;
  const id = idOf(fields.get('i'));
  const name = textOf(fields.get('n'), MAX_NAME_BYTES);
  const beat = within(fields.get('t'), 0, Number.MAX_SAFE_INTEGER);
  const phase = PHASES.at(within(fields.get('p'), 0, PHASES.length) ?? PHASES.length);
  const bytes = within(fields.get('b'), 0, Number.MAX_SAFE_INTEGER);
  const sha1 = bytesOf(fields.get('h'), INFO_HASH_DIGITS / 2)?.toString('hex');
  if (!id || name === undefined || beat === undefined || !phase || bytes === undefined) return undefined;
  const needsTorrent = phase === 'copying' || phase === 'complete';
  return needsTorrent && !sha1 ? undefined : { id, name, beat, phase, bytes, sha1 };
}
