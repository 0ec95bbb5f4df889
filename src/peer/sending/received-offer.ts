import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { MemberKey } from '../../cluster/transport/member-key.ts';
import type { Scope } from '../../runtime/scope.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { requireAsOffered } from '../content/offered-as.ts';
import type { PeerContent } from '../content/peer-content.ts';
import { isInPlace, receive } from './arrival.ts';
import { type DeliveryMode, modeOf } from './delivery-mode.ts';
import { firstSha1, follow, followedBy, followerProgress, isLater, keyOf, yieldToFollower } from './followed-offer.ts';
import { OfferError } from './offer-error.ts';
import type { OfferListener } from './offer-listener.ts';
import { type Offer, offeredAs, type Report, TOKEN_BYTES } from './offer-messages.ts';
import type { Visit } from './private/visit.ts';
import { publicArrival } from './public-arrival.ts';
import {
  arrivalOf,
  type Checked,
  checkAgain,
  editsOf,
  type Findings,
  NOTHING,
  type Progress,
  progressOf,
} from './received-content.ts';
import type { SendingPeer } from './sending-peer.ts';

/** Targets of one offer that include this machine. */
const MAX_NAMES = 32;
/** An undecided offer that was not repeated for this long is gone. */
export const EXPIRED_MS = 10_000;
/** The same offer arrives once through each interface, and once directly. */
const LEAST_REPORT_GAP_MS = 300;
/** For this long after a direct offer, reports take the same path, which is known to pass the sender's firewall. */
const DIRECT_MS = 2_500;

export interface ReceivingOptions {
  readonly key: MemberKey | null;
  readonly peer: SendingPeer;
  /** Where to save accepted contents, an absolute path. */
  readonly downloads: string;
  /** Starts a public download unless another process of the user has it, or has the `name` that it needs. */
  readonly exclusively?: <Result>(download: Claimed, start: () => Promise<Result>) => Promise<Result>;
  /** Called when an offer begins to wait for the user. */
  readonly onOffer?: ((offer: UndecidedOffer) => void) | undefined;
}

export interface Claimed {
  readonly folder: string;
  readonly sha1: string;
  readonly name?: string | undefined;
}

/** An offer that the user has not decided about. */
export interface UndecidedOffer {
  /** Distinguishes offers of one content, which may differ in everything else. */
  readonly id: string;
  readonly sha1: string;
  readonly name: string;
  /** Bytes. */
  readonly size: number;
  /** Name of the offering machine, as it claims. */
  readonly from: string;
  readonly host: string;
  /** True if only its recipients can get it. */
  readonly isPrivate?: true;
  /** For both users to compare, if it is private. */
  readonly code?: string;
  /** True if the files that it replaces or deletes in an earlier delivery are not kept. */
  readonly isMirror?: true;
  /** The same for a public content. */
  readonly isUpdate?: true;
  /** True if it corrects an earlier delivery, and leaves edits in the files that the sender has not changed. */
  readonly keepsEdits?: true;
  /** True if accepting it follows its publisher. `sha1` then only identifies the offer. */
  readonly isFollowed?: true;
}

const SHOWN_MODES: Readonly<Record<DeliveryMode, Partial<UndecidedOffer>>> = {
  plain: {},
  update: { isUpdate: true },
  mirror: { isMirror: true },
  'keep-edits': { keepsEdits: true },
  follow: { isFollowed: true },
};

/** What all offers to one peer share. */
export interface Reception extends ReceivingOptions {
  readonly scope: Scope;
  readonly listener: OfferListener;
  readonly isOfferedPrivately: (sha1: string) => boolean;
}

/**
 * What the user is asked: whether to get the content, or to complete one that the peer has. `compare` only shows the
 * code for the sender's user, whose confirmation ends the question.
 */
type Question = 'get' | 'complete' | 'compare';

type State =
  /** With a key, it stays so until the sender has answered the challenge. */
  | { readonly name: 'new' }
  /** A stranger offers a content that the peer has. Its files decide whether the user is asked. */
  | { readonly name: 'checking' }
  | { readonly name: 'asking'; readonly question: Question }
  /** It is accepted. The content is being added or checked, so its own state proves nothing yet. */
  | { readonly name: 'starting' }
  | ({ readonly name: 'accepted' } & Findings)
  | { readonly name: 'declined' };

/** One run of an offer, and its reports. When the user of the other machine sends again, that is another one. */
export class ReceivedOffer {
  readonly id: string;
  readonly sha1: string;
  /** It changes only with the versions of an offer to follow. */
  offer: Offer;
  host: string;
  /** The channel of a private content, which carries its offers and reports. */
  visit: Visit | undefined;
  heardAtMs = Number.NEGATIVE_INFINITY;
  readonly #reception: Reception;
  readonly #scope: Scope;
  readonly #challenge: Uint8Array;
  /** The targets that include this machine. */
  readonly #names = new Set<string>();
  #state: State = { name: 'new' };
  /** Where to send the reports if there is no `visit`. */
  #replyTo: PeerEndpoint | undefined;
  /** True if an update was under way in this run. What an earlier run has replaced is no news. */
  #hasUpdated = false;
  #heardDirectlyAtMs = Number.NEGATIVE_INFINITY;
  #reportedAtMs = Number.NEGATIVE_INFINITY;
  #reportedSummary: string | undefined;
  /** The content whose changes are reported. */
  #watched: { readonly content: PeerContent; readonly end: () => void } | undefined;

  constructor(offer: Offer, host: string, reception: Reception) {
    this.#reception = reception;
    this.#scope = reception.scope.child();
    this.#scope.defer(() => this.#watch(undefined));
    this.#challenge = this.#scope.random.bytes(TOKEN_BYTES);
    this.id = this.#scope.random.bytes(TOKEN_BYTES).toString('hex');
    this.sha1 = formatInfoHash(offer.infoHash);
    this.offer = offer;
    this.host = host;
  }

  get mode(): DeliveryMode {
    return modeOf(this.offer, this.visit !== undefined);
  }

  get decision(): 'none' | 'accepted' | 'declined' {
    const { name } = this.#state;
    if (name === 'starting' || name === 'accepted') return 'accepted';
    return name === 'declined' ? 'declined' : 'none';
  }

  get waitsForUser(): boolean {
    if (this.#state.name !== 'asking' || this.#isExpired) return false;
    return this.visit ? !this.visit.isOver : this.#state.question === 'complete' || this.#content === undefined;
  }

  get shown(): UndecidedOffer {
    const { id, sha1, host, visit } = this;
    const { name, size, from } = this.offer;
    const sent = visit && { isPrivate: true as const, ...(visit.code && { code: visit.code }) };
    return { id, sha1, name, size, from, host, ...sent, ...SHOWN_MODES[this.mode] };
  }

  /** Takes what a repetition of the offer adds. @param names its targets that include this machine */
  merge(offer: Offer, names: readonly string[]): void {
    if (isLater(offer, this.offer)) this.offer = offer;
    for (const name of names) if (this.#names.size < MAX_NAMES) this.#names.add(name);
  }

  heardInChannel(visit: Visit, host: string): void {
    // The end of the last channel may have caused the failure.
    if (visit !== this.visit && this.#findings.failure !== undefined) this.#enter({ name: 'new' });
    this.visit = visit;
    this.host = host;
    this.#consider(true);
    this.#report();
  }

  /** @param isDirect true if it was sent to this machine alone */
  heardInDatagram({ echo }: Offer, from: PeerEndpoint, isDirect: boolean): void {
    if (echo !== undefined) {
      // An echo is the reply to a report, and needs none.
      const isProven = Buffer.compare(echo, this.#challenge) === 0;
      if (isProven) this.host = from.host;
      this.#consider(isProven);
      return;
    }
    const nowMs = this.#scope.clock.now();
    if (isDirect) this.#heardDirectlyAtMs = nowMs;
    if (isDirect || nowMs - this.#heardDirectlyAtMs > DIRECT_MS) this.#replyTo = from;
    const isFirstDirect = isDirect && this.decision === 'none';
    this.#consider(false);
    if (nowMs - this.#reportedAtMs < LEAST_REPORT_GAP_MS && !isFirstDirect) return;
    this.#reportedAtMs = nowMs;
    this.#retrySender();
    this.#report(true);
  }

  /**
   * Resolves once the content is in the peer's list. One that was there already is checked afterwards.
   * @throws {OfferError}; as `ContentList.download`
   */
  async accept(folder?: string): Promise<PeerContent> {
    if (this.#isHidden) throw this.#hide();
    const { peer, downloads } = this.#reception;
    const { offer, visit } = this;
    const starting = this.#enter({ name: 'starting' });
    const end = (findings?: Findings) => this.#leave(starting, { name: 'accepted', ...findings });
    if (!offer.follow && !visit) await yieldToFollower(peer, offer, folder ?? downloads, this.#scope);
    const before = offer.follow ? undefined : peer.contents.get(this.sha1);
    const content = await this.#download(before, folder).catch((error: Error) => {
      end({ failure: error.message });
      throw error;
    });
    this.#hasUpdated ||= content !== before && !offer.follow;
    if (content !== before) end();
    else {
      this.#check(content, true, (checked) => {
        // A content that was complete may have dropped the sender meanwhile.
        if (!visit && content.state !== 'seeding') content.addPeers([{ ...this.#sender, isNamed: true }]);
        end(typeof checked === 'string' ? undefined : checked);
      });
    }
    return content;
  }

  /** Like `accept`, if nobody waits for the result. The sender learns of a failure from the next report. */
  acceptUnattended(folder?: string): void {
    this.#scope.spawn((signal) => untilAborted(Promise.allSettled([this.accept(folder)]), signal));
  }

  decline(): void {
    this.#enter({ name: 'declined' });
    this.#report();
  }

  /** Ends the reports. A download continues. */
  forget(): void {
    void this.#scope.close();
  }

  get #findings(): Findings {
    return this.#state.name === 'accepted' ? this.#state : {};
  }

  get #isExpired(): boolean {
    return this.#scope.clock.now() - this.heardAtMs >= EXPIRED_MS;
  }

  get #sender(): PeerEndpoint {
    return { host: this.host, port: this.offer.port };
  }

  /** The offered content, if the peer has it and the sender may know that. A sha1 alone reveals no private content. */
  get #content(): PeerContent | undefined {
    const { peer } = this.#reception;
    if (this.offer.follow) return followedBy(peer, keyOf(this.offer)!);
    const content = peer.contents.get(this.sha1);
    return (this.visit ? this.visit.isKnown : !content?.isPrivate) ? content : undefined;
  }

  /** True if accepting would reveal a private content, or announce one that is offered privately. */
  get #isHidden(): boolean {
    const sha1 = firstSha1(this.offer);
    const content = this.#reception.peer.contents.get(sha1);
    if (content) return content.isPrivate && !this.visit?.isKnown;
    return !this.visit && this.#reception.isOfferedPrivately(sha1);
  }

  #enter(state: State): State {
    this.#state = state;
    const { name, ...details } = state;
    this.#scope.logger.debug(details, `the offer of ${this.sha1} from ${this.host} is ${name}`);
    if (this.waitsForUser) this.#reception.onOffer?.(this.shown);
    return state;
  }

  /** Ends a state whose work is done. A decision that the user has made meanwhile holds. */
  #leave(state: State, next: State): void {
    if (this.#state !== state) return;
    this.#enter(next);
    this.#report();
  }

  /** @param isProven true if the offer is known not to be a replay */
  #consider(isProven: boolean): void {
    const isNews = this.#isExpired;
    this.heardAtMs = this.#scope.clock.now();
    const state = this.#state;
    if (state.name === 'asking') {
      if (state.question === 'compare' && !this.visit?.awaitsConfirmation) this.#enter({ name: 'accepted' });
      else if (isNews) this.#enter(state);
    } else if (state.name === 'new') {
      if (this.#reception.key === null) this.#considerStranger();
      else if (isProven) this.acceptUnattended();
    }
  }

  #considerStranger(): void {
    const content = this.#content;
    if (content === undefined || content.isPreview) this.#enter({ name: 'asking', question: 'get' });
    else if (this.offer.follow) this.#enter({ name: 'accepted' });
    else {
      const checking = this.#enter({ name: 'checking' });
      this.#check(content, false, (checked) => {
        this.#leave(checking, this.#stateAfter(checked, content));
        const needsSender = this.decision === 'accepted' && !this.visit && content.state !== 'seeding';
        if (needsSender) content.addPeers([this.#sender]);
      });
    }
  }

  /** A content that is here and intact, or on its way, needs no question. */
  #stateAfter(checked: Checked, content: PeerContent): State {
    const visit = content.state === 'seeding' ? undefined : this.visit;
    if (checked === 'needs consent' || visit?.isTrusted === false) return { name: 'asking', question: 'complete' };
    if (checked.failure !== undefined || !visit?.awaitsConfirmation) return { name: 'accepted', ...checked };
    return { name: 'asking', question: 'compare' };
  }

  /** The hashing belongs to the content, so the end of this offer does not wait for it. */
  #check(content: PeerContent, mayDownload: boolean, onChecked: (checked: Checked) => void): void {
    const check = async (): Promise<Checked> =>
      mayDownload || (await this.#isInPlace(content))
        ? await checkAgain(content, mayDownload, this.mode)
        : 'needs consent';
    this.#scope.spawn(async (signal) => {
      const checked = check().catch(({ message }: Error) => ({ failure: message }));
      onChecked(await untilAborted(checked, signal));
    });
  }

  async #isInPlace({ folder }: PeerContent): Promise<boolean> {
    const { offer, visit } = this;
    return await isInPlace(this.#reception.peer, visit?.arrivalOf(offer) ?? publicArrival(offer, this.#sender, folder));
  }

  /** @param before the content, if the peer has it already @param chosen the folder, if the user has chosen one */
  #download(before: PeerContent | undefined, chosen: string | undefined): Promise<PeerContent> {
    const { peer, downloads, exclusively } = this.#reception;
    const { offer, visit } = this;
    const folder = chosen ?? downloads;
    if (!visit) peer.discovery.neighbours?.admit(this.#sender);
    const get = async () => {
      if (offer.follow) return await follow(peer, offer, this.#sender, folder);
      if (before?.download) requireAsOffered(offeredAs(offer), { name: before.name!, size: before.download.info.size });
      return await (visit ? visit.get(offer, chosen) : receive(peer, publicArrival(offer, this.#sender, folder)));
    };
    const claimed = { folder, sha1: firstSha1(offer), name: this.mode === 'plain' ? undefined : offer.name };
    return exclusively && !visit ? exclusively(claimed, get) : get();
  }

  /** An offer proves that the sender is there. So a download that receives nothing need not wait for its next try. */
  #retrySender(): void {
    const content = this.#state.name === 'accepted' ? this.#content : undefined;
    if (!content) return;
    const { state, bytesPerSecond } = this.#progress(content);
    if (state !== 'downloading' || bytesPerSecond > 0) return;
    this.#reception.peer.discovery.neighbours?.admit(this.#sender);
    content.addPeers([{ ...this.#sender, isWaiting: true }]);
  }

  /** Answers as a peer without the content would: its user may decline, and with a key it waits for the torrent. */
  #hide(): OfferError {
    this.#enter({ name: this.#reception.key === null ? 'declined' : 'starting' });
    this.#report();
    return new OfferError('PRIVATE', 'the offer is false: it names a private content of this peer, so it was declined');
  }

  /** @param isAsked true if an offer has asked for it. Other datagrams go out only with another state or reason */
  #report(isAsked = false): void {
    if (this.#scope.isClosed) return;
    const { listener } = this.#reception;
    const content = this.#content;
    this.#watch(content);
    // The user has fetched it in another way, for example after a look at its files.
    const asksToGet = this.#state.name === 'asking' && this.#state.question === 'get';
    if (asksToGet && !this.visit && content?.isPreview === false) this.#enter({ name: 'accepted' });
    this.#hasUpdated ||= content?.update?.state === 'updating';
    const progress = this.#progress(content);
    const about = listener.reportOf(this.offer, this.#challenge, [...this.#names], progress);
    const report = { ...about, ...(content && this.#outcome(content, progress)) };
    const summary = `${report.state} ${report.reason}`;
    const isNews = summary !== this.#reportedSummary;
    this.#reportedSummary = summary;
    if (this.visit) this.visit.report(report);
    else if (this.#replyTo && (isAsked || isNews)) listener.send(report, this.#replyTo);
  }

  #outcome(content: PeerContent, { state }: Progress): Partial<Report> {
    if (this.offer.follow || (state !== 'done' && state !== 'paused')) return {};
    const editsKept = Math.max(this.#findings.edits ?? 0, editsOf(content).length) || undefined;
    const hasUpdated = this.#hasUpdated || this.offer.isResumed === true;
    return { editsKept, ...(state === 'done' && arrivalOf(content, hasUpdated)) };
  }

  /** Reports the changes of a content immediately. The next offer may take a second. */
  #watch(content: PeerContent | undefined): void {
    if (this.#watched?.content === content) return;
    this.#watched?.end();
    this.#watched = content && {
      content,
      end: content.on(({ type }) => type === 'state' && !this.#isExpired && this.#report()),
    };
  }

  #progress(content: PeerContent | undefined): Progress {
    const { peer } = this.#reception;
    const present = content && (this.offer.follow ? followerProgress(peer, content) : progressOf(content, this.mode));
    const bytesDone = present?.bytesDone ?? 0;
    const state = this.#state;
    switch (state.name) {
      case 'new':
      case 'asking':
        return { ...NOTHING, state: 'asked' };
      case 'checking':
      case 'starting':
        return { ...NOTHING, bytesDone, state: 'downloading' };
      case 'declined':
        return { ...NOTHING, state: 'declined' };
      case 'accepted':
        if (state.failure !== undefined) return { ...NOTHING, bytesDone, state: 'paused', reason: state.failure };
        // If the user removed an accepted content, it must not return before it is sent again.
        return present ?? { ...NOTHING, state: 'declined' };
    }
  }
}
