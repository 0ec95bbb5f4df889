import type { AnnouncedContent, AnnounceEvents, Announcing } from '../../discovery/announcement.ts';
import type { Neighbourhood } from '../../discovery/local/neighbourhood.ts';
import type { PeerInfoRequester } from '../../discovery/peer-info-requester.ts';
import type { KeySwarm } from './key-swarm.ts';
import { type SwarmHost, WANTED_NEIGHBOURS } from './members.ts';

/** Where members find each other. Any may be missing. */
export interface MemberSources {
  readonly cluster?: Pick<PeerInfoRequester, 'announce' | 'count' | 'observed'> | undefined;
  readonly neighbours?: Pick<Neighbourhood, 'meet' | 'onUnknown' | 'admit'> | undefined;
}

/** Finds the other members of a key's swarm, in the same ways as the peers of a content. Followers are its leechers. */
export class MemberSearch {
  readonly #announced: AnnouncedContent;
  readonly #events: AnnounceEvents;
  readonly #cluster: MemberSources['cluster'];
  readonly #nearby: Announcing | undefined;
  #inCluster: Announcing | undefined;
  #isFollower: boolean;

  /** Begins with the local network. */
  constructor(swarm: KeySwarm, { peerId, port }: SwarmHost, sources: MemberSources, isFollower: boolean) {
    const { members } = swarm;
    this.#isFollower = isFollower;
    this.#cluster = sources.cluster;
    const progress = () => ({ uploaded: 0, downloaded: 0, left: Number(this.#isFollower) });
    this.#announced = {
      infoHash: members.infoHash,
      peerId,
      port,
      progress,
      // The publisher answers first.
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

  becomeFollower(): void {
    if (this.#isFollower) return;
    this.#isFollower = true;
    this.changed();
  }

  more(): void {
    for (const each of [this.#nearby, this.#inCluster]) each?.morePeers();
  }

  /** Tells everybody again where this member is. */
  changed(): void {
    for (const each of [this.#nearby, this.#inCluster]) each?.changed();
  }

  close(): void {
    for (const each of [this.#nearby, this.#inCluster]) void each?.stop();
  }
}
