import type { Logger } from '../../runtime/logger.ts';
import type { Jobs } from '../store/jobs.ts';
import type { SavedPolicy } from './following/policy.ts';
import type { FollowedRequest } from './path-parts.ts';

/** What `peer.db` keeps of a watched or followed path. */
export type PolicyJob = SavedPolicy & { readonly isPaused: boolean };

/** Saves the watched and followed paths for the next run. Methods throw `StoreError`. */
export class PolicyJobs {
  /** Lets the same command continue without a search. Nobody may have its sha1 any more, or a stranger its name. */
  readonly requests: Jobs<FollowedRequest>;
  readonly #jobs: Jobs<PolicyJob> | undefined;
  readonly #logger: Logger;
  /** The JSON of each job, by its ID. */
  readonly #written = new Map<string, string>();
  #hasWarned = false;

  /** @param jobs undefined if the peer forgets its contents when it closes */
  constructor(jobs: Jobs<PolicyJob> | undefined, requests: Jobs<FollowedRequest>, logger: Logger) {
    this.#jobs = jobs;
    this.requests = requests;
    this.#logger = logger;
  }

  /** The oldest first. */
  async load(): Promise<PolicyJob[]> {
    const jobs = [...((await this.#jobs?.all())?.values() ?? [])];
    for (const job of jobs) this.#written.set(job.id, JSON.stringify(job));
    return jobs;
  }

  /** @param isDurable if false, an unchanged job is not written again */
  async save(job: PolicyJob, isDurable: boolean): Promise<void> {
    if (!this.#jobs) return;
    const text = JSON.stringify(job);
    if (!isDurable && text === this.#written.get(job.id)) return;
    this.#written.set(job.id, text);
    await this.#jobs.save(job.id, job, isDurable);
    this.#hasWarned = false;
  }

  async delete(id: string): Promise<void> {
    this.#written.delete(id);
    await this.#jobs?.save(id, undefined);
  }

  /** Reports a failed write that nobody waits for. The next run finds the newer state in the contents and on disk. */
  readonly warn = ({ message }: Error): void => {
    if (!this.#hasWarned) this.#logger.warn(`cannot save the state of watched and followed folders: ${message}`);
    this.#hasWarned = true;
  };
}
