import type { ThreadCalls } from '../../runtime/threads/thread-calls.ts';

/**
 * What a peer must still do in its next run, as JSON in the table JOB. The layers above define the states.
 * - `content`: by sha1, what the user wants of a content, and its link while it has no torrent.
 * - `policy`: by a random ID, a watched or followed path.
 * - `update`: by its path, an update that has begun.
 * - `request`: by a hash of the command, the folder that a `get --follow` has led to.
 * - `awaited`: by a hash of its path, a name to follow that nobody has shared yet.
 * - `delivery`: by sha1, the machines that should get a content, and which of them have it.
 * - `url`: by a random ID, a file from a web server, and what is known of it once it is complete.
 */
export type JobKind = 'content' | 'policy' | 'update' | 'request' | 'awaited' | 'delivery' | 'url';

/** The calls of the writing thread. A state is JSON. */
export interface JobCalls {
  jobs(kind: JobKind): [id: string, state: string][];
  /** @param state undefined deletes the job */
  saveJob(kind: JobKind, id: string, state: string | undefined, isDurable: boolean): void;
}

/**
 * The jobs of one kind. Other processes may use the same database, so nothing is cached. Both methods throw
 * `StoreError`.
 */
export class Jobs<State> {
  readonly #thread: ThreadCalls<JobCalls>;
  readonly #kind: JobKind;

  constructor(thread: ThreadCalls<JobCalls>, kind: JobKind) {
    this.#thread = thread;
    this.#kind = kind;
  }

  /** By ID, the oldest first. */
  async all(): Promise<Map<string, State>> {
    const rows = await this.#thread.call('jobs', this.#kind);
    return new Map(rows.map(([id, state]) => [id, JSON.parse(state)]));
  }

  /**
   * @param state undefined deletes the job
   * @param isDurable if false, it survives a crash of the process, but a power cut only after the next durable change
   */
  save(id: string, state: State | undefined, isDurable = true): Promise<void> {
    return this.#thread.call('saveJob', this.#kind, id, JSON.stringify(state), isDurable);
  }
}
