import type { AnnouncedContent, AnnounceEvents, Announcing } from '../../../peer/discovery/announcement.ts';
import type { Neighbourhood } from '../../../peer/discovery/local/neighbourhood.ts';
import type { PeerInfoRequester } from '../../../peer/discovery/peer-info-requester.ts';
import type { MemberMessage } from './member-messages.ts';
import { type Members, type SwarmHost, WANTED_NEIGHBOURS } from './members.ts';

/** Where members find each other. Any may be missing. */
export interface MemberSources {
  readonly cluster?: Pick<PeerInfoRequester, 'announce' | 'count' | 'observed' | 'isPromising' | 'isNamed'> | undefined;
  readonly neighbours?: Pick<Neighbourhood, 'meet' | 'onUnknown' | 'admit'> | undefined;
}

/** One member's part in a swarm. */
export interface Searcher {
  readonly members: Pick<Members<MemberMessage>, 'infoHash' | 'count' | 'add' | 'moved'>;
  /** Whether the others search for this member. It then answers them first. */
  readonly isPublisher: boolean;
  /** Whether it is such a member, or is in touch with one. */
  readonly hasPublisher: boolean;
}

/** Finds the other members of a swarm, in the same ways as the peers of a content. */
export class MemberSearch {
  readonly #announced: AnnouncedContent;
  readonly #events: AnnounceEvents;
  readonly #cluster: MemberSources['cluster'];
  readonly #nearby: Announcing | undefined;
  #inCluster: Announcing | undefined;
  #isLeecher: boolean;
  readonly #members: Searcher['members'];
  /** `Audience.reach` at the last `followAudience`. */
  #reach: string | undefined;

  /** Begins with the local network. */
  constructor(swarm: Searcher, { peerId, port, audience }: SwarmHost, sources: MemberSources, isLeecher: boolean) {
    const { members } = swarm;
    this.#members = members;
    this.#reach = audience?.()?.reach;
    this.#isLeecher = isLeecher;
    this.#cluster = sources.cluster;
    const progress = () => ({ uploaded: 0, downloaded: 0, left: Number(this.#isLeecher) });
    this.#announced = {
      infoHash: members.infoHash,
      peerId,
      port,
      progress,
      get audience() {
        return audience?.();
      },
      get sharedAt() {
        return swarm.isPublisher ? 0 : undefined;
      },
    };
    this.#events = {
      peers: (peers) => members.add(peers),
      // A newcomer may be the publisher, or unable to reach us.
      counted: () => {
        if (!swarm.hasPublisher || members.count < WANTED_NEIGHBOURS) this.#inCluster?.changed();
      },
    };
    this.#nearby = sources.neighbours?.meet(this.#announced, this.#events);
  }

  get isInCluster(): boolean {
    return this.#inCluster !== undefined;
  }

  joinCluster(): void {
    this.#inCluster ??= this.#cluster?.announce(this.#announced, this.#events);
  }

  /** A leecher wants something from the swarm. Seeders do not meet each other. */
  setLeecher(isLeecher: boolean): void {
    if (this.#isLeecher === isLeecher) return;
    this.#isLeecher = isLeecher;
    this.changed();
  }

  more(): void {
    for (const each of [this.#nearby, this.#inCluster]) each?.morePeers();
  }

  /** Announces this member again. */
  changed(): void {
    for (const each of [this.#nearby, this.#inCluster]) each?.changed();
  }

  /** Reconnects and announces again if the networks of the swarm's audience have changed. */
  followAudience(): void {
    const reach = this.#announced.audience?.reach;
    if (reach === this.#reach) return;
    this.#reach = reach;
    this.#members.moved();
    this.#nearby?.widened?.();
    this.#inCluster?.changed();
  }

  close(): void {
    for (const each of [this.#nearby, this.#inCluster]) void each?.stop();
  }
}
