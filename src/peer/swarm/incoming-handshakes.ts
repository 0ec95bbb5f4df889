import { HANDSHAKE_BYTES, mayBeHandshake, readHandshake } from '../../bittorrent/peer-wire.ts';
import { boundByDescriptors } from '../../net/descriptor-limit.ts';
import { SilentConnections } from '../../net/tcp/silent-connections.ts';
import { type PskTls, TLS_START } from '../base/encryption/psk-tls.ts';
import type { PeerLink, PeerLinkEvents } from '../base/transport/peer-transport.ts';
import { HANDSHAKE_MS } from './peer-session.ts';

/** Links that may wait for their handshake. One more closes the oldest link of the address that has the most. */
export const MAX_INCOMING_HANDSHAKES = boundByDescriptors(100, 1 / 10);
/** The limit per IPv4 address or IPv6 /64. It is high because many peers may connect at the same time from behind one router. */
export const MAX_INCOMING_HANDSHAKES_PER_SOURCE = Math.ceil(MAX_INCOMING_HANDSHAKES / 2);

/** Holds incoming links until their handshake names the content, or proves a key of TLS. */
export class IncomingHandshakes {
  readonly #find: (infoHash: Uint8Array, link: PeerLink) => PeerLinkEvents | undefined;
  readonly #pskTls: PskTls | undefined;
  readonly #waiting = new SilentConnections<PeerLink>(
    { total: MAX_INCOMING_HANDSHAKES, perSource: MAX_INCOMING_HANDSHAKES_PER_SOURCE },
    (link) => link.close(),
  );

  /** @param find returns the session that takes over the link; undefined closes the link */
  constructor(find: (infoHash: Uint8Array, link: PeerLink) => PeerLinkEvents | undefined, pskTls?: PskTls) {
    this.#find = find;
    this.#pskTls = pskTls;
  }

  enter(link: PeerLink): void {
    this.#waiting.enter(link, link.remote.host);
    const timer = setTimeout(() => this.#dismiss(link), HANDSHAKE_MS);
    let session: PeerLinkEvents | undefined;
    let held = new Uint8Array(0);
    const leave = () => {
      clearTimeout(timer);
      this.#waiting.leave(link);
    };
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
          session = this.#pskTls?.answer(link, leave);
          return session ? session.chunk(held) : this.#dismiss(link);
        }
        if (!mayBeHandshake(held, 0, Math.min(held.length, HANDSHAKE_BYTES))) return this.#dismiss(link);
        if (held.length < HANDSHAKE_BYTES) return;
        leave();
        session = this.#find(readHandshake(held, 0).infoHash, link);
        if (session) session.chunk(held);
        else link.close();
      },
      target: () => session?.target?.(),
      filled: (count) => session?.filled?.(count),
      drained: () => session?.drained(),
      closed: (error) => {
        leave();
        session?.closed(error);
      },
    });
  }

  close(): void {
    for (const link of this.#waiting.all) this.#dismiss(link);
  }

  #dismiss(link: PeerLink): void {
    this.#waiting.leave(link);
    link.close();
  }
}
