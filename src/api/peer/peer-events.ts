// Sends the events of a peer: first a `snapshot` of everything, then `changes` with everything that has changed since,
// in a single message. A client that falls behind gets a new snapshot once it has caught up. Nothing is computed while
// no client is connected.

import { type Clock, SYSTEM_CLOCK } from '../../runtime/clock.ts';
import type { Emitter } from '../../runtime/emitter.ts';
import { Scope } from '../../runtime/scope.ts';
import type { LocalPeer, StatusWatch } from '../../sharing/items/local-peer.ts';
import type { Shares } from '../../sharing/items/service/shares.ts';
import type { TransferHistory } from '../../sharing/items/service/transfer-history.ts';
import type { EventStream } from './event-stream.ts';
import { type OfferView, type PeerStatus, PUSH_MS } from './peer-schemas.ts';

/** The state that was last sent, as JSON. */
interface Told {
  readonly peer: string;
  /** By id. */
  readonly shares: ReadonlyMap<number, string>;
  readonly offers: string;
  readonly samples: number;
}

export interface PeerEventSources {
  readonly peer: Pick<LocalPeer, 'contents' | 'watchStatuses'>;
  readonly machineChanges: Emitter;
  readonly shares: Shares;
  readonly history: TransferHistory;
  readonly offers: () => readonly OfferView[];
  readonly status: () => PeerStatus;
}

export class PeerEvents {
  readonly #sources: PeerEventSources;
  readonly #clients = new Set<EventStream>();
  /** Clients that missed changes. */
  readonly #behind = new WeakSet<EventStream>();
  /** The statuses that were last sent, as JSON, by sha1. */
  #contents = new Map<string, string>();
  #watch: StatusWatch | undefined;
  #told: Told | undefined;
  #haveMachinesChanged = false;
  readonly #clock: Clock;
  /** Open while there are clients. */
  #scope: Scope | undefined;

  constructor(sources: PeerEventSources, clock = SYSTEM_CLOCK) {
    this.#clock = clock;
    this.#sources = sources;
  }

  listen(stream: EventStream): void {
    if (!this.#watch) {
      const { peer } = this.#sources;
      this.#scope = Scope.root({ clock: this.#clock });
      this.#scope.every(PUSH_MS, () => this.#push());
      this.#scope.defer(
        this.#sources.machineChanges.on(() => {
          this.#haveMachinesChanged = true;
        }),
      );
      this.#watch = peer.watchStatuses();
      this.#contents = new Map(peer.contents.map((each) => [each.sha1, JSON.stringify(each)]));
    }
    // Update the other clients first, so that all of them have the same state from here on.
    this.#push();
    stream.send('snapshot', this.#snapshot(this.#told ?? this.#now()));
    this.#clients.add(stream);
    stream.onClose(() => this.#forget(stream));
  }

  close(): void {
    this.#clients.clear();
    void this.#scope?.close();
    this.#watch?.end();
    this.#watch = undefined;
    this.#told = undefined;
    this.#contents.clear();
  }

  #forget(stream: EventStream): void {
    this.#clients.delete(stream);
    if (this.#clients.size === 0) this.close();
  }

  #push(): void {
    const now = this.#now();
    const changes = this.#told && this.#changes(this.#told, now);
    this.#told = now;
    let snapshot: string | undefined;
    for (const stream of this.#clients) {
      if (!stream.isReady) {
        if (changes !== undefined) this.#behind.add(stream);
      } else if (this.#behind.delete(stream)) {
        snapshot ??= this.#snapshot(now);
        stream.send('snapshot', snapshot);
      } else if (changes !== undefined) stream.send('changes', changes);
      else stream.stayAlive();
    }
  }

  #now(): Told {
    const { shares, offers, history, status } = this.#sources;
    return {
      peer: JSON.stringify(status()),
      shares: new Map(shares.all.map((each) => [each.id, JSON.stringify(each)])),
      offers: JSON.stringify(offers()),
      samples: history.count,
    };
  }

  #snapshot({ peer, shares, offers }: Told): string {
    const transfer = JSON.stringify(this.#sources.history.view());
    return `{"peer":${peer},"contents":${list(this.#contents.values())},"shares":${list(shares.values())},"offers":${offers},"transfer":${transfer},"machinesChanged":true}`;
  }

  /** Returns the changes as JSON, or undefined if there are none. */
  #changes(before: Told, now: Told): string | undefined {
    const parts: string[] = [];
    const add = (name: string, items: string[]) => {
      if (items.length > 0) parts.push(`"${name}":${list(items)}`);
    };
    if (now.peer !== before.peer) parts.push(`"peer":${now.peer}`);
    const updated: string[] = [];
    const removed: string[] = [];
    for (const [sha1, status] of this.#watch?.take() ?? []) {
      const json = status && JSON.stringify(status);
      if (json === this.#contents.get(sha1)) continue;
      if (json === undefined) {
        this.#contents.delete(sha1);
        removed.push(JSON.stringify(sha1));
      } else {
        this.#contents.set(sha1, json);
        updated.push(json);
      }
    }
    add('contents', updated);
    add('removedContents', removed);
    add('shares', changed(before.shares, now.shares));
    add('removedShares', gone(before.shares, now.shares));
    if (now.offers !== before.offers) parts.push(`"offers":${now.offers}`);
    if (now.samples !== before.samples) {
      parts.push(`"transfer":${JSON.stringify(this.#sources.history.view(before.samples))}`);
    }
    if (this.#haveMachinesChanged) parts.push('"machinesChanged":true');
    this.#haveMachinesChanged = false;
    return parts.length === 0 ? undefined : `{${parts.join(',')}}`;
  }
}

function list(items: Iterable<string>): string {
  return `[${[...items].join(',')}]`;
}

function changed<Key>(before: ReadonlyMap<Key, string>, now: ReadonlyMap<Key, string>): string[] {
  return [...now].filter(([key, json]) => before.get(key) !== json).map(([, json]) => json);
}

function gone<Key>(before: ReadonlyMap<Key, string>, now: ReadonlyMap<Key, string>): string[] {
  return [...before.keys()].filter((key) => !now.has(key)).map((key) => JSON.stringify(key));
}
