import { hash } from 'node:crypto';
import { join } from 'node:path';
import { KeyedQueue } from '../../runtime/queue.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { Jobs } from '../store/jobs.ts';
import { isUnshared, RETRY_MS } from './completion.ts';
import type { GetOptions } from './peer-control.ts';
import { PeerError } from './peer-error.ts';
import type { LocalGetOptions } from './start-download.ts';

const MAX_AWAITED = 100;

interface Getter {
  get(name: string, options: LocalGetOptions): Promise<unknown>;
}

/** A request to follow a name, with an absolute folder. */
export interface Awaited extends Pick<GetOptions, 'peers' | 'files' | 'sequential' | 'atomic' | 'publisher'> {
  readonly name: string;
  readonly folder: string;
}

/** `AwaitedNameSchema` describes the fields. */
export interface AwaitedName extends Pick<Awaited, 'name' | 'folder'> {
  readonly id: string;
  problem: string | null;
}

/**
 * The names that the peer will follow once somebody shares them, also after a restart. They have no sha1, so they are
 * no contents.
 */
export class AwaitedNames {
  readonly #peer: Getter;
  readonly #jobs: Jobs<Awaited>;
  readonly #scope: Scope;
  /** Adding and removing take turns for each ID. */
  readonly #changes = new KeyedQueue<string>();
  readonly #waits = new Map<string, { readonly view: AwaitedName; readonly scope: Scope }>();

  constructor(peer: Getter, jobs: Jobs<Awaited>, scope: Scope) {
    this.#scope = scope;
    this.#peer = peer;
    this.#jobs = jobs;
  }

  get all(): AwaitedName[] {
    return [...this.#waits.values()].map(({ view }) => view);
  }

  /** Continues the waits of earlier runs. @throws {StoreError} */
  async restore(): Promise<void> {
    for (const [id, request] of await this.#jobs.all()) this.#begin(id, request);
  }

  /** Replaces an earlier request for the same path. @throws {PeerError} TOO_MANY; {@link StoreError} */
  async add(request: Awaited): Promise<AwaitedName> {
    const id = hash('sha1', join(request.folder, request.name));
    return await this.#changes.run(id, async () => {
      await this.#stop(id);
      if (this.#waits.size >= MAX_AWAITED) {
        throw new PeerError('TOO_MANY', `the peer already waits for ${MAX_AWAITED} names; remove some of them`);
      }
      await this.#jobs.save(id, request);
      return this.#begin(id, request);
    });
  }

  /** @throws {StoreError} */
  async remove(id: string): Promise<void> {
    await this.#changes.run(id, async () => {
      await this.#stop(id);
      await this.#jobs.save(id, undefined);
    });
  }

  #begin(id: string, request: Awaited): AwaitedName {
    const view = { id, name: request.name, folder: request.folder, problem: null };
    const scope = this.#scope.child();
    this.#waits.set(id, { view, scope });
    scope.logger.debug(`waiting until somebody shares ${request.name}`);
    scope.spawn(async (signal) => {
      while (!(await this.#tryToFollow(view, request, signal))) await scope.sleep(RETRY_MS);
      scope.logger.debug(`${request.name} is shared now`);
      this.#waits.delete(id);
      void scope.close();
    });
    return view;
  }

  async #tryToFollow(view: AwaitedName, { name, ...options }: Awaited, signal: AbortSignal): Promise<boolean> {
    try {
      await this.#peer.get(name, { ...options, follow: true, isRepeated: true, signal });
      await this.#jobs.save(view.id, undefined);
      return true;
    } catch (error) {
      view.problem = isUnshared(error) ? null : (error as Error).message;
      return false;
    }
  }

  async #stop(id: string): Promise<void> {
    await this.#waits.get(id)?.scope.close();
    this.#waits.delete(id);
  }
}
