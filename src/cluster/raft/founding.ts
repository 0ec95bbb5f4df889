import {
  Genesis,
  type GenesisEffect,
  type GenesisEvent,
  type GenesisStored,
  genesisMembership,
  NO_GENESIS,
} from '../consensus/genesis.ts';
import type { ClusterId, MemberId } from '../consensus/identity.ts';
import { NO_MEMBERS } from '../consensus/membership.ts';
import { newClusterId } from '../engine/cluster-uuid.ts';
import { KIND_GENESIS } from '../engine/message-kinds.ts';
import type { MemberTransport, Peer } from '../transport/member-transport.ts';
import type { DiskContent } from './disk-messages.ts';
import { decodeGenesisMessage, encodeGenesisMessage } from './genesis-codec.ts';
import type { RaftDisk } from './raft-disk.ts';
import { formatMembership } from './stored-entry.ts';

/** The state of the founding as stored in `log.db`. */
export interface StoredFounding {
  readonly genesis: GenesisStored;
  /** The cluster that this disk belongs to, founded or joined; null if there is none yet. */
  readonly cluster: ClusterId | null;
}

export interface FoundingOptions {
  readonly disk: RaftDisk;
  readonly transport: MemberTransport;
  readonly expect: number;
  readonly mayFound: boolean;
  readonly now: () => number;
  /** Returns true if this program is known to be new enough for the peer's cluster. */
  readonly mayJoin: (peer: Peer) => boolean;
  /** Called when this instance has become one of the founders of a new cluster. */
  readonly onFounded: () => void;
  /**
   * Called when the disk belongs to a cluster. The cluster's log begins with that membership (as `formatMembership` writes it).
   */
  readonly onCluster: (cluster: ClusterId, membership: string) => void;
  /**
   * Called when the founder whose record this member endorsed is gone. The disk has a new identity, and the instance must be
   * restarted.
   */
  readonly onRenewed: () => void;
}

/**
 * Finds a cluster for this instance: founds one with others, or joins one that exists. Afterwards it still answers the other
 * founders, which may not know yet that the cluster was founded.
 */
export class Founding {
  readonly #options: FoundingOptions;
  readonly #genesis: Genesis;
  #cluster: ClusterId | null;

  constructor(options: FoundingOptions) {
    this.#options = options;
    const { content } = options.disk;
    this.#cluster = ownCluster(content)?.cluster ?? null;
    this.#genesis = new Genesis({
      self: options.transport.self.member,
      stored: readFounding(content).genesis,
      expect: options.expect,
      mayPropose: options.mayFound,
      now: options.now(),
      newCluster: () => newClusterId(),
    });
  }

  /** How many more instances must start before they can found a cluster with this one; 0 if it has or awaits a cluster. */
  get awaited(): number {
    const { transport, expect } = this.#options;
    if (this.#cluster !== null || transport.isWaitingToJoin) return 0;
    const peers = transport.peers();
    if (peers.some(({ cluster }) => cluster !== null)) return 0;
    return Math.max(0, expect - 1 - new Set(peers.map(({ incarnation }) => incarnation.member)).size);
  }

  /** True while this instance has no cluster in sight, and may not propose one. */
  get awaitsCluster(): boolean {
    const { transport, mayFound } = this.#options;
    return !mayFound && this.#cluster === null && transport.peers().every(({ cluster }) => cluster === null);
  }

  /** Continues the search; called every few milliseconds. */
  tick(): void {
    const { transport } = this.#options;
    if (this.#cluster !== null || transport.isSearching) return;
    let seesWrongCluster = false;
    for (const peer of transport.peers()) {
      const { cluster, incarnation } = peer;
      if (cluster === null) this.#step({ type: 'unformed', member: incarnation.member });
      else if (transport.mayJoin?.(cluster) === false) seesWrongCluster = true;
      else if (this.#options.mayJoin(peer)) this.#step({ type: 'cluster', cluster });
      // Found no other cluster in the meantime.
      else return;
    }
    if (!seesWrongCluster) this.#step({ type: 'tick' });
  }

  /** @throws {MalformedError} */
  message(from: MemberId, body: Uint8Array): void {
    const message = decodeGenesisMessage(body);
    // Endorsing a record would found a cluster too. The sender repeats its message.
    if (this.#cluster === null && this.#options.transport.isWaitingToJoin) return;
    if (message.from === from) this.#step({ type: 'message', message });
  }

  #step(event: GenesisEvent): void {
    for (const effect of this.#genesis.step(event, this.#options.now())) this.#perform(effect);
  }

  #perform(effect: GenesisEffect): void {
    const { disk, transport, onFounded, onRenewed } = this.#options;
    switch (effect.type) {
      case 'send':
        transport.send(effect.message.to, KIND_GENESIS, encodeGenesisMessage(effect.message));
        return;
      case 'persist':
        this.#save({ genesis: effect.stored, cluster: null }, undefined, () => this.#step({ type: 'persisted' }));
        return;
      case 'formed':
        onFounded();
        this.#belong(effect.record.cluster, formatMembership(genesisMembership(effect.record)), {
          attempt: effect.record.attempt,
          endorsed: effect.record,
          formed: true,
        });
        return;
      case 'join':
        this.#belong(effect.cluster, formatMembership(NO_MEMBERS), NO_GENESIS);
        return;
      case 'renew':
        void disk.change('renewIdentity').then(onRenewed);
        return;
    }
  }

  #belong(cluster: ClusterId, membership: string, genesis: GenesisStored): void {
    this.#cluster = cluster;
    this.#save({ genesis, cluster }, membership, () => this.#options.onCluster(cluster, membership));
  }

  #save(founding: StoredFounding, membership: string | undefined, then: () => void): void {
    const cluster =
      membership === undefined || founding.cluster === null ? undefined : { uuid: founding.cluster, membership };
    void this.#options.disk.change('saveGenesis', JSON.stringify(founding), cluster).then(then);
  }
}

/** Returns the cluster that a disk belongs to and the membership that its log begins with; null if there is none yet. */
export function ownCluster(content: DiskContent): { cluster: ClusterId; membership: string } | null {
  const { genesis, cluster } = readFounding(content);
  const { membership } = content.base;
  if (cluster !== null) return { cluster, membership };
  const { endorsed, formed } = genesis;
  if (!formed) return null;
  // The instance formed the cluster but stopped before it had recorded that the disk belongs to it. The log has no membership yet,
  // unless it was trimmed since then.
  return { cluster: endorsed!.cluster, membership: membership || formatMembership(genesisMembership(endorsed!)) };
}

function readFounding({ genesis }: DiskContent): StoredFounding {
  return genesis === '' ? { genesis: NO_GENESIS, cluster: null } : (JSON.parse(genesis) as StoredFounding);
}
