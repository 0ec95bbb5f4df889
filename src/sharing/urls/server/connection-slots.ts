// Mirrors allow one address only a few connections. So the downloads of a peer take turns at each server, and use fewer
// connections once it has refused one.

import type { Scope } from '../../../runtime/scope.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';

export const MAX_CONNECTIONS = 4;
/** After this time without a refusal, one more connection is tried. */
export const RECOVERY_MS = 30_000;
const NOTIFY_MS = 250;

export interface SlotRequest {
  /** Its caller should not wait for other downloads, so it may get a slot beyond the limit, one at a time. */
  readonly isUrgent: boolean;
  /** Is called if it must wait, and then whenever other downloads from this server advance. */
  readonly onWait: () => void;
}

export interface Slot {
  /** True if it is beyond the limit. Once the reply has begun, give it back or call `keep`. */
  readonly isSpare: boolean;
  /** Lets the next urgent request have a spare slot. */
  keep(): void;
  /** Call this when bytes arrive. */
  advanced(): void;
  /** Lowers the limit. @returns false if the server has no other connection from this peer, and so has another reason */
  refused(): boolean;
}

interface Waiter extends SlotRequest {
  readonly grant: (isSpare: boolean) => void;
}

interface Server {
  limit: number;
  open: number;
  readonly waiting: Set<Waiter>;
  /** It has the spare slot. */
  spare?: Waiter | undefined;
  limitedAtMs: number;
  notifiedAtMs: number;
}

export class ConnectionSlots {
  /** By the origin that the user typed. */
  readonly #servers = new Map<string, Server>();

  /** Waits for a slot, which lasts until the scope closes. @throws the reason of the scope's signal */
  async take(origin: string, request: SlotRequest, { clock, signal }: Scope): Promise<Slot> {
    signal.throwIfAborted();
    const server = this.#serverAt(origin, clock.now());
    const granted = Promise.withResolvers<boolean>();
    const waiter = { ...request, grant: granted.resolve };
    server.waiting.add(waiter);
    const passOn = () => {
      if (server.spare === waiter) server.spare = undefined;
      admit(server, clock.now());
    };
    signal.addEventListener('abort', () => {
      if (!server.waiting.delete(waiter)) server.open--;
      passOn();
    });
    admit(server, clock.now());
    if (server.waiting.has(waiter)) request.onWait();
    return {
      isSpare: await untilAborted(granted.promise, signal),
      keep: passOn,
      advanced: () => notifyWaiting(server, clock.now()),
      refused: () => lower(server, clock.now()),
    };
  }

  #serverAt(origin: string, nowMs: number): Server {
    for (const [key, { open, limit, limitedAtMs }] of this.#servers) {
      const isLimited = limit < MAX_CONNECTIONS && nowMs - limitedAtMs < RECOVERY_MS;
      if (open === 0 && !isLimited) this.#servers.delete(key);
    }
    const fresh = { limit: MAX_CONNECTIONS, open: 0, waiting: new Set<Waiter>(), limitedAtMs: 0, notifiedAtMs: 0 };
    const server = this.#servers.get(origin) ?? fresh;
    this.#servers.set(origin, server);
    return server;
  }
}

function admit(server: Server, nowMs: number): void {
  if (server.limit < MAX_CONNECTIONS && nowMs - server.limitedAtMs >= RECOVERY_MS) {
    server.limit++;
    server.limitedAtMs = nowMs;
  }
  for (const waiter of server.waiting) {
    const isSpare = server.open >= server.limit;
    if (isSpare && server.spare) return;
    if (isSpare && !waiter.isUrgent) continue;
    if (isSpare) server.spare = waiter;
    server.waiting.delete(waiter);
    server.open++;
    waiter.grant(isSpare);
  }
}

function lower(server: Server, nowMs: number): boolean {
  const others = server.open - 1;
  if (others === 0) return false;
  server.limit = Math.min(server.limit, others);
  server.limitedAtMs = nowMs;
  return true;
}

function notifyWaiting(server: Server, nowMs: number): void {
  if (nowMs - server.notifiedAtMs < NOTIFY_MS) return;
  server.notifiedAtMs = nowMs;
  admit(server, nowMs);
  for (const { onWait } of server.waiting) onWait();
}
