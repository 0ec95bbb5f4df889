import { type EtcdClient, now } from './etcd-client.ts';

// Finds out from the lease of another run whether that run is alive.

/** The time that a lease had left at some moment between `askedAt` and `answeredAt`. */
export interface LeaseReading {
  /** Rounded down. */
  readonly seconds: number;
  readonly askedAt: number;
  readonly answeredAt: number;
}

/** Counts how often a lease has provably been extended. */
export class Renewals {
  /** Without a renewal, the lease ends no later than this. */
  #endsBy = Number.POSITIVE_INFINITY;
  #count = 0;

  /** Returns the number of renewals that all readings so far prove. */
  count({ seconds, askedAt, answeredAt }: LeaseReading): number {
    const endsBy = answeredAt + (seconds + 1) * 1_000;
    // A lease that has expired shows 0 until etcd removes it.
    if (seconds > 0 && askedAt + seconds * 1_000 > this.#endsBy) {
      this.#count++;
      this.#endsBy = endsBy;
    } else this.#endsBy = Math.min(this.#endsBy, endsBy);
    return this.#count;
  }
}

/** Returns undefined if the lease has ended. @throws as `EtcdClient.call` */
export async function readLease(client: EtcdClient, id: string): Promise<LeaseReading | undefined> {
  const { reply, sentAt } = await client.call<{ TTL?: string }>('lease/timetolive', { ID: id });
  const seconds = Number(reply.TTL ?? 0);
  return seconds < 0 ? undefined : { seconds, askedAt: sentAt, answeredAt: now() };
}

export const CHECK_MS = 250;
/** One would not be enough: when etcd elects a leader, it renews all leases. */
export const RENEWALS_OF_LIVING = 3;
/** A shorter wait is not worth a warning. */
export const QUIET_SECONDS = 10;
