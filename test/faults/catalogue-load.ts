import assert from 'node:assert/strict';
import { hash, randomInt } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { untilAborted } from '../../src/runtime/until-aborted.ts';
import { PART_BYTES } from '../../src/tracker/base/catalogue.ts';
import { madeUpTorrent } from '../harness/made-up-torrent.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { CatalogueApi } from '../publishing/catalogue-api.ts';
import type { Target } from './client-socket.ts';
import { LOAD } from './load-level.ts';

/** The changes repeat in this order. `parts` publishes a file that needs several entries of the log. */
const CHANGES = ['parts', 'small', 'retire', 'small', 'parts', 'retire', 'small'] as const;
const MOST_PARTS = 3;

/** `uncertain`: its last change was not acknowledged. */
type State = 'published' | 'retired' | 'uncertain';

/**
 * An operator who publishes and retires torrents at any instance. No change is repeated, so a fault may leave one half done. A torrent
 * whose change was not acknowledged is never changed again, because that request may still take effect.
 */
export class CatalogueLoad {
  readonly #instances: () => readonly Target[];
  /** By info hash. */
  readonly #states = new Map<string, State>();
  readonly #acknowledged = { parts: 0, small: 0, retire: 0 };
  #begun = 0;
  #failure: unknown;

  /** @param instances also the dead ones */
  constructor(instances: () => readonly Target[]) {
    this.#instances = instances;
  }

  /** Starts the load. Disposing of the result stops it. */
  start(): AsyncDisposable {
    const stopping = new AbortController();
    const ended = this.#run(stopping.signal);
    return {
      [Symbol.asyncDispose]: async () => {
        stopping.abort();
        await ended;
        assert.ifError(this.#failure);
      },
    };
  }

  /** Waits until one more change of each kind is acknowledged. */
  async acknowledges(): Promise<void> {
    const before = { ...this.#acknowledged };
    await waitFor('publications and a retirement', () => {
      assert.ifError(this.#failure);
      return CHANGES.every((change) => this.#acknowledged[change] > before[change]);
    });
  }

  /** Checks that an instance has every acknowledged change, and serves no torrent in part. */
  async verify({ host, port }: Target, instance: string): Promise<void> {
    const api = new CatalogueApi({ url: `http://${host}:${port}`, host, clientPort: port });
    for (const [sha1, state] of this.#states) {
      const file = await api.file(sha1);
      if (file !== undefined) assert.equal(hash('sha1', file.info), sha1, `${instance} serves a damaged file`);
      if (state === 'published') assert.ok(file !== undefined, `${instance} has lost ${sha1}`);
      if (state !== 'retired') continue;
      assert.ok(file === undefined, `${instance} serves ${sha1}, which was retired`);
      assert.notEqual((await api.torrent(sha1)).retiredAt, null, `${instance} lists ${sha1} as published`);
    }
  }

  describe(): string {
    const states = Map.groupBy(this.#states.values(), (state) => state);
    return `torrents: ${Array.from(states, ([state, all]) => `${all.length} ${state}`).join(', ')}`;
  }

  /** Each instance has at most one request. So one that hangs does not stop the load. */
  async #run(stopping: AbortSignal): Promise<void> {
    const underWay = new Map<number, Promise<void>>();
    while (!stopping.aborted) {
      const instances = this.#instances();
      const target = instances[randomInt(instances.length)];
      if (!underWay.has(target.port)) {
        const changing = this.#change(target, stopping).catch((error) => {
          this.#failure ??= error;
        });
        underWay.set(
          target.port,
          changing.finally(() => underWay.delete(target.port)),
        );
      }
      await pause(LOAD.cataloguePauseMs);
    }
    await Promise.all(underWay.values());
  }

  async #change({ host, port }: Target, signal: AbortSignal): Promise<void> {
    const api = new TrackerApi({ host, clientPort: port });
    // A dead instance tells no token.
    if ((await untilAborted(api.token(), signal).catch(() => undefined)) === undefined) return;
    const change = CHANGES[this.#begun++ % CHANGES.length];
    if (change === 'retire') {
      const published = [...this.#states.keys()].filter((sha1) => this.#states.get(sha1) === 'published');
      if (published.length === 0) return;
      const sha1 = published[randomInt(published.length)];
      this.#states.set(sha1, 'uncertain');
      if (!(await isAcknowledged(api, `torrents/${sha1}`, { method: 'DELETE', signal }))) return;
      this.#states.set(sha1, 'retired');
    } else {
      const bytes = change === 'parts' ? randomInt(PART_BYTES, MOST_PARTS * PART_BYTES) : randomInt(20, 2_000);
      const { sha1, file: body } = madeUpTorrent(`release-${this.#begun}`, bytes);
      const headers = { 'content-type': 'application/x-bittorrent' };
      this.#states.set(sha1, 'uncertain');
      if (!(await isAcknowledged(api, 'torrents', { method: 'POST', headers, body, signal }))) return;
      this.#states.set(sha1, 'published');
    }
    this.#acknowledged[change]++;
  }
}

/** During a fault, a request may get the status 503 or no reply. Any other refusal fails the test. */
async function isAcknowledged(api: TrackerApi, path: string, request: RequestInit): Promise<boolean> {
  const headers = { ...request.headers, connection: 'close' };
  const reply = await api.fetch(`/api/v1/${path}?wait=false`, { ...request, headers }).catch(() => undefined);
  if (reply === undefined) return false;
  const text = await reply.text().catch(String);
  assert.ok(reply.ok || reply.status === 503, `${request.method} ${path} got ${reply.status}: ${text}`);
  return reply.ok;
}
