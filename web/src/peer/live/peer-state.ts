// Builds the state of the pages from the events of a peer.
//
// The peer lists one status for each sha1, and the pages show one item for each entry. An item keeps its signal from version
// to version, so a component re-renders only when its own item changes. A path has one signal each for what is
// public, what was received privately, and what was sent.

import { batch, computed, type ReadonlySignal, type Signal, signal } from '@preact/signals';
import type {
  OfferView,
  PeerChanges,
  PeerContentView,
  PeerSnapshot,
  PeerStatus,
  ShareView,
  TransferView,
} from '../../../../src/api/peer/peer-schemas.ts';

/** Samples kept for the chart, the same number as in a snapshot. */
export const MAX_SAMPLES = 600;
/** This many former sha1s and IDs still lead to their item. */
const MAX_FORMER = 1_000;
const SENT = ' sent';
const RECEIVED = ' received';

export class PeerState {
  /** Undefined until the first snapshot. */
  readonly status = signal<PeerStatus | undefined>(undefined);
  /** The newest version of each item, for each audience. Newest first. Changes only when one is added or removed. */
  readonly contents: Signal<readonly ReadonlySignal<PeerContentView>[]> = signal([]);
  /** Like `contents`, with one for each path: the public one, or else the received one. */
  readonly items = computed(() => this.contents.value.filter((each) => each === this.content(each.peek().id)));
  /** In the order of the requests. */
  readonly shares = signal<readonly ShareView[]>([]);
  /** Contents that other machines want to send. */
  readonly offers = signal<readonly OfferView[]>([]);
  readonly transfer = signal<TransferView | undefined>(undefined);
  /** Grows when a list of machines or followers must be loaded again. */
  readonly machineChanges = signal(0);
  /** By `keyOf`, in the order in which they were added. */
  readonly #contents = new Map<string, Signal<PeerContentView>>();
  /** By `keyOf` and then by sha1. During an update, the peer has two versions. */
  readonly #versions = new Map<string, Map<string, PeerContentView>>();
  /** `keyOf` by sha1. */
  readonly #keys = new Map<string, string>();
  /** When the status of each sha1 arrived. */
  readonly #receivedMs = new Map<string, number>();
  /** `keyOf` by the other names that the peer accepts: earlier sha1s of a followed path, and earlier IDs. */
  readonly #former = new Map<string, string>();

  /** Returns the item with this ID or sha1. `contents` says when it appears or goes. */
  content(id: string): ReadonlySignal<PeerContentView> | undefined {
    return (
      this.#contents.get(this.#keys.get(id) ?? this.#former.get(id) ?? id) ??
      this.#contents.get(id + RECEIVED) ??
      this.sent(id)
    );
  }

  /** Returns what the user has sent privately under this ID, even if the path was received or is shared too. */
  sent(id: string): ReadonlySignal<PeerContentView> | undefined {
    return this.#contents.get(id + SENT);
  }

  /** Returns all torrents that seed the files of an item, the oldest first. The item's signal says when they change. */
  torrentsOf(item: PeerContentView): PeerContentView[] {
    const all = [...(this.#versions.get(keyOf(item))?.values() ?? [])];
    const areVersions = all.some(({ following, update }) => following || update?.state === 'updating');
    return all.length > 1 && !areVersions ? all.sort(byAge) : [item];
  }

  /** Returns how long a content has been seeding. No event reports that of an idle one. */
  seedingMs({ sha1, state, totals }: PeerContentView): number {
    // The transfer history changes every second, and so renders the caller again.
    const isCounting = state === 'seeding' && this.transfer.value !== undefined;
    const sinceMs = isCounting ? Date.now() - (this.#receivedMs.get(sha1) ?? Date.now()) : 0;
    return (totals?.seedingSeconds ?? 0) * 1_000 + sinceMs;
  }

  snapshot({ peer, contents, shares, offers, transfer }: PeerSnapshot): void {
    batch(() => {
      this.status.value = peer;
      const known = new Set(contents.map(({ sha1 }) => sha1));
      this.#change(
        contents,
        [...this.#keys.keys()].filter((sha1) => !known.has(sha1)),
      );
      this.shares.value = shares;
      this.offers.value = offers;
      this.transfer.value = transfer;
      this.machineChanges.value++;
    });
  }

  changes(changes: PeerChanges): void {
    const { peer, contents = [], removedContents = [], shares = [], removedShares = [], offers, transfer } = changes;
    batch(() => {
      if (peer) this.status.value = peer;
      if (changes.machinesChanged) this.machineChanges.value++;
      if (offers) this.offers.value = offers;
      this.#change(contents, removedContents);
      if (shares.length > 0 || removedShares.length > 0) {
        const byId = new Map(this.shares.value.map((each) => [each.id, each]));
        for (const share of shares) byId.set(share.id, share);
        for (const id of removedShares) byId.delete(id);
        this.shares.value = [...byId.values()];
      }
      if (transfer) {
        const samples = [...(this.transfer.value?.samples ?? []), ...transfer.samples].slice(-MAX_SAMPLES);
        this.transfer.value = { ...transfer, samples };
      }
    });
  }

  #change(contents: readonly PeerContentView[], removed: readonly string[]): void {
    const touched = new Set<string>();
    const leave = (sha1: string) => {
      const key = this.#keys.get(sha1);
      if (key === undefined) return;
      this.#keys.delete(sha1);
      this.#receivedMs.delete(sha1);
      this.#versions.get(key)!.delete(sha1);
      touched.add(key);
    };
    for (const content of contents) {
      const { sha1, following, web } = content;
      const key = keyOf(content);
      const before = this.#keys.get(sha1) ?? key;
      if (before !== key) {
        // A download joins the entry of its path once it knows its name.
        if (this.#versions.get(before)!.get(sha1)!.savedAs === null) this.#former.set(before, key);
        leave(sha1);
      }
      if (following) this.#former.set(sha1, key);
      if (web) this.#former.set(web.id, key);
      this.#keys.set(sha1, key);
      this.#receivedMs.set(sha1, Date.now());
      this.#versions.set(key, (this.#versions.get(key) ?? new Map()).set(sha1, content));
      touched.add(key);
    }
    for (const sha1 of removed) leave(sha1);
    for (const name of this.#former.keys()) {
      if (this.#former.size <= MAX_FORMER) break;
      this.#former.delete(name);
    }
    const isOther = [...touched].map((key) => this.#show(key)).includes(true);
    if (isOther) this.contents.value = [...this.#contents.values()].reverse();
  }

  /** Returns whether the list has gained or lost a content. */
  #show(key: string): boolean {
    const versions = [...(this.#versions.get(key)?.values() ?? [])];
    // After a restart, the peer lists them in another order.
    versions.sort(byAge);
    // An item has finished seeding only when all its torrents have.
    const unfinished = versions.filter(({ hasFinishedSeeding }) => !hasFinishedSeeding);
    const shown =
      versions.find(({ sha1, following }) => sha1 === following?.sha1) ??
      unfinished.findLast(({ isPrivate }) => !isPrivate) ??
      unfinished.at(-1) ??
      versions.at(-1);
    if (!shown) {
      this.#versions.delete(key);
      return this.#contents.delete(key);
    }
    const known = this.#contents.get(key);
    // A copy, because another of its torrents may be the one that has changed.
    if (known) known.value = shown === known.peek() ? { ...shown } : shown;
    else this.#contents.set(key, signal(shown));
    return !known;
  }
}

function byAge(a: PeerContentView, b: PeerContentView): number {
  return (a.added ?? 0) - (b.added ?? 0);
}

function keyOf(content: PeerContentView): string {
  if (content.sentBy === undefined) return content.id;
  return content.id + (content.isShared ? SENT : RECEIVED);
}
