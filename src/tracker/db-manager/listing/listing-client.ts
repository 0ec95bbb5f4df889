import { CodedError } from '../../../runtime/coded-error.ts';
import { type LogSettings, SILENT } from '../../../runtime/logger.ts';
import { ThreadCalls } from '../../../runtime/threads/thread-calls.ts';
import type { ThrownError } from '../../../runtime/threads/thread-messages.ts';
import { workerUrl } from '../../../runtime/threads/worker-url.ts';
import type { CatalogueReader } from '../catalogue/catalogue-reader.ts';
import type { ContentsReader } from '../tables/contents-reader.ts';
import type { IndexQuery } from './contents-index.ts';
import type { ListedPage, QueryTiming } from './index-keeper.ts';
import type { ListingCalls, ListingQuestion, ListingThreadOptions, Reading } from './listing-messages.ts';

/** Contents cannot be searched or sorted (now). `code` says why. */
export class ListingError extends CodedError {
  override readonly name = 'ListingError';
  constructor(code: string, reason: string) {
    super(code, reason);
  }
}

/** Maximum number of waiting queries. Further ones are refused. */
export const MAX_WAITING_QUERIES = 64;
/** The same for the catalogue. Its limit is separate, so that a crowd of visitors does not lock the operator out. */
const MAX_WAITING_VISITS = 1_024;
/** After this long without a query, the thread ends and frees its memory. */
const IDLE_MS = 60_000;

interface Limit {
  waiting: number;
  readonly most: number;
}

/** Searches and sorts the contents on a separate thread, which starts with the first query. */
export class ListingClient {
  readonly #path: string;
  readonly #idleMs: number;
  readonly #logging: LogSettings;
  #thread: ThreadCalls<ListingCalls> | undefined;
  #idle: NodeJS.Timeout | undefined;
  #privateIndex = 0n;
  readonly #queries: Limit = { waiting: 0, most: MAX_WAITING_QUERIES };
  readonly #visits: Limit = { waiting: 0, most: MAX_WAITING_VISITS };
  #closed = false;

  /** @param path the tables. Their writer must have opened them before. */
  constructor(path: string, { idleMs = IDLE_MS, logging = SILENT } = {}) {
    this.#path = path;
    this.#logging = logging;
    this.#idleMs = idleMs;
  }

  /** Whether the thread is running. */
  get isAwake(): boolean {
    return this.#thread !== undefined;
  }

  /** @throws {ListingError} BAD_CURSOR, TOO_MANY_CONTENTS, OVERLOADED, CLOSED or LISTING_FAILED */
  query(query: IndexQuery, timing: QueryTiming = {}): Promise<ListedPage> {
    return this.#use(this.#queries, (thread) => thread.call('query', query, timing));
  }

  /** Reads the tables as they are, without their backlog. @throws {ListingError} */
  async read<Question extends ListingQuestion>(
    question: Question,
    ...parameters: Parameters<ContentsReader[Question]>
  ): Promise<ReturnType<ContentsReader[Question]>> {
    return this.#answerOf(await this.#use(this.#queries, (thread) => thread.call('read', question, parameters)));
  }

  /** Does the same for the catalogue. */
  async readCatalogue<Question extends keyof CatalogueReader>(
    question: Question,
    ...parameters: Parameters<CatalogueReader[Question]>
  ): Promise<ReturnType<CatalogueReader[Question]>> {
    return this.#answerOf(
      await this.#use(this.#visits, (thread) => thread.call('readCatalogue', question, parameters)),
    );
  }

  #answerOf<Answer>({ answer, privateIndex }: Reading): Answer {
    this.#privateIndex = privateIndex;
    return answer as Answer;
  }

  /** Like `TablesProgress.privateIndex`, as of the last `read`. */
  get privateIndex(): bigint {
    return this.#privateIndex;
  }

  async #use<Answer>(limit: Limit, call: (thread: ThreadCalls<ListingCalls>) => Promise<Answer>): Promise<Answer> {
    if (this.#closed) throw new ListingError('CLOSED', 'this instance is stopping');
    this.#thread ??= this.#start();
    const thread = this.#thread;
    if (limit.waiting >= limit.most) {
      throw new ListingError('OVERLOADED', 'too many searches are running; try again in a second');
    }
    clearTimeout(this.#idle);
    limit.waiting++;
    try {
      return await call(thread);
    } finally {
      limit.waiting--;
      clearTimeout(this.#idle);
      if (thread === this.#thread && thread.waiting === 0)
        this.#idle = setTimeout(() => this.#rest(), this.#idleMs).unref();
    }
  }

  /** Can be called twice. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#rest();
  }

  #start(): ThreadCalls<ListingCalls> {
    const thread = new ThreadCalls<ListingCalls>(workerUrl('./listing-thread', import.meta.url), {
      workerData: { path: this.#path, logging: this.#logging } satisfies ListingThreadOptions,
      toError: listingError,
      isBusy: true,
    });
    void thread.failed.then(() => {
      if (this.#thread === thread) this.#thread = undefined;
    });
    return thread;
  }

  async #rest(): Promise<void> {
    clearTimeout(this.#idle);
    const thread = this.#thread;
    this.#thread = undefined;
    await thread?.end(CLOSE_GRACE_MS);
  }
}

function listingError(error: ThrownError | undefined): ListingError {
  if (error === undefined) return new ListingError('CLOSED', 'this instance is stopping');
  const { code, message } = error;
  return code === undefined
    ? new ListingError('LISTING_FAILED', `cannot read the contents: ${message}`)
    : new ListingError(code, message);
}

const CLOSE_GRACE_MS = 2_000;
