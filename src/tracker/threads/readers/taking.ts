import type { ClientService } from '../../front-ends/client-service.ts';
import { type Passed, type PassedRequests, PROCESSED, type Progress } from './reader-messages.ts';

/**
 * Gives the writer what the readers have passed on, in order, and only as fast as the log commits. Readers are faster than the log, and
 * changes that fit into no batch would be dropped.
 */
export class Taking {
  readonly #service: ClientService;
  readonly #takeRequests: (requests: PassedRequests, progress: Progress) => void;
  /** Oldest first. Each reader limits its part. */
  readonly #waiting: { readonly progress: Progress; readonly passed: Passed }[] = [];

  constructor(service: ClientService, takeRequests: (requests: PassedRequests, progress: Progress) => void) {
    this.#service = service;
    this.#takeRequests = takeRequests;
  }

  add(progress: Progress, passed: Passed): void {
    if (this.#waiting.push({ progress, passed }) === 1) setImmediate(() => this.#takeSome());
  }

  takeAll(): void {
    for (const { progress, passed } of this.#waiting.splice(0)) this.#take(progress, passed);
  }

  #takeSome(): void {
    const { groups } = this.#service;
    let taken = 0;
    for (let work = 0; taken < this.#waiting.length && work < WORK_A_TURN && !groups.isCrowded; taken++) {
      const { progress, passed } = this.#waiting[taken];
      this.#take(progress, passed);
      work += passed.work;
    }
    this.#waiting.splice(0, taken);
    if (this.#waiting.length === 0) return;
    if (groups.isCrowded) setTimeout(() => this.#takeSome(), 1);
    else setImmediate(() => this.#takeSome());
  }

  #take(progress: Progress, { number, stall, touches, requests }: Passed): void {
    const service = this.#service;
    if (stall !== undefined) service.takeStall(stall);
    if (touches !== undefined) service.takeTouches(touches);
    for (const each of requests) this.#takeRequests(each, progress);
    service.finishTaking();
    Atomics.store(progress, PROCESSED, number);
  }
}

/** As many requests as the writer reads from a socket of its own in a turn. */
const WORK_A_TURN = 1_024;
