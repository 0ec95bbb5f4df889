import type { DownloadStatus } from './download-status.ts';
import type { SpeedMeter } from './exchange/speed-meter.ts';
import { SUPPLIED } from './session/exchange-messages.ts';
import type { PeerSession } from './session/peer-session.ts';

/** A tick in which the other peers send less than this is lean. */
export const LEAN_BYTES = 128 * 1024;
/** Lean ticks in a row after which we are not supplied, if nothing is on its way. */
export const IDLE_TICKS = 2;
/** The same while pieces or connections are on their way. */
export const WAITING_TICKS = 5;

/** What `SupplyReports` needs from the connections of its download. */
export interface SupplyOwner {
  readonly download: DownloadStatus;
  readonly sessions: ReadonlyMap<unknown, PeerSession>;
  /** Of all sources together. */
  readonly downMeter: Pick<SpeedMeter, 'total'>;
  readonly isMeeting: boolean;
}

interface Supply {
  /** From all sources but the seeder, at the last tick. */
  bytes: number;
  leanTicks: number;
}

/**
 * Tells a seeder that hides its pieces (`FirstCopy`) whether other peers supply us. Only the receiver can tell: to the seeder, a busy
 * machine looks like one that reaches nobody. It counts ticks and not time, so that a stall of this machine is no reason to complain.
 */
export class SupplyReports {
  readonly #owner: SupplyOwner;
  #bySeeder: WeakMap<PeerSession, Supply> | undefined;

  constructor(owner: SupplyOwner) {
    this.#owner = owner;
  }

  /** Call this every second. */
  tick(): void {
    const { download, sessions, downMeter } = this.#owner;
    if (download.state !== 'downloading') return;
    for (const session of sessions.values()) {
      if (!session.hidesPieces || session.pieces.bits.isFull || download.manifest?.holdsRequests()) continue;
      this.#bySeeder ??= new WeakMap();
      const before = this.#bySeeder.get(session) ?? { bytes: 0, leanTicks: 0 };
      const bytes = downMeter.total - session.downMeter.total;
      const leanTicks = bytes - before.bytes < LEAN_BYTES ? before.leanTicks + 1 : 0;
      this.#bySeeder.set(session, { bytes, leanTicks });
      const isWaiting = download.picker.activeCount > 0 || this.#owner.isMeeting;
      session.extensions.send(SUPPLIED, Uint8Array.of(Number(leanTicks < (isWaiting ? WAITING_TICKS : IDLE_TICKS))));
    }
  }
}
