import { MEMBER_PROBLEMS, type MemberProblem } from '../replicated-log.ts';
import type { MemberTransport, Peer } from '../transport/member-transport.ts';
import { MalformedError, WireReader } from '../transport/wire.ts';
import { KIND_HEALTH } from './message-kinds.ts';

/**
 * Tracks the problems of all living members. Each member reports its own to the others, so that any of them can show all.
 */
export class MemberHealth {
  readonly #transport: MemberTransport;
  readonly #others = new WeakMap<Peer, readonly MemberProblem[]>();
  /** The problems of this instance. */
  own: readonly MemberProblem[] = [];
  #saidAt = Number.NEGATIVE_INFINITY;

  constructor(transport: MemberTransport) {
    this.#transport = transport;
  }

  /** A newly connected instance has not received the report yet. */
  connected(): void {
    this.#saidAt = Number.NEGATIVE_INFINITY;
  }

  /**
   * Sends this instance's problems to the others. Call it in each round of chores.
   * @returns true if the problems have changed
   */
  say(problems: readonly MemberProblem[], now: number): boolean {
    const changed = problems.join() !== this.own.join();
    if (!changed && now < this.#saidAt + REPEAT_MS) return false;
    this.own = problems;
    this.#saidAt = now;
    for (const { incarnation } of this.#transport.peers()) {
      this.#transport.send(incarnation, KIND_HEALTH, encodeProblems(problems));
    }
    return changed;
  }

  /** @returns the problems that the member reports @throws {MalformedError} */
  heard(from: Peer, body: Uint8Array): readonly MemberProblem[] {
    const problems = decodeProblems(body);
    this.#others.set(from, problems);
    return problems;
  }

  of(peer: Peer): readonly MemberProblem[] {
    return this.#others.get(peer) ?? [];
  }
}

/**
 * Encodes problems: version u8, then two bytes with one bit per problem. Later versions may append fields and use more bits.
 */
export function encodeProblems(problems: readonly MemberProblem[]): Uint8Array {
  const bits = problems.reduce((all, problem) => all | (1 << MEMBER_PROBLEMS.indexOf(problem)), 0);
  return Uint8Array.of(VERSION, bits & 0xff, bits >> 8);
}

/** @throws {MalformedError} */
export function decodeProblems(body: Uint8Array): readonly MemberProblem[] {
  const reader = new WireReader(body);
  if (reader.u8() < VERSION) throw new MalformedError(`health report has a version below ${VERSION}`);
  const low = reader.u8();
  const high = reader.u8();
  const bits = low | (high << 8);
  return MEMBER_PROBLEMS.filter((_, bit) => bits & (1 << bit));
}

const VERSION = 1;
/** Repeat the report, in case a full queue has dropped it. */
const REPEAT_MS = 5_000;
