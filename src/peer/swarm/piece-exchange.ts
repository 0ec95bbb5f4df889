import { parseGaps, SK_PARTIAL } from '../../bittorrent/partial-pieces.ts';
import type { Block } from '../../bittorrent/peer-wire.ts';
import type { Scope } from '../../runtime/scope.ts';
import { isSwarmkeeper } from '../base/new-peer-id.ts';
import type { BlockSource } from './block-source.ts';
import type { ContentCompression } from './compression/content-compression.ts';
import { DamageCheck } from './damage-check.ts';
import type { RateLimiter } from './exchange/rate-limiter.ts';
import type { SpeedMeter } from './exchange/speed-meter.ts';
import { FirstCopy } from './first-copy.ts';
import { HaveSender } from './have-sender.ts';
import { type JobOwner, JobSize } from './job-size.ts';
import type { Judge } from './judge.ts';
import type { GapFiller } from './partial/partial-source.ts';
import { PartialSources } from './partial/partial-sources.ts';
import type { PartialUpload } from './partial/partial-upload.ts';
import type { PeerNumber } from './picking/active-piece.ts';
import type { Random } from './picking/availability.ts';
import { RequestPlanner } from './request-planner.ts';
import { type DemandOwner, SeederDemand } from './seeder-demand.ts';
import { EXCHANGE_NUMBERS, parseDemand, SUPER_SEEDING } from './session/exchange-messages.ts';
import type { PeerSession } from './session/peer-session.ts';
import { UploadSlots } from './upload-slots.ts';
import { type UploadedContent, Uploader } from './uploader.ts';
import { WiredPreference } from './wireless/wired-preference.ts';

/** See `Connections`. */
interface ExchangeOwner extends DemandOwner, JobOwner {
  readonly planner: RequestPlanner;
  readonly scope: Scope;
  readonly sessions: ReadonlyMap<PeerNumber, PeerSession>;
  readonly downMeter: SpeedMeter;
  readonly upMeter: SpeedMeter;
  readonly compression: ContentCompression | undefined;
  helloReceived(): void;
}

interface ExchangeOptions {
  readonly random: Random;
  readonly uploadSlots?: number | undefined;
  readonly uploadLimiter: RateLimiter;
}

export interface ExchangeParts {
  readonly judge: Judge;
  readonly uploaded: UploadedContent;
  /** Called when all blocks of a piece have arrived. */
  readonly pieceArrived: (piece: number) => void;
  /** Undefined in simulations, which have no files. */
  readonly partial?: { readonly upload: PartialUpload; readonly filler: GapFiller };
}

/** Decides who sends which pieces to whom, among the connections of one content. */
export class PieceExchange {
  readonly planner: RequestPlanner;
  readonly firstCopy: FirstCopy;
  readonly demand: SeederDemand;
  readonly uploadSlots: UploadSlots;
  readonly uploader: Uploader;
  readonly #owner: ExchangeOwner;
  readonly #parts: ExchangeParts;
  readonly #job: JobSize;
  readonly #wired: WiredPreference;
  readonly #partialSources: PartialSources | undefined;
  /** Undefined until a peer must be told of a new piece, which never happens for most contents. */
  #haves: HaveSender | undefined;

  constructor(owner: ExchangeOwner, options: ExchangeOptions, parts: ExchangeParts) {
    const { download, sessions, sources, downMeter } = owner;
    this.#owner = owner;
    this.#parts = parts;
    // As after a new peer's hello, all receivers that have no neighbours yet are introduced.
    this.#job = new JobSize(owner, () => owner.helloReceived());
    this.#wired = new WiredPreference(owner, (seeder) => this.demand.isNeeded(seeder));
    this.demand = new SeederDemand(owner, this.#wired);
    this.planner = new RequestPlanner(download, sources, parts.judge, downMeter, this.demand, this.#wired);
    this.#partialSources = parts.partial && new PartialSources(owner, parts.partial.filler);
    this.firstCopy = new FirstCopy(download, this.#job);
    this.uploadSlots = new UploadSlots(download, sessions, {
      random: options.random,
      slots: options.uploadSlots,
      hasRoomForAll: () => this.firstCopy.isUnderWay,
    });
    this.uploader = new Uploader({
      content: parts.uploaded,
      pieceLength: download.info.pieceLength,
      limiter: options.uploadLimiter,
      scope: owner.scope,
      damage: new DamageCheck(download, parts.uploaded),
      compression: owner.compression,
      sent: (session, blocks, bytes) => {
        session.upMeter.add(download.now(), bytes);
        owner.upMeter.add(download.now(), bytes);
        this.firstCopy.sent(session, blocks);
      },
    });
  }

  /** False while we can serve all receivers ourselves in about a second. It can become true at any time. */
  get needsSwarm(): boolean {
    return this.#job.needsSwarm;
  }

  /** Says how many receivers there will be, including those that are connected. */
  expect(receivers: number): void {
    this.#job.expect(receivers);
  }

  /** Call this every second. */
  tick(nowMs: number): void {
    this.#haves?.flush();
    this.#parts.partial?.upload.tell(this.#owner.sessions.values());
    this.#partialSources?.tick(nowMs);
    this.planner.tick(nowMs);
    this.uploadSlots.tick(nowMs);
    this.firstCopy.tick(nowMs);
  }

  pieceAdded(piece: number): void {
    const { download, sessions } = this.#owner;
    if (sessions.size === 0) return;
    for (const session of sessions.values()) session.pieces.gotHere(piece);
    this.#haves ??= new HaveSender(download, sessions);
    this.#haves.add(piece);
    if (download.have.isFull) for (const session of sessions.values()) session.tellComplete();
  }

  pieceRemoved(piece: number): void {
    this.firstCopy.end();
    this.#haves?.flush();
    for (const { extensions, uploads } of this.#owner.sessions.values()) {
      extensions.tellDontHave(piece);
      uploads.pieceRemoved(piece);
    }
  }

  ratesChanged(): void {
    this.uploader.waiting.retryAll();
  }

  /** Frees the memory that only transfers need. */
  shrink(): void {
    this.uploader.shrink();
    this.#haves?.flush();
    this.#haves = undefined;
  }

  // ---- Events of sessions ----

  /** The peer was accepted. @param isHiding true if it was told that we have no pieces */
  entered(session: PeerSession, isHiding: boolean): void {
    this.#job.entered();
    if (isHiding) this.firstCopy.enter(session);
    // A nearby peer is unchoked within a round trip, and scattered pieces would only break up its runs.
    else if (!session.isNearby || !isSwarmkeeper(session.peerId!))
      session.uploads.allowFastPieces(session.link.remote.host);
  }

  /** The peer has named its extensions. */
  introduced(session: PeerSession): void {
    this.firstCopy.introduced(session);
    this.demand.introduced(session);
    if (this.#wired.takesAll(session)) this.planner.update(session);
  }

  /** An end of the session has proved to be wireless. */
  foundWireless(session: PeerSession): void {
    this.#wired.enter(session);
    if (session.medium === 'wireless') this.#job.laptopMet();
  }

  extensionReceived(session: PeerSession, extension: number, payload: Uint8Array): void {
    if (extension === EXCHANGE_NUMBERS.get(SUPER_SEEDING)) this.firstCopy.demanded(session, parseDemand(payload));
    else if (extension === EXCHANGE_NUMBERS.get(SK_PARTIAL)) this.#partialSources?.receive(session, parseGaps(payload));
  }

  rejected(session: PeerSession, piece: number): void {
    this.#partialSources?.rejected(session, piece);
  }

  piecesChanged(session: PeerSession): void {
    if (this.#owner.download.have.isFull && session.pieces.bits.isFull) this.firstCopy.spread();
    else this.planner.update(session);
    if (session.out.hasBatch) this.#haves?.tell(session);
  }

  blockArrived(source: BlockSource, block: Block, others: readonly PeerNumber[]): void {
    const { download, downMeter, sources } = this.#owner;
    downMeter.add(download.now(), block.length);
    for (const number of others) sources.get(number)?.requests.cancel(block);
    if (download.picker.active(block.piece)?.isComplete) this.#parts.pieceArrived(block.piece);
    this.planner.blockArrived(source, block.length);
    this.#wired.blockArrived(source, block.length);
    this.firstCopy.end();
  }

  left(session: PeerSession): void {
    this.uploader.waiting.forget(session);
    this.#haves?.forget(session);
    this.firstCopy.leave(session);
    this.demand.leave(session);
    this.#wired.leave(session);
    this.#job.left();
    this.#partialSources?.leave(session);
    const { scope, download } = this.#owner;
    if (!scope.isClosed && !session.uploads.amChoking) this.uploadSlots.assign();
    // Other peers take over its requests.
    if (download.state === 'downloading') scope.soon(() => this.planner.fillAll());
  }
}
