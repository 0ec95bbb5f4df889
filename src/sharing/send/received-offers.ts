// The offers that this machine has received. Each channel leads to the `ReceivedOffer` of its run, and
// so does each decision of the user.

import { join } from 'node:path';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { KeyedQueue } from '../../runtime/queue.ts';
import type { Scope } from '../../runtime/scope.ts';
import { MachineListener, type MachineListenerOptions } from '../machines/machine-listener.ts';
import type { ForeignOffer, Invitation } from '../machines/machine-messages.ts';
import { ForeignOffers } from '../machines/other-protocol.ts';
import { answersTo, isAddress } from '../machines/targets.ts';
import { ChannelReceiver, type ChannelReceiverOptions, type IncomingCode } from './channel/channel-receiver.ts';
import type { OfferChannel, OfferChannelOptions } from './channel/offer-channel.ts';
import type { DeliveryMode } from './delivery-mode.ts';
import { keyOf } from './followed-offer.ts';
import { OfferError } from './offer-error.ts';
import type { Offer } from './offer-messages.ts';
import {
  EXPIRED_MS,
  ReceivedOffer,
  type ReceivingOptions,
  type Reception,
  type UndecidedOffer,
} from './received-offer.ts';
import { folderAmong, SenderAddresses } from './sender-folder.ts';

/**
 * Offers without a key may come from anybody. This many wait for the user: enough for a room in which everybody sends a
 * file.
 */
const MAX_UNDECIDED = 100;
/** Maximum number of offers to remember. */
export const MAX_OFFERS = 1_000;
/** After this time, a known name at another address is more likely the same machine than a second one. */
const NAMESAKE_MS = 3_600_000;

const NOT_IN_BULK: Partial<Record<DeliveryMode, string>> = {
  update: 'it is an update, which may delete files',
  follow: 'it will keep changing',
};

export type { IncomingCode, UndecidedOffer };

export interface ReceivedOffersOptions
  extends ReceivingOptions,
    Pick<OfferChannelOptions, 'downloads' | 'exclusively'>,
    Pick<ChannelReceiverOptions, 'onCode'>,
    Pick<MachineListenerOptions, 'machine' | 'named'> {}

/**
 * Receives the offers of other machines. Offers of senders with the key are accepted immediately, others wait for the user.
 * Every offer is answered with a report. More follow when the user decides, and when the download is complete or stops.
 */
export class ReceivedOffers {
  readonly #options: ReceivedOffersOptions;
  readonly #scope: Scope;
  readonly #reception: Reception;
  readonly #listener: MachineListener;
  readonly #invitations: ChannelReceiver;
  readonly #foreign: ForeignOffers;
  readonly #offers = new Map<string, ReceivedOffer>();
  readonly #addresses = new SenderAddresses(MAX_OFFERS);

  static async open(options: ReceivedOffersOptions): Promise<ReceivedOffers> {
    const offers = new ReceivedOffers(options);
    try {
      await offers.#scope.run(() => offers.#listener.listen());
      return offers;
    } catch (error) {
      await offers.close();
      throw error;
    }
  }

  private constructor(options: ReceivedOffersOptions) {
    this.#options = options;
    const { peer } = options;
    const scope = peer.scope.child();
    this.#scope = scope;
    this.#listener = new MachineListener({
      ...options,
      scope,
      discovery: peer.machineDiscovery,
      port: peer.port,
      onInvitation: (...invitation) => this.#invited(...invitation),
      onCall: (...call) => this.#addresses.noteCall(...call),
    });
    this.#foreign = new ForeignOffers(scope);
    const isOfferedPrivately = (sha1: string) =>
      this.#offers.values().some((each) => each.sha1 === sha1 && each.channel.isPrivate && !each.channel.isOver);
    const offersOf = (sha1: string) => [...this.#offers.values()].filter((each) => each.sha1 === sha1);
    const lookUps = { isOfferedPrivately, offersOf };
    this.#reception = { ...options, scope, listener: this.#listener, arrivals: new KeyedQueue(), ...lookUps };
    this.#invitations = new ChannelReceiver({
      ...options,
      scope,
      identity: this.#listener.identity,
      onChannelOffer: (...offer) => this.#offered(...offer),
    });
  }

  /** The offers that wait for the user, oldest first. Of several that look the same, only the oldest is listed. */
  get undecided(): readonly UndecidedOffer[] {
    const waiting = [...this.#offers.values()].filter((each) => each.waitsForUser);
    return waiting.filter((each) => waiting.find((other) => looksSame(other, each)) === each).map((each) => each.shown);
  }

  /** The codes that their senders have yet to confirm. */
  get codes(): IncomingCode[] {
    return this.#invitations.codes;
  }

  /**
   * Downloads an offered content.
   * @param folder where to save it, an absolute path; the default folder for downloads if omitted
   * @param id of the offer that the user has seen
   * @param inBulk true if the user has not looked at this offer by itself. It is then saved in a folder of its sender,
   *   inside `folder`
   * @returns undefined if there is no such offer
   * @throws {OfferError}; as `ContentList.download`
   */
  async accept(sha1: string, folder?: string, id?: string, inBulk = false): Promise<PeerContent | undefined> {
    const [first, ...others] = this.#meant(sha1, id);
    if (first === undefined) return undefined;
    // A public offer has no code, so only its id shows that the user has seen what it does.
    if (NOT_IN_BULK[first.mode] && !first.channel.isPrivate && id === undefined) {
      const message = `${NOT_IN_BULK[first.mode]}; accept it with \`swarmkeeper accept\`, or give its id`;
      throw new OfferError('AMBIGUOUS_OFFER', message);
    }
    const place = inBulk ? this.#placeInBulk(first, folder) : folder;
    const content = await first.accept(place);
    for (const other of others) other.acceptUnattended(place);
    return content;
  }

  /** @param id by default all offers of the content are declined @returns false if there is no such offer */
  decline(sha1: string, id?: string): boolean {
    const waiting = this.undecided.filter((each) => each.sha1 === sha1).map((each) => each.id);
    const meant = (id === undefined && waiting.length > 0 ? waiting : [id]).flatMap((each) => this.#meant(sha1, each));
    for (const received of meant) received.decline();
    return meant.length > 0;
  }

  /** Can be called twice. */
  close(): Promise<void> {
    return this.#scope.close();
  }

  /** @throws {OfferError} NOT_IN_BULK if accepting does more than add files once */
  #placeInBulk(received: ReceivedOffer, folder = this.#options.downloads): string {
    const why = NOT_IN_BULK[received.mode];
    if (why) throw new OfferError('NOT_IN_BULK', `${why}, so it must be accepted by itself`);
    const recent = [...this.#offers.values()].filter(
      ({ decision, receivedAtMs }) => decision !== 'declined' && this.#scope.clock.now() - receivedAtMs < NAMESAKE_MS,
    );
    const sender = ({ offer, channel }: ReceivedOffer) => ({
      from: offer.from,
      host: this.#addresses.of(channel.host),
    });
    return join(folder, folderAmong(sender(received), recent.map(sender)));
  }

  #invited(invitation: Invitation | ForeignOffer, from: PeerEndpoint): void {
    const names = this.#namesIn(invitation);
    if (names.length === 0 || this.#invitations.hasChannel(invitation)) return;
    const claim = this.#listener.claim(names);
    const refusal = invitation.kind === 'invitation' ? undefined : this.#foreign.refuse(invitation, from.host, claim);
    this.#listener.send(refusal ?? { kind: 'ack', id: invitation.id, ...claim }, from);
    // The sender of a foreign invitation reads the refusal only in a channel.
    if (invitation.kind !== 'foreignOffer') this.#invitations.follow({ ...invitation, claim, refusal }, from.host);
  }

  #offered(offer: Offer, channel: OfferChannel): void {
    const names = this.#namesIn(offer);
    if (names.length === 0 || (offer.mode === 'follow' && channel.isPrivate)) return;
    this.#find(offer, channel)?.receive(offer, names, channel);
  }

  /** Returns the targets that include this machine. A sender names an address only to the machine that has it. */
  #namesIn({ to }: Pick<Offer, 'to'>): string[] {
    return to.filter((target) => answersTo(this.#listener.named, target) || isAddress(target));
  }

  /** @returns undefined if there is no room for a new one */
  #find(offer: Offer, channel: OfferChannel): ReceivedOffer | undefined {
    // Others know the run too. With the signer in the key, no stranger's offer can borrow the signature of a later channel.
    const sender = [channel.isPrivate, channel.code, channel.signer, keyOf(offer)];
    const key = [formatInfoHash(offer.infoHash), Buffer.from(offer.run).toString('hex'), ...sender].join();
    let received = this.#offers.get(key);
    if (received === undefined) {
      if (!makeRoom(this.#offers, this.#scope.clock.now(), (gone) => gone.forget())) return undefined;
      received = new ReceivedOffer(offer, channel, this.#reception);
      this.#offers.set(key, received);
    }
    return received;
  }

  /**
   * Returns the offers that a decision is meant for: the one that the user has seen, and those that look the same.
   * @throws {OfferError}
   */
  #meant(sha1: string, id: string | undefined): ReceivedOffer[] {
    const all = this.#reception.offersOf(sha1);
    const waiting = all.filter((each) => each.waitsForUser);
    const seen = id === undefined ? (waiting[0] ?? all.at(-1)) : all.find((each) => each.id === id);
    if (seen === undefined) return [];
    const same = waiting.filter((each) => looksSame(each, seen));
    if (id === undefined && same.length < waiting.length) {
      throw new OfferError('AMBIGUOUS_OFFER', `several offers of ${sha1} differ; give the id of the one that you mean`);
    }
    return same.length > 0 ? same : [seen];
  }
}

/**
 * Forgets an offer that nobody repeats any more if there are too many. A peer that runs for months would otherwise
 * ignore new ones.
 * @returns false if there is no room for another offer
 */
export function makeRoom<Received extends Pick<ReceivedOffer, 'decision' | 'receivedAtMs'>>(
  offers: Map<string, Received>,
  nowMs: number,
  onForgotten?: (offer: Received) => void,
): boolean {
  const all = [...offers];
  const undecided = all.filter(([, { decision }]) => decision === 'none');
  if (undecided.length < MAX_UNDECIDED && all.length < MAX_OFFERS) return true;
  const crowd = undecided.length >= MAX_UNDECIDED ? undecided : all;
  const silent = crowd.find(([, { receivedAtMs }]) => nowMs - receivedAtMs > EXPIRED_MS);
  if (silent) onForgotten?.(silent[1]);
  return silent !== undefined && offers.delete(silent[0]);
}

function looksSame(one: ReceivedOffer, other: ReceivedOffer): boolean {
  const traits = ({ sha1, mode, offer, channel }: ReceivedOffer) => [
    sha1,
    mode,
    offer.name,
    offer.size,
    channel.code,
    keyOf(offer),
  ];
  return traits(one).every((value, i) => value === traits(other)[i]);
}
