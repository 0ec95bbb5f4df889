import type { Block } from '../../bittorrent/peer-wire.ts';
import type { BlockSource } from './block-source.ts';
import type { ConnectedParts, Connections, ConnectionsOptions } from './connections.ts';
import { DamageCheck } from './damage-check.ts';
import { HaveQueue } from './exchange/have-queue.ts';
import { FirstCopy } from './first-copy.ts';
import type { PeerNumber } from './picking/active-piece.ts';
import { RequestPlanner } from './request-planner.ts';
import { EXCHANGE_NUMBERS, SUPPLIED, TURNS } from './session/exchange-messages.ts';
import type { PeerSession } from './session/peer-session.ts';
import { SupplyReports } from './supply-reports.ts';
import { TurnTaking } from './turn-taking.ts';
import { UploadSlots } from './upload-slots.ts';
import { Uploader } from './uploader.ts';

/** What a link of 100 Mbit/s sends in about a second. */
const SMALL_JOB_BYTES = 12 * 1024 * 1024;

/** Decides who sends which pieces to whom, among the connections of one content. */
export class PieceExchange {
  readonly planner: RequestPlanner;
  readonly firstCopy: FirstCopy;
  readonly turns: TurnTaking;
  readonly uploadSlots: UploadSlots;
  readonly uploader: Uploader;
  readonly #owner: Connections;
  readonly #parts: ConnectedParts;
  readonly #supply: SupplyReports;
  #haves: HaveQueue<PeerSession> | undefined;
  #expected = 0;

  constructor(owner: Connections, options: ConnectionsOptions, parts: ConnectedParts) {
    const { download, sessions, sources, downMeter } = owner;
    this.#owner = owner;
    this.#parts = parts;
    this.#supply = new SupplyReports(owner);
    this.planner = new RequestPlanner(download, sources, parts.judge, downMeter, (source) =>
      this.turns.askable(source),
    );
    this.firstCopy = new FirstCopy(download);
    const { planner, firstCopy } = this;
    this.turns = new TurnTaking({ download, sessions, sources, downMeter, planner, firstCopy }, parts.isUpdate);
    this.uploadSlots = new UploadSlots(download, sessions, {
      random: options.random,
      slots: options.uploadSlots,
      hasRoomForAll: () => this.firstCopy.isUnderWay || this.turns.isUnderWay,
    });
    this.uploader = new Uploader({
      content: parts.uploaded,
      limiter: options.uploadLimiter,
      scope: owner.scope,
      damage: new DamageCheck(download, parts.uploaded),
      sent: (session, piece, bytes) => {
        session.upMeter.add(download.now(), bytes);
        owner.upMeter.add(download.now(), bytes);
        this.firstCopy.sent(session, piece, bytes);
        this.turns.sent(session, piece, bytes);
      },
    });
  }

  /** False while we can serve all receivers ourselves in about a second. It can become true at any time. */
  get needsSwarm(): boolean {
    const { download, leechers } = this.#owner;
    return !download.have.isFull || Math.max(this.#expected, leechers) * download.info.size > SMALL_JOB_BYTES;
  }

  /** Says how many receivers are about to connect. */
  expect(receivers: number): void {
    this.#expected = receivers;
  }

  /** Call this every second. */
  tick(nowMs: number): void {
    this.#haves?.flush();
    this.turns.tick(nowMs);
    this.planner.tick(nowMs);
    this.uploadSlots.tick(nowMs);
    this.firstCopy.tick(nowMs);
    this.#supply.tick();
  }

  pieceAdded(piece: number): void {
    const unaware: PeerSession[] = [];
    for (const session of this.#owner.sessions.values()) {
      session.pieces.gotHere(piece);
      // A seeder that sent us the piece may wait for this before it sends more (see `FirstCopy`).
      if (session.hidesPieces && session.pieces.bits.has(piece)) session.tellHave(piece);
      else if (session.needsHave(piece)) unaware.push(session);
      if (!session.pieces.isInteresting) session.requests.setInterested(false);
    }
    if (unaware.length > 0) this.#haves ??= new HaveQueue((session, each) => session.tellHave(each));
    this.#haves?.add(this.#owner.download.now(), piece, unaware);
    if (this.#owner.download.picker.isDone) this.#haves?.flush();
  }

  pieceRemoved(piece: number): void {
    this.firstCopy.end();
    this.#haves?.flush();
    for (const session of this.#owner.sessions.values()) session.extensions.tellDontHave(piece);
  }

  piecesChanged(session: PeerSession): void {
    if (this.#owner.download.have.isFull && session.pieces.bits.isFull) this.firstCopy.seederMet();
    else this.planner.update(session);
  }

  blockArrived(source: BlockSource, block: Block, others: readonly PeerNumber[]): void {
    this.turns.blockArrived(source);
    this.firstCopy.end();
    this.#owner.downMeter.add(this.#owner.download.now(), block.length);
    for (const number of others) this.#owner.sources.get(number)?.requests.cancel(block);
    if (this.#owner.download.picker.active(block.piece)?.isComplete) this.#parts.pieceArrived(block.piece);
    this.planner.fill(source);
  }

  heard(session: PeerSession, extension: number, payload: Uint8Array): void {
    if (extension === EXCHANGE_NUMBERS.get(TURNS)) this.turns.told(session, payload[0] === 1);
    if (extension !== EXCHANGE_NUMBERS.get(SUPPLIED)) return;
    if (payload[0] === 1) this.firstCopy.unsupplied.delete(session);
    else this.firstCopy.unsupplied.add(session);
  }

  left(session: PeerSession): void {
    this.uploader.waiting.forget(session);
    this.#haves?.forget(session);
    this.firstCopy.leave(session);
    this.turns.leave(session);
    if (!this.#owner.scope.isClosed && !session.uploads.amChoking) this.uploadSlots.assign();
  }

  ratesChanged(): void {
    this.uploader.waiting.retryAll();
  }

  /** Frees the memory that only transfers need. */
  shrink(): void {
    this.uploader.shrink();
    this.turns.shrink();
  }
}
