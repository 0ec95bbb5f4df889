// One run of an offer on the receiving machine. It alone knows whether the offer is accepted, and what to report.
// Its channel talks to the sender, and `destination.ts` finds its entry. Reports are only ever about that entry.

import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { MemberKey } from '../../cluster/transport/member-key.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { codeOf } from '../../runtime/coded-error.ts';
import type { KeyedQueue } from '../../runtime/queue.ts';
import type { Scope } from '../../runtime/scope.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import type { MachineListener } from '../machines/machine-listener.ts';
import { type AskAboutKeys, receive, recognize, type StartedArrival } from './arrival.ts';
import type { OfferChannel } from './channel/offer-channel.ts';
import type { Arrival } from './content-access.ts';
import { type DeliveryMode, shownMode } from './delivery-mode.ts';
import { conflictOf, destinationOf, isCorrection, isSenders } from './destination.ts';
import {
  firstSha1,
  followedBy,
  followerProgress,
  hasFollower,
  isLater,
  keyOf,
  yieldToFollower,
} from './followed-offer.ts';
import { KeyInquiry } from './key-question.ts';
import { HandingInError, OfferError } from './offer-error.ts';
import { answerOf, type Offer, type Report } from './offer-messages.ts';
import {
  checkAgain,
  editsOf,
  type Findings,
  NOTHING,
  outcomeOf,
  progressOf,
  publisherOf,
  type ReportedProgress,
} from './received-content.ts';
import type { SendingPeer } from './sending-peer.ts';

const ID_BYTES = 8;
/** Targets of one offer that include this machine. */
const MAX_NAMES = 32;
/** How long `isCorrection` is cached. The pages ask ten times per second, and each answer verifies signatures. */
const FRESH_MS = 500;
/** An undecided offer that was not repeated for this long is gone. */
export const EXPIRED_MS = 10_000;

/** After these failures, the next repetition of the offer counts as new. */
const TEMPORARY_FAILURES: ReadonlySet<unknown> = new Set(['SENDER_GONE', 'BUSY']);

export interface ReceivingOptions {
  readonly key: MemberKey | null;
  readonly peer: SendingPeer;
  /** Called when an offer begins to wait for the user. */
  readonly onOffer?: ((offer: UndecidedOffer) => void) | undefined;
}

/** An offer that the user has not decided about. */
export interface UndecidedOffer {
  /** Distinguishes offers of one content, which may differ in everything else. */
  readonly id: string;
  readonly sha1: string;
  readonly name: string;
  /** Bytes. */
  readonly size: number;
  /** The number of files in a folder, as the sender claims. */
  readonly files?: number;
  /** Whether accepting it may replace files that this sender has delivered here before. */
  readonly isCorrection: boolean;
  /** Name of the offering machine, as it claims. */
  readonly from: string;
  readonly host: string;
  /** True if only its recipients can get it. */
  readonly isPrivate?: true;
  /** For both users to compare, if it is private. */
  readonly code?: string;
  /** The ID of the hand-out that it answers, as the sender claims. */
  readonly answerTo?: string;
  /** True if the files that it replaces or deletes in an earlier delivery are not kept. */
  readonly isMirror?: true;
  /** The same for a public content. */
  readonly isUpdate?: true;
  /** True if a correction leaves edits in the files that the sender has not changed. */
  readonly keepsEdits?: true;
  /** True if accepting it follows its publisher. `sha1` then only identifies the offer. */
  readonly isFollowed?: true;
}

const SHOWN_MODES: Readonly<Record<DeliveryMode | 'mirror', Partial<UndecidedOffer>>> = {
  plain: {},
  update: { isUpdate: true },
  mirror: { isMirror: true },
  'keep-edits': { keepsEdits: true },
  follow: { isFollowed: true },
};

const DISPLACED: ReportedProgress = {
  ...NOTHING,
  state: 'paused',
  reason: 'another delivery of this name has replaced it',
};

/** What all offers to one peer share. */
export interface Reception extends ReceivingOptions {
  readonly scope: Scope;
  readonly listener: MachineListener;
  /** By the offered name, so that two offers never both find it free. */
  readonly arrivals: KeyedQueue<string>;
  readonly isOfferedPrivately: (sha1: string) => boolean;
  readonly offersOf: (sha1: string) => ReceivedOffer[];
}

type State =
  | { readonly name: 'new' }
  /** A stranger offers a content that the peer has. Its files decide whether the user is asked. */
  | { readonly name: 'checking' }
  /** The user is asked whether to get the content, or to complete one that the peer has. */
  | { readonly name: 'asking'; readonly question: 'get' | 'complete' }
  /** It is accepted. The content is being added or checked, so its own state proves nothing yet. */
  | { readonly name: 'starting' }
  | Accepted
  | { readonly name: 'declined' };

interface Accepted extends Findings, Pick<StartedArrival, 'remark' | 'replacedKey'> {
  readonly name: 'accepted';
  /** Missing if it has failed before it had an entry. */
  readonly entryId?: string | undefined;
  /** That of the offered version, if the offer names one. */
  readonly key?: string | undefined;
  /** That of the `failure`. */
  readonly code?: unknown;
  /** Only if it waits for a hand-in: when to accept it again, and into which folder. */
  readonly retry?: { readonly isDue: () => boolean; readonly chosen: string | undefined } | undefined;
}

/** When the user of the other machine sends again, that is another one. */
export class ReceivedOffer {
  readonly id: string;
  readonly sha1: string;
  /** It changes only with the versions of an offer to follow. */
  offer: Offer;
  /** A broken channel is replaced by the next one. */
  channel: OfferChannel;
  receivedAtMs = Number.NEGATIVE_INFINITY;
  readonly #reception: Reception;
  readonly #scope: Scope;
  /** The targets that include this machine. */
  readonly #names = new Set<string>();
  readonly #inquiry: KeyInquiry;
  #state: State = { name: 'new' };
  /** The channel on which it was accepted. Without a key, another one may lead to another sender. */
  #acceptedChannel: OfferChannel | undefined;
  /** The download folder, if the user has chosen one. */
  #chosen: string | undefined;
  /** True if an update was under way in this run. What an earlier run has replaced is not reported again. */
  #hasUpdated = false;
  #lastCheck = { isCorrection: false, atMs: Number.NEGATIVE_INFINITY };
  /** The content whose changes are reported. */
  #watched: { readonly content: PeerContent; readonly end: () => void } | undefined;

  constructor(offer: Offer, channel: OfferChannel, reception: Reception) {
    this.#reception = reception;
    this.#scope = reception.scope.child();
    this.#scope.defer(() => this.#watch(undefined));
    this.#inquiry = new KeyInquiry(this.#scope, () => this.#report());
    this.id = this.#scope.random.bytes(ID_BYTES).toString('hex');
    this.sha1 = formatInfoHash(offer.infoHash);
    this.offer = offer;
    this.channel = channel;
  }

  get mode(): DeliveryMode {
    return this.offer.mode;
  }

  get decision(): 'none' | 'accepted' | 'declined' {
    const { name } = this.#state;
    if (name === 'starting' || name === 'accepted') return 'accepted';
    return name === 'declined' ? 'declined' : 'none';
  }

  get waitsForUser(): boolean {
    if (this.#state.name !== 'asking') return false;
    // A public content may still come from other machines.
    const isGone = this.#isExpired || (this.channel.isPrivate && this.channel.isOver);
    return !isGone && this.#fetchedByUser === undefined;
  }

  get shown(): UndecidedOffer {
    const { id, sha1 } = this;
    const { host, isPrivate, code } = this.channel;
    const { name, size, files, from } = this.offer;
    const details = { ...(files !== undefined && { files }), isCorrection: this.#isCorrection };
    const answer = answerOf(this.offer);
    const sent = isPrivate && { isPrivate, ...(code && { code }), ...(answer && { answerTo: answer.handOut }) };
    return { id, sha1, name, size, from, host, ...details, ...sent, ...SHOWN_MODES[shownMode(this.mode, isPrivate)] };
  }

  /** Takes the offer, and each repetition of it. @param names its targets that include this machine */
  receive(offer: Offer, names: readonly string[], channel: OfferChannel): void {
    if (offer.answer) {
      this.#inquiry.receive(offer.answer);
      return;
    }
    if (isLater(offer, this.offer)) this.offer = offer;
    for (const name of names) if (this.#names.size < MAX_NAMES) this.#names.add(name);
    // A private content needs its channel, so the end of the last one may have caused the failure.
    const mayWorkNow = (channel.isPrivate && channel !== this.channel) || TEMPORARY_FAILURES.has(this.#accepted?.code);
    if (mayWorkNow && this.#accepted?.failure !== undefined) this.#enter({ name: 'new' });
    this.channel = channel;
    const retry = this.#accepted?.retry;
    if (retry?.isDue()) this.acceptUnattended(retry.chosen);
    this.#consider();
    this.#report();
  }

  /**
   * Resolves once the content is in the peer's list. Files that were there already are checked afterwards.
   * @param chosen the download folder, if the user has chosen one
   * @throws {OfferError}; as `receive`
   */
  async accept(chosen?: string): Promise<PeerContent> {
    const starting = this.#enter({ name: 'starting' });
    this.#acceptedChannel = this.channel;
    this.#chosen = chosen;
    const started = await this.#start(chosen).catch((error: Error) => {
      const retry = error instanceof HandingInError ? { isDue: error.isOver, chosen } : undefined;
      this.#leave(starting, { ...failedWith(error), retry });
      throw error;
    });
    if (started === 'hidden') throw this.#hide();
    const { action, content, remark, replacedKey, changes } = started;
    const accepted: Accepted = {
      name: 'accepted',
      entryId: this.#entryIdOf(content),
      key: publisherOf(content),
      remark,
      replacedKey,
    };
    this.#hasUpdated ||= action === 'update';
    this.#leaveAfter(starting, async () => {
      if (action !== 'keep' || this.mode === 'follow') return accepted;
      const checked = await checkAgain(
        content,
        this.#reception.peer.paths.entries.of(content),
        true,
        this.mode,
        changes,
      );
      return checked === 'needs consent' ? accepted : { ...accepted, ...checked };
    });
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

  get #accepted(): Accepted | undefined {
    return this.#state.name === 'accepted' ? this.#state : undefined;
  }

  get #isExpired(): boolean {
    return this.#scope.clock.now() - this.receivedAtMs >= EXPIRED_MS;
  }

  /** The offered content, if the peer has it anywhere and the sender may know that. */
  get #listed(): PeerContent | undefined {
    const { peer } = this.#reception;
    if (this.mode === 'follow') return followedBy(peer, keyOf(this.offer)!);
    const content = peer.contents.get(this.sha1);
    return content && this.channel.access.maySee(content) ? content : undefined;
  }

  /** A public content that the user has added in another way while being asked, for example to look at its files. */
  get #fetchedByUser(): PeerContent | undefined {
    const asksToGet = this.#state.name === 'asking' && this.#state.question === 'get';
    return asksToGet && !this.channel.isPrivate ? this.#listed : undefined;
  }

  /** True if accepting would reveal a private content, or announce one that is offered privately. */
  get #isHidden(): boolean {
    const sha1 = firstSha1(this.offer);
    const content = this.#reception.peer.contents.get(sha1);
    if (content) return content.isPrivate && !this.channel.access.maySee(content);
    return !this.channel.isPrivate && this.#reception.isOfferedPrivately(sha1);
  }

  get #isCorrection(): boolean {
    const atMs = this.#scope.clock.now();
    if (atMs - this.#lastCheck.atMs >= FRESH_MS) this.#lastCheck = { isCorrection: this.#findsEarlier(), atMs };
    return this.#lastCheck.isCorrection;
  }

  #findsEarlier(): boolean {
    const arrival = this.#arrivalIfValid(undefined);
    return arrival !== undefined && isCorrection(this.#reception.peer, arrival);
  }

  /** Returns undefined if accepting it would fail. */
  #arrivalIfValid(chosen: string | undefined): Arrival | undefined {
    try {
      return this.channel.access.arrivalOf(this.offer, chosen);
    } catch (error) {
      if (codeOf(error) === 'NOT_AS_OFFERED') return undefined;
      throw error;
    }
  }

  #entryIdOf(content: PeerContent): string | undefined {
    return this.#reception.peer.paths.entries.of(content)?.id;
  }

  /** The same bytes in another entry are not what this offer has delivered. */
  #isInEntry(content: PeerContent): boolean {
    const { entries } = this.#reception.peer.paths;
    const id = 'entryId' in this.#state ? this.#state.entryId : undefined;
    return id !== undefined && entries.of(content) === entries.get(id);
  }

  #enter(state: State): State {
    this.#state = state;
    const { name, ...details } = state;
    this.#scope.logger.debug(details, `the offer of ${this.sha1} from ${this.channel.host} is ${name}`);
    if (this.waitsForUser) this.#reception.onOffer?.(this.shown);
    return state;
  }

  /** Ends a state whose work is done. A decision that the user has made meanwhile holds. */
  #leave(state: State, next: State): void {
    if (this.#state !== state) return;
    this.#enter(next);
    this.#report();
  }

  /** The hashing belongs to the content, so the end of this offer does not wait for the check. */
  #leaveAfter(state: State, check: () => Promise<State>): void {
    this.#scope.spawn(async (signal) => {
      const next = check().catch(failedWith);
      this.#leave(state, await untilAborted(next, signal));
    });
  }

  #consider(): void {
    const hasReturned = this.#isExpired;
    this.receivedAtMs = this.#scope.clock.now();
    const state = this.#state;
    if (state.name === 'new') {
      const earlier = this.#reception.key === null ? this.#acceptedTry() : undefined;
      if (earlier) this.acceptUnattended(earlier.#chosen);
      else if (this.#reception.key === null) this.#considerStranger();
      else this.acceptUnattended();
    } else if (hasReturned && this.waitsForUser) this.#reception.onOffer?.(this.shown);
  }

  /** Returns an earlier try of the same command if the user has accepted it, and it is still incomplete. */
  #acceptedTry(): ReceivedOffer | undefined {
    const { offer } = this;
    const tries = offer.continues?.flatMap((infoHash) => this.#reception.offersOf(formatInfoHash(infoHash))) ?? [];
    return tries.findLast((earlier) => {
      const content = earlier.#listed;
      if (earlier.decision !== 'accepted' || !content || content.state === 'seeding') return false;
      if (earlier.mode !== this.mode || earlier.offer.name !== offer.name || earlier.offer.size < offer.size)
        return false;
      const arrival = this.#arrivalIfValid(earlier.#chosen);
      return arrival !== undefined && isSenders(arrival, content);
    });
  }

  #considerStranger(): void {
    const content = this.#listed;
    if (content === undefined || content.isPreview) this.#enter({ name: 'asking', question: 'get' });
    else if (this.mode === 'follow') this.#enter({ name: 'accepted', entryId: this.#entryIdOf(content) });
    else this.#leaveAfter(this.#enter({ name: 'checking' }), () => this.#checkForStranger());
  }

  /** A content that is intact in its entry, or on its way there, needs no question. */
  async #checkForStranger(): Promise<State> {
    const { channel } = this;
    const asking: State = { name: 'asking', question: 'complete' };
    const recognized = await recognize(this.#reception.peer, channel.access.arrivalOf(this.offer)).catch((error) => {
      // The user can still accept it into the folder that has it.
      if (codeOf(error) !== 'ELSEWHERE') throw error;
    });
    if (!recognized) return asking;
    const { content, changes } = recognized;
    const entryId = this.#entryIdOf(content);
    const checked = await checkAgain(
      content,
      this.#reception.peer.paths.entries.of(content),
      false,
      this.mode,
      changes,
    );
    const needsSender = content.state !== 'seeding';
    if (checked === 'needs consent' || (needsSender && !channel.access.maySupply(content))) return asking;
    return { name: 'accepted', entryId, ...checked };
  }

  async #start(chosen: string | undefined): Promise<StartedArrival | 'hidden'> {
    const { peer, arrivals } = this.#reception;
    const { offer, channel } = this;
    const arrival = channel.access.arrivalOf(offer, chosen);
    if (offer.mode !== 'follow' && !channel.isPrivate)
      await yieldToFollower(peer, offer, arrival.options.folder, this.#scope);
    if (this.#isHidden) {
      // It gets the same refusals as an unknown content.
      await destinationOf(peer, arrival);
      return 'hidden';
    }
    const ask: AskAboutKeys = (...question) => this.#inquiry.ask(...question);
    return await channel.access.withAccess(arrival, (admitted) =>
      arrivals.run(offer.name, () => receive(peer, admitted, ask)),
    );
  }

  /** A refused version leaves the list before the sender learns of it. It has written nothing to the user's path. */
  #dropIfRefused(): void {
    const content = this.#accepted?.entryId === undefined ? undefined : this.#listed;
    if (!content?.place || content.state !== 'paused') return;
    const { paths } = this.#reception.peer;
    const entry = paths.at(content.place);
    const refusal = conflictOf(entry, content);
    if (!refusal) return;
    this.#leaveAfter(this.#enter({ name: 'starting' }), async () => {
      await paths.remove(content.sha1);
      return failedWith(refusal);
    });
  }

  /** Answers as a peer without the content would: its user may decline, and with a key it waits for the torrent. */
  #hide(): OfferError {
    this.#enter({ name: this.#reception.key === null ? 'declined' : 'starting' });
    this.#report();
    return new OfferError('PRIVATE', 'the offer is false: it names a private content of this peer, so it was declined');
  }

  #report(): void {
    if (this.#scope.isClosed) return;
    if (this.#fetchedByUser?.isPreview === false) this.#considerStranger();
    this.#dropIfRefused();
    const { listener, key, peer } = this.#reception;
    const listed = this.#listed;
    this.#watch(listed);
    this.#hasUpdated ||= listed !== undefined && peer.paths.updateOf(listed)?.state === 'updating';
    const content = listed && this.#isInEntry(listed) ? listed : undefined;
    const progress = this.#progress(content);
    const about: Report = { kind: 'report', run: this.offer.run, ...listener.claim([...this.#names]), ...progress };
    const taken = this.#accepted?.code === 'NAME_TAKEN' && { isBeside: true };
    const replacedKey = this.#accepted?.replacedKey;
    const keys = {
      question: this.#inquiry.question,
      replacedKey: replacedKey ? Buffer.from(replacedKey, 'hex') : undefined,
    };
    const report = { ...about, ...keys, ...taken, ...(content && this.#outcome(content, progress)) };
    const isSenderAccepted = key !== null || this.channel === this.#acceptedChannel;
    this.channel.report(report, content && { content, isSenderAccepted });
  }

  #outcome(content: PeerContent, { state, reason }: ReportedProgress): Partial<Report> {
    const lacks = state === 'done' ? content.download?.notCopied : undefined;
    if (this.mode === 'follow' || (state !== 'done' && state !== 'paused')) return { lacks };
    const editsKept = Math.max(this.#accepted?.edits ?? 0, editsOf(content).length) || undefined;
    if (state === 'paused') return { editsKept };
    const hasUpdated = this.#hasUpdated || this.offer.isResumed === true;
    const update = hasUpdated ? this.#reception.peer.paths.updateOf(content) : undefined;
    return { lacks, editsKept, reason: reason ?? this.#accepted?.remark, ...outcomeOf(content, update) };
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

  #progress(content: PeerContent | undefined): ReportedProgress {
    const { peer } = this.#reception;
    const present =
      content && (this.mode === 'follow' ? followerProgress(peer, content) : progressOf(content, this.mode));
    const bytesDone = present?.bytesDone ?? 0;
    const state = this.#state;
    switch (state.name) {
      case 'new':
        return { ...NOTHING, state: this.#reception.key === null ? 'asked' : 'downloading' };
      case 'asking':
        return { ...NOTHING, state: 'asked' };
      case 'checking':
      case 'starting':
        return { ...NOTHING, bytesDone: this.#listed?.download?.bytesDone ?? 0, state: 'downloading' };
      case 'declined':
        return { ...NOTHING, state: 'declined' };
      case 'accepted':
        if (state.code === 'BUSY') return { ...NOTHING, state: 'downloading' };
        if (state.failure !== undefined) return { ...NOTHING, bytesDone, state: 'paused', reason: state.failure };
        if (present?.state === 'downloading' && isGettingList(content!)) return { ...present, isProgressing: true };
        if (present) return present;
        if (this.#isBetweenContents) return { ...NOTHING, state: 'downloading' };
        // If the user removed an accepted content, it must not return before it is sent again.
        return this.#isDisplaced(state) ? DISPLACED : { ...NOTHING, state: 'declined' };
    }
  }

  /** True while the user moves the download, or a follower drops its first version for a later one. */
  get #isBetweenContents(): boolean {
    const { peer } = this.#reception;
    return this.mode === 'follow' ? hasFollower(peer, keyOf(this.offer)!) : peer.contents.isReplacing(this.sha1);
  }

  #isDisplaced({ entryId = '', key }: Accepted): boolean {
    const newest = this.#reception.peer.paths.entries.get(entryId)?.contents.at(-1);
    return newest?.expected !== undefined && publisherOf(newest) !== key;
  }
}

/** A long list of files takes a while to arrive and to open. No byte count in a report shows that. */
function isGettingList({ download, search, stall }: PeerContent): boolean {
  return !download && !stall && search !== undefined && search.receivedBytes > 0;
}

function failedWith(error: Error): Accepted {
  return { name: 'accepted', failure: error.message, code: codeOf(error) };
}
