// The sender's end of the channels of one run. It carries the offer to the machines that follow the invitation, and
// their reports back. For a private content, those that are admitted get the run's pass and each other's addresses.

import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import { SilentConnections } from '../../../net/tcp/silent-connections.ts';
import type { TlsKey } from '../../../peer/base/encryption/psk-tls.ts';
import type { TlsLink } from '../../../peer/base/encryption/tls-link.ts';
import { PeerTransportError } from '../../../peer/base/transport/peer-transport.ts';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import { Allowance } from '../../../peer/discovery/local/allowance.ts';
import type { SigningKey } from '../../../runtime/ed25519.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { type Identity, INVITATION_ID_BYTES } from '../../machines/machine-messages.ts';
import { sentAs } from '../../machines/targets.ts';
import { decodeOfferMessage, encodeOfferMessage, type Offer, type Report } from '../offer-messages.ts';
import type { SendingPeer } from '../sending-peer.ts';
import { Channel, channelKey } from './channel.ts';
import { ChannelError, type ChannelMessage, NONCE_BYTES } from './channel-messages.ts';
import type { Confirmations } from './confirmations.ts';
import { type Joined, PeerExchange } from './peer-exchange.ts';
import { hasSignedChannel, keyOfPass, proofOfKey, signChannel } from './proofs.ts';
import { PAIRINGS, pairAsSender } from './short-code.ts';

/** Channels for one content. One more closes the oldest of the address that has the most. */
const MAX_CHANNELS = boundByDescriptors(1_000, 1 / 4);
/** A recipient with too many undecided offers does not answer for a while. */
const SILENCE_MS = 60_000;
/** Recipients are told of each other this often, so that their firewalls stay open for each other. */
const EXCHANGE_MS = 10_000;

export interface ChannelSenderOptions {
  readonly peer: SendingPeer;
  /** The key for sending. Without one, each channel of a private content has a short code. */
  readonly key: MemberKey | null;
  /** It is private if it has `sent`. */
  readonly content: PeerContent;
  /** The machines and labels that the user named. */
  readonly to: readonly string[];
  /** Returns the key of the offered version; undefined if this peer only passes the content on. */
  readonly signerFor?: ((caller: Caller) => SigningKey | undefined) | undefined;
  /** Without a key, a machine learns nothing about a private content until the user has confirmed its code. */
  readonly confirmations?: Confirmations | undefined;
}

/** Who a machine says it is, and the target that it answers to. */
export interface Caller extends Identity {
  readonly calledAs: string;
}

/** What the channels need to know about their run. */
export interface OfferRun {
  /** Returns whether the run owes this process an offer. */
  isOwed(caller: Caller): boolean;
  offerFor(caller: Caller): Offer;
  /**
   * @param code for both users to compare, if there is no key
   * @returns false if the machine must not get the content
   */
  receive(report: Report, host: string, code: string | undefined, reply: (offer: Offer) => void): boolean;
}

/** What leads to a private content. */
interface Secrets {
  readonly secret: Uint8Array;
  /** New for each run, so that nothing that a machine has learned in an earlier one gets it a byte. */
  readonly pass: Uint8Array;
  readonly key: TlsKey;
}

interface Pairing {
  readonly code: string;
  /** It has signed the channel. */
  readonly recipientKey: string;
}

interface Guest extends Joined {
  readonly channel: Channel;
  readonly caller: Caller;
  /** Only for a private content without a key. */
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

export class ChannelSender {
  /** Stands for the content in invitations. */
  readonly id: Uint8Array;
  readonly #scope: Scope;
  readonly #options: ChannelSenderOptions;
  readonly #channels = new SilentConnections<Channel>({ total: MAX_CHANNELS, perSource: MAX_CHANNELS }, (channel) =>
    channel.close('there are too many channels'),
  );
  readonly #guests = new Set<Guest>();
  readonly #exchange: PeerExchange;
  readonly #pairings: Allowance;
  /** Undefined for a public content. */
  readonly #secrets: Secrets | undefined;
  /** The machines that this side is connecting to. */
  readonly #dialing = new Set<string>();
  #run!: OfferRun;

  constructor(options: ChannelSenderOptions) {
    const scope = options.peer.scope.child();
    this.#scope = scope;
    this.#options = options;
    this.#pairings = new Allowance(PAIRINGS, scope.clock);
    const needsSwarm = () => options.content.download?.connections.needsSwarm ?? true;
    this.#exchange = new PeerExchange(needsSwarm, scope.random.next);
    this.id = scope.random.bytes(INVITATION_ID_BYTES);
    this.#secrets = options.content.sent && this.#openPass(options.content.sent.secret);
  }

  get isPublic(): boolean {
    return this.#secrets === undefined;
  }

  /** Accepts channels from now on. */
  listen(run: OfferRun): void {
    const { peer, key } = this.#options;
    this.#run = run;
    const stopListening = peer.manager.pskTls.listen(channelKey(key, this.id), (link) => this.#open(link));
    this.#scope.signal.addEventListener('abort', stopListening);
  }

  /** Opens a channel from this side, to a machine that was invited to a public content and cannot connect. */
  dial(machine: PeerEndpoint): void {
    const { peer, key } = this.#options;
    const name = formatEndpoint(machine);
    if (this.#dialing.has(name)) return;
    this.#dialing.add(name);
    this.#scope.spawn(async (signal) => {
      try {
        const link = await peer.manager.pskTls.connect(machine, channelKey(key, this.id), { signal });
        if (signal.aborted) link.close();
        else this.#open(link);
      } catch (error) {
        if (!(error instanceof PeerTransportError)) throw error;
        this.#scope.logger.debug(`cannot open a channel to ${name}: ${error.message}`);
      } finally {
        this.#dialing.delete(name);
      }
    });
  }

  /** Sends the offer to each connected machine. */
  repeat(): void {
    for (const guest of this.#guests) this.#offerTo(guest);
    this.#exchange.update();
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

  #openPass(secret: Uint8Array): Secrets {
    const { peer, content } = this.#options;
    const pass = this.#scope.random.bytes(NONCE_BYTES);
    const key = keyOfPass(pass, content.infoHash);
    const access = peer.manager.sentKeys.open(content, key);
    // Not deferred: the next run of the same content begins in the same moment, and must find this one ended.
    this.#scope.signal.addEventListener('abort', () => access.release());
    this.#scope.every(EXCHANGE_MS, () => this.#exchange.repeat());
    return { secret, pass, key };
  }

  #open(link: TlsLink): void {
    const channel = new Channel(link, SILENCE_MS, this.#scope);
    this.#channels.enter(channel, channel.host);
    channel.scope.defer(() => this.#channels.leave(channel));
    this.#scope.spawn(() => channel.talk(() => this.#greet(channel)));
  }

  async #greet(channel: Channel): Promise<void> {
    const { key, to, confirmations } = this.#options;
    const hello = await channel.expect('hello');
    const { calledAs, port } = hello;
    if (!to.some((target) => sentAs(target) === calledAs)) return channel.close('the machine was not invited');
    // With a key, a public offer starts its download immediately. A private one still needs the pass.
    if (this.isPublic && !this.#run.isOwed(hello)) return channel.close('the delivery is not for this machine');
    const needsCode = key === null && !this.isPublic;
    if (needsCode && !this.#pairings.take()) return channel.close('too many codes were tried');
    const pairing = needsCode ? await pair(channel, hello) : undefined;
    const endpoint = { host: channel.host, port };
    const guest: Guest = { channel, caller: hello, pairing, endpoint, ...NEWCOMER };
    this.#guests.add(guest);
    if (!pairing || confirmations!.answerFor(pairing.recipientKey)) this.#trust(guest);
    else this.#offerTo(guest);
    await this.#serve(guest).finally(() => {
      this.#guests.delete(guest);
      this.#exchange.leave(guest);
    });
  }

  async #serve(guest: Guest): Promise<never> {
    const { channel } = guest;
    for (;;) {
      const message = await channel.next();
      if (message.kind === 'report') {
        const report = decodeOfferMessage('report', message.bytes);
        if (report) this.#reported(guest, report);
      } else if (message.kind === 'accept') {
        guest.hasAccepted = true;
        this.#admit(guest);
      } else if (message.kind === 'joined' && !guest.hasJoined) {
        guest.hasJoined = true;
        this.#joinExchange(guest);
      }
    }
  }

  #reported(guest: Guest, report: Report): void {
    guest.report = report;
    const { channel, pairing, verdict } = guest;
    const shown = verdict === 'yes' ? report : unconfirmed(report, verdict === 'no');
    const code = verdict === 'yes' || verdict === 'asking' ? pairing?.code : undefined;
    const reply = (offer: Offer) => this.#offerTo(guest, offer);
    if (this.#run.receive(shown, channel.host, code, reply)) guest.isMeant = true;
    if (!guest.isMeant) channel.close('the delivery is not for this machine');
    else if (verdict === 'unasked') this.#askUser(guest, report.name);
    else this.#admit(guest);
    this.#exchange.update();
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
    const { channel, pairing, caller } = guest;
    const secrets = this.#secrets;
    guest.verdict = 'yes';
    if (pairing) channel.send({ kind: 'confirmed' });
    if (secrets) channel.send({ kind: 'proof', bytes: channel.proofOf(secrets.secret) });
    const signer = this.#options.signerFor?.(caller);
    const signature = signer && signChannel(channel, signer);
    channel.send({ kind: 'terms', proof: secrets && proofOfKey(channel, secrets.key), signature });
    this.#offerTo(guest);
  }

  #admit(guest: Guest): void {
    if (!this.#secrets || guest.isAdmitted || !guest.isMeant || !guest.hasAccepted || guest.verdict !== 'yes') return;
    const { channel } = guest;
    guest.isAdmitted = true;
    this.#scope.logger.debug(`admitted the recipient at ${channel.host}`);
    channel.send({ kind: 'pass', bytes: this.#secrets.pass });
    channel.send({ kind: 'secret', bytes: this.#secrets.secret });
    this.#joinExchange(guest);
  }

  #offerTo({ channel, verdict, caller }: Guest, offer?: Offer): void {
    if (verdict !== 'yes') channel.send({ kind: 'unconfirmed', isAsking: verdict === 'asking' });
    else channel.send({ kind: 'offer', bytes: encodeOfferMessage(offer ?? this.#run.offerFor(caller)) });
  }

  #joinExchange(guest: Guest): void {
    if (guest.isAdmitted && guest.hasJoined) this.#exchange.join(guest);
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
  const { kind, run, machine, instance, name, port, calledAs, alsoCalled } = report;
  const claim = { kind, run, machine, instance, name, port, calledAs, alsoCalled };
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
