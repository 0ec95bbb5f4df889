import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { type ConnectOptions, PeerTransportError } from '../transport/peer-transport.ts';
import type { PskTls, TlsKey } from './psk-tls.ts';
import type { TlsLink } from './tls-link.ts';

/** One run of `send`, as a way to a content. */
export interface Access {
  /** Ends it. The last one of a content keeps working until another is opened, so that begun downloads can finish. */
  release(): void;
}

interface Run {
  readonly key: TlsKey;
  isReleased: boolean;
}

interface Keyring {
  /** Oldest first. A released one is the only one. */
  runs: Run[];
  stopListeners: (() => void)[];
  /** With the identity of the key that each has proven. */
  readonly links: Map<TlsLink, string>;
}

/** Decides which keys lead to each sent content. A content has none at first. When a key ends, so do the links that proved it. */
export class SentKeys<Content extends object> {
  readonly #pskTls: PskTls;
  readonly #onLink: (link: TlsLink, content: Content) => void;
  readonly #keyrings = new WeakMap<Content, Keyring>();

  /** @param onLink receives the incoming links that have proven a key of a content */
  constructor(pskTls: PskTls, onLink: (link: TlsLink, content: Content) => void) {
    this.#pskTls = pskTls;
    this.#onLink = onLink;
  }

  /** Accepts links with this key, and opens links with it. */
  open(content: Content, key: TlsKey): Access {
    const run: Run = { key, isReleased: false };
    const keyring: Keyring = this.#keyrings.get(content) ?? { runs: [], stopListeners: [], links: new Map() };
    this.#keyrings.set(content, keyring);
    keyring.runs.push(run);
    this.expire(content);
    return {
      release: () => {
        run.isReleased = true;
        if (keyring.runs.length > 1) this.expire(content);
      },
    };
  }

  /** Returns the keys that lead to a content. */
  keysOf(content: Content): TlsKey[] {
    return this.#keyrings.get(content)?.runs.map(({ key }) => key) ?? [];
  }

  /** Ends the key that was released. */
  expire(content: Content): void {
    this.#keep(content, ({ isReleased }) => !isReleased);
  }

  /** Ends all keys of a content. */
  close(content: Content): void {
    this.#keep(content, () => false);
    this.#keyrings.delete(content);
  }

  /** Opens a link with the newest key. @throws {PeerTransportError} as `PskTls.connect` */
  async connect(content: Content, endpoint: PeerEndpoint, options?: ConnectOptions): Promise<TlsLink> {
    const key = this.keysOf(content).at(-1);
    const link = key && (await this.#pskTls.connect(endpoint, key, options));
    if (link && this.#enter(content, link, key)) return link;
    throw new PeerTransportError('BROKEN', 'this content is not being sent to this machine now');
  }

  #keep(content: Content, stays: (run: Run) => boolean): void {
    const keyring = this.#keyrings.get(content);
    if (keyring) keyring.runs = keyring.runs.filter(stays);
    this.#apply(content);
  }

  /** Makes the listeners and the links match the runs. */
  #apply(content: Content): void {
    const keyring = this.#keyrings.get(content);
    if (!keyring) return;
    const { runs, links } = keyring;
    for (const stop of keyring.stopListeners) stop();
    keyring.stopListeners = runs.map(({ key }) =>
      this.#pskTls.listen(key, (link) => this.#enter(content, link, key) && this.#onLink(link, content)),
    );
    for (const [link, identity] of links) if (!allows(runs, identity)) link.close();
  }

  /** @returns false if the link is not allowed; it is closed then */
  #enter(content: Content, link: TlsLink, { identity }: TlsKey): boolean {
    const keyring = this.#keyrings.get(content);
    if (!keyring || !allows(keyring.runs, identity)) {
      link.close();
      return false;
    }
    keyring.links.set(link, identity);
    link.onClose(() => keyring.links.delete(link));
    return true;
  }
}

function allows(runs: readonly Run[], identity: string): boolean {
  return runs.some(({ key }) => key.identity === identity);
}
