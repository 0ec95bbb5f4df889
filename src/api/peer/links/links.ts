import { authority, isLoopback, isWildcard } from '../../../net/address.ts';
import { lanAddresses } from '../../../net/lan-addresses.ts';
import { systemReason } from '../../../runtime/files/file-problem.ts';
import { Queue } from '../../../runtime/queue.ts';
import { Scope } from '../../../runtime/scope.ts';
import { DEFAULT_LINK_PORT } from '../../../sharing/base/limits.ts';
import { PeerError } from '../../../sharing/base/peer-error.ts';
import type { ServedContent } from '../../../sharing/items/files/served-content.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import { formatLinkPath, newToken } from './link-path.ts';
import type { LinkView } from './link-schemas.ts';
import type { LinkServer } from './link-server.ts';
import { readSavedLinks, saveLinks } from './saved-links.ts';

export const MAX_LINKS = 10_000;
/** A longer name is left out of the address, so that its QR code fits a terminal. */
const MAX_NAME_CHARACTERS = 50;
const MAX_OTHER_URLS = 8;
/**
 * Another process may share a new version. Each request checks for one. A background task also checks all links in
 * turn, and pauses this long before each batch.
 */
const CHECK_PAUSE_MS = 1_000;
const LINKS_PER_BATCH = 100;

export interface LinksOptions {
  /** The address to listen on; all by default. */
  readonly host?: string | undefined;
  /** By default DEFAULT_LINK_PORT, or a free one if that is taken. */
  readonly port?: number | undefined;
  /** A file in which links outlast a restart. */
  readonly file?: string | undefined;
  readonly onWarning?: (message: string) => void;
}

/**
 * The links of a peer. A link ends with its content, and with its version. The port is open only while there is a link.
 */
export class Links {
  readonly #peer: LocalPeer;
  readonly #options: LinksOptions;
  /** The same links both ways. */
  readonly #tokens = new Map<string, string>();
  readonly #sha1s = new Map<string, string>();
  readonly #forget: () => void;
  #server: LinkServer | undefined;
  readonly #changes = new Queue();
  readonly #scope = Scope.root();
  #isChecking = false;

  constructor(peer: LocalPeer, options: LinksOptions = {}) {
    this.#peer = peer;
    this.#options = options;
    this.#forget = peer.on((event) => {
      if (event.type === 'removed') this.#endUnasked(event.sha1);
    });
  }

  /** Serves the links of the last run again. If that fails, they end, and `onWarning` is told. */
  async restore(): Promise<void> {
    const { file, port, onWarning } = this.#options;
    if (file === undefined) return;
    await this.#changes
      .run(async () => {
        const saved = await readSavedLinks(file);
        if (saved === undefined) return;
        const here = new Set(this.#peer.contents.map(({ sha1 }) => sha1));
        const links = Object.entries(saved.tokens).filter(([sha1]) => here.has(sha1));
        try {
          if (links.length > 0) this.#server = await this.#listen(port, saved.port);
        } catch (error) {
          // Otherwise links that the user believes have ended would work again after the next start.
          await this.#save();
          throw error;
        }
        for (const [sha1, token] of links) this.#add(sha1, token);
        const now = this.#server?.port ?? saved.port;
        if (now !== saved.port) onWarning?.(`links have moved from port ${saved.port} to port ${now}`);
        await this.#save();
      })
      .catch((error: Error) => onWarning?.(`the links of the last run do not work: ${error.message}`));
  }

  /**
   * Returns the link of a complete content, and creates it if there is none.
   * @param port overrides that of the options
   * @throws {PeerError} NOT_FOUND, PRIVATE, NOT_NOW, TOO_MANY, CANNOT_LISTEN; the system's error if the link cannot be
   * saved
   */
  create(sha1: string, port = this.#options.port): Promise<LinkView> {
    return this.#changes.run(async () => {
      const content = this.#peer.content(sha1);
      if (content.status.sentBy !== undefined) {
        throw new PeerError(
          'PRIVATE',
          'this content was sent privately, and a link is not encrypted; share its files instead',
        );
      }
      if (!content.served || this.#scope.isClosed) {
        throw new PeerError('NOT_NOW', 'only a complete content that is being shared can have a link');
      }
      if (await this.#peer.isOutdated(sha1)) {
        throw new PeerError(
          'NOT_NOW',
          'a newer version was shared from the same path; share the path again, and create a link for that',
        );
      }
      if (port && this.#server && port !== this.#server.port) {
        const message = `the links of this peer already use port ${this.#server.port}; leave out --link-port`;
        throw new PeerError('NOT_NOW', message);
      }
      if (this.#tokens.has(sha1)) return this.find(sha1)!;
      if (this.#tokens.size >= MAX_LINKS) throw new PeerError('TOO_MANY', `there are ${MAX_LINKS} links; end some`);
      this.#add(sha1, newToken());
      try {
        this.#server ??= await this.#listen(port, DEFAULT_LINK_PORT);
        await this.#save();
        return this.find(sha1)!;
      } catch (error) {
        await this.#drop(sha1);
        throw error;
      }
    });
  }

  /** Returns the link of a content, with the addresses that this machine has now. A removed content has none. */
  find(sha1: string): LinkView | undefined {
    const token = this.#tokens.get(sha1);
    if (token === undefined || !this.#server) return undefined;
    const { name, isFolder } = this.#peer.content(sha1).naming ?? {};
    if (name === undefined) return undefined;
    const { port } = this.#server;
    const named = formatLinkPath(token, isFolder ? '' : name);
    const path = named.length - token.length > MAX_NAME_CHARACTERS ? `/${token}` : named;
    const hosts = this.#hosts();
    const [url, ...others] = hosts.map((host) => `http://${authority(host, port)}${path}`);
    return { url, otherUrls: others.slice(0, MAX_OTHER_URLS), port, isLocal: isLoopback(hosts[0]) };
  }

  /** Ends the link of a content, if it has one, and breaks off its downloads. The same address never works again. */
  end(sha1: string): Promise<void> {
    return this.#changes.run(async () => {
      if (!this.#tokens.has(sha1)) return;
      await this.#drop(sha1);
      await this.#save();
    });
  }

  /** Stops serving. Saved links work again after `restore`. May be called more than once. */
  async close(): Promise<void> {
    this.#forget();
    await Promise.all([this.#scope.close(), this.#changes.run(() => this.#stopListening())]);
  }

  #hosts(): string[] {
    const { host } = this.#options;
    if (host !== undefined && !isWildcard(host)) return [host];
    const found = lanAddresses().filter((address) => host !== '0.0.0.0' || !address.includes(':'));
    return found.length > 0 ? found : ['127.0.0.1'];
  }

  #add(sha1: string, token: string): void {
    this.#tokens.set(sha1, token);
    this.#sha1s.set(token, sha1);
    if (!this.#isChecking) this.#scope.spawn(() => this.#checkForVersions());
  }

  /** Ends outdated links that nobody requests, and so breaks off downloads that are under way. */
  async #checkForVersions(): Promise<void> {
    this.#isChecking = true;
    while (this.#tokens.size > 0) {
      for (const [at, sha1] of [...this.#tokens.keys()].entries()) {
        if (at % LINKS_PER_BATCH === 0) await this.#scope.sleep(CHECK_PAUSE_MS);
        await this.#endIfOutdated(sha1);
      }
    }
    this.#isChecking = false;
  }

  /** Returns whether the link is outdated. */
  async #endIfOutdated(sha1: string): Promise<boolean> {
    if (!(await this.#peer.isOutdated(sha1))) return false;
    if (this.#tokens.has(sha1)) {
      this.#options.onWarning?.(
        `the link of ${sha1} has ended, because another process has shared a new version of its path`,
      );
      this.#endUnasked(sha1);
    }
    return true;
  }

  #endUnasked(sha1: string): void {
    this.end(sha1).catch((error) => this.#options.onWarning?.(`cannot save the links: ${error.message}`));
  }

  async #drop(sha1: string): Promise<void> {
    const token = this.#tokens.get(sha1)!;
    this.#tokens.delete(sha1);
    this.#sha1s.delete(token);
    this.#server?.cut(token);
    if (this.#tokens.size === 0) await this.#stopListening();
  }

  async #stopListening(): Promise<void> {
    const server = this.#server;
    this.#server = undefined;
    await server?.close();
  }

  /** @param chosen by the user @param usual is tried otherwise, because a firewall may admit it already */
  async #listen(chosen: number | undefined, usual: number): Promise<LinkServer> {
    const { LinkServer } = await import('./link-server.ts');
    const open = (port: number) => LinkServer.open(this.#options.host, port, (token) => this.#contentOf(token));
    try {
      return await (chosen === undefined ? open(usual).catch(() => open(0)) : open(chosen));
    } catch (cause) {
      const message = `cannot serve links on port ${chosen ?? usual}: ${systemReason(cause as Error)}; choose another with --link-port (0 picks a free one)`;
      throw new PeerError('CANNOT_LISTEN', message, { cause });
    }
  }

  async #contentOf(token: string): Promise<ServedContent | 'later' | undefined> {
    const sha1 = this.#sha1s.get(token);
    if (sha1 === undefined || (await this.#endIfOutdated(sha1)) || !this.#sha1s.has(token)) return undefined;
    try {
      return this.#peer.content(sha1).served ?? 'later';
    } catch (error) {
      // The content is being removed, or the peer is stopping.
      if (error instanceof PeerError) return undefined;
      throw error;
    }
  }

  async #save(): Promise<void> {
    const { file } = this.#options;
    const port = this.#server?.port;
    if (file === undefined || (this.#scope.isClosed && port === undefined)) return;
    await saveLinks(file, port === undefined ? undefined : { port, tokens: Object.fromEntries(this.#tokens) });
  }
}
