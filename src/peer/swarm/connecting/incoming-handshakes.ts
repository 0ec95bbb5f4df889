import { HANDSHAKE_BYTES, mayBeHandshake, readHandshake } from '../../../bittorrent/peer-wire.ts';
import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import { SilentConnections } from '../../../net/tcp/silent-connections.ts';
import type { Timer } from '../../../runtime/clock.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { type PskTls, TLS_START } from '../../base/encryption/psk-tls.ts';
import { describeLink, type PeerLink, type PeerLinkEvents } from '../../base/transport/peer-transport.ts';
import { HANDSHAKE_MS } from '../session/session-ends.ts';

/** Links that may wait for their handshake. One more closes the oldest link of the address that has the most. */
export const MAX_INCOMING_HANDSHAKES = boundByDescriptors(100, 1 / 10);
/**
 * The limit per IPv4 address or IPv6 /64. It is high because many peers may connect at the same time from behind one
 * router.
 */
export const MAX_INCOMING_HANDSHAKES_PER_SOURCE = Math.ceil(MAX_INCOMING_HANDSHAKES / 2);

/** Returns what takes over the link. Otherwise the link is closed: a string says why, for the log. */
export type FindSession = (infoHash: Uint8Array, link: PeerLink) => PeerLinkEvents | string | undefined;

/** Holds incoming links until their handshake names the content, or proves a key of TLS. */
export class IncomingHandshakes {
  readonly #find: FindSession;
  readonly #pskTls: PskTls | undefined;
  readonly #scope: Scope;
  readonly #timers = new Map<PeerLink, Timer>();
  readonly #waiting = new SilentConnections<PeerLink>(
    { total: MAX_INCOMING_HANDSHAKES, perSource: MAX_INCOMING_HANDSHAKES_PER_SOURCE },
    (link) => this.#refuse(link, 'too many connections wait for their handshake'),
  );

  constructor(find: FindSession, pskTls: PskTls | undefined, scope: Scope) {
    this.#find = find;
    this.#pskTls = pskTls;
    this.#scope = scope.child();
    this.#scope.signal.addEventListener('abort', () => {
      for (const link of this.#timers.keys()) this.#refuse(link, 'this peer stops');
    });
  }

  enter(link: PeerLink): void {
    if (this.#scope.isClosed) {
      this.#refuse(link, 'this peer stops');
      return;
    }
    const timer = this.#scope.after(HANDSHAKE_MS, () => this.#refuse(link, 'no handshake came'));
    this.#timers.set(link, timer);
    this.#waiting.enter(link, link.remote.host);
    let session: PeerLinkEvents | undefined;
    let held = new Uint8Array(0);
    link.start({
      chunk: (bytes) => {
        if (session) {
          session.chunk(bytes);
          return;
        }
        const all = new Uint8Array(held.length + bytes.length);
        all.set(held, 0);
        all.set(bytes, held.length);
        held = all;
        if (held[0] === TLS_START[0] && !link.isEncrypted) {
          session = this.#pskTls?.answer(link, () => this.#leave(link));
          return session ? session.chunk(held) : this.#refuse(link, 'it began with TLS, but nothing is being sent');
        }
        if (!mayBeHandshake(held, 0, Math.min(held.length, HANDSHAKE_BYTES))) {
          return this.#refuse(link, 'it did not begin with a BitTorrent handshake');
        }
        if (held.length < HANDSHAKE_BYTES) return;
        this.#leave(link);
        const found = this.#find(readHandshake(held, 0).infoHash, link) ?? 'no content here accepts it';
        if (typeof found === 'string') return this.#refuse(link, found);
        session = found;
        session.chunk(held);
      },
      target: () => session?.target?.(),
      filled: (count) => session?.filled?.(count),
      drained: () => session?.drained(),
      closed: (error) => {
        if (this.#timers.has(link)) {
          this.#scope.logger.debug(
            `${describeLink(link)} closed: ${error?.message ?? 'the peer left before its handshake'}`,
          );
        }
        this.#leave(link);
        session?.closed(error);
      },
    });
  }

  close(): void {
    void this.#scope.close();
  }

  #leave(link: PeerLink): void {
    this.#timers.get(link)?.cancel();
    this.#timers.delete(link);
    this.#waiting.leave(link);
  }

  #refuse(link: PeerLink, reason: string): void {
    this.#scope.logger.debug(`${describeLink(link)} refused: ${reason}`);
    this.#leave(link);
    link.close();
  }
}
