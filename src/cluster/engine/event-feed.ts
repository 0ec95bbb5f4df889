import { Emitter } from '../../runtime/emitter.ts';
import { type ClusterEvent, MAX_EVENTS } from '../cluster-event.ts';

type EventListener = (event: ClusterEvent) => void;

/** The last events of the cluster, for listeners in one thread. */
export class EventFeed {
  /** Oldest first, at most MAX_EVENTS. */
  readonly #events: ClusterEvent[] = [];
  readonly #added = new Emitter<ClusterEvent>();

  add(event: ClusterEvent): void {
    this.#events.push(event);
    if (this.#events.length > MAX_EVENTS) this.#events.shift();
    this.#added.emit(event);
  }

  /** Calls the listener with the last events, then with each new one. Returns a function that removes it. */
  on(listener: EventListener): () => void {
    for (const event of this.#events) listener(event);
    // Wrap the listener, so that one added twice is called twice and removed one at a time.
    return this.#added.on((event) => listener(event));
  }
}
