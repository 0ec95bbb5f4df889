// An entry is offered to neighbours only in the networks where the user has added or resumed it. Its record is the one
// owner of these networks. Its contents get them from here, so each new version has those of the one before.

import { isDeepStrictEqual } from 'node:util';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { Audience, NetworkIds } from '../../peer/discovery/network/audience.ts';
import { Emitter } from '../../runtime/emitter.ts';
import type { Entry, EntryParts } from './entry.ts';
import type { EntryRecord } from './entry-record.ts';

type Offering = Pick<EntryRecord, 'networks' | 'isUnlisted'>;

export class EntryAudiences {
  /** Emits after the networks of the machine or of an entry have changed. */
  readonly changes = new Emitter();
  /** While it is true, an entry without networks gets them from `migrations/`, not from its first content. */
  isRestoring = false;
  readonly #parts: EntryParts;

  constructor(parts: EntryParts) {
    this.#parts = parts;
  }

  of(entry: Entry | undefined): Audience {
    return this.#parts.discovery.networks.audience(entry?.saved?.networks ?? []);
  }

  /** A question for a name goes to all networks of the machine, unless the user has named a tracker. */
  mayAskByName(entry: Entry | undefined): boolean {
    return this.#parts.discovery.cluster.isNamed || this.of(entry).isEverywhere;
  }

  /**
   * Adds the networks of a command, with immediate effect.
   * @param isListed true if the user shares it, and so lists its name
   * @throws {StoreError}
   */
  async allow(entry: Entry | undefined, { ids }: Audience, isListed = false): Promise<void> {
    if (!entry || entry.isEmpty) return;
    const { networks = [], isUnlisted } = entry.saved ?? {};
    const isChanged = this.#set(entry, {
      networks: [...networks, ...ids],
      isUnlisted: isListed ? undefined : isUnlisted,
    });
    if (!isChanged) return;
    this.changes.emit();
    await this.#parts.records.write(true);
  }

  /** Like `allow`, with the networks that the machine is in now. */
  allowHere(entry: Entry | undefined): Promise<void> {
    return this.allow(entry, this.#parts.discovery.networks.here());
  }

  /** Call this when a content has joined an entry. @param former the record of the entry that the same item had before */
  joined(entry: Entry, content: PeerContent | undefined, former?: Offering): void {
    const { networks: own, isUnlisted } = entry.saved ?? {};
    const asked = content?.askedVisibility;
    const known = own || former?.networks ? [...(own ?? []), ...(former?.networks ?? [])] : undefined;
    const networks = known ?? this.#firstNetworks(content);
    this.#set(entry, { networks, isUnlisted: isUnlisted || former?.isUnlisted || asked?.isUnlisted || undefined });
  }

  /** Call this when the networks of the machine have changed. */
  renew(entries: readonly Entry[]): void {
    const { records } = this.#parts;
    for (const entry of entries) if (entry.saved?.networks) this.#set(entry, entry.saved);
    this.changes.emit();
    records.write(true).catch(records.warn);
  }

  /** What is sent needs a key, and its delivery has networks of its own. It must not open them for a later share. */
  #firstNetworks(content: PeerContent | undefined): NetworkIds | undefined {
    if (!content || content.sent || this.isRestoring) return undefined;
    return content.askedVisibility.networks ?? this.#parts.discovery.networks.here().ids;
  }

  /** @returns whether the record has changed */
  #set(entry: Entry, { networks, isUnlisted }: Offering): boolean {
    if (!networks) return false;
    const audience = this.#parts.discovery.networks.audience(networks);
    const { saved } = entry;
    const isChanged = !isDeepStrictEqual(saved?.networks, audience.ids) || saved?.isUnlisted !== isUnlisted;
    const record = { ...saved, networks: audience.ids, ...((isUnlisted || saved?.isUnlisted) && { isUnlisted }) };
    if (isChanged) this.#parts.records.set(entry, record);
    // All entries with these networks share one array.
    else if (saved?.networks !== audience.ids) entry.saved = record;
    for (const content of entry.contents) content.setAudience(audience, isUnlisted === true);
    return isChanged;
  }
}
