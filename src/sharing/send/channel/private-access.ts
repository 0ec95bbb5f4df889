// How a recipient gets a private content. It collects what the sender proves in the channel, obtains the pass of this
// run, and lets that pass lead to the content.

import { timingSafeEqual } from 'node:crypto';
import { join } from 'node:path';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { withoutZone } from '../../../net/address.ts';
import type { TlsKey } from '../../../peer/base/encryption/psk-tls.ts';
import type { Access } from '../../../peer/base/encryption/sent-keys.ts';
import { mayTellOf } from '../../../peer/base/named-by-strangers.ts';
import { parseVersion, type Version } from '../../../peer/base/versions/version.ts';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import { cardAt } from '../../machines/network-cards.ts';
import { pinnedTarget } from '../../machines/targets.ts';
import type { Arrival, ContentAccess, SuppliedContent } from '../content-access.ts';
import { OfferError } from '../offer-error.ts';
import { answerOf, type Offer, offeredAs } from '../offer-messages.ts';
import { folderOfSender } from '../sender-folder.ts';
import type { SendingPeer } from '../sending-peer.ts';
import type { Channel } from './channel.ts';
import type { ChannelMessage } from './channel-messages.ts';
import { keyOfPass, type SenderTerms } from './proofs.ts';

export interface PrivateAccessOptions {
  readonly peer: SendingPeer;
  /** The default download folder, an absolute path. */
  readonly downloads: string;
  /** `Receipt.machine`. */
  readonly identity: string;
}

interface Opening {
  readonly sender: PeerEndpoint;
  readonly proof: Uint8Array;
  readonly terms: SenderTerms;
}

export class PrivateAccess implements ContentAccess {
  readonly #channel: Channel;
  readonly #sender: PeerEndpoint;
  readonly #options: PrivateAccessOptions;
  /** Resolves without it if the channel has ended. */
  readonly #secret = Promise.withResolvers<Uint8Array | 'ended'>();
  /** That the sender knows the secret of the content. */
  readonly #proof: Uint8Array;
  readonly #terms: SenderTerms;
  #sha1: string | undefined;
  /** Anybody who has the content can pass its version on. */
  #version: Version | undefined;
  #pass: Uint8Array | undefined;
  #access: { readonly content: PeerContent; readonly opened: Access } | undefined;
  #hasAsked = false;
  #hasJoined = false;

  constructor(channel: Channel, { sender, proof, terms }: Opening, options: PrivateAccessOptions) {
    this.#channel = channel;
    this.#sender = sender;
    this.#proof = proof;
    this.#terms = terms;
    this.#options = options;
  }

  /** Takes a message of the channel that is no offer. */
  receive(message: ChannelMessage): void {
    if (message.kind === 'pass') this.#pass ??= message.bytes;
    else if (message.kind === 'secret') this.#secret.resolve(message.bytes);
    else if (message.kind === 'peers') this.#addRecipients(message.peers, message.isNewcomer === true);
  }

  /** Call this when the channel has ended. */
  close(): void {
    this.#secret.resolve('ended');
    this.#access?.opened.release();
  }

  offered(offer: Offer): void {
    const isFirst = this.#sha1 === undefined;
    this.#sha1 ??= formatInfoHash(offer.infoHash);
    this.#version ??= offer.version && parseVersion(offer.version);
    const content = this.#content;
    // A new run shuts out the recipients of the last one, even before this machine has its pass.
    if (isFirst && content && this.#terms.hasSigned(content) && !this.#sharedKey(content)) {
      this.#options.peer.manager.sentKeys.expire(content);
    }
  }

  /** A sender that knows only the sha1, and not the secret, must not learn that the content is here. */
  maySee({ sent }: PeerContent): boolean {
    if (!sent) return false;
    return timingSafeEqual(this.#proof, this.#channel.proofOf(sent.secret));
  }

  /** That holds for its original sender, and for a run that has admitted the peer before. */
  maySupply(content: PeerContent): boolean {
    return this.#terms.hasSigned(content) || this.#sharedKey(content) !== undefined;
  }

  arrivalOf(offer: Offer, chosen?: string): Arrival {
    const { infoHash, name, size, from, mode } = offer;
    const folder = chosen ?? join(this.#options.downloads, folderOfSender(from));
    const version = this.#ownVersion;
    const handOut = offer.handOut && Buffer.from(offer.handOut).toString('hex');
    return {
      mode,
      isPrivate: true,
      from,
      wanted: { infoHash, name, size, expected: offeredAs(offer), trackers: [], peers: [] },
      options: { folder, version },
      sequence: this.#terms.hasSigned({ version }) ? offer.sequence : undefined,
      continues: offer.continues?.map((each) => formatInfoHash(each)),
      receipt: {
        host: this.#channel.host,
        machine: this.#options.identity,
        handOut,
        keepsEdits: mode === 'keep-edits',
        replyTo: this.#replyTo(offer),
      },
      answer: this.#answerIn(offer),
      maySee: (content) => this.maySee(content),
      isInReach: (content) => chosen === undefined || content.folder === chosen,
      isOriginOf: (content) => content.sent !== undefined && this.#terms.hasSigned(content),
    };
  }

  async withAccess<Result>(arrival: Arrival, start: (arrival: Arrival) => Promise<Result>): Promise<Result> {
    this.#askForPass();
    const secret = await this.#secret.promise;
    if (secret === 'ended') throw new OfferError('SENDER_GONE', 'the sender is gone; it must send again');
    this.#requireProof();
    const sent = { from: arrival.from, secret };
    const started = await start({ ...arrival, options: { ...arrival.options, sent } });
    this.#requireProof();
    return started;
  }

  /** Connects to the sender while something is missing, and asks for the other recipients. */
  supply(supplied: SuppliedContent): void {
    const { content } = supplied;
    if (!this.#enter(supplied)) return;
    if (content.state !== 'seeding' && content.state !== 'paused') this.#meet(content, [this.#sender]);
    if (this.#hasJoined) return;
    this.#hasJoined = true;
    const tell = () => this.#channel.send({ kind: 'joined' });
    if (content.download) tell();
    else {
      // Recipients that knew each other earlier would keep asking each other for the torrent, with a TLS handshake each
      // time.
      this.#channel.scope.defer(content.on(({ type }) => type === 'metainfo' && tell()));
    }
  }

  /** The version that the sender has named, if it is one of the offered content. */
  get #ownVersion(): Version | undefined {
    const version = this.#version;
    return version?.isPrivate && version.sha1 === this.#sha1 ? version : undefined;
  }

  /** The offered content, if the peer has it and the sender may know that. */
  get #content(): PeerContent | undefined {
    const content = this.#sha1 === undefined ? undefined : this.#options.peer.contents.get(this.#sha1);
    return content && this.maySee(content) ? content : undefined;
  }

  #replyTo({ machine, addresses = [], cards }: Offer): string | undefined {
    if (!machine) return undefined;
    const { host } = this.#channel;
    const card = cardAt({ addresses, cards }, host);
    return pinnedTarget({ host, machine: Buffer.from(machine).toString('hex'), card });
  }

  #answerIn(offer: Offer): Arrival['answer'] {
    const said = answerOf(offer);
    return said && this.#options.peer.keys?.handOuts.beside(said.handOut).length ? said : undefined;
  }

  #requireProof(): void {
    if (this.#content || !this.#options.peer.contents.get(this.#sha1!)) return;
    throw new OfferError('NOT_AS_OFFERED', 'the sender has not proven that this is its content');
  }

  /** Returns the sender's key for the content, if it leads there already. */
  #sharedKey(content: PeerContent): TlsKey | undefined {
    return this.#options.peer.manager.sentKeys.keysOf(content).find((key) => this.#terms.isKeyOfRun(key));
  }

  #askForPass(): void {
    if (this.#hasAsked) return;
    this.#hasAsked = true;
    this.#channel.send({ kind: 'accept' });
  }

  /** Lets this run's key lead to the content. @returns false as long as it does not */
  #enter({ content, isSenderAccepted }: SuppliedContent): boolean {
    if (this.#access?.content === content) return true;
    const isComplete = content.state === 'seeding' || content.sharedPath !== undefined;
    // Whoever chooses the key can download from here. Knowing the secret is not enough for that: a former recipient
    // knows it too.
    const mayChoose = this.#terms.hasSigned(content) || (isSenderAccepted && !isComplete);
    const isShared = this.#sharedKey(content) !== undefined;
    if (mayChoose || isShared) this.#askForPass();
    const key = this.#pass && keyOfPass(this.#pass, content.infoHash);
    if (!mayChoose || !key) return isShared;
    this.#access?.opened.release();
    this.#access = { content, opened: this.#options.peer.manager.sentKeys.open(content, key) };
    return true;
  }

  #addRecipients(peers: readonly PeerEndpoint[], isNewcomer: boolean): void {
    const { host } = this.#sender;
    // A link-local address is on the link of the sender.
    const zone = host.slice(withoutZone(host).length);
    const allowed = peers
      .filter((each) => mayTellOf(each, withoutZone(host)))
      .map((each) => (each.host.startsWith('fe80:') ? { ...each, host: each.host + zone } : each));
    if (!this.#content || !this.#hasJoined) return;
    this.#meet(this.#content, allowed, !isNewcomer);
  }

  /** @param isDialing see `KnownPeer` */
  #meet(content: PeerContent, peers: readonly PeerEndpoint[], isDialing = false): void {
    for (const each of peers) this.#options.peer.discovery.neighbours?.admit(each);
    // Earlier failures say nothing about this run.
    content.addPeers(peers.map((each) => ({ ...each, isWaiting: true, isDialing })));
  }
}
