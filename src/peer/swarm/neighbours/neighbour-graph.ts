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
/**
 * Beyond this distance in the order of arrival, the chance to be chosen falls with the distance. So a few early members
 * keep room for long, and link the beginning of a large crowd with its end.
 */
const EVEN_DISTANCE = 16;

interface Entry<Member> {
  readonly arrival: number;
  readonly neighbours: Set<Member>;
}

/** Chooses neighbours for the members of a crowd. The relation is mutual, as two firewalls need it. Does no I/O. */
export class NeighbourGraph<Member> {
  readonly #random: () => number;
  readonly #entries = new Map<Member, Entry<Member>>();
  #arrivals = 0;

  constructor(random: () => number) {
    this.#random = random;
  }

  neighboursOf(member: Member): Member[] {
    return [...(this.#entries.get(member)?.neighbours ?? [])];
  }

  degreeOf(member: Member): number {
    return this.#entries.get(member)?.neighbours.size ?? 0;
  }

  /** Gives a member up to `count` further neighbours from `among`, and returns them. */
  link(member: Member, among: Iterable<Member>, count = FIRST_NEIGHBOURS): Member[] {
    const own = this.#entryOf(member);
    const excessOf = (other: Member) => Math.max(0, this.degreeOf(other) + 1 - ENOUGH_NEIGHBOURS);
    const distanceOf = (other: Member) => Math.max(EVEN_DISTANCE, Math.abs(own.arrival - this.#entryOf(other).arrival));
    const chosen = [...among]
      .filter((other) => other !== member && !own.neighbours.has(other))
      .map((other) => ({ other, excess: excessOf(other), lot: distanceOf(other) * this.#random() }))
      .sort((a, b) => a.excess - b.excess || a.lot - b.lot)
      .slice(0, Math.max(0, count))
      .map(({ other }) => other);
    for (const other of chosen) {
      own.neighbours.add(other);
      this.#entryOf(other).neighbours.add(member);
    }
    return chosen;
  }

  /** The member has left the crowd, so its neighbours have room again. */
  remove(member: Member): void {
    for (const other of this.neighboursOf(member)) this.#entries.get(other)?.neighbours.delete(member);
    this.forget(member);
  }

  /** The member is out of our reach, but keeps its place at its neighbours. */
  forget(member: Member): void {
    this.#entries.delete(member);
  }

  #entryOf(member: Member): Entry<Member> {
    const entry = this.#entries.get(member) ?? { arrival: this.#arrivals++, neighbours: new Set<Member>() };
    this.#entries.set(member, entry);
    return entry;
  }
}
