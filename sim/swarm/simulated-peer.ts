import type { TorrentInfo } from '../../src/bittorrent/metainfo.ts';
import type { Bitfield } from '../../src/peer/base/bitfield.ts';
import { Connections } from '../../src/peer/swarm/connections.ts';
import { PIECE_MEMORY_BYTES } from '../../src/peer/swarm/download.ts';
import type { DownloadState, DownloadStatus } from '../../src/peer/swarm/download-status.ts';
import { RateLimiter } from '../../src/peer/swarm/exchange/rate-limiter.ts';
import { Judge } from '../../src/peer/swarm/judge.ts';
import { PiecePicker } from '../../src/peer/swarm/picking/piece-picker.ts';
import { Scope } from '../../src/runtime/scope.ts';
import type { Random } from '../random.ts';
import type { Timeline } from '../timeline.ts';
import { connect, type Machine } from './links.ts';

const PORT = 6881;
const TICK_MS = 1_000;
/** From the last block of a piece until it is verified. */
const VERIFY_MS = 3;

/**
 * A peer with the real connections, sessions, picker and choker, but without files: all bytes of its content are accepted. It does
 * what `Download` does with a verified piece.
 */
export class SimulatedPeer implements DownloadStatus {
  readonly scope = Scope.root();
  readonly machine: Machine;
  readonly info: TorrentInfo;
  readonly have: Bitfield;
  readonly isShared: boolean;
  readonly picker: PiecePicker;
  readonly connections: Connections;
  state: DownloadState;
  /** Virtual time at which it had everything. */
  doneMs: number | undefined;
  readonly #timeline: Timeline;

  /** @param have the pieces that it has at first: all for the publisher, and some if it has an earlier version */
  constructor(machine: Machine, info: TorrentInfo, have: Bitfield, timeline: Timeline, random: Random) {
    this.machine = machine;
    this.info = info;
    this.#timeline = timeline;
    this.have = have;
    this.isShared = have.isFull;
    this.state = have.isFull ? 'seeding' : 'downloading';
    const maxActive = Math.max(2, Math.floor(PIECE_MEMORY_BYTES / info.pieceLength));
    this.picker = new PiecePicker({ layout: info, have: this.have, random: random.next, maxActive });
    const now = () => timeline.now;
    const scratch = new Uint8Array(info.pieceLength);
    const options = {
      peerId: Uint8Array.from(Buffer.from(`-Sk0100-${String(random.next()).padEnd(20, '0').slice(2, 14)}`)),
      port: () => PORT,
      random: random.next,
      uploadLimiter: new RateLimiter(Number.POSITIVE_INFINITY, 0),
      downloadLimiter: new RateLimiter(Number.POSITIVE_INFINITY, 0),
    };
    this.connections = new Connections(this, options, {
      judge: new Judge(now),
      isUpdate: have.count > 0 && !have.isFull,
      intake: { bufferOf: () => scratch },
      uploaded: { cachedRange: () => undefined, readCached: () => true, read: async () => {}, failed: () => {} },
      pieceArrived: (piece) => timeline.after(VERIFY_MS, () => this.#verified(piece)),
    });
    const tick = () => {
      this.connections.tick();
      timeline.after(TICK_MS, tick);
    };
    timeline.after(random.between(0, TICK_MS), tick);
  }

  get bytesDone(): number {
    return Math.min(this.info.size, this.have.count * this.info.pieceLength);
  }

  now(): number {
    return this.#timeline.now;
  }

  connectTo(other: SimulatedPeer): void {
    const [near, far] = connect(this.machine, other.machine, PORT);
    const accepted = other.connections.open(far);
    if (accepted) far.start(accepted);
    this.connections.open(near)?.start();
  }

  #verified(piece: number): void {
    this.picker.verified(piece);
    this.have.add(piece);
    this.connections.pieceAdded(piece);
    if (this.picker.isDone && this.state === 'downloading') {
      this.state = 'seeding';
      this.doneMs = this.#timeline.now;
      this.connections.needsChanged();
    }
    this.connections.planner.fillAll();
  }
}
