// What the members of a file's swarm tell each other. Nothing of it is trusted, and it names no URL.

import { BencodeDictionary, type BencodeInput, type BencodeValue, encode } from '../../bittorrent/bencode.ts';
import { within } from '../../bittorrent/extension-protocol.ts';
import { INFO_HASH_DIGITS } from '../../bittorrent/info-hash.ts';
import { shortened } from '../discovery/local/neighbour-messages.ts';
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
} from '../discovery/members/member-messages.ts';

/** Changes only if older members would misread a message. They close the link then. */
const FORMAT = 1;
/** Of `ClaimState.best`: the leader, and those that would follow it. */
export const MAX_PASSED_ON = 3;

const PHASES = ['waiting', 'fetching', 'copying', 'complete'] as const;
/** `fetching` is from the server, and `copying` from neighbours. */
export type Phase = (typeof PHASES)[number];

/** What one machine says about its download. */
export interface Claim {
  /** Random, for each download; 16 digits. */
  readonly id: string;
  /** Its host name. */
  readonly name: string;
  /** Rises every second, and with each phase. A claim replaces one with a lower beat. */
  readonly beat: number;
  readonly phase: Phase;
  /** How much of the file it has from the server. */
  readonly bytes: number;
  /** Of the torrent that it copies or has. */
  readonly sha1?: string | undefined;
}

export interface ClaimState extends LinkState {
  readonly own: Claim;
  /** The best claims of others that the sender has heard. */
  readonly best: readonly Claim[];
}

export type ClaimMessage = MemberMessage<ClaimState>;

export const CLAIMS_FORMAT: SwarmFormat<ClaimMessage> = {
  name: 'url',
  encode: ({ state, members }) =>
    encode({
      f: FORMAT,
      s: state && {
        p: state.port,
        a: state.isAlone ? 1 : undefined,
        o: encodeClaim(state.own),
        b: state.best.map(encodeClaim),
      },
      n: encodeMembers(members),
    }),
  parse(bytes) {
    const fields = fieldsOf(bytes, FORMAT);
    return fields && { state: stateOf(fields.get('s')), members: membersOf(fields.get('n')) };
  },
};

function encodeClaim({ id, name, beat, phase, bytes, sha1 }: Claim): BencodeInput {
  return {
    i: Buffer.from(id, 'hex'),
    n: shortened(name, MAX_NAME_BYTES),
    t: beat,
    p: PHASES.indexOf(phase),
    b: bytes,
    h: sha1 && Buffer.from(sha1, 'hex'),
  };
}

function stateOf(fields: BencodeValue | undefined): ClaimState | undefined {
  if (!(fields instanceof BencodeDictionary)) return undefined;
  const port = within(fields.get('p'), 0, 65_535);
  const own = claimOf(fields.get('o'));
  if (port === undefined || !own) return undefined;
  const best = rowsOf(fields.get('b'), MAX_PASSED_ON)?.flatMap((row) => claimOf(row) ?? []) ?? [];
  return { port, isAlone: fields.get('a') === 1, beats: true, own, best };
}

function claimOf(fields: BencodeValue | undefined): Claim | undefined {
  if (!(fields instanceof BencodeDictionary)) return undefined;
  const id = idOf(fields.get('i'));
  const name = textOf(fields.get('n'), MAX_NAME_BYTES);
  const beat = within(fields.get('t'), 0, Number.MAX_SAFE_INTEGER);
  const phase = PHASES.at(within(fields.get('p'), 0, PHASES.length) ?? PHASES.length);
  const bytes = within(fields.get('b'), 0, Number.MAX_SAFE_INTEGER);
  const sha1 = bytesOf(fields.get('h'), INFO_HASH_DIGITS / 2)?.toString('hex');
  if (!id || name === undefined || beat === undefined || !phase || bytes === undefined) return undefined;
  return phase === 'complete' && !sha1 ? undefined : { id, name, beat, phase, bytes, sha1 };
}
