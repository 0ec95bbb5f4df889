import type { ClusterId, MemberId } from '../consensus/identity.ts';
import { FIRST_LEVEL } from '../consensus/membership.ts';
import { KIND_LEVELS } from '../engine/message-kinds.ts';
import type { MemberTransport, Peer } from '../transport/member-transport.ts';
import { WireReader, WireWriter } from '../transport/wire.ts';

/** What an instance says about feature levels. */
export interface Levels {
  /** The highest level that its program supports. */
  readonly supported: number;
  /** The level of its cluster, as far as it knows. */
  readonly cluster: number;
}

/**
 * Exchanges feature levels with the other instances. The first message on a connection carries them, so they are known before the
 * peer asks for anything else. Release 0.1.0 ignores these messages and sends none: it supports the first level.
 */
export class FeatureLevels {
  readonly #transport: MemberTransport;
  readonly #peers = new WeakMap<Peer, { readonly since: number; levels?: Levels; hasSpoken?: true }>();
  #own: Levels;
  #saidAt = 0;

  constructor(transport: MemberTransport, own: Levels) {
    this.#transport = transport;
    this.#own = own;
  }

  /** The highest level that this program supports. */
  get supported(): number {
    return this.#own.supported;
  }

  connected(peer: Peer, now: number): void {
    this.#peers.set(peer, { since: now });
    this.#tell(peer);
  }

  /** Tells the others a new level of the cluster, and repeats it in case a message was lost. Call it after each step of the core. */
  say(cluster: number, now: number): void {
    if (cluster === this.#own.cluster && now < this.#saidAt + REPEAT_MS) return;
    this.#own = { ...this.#own, cluster };
    this.#saidAt = now;
    for (const peer of this.#transport.peers()) this.#tell(peer);
  }

  /** @throws {MalformedError} */
  heard(from: Peer, body: Uint8Array, now: number): void {
    this.#peers.set(from, { since: now, ...this.#peers.get(from), levels: decodeLevels(body) });
  }

  /** Call it for each message of the consensus. */
  spoke(from: Peer): void {
    const known = this.#peers.get(from);
    if (known) known.hasSpoken = true;
  }

  /** Returns the highest level that the peer's program supports; undefined if it has not said so yet. */
  of(peer: Peer, now: number): number | undefined {
    const known = this.#peers.get(peer);
    if (known?.levels !== undefined) return known.levels.supported;
    return known !== undefined && now > known.since + SILENT_MS ? SILENT_LEVEL : undefined;
  }

  /** Whether the peer belongs to a cluster that uses formats which this program cannot read. */
  isTooNew(peer: Peer): boolean {
    const { levels } = this.#peers.get(peer) ?? {};
    return peer.cluster !== null && levels !== undefined && levels.cluster > this.#own.supported;
  }

  /** Returns the highest level that a connected instance has named for the cluster. */
  namedFor(cluster: ClusterId | null): number {
    const peers = this.#transport.peers().filter((peer) => peer.cluster === cluster);
    return Math.max(FIRST_LEVEL, ...peers.map((peer) => this.#peers.get(peer)?.levels?.cluster ?? FIRST_LEVEL));
  }

  /** The highest supported level of each connected instance, and of this one. */
  all(now: number): ReadonlyMap<MemberId, number> {
    const levels = new Map([[this.#transport.self.member, this.#own.supported]]);
    for (const peer of this.#transport.peers()) {
      const { member } = peer.incarnation;
      const level = this.of(peer, now) ?? SILENT_LEVEL;
      // Two runs of one member may be connected for a moment, each with another program.
      levels.set(member, Math.min(level, levels.get(member) ?? level));
    }
    return levels;
  }

  /** Returns the instances that want to join a cluster, but whose programs are too old for its level. */
  tooOld(cluster: ClusterId, level: number, now: number): Peer[] {
    return this.#transport.peers().filter((peer) => {
      const { levels, hasSpoken } = this.#peers.get(peer) ?? {};
      // A peer that has said nothing at all may only be busy.
      if (levels === undefined && !hasSpoken) return false;
      return (peer.cluster ?? cluster) === cluster && (this.of(peer, now) ?? level) < level;
    });
  }

  #tell({ incarnation }: Peer): void {
    this.#transport.send(incarnation, KIND_LEVELS, encodeLevels(this.#own));
  }
}

/** Encodes levels: supported u16, cluster u16. Later releases may append fields. */
export function encodeLevels({ supported, cluster }: Levels): Uint8Array {
  return new WireWriter(4).u16(supported).u16(cluster).written;
}

/** @throws {MalformedError} */
export function decodeLevels(body: Uint8Array): Levels {
  const reader = new WireReader(body);
  return { supported: reader.u16(), cluster: reader.u16() };
}

const REPEAT_MS = 5_000;
/** An instance that has not named its level after this long runs release 0.1.0. */
const SILENT_MS = 1_000;
const SILENT_LEVEL = 1;
