// One run of `send`: carries the offer of a sent content to the machines that follow its invitation, and their reports
// back. Those that are admitted get the run's pass and each other's addresses.

import { INFO_HASH_BYTES } from '../../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import { SilentConnections } from '../../../net/tcp/silent-connections.ts';
import type { SigningKey } from '../../../runtime/ed25519.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import type { TlsKey } from '../../base/encryption/psk-tls.ts';
import type { Access } from '../../base/encryption/sent-keys.ts';
import type { PeerContent } from '../../content/peer-content.ts';
import { Allowance } from '../../discovery/local/allowance.ts';
import type { DeliveryMode } from '../delivery-mode.ts';
import { decodeMessage, encodeMessage, type Offer, type Report } from '../offer-messages.ts';
import type { SendingPeer } from '../sending-peer.ts';
import { sentAs } from '../targets.ts';
import { Channel, channelKey } from './channel.ts';
import { NONCE_BYTES } from './channel-messages.ts';
import { Introductions, type Joined } from './introductions.ts';
import { keyOfPass, proofOfKey, provesKey, signChannel } from './proofs.ts';
import { PAIRINGS, pairAsSender } from './short-code.ts';

/** Channels for one content. One more closes the oldest of the address that has the most. */
const MAX_CHANNELS = boundByDescriptors(1_000, 1 / 4);
/** A recipient with too many undecided offers does not answer for a while. */
const SILENCE_MS = 60_000;
/** Recipients hear of each other this often, so that their firewalls stay open for each other. */
const INTRODUCE_MS = 10_000;

/** A machine whose code the sender's user compares. */
export interface CodeQuestion {
  /** As it claims. */
  readonly name: string;
  readonly host: string;
  readonly code: string;
}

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
  /** Without a key: a machine is admitted only if this resolves to true. By default it is admitted when it accepts. */
  readonly confirm?: ((question: CodeQuestion) => Promise<boolean>) | undefined;
}

interface Terms {
  readonly mode: DeliveryMode;
  /** From `encodeVersion`. A machine updates its earlier delivery with the same key. */
  readonly version: Uint8Array | undefined;
  /** The key of that version; undefined if this peer only passes the content on. */
  readonly signer: SigningKey | undefined;
}

interface Guest extends Joined, Terms {
  readonly channel: Channel;
  readonly calledAs: string;
  readonly code: string | undefined;
  /** Its latest one. */
  report: Report | undefined;
  /** What the sender's user has said about its code. */
  verdict: 'unasked' | 'asking' | 'yes' | 'no';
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
    const { key, to, content, confirm, termsFor } = this.#options;
    const { calledAs, port } = await channel.expect('hello');
    if (!to.some((target) => sentAs(target) === calledAs)) return channel.close('the machine was not invited');
    if (key === null && !this.#pairings.take()) return channel.close('too many codes were tried');
    const code = key === null ? await pairAsSender(channel) : undefined;
    const confirms = confirm !== undefined && code !== undefined;
    const about = { channel, calledAs, code, endpoint: { host: channel.host, port } };
    const { mode, version, signer } = termsFor(calledAs, about.endpoint);
    const guest: Guest = {
      ...about,
      mode,
      version,
      signer,
      ...NEWCOMER,
      verdict: confirms ? 'unasked' : 'yes',
    };
    this.#guests.add(guest);
    channel.send({ kind: 'proof', bytes: channel.proofOf(content.sent!.secret) });
    const signed = signer && { signature: signChannel(channel, signer) };
    channel.send({ kind: 'terms', proof: proofOfKey(channel, 'sender', this.#key), confirms, ...signed });
    this.#offerTo(guest);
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
        // Its connection broke after it was confirmed.
        const isBack = message.proof && provesKey(message.proof, channel, 'recipient', this.#key);
        if (isBack && guest.verdict === 'unasked') guest.verdict = 'yes';
        guest.hasAccepted = true;
        this.#confirm(guest);
        this.#admit(guest);
      } else if (message.kind === 'joined' && !guest.hasJoined) {
        guest.hasJoined = true;
        this.#introduceNew(guest);
      }
    }
  }

  #reported(guest: Guest, report: Report): void {
    guest.report = report;
    // Both users have the code on their screens now.
    if (report.state === 'asked') this.#confirm(guest);
    const shown = { ...report, ...remarkOn(guest, report) };
    const reply = (offer: Offer) => this.#offerTo(guest, offer);
    if (this.onReport?.(shown, guest.channel.host, guest.code, reply)) guest.isMeant = true;
    if (guest.isMeant) this.#admit(guest);
    else guest.channel.close('the delivery is not for this machine');
    this.#introductions.update();
  }

  #confirm(guest: Guest): void {
    if (guest.verdict !== 'unasked') return;
    guest.verdict = 'asking';
    const { channel, calledAs, code, report } = guest;
    const question = { name: report?.name ?? calledAs, host: channel.host, code: code! };
    channel.scope.spawn(async (signal) => {
      const isSame = await untilAborted(this.#options.confirm!(question), signal);
      guest.verdict = isSame ? 'yes' : 'no';
      if (!isSame) channel.send({ kind: 'refused' });
      this.#admit(guest);
      if (guest.report) this.#reported(guest, guest.report);
    });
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

  #offerTo({ channel, calledAs, endpoint, mode, version }: Guest, offer = this.#offerFor?.(calledAs, endpoint)): void {
    if (!offer) return;
    const bytes = encodeMessage({ ...offer, mode, version });
    channel.send({ kind: 'offer', bytes });
  }

  #introduceNew(guest: Guest): void {
    if (guest.isAdmitted && guest.hasJoined) this.#introductions.join(guest);
  }
}

/** Returns what the sender knows better than the machine's report. */
function remarkOn({ verdict }: Guest, { state }: Report): Partial<Report> {
  if (verdict === 'no') return { state: 'declined', reason: REFUSED };
  if (state === 'done' && verdict === 'asking') return { state: 'asked', reason: AWAITS_YOU };
  if (state === 'done' && verdict === 'unasked') return { reason: UNCONFIRMED };
  return state === 'downloading' && verdict === 'asking' ? { reason: AWAITS_YOU } : {};
}

const NEWCOMER = {
  report: undefined,
  hasAccepted: false,
  isMeant: false,
  isAdmitted: false,
  hasJoined: false,
} as const;

const REFUSED = 'you said that it shows another code';
const AWAITS_YOU = 'you have not confirmed its code yet';
const UNCONFIRMED = 'it says that it had it before, so no code was confirmed';
