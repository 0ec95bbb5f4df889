import { setTimeout as pause } from 'node:timers/promises';
import type { ClusterStatus } from '../../cluster/replicated-log.ts';
import { Queue } from '../../runtime/queue.ts';
import type {
  CatalogueEntry,
  CatalogueQuery,
  CatalogueState,
  CatalogueSummary,
  CountedEntry,
  DayDownloads,
  DownloadsQuery,
  PublishOutcome,
  StoredTorrent,
  TorrentChange,
} from '../base/catalogue.ts';
import type { CatalogueReader } from '../db-manager/catalogue/catalogue-reader.ts';
import type { ListingClient } from '../db-manager/listing/listing-client.ts';
import type { DbManager } from '../db-manager/tables/db-manager.ts';
import type { ServeClient } from '../threads/serve/serve-client.ts';

interface Parts {
  readonly serve: ServeClient;
  readonly database: DbManager;
  readonly listing: ListingClient;
  status(): ClusterStatus;
}

/** How long `waitForInstances` waits, and how often it looks. */
const WAIT_MS = 15_000;
const POLL_MS = 10;

/**
 * The catalogue, as the main thread sees it. Changes go to the master, and reject with the codes of `ReplicatedLog.propose`, OLD_MEMBERS,
 * OVERLOADED, BLOCKED and CATALOGUE_FULL. This instance answers questions from its own tables, so it needs no master for them.
 */
export class CatalogueClient {
  readonly #parts: Parts;
  /** Several uploads at a time could fill the queue to the master, which also carries announces. */
  readonly #uploads = new Queue();
  #examples: CatalogueSummary['unseededExamples'] = [];

  constructor(parts: Parts) {
    this.#parts = parts;
    parts.serve.onCatalogue = () => this.#nameExamples();
    this.#nameExamples();
  }

  /** `index` changes whenever an answer may change, apart from the counts. */
  get state(): CatalogueState {
    return this.#parts.serve.catalogue;
  }

  /** Until the tables have told the name of an example, its hash stands in for it. */
  get summary(): CatalogueSummary {
    const { published, unseeded } = this.state;
    return { published, unseeded: unseeded.count, unseededExamples: this.#examples };
  }

  /** Resolves once the torrent is durable, and this instance has it. */
  publish(torrent: StoredTorrent, file: Uint8Array): Promise<PublishOutcome> {
    return this.#uploads.run(() => this.#parts.serve.publish(torrent, file));
  }

  retire(sha1: string): Promise<void> {
    return this.#parts.serve.ask({ type: 'change-catalogue', change: { retire: sha1 } });
  }

  setAnnounceUrls(announceUrls: readonly string[]): Promise<void> {
    return this.#parts.serve.ask({ type: 'change-catalogue', change: { announceUrls } });
  }

  /** Waits until every living instance has the catalogue as this one has it now. Returns the names of those that take too long. */
  async waitForInstances(): Promise<string[]> {
    const { index } = this.state;
    for (const until = performance.now() + WAIT_MS; ; await pause(POLL_MS)) {
      const { members, self } = this.#parts.status();
      const behind = members.filter(({ id, alive, appliedIndex }) => id !== self && alive && appliedIndex < index);
      if (behind.length === 0 || performance.now() > until) return behind.map(({ name, address }) => name || address);
    }
  }

  /** Makes later answers include all downloads so far. Otherwise large tables may lack those of some minutes. */
  async updateCounts(): Promise<void> {
    const { database, status } = this.#parts;
    const { commitIndex } = status();
    if (database.appliedIndex < commitIndex) await database.catchUp(commitIndex);
  }

  async list(query: CatalogueQuery): Promise<{ entries: CountedEntry[]; total: number }> {
    const { entries, total } = await this.#read('list', query);
    return { entries: await this.#counted(entries), total };
  }

  /** Also finds a retired torrent. */
  async entry(sha1: string): Promise<CountedEntry | undefined> {
    return (await this.#counted(await this.#read('entries', [sha1]))).at(0);
  }

  part(sha1: string, at: number): Promise<ReturnType<CatalogueReader['part']>> {
    return this.#read('part', sha1, at);
  }

  changes(afterRevision: number, limit: number): Promise<TorrentChange[]> {
    return this.#read('changes', afterRevision, limit);
  }

  downloads(query: DownloadsQuery): Promise<DayDownloads[]> {
    return this.#read('downloads', query);
  }

  /** Returns why a passkey is not valid now; undefined if it is. */
  judgePasskey(passkey: string): Promise<string | undefined> {
    return this.#parts.serve.thread.call('judgePasskey', passkey);
  }

  async #counted(entries: readonly CatalogueEntry[]): Promise<CountedEntry[]> {
    const sha1s = entries.map(({ sha1 }) => sha1);
    const counts = await this.#parts.serve.thread.call('swarmCounts', sha1s);
    return entries.map((entry, at) => ({ ...entry, ...counts[at] }));
  }

  async #read<Question extends keyof CatalogueReader>(
    question: Question,
    ...parameters: Parameters<CatalogueReader[Question]>
  ): Promise<ReturnType<CatalogueReader[Question]>> {
    const { database, listing } = this.#parts;
    const { index } = this.state;
    if (database.appliedIndex < index) await database.catchUp(index);
    return await listing.readCatalogue(question, ...parameters);
  }

  #nameExamples(): void {
    const { sha1s } = this.state.unseeded;
    if (sha1s.join() === this.#examples.map(({ sha1 }) => sha1).join()) return;
    const known = new Map(this.#examples.map(({ sha1, name }) => [sha1, name]));
    const asked = sha1s.map((sha1) => ({ sha1, name: known.get(sha1) ?? sha1 }));
    this.#examples = asked;
    if (sha1s.length === 0) return;
    const named = (entries: CatalogueEntry[]) => {
      if (this.#examples === asked) this.#examples = entries.map(({ sha1, name }) => ({ sha1, name }));
    };
    // The hashes are good enough while the tables cannot be read.
    this.#read('entries', sha1s).then(named, () => {});
  }
}
