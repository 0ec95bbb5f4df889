// One run of `send`: carries the offer of a sent content to the machines that follow its invitation, and their reports
// back. Those that are admitted get the run's pass and each other's addresses.

import { INFO_HASH_BYTES } from '../../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import { SilentConnections } from '../../../net/tcp/silent-connections.ts';
import type { TlsKey } from '../../../peer/base/encryption/psk-tls.ts';
import type { Access } from '../../../peer/base/encryption/sent-keys.ts';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import { Allowance } from '../../../peer/discovery/local/allowance.ts';
import type { SigningKey } from '../../../runtime/ed25519.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { DeliveryMode } from '../delivery-mode.ts';
import { decodeMessage, encodeMessage, type Offer, type Report } from '../offer-messages.ts';
import type { SendingPeer } from '../sending-peer.ts';
import { sentAs } from '../targets.ts';
import { Channel, channelKey } from './channel.ts';
import { ChannelError, type ChannelMessage, NONCE_BYTES } from './channel-messages.ts';
import type { Confirmations } from './confirmations.ts';
import { Introductions, type Joined } from './peer-exchange.ts';
import { hasSignedChannel, keyOfPass, proofOfKey, signChannel } from './proofs.ts';
import { PAIRINGS, pairAsSender } from './short-code.ts';

/** Channels for one content. One more closes the oldest of the address that has the most. */
const MAX_CHANNELS = boundByDescriptors(1_000, 1 / 4);
/** A recipient with too many undecided offers does not answer for a while. */
const SILENCE_MS = 60_000;
/** Recipients hear of each other this often, so that their firewalls stay open for each other. */
const INTRODUCE_MS = 10_000;

export interface PrivateSenderOptions {
  readonly peer: SendingPeer;
  /** The key for sending. Without one, each channel has a short code. */
  readonly key: MemberKey | null;
  /** A complete content with `sent`. */
  readonly content: PeerContent;
  /** The machines and labels that the user named. */
  readonly to: readonly string[];
  /** The targets may come from several commands. */
  readonly termsFor: (calledAs: string, peer: PeerEndpoint) => Terms;
  /** Needed without a key. A machine learns nothing about the content until the user has confirmed its code. */
  readonly confirmations?: Confirmations | undefined;
}

interface Terms {
  readonly mode: DeliveryMode;
  /** From `encodeVersion`. A machine updates its earlier delivery with the same key. */
  readonly version: Uint8Array | undefined;
  /** The key of that version; undefined if this peer only passes the content on. */
  readonly signer: SigningKey | undefined;
}

interface Pairing {
  readonly code: string;
  /** It has signed the channel. */
  readonly recipientKey: string;
}

interface Guest extends Joined, Terms {
  readonly channel: Channel;
  readonly calledAs: string;
  /** Only without a key. */
  readonly pairing: Pairing | undefined;
  /** Its latest one. */
  report: Report | undefined;
  /** What the sender's user has said about it. `queued`: another channel of the machine may bring the answer. */
  verdict: 'unasked' | 'queued' | 'asking' | 'yes' | 'no';
  hasAccepted: boolean;
  /** True once a report has shown that the delivery is for this machine, and not for an earlier one at its address. */
  isMeant: boolean;
  /** True once all of that holds. Before that, it gets no byte and learns of no other recipient. */
  isAdmitted: boolean;
  /** True once it has the content's torrent. */
  hasJoined: boolean;
}

export class PrivateSender {
  /** Stands for the content in invitations. */
  readonly id: Uint8Array;
  /**
   * `ContentOffers` sets this.
   * @param code for both users to compare, if there is no key
   * @returns false if the machine must not get the content
   */
  onReport?: (report: Report, host: string, code: string | undefined, reply: (offer: Offer) => void) => boolean;
  readonly #scope: Scope;
  readonly #options: PrivateSenderOptions;
  readonly #channels = new SilentConnections<Channel>({ total: MAX_CHANNELS, perSource: MAX_CHANNELS }, (channel) =>
    channel.close('there are too many channels'),
  );
  readonly #guests = new Set<Guest>();
  readonly #introductions: Introductions;
  readonly #pairings: Allowance;
  /** New for each run, so that nothing that a machine has learned in an earlier one gets it a byte. */
  readonly #pass: Uint8Array;
  readonly #key: TlsKey;
  readonly #access: Access;
  #offerFor: ((calledAs: string, peer: PeerEndpoint) => Offer) | undefined;

  constructor(options: PrivateSenderOptions) {
    const scope = options.peer.scope.child();
    this.#scope = scope;
    this.#options = options;
    this.#pairings = new Allowance(PAIRINGS, scope.clock);
    const needsSwarm = () => options.content.download?.connections.needsSwarm ?? true;
    this.#introductions = new Introductions(needsSwarm, scope.random.next);
    this.id = scope.random.bytes(INFO_HASH_BYTES);
    this.#pass = scope.random.bytes(NONCE_BYTES);
    this.#key = keyOfPass(this.#pass, options.content.infoHash);
    this.#access = options.peer.manager.sentKeys.open(options.content, this.#key);
    const stopListening = options.peer.manager.pskTls.listen(channelKey(options.key, this.id), (link) => {
      const channel = new Channel(link, SILENCE_MS, scope);
      this.#channels.enter(channel, channel.host);
      channel.scope.defer(() => this.#channels.leave(channel));
      scope.spawn(() => channel.talk(() => this.#greet(channel)));
    });
    // Not deferred: the next run of the same content begins in the same moment, and must find this one ended.
    scope.signal.addEventListener('abort', () => {
      stopListening();
      this.#access.release();
    });
    scope.every(INTRODUCE_MS, () => this.#introductions.repeat());
  }

  /** Sends the offer to each connected machine. */
  ask(offerFor: (calledAs: string, peer: PeerEndpoint) => Offer): void {
    this.#offerFor = offerFor;
    for (const guest of this.#guests) this.#offerTo(guest);
    this.#introductions.update();
  }

  /** Closes the channels of the machines that need no more offers. */
  dismiss(isSettled: (report: Report) => boolean): void {
    for (const { channel, report } of this.#guests) {
      if (report && isSettled(report)) channel.close('the machine needs nothing more');
    }
  }

  /** Recipients that were admitted continue, until the content is sent again. */
  close(): Promise<void> {
    return this.#scope.close();
  }

  async #greet(channel: Channel): Promise<void> {
    const { key, to, confirmations, termsFor } = this.#options;
    const hello = await channel.expect('hello');
    const { calledAs, port } = hello;
    if (!to.some((target) => sentAs(target) === calledAs)) return channel.close('the machine was not invited');
    if (key === null && !this.#pairings.take()) return channel.close('too many codes were tried');
    const pairing = key === null ? await pair(channel, hello) : undefined;
    const endpoint = { host: channel.host, port };
    const { mode, version, signer } = termsFor(calledAs, endpoint);
    const guest: Guest = { channel, calledAs, pairing, endpoint, mode, version, signer, ...NEWCOMER };
    this.#guests.add(guest);
    if (!pairing || confirmations!.answerFor(pairing.recipientKey)) this.#trust(guest);
    else this.#offerTo(guest);
    await this.#serve(guest).finally(() => {
      this.#guests.delete(guest);
      this.#introductions.leave(guest);
    });
  }

  async #serve(guest: Guest): Promise<never> {
    const { channel } = guest;
    for (;;) {
      const message = await channel.next();
      if (message.kind === 'report') {
        const report = decodeMessage(message.bytes);
        if (report?.kind === 'report') this.#reported(guest, report);
      } else if (message.kind === 'accept') {
        guest.hasAccepted = true;
        this.#admit(guest);
      } else if (message.kind === 'joined' && !guest.hasJoined) {
        guest.hasJoined = true;
        this.#introduceNew(guest);
      }
    }
  }

  #reported(guest: Guest, report: Report): void {
    guest.report = report;
    const { channel, pairing, verdict } = guest;
    const shown = verdict === 'yes' ? report : unconfirmed(report, verdict === 'no');
    const code = verdict === 'yes' || verdict === 'asking' ? pairing?.code : undefined;
    const reply = (offer: Offer) => this.#offerTo(guest, offer);
    if (this.onReport?.(shown, channel.host, code, reply)) guest.isMeant = true;
    if (!guest.isMeant) channel.close('the delivery is not for this machine');
    else if (verdict === 'unasked') this.#askUser(guest, report.name);
    else this.#admit(guest);
    this.#introductions.update();
  }

  #askUser(guest: Guest, name: string): void {
    const { channel } = guest;
    const { code, recipientKey } = guest.pairing!;
    const tell = (verdict: Guest['verdict']) => {
      guest.verdict = verdict;
      this.#offerTo(guest);
    };
    guest.verdict = 'queued';
    channel.scope.spawn(async (signal) => {
      const question = { name, host: channel.host, code, signal };
      const asked = this.#options.confirmations!.ask(recipientKey, question, () => tell('asking'));
      const isSame = await asked.catch((error) => {
        signal.throwIfAborted();
        this.#scope.logger.warn(`cannot confirm a code, so it is rejected: ${error}`);
        return false;
      });
      if (isSame) this.#trust(guest);
      else tell('no');
    });
  }

  /** From here on, the machine learns about the content. */
  #trust(guest: Guest): void {
    const { channel, pairing, signer } = guest;
    guest.verdict = 'yes';
    if (pairing) channel.send({ kind: 'confirmed' });
    channel.send({ kind: 'proof', bytes: channel.proofOf(this.#options.content.sent!.secret) });
    const signed = signer && { signature: signChannel(channel, signer) };
    channel.send({ kind: 'terms', proof: proofOfKey(channel, this.#key), ...signed });
    this.#offerTo(guest);
  }

  #admit(guest: Guest): void {
    if (guest.isAdmitted || !guest.isMeant || !guest.hasAccepted || guest.verdict !== 'yes') return;
    const { channel } = guest;
    guest.isAdmitted = true;
    this.#scope.logger.debug(`admitted the recipient at ${channel.host}`);
    channel.send({ kind: 'pass', bytes: this.#pass });
    channel.send({ kind: 'secret', bytes: this.#options.content.sent!.secret });
    this.#introduceNew(guest);
  }

  #offerTo(guest: Guest, offer = this.#offerFor?.(guest.calledAs, guest.endpoint)): void {
    const { channel, verdict, mode, version } = guest;
    if (verdict !== 'yes') channel.send({ kind: 'unconfirmed', isAsking: verdict === 'asking' });
    else if (offer) channel.send({ kind: 'offer', bytes: encodeMessage({ ...offer, mode, version }) });
  }

  #introduceNew(guest: Guest): void {
    if (guest.isAdmitted && guest.hasJoined) this.#introductions.join(guest);
  }
}

/** @throws {ChannelError} */
async function pair(channel: Channel, { publicKey, signature }: ChannelMessage & { kind: 'hello' }): Promise<Pairing> {
  const recipientKey = Buffer.from(publicKey ?? []).toString('hex');
  const isSigned = signature !== undefined && hasSignedChannel(signature, channel, recipientKey);
  if (!isSigned) throw new ChannelError('the machine has not signed the channel');
  return { code: await pairAsSender(channel), recipientKey };
}

/** A machine that is not confirmed may be anybody, so its report only says who it claims to be. */
function unconfirmed(report: Report, isRejected: boolean): Report {
  const { kind, infoHash, run, challenge, machine, instance, name, port, calledAs, alsoCalled } = report;
  const claim = { kind, infoHash, run, challenge, machine, instance, name, port, calledAs, alsoCalled };
  const progress = { bytesDone: 0, bytesPerSecond: 0 };
  if (isRejected) return { ...claim, ...progress, state: 'declined', reason: 'you said that it shows another code' };
  return { ...claim, ...progress, state: 'asked', reason: 'you have not confirmed its code yet' };
}

const NEWCOMER = {
  report: undefined,
  verdict: 'unasked',
  hasAccepted: false,
  isMeant: false,
  isAdmitted: false,
  hasJoined: false,
} as const;
