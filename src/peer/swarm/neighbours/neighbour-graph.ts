// Each connection costs both ends a handshake, and a message for most pieces. A few neighbours fill a link as well as
// many. If they are chosen at random, a piece reaches everybody in a few steps, and the crowd holds together when a
// large part of it dies.

/** A newcomer meets this many earlier members. On average, as many later ones meet it. */
export const FIRST_NEIGHBOURS = 3;
/** A download with fewer nearby neighbours looks for more. */
export const WANTED_NEIGHBOURS = 2 * FIRST_NEIGHBOURS;
/**
 * A member with this many is chosen last. Without the margin, only the latest members would have room, and the crowd
 * would form a long chain.
 */
export const ENOUGH_NEIGHBOURS = WANTED_NEIGHBOURS + 2;

/** Chooses neighbours for the members of a crowd. The relation is mutual, as two firewalls need it. Does no I/O. */
export class NeighbourGraph<Member> {
  readonly #random: () => number;
  readonly #neighbours = new Map<Member, Set<Member>>();

  constructor(random: () => number) {
    this.#random = random;
  }

  neighboursOf(member: Member): Member[] {
    return [...(this.#neighbours.get(member) ?? [])];
  }

  degreeOf(member: Member): number {
    return this.#neighbours.get(member)?.size ?? 0;
  }

  /** Gives a member up to `count` further neighbours from `among`, and returns them. */
  link(member: Member, among: Iterable<Member>, count = FIRST_NEIGHBOURS): Member[] {
    const own = this.#entryOf(member);
    const excessOf = (other: Member) => Math.max(0, this.degreeOf(other) + 1 - ENOUGH_NEIGHBOURS);
    const chosen = [...among]
      .filter((other) => other !== member && !own.has(other))
      .map((other) => ({ other, rank: excessOf(other) + this.#random() }))
      .sort((a, b) => a.rank - b.rank)
      .slice(0, Math.max(0, count))
      .map(({ other }) => other);
    for (const other of chosen) {
      own.add(other);
      this.#entryOf(other).add(member);
    }
    return chosen;
  }

  /** The member has left the crowd, so its neighbours have room again. */
  remove(member: Member): void {
    for (const other of this.neighboursOf(member)) this.#neighbours.get(other)?.delete(member);
    this.forget(member);
  }

  /** The member stays with its neighbours, but is never chosen again. */
  forget(member: Member): void {
    this.#neighbours.delete(member);
  }

  #entryOf(member: Member): Set<Member> {
    const entry = this.#neighbours.get(member) ?? new Set();
    this.#neighbours.set(member, entry);
    return entry;
  }
}
