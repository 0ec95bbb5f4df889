import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import { SilentConnections } from '../../../net/tcp/silent-connections.ts';
import type { TlsLink } from '../../../peer/base/encryption/tls-link.ts';
import { PeerTransportError } from '../../../peer/base/transport/peer-transport.ts';
import { Allowance } from '../../../peer/discovery/local/allowance.ts';
import { type SigningKey, signingKey } from '../../../runtime/ed25519.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { type Claim, encodeMessage, type Invitation, type Refusal } from '../../machines/machine-messages.ts';
import { encodeOfferMessage, type Offer, type Report } from '../offer-messages.ts';
import { Channel, channelKey } from './channel.ts';
import { OfferChannel, type OfferChannelOptions } from './offer-channel.ts';
import { signChannel } from './proofs.ts';
import { PAIRINGS, pairAsRecipient } from './short-code.ts';

/** Invitations that are followed at the same time. One more ends the oldest of the address that has the most. */
const MAX_FOLLOWED = boundByDescriptors(1_000, 1 / 4);
/** The sender repeats its offer every second. After a silence, its next invitation opens a new channel. */
const SILENCE_MS = 10_000;

const SECRET_BYTES = 32;

/** An invitation that includes this machine. */
interface Invited extends Pick<Invitation, 'id' | 'run' | 'port' | 'from' | 'isPublic'> {
  readonly claim: Claim;
  /** The reply to every offer, if the sender has another protocol. */
  readonly refusal?: Refusal | undefined;
}

/** A machine whose user is asked to confirm a code. Nothing else is known until then. */
export interface IncomingCode {
  /** As it claims. */
  readonly name: string;
  readonly host: string;
  readonly code: string;
}

export interface ChannelReceiverOptions extends OfferChannelOptions {
  /** Outlasts the channels. */
  readonly scope: Scope;
  readonly onChannelOffer: (offer: Offer, channel: OfferChannel) => void;
  /** Called when a code appears in `codes`. */
  readonly onCode?: ((incoming: IncomingCode) => void) | undefined;
}

/**
 * Follows the invitations that name this machine: opens a channel to each sender, and passes on the offers that arrive
 * there.
 */
export class ChannelReceiver {
  readonly #options: ChannelReceiverOptions;
  readonly #followed = new SilentConnections<Scope>(
    { total: MAX_FOLLOWED, perSource: MAX_FOLLOWED },
    (scope) => void scope.close(),
  );
  /**
   * An invitation may come from several addresses. Each is tried, by invitation and address, and the first that answers
   * stays.
   */
  readonly #attempts = new Map<string, Scope>();
  readonly #answered = new Set<string>();
  readonly #pairings: Allowance;
  readonly #codes = new Set<IncomingCode>();
  /** Lets a sender recognize this peer once its user has confirmed a code. Made for the first channel without a key. */
  #signer: SigningKey | undefined;

  constructor(options: ChannelReceiverOptions) {
    this.#options = options;
    this.#pairings = new Allowance(PAIRINGS, options.scope.clock);
  }

  /** The oldest first. */
  get codes(): IncomingCode[] {
    return [...this.#codes];
  }

  hasChannel({ id }: Pick<Invitation, 'id'>): boolean {
    return this.#answered.has(hex(id));
  }

  follow(invited: Invited, host: string): void {
    if (this.hasChannel(invited)) return;
    const id = hex(invited.id);
    const sender = { host, port: invited.port };
    if (sender.port !== 0) {
      this.#attempt(`${id} ${formatEndpoint(sender)}`, host, (scope) => this.#connect(invited, sender, scope));
    }
    if (invited.isPublic) this.#attempt(id, host, (scope) => this.#awaitSender(invited, scope));
  }

  #attempt(name: string, host: string, work: (scope: Scope) => Promise<void>): void {
    if (this.#attempts.has(name)) return;
    const scope = this.#options.scope.child();
    scope.spawn(async () => {
      this.#attempts.set(name, scope);
      this.#followed.enter(scope, host);
      await work(scope);
      void scope.close();
    });
    scope.defer(() => {
      this.#attempts.delete(name);
      this.#followed.leave(scope);
    });
  }

  async #connect(invited: Invited, sender: PeerEndpoint, scope: Scope): Promise<void> {
    const { peer, key } = this.#options;
    const { signal } = scope;
    peer.discovery.neighbours?.admit(sender);
    const link = await peer.manager.pskTls.connect(sender, channelKey(key, invited.id), { signal }).catch((error) => {
      // The next invitation causes another attempt.
      if (!(error instanceof PeerTransportError)) throw error;
      scope.logger.debug(`cannot follow the invitation of ${formatEndpoint(sender)}: ${error.message}`);
    });
    if (!link || signal.aborted || this.hasChannel(invited)) return link?.close();
    // The sender need not connect any more.
    void this.#attempts.get(hex(invited.id))?.close();
    await this.#converse(link, invited, sender, scope);
  }

  /** A sender behind a router or a NAT may be unreachable. It then connects from its side. */
  async #awaitSender(invited: Invited, scope: Scope): Promise<void> {
    const { peer, key } = this.#options;
    const { promise, resolve } = Promise.withResolvers<TlsLink | undefined>();
    const end = (link?: TlsLink) => {
      stopListening();
      resolve(link);
    };
    const stopListening = peer.manager.pskTls.listen(channelKey(key, invited.id), end);
    scope.after(SILENCE_MS, () => end());
    scope.signal.addEventListener('abort', () => end());
    const link = await promise;
    if (!link || scope.isClosed || this.hasChannel(invited)) return link?.close();
    await this.#converse(link, invited, { host: link.remote.host, port: invited.port }, scope);
  }

  async #converse(link: TlsLink, invited: Invited, sender: PeerEndpoint, scope: Scope): Promise<void> {
    const { run, from, claim, refusal, isPublic = false } = invited;
    const id = hex(invited.id);
    this.#answered.add(id);
    scope.defer(() => this.#answered.delete(id));
    const channel = new Channel(link, SILENCE_MS, scope);
    const needsCode = this.#options.key === null && !isPublic;
    await channel.talk(async () => {
      if (needsCode && !this.#pairings.take()) return channel.close('too many codes were tried');
      channel.send({ kind: 'hello', ...claim, ...(needsCode && this.#sign(channel)) });
      const code = needsCode ? await pairAsRecipient(channel) : undefined;
      if (refusal) return await refuseOffers(channel, refusal);
      if (code !== undefined) {
        const report: Report = { kind: 'report', run, ...claim, state: 'asked', bytesDone: 0, bytesPerSecond: 0 };
        await this.#awaitConfirmation(channel, { name: from, host: channel.host, code }, report);
      }
      const offers = await OfferChannel.open(channel, { sender, isPublic, code }, this.#options);
      await offers.listen((offer) => this.#options.onChannelOffer(offer, offers));
    });
  }

  #sign(channel: Channel): { publicKey: Uint8Array; signature: Uint8Array } {
    this.#signer ??= signingKey(channel.scope.random.bytes(SECRET_BYTES));
    return { publicKey: this.#signer.publicKey, signature: signChannel(channel, this.#signer) };
  }

  /** Shows the code while the sender's user is asked about it. @throws {ChannelError} if the channel ends first */
  async #awaitConfirmation(channel: Channel, incoming: IncomingCode, report: Report): Promise<void> {
    let isFirst = true;
    try {
      for (let message = await channel.next(); message.kind !== 'confirmed'; message = await channel.next()) {
        channel.send({ kind: 'report', bytes: encodeOfferMessage(report) });
        if (message.kind === 'unconfirmed' && message.isAsking) {
          this.#codes.add(incoming);
          if (isFirst) this.#options.onCode?.(incoming);
          isFirst = false;
        } else this.#codes.delete(incoming);
      }
    } finally {
      this.#codes.delete(incoming);
    }
  }
}

/** @throws {ChannelError} when the channel ends */
async function refuseOffers(channel: Channel, refusal: Refusal): Promise<never> {
  for (;;) {
    const { kind } = await channel.next();
    if (kind === 'offer') channel.send({ kind: 'report', bytes: encodeMessage(refusal) });
  }
}

function hex(id: Uint8Array): string {
  return Buffer.from(id).toString('hex');
}
