import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { requireAsOffered } from '../content/offered-as.ts';
import type { PeerContent } from '../content/peer-content.ts';
import { firstSha1, follow, followedBy, followerProgress, isLater, keyOf, yieldToFollower } from './followed-offer.ts';
import { OfferError } from './offer-error.ts';
import { OfferListener, type OfferListenerOptions } from './offer-listener.ts';
import { type Offer, offeredAs, type Report, TOKEN_BYTES } from './offer-messages.ts';
import { PrivateReceiver } from './private/private-receiver.ts';
import { SigningSenders } from './private/signing-senders.ts';
import type { Visit } from './private/visit.ts';
import { checkAgain, NOTHING, type Progress, progressOf, replacedBy } from './received-content.ts';
import { folderAmong, SenderAddresses } from './sender-folder.ts';
import type { SendingPeer } from './sending-peer.ts';
import { answersTo, isAddress } from './targets.ts';

/** Offers without a key may come from anybody. This many wait for the user: enough for a room in which everybody sends a file. */
const MAX_UNDECIDED = 100;
/** Maximum number of offers to remember. */
export const MAX_OFFERS = 1_000;
/** Targets of one offer that include this machine. */
const MAX_NAMES = 32;
/** An undecided offer that was not repeated for this long is gone. */
const EXPIRED_MS = 10_000;
/** The same offer arrives once through each interface, and once directly. */
const LEAST_REPORT_GAP_MS = 300;
/** For this long after a direct offer, reports take the same path, which is known to pass the sender's firewall. */
const DIRECT_MS = 2_500;
/** After this time, a known name at another address is more likely the same machine than a second one. */
const NAMESAKE_MS = 3_600_000;

export interface ReceivedOffersOptions extends Omit<OfferListenerOptions, 'port' | 'onOffer' | 'discovery'> {
  readonly peer: SendingPeer;
  /** Where to save accepted contents, an absolute path. */
  readonly downloads: string;
  /** Starts a public download unless another process of the user has it, or has the `name` that a follower needs. */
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
  /** True if accepting it follows its publisher. `sha1` then only identifies the offer. */
  readonly isFollowed?: true;
}

/** One run of an offer. When the user of the other machine sends again, that is another one. */
interface Received {
  readonly id: string;
  readonly sha1: string;
  /** It changes only with the versions of an offer to follow. */
  offer: Offer;
  readonly challenge: Uint8Array;
  /** The targets that include this machine. */
  readonly names: Set<string>;
  host: string;
  /** The channel of a private content, which carries its offers and reports. */
  visit: Visit | undefined;
  /** Where to send the reports if there is no `visit`. */
  replyTo: PeerEndpoint | undefined;
  decision: 'none' | 'accepted' | 'declined';
  /**
   * What the user is asked: whether to get the content, or to complete one that the peer has. `compare` only shows the code for the
   * sender's user, whose confirmation ends the question.
   */
  question: 'get' | 'complete' | 'compare' | undefined;
  /** True while the content is being added or checked, so that its state proves nothing. */
  isBusy: boolean;
  /** Why the content could not be added, or is not intact. */
  failure: string | undefined;
  /** True if an update was under way in this run. What an earlier run has replaced is no news. */
  hasUpdated: boolean;
  heardAtMs: number;
  heardDirectlyAtMs: number;
  reportedAtMs: number;
  /** The content whose changes are reported. */
  watched: { readonly content: PeerContent | undefined; readonly end: (() => void) | undefined } | undefined;
}

/**
 * Receives the offers of other machines. Offers sealed with the key are accepted immediately, others wait for the user.
 * Every offer is answered with a report. More follow when the user decides, and when the download is complete or stops.
 */
export class ReceivedOffers {
  readonly #options: ReceivedOffersOptions;
  readonly #listener: OfferListener;
  readonly #invitations: PrivateReceiver;
  readonly #offers = new Map<string, Received>();
  readonly #addresses = new SenderAddresses(MAX_OFFERS);

  static async open(options: ReceivedOffersOptions): Promise<ReceivedOffers> {
    const offers = new ReceivedOffers(options);
    await offers.#listener.listen();
    return offers;
  }

  private constructor(options: ReceivedOffersOptions) {
    this.#options = options;
    const { machine, peer } = options;
    this.#listener = new OfferListener({
      ...options,
      discovery: peer.discovery,
      port: peer.port,
      onOffer: (...offer) => this.#receive(...offer),
    });
    const signingSenders = new SigningSenders(machine.folder);
    this.#invitations = new PrivateReceiver({ ...options, signingSenders, hear: (...offer) => this.#hear(...offer) });
  }

  /** The offers that wait for the user, oldest first. Of several that look the same, only the oldest is listed. */
  get undecided(): readonly UndecidedOffer[] {
    const waiting = [...this.#offers.values()].filter((each) => this.#waits(each));
    return waiting.filter((each) => waiting.find((other) => looksSame(other, each)) === each).map(shown);
  }

  /**
   * Downloads an offered content.
   * @param folder where to save it, an absolute path; the default folder for downloads if omitted
   * @param id of the offer that the user has seen
   * @param inBulk true if the user has not looked at this offer by itself. It is then saved in a folder of its sender, inside `folder`
   * @returns undefined if there is no such offer
   * @throws {OfferError}; as `ContentList.download`
   */
  async accept(sha1: string, folder?: string, id?: string, inBulk = false): Promise<PeerContent | undefined> {
    const [first, ...others] = this.#meant(sha1, id);
    if (first === undefined) return undefined;
    // A program that gives no id is older than such offers, and has not told its user.
    if (first.offer.follow && id === undefined) {
      throw new OfferError(
        'AMBIGUOUS_OFFER',
        'this offer will keep changing; accept it with `swarmkeeper accept`, or give its id',
      );
    }
    const place = inBulk ? this.#placeInBulk(first, folder) : folder;
    const content = await this.#take(first, place);
    for (const other of others) this.#take(other, place).catch(() => {});
    return content;
  }

  /** @param id by default all offers of the content are declined @returns false if there is no such offer */
  decline(sha1: string, id?: string): boolean {
    const waiting = this.undecided.filter((each) => each.sha1 === sha1).map((each) => each.id);
    const meant = (id === undefined && waiting.length > 0 ? waiting : [id]).flatMap((each) => this.#meant(sha1, each));
    for (const received of meant) {
      received.decision = 'declined';
      this.#report(received);
    }
    return meant.length > 0;
  }

  /** Can be called twice. */
  close(): void {
    this.#listener.close();
    this.#invitations.close();
  }

  /** @throws {OfferError} NOT_IN_BULK if accepting does more than add files once */
  #placeInBulk(received: Received, folder = this.#options.downloads): string {
    const { isMirror, follow } = received.offer;
    if (isMirror || follow) {
      const why = isMirror ? 'it is a mirror, which may delete files' : 'it will keep changing';
      throw new OfferError('NOT_IN_BULK', `${why}, so it must be accepted by itself`);
    }
    const recent = [...this.#offers.values()].filter(
      ({ decision, heardAtMs }) => decision !== 'declined' && performance.now() - heardAtMs < NAMESAKE_MS,
    );
    const sender = ({ offer, host }: Received) => ({ from: offer.from, host: this.#addresses.of(offer.run, host) });
    return join(folder, folderAmong(sender(received), recent.map(sender)));
  }

  /** Takes the offer of a private content, which came through an encrypted connection. */
  #hear(offer: Offer, host: string, visit: Visit): void {
    const received = this.#find(offer, host, this.#namesIn(offer, true), visit);
    if (received === undefined) return;
    received.visit = visit;
    received.host = host;
    this.#consider(received, true);
    this.#report(received);
  }

  #receive(offer: Offer, from: PeerEndpoint, isDirect: boolean): void {
    const names = this.#namesIn(offer, isDirect);
    if (names.length > 0) this.#addresses.heard(offer.run, from.host);
    if (offer.isInvitation) {
      if (names.length > 0) this.#invited(offer, from, names);
      return;
    }
    const received = this.#find(offer, from.host, names, undefined);
    if (received === undefined) return;
    const { echo } = offer;
    const now = performance.now();
    // An echo is the reply to a report, and needs none.
    if (echo === undefined && isDirect) received.heardDirectlyAtMs = now;
    if (echo === undefined && (isDirect || now - received.heardDirectlyAtMs > DIRECT_MS)) received.replyTo = from;
    const isProven = echo !== undefined && Buffer.compare(echo, received.challenge) === 0;
    if (isProven) received.host = from.host;
    const isFirstDirect = isDirect && received.decision === 'none';
    this.#consider(received, isProven);
    if (echo !== undefined || (now - received.reportedAtMs < LEAST_REPORT_GAP_MS && !isFirstDirect)) return;
    received.reportedAtMs = now;
    this.#report(received);
  }

  #invited(invitation: Offer, from: PeerEndpoint, names: readonly string[]): void {
    const report = this.#reportOf(invitation, new Uint8Array(TOKEN_BYTES), names, { ...NOTHING, state: 'asked' });
    this.#listener.send(report, from);
    this.#invitations.invited(invitation, from.host, names[0]);
  }

  /** Returns the targets that include this machine. A sender names an address only to the machine that has it. */
  #namesIn({ to }: Offer, isDirect: boolean): string[] {
    return to.filter((target) => answersTo(this.#options.machine, target) || (isDirect && isAddress(target)));
  }

  /** Returns the offered content, if the peer has it and the sender may know that. A sha1 alone reveals no private content. */
  #contentOf({ sha1, offer, visit }: Received): PeerContent | undefined {
    if (offer.follow) return followedBy(this.#options.peer, keyOf(offer)!);
    const content = this.#options.peer.contents.get(sha1);
    return (visit ? visit.isKnown : !content?.isPrivate) ? content : undefined;
  }

  /** Returns whether accepting would reveal a private content, or announce one that is offered privately. */
  #isHidden({ offer, visit }: Received): boolean {
    const sha1 = firstSha1(offer);
    const content = this.#options.peer.contents.get(sha1);
    if (content) return content.isPrivate && !visit?.isKnown;
    return !visit && this.#offers.values().some((each) => each.sha1 === sha1 && each.visit?.isOver === false);
  }

  #find(offer: Offer, host: string, names: readonly string[], visit: Visit | undefined): Received | undefined {
    if (names.length === 0 || (visit && offer.follow)) return undefined;
    const sha1 = formatInfoHash(offer.infoHash);
    const key = `${sha1} ${Buffer.from(offer.run).toString('hex')} ${visit ? `private ${visit.code}` : keyOf(offer)}`;
    let received = this.#offers.get(key);
    if (received === undefined) {
      if (!makeRoom(this.#offers, performance.now(), (gone) => gone.watched?.end?.())) return undefined;
      const [id, challenge] = [randomBytes(TOKEN_BYTES).toString('hex'), randomBytes(TOKEN_BYTES)];
      received = { ...UNHEARD, id, sha1, offer, host, visit, challenge, names: new Set() };
      this.#offers.set(key, received);
    }
    if (isLater(offer, received.offer)) received.offer = offer;
    for (const name of names) if (received.names.size < MAX_NAMES) received.names.add(name);
    return received;
  }

  /** @param isProven true if the offer is known not to be a replay */
  #consider(received: Received, isProven: boolean): void {
    const isNews = performance.now() - received.heardAtMs >= EXPIRED_MS;
    received.heardAtMs = performance.now();
    if (received.decision !== 'none' || received.isBusy) return;
    if (this.#options.key !== null) {
      // A failure is part of the next report.
      if (isProven) this.#take(received, undefined).catch(() => {});
      return;
    }
    const content = this.#contentOf(received);
    if (received.question === 'compare' && !received.visit?.awaitsConfirmation) received.decision = 'accepted';
    else if (received.question !== undefined) {
      if (isNews) this.#ask(received, received.question);
    } else if (content === undefined || content.isPreview) this.#ask(received, 'get');
    else if (received.offer.follow) received.decision = 'accepted';
    else void this.#checkForStranger(received, content);
  }

  #ask(received: Received, question: Received['question']): void {
    received.question = question;
    if (this.#waits(received)) this.#options.onOffer?.(shown(received));
  }

  #waits(received: Received): boolean {
    const { decision, question, heardAtMs, visit } = received;
    if (decision !== 'none' || question === undefined || performance.now() - heardAtMs >= EXPIRED_MS) return false;
    return visit ? !visit.isOver : question === 'complete' || this.#contentOf(received) === undefined;
  }

  /** Returns the offers that a decision is meant for: the one that the user has seen, and those that look the same. @throws {OfferError} */
  #meant(sha1: string, id: string | undefined): Received[] {
    const all = [...this.#offers.values()].filter((each) => each.sha1 === sha1);
    const waiting = all.filter((each) => this.#waits(each));
    const seen = id === undefined ? (waiting[0] ?? all.at(-1)) : all.find((each) => each.id === id);
    if (seen === undefined) return [];
    const same = waiting.filter((each) => looksSame(each, seen));
    if (id === undefined && same.length < waiting.length) {
      throw new OfferError('AMBIGUOUS_OFFER', `several offers of ${sha1} differ; give the id of the one that you mean`);
    }
    return same.length > 0 ? same : [seen];
  }

  /** A content that is here and intact, or on its way, needs no question. */
  async #checkForStranger(received: Received, content: PeerContent): Promise<void> {
    received.isBusy = true;
    const checked = await checkAgain(content, false).catch(({ message }: Error) => ({ failure: message }));
    received.isBusy = false;
    const visit = content.state === 'seeding' ? undefined : received.visit;
    if (checked === 'needs consent' || visit?.isTrusted === false) this.#ask(received, 'complete');
    else if (visit?.awaitsConfirmation && checked === 'checked') this.#ask(received, 'compare');
    else {
      received.decision = 'accepted';
      received.failure = checked === 'checked' ? undefined : checked.failure;
      if (!visit && content.state !== 'seeding') content.addPeers([{ host: received.host, port: received.offer.port }]);
    }
    this.#report(received);
  }

  /** Resolves once the content is in the peer's list. One that was there already is checked afterwards. */
  async #take(received: Received, folder: string | undefined): Promise<PeerContent> {
    const { peer, downloads, exclusively } = this.#options;
    const { sha1, offer, host, visit } = received;
    const end = (failure: string | undefined) => {
      received.failure = failure;
      received.isBusy = false;
      this.#report(received);
    };
    if (this.#isHidden(received)) throw this.#hide(received);
    received.decision = 'accepted';
    received.isBusy = true;
    if (!offer.follow && !visit) await yieldToFollower(peer, offer, folder ?? downloads);
    const before = offer.follow ? undefined : peer.contents.get(sha1);
    const sender = { host, port: offer.port };
    const { infoHash, name, size } = offer;
    const wanted = { infoHash, name, size, offered: offeredAs(offer), trackers: [], peers: [sender] };
    const get = async () => {
      if (offer.follow) return await follow(peer, offer, sender, folder ?? downloads);
      if (before?.download) requireAsOffered(wanted.offered, { name: before.name!, size: before.download.info.size });
      return await (visit ? visit.get(offer, folder) : peer.contents.download(wanted, { folder: folder ?? downloads }));
    };
    const claimed = { folder: folder ?? downloads, sha1: firstSha1(offer), name: offer.follow && name };
    const content = await (exclusively && !visit ? exclusively(claimed, get) : get()).catch((error: Error) => {
      end(error.message);
      throw error;
    });
    if (content !== before) end(undefined);
    else {
      checkAgain(content, true).then(
        (checked) => {
          // A content that was complete may have dropped the sender meanwhile.
          if (!visit && content.state !== 'seeding') content.addPeers([{ ...sender, isNamed: true }]);
          end(typeof checked === 'string' ? undefined : checked.failure);
        },
        (error: Error) => end(error.message),
      );
    }
    return content;
  }

  /** Answers as a peer without the content would: its user may decline, and with a key it waits for the torrent. */
  #hide(received: Received): OfferError {
    received.decision = this.#options.key === null ? 'declined' : 'accepted';
    received.isBusy = received.decision === 'accepted';
    this.#report(received);
    return new OfferError('PRIVATE', 'the offer is false: it names a private content of this peer, so it was declined');
  }

  #report(received: Received): void {
    const { offer, challenge, names, visit, replyTo, watched } = received;
    const content = this.#contentOf(received);
    // Changes are reported immediately. The next offer may take a second.
    if (watched?.content !== content) {
      watched?.end?.();
      const end = content?.on(({ type }) => {
        if (type === 'state' && performance.now() - received.heardAtMs < EXPIRED_MS) this.#report(received);
      });
      received.watched = { content, end };
    }
    // The user has fetched it in another way, for example after a look at its files.
    if (received.decision === 'none' && received.question === 'get' && !visit && content?.isPreview === false) {
      received.decision = 'accepted';
    }
    const present = content && (offer.follow ? followerProgress(this.#options.peer, content) : progressOf(content));
    const report = this.#reportOf(offer, challenge, [...names], progressFor(received, present));
    received.hasUpdated ||= content?.update?.state === 'updating';
    if (visit) visit.report({ ...report, ...(received.hasUpdated && replacedBy(content)) });
    else if (replyTo) this.#listener.send(report, replyTo);
  }

  #reportOf({ infoHash, run }: Offer, challenge: Uint8Array, names: readonly string[], progress: Progress): Report {
    const [calledAs, ...alsoCalled] = names;
    const about = { ...this.#listener.identity, port: this.#options.peer.port, calledAs, alsoCalled };
    return { kind: 'report', infoHash, run, challenge, ...about, ...progress };
  }
}

const UNHEARD = {
  replyTo: undefined,
  decision: 'none',
  question: undefined,
  isBusy: false,
  failure: undefined,
  hasUpdated: false,
  heardAtMs: Number.NEGATIVE_INFINITY,
  heardDirectlyAtMs: Number.NEGATIVE_INFINITY,
  reportedAtMs: Number.NEGATIVE_INFINITY,
  watched: undefined,
} as const;

/**
 * Forgets an offer that nobody repeats any more if there are too many. A peer that runs for months would otherwise ignore new ones.
 * @returns false if there is no room for another offer
 */
export function makeRoom<Entry extends Pick<Received, 'decision' | 'heardAtMs'>>(
  offers: Map<string, Entry>,
  nowMs: number,
  onForgotten?: (offer: Entry) => void,
): boolean {
  const all = [...offers];
  const undecided = all.filter(([, { decision }]) => decision === 'none');
  if (undecided.length < MAX_UNDECIDED && all.length < MAX_OFFERS) return true;
  const crowd = undecided.length >= MAX_UNDECIDED ? undecided : all;
  const silent = crowd.find(([, { heardAtMs }]) => nowMs - heardAtMs > EXPIRED_MS);
  if (silent) onForgotten?.(silent[1]);
  return silent !== undefined && offers.delete(silent[0]);
}

function progressFor({ decision, isBusy, failure }: Received, present: Progress | undefined): Progress {
  const bytesDone = present?.bytesDone ?? 0;
  if (isBusy) return { ...NOTHING, bytesDone, state: 'downloading' };
  if (decision === 'none') return { ...NOTHING, state: 'asked' };
  if (decision === 'declined') return { ...NOTHING, state: 'declined' };
  if (failure !== undefined) return { ...NOTHING, bytesDone, state: 'paused', reason: failure };
  // If the user removed an accepted content, it must not return before it is sent again.
  return present ?? { ...NOTHING, state: 'declined' };
}

function looksSame(one: Received, other: Received): boolean {
  const looks = ({ sha1, offer, visit }: Received) => [sha1, offer.name, offer.size, visit?.code, keyOf(offer)];
  return looks(one).every((value, i) => value === looks(other)[i]);
}

function shown({ id, sha1, offer: { name, size, from, isMirror, follow }, host, visit }: Received): UndecidedOffer {
  const sent = visit && {
    isPrivate: true as const,
    ...(visit.code && { code: visit.code }),
    ...(isMirror && { isMirror }),
  };
  return { id, sha1, name, size, from, host, ...sent, ...(follow && { isFollowed: true }) };
}
