import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import { SilentConnections } from '../../../net/tcp/silent-connections.ts';
import { PeerTransportError } from '../../../peer/base/transport/peer-transport.ts';
import { Allowance } from '../../../peer/discovery/local/allowance.ts';
import { type SigningKey, signingKey } from '../../../runtime/ed25519.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { encodeMessage, type Offer, type Refusal, type Report } from '../offer-messages.ts';
import { Channel, channelKey } from './channel.ts';
import { ChannelRoute, type ChannelRouteOptions } from './private-access.ts';
import { signChannel } from './proofs.ts';
import { PAIRINGS, pairAsRecipient } from './short-code.ts';

/** Invitations that are followed at the same time. One more ends the oldest of the address that has the most. */
const MAX_FOLLOWED = boundByDescriptors(1_000, 1 / 4);
/** The sender repeats its offer every second. After a silence, its next invitation opens a new channel. */
const SILENCE_MS = 10_000;

const SECRET_BYTES = 32;

type Invitation = Pick<Offer, 'infoHash' | 'port' | 'from'>;

/** A machine whose user is asked to confirm a code. Nothing else is known until then. */
export interface IncomingCode {
  /** As it claims. */
  readonly name: string;
  readonly host: string;
  readonly code: string;
}

export interface PrivateReceiverOptions extends ChannelRouteOptions {
  /** Called when a code appears in `codes`. */
  readonly onCode?: ((incoming: IncomingCode) => void) | undefined;
}

/**
 * Follows the invitations that name this machine: opens a channel to each sender, and passes on the offers that arrive
 * there.
 */
export class PrivateReceiver {
  readonly #options: PrivateReceiverOptions;
  readonly #followed = new SilentConnections<Scope>(
    { total: MAX_FOLLOWED, perSource: MAX_FOLLOWED },
    (scope) => void scope.close(),
  );
  /**
   * An invitation may come from several addresses. Each is tried, by invitation and address, and the first that answers
   * stays.
   */
  readonly #tried = new Set<string>();
  readonly #answered = new Set<string>();
  readonly #pairings: Allowance;
  readonly #codes = new Set<IncomingCode>();
  /** Lets a sender recognize this peer once its user has confirmed a code. Made for the first channel without a key. */
  #signer: SigningKey | undefined;

  constructor(options: PrivateReceiverOptions) {
    this.#options = options;
    this.#pairings = new Allowance(PAIRINGS, options.scope.clock);
  }

  /** The oldest first. */
  get codes(): IncomingCode[] {
    return [...this.#codes];
  }

  hasChannel(invitation: Offer): boolean {
    return this.#answered.has(formatInfoHash(invitation.infoHash));
  }

  /** @param reply a report is repeated until the code is confirmed. A refusal is the reply to every offer */
  invited(invitation: Invitation, host: string, calledAs: string, reply: Report | Refusal): void {
    const id = formatInfoHash(invitation.infoHash);
    const sender = { host, port: invitation.port };
    const attempt = `${id} ${formatEndpoint(sender)}`;
    if (this.#answered.has(id) || this.#tried.has(attempt) || sender.port === 0) return;
    const scope = this.#options.scope.child();
    scope.spawn(async () => {
      this.#tried.add(attempt);
      this.#followed.enter(scope, host);
      await this.#follow(invitation, sender, calledAs, reply, scope);
      void scope.close();
    });
    scope.defer(() => {
      this.#tried.delete(attempt);
      this.#followed.leave(scope);
    });
  }

  async #follow(
    { infoHash, from }: Invitation,
    sender: PeerEndpoint,
    calledAs: string,
    reply: Report | Refusal,
    scope: Scope,
  ): Promise<void> {
    const { peer, key } = this.#options;
    const { signal } = scope;
    peer.discovery.neighbours?.admit(sender);
    const link = await peer.manager.pskTls.connect(sender, channelKey(key, infoHash), { signal }).catch((error) => {
      // The next invitation causes another attempt.
      if (!(error instanceof PeerTransportError)) throw error;
      scope.logger.debug(`cannot follow the invitation of ${formatEndpoint(sender)}: ${error.message}`);
    });
    const id = formatInfoHash(infoHash);
    if (!link || signal.aborted || this.#answered.has(id)) return link?.close();
    this.#answered.add(id);
    scope.defer(() => this.#answered.delete(id));
    const channel = new Channel(link, SILENCE_MS, scope);
    await channel.talk(async () => {
      if (key === null && !this.#pairings.take()) return channel.close('too many codes were tried');
      channel.send({ kind: 'hello', calledAs, port: peer.port, ...(key === null && this.#sign(channel)) });
      const code = key === null ? await pairAsRecipient(channel) : undefined;
      if (reply.kind !== 'report') return await refuseOffers(channel, reply);
      if (code !== undefined) await this.#awaitConfirmation(channel, { name: from, host: channel.host, code }, reply);
      const route = await ChannelRoute.open(channel, sender, code, this.#options);
      await route.listen();
    });
  }

  #sign(channel: Channel): { publicKey: Uint8Array; signature: Uint8Array } {
    this.#signer ??= signingKey(channel.scope.random.bytes(SECRET_BYTES));
    return { publicKey: this.#signer.publicKey, signature: signChannel(channel, this.#signer) };
  }

  /** Shows the code while the sender's user is asked about it. @throws {ChannelError} if the channel ends first */
  async #awaitConfirmation(channel: Channel, incoming: IncomingCode, report: Report): Promise<void> {
    let isNews = true;
    try {
      for (let message = await channel.next(); message.kind !== 'confirmed'; message = await channel.next()) {
        channel.send({ kind: 'report', bytes: encodeMessage(report) });
        if (message.kind === 'unconfirmed' && message.isAsking) {
          this.#codes.add(incoming);
          if (isNews) this.#options.onCode?.(incoming);
          isNews = false;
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
