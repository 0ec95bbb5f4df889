import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import { SilentConnections } from '../../../net/tcp/silent-connections.ts';
import { PeerTransportError } from '../../base/transport/peer-transport.ts';
import { Allowance } from '../../discovery/local/allowance.ts';
import type { Offer } from '../offer-messages.ts';
import { Channel, channelKey } from './channel.ts';
import { PAIRINGS, pairAsRecipient } from './short-code.ts';
import { Visit, type VisitOptions } from './visit.ts';

/** Invitations that are followed at the same time. One more ends the oldest of the address that has the most. */
const MAX_FOLLOWED = boundByDescriptors(1_000, 1 / 4);
/** The sender repeats its offer every second. After a silence, its next invitation opens a new channel. */
const SILENCE_MS = 10_000;

/** Follows the invitations that name this machine: opens a channel to each sender, and passes on the offers that arrive there. */
export class PrivateReceiver {
  readonly #options: VisitOptions;
  readonly #followed = new SilentConnections<AbortController>(
    { total: MAX_FOLLOWED, perSource: MAX_FOLLOWED },
    (stop) => stop.abort(),
  );
  /** An invitation may come from several addresses. Each is tried, by invitation and address, and the first that answers stays. */
  readonly #tried = new Set<string>();
  readonly #answered = new Set<string>();
  readonly #pairings = new Allowance(PAIRINGS);

  constructor(options: VisitOptions) {
    this.#options = options;
  }

  invited(invitation: Offer, host: string, calledAs: string): void {
    const id = formatInfoHash(invitation.infoHash);
    const sender = { host, port: invitation.port };
    const attempt = `${id} ${formatEndpoint(sender)}`;
    if (this.#answered.has(id) || this.#tried.has(attempt) || sender.port === 0) return;
    const stop = new AbortController();
    this.#tried.add(attempt);
    this.#followed.enter(stop, host);
    void this.#follow(invitation, sender, calledAs, stop.signal).finally(() => {
      this.#tried.delete(attempt);
      this.#followed.leave(stop);
    });
  }

  close(): void {
    for (const stop of this.#followed.all) stop.abort();
  }

  async #follow({ infoHash }: Offer, sender: PeerEndpoint, calledAs: string, signal: AbortSignal): Promise<void> {
    const { peer, key } = this.#options;
    peer.discovery.neighbours?.admit(sender);
    const link = await peer.manager.pskTls.connect(sender, channelKey(key, infoHash), { signal }).catch((error) => {
      // The next invitation causes another attempt.
      if (!(error instanceof PeerTransportError)) throw error;
    });
    const id = formatInfoHash(infoHash);
    if (!link || signal.aborted || this.#answered.has(id)) return link?.close();
    this.#answered.add(id);
    const channel = new Channel(link, SILENCE_MS);
    signal.addEventListener('abort', () => channel.close());
    await channel.talk(async () => {
      if (key === null && !this.#pairings.take()) return;
      channel.send({ kind: 'hello', calledAs, port: peer.port, takesPass: true });
      const code = key === null ? await pairAsRecipient(channel) : undefined;
      await new Visit(channel, sender, code, this.#options).listen();
    });
    this.#answered.delete(id);
  }
}
