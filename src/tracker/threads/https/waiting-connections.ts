import { type SilentConnectionLimits, SilentConnections } from '../../../net/tcp/silent-connections.ts';

interface Closable {
  close(): void;
}

/** Clients whose turn it is to send. Closes those that wait too long, and those for which there is no room. */
export class WaitingConnections {
  readonly #patienceMs: number;
  readonly #silent: SilentConnections<Closable>;
  /** Since when each one waits, oldest first. One timer for all is much cheaper than one for each. */
  readonly #since = new Map<Closable, number>();

  constructor(limits: SilentConnectionLimits, patienceMs: number, onCrowdedOut?: () => void) {
    this.#patienceMs = patienceMs;
    this.#silent = new SilentConnections(limits, (client) => {
      client.close();
      onCrowdedOut?.();
    });
  }

  /** The client must `leave` when it is closed. */
  enter(client: Closable, host: string): void {
    this.#since.set(client, performance.now());
    this.#silent.enter(client, host);
  }

  /** Can be called twice. */
  leave(client: Closable): void {
    if (this.#since.delete(client)) this.#silent.leave(client);
  }

  /** Call this several times a second. */
  closeLate(): void {
    const tooOld = performance.now() - this.#patienceMs;
    for (const [client, since] of this.#since) {
      if (since > tooOld) return;
      client.close();
    }
  }
}
