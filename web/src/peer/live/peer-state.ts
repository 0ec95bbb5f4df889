// Builds the state of the pages from the events of a peer. Each content has its own signal, so that a component re-renders only
// when the content that it shows changes.

import { batch, type ReadonlySignal, type Signal, signal } from '@preact/signals';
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
/** This many sha1s of earlier versions still lead to their content. */
const MAX_FORMER = 1_000;

export class PeerState {
  /** Undefined until the first snapshot. */
  readonly status = signal<PeerStatus | undefined>(undefined);
  /** Newest first. Changes only when a content is added or removed. */
  readonly contents: Signal<readonly ReadonlySignal<PeerContentView>[]> = signal([]);
  /** In the order of the requests. */
  readonly shares = signal<readonly ShareView[]>([]);
  /** Contents that other machines want to send. */
  readonly offers = signal<readonly OfferView[]>([]);
  readonly transfer = signal<TransferView | undefined>(undefined);
  /** Grows when a list of machines or followers must be loaded again. */
  readonly machineChanges = signal(0);
  /** By `idOf`, in the order in which they were added. */
  readonly #contents = new Map<string, Signal<PeerContentView>>();
  /** By `idOf` and then by sha1. During an update, the peer has two versions of a content. */
  readonly #versions = new Map<string, Map<string, PeerContentView>>();
  /** The IDs of watched and followed contents and of files from URLs, by their present and former sha1s. */
  readonly #ids = new Map<string, string>();

  /** Returns the content with this sha1, or its present version. `contents` says when it appears or goes. */
  content(sha1: string): ReadonlySignal<PeerContentView> | undefined {
    return this.#contents.get(this.#ids.get(sha1) ?? sha1);
  }

  snapshot({ peer, contents, shares, offers, transfer }: PeerSnapshot): void {
    batch(() => {
      this.status.value = peer;
      const known = new Set(contents.map(({ sha1 }) => sha1));
      this.#change(
        contents,
        [...this.#versions.values()].flatMap((versions) => [...versions.keys()]).filter((sha1) => !known.has(sha1)),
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
      const id = this.#ids.get(sha1) ?? sha1;
      this.#versions.get(id)?.delete(sha1);
      touched.add(id);
    };
    for (const content of contents) {
      const id = idOf(content);
      leave(content.sha1);
      this.#versions.set(id, (this.#versions.get(id) ?? new Map()).set(content.sha1, content));
      touched.add(id);
      this.#ids.delete(content.sha1);
      if (content.following || id !== content.sha1) this.#ids.set(content.sha1, id);
    }
    for (const sha1 of removed) leave(sha1);
    for (const [sha1, id] of this.#ids) {
      if (this.#ids.size <= MAX_FORMER) break;
      if (!this.#versions.get(id)?.has(sha1)) this.#ids.delete(sha1);
    }
    const isOther = [...touched].map((id) => this.#show(id)).includes(true);
    if (isOther) this.contents.value = [...this.#contents.values()].reverse();
  }

  /** Returns whether the list has gained or lost a content. */
  #show(id: string): boolean {
    const versions = [...(this.#versions.get(id)?.values() ?? [])];
    const shown = versions.find(({ sha1, following }) => sha1 === following?.sha1) ?? versions.at(-1);
    if (!shown) {
      this.#versions.delete(id);
      return this.#contents.delete(id);
    }
    const known = this.#contents.get(id);
    if (known) known.value = shown;
    else this.#contents.set(id, signal(shown));
    return !known;
  }
}

/** Identifies a row of the list. It stays the same when a new version or a finished file from a URL changes the sha1. */
export function idOf({ sha1, following, web }: PeerContentView): string {
  return following?.id ?? web?.id ?? sha1;
}
