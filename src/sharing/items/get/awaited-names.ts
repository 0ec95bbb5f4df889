// An entry can wait for a name that nobody shares yet. The peer repeats `get --follow` for it, also after a restart.

import { KeyedQueue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { PeerError } from '../../base/peer-error.ts';
import type { Entries } from '../../entries/entries.ts';
import type { Entry } from '../../entries/entry.ts';
import type { NameRequest } from '../../entries/entry-record.ts';
import { isUnshared, RETRY_MS } from '../status/completion.ts';
import type { LocalGetOptions } from './start-download.ts';

export type { NameRequest };

const MAX_AWAITED = 100;

interface Getter {
  get(name: string, options: LocalGetOptions): Promise<unknown>;
}

/** `AwaitedNameSchema` describes the fields. */
export interface AwaitedName extends Pick<NameRequest, 'name' | 'folder'> {
  readonly id: string;
  problem: string | null;
}

export class AwaitedNames {
  readonly #peer: Getter;
  readonly #entries: Entries;
  readonly #scope: Scope;
  /** Adding and removing take turns for each entry. */
  readonly #changes = new KeyedQueue<Entry>();
  readonly #waits = new Map<Entry, { readonly view: AwaitedName; readonly scope: Scope }>();

  constructor(peer: Getter, entries: Entries, scope: Scope) {
    this.#scope = scope;
    this.#peer = peer;
    this.#entries = entries;
  }

  get all(): AwaitedName[] {
    return [...this.#waits.values()].map(({ view }) => view);
  }

  /** Continues the waits of earlier runs. */
  restore(): void {
    for (const entry of this.#entries.all) if (entry.saved?.awaited) this.#begin(entry, entry.saved.awaited);
  }

  /** Replaces an earlier request for the same path. @throws {PeerError} TOO_MANY; {@link StoreError} */
  async add(request: NameRequest): Promise<AwaitedName> {
    const entry = this.#entries.at({ folder: request.folder, savedAs: request.name });
    return await this.#changes.run(entry, async () => {
      await this.#stop(entry);
      if (this.#waits.size >= MAX_AWAITED) {
        throw new PeerError('TOO_MANY', `the peer already waits for ${MAX_AWAITED} names; remove some of them`);
      }
      await Promise.all([entry.save({ awaited: request }), this.#entries.audiences.allowHere(entry)]);
      return this.#begin(entry, request);
    });
  }

  /** @throws {StoreError} */
  async remove(id: string): Promise<void> {
    const entry = this.#entries.get(id);
    if (!entry?.saved?.awaited) return;
    await this.#changes.run(entry, async () => {
      await this.#stop(entry);
      await entry.save({ awaited: undefined });
      this.#entries.endIfEmpty(entry);
    });
  }

  #begin(entry: Entry, request: NameRequest): AwaitedName {
    const view = { id: entry.id, name: request.name, folder: request.folder, problem: null };
    const scope = this.#scope.child();
    this.#waits.set(entry, { view, scope });
    scope.logger.debug(`waiting until somebody shares ${request.name}`);
    scope.spawn(async (signal) => {
      while (!(await this.#tryToFollow(entry, view, request, signal))) await scope.sleep(RETRY_MS);
      scope.logger.debug(`${request.name} is shared now`);
      this.#waits.delete(entry);
      void scope.close();
    });
    return view;
  }

  async #tryToFollow(
    entry: Entry,
    view: AwaitedName,
    { name, ...options }: NameRequest,
    signal: AbortSignal,
  ): Promise<boolean> {
    if (!this.#entries.audiences.mayAskByName(entry)) {
      const { isSettled } = this.#entries.audiences.of(entry);
      if (isSettled) view.problem = 'you asked for it in another network; to look for it here, run that command again';
      return false;
    }
    try {
      await this.#peer.get(name, { ...options, follow: true, isRepeated: true, signal });
      await entry.save({ awaited: undefined });
      return true;
    } catch (error) {
      view.problem = isUnshared(error) ? null : (error as Error).message;
      return false;
    }
  }

  async #stop(entry: Entry): Promise<void> {
    await this.#waits.get(entry)?.scope.close();
    this.#waits.delete(entry);
  }
}
