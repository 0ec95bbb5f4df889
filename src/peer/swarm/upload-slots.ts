import type { DownloadStatus } from './download-status.ts';
import { Choker, RECHOKE_MS } from './exchange/choker.ts';
import type { PeerNumber } from './picking/active-piece.ts';
import type { Random } from './picking/availability.ts';
import type { PeerSession } from './session/peer-session.ts';

const UPLOAD_SLOTS = 8;
/** With fewer slots, some of thirty peers in one network are unchoked by hardly anybody at first, and finish last. */
const NEARBY_UPLOAD_SLOTS = 16;

export interface UploadSlotsOptions {
  readonly random: Random;
  /** Default: UPLOAD_SLOTS, or more if many nearby peers are interested. */
  readonly slots?: number | undefined;
  /** True while every interested peer gets a slot. */
  readonly hasRoomForAll: () => boolean;
}

/** Lets a few interested peers request blocks from us at a time. `Choker` chooses them. */
export class UploadSlots {
  readonly #download: DownloadStatus;
  readonly #sessions: ReadonlyMap<PeerNumber, PeerSession>;
  readonly #options: UploadSlotsOptions;
  readonly #choker: Choker<PeerNumber>;
  #assignedMs = Number.NEGATIVE_INFINITY;

  constructor(download: DownloadStatus, sessions: ReadonlyMap<PeerNumber, PeerSession>, options: UploadSlotsOptions) {
    this.#download = download;
    this.#sessions = sessions;
    this.#options = options;
    this.#choker = new Choker(options.random);
  }

  /** Peers that may request blocks and want to. */
  get receivers(): number {
    let receivers = 0;
    for (const { uploads } of this.#sessions.values()) if (uploads.isInterested && !uploads.amChoking) receivers++;
    return receivers;
  }

  get #slots(): number {
    if (this.#options.slots !== undefined) return this.#options.slots;
    let nearby = 0;
    let laptops = 0;
    for (const session of this.#sessions.values()) {
      if (!session.isNearby || !session.uploads.isInterested) continue;
      // A laptop that we choke would turn to other laptops, and those bytes would cross the Wi-Fi channel twice.
      if (session.medium === 'wireless' && !session.extensions.medium.isWirelessHere) laptops++;
      else nearby++;
    }
    return laptops + Math.max(UPLOAD_SLOTS, Math.min(NEARBY_UPLOAD_SLOTS, nearby));
  }

  /** Call this every second. */
  tick(nowMs: number): void {
    if (nowMs - this.#assignedMs >= RECHOKE_MS) this.assign();
  }

  /** Call this if a peer became interested, or is no longer interested. */
  interestChanged(): void {
    let free = this.#options.hasRoomForAll() ? Number.POSITIVE_INFINITY : this.#slots - this.receivers;
    // A peer keeps its slot while it lacks interest, which saves a round trip. Its return may be one too many.
    if (free < 0) this.assign();
    for (const { uploads } of this.#sessions.values()) {
      if (uploads.isInterested && uploads.amChoking && free-- > 0) uploads.setChoking(false);
    }
  }

  /** Chooses again. Call this if a slot became free. */
  assign(): void {
    const now = this.#download.now();
    this.#assignedMs = now;
    if (this.#options.hasRoomForAll()) {
      for (const { uploads } of this.#sessions.values()) uploads.setChoking(!uploads.isInterested);
      return;
    }
    const peers = [...this.#sessions.values()].map(
      ({ number, connectedMs, uploads, requests, downMeter, upMeter }) => ({
        key: number,
        interested: uploads.isInterested,
        downSpeed: requests.isSnubbing ? 0 : downMeter.bytesPerSecond(now),
        upSpeed: upMeter.bytesPerSecond(now),
        connectedMs,
      }),
    );
    const unchoked = this.#choker.decide(now, this.#download.state === 'seeding', peers, this.#slots);
    for (const { number, uploads } of this.#sessions.values()) uploads.setChoking(!unchoked.has(number));
  }
}
