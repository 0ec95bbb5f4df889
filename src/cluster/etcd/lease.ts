import { type EtcdClient, WRITING } from './etcd-client.ts';

/**
 * This instance's lease in etcd, kept alive from start to stop. When this instance is the master, the master's key lives as long as the
 * lease, so etcd removes the key of a master that disappears. The lease never decides who may answer clients: see `Mastership`.
 *
 * Instances may have different election timeouts, because the time for which a master may answer is the same for all.
 */
export class Lease {
  readonly #client: EtcdClient;
  readonly #seconds: number;
  readonly #onChange: () => void;
  #id: string | undefined;
  #timer: NodeJS.Timeout | undefined;
  #renewing = false;
  #over = false;

  /**
   * @param electionTimeoutMs the lease outlives any stall of this instance that is shorter
   * @param onChange called when there is another lease, or none
   */
  constructor(client: EtcdClient, electionTimeoutMs: number, onChange: () => void) {
    this.#client = client;
    this.#seconds = leaseSeconds(electionTimeoutMs);
    this.#onChange = onChange;
  }

  /** Undefined while there is none. */
  get id(): string | undefined {
    return this.#id;
  }

  start(): void {
    void this.#renew();
    this.#timer = setInterval(() => void this.#renew(), RENEW_MS);
  }

  /** Ends the lease, and with it the keys that depend on it. */
  async close(): Promise<void> {
    this.#over = true;
    clearInterval(this.#timer);
    const id = this.#id;
    this.#id = undefined;
    // If this fails, the lease expires.
    if (id !== undefined) await this.#client.call('lease/revoke', { ID: id }, RENEW_TIMEOUT_MS).catch(() => {});
  }

  async #renew(): Promise<void> {
    if (this.#renewing || this.#over) return;
    this.#renewing = true;
    try {
      if (this.#id === undefined) this.#set(await this.#grant());
      else {
        const { reply } = await this.#client.call<{ TTL?: string }>(
          'lease/keepalive',
          { ID: this.#id },
          RENEW_TIMEOUT_MS,
        );
        // No time to live means that the lease has expired.
        if (reply.TTL === undefined) this.#set(await this.#grant());
      }
    } catch {
      // The client reports problems, and the next turn tries again.
    } finally {
      this.#renewing = false;
    }
  }

  async #grant(): Promise<string> {
    this.#set(undefined);
    const { reply } = await this.#client.call<{ ID: string }>(
      'lease/grant',
      { TTL: String(this.#seconds) },
      RENEW_TIMEOUT_MS,
      WRITING,
    );
    return reply.ID;
  }

  #set(id: string | undefined): void {
    if (id === this.#id || this.#over) return;
    this.#id = id;
    this.#onChange();
  }
}

/** A stall may begin just before a renewal is due, and the first renewal after it needs time too. */
export function leaseSeconds(electionTimeoutMs: number): number {
  return Math.max(SHORTEST_SECONDS, Math.ceil((RENEW_MS + electionTimeoutMs + RENEW_TIMEOUT_MS) / 1_000));
}

/** The shortest lease that etcd grants with its default settings. */
const SHORTEST_SECONDS = 2;
const RENEW_MS = 500;
const RENEW_TIMEOUT_MS = 500;
