import { timingSafeEqual } from 'node:crypto';
import { join } from 'node:path';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { withoutZone } from '../../../net/address.ts';
import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import { SilentConnections } from '../../../net/tcp/silent-connections.ts';
import { parseVersion, succession, type Version } from '../../folders/versions/version.ts';
import { mayTellOf } from '../../named-by-strangers.ts';
import type { Peer } from '../../peer.ts';
import type { PeerContent } from '../../peer-content.ts';
import { PeerTransportError } from '../../transport/peer-transport.ts';
import { decodeMessage, encodeMessage, type Message, type Offer, type Report } from '../offer-messages.ts';
import type { PrivateWay } from '../private-way.ts';
import { Channel, channelKey } from './channel.ts';
import { ChannelError } from './channel-messages.ts';
import { Pairings, pairAsRecipient } from './short-code.ts';

/** Invitations that are followed at the same time. One more ends the oldest of the address that has the most. */
const MAX_FOLLOWED = boundByDescriptors(1_000, 1 / 4);
/** The sender repeats its offer every second. After a silence, its next invitation opens a new channel. */
const SILENCE_MS = 10_000;
const MAX_SENDER_CHARACTERS = 50;

export interface PrivateReceiverOptions {
  readonly peer: Pick<Peer, 'doors' | 'admit' | 'content' | 'contents' | 'port' | 'updates'>;
  readonly get: Peer['get'];
  /** The key for sending. Without one, each channel has a short code. */
  readonly key: MemberKey | null;
  /** The default download folder, an absolute path. */
  readonly downloads: string;
  /** Receives each offer that arrives in a channel. */
  readonly hear: (offer: Offer, host: string, way: PrivateWay) => void;
}

/** Follows the invitations that name this machine: opens a channel to each sender, and passes on the offers that arrive there. */
export class PrivateReceiver {
  readonly #options: PrivateReceiverOptions;
  readonly #followed = new SilentConnections<AbortController>(
    { total: MAX_FOLLOWED, perSource: MAX_FOLLOWED },
    (stop) => stop.abort(),
  );
  /** An invitation may come from several addresses. Each is tried, by invitation and address, and the first that answers stays. */
  readonly #tried = new Set<string>();
  readonly #answered = new Set<string>();
  readonly #pairings = new Pairings();

  constructor(options: PrivateReceiverOptions) {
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
    peer.admit(sender);
    const link = await peer.doors.connect(sender, channelKey(key, infoHash), { signal }).catch((error) => {
      // The next invitation causes another attempt.
      if (!(error instanceof PeerTransportError)) throw error;
    });
    const id = formatInfoHash(infoHash);
    if (!link || signal.aborted || this.#answered.has(id)) return link?.close();
    this.#answered.add(id);
    const channel = new Channel(link, SILENCE_MS);
    signal.addEventListener('abort', () => channel.close());
    await channel.talk(async () => {
      if (key === null && !this.#pairings.take(performance.now())) return;
      channel.send({ kind: 'hello', calledAs, port: peer.port });
      const code = key === null ? await pairAsRecipient(channel) : undefined;
      await new Visit(channel, sender, code, this.#options).listen();
    });
    this.#answered.delete(id);
  }
}

/** Returns the folder for what a machine sends, so that files of equal names show where they come from. A stranger chose the name. */
export function folderOfSender(name: string): string {
  const harmless = [...name.replace(/[^\p{L}\p{N}._-]/gu, '_')].slice(0, MAX_SENDER_CHARACTERS).join('');
  // Windows drops a dot at the end.
  return `from-${harmless.replace(/\.$/, '_')}`;
}

/**
 * Returns the folder that a version replaces: one that was sent before with the same key. The name of a machine proves nothing.
 * @param folder the download folder, if the user has chosen one
 */
function earlierFolder(contents: readonly PeerContent[], version: Version, folder: string | undefined) {
  const earlier = contents.filter(
    (each) =>
      each.sent && !each.sharedPath && each.version?.key === version.key && (folder ?? each.folder) === each.folder,
  );
  const areOlder = earlier.every((each) => succession(each.version!, version) === 'newer');
  return areOlder ? earlier.findLast(({ download }) => download?.info.isFolder) : undefined;
}

/** The recipient's end of one channel. It is about one content. */
class Visit implements PrivateWay {
  readonly code: string | undefined;
  readonly #channel: Channel;
  readonly #sender: PeerEndpoint;
  readonly #options: PrivateReceiverOptions;
  /** Undefined if the channel has ended without it. */
  readonly #secret = Promise.withResolvers<Uint8Array | undefined>();
  /** That the sender knows the secret of the content. */
  #proof: Uint8Array | undefined;
  #sha1: string | undefined;
  /** Signed by the sender's place, unless it has forwarded the content. */
  #version: Version | undefined;
  #hasJoined = false;
  #forgetContent: (() => void) | undefined;

  constructor(channel: Channel, sender: PeerEndpoint, code: string | undefined, options: PrivateReceiverOptions) {
    this.#channel = channel;
    this.#sender = sender;
    this.code = code;
    this.#options = options;
  }

  get isKnown(): boolean {
    return this.#content !== undefined;
  }

  /** @throws {ChannelError} when the channel ends */
  async listen(): Promise<never> {
    try {
      this.#proof = (await this.#channel.expect('proof')).bytes;
      for (;;) {
        const message = await this.#channel.next();
        if (message.kind === 'offer') this.#offered(decodeMessage(message.bytes));
        else if (message.kind === 'version') this.#version ??= parseVersion(message.bytes);
        else if (message.kind === 'secret') this.#secret.resolve(message.bytes);
        else if (message.kind === 'peers') this.#introduced(message.peers);
      }
    } finally {
      this.#secret.resolve(undefined);
      this.#forgetContent?.();
    }
  }

  report(report: Report): void {
    this.#channel.send({ kind: 'report', bytes: encodeMessage(report) });
    this.#join();
  }

  /** @throws {ChannelError} if the sender is gone; as `Peer.get` */
  async get({ infoHash, name, size, from }: Offer, folder: string | undefined): Promise<PeerContent> {
    const { peer, get, downloads } = this.#options;
    this.#channel.send({ kind: 'accept' });
    const secret = await this.#secret.promise;
    if (!secret) throw new ChannelError(`the connection to ${from} has ended; it must send ${name} again`);
    const wanted = { infoHash, name, size, trackers: [], peers: [this.#sender] };
    const options = {
      sent: { from, secret },
      version: peer.content(formatInfoHash(infoHash)) ? undefined : this.#ownVersion,
    };
    const earlier = options.version && earlierFolder(peer.contents, options.version, folder);
    const place = earlier && { folder: earlier.folder, savedAs: earlier.savedAs! };
    if (place) await peer.updates.start(place, wanted, options);
    else await get(wanted, { ...options, folder: folder ?? join(downloads, folderOfSender(from)) });
    const content = this.#content;
    if (!content) throw new ChannelError(`${from} has not proven that ${name} is its content`);
    this.#join();
    return content;
  }

  /** The version that the sender has named, if it is one of the offered content. */
  get #ownVersion(): Version | undefined {
    const version = this.#version;
    return version?.isPrivate && version.sha1 === this.#sha1 ? version : undefined;
  }

  /** The content, once it is in the peer's list. A sender that knows only its sha1 must not learn that it is here. */
  get #content(): PeerContent | undefined {
    const content = this.#sha1 === undefined ? undefined : this.#options.peer.content(this.#sha1);
    if (!content?.sent || !this.#proof) return undefined;
    return timingSafeEqual(this.#proof, this.#channel.proofOf(content.sent.secret)) ? content : undefined;
  }

  #offered(offer: Message | undefined): void {
    if (offer?.kind !== 'offer' || offer.isInvitation) return;
    const sha1 = formatInfoHash(offer.infoHash);
    this.#sha1 ??= sha1;
    if (sha1 !== this.#sha1) throw new ChannelError('the sender offers another content');
    // The same files may come with other modes or links.
    const [content, version] = [this.#content, this.#ownVersion];
    if (content?.version && version && !content.sharedPath && succession(content.version, version) === 'newer') {
      content.expectVersion(version, [this.#sender]);
    }
    this.#options.hear(offer, this.#channel.host, this);
  }

  /** Connects to the sender while something is missing, and asks for the other recipients. */
  #join(): void {
    const content = this.#content;
    if (!content) return;
    if (content.state !== 'seeding' && content.state !== 'paused') this.#meet(content, [this.#sender]);
    if (this.#hasJoined) return;
    this.#hasJoined = true;
    // The waits after failures are from before the sender was back.
    content.candidates.retryAll();
    if (content.download) this.#channel.send({ kind: 'joined' });
    else {
      // Recipients that knew each other earlier would keep asking each other for the torrent, with a TLS handshake each time.
      this.#forgetContent = content.on(({ type }) => {
        if (type === 'metainfo') this.#channel.send({ kind: 'joined' });
      });
    }
  }

  #introduced(peers: readonly PeerEndpoint[]): void {
    const { host } = this.#sender;
    // A link-local address is on the link of the sender.
    const zone = host.slice(withoutZone(host).length);
    const allowed = peers
      .filter((each) => mayTellOf(each, withoutZone(host)))
      .map((each) => (each.host.startsWith('fe80:') ? { ...each, host: each.host + zone } : each));
    if (this.#content) this.#meet(this.#content, allowed);
  }

  #meet(content: PeerContent, peers: readonly PeerEndpoint[]): void {
    for (const each of peers) this.#options.peer.admit(each);
    content.addPeers(peers);
  }
}
