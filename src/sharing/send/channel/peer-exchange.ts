import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { FIRST_NEIGHBOURS, NeighbourGraph, WANTED_NEIGHBOURS } from '../../../peer/swarm/neighbours/neighbour-graph.ts';
import type { Report } from '../offer-messages.ts';
import type { Channel } from './channel.ts';

/** A recipient that is admitted and has the torrent. */
export interface Joined {
  readonly channel: Pick<Channel, 'send'>;
  /** Where its peer listens. */
  readonly endpoint: PeerEndpoint;
  readonly report: Pick<Report, 'state'> | undefined;
}

/**
 * Most recipients meet each other through their connections to the sender. Complete ones have no such connection, so
 * this sends them each other's addresses, once the sender cannot serve everybody quickly.
 */
export class PeerExchange {
  readonly #needsSwarm: () => boolean;
  readonly #graph: NeighbourGraph<Joined>;
  readonly #linked = new Set<Joined>();
  readonly #waiting = new Set<Joined>();

  constructor(needsSwarm: () => boolean, random: () => number) {
    this.#graph = new NeighbourGraph(random);
    this.#needsSwarm = needsSwarm;
  }

  join(recipient: Joined): void {
    this.#waiting.add(recipient);
    this.update();
  }

  leave(recipient: Joined): void {
    this.#waiting.delete(recipient);
    this.#linked.delete(recipient);
    this.#graph.remove(recipient);
  }

  /** Call this when a swarm may have become necessary. */
  update(): void {
    if (this.#waiting.size === 0 || !this.#needsSwarm()) return;
    for (const newcomer of this.#waiting) {
      this.#linked.add(newcomer);
      const others = this.#link(newcomer);
      // The others first, so that the newcomer finds their firewalls open.
      for (const other of others) sendPeers(other, [newcomer], false);
      sendPeers(newcomer, others, true);
    }
    this.#waiting.clear();
  }

  /** Keeps the firewalls open, and replaces the neighbours that have left. */
  repeat(): void {
    for (const recipient of this.#linked) if (!isComplete(recipient)) this.#link(recipient);
    for (const recipient of this.#linked) {
      const others = this.#graph.neighboursOf(recipient).filter((other) => canExchange(recipient, other));
      sendPeers(recipient, others, false);
    }
  }

  /** @returns its new neighbours */
  #link(recipient: Joined): Joined[] {
    const graph = this.#graph;
    const needsMore = (other: Joined) => isComplete(other) && graph.degreeOf(other) < WANTED_NEIGHBOURS;
    const suits = (other: Joined) => canExchange(recipient, other) && (isComplete(recipient) || needsMore(other));
    return graph.link(recipient, this.#linked.values().filter(suits), FIRST_NEIGHBOURS - graph.degreeOf(recipient));
  }
}

function isComplete({ report }: Joined): boolean {
  return report?.state === 'done';
}

function canExchange(one: Joined, other: Joined): boolean {
  return !(isComplete(one) && isComplete(other));
}

function sendPeers({ channel }: Joined, others: readonly Joined[], isNewcomer: boolean): void {
  if (others.length > 0) channel.send({ kind: 'peers', peers: others.map(({ endpoint }) => endpoint), isNewcomer });
}
