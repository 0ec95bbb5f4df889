import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import { SilentConnections } from '../../../net/tcp/silent-connections.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { PeerTransportError } from '../../base/transport/peer-transport.ts';
import { Allowance } from '../../discovery/local/allowance.ts';
import { encodeMessage, type Offer, type Refusal } from '../offer-messages.ts';
import { Channel, channelKey } from './channel.ts';
import { ChannelRoute, type ChannelRouteOptions } from './channel-route.ts';
import { PAIRINGS, pairAsRecipient } from './short-code.ts';

/** Invitations that are followed at the same time. One more ends the oldest of the address that has the most. */
const MAX_FOLLOWED = boundByDescriptors(1_000, 1 / 4);
/** The sender repeats its offer every second. After a silence, its next invitation opens a new channel. */
const SILENCE_MS = 10_000;

type Invitation = Pick<Offer, 'infoHash' | 'port'>;

/**
 * Follows the invitations that name this machine: opens a channel to each sender, and passes on the offers that arrive
 * there.
 */
export class PrivateReceiver {
  readonly #options: ChannelRouteOptions;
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

  constructor(options: ChannelRouteOptions) {
    this.#options = options;
    this.#pairings = new Allowance(PAIRINGS, options.scope.clock);
  }

  hasChannel(invitation: Offer): boolean {
    return this.#answered.has(formatInfoHash(invitation.infoHash));
  }

  /** @param refusal if given, it is the reply to every offer in the channel */
  invited(invitation: Invitation, host: string, calledAs: string, refusal?: Refusal): void {
    const id = formatInfoHash(invitation.infoHash);
    const sender = { host, port: invitation.port };
    const attempt = `${id} ${formatEndpoint(sender)}`;
    if (this.#answered.has(id) || this.#tried.has(attempt) || sender.port === 0) return;
    const scope = this.#options.scope.child();
    scope.spawn(async () => {
      this.#tried.add(attempt);
      this.#followed.enter(scope, host);
      await this.#follow(invitation, sender, calledAs, refusal, scope);
      void scope.close();
    });
    scope.defer(() => {
      this.#tried.delete(attempt);
      this.#followed.leave(scope);
    });
  }

  async #follow(
    { infoHash }: Invitation,
    sender: PeerEndpoint,
    calledAs: string,
    refusal: Refusal | undefined,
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
      channel.send({ kind: 'hello', calledAs, port: peer.port });
      const code = key === null ? await pairAsRecipient(channel) : undefined;
      if (refusal) return await refuseOffers(channel, refusal);
      const route = await ChannelRoute.open(channel, sender, code, this.#options);
      await route.listen();
    });
  }
}

/** @throws {ChannelError} when the channel ends */
async function refuseOffers(channel: Channel, refusal: Refusal): Promise<never> {
  for (;;) {
    const { kind } = await channel.next();
    if (kind === 'offer') channel.send({ kind: 'report', bytes: encodeMessage(refusal) });
  }
}
