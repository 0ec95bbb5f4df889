// What `peer.db` keeps of a delivery, in the row of its entry.

import type { NetworkIds } from '../../../peer/discovery/network/audience.ts';
import type { DeliverySummary } from '../../base/peer-control.ts';
import type { Answer } from '../../entries/entry-record.ts';
import type { StoredPins } from '../address-pins.ts';
import type { DeliveryMode } from '../delivery-mode.ts';
import type { RefusedTargets } from '../one-login.ts';
import type { OwedMachine } from '../recipients.ts';
import type { DeliveredVersion } from './delivered-version.ts';
import type { Latecomers } from './latecomers.ts';

/** A record of a later format is left alone. `migrations/` converts the earlier ones. */
export const RECORD_FORMAT = 2;

/** The term of a stored delivery. It covers a weekly lesson. */
export const LIFETIME_MS = 8 * 24 * 3_600_000;

export type DeliveryEnd = Exclude<DeliverySummary['state'], 'open' | 'held' | 'incomplete'>;

/** It contains no key and no pass. */
export interface DeliveryRecord {
  readonly format: number;
  /** The sha1 of the content. For `follow`, the beginning of the publisher's key. */
  readonly id: string;
  /** Only for `follow`: the watched path. */
  readonly path?: string | undefined;
  readonly to: readonly string[];
  readonly mode: DeliveryMode;
  /** The ID of the entry that the user has named. Missing for `follow`. */
  readonly entryId?: string | undefined;
  /** Without it, the offers carry the content's own version. */
  readonly signed?: DeliveredVersion | undefined;
  /** The sha1s of the earlier tries of its command. Such a delivery is never stored. */
  readonly continues?: readonly string[] | undefined;
  /** True if the machines may have the copy of an earlier class under its name. */
  readonly isLaterClass?: boolean | undefined;
  /** Only for a private path inside a received item. */
  readonly answer?: Answer | undefined;
  /** Where it is offered. A stored record that lacks this gets it from `migrations/`. */
  readonly networks?: NetworkIds | undefined;
  /** Stands for the key for sending and the group. With others, the same targets would mean other machines. */
  readonly circle: string;
  /** When it expires, Unix time in milliseconds; null if it lasts as long as its process or its watch. */
  readonly until: number | null;
  readonly machines: readonly OwedMachine[];
  /** See `pinned-record.ts`. */
  readonly pins?: StoredPins | undefined;
  readonly refused?: RefusedTargets | undefined;
  readonly end?: DeliveryEnd | undefined;
  /** Missing if it awaits nobody but `machines`. */
  readonly latecomers?: Latecomers | undefined;
  /** True once it has been complete or declined. From then on, it is only for `machines` and `latecomers`. */
  readonly hasRested?: boolean | undefined;
  /** The earlier commands that it continues, the latest first. `to` ends with their targets. See `more-targets.ts`. */
  readonly earlier?: readonly DeliveryOrder[] | undefined;
  /** Those of their targets that were already closed to machines that the sender does not know. */
  readonly closed?: readonly string[] | undefined;
}

/** What one command has asked for. */
export type DeliveryOrder = Pick<DeliveryRecord, 'to' | 'mode' | 'signed' | 'entryId' | 'networks'>;

/** Returns the commands of a delivery, the latest first. Each target belongs to one of them. */
export function ordersOf({ to, mode, signed, entryId, networks, earlier = [] }: DeliveryRecord): DeliveryOrder[] {
  const inherited = new Set(earlier.flatMap((order) => order.to));
  return [{ to: to.filter((target) => !inherited.has(target)), mode, signed, entryId, networks }, ...earlier];
}
