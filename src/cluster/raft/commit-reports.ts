import { COMMIT_RULES, type CommitRule } from '../consensus/commit-rule.ts';
import { FAILURE_CAUSES, type UnsteadyVoter } from '../consensus/voter-record.ts';
import { KIND_COMMIT_RULE } from '../engine/message-kinds.ts';
import type { MemberId } from '../replicated-log.ts';
import type { MemberTransport, Peer } from '../transport/member-transport.ts';
import { MalformedError, WireReader, WireWriter } from '../transport/wire.ts';

/** How an instance commits while it is the master. */
export interface CommitReport {
  readonly rule: CommitRule;
  /** The voters that it does not wait for now. Means nothing unless it is the master. */
  readonly leftOut: readonly MemberId[];
  /** The voters that keep failing. Means nothing unless it is the master. */
  readonly unsteady: readonly UnsteadyVoter[];
}

/**
 * The instances with the commit rule `all` say so, and whom they have left out, so that every instance can show it. The others say
 * nothing.
 */
export class CommitReports {
  readonly #transport: MemberTransport;
  readonly #heard = new WeakMap<Peer, CommitReport>();
  own: CommitReport;
  #saidAt = 0;

  constructor(transport: MemberTransport, rule: CommitRule = 'majority') {
    this.#transport = transport;
    this.own = { rule, leftOut: [], unsteady: [] };
  }

  connected(peer: Peer): void {
    this.#tell(peer);
  }

  /** Sends new lists, or repeats the last ones in case a message was lost. @returns whether a list is new */
  say({ leftOut, unsteady }: Omit<CommitReport, 'rule'>, now: number): boolean {
    const isNew = leftOut !== this.own.leftOut || unsteady !== this.own.unsteady;
    if (!isNew && now < this.#saidAt + REPEAT_MS) return false;
    this.own = { ...this.own, leftOut, unsteady };
    this.#saidAt = now;
    for (const peer of this.#transport.peers()) this.#tell(peer);
    return isNew;
  }

  /** @throws {MalformedError} */
  heard(from: Peer, body: Uint8Array): void {
    this.#heard.set(from, decodeCommitReport(body));
  }

  of(peer: Peer): CommitReport {
    return this.#heard.get(peer) ?? BY_MAJORITY;
  }

  #tell({ incarnation }: Peer): void {
    if (this.own.rule !== 'majority') this.#transport.send(incarnation, KIND_COMMIT_RULE, encodeCommitReport(this.own));
  }
}

/**
 * Rule u8, count u8, then the UUIDs of the voters that are left out. Count u8, then UUID, cause u8 and holdMs u32
 * of each unsteady voter. Later releases may append fields.
 */
export function encodeCommitReport({ rule, leftOut, unsteady }: CommitReport): Uint8Array {
  const writer = new WireWriter(3 + leftOut.length * UUID_BYTES + unsteady.length * UNSTEADY_BYTES);
  writer.u8(COMMIT_RULES.indexOf(rule)).u8(leftOut.length);
  for (const id of leftOut) writer.uuid(id);
  writer.u8(unsteady.length);
  for (const { id, cause, holdMs } of unsteady) writer.uuid(id).u8(FAILURE_CAUSES.indexOf(cause)).u32(holdMs);
  return writer.written;
}

/** @throws {MalformedError} */
export function decodeCommitReport(body: Uint8Array): CommitReport {
  const reader = new WireReader(body);
  const rule = COMMIT_RULES[reader.u8()];
  if (rule === undefined) throw new MalformedError('unknown commit rule');
  const leftOut = Array.from({ length: reader.u8() }, () => reader.uuid());
  const unsteady = Array.from({ length: reader.u8() }, () => readUnsteady(reader));
  return { rule, leftOut, unsteady };
}

function readUnsteady(reader: WireReader): UnsteadyVoter {
  const id = reader.uuid();
  const cause = FAILURE_CAUSES[reader.u8()];
  if (cause === undefined) throw new MalformedError('unknown cause of a failure');
  return { id, cause, holdMs: reader.u32() };
}

const BY_MAJORITY: CommitReport = { rule: 'majority', leftOut: [], unsteady: [] };
const REPEAT_MS = 1_000;
const UUID_BYTES = 16;
const UNSTEADY_BYTES = UUID_BYTES + 5;
