import { timingSafeEqual } from 'node:crypto';
import { join } from 'node:path';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { withoutZone } from '../../../net/address.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { TlsKey } from '../../base/encryption/psk-tls.ts';
import type { Access } from '../../base/encryption/sent-keys.ts';
import { mayTellOf } from '../../base/named-by-strangers.ts';
import { parseVersion, succession, type Version } from '../../base/versions/version.ts';
import type { PeerContent } from '../../content/peer-content.ts';
import { type Arrival, receive } from '../arrival.ts';
import { type DeliveryMode, modeOf } from '../delivery-mode.ts';
import { OfferError } from '../offer-error.ts';
import { decodeMessage, encodeMessage, type Message, type Offer, offeredAs, type Report } from '../offer-messages.ts';
import { folderOfSender } from '../sender-folder.ts';
import type { SendingPeer } from '../sending-peer.ts';
import type { Channel } from './channel.ts';
import { ChannelError, type Terms } from './channel-messages.ts';
import { hasSignedChannel, keyOfPass, keyOfSecret, proofOfKey, provesKey } from './proofs.ts';
import type { SigningSenders } from './signing-senders.ts';

/** How each update was begun. No update of a sent content outlives the process. */
const modes = new WeakMap<PeerContent, DeliveryMode>();

export interface VisitOptions {
  /** Outlasts the channels. */
  readonly scope: Scope;
  readonly peer: SendingPeer;
  /** The key for sending. Without one, each channel has a short code. */
  readonly key: MemberKey | null;
  /** The default download folder, an absolute path. */
  readonly downloads: string;
  readonly signingSenders: SigningSenders;
  /** Receives each offer that arrives in a channel. */
  readonly hear: (offer: Offer, host: string, visit: Visit) => void;
}

/**
 * The recipient's end of one channel. It is about one content. With a key, the sender has proven that it has the key.
 */
export class Visit {
  /** For both users to compare, if there is no key. */
  readonly code: string | undefined;
  /** True once the channel has ended, or the sender's user has refused the code. */
  isOver = false;
  readonly #channel: Channel;
  readonly #sender: PeerEndpoint;
  readonly #options: VisitOptions;
  /** Resolves without it if the sender has refused, or the channel has ended. */
  readonly #secret = Promise.withResolvers<Uint8Array | 'refused' | 'ended'>();
  /** That the sender knows the secret of the content. */
  #proof: Uint8Array | undefined;
  /** Undefined if the sender runs release 0.3.0. */
  #terms: Terms | undefined;
  #sha1: string | undefined;
  /** Anybody who has the content can pass its version on. */
  #version: Version | undefined;
  /** Whether the sender has signed the channel with the key that was asked about last. */
  #signed: { readonly key: string; readonly isTrue: boolean } | undefined;
  #pass: Uint8Array | undefined;
  #access: { readonly content: PeerContent; readonly opened: Access } | undefined;
  /** True once the user or the key has accepted this sender, and not only the content. */
  #isAccepted: boolean;
  #hasAsked = false;
  #hasJoined = false;
  /** True until the sender has named the first recipients. */
  #isNewcomer = true;

  constructor(channel: Channel, sender: PeerEndpoint, code: string | undefined, options: VisitOptions) {
    this.#channel = channel;
    this.#sender = sender;
    this.code = code;
    this.#options = options;
    this.#isAccepted = options.key !== null;
  }

  /** True if the peer has the content already, and the sender has proven that it knows its secret. */
  get isKnown(): boolean {
    return this.#content !== undefined;
  }

  /**
   * True if it is known, and this is its original sender or a run that has admitted the peer before. Its user need not
   * be asked.
   */
  get isTrusted(): boolean {
    const content = this.#content;
    return content !== undefined && (this.#hasSigned(content.version) || this.#sharedKey(content) !== undefined);
  }

  /** True while the sender's user must still confirm the code. */
  get awaitsConfirmation(): boolean {
    const content = this.#content;
    return this.#terms?.confirms === true && !this.#pass && !(content && this.#sharedKey(content));
  }

  /** @throws {ChannelError} when the channel ends */
  async listen(): Promise<never> {
    try {
      this.#proof = (await this.#channel.expect('proof')).bytes;
      for (;;) {
        const message = await this.#channel.next();
        if (message.kind === 'offer') await this.#offered(decodeMessage(message.bytes));
        else if (message.kind === 'terms') this.#terms ??= message;
        else if (message.kind === 'version') this.#version ??= parseVersion(message.bytes);
        else if (message.kind === 'pass') this.#pass ??= message.bytes;
        else if (message.kind === 'secret') this.#secret.resolve(message.bytes);
        else if (message.kind === 'refused') this.#end('refused');
        else if (message.kind === 'peers') this.#introduced(message.peers, message.isNewcomer);
      }
    } finally {
      this.#end('ended');
      this.#access?.opened.release();
    }
  }

  report(report: Report): void {
    this.#channel.send({ kind: 'report', bytes: encodeMessage(report) });
    if (report.state !== 'declined') this.#join();
  }

  /**
   * Starts the download, or lets a known content use this sender.
   * @throws {OfferError} if it has refused or is gone; as `ContentList.download`
   */
  async get(offer: Offer, folder: string | undefined): Promise<PeerContent> {
    const { infoHash, from } = offer;
    const { peer } = this.#options;
    this.#isAccepted = true;
    this.#askForPass();
    const secret = await this.#secret.promise;
    if (secret === 'refused') throw new OfferError('NOT_CONFIRMED', 'the sender says that it shows another code');
    if (secret === 'ended') throw new OfferError('SENDER_GONE', 'the sender is gone; it must send again');
    const unproven = () => new OfferError('NOT_AS_OFFERED', 'the sender has not proven that this is its content');
    const isNew = peer.contents.get(formatInfoHash(infoHash)) === undefined;
    if (!isNew && !this.isKnown) throw unproven();
    const arrival = this.arrivalOf(offer, folder);
    const begun = await receive(peer, { ...arrival, options: { ...arrival.options, sent: { from, secret } } });
    if (!modes.has(begun)) modes.set(begun, arrival.mode);
    const content = this.#content;
    if (!content) throw unproven();
    this.#join();
    return content;
  }

  /** Returns what accepting the offer means. @param chosen the download folder, if the user has chosen one */
  arrivalOf(offer: Offer, chosen?: string): Arrival {
    const { infoHash, name, size, from } = offer;
    const folder = chosen ?? join(this.#options.downloads, folderOfSender(from));
    const mode = modeOf(offer, true);
    // Release 0.3.0 updates no single file, so a name is no proof there.
    const isProvable = ({ download }: PeerContent) => this.#terms !== undefined || download?.info.isFolder === true;
    const isInReach = (earlier: PeerContent) => chosen === undefined || earlier.folder === chosen;
    return {
      mode,
      wanted: { infoHash, name, size, offered: offeredAs(offer), trackers: [], peers: [] },
      options: { folder, version: this.#ownVersion },
      mayReplace: (earlier) =>
        earlier.sent !== undefined && isInReach(earlier) && isProvable(earlier) && this.#mayUpdate(earlier, from),
    };
  }

  /** The version that the sender has named, if it is one of the offered content. */
  get #ownVersion(): Version | undefined {
    const version = this.#version;
    return version?.isPrivate && version.sha1 === this.#sha1 ? version : undefined;
  }

  /** The content, once it is in the peer's list. A sender that knows only its sha1 must not learn that it is here. */
  get #content(): PeerContent | undefined {
    const content = this.#sha1 === undefined ? undefined : this.#options.peer.contents.get(this.#sha1);
    if (!content?.sent || !this.#proof) return undefined;
    return timingSafeEqual(this.#proof, this.#channel.proofOf(content.sent.secret)) ? content : undefined;
  }

  #end(why: 'refused' | 'ended'): void {
    this.isOver = true;
    this.#secret.resolve(why);
  }

  /** Returns whether the sender is the one that has signed this version. */
  #hasSigned(version: Version | undefined): boolean {
    const signature = this.#terms?.signature;
    if (!signature || !version) return false;
    const { key } = version;
    if (this.#signed?.key !== key) this.#signed = { key, isTrue: hasSignedChannel(signature, this.#channel, key) };
    return this.#signed.isTrue;
  }

  /** Only the original sender may change what it has delivered. Release 0.3.0 can show that only by its name. */
  #mayUpdate({ version, sent, sharedPath }: PeerContent, from: string): boolean {
    if (!version || sharedPath) return false;
    if (this.#terms) return this.#hasSigned(version);
    return sent?.from === from && !this.#options.signingSenders.has(version.key);
  }

  /** Returns the sender's key for the content, if it leads there already. */
  #sharedKey(content: PeerContent): TlsKey | undefined {
    const terms = this.#terms;
    const isSenders = (key: TlsKey) =>
      terms
        ? provesKey(terms.proof, this.#channel, 'sender', key)
        : key.identity === keyOfSecret(content.sent!.secret).identity;
    return this.#options.peer.manager.sentKeys.keysOf(content).find(isSenders);
  }

  async #offered(offer: Message | undefined): Promise<void> {
    if (offer?.kind !== 'offer' || offer.isInvitation) return;
    const sha1 = formatInfoHash(offer.infoHash);
    const isFirst = this.#sha1 === undefined;
    this.#sha1 ??= sha1;
    if (sha1 !== this.#sha1) throw new ChannelError('the sender offers another content');
    if (isFirst) await this.#cancelOtherUpdate(offer);
    const content = this.#content;
    const version = this.#ownVersion;
    // A new run shuts out the recipients of the last one, even before this machine is confirmed.
    if (isFirst && content && this.#hasSigned(content.version) && !this.#sharedKey(content)) {
      this.#options.peer.manager.sentKeys.expire(content);
    }
    // The same files may come with other modes or links. Only an update also removes links, and `get` starts that.
    const isNewer = content?.version && version && succession(content.version, version) === 'newer';
    const isUpdated = modeOf(offer, true) !== 'plain' && content?.download?.picker.isDone;
    if (isNewer && !isUpdated && this.#mayUpdate(content, offer.from)) content.expectVersion(version);
    this.#options.hear(offer, this.#channel.host, this);
  }

  /** An interrupted update must not replace files that this run promises to keep. It starts anew instead. */
  async #cancelOtherUpdate(offer: Offer): Promise<void> {
    const content = this.#content;
    if (content?.update?.state !== 'updating' || !this.#mayUpdate(content, offer.from)) return;
    if (!modes.has(content) || modes.get(content) === modeOf(offer, true)) return;
    await this.#options.peer.paths
      .at({ folder: content.folder, savedAs: content.saveAs! })
      .cancel()
      .catch((cause) => {
        throw new ChannelError(`an earlier update cannot be cancelled: ${cause.message}`, { cause });
      });
  }

  #askForPass(): void {
    if (this.#hasAsked) return;
    this.#hasAsked = true;
    const key = this.#content && this.#sharedKey(this.#content);
    this.#channel.send({ kind: 'accept', ...(key && { proof: proofOfKey(this.#channel, 'recipient', key) }) });
  }

  /** Lets this run's key lead to the content. @returns false as long as it does not */
  #enter(content: PeerContent): boolean {
    if (this.#access?.content === content) return true;
    const isComplete = content.state === 'seeding' || content.sharedPath !== undefined;
    // Whoever chooses the key can download from here. Knowing the secret is not enough for that: a former recipient
    // knows it too.
    const mayChoose = this.#hasSigned(content.version) || (this.#isAccepted && !isComplete);
    const isShared = this.#sharedKey(content) !== undefined;
    // The sender's user is not asked about a machine that needs nothing.
    if (this.#terms && (mayChoose || isShared) && !(isComplete && this.awaitsConfirmation)) this.#askForPass();
    const key = this.#terms ? this.#pass && keyOfPass(this.#pass, content.infoHash) : keyOfSecret(content.sent!.secret);
    if (!mayChoose || !key) return isShared;
    this.#access?.opened.release();
    this.#access = { content, opened: this.#options.peer.manager.sentKeys.open(content, key) };
    return true;
  }

  /** Connects to the sender while something is missing, and asks for the other recipients. */
  #join(): void {
    const content = this.#content;
    if (!content || this.isOver || !this.#enter(content)) return;
    if (content.state !== 'seeding' && content.state !== 'paused') this.#meet(content, [this.#sender]);
    if (this.#hasJoined) return;
    this.#hasJoined = true;
    if (content.download) this.#joined(content);
    else {
      // Recipients that knew each other earlier would keep asking each other for the torrent, with a TLS handshake each
      // time.
      this.#channel.scope.defer(content.on(({ type }) => type === 'metainfo' && this.#joined(content)));
    }
  }

  #joined({ download, version }: PeerContent): void {
    this.#channel.send({ kind: 'joined' });
    if (!download?.info.isFolder || !this.#hasSigned(version)) return;
    const { scope, signingSenders } = this.#options;
    // The next delivery tries again. Until then, the folder is as safe as one from release 0.3.0.
    const failed = (error: unknown) => scope.logger.debug(`cannot remember that a sender signs: ${error}`);
    scope.spawn(() => signingSenders.add(version!.key).catch(failed));
  }

  #introduced(peers: readonly PeerEndpoint[], isNewcomer = this.#isNewcomer): void {
    const { host } = this.#sender;
    // A link-local address is on the link of the sender.
    const zone = host.slice(withoutZone(host).length);
    const allowed = peers
      .filter((each) => mayTellOf(each, withoutZone(host)))
      .map((each) => (each.host.startsWith('fe80:') ? { ...each, host: each.host + zone } : each));
    if (!this.#content || !this.#hasJoined) return;
    this.#meet(this.#content, allowed, !isNewcomer);
    this.#isNewcomer = false;
  }

  /** @param isDialing see `KnownPeer` */
  #meet(content: PeerContent, peers: readonly PeerEndpoint[], isDialing = false): void {
    for (const each of peers) this.#options.peer.discovery.neighbours?.admit(each);
    // Earlier failures say nothing about this run.
    content.addPeers(peers.map((each) => ({ ...each, isWaiting: true, isDialing })));
  }
}
