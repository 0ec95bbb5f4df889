// `PeerControl` over the API of a peer in another process of this machine.

import { createReadStream, existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import { proxyVariablesOf } from '../../../net/http/proxy.ts';
import { Backoff } from '../../../runtime/backoff.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { Emitter } from '../../../runtime/emitter.ts';
import { Scope } from '../../../runtime/scope.ts';
import { absoluteSource } from '../../../sharing/base/feed-source.ts';
import { folderChoicesOf } from '../../../sharing/base/folder-choices.ts';
import type {
  Confirm,
  ContentHandle,
  ContentStatus,
  Delivery,
  FeedOptions,
  FeedStatus,
  FileStatus,
  FollowerStatus,
  GetOptions,
  LeftOut,
  NearbyMachine,
  OfferOptions,
  PeerControl,
  PeerEvent,
  RemoveOptions,
  ResumeOptions,
  SeedingLimits,
  SendOptions,
  SentContent,
  SharedContent,
  ShareOptions,
} from '../../../sharing/base/peer-control.ts';
import { closedError, PeerError, unknownContent, unknownFeed } from '../../../sharing/base/peer-error.ts';
import type { StallAfter } from '../../../sharing/base/progress-timeout.ts';
import type { NameRequest } from '../../../sharing/items/get/awaited-names.ts';
import { isDigestPath } from '../../../sharing/items/get/digest-text.ts';
import { isTorrentPath, isWebUrl } from '../../../sharing/items/get/torrent-path.ts';
import type { LocalGetOptions } from '../../../sharing/items/local-peer.ts';
import { contentHandle, selectsFiles, sharedContent } from '../../../sharing/items/status/completion.ts';
import { ContentEvents } from '../../../sharing/items/status/content-events.ts';
import { delivery } from '../../../sharing/send/deliveries/delivery-wait.ts';
import { needsKeyError } from '../../../sharing/send/deliveries/needs-key.ts';
import { HandInsSchema, type HandInsView } from '../classroom/hand-in-schemas.ts';
import { FeedSchema, FeedsSchema } from '../feeds/feed-schemas.ts';
import { FilesSchema, type FilesView, MAX_FILES_PAGE } from '../file-schemas.ts';
import {
  AwaitedNameSchema,
  AwaitedNamesSchema,
  type AwaitedNameView,
  FollowersSchema,
} from '../follow/following-schemas.ts';
import { LinkSchema, type LinkView } from '../links/link-schemas.ts';
import {
  AddedContentSchema,
  MachinesSchema,
  type MachinesView,
  OffersSchema,
  type OfferView,
  PeerChangesSchema,
  PeerContentSchema,
  PeerContentsSchema,
  PeerStatusSchema,
  ShareDetailsSchema,
  ShareSchema,
  StallReplySchema,
} from '../peer-schemas.ts';
import type { CodesView } from '../send/code-schemas.ts';
import { NearbyMachinesSchema, OwnTargetsSchema } from '../send/machine-schemas.ts';
import { answerCodes } from './answer-codes.ts';
import { type Asking, type PeerConnection, parsed } from './peer-connection.ts';

/** How soon, and how seldom at most, to ask how far a share is. */
const POLL_DELAYS = { firstMs: 10, longestMs: 250 };
/** A snapshot has these fields too. */
const NO_STREAM_MS = 500;

const ContentChangesSchema = PeerChangesSchema.pick({ contents: true, removedContents: true, machinesChanged: true });

type HashingOptions = Pick<ShareOptions, 'onProgress' | 'signal'>;

export class ConnectedPeer implements PeerControl {
  readonly #connection: PeerConnection;
  readonly #events = new ContentEvents();
  readonly #machineChanges = new Emitter();
  /** The stream of events. It is open only while somebody listens, because the peer works for it. */
  #stream: { readonly ready: Promise<void>; readonly scope: Scope } | undefined;
  readonly #scope = Scope.root();

  constructor(connection: PeerConnection) {
    this.#connection = connection;
  }

  async share(path: string, options: ShareOptions = {}): Promise<SharedContent> {
    return await this.#share(path, options, {});
  }

  async send(path: string, to: readonly string[], options: SendOptions = {}): Promise<SentContent> {
    const { leaveOutChanging, onFound, onProgress, signal } = options;
    const hashing = { ...folderChoicesOf(options), leaveOutChanging, onFound, onProgress, signal };
    const sent = {
      to,
      update: options.update || undefined,
      keepEdits: options.keepEdits,
      keepOthers: options.keepOthers,
    };
    if (!options.confirm) await this.#requireKey();
    const { magnet: _, ...content } = await this.#share(path, hashing, sent);
    if (options.confirm) await this.#confirmWith(options.confirm, content.sha1);
    return { ...content, ...this.#delivery(content.sha1) };
  }

  async #share(path: string, options: ShareOptions, sent: object): Promise<SharedContent> {
    const { trackers, isPrivate, signal } = options;
    signal?.throwIfAborted();
    // This request is never cancelled: only its reply tells which share to cancel.
    const { id } = await this.#json('POST', '/shares', ShareSchema, {
      body: {
        path: resolve(path),
        trackers,
        isPrivate,
        ...folderChoicesOf(options),
        ...sent,
        watch: options.watch,
        willOffer: options.willOffer,
        leaveOutChanging: options.leaveOutChanging,
      },
    });
    return await this.#shared(id, path, options);
  }

  /** Copies a file into the peer's upload folder, and shares the copy. */
  async upload(path: string, { onProgress, signal }: HashingOptions = {}): Promise<SharedContent> {
    const { size } = await stat(path);
    const asking = { file: { size, bytes: createReadStream(path) }, signal, isSlow: true };
    const { id } = await this.#json('POST', `/uploads?name=${encodeURIComponent(basename(path))}`, ShareSchema, asking);
    return await this.#shared(id, path, { onProgress, signal });
  }

  /**
   * Returns the link of a complete content, and creates it if there is none.
   * @param port by default the peer's choice
   */
  async link(sha1: string, port?: number): Promise<LinkView> {
    return await this.#json('PUT', `${at(sha1)}/link`, LinkSchema, { body: { port } });
  }

  /** Waits until a share is hashed, or cancels it. */
  async #shared(id: number, path: string, options: ShareOptions): Promise<SharedContent> {
    const { onFound, onProgress, signal } = options;
    const delays = new Backoff(POLL_DELAYS);
    while (!signal?.aborted) {
      const share = await this.#json('GET', `/shares/${id}`, ShareDetailsSchema);
      const { sha1, magnet, error, size } = share;
      if (error) throw new PeerError(error.code, error.message);
      if (size !== null) onProgress?.(share.bytesHashed, size);
      else if (share.filesFound !== undefined) onFound?.(share.filesFound);
      if (sha1 && magnet) {
        const skipped = share.skippedNames;
        const leftOut = share.leftOutEntries as LeftOut[];
        return await sharedContent(this, path, { sha1, magnet, skipped, leftOut });
      }
      await this.#scope.sleep(delays.next());
    }
    await this.#bytes('DELETE', `/shares/${id}`);
    throw signal.reason;
  }

  async get(text: string, options: GetOptions & Pick<LocalGetOptions, 'isStrict'> = {}): Promise<ContentHandle> {
    const { folder, saveAs, files, peers, sequential, overwrite, update, previous, paused, sha256, signal } = options;
    // A name that ends in .torrent, but is no file here, may be in the cluster's list.
    const content =
      !previous && isTorrentPath(text) && (basename(text) !== text || existsSync(text)) ? resolve(text) : text;
    const body = {
      content,
      saveAs,
      files,
      sequential,
      overwrite,
      update,
      previous,
      paused,
      folder: folder === undefined ? undefined : resolve(folder),
      follow: options.follow,
      atomic: options.atomic,
      publisher: options.publisher,
      peers: addresses(peers),
      sha256: sha256 !== undefined && isDigestPath(sha256) ? resolve(sha256) : sha256,
      headers: options.headers,
      share: options.share,
      seedingLimits: options.seedingLimits,
      proxies: isWebUrl(text) ? proxyVariablesOf(process.env) : undefined,
    };
    const path = options.isStrict ? '/contents?strict=true' : '/contents';
    const {
      id,
      sha1,
      warnings = [],
    } = await this.#json('POST', path, AddedContentSchema, {
      body,
      signal,
      // The files of another torrent may be hashed first.
      isSlow: Boolean(update || previous || options.follow || options.atomic || isWebUrl(text) || isTorrentPath(text)),
    });
    const isFollowed = options.follow;
    const follow = (listener: (event: PeerEvent) => void) => this.#listen(listener, isFollowed ? undefined : sha1);
    const publisher = previous || isFollowed ? undefined : options.publisher;
    const stallAfter = this.#stallAfter;
    const chosen = { files, hasSelection: selectsFiles(text) };
    return contentHandle(
      this,
      { id, sha1, warnings, ...chosen, publisher, follow, isFollowed, stallAfter },
      this.#scope,
    );
  }

  readonly #stallAfter: StallAfter = async (sha1, ms) => {
    return (await this.#json('GET', `${at(sha1)}/stall?afterMs=${ms}`, StallReplySchema)).stall;
  };

  /** Lets the peer follow a name once somebody shares it. Returns the ID of its entry. */
  async awaitName({ name, folder, peers, files, sequential, atomic, publisher }: NameRequest): Promise<string> {
    const body = { name, folder: resolve(folder), peers: addresses(peers), files, sequential, atomic, publisher };
    return (await this.#json('POST', '/awaited-names', AwaitedNameSchema, { body })).id;
  }

  async awaitedNames(): Promise<AwaitedNameView[]> {
    return (await this.#json('GET', '/awaited-names', AwaitedNamesSchema)).names;
  }

  async handIns(): Promise<HandInsView> {
    return await this.#json('GET', '/hand-ins', HandInsSchema);
  }

  async stopAwaiting(id: string): Promise<void> {
    await this.#bytes('DELETE', `/awaited-names/${encodeURIComponent(id)}`);
  }

  async list(): Promise<ContentStatus[]> {
    return (await this.#json('GET', '/contents', PeerContentsSchema)).contents;
  }

  async status(sha1: string): Promise<ContentStatus> {
    return await this.#json('GET', at(sha1), PeerContentSchema);
  }

  async pause(sha1: string): Promise<void> {
    await this.#bytes('POST', `${at(sha1)}/pause`);
  }

  async resume(sha1: string, { overwrite, keepEdits, folder, saveAs }: ResumeOptions = {}): Promise<void> {
    const body = { overwrite, keepEdits, saveAs, folder: folder === undefined ? undefined : resolve(folder) };
    await this.#bytes('POST', `${at(sha1)}/resume`, { body, isSlow: true });
  }

  async files(sha1: string): Promise<FileStatus[]> {
    const files: FileStatus[] = [];
    for (let after: number | null = 0; after !== null;) {
      const path = `${at(sha1)}/files?after=${after}&limit=${MAX_FILES_PAGE}`;
      const page: FilesView = await this.#json('GET', path, FilesSchema);
      files.push(...page.files);
      after = page.next;
    }
    return files;
  }

  async choose(sha1: string, paths: readonly string[], isWanted: boolean): Promise<void> {
    if (paths.length === 0) await this.files(sha1);
    else await this.#bytes('POST', `${at(sha1)}/choose`, { body: { paths, isWanted } });
  }

  async setSeedingLimits(sha1: string, limits: SeedingLimits): Promise<void> {
    await this.#bytes('PUT', `${at(sha1)}/seeding-limits`, { body: limits });
  }

  async torrent(sha1: string): Promise<Uint8Array> {
    return new Uint8Array(await this.#bytes('GET', `${at(sha1)}/torrent`));
  }

  async machines(): Promise<NearbyMachine[]> {
    return (await this.#json('GET', '/machines', NearbyMachinesSchema)).machines;
  }

  async offer(sha1: string, to: readonly string[], options: OfferOptions = {}): Promise<Delivery> {
    const body = {
      to,
      follow: options.follow,
      update: options.update,
      keepEdits: options.keepEdits,
      keepOthers: options.keepOthers,
    };
    if (!options.confirm && (await this.status(sha1)).sentBy !== undefined) await this.#requireKey();
    await this.#bytes('PUT', `${at(sha1)}/machines`, { body });
    if (options.confirm) await this.#confirmWith(options.confirm, sha1);
    return this.#delivery(sha1);
  }

  async codes(): Promise<CodesView> {
    return (await this.#json('GET', '/peer', PeerStatusSchema)).codes;
  }

  /** @throws {PeerError} NEEDS_KEY */
  async #requireKey(): Promise<void> {
    const { machine } = await this.#json('GET', '/peer', PeerStatusSchema);
    if (machine?.hasKey === false) throw needsKeyError();
  }

  /** Answers for the present delivery of a content, and for no later one. */
  async #confirmWith(confirm: Confirm, id: string): Promise<void> {
    const { sha1, delivery: first } = await this.status(id);
    if (!first?.needsConfirmation) return;
    const questions = async () => {
      const { toConfirm } = await this.codes();
      const { state, until } = (await this.status(sha1)).delivery ?? {};
      const isGoing = until === first.until && (state === 'open' || state === 'held');
      return isGoing ? toConfirm.filter((each) => each.sha1 === sha1) : undefined;
    };
    const answer = (question: string, isSame: boolean) =>
      this.#bytes('POST', `/codes/${question}`, { body: { isSame } });
    const scope = this.#scope.child();
    // `completed` reports it if the peer or the content is gone.
    void Promise.allSettled([answerCodes({ questions, answer }, confirm, scope)]).then(() => scope.close());
  }

  /** Returns the targets that mean only the peer's own machine. */
  async ownTargets(to: readonly string[]): Promise<string[]> {
    return (await this.#json('POST', '/machines/own', OwnTargetsSchema, { body: { to } })).own;
  }

  /** Returns what keeps the peer from using multicast DNS, for the user; undefined if nothing does. */
  async networkNotice(): Promise<string | undefined> {
    return (await this.#json('GET', '/peer', PeerStatusSchema)).networkNotice ?? undefined;
  }

  /** Returns the offers of other machines that wait for the user. */
  async offers(): Promise<OfferView[]> {
    return (await this.#json('GET', '/offers', OffersSchema)).offers;
  }

  /** Resolves when the download has begun. */
  async accept(sha1: string, folder?: string, id?: string, inBulk?: true): Promise<ContentStatus> {
    const body = { folder: folder === undefined ? undefined : resolve(folder), inBulk };
    return await this.#json('POST', `/offers/${sha1}/accept${offerQuery(id)}`, PeerContentSchema, {
      body,
      isSlow: true,
    });
  }

  /** `accept` as the library has it. */
  async acceptOffer(
    offer: Pick<OfferView, 'sha1' | 'id'>,
    { folder }: Pick<GetOptions, 'folder'> = {},
  ): Promise<ContentHandle> {
    const { id, sha1, following } = await this.accept(offer.sha1, folder, offer.id);
    const isFollowed = following?.role === 'follow';
    const follow = (listener: (event: PeerEvent) => void) => this.#listen(listener, isFollowed ? undefined : sha1);
    const started = { id, sha1, warnings: [], files: undefined, follow, isFollowed, stallAfter: this.#stallAfter };
    return contentHandle(this, started, this.#scope);
  }

  async decline(sha1: string, id?: string): Promise<void> {
    await this.#bytes('POST', `/offers/${sha1}/decline${offerQuery(id)}`);
  }

  /** Returns whom a content is offered to, and how far the machines are. */
  async offeredTo(sha1: string): Promise<MachinesView> {
    return await this.#json('GET', `${at(sha1)}/machines`, MachinesSchema);
  }

  #delivery(sha1: string): Delivery {
    const status = async () => {
      const offered = await this.offeredTo(sha1);
      // The offer has ended, perhaps because the content was removed.
      if (offered.to.length === 0) await this.status(sha1);
      return offered;
    };
    const changes = { on: (listener: () => void) => this.#withStream(this.#machineChanges.on(listener)) };
    return delivery({ status, changes }, this.#scope);
  }

  async remove(sha1: string, { deleteFiles = false }: RemoveOptions = {}): Promise<void> {
    await this.#bytes('DELETE', `${at(sha1)}?deleteFiles=${deleteFiles}`);
  }

  async stopFollowing(sha1: string): Promise<void> {
    await this.#bytes('DELETE', `${at(sha1)}/following`);
  }

  async followers(sha1: string): Promise<FollowerStatus[]> {
    return (await this.#json('GET', `${at(sha1)}/followers`, FollowersSchema)).followers;
  }

  async followFeed(source: string, options: FeedOptions = {}): Promise<FeedStatus> {
    const { folder, removeRetired, seedingLimits, signal } = options;
    const body = {
      source: absoluteSource(source),
      folder: folder === undefined ? undefined : resolve(folder),
      removeRetired,
      seedingLimits,
      proxies: isWebUrl(source) ? proxyVariablesOf(process.env) : undefined,
    };
    return await this.#json('POST', '/feeds', FeedSchema, { body, signal, isSlow: true });
  }

  async feeds(): Promise<FeedStatus[]> {
    return (await this.#json('GET', '/feeds', FeedsSchema)).feeds;
  }

  async pauseFeed(id: string): Promise<void> {
    await this.#bytes('POST', `${feedAt(id)}/pause`);
  }

  async resumeFeed(id: string): Promise<void> {
    await this.#bytes('POST', `${feedAt(id)}/resume`);
  }

  async removeFeed(id: string): Promise<void> {
    await this.#bytes('DELETE', feedAt(id));
  }

  on(listener: (event: PeerEvent) => void): () => void {
    return this.#listen(listener, undefined);
  }

  /** The peer keeps running. */
  async close(): Promise<void> {
    if (this.#scope.isClosed) return;
    const closed = this.#scope.close(closedError());
    this.#connection.close();
    this.#events.close();
    await closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  // Requests wait for the first snapshot, so that a listener is notified of whatever a later call changes.
  readonly #json: PeerConnection['json'] = async (...request) => {
    await this.#stream?.ready;
    return await this.#connection.json(...request);
  };

  async #bytes(method: string, path: string, asking?: Asking): Promise<Buffer> {
    await this.#stream?.ready;
    return await this.#connection.bytes(method, path, asking);
  }

  #listen(listener: (event: PeerEvent) => void, sha1: string | undefined): () => void {
    return this.#withStream(this.#events.on(listener, sha1));
  }

  /** Keeps the stream open for a listener. @param forget removes the listener, as the returned function does */
  #withStream(forget: () => void): () => void {
    if (this.#stream === undefined && !this.#scope.isClosed) {
      const ready = Promise.withResolvers<void>();
      const scope = this.#scope.child();
      this.#stream = { ready: ready.promise, scope };
      // Without its events, a listener would wait forever, so the end of the stream is the end of the connection.
      void this.#followWhenAdmitted(scope, ready.resolve)
        .catch(() => {})
        .then(() => (scope.isClosed ? undefined : this.close()))
        .then(ready.resolve);
    }
    return () => {
      forget();
      if (this.#events.hasListeners || this.#machineChanges.hasListeners) return;
      void this.#stream?.scope.close();
      this.#stream = undefined;
    };
  }

  /** A peer has a limited number of streams. Until one is free, the wait for a delivery asks at intervals instead. */
  async #followWhenAdmitted(scope: Scope, ready: () => void): Promise<void> {
    for (;;) {
      try {
        return await this.#follow(scope.signal, ready);
      } catch (error) {
        if (codeOf(error) !== 'TOO_MANY' || this.#events.hasListeners) throw error;
      }
      ready();
      await scope.sleep(NO_STREAM_MS);
      this.#machineChanges.emit();
    }
  }

  async #follow(stop: AbortSignal, ready: () => void): Promise<void> {
    let isFirst = true;
    for await (const { event, json } of this.#connection.events('/events', stop)) {
      if (stop.aborted) return;
      const { contents = [], removedContents = [], machinesChanged = false } = parsed(ContentChangesSchema, json);
      if (isFirst) this.#events.reset(contents);
      else if (event === 'snapshot') this.#events.replace(contents);
      else for (const content of contents) this.#events.update(content);
      for (const sha1 of removedContents) this.#events.remove(sha1);
      if (machinesChanged) this.#machineChanges.emit();
      isFirst = false;
      ready();
    }
  }
}

/** Returns the path of a content in the API. @throws {PeerError} NOT_FOUND if the text is no sha1 or ID */
function at(sha1: string): string {
  if (!/^[0-9a-f]{40}$/.test(sha1)) throw unknownContent(sha1);
  return `/contents/${sha1}`;
}

/** The same for a feed. */
function feedAt(id: string): string {
  if (!/^[0-9a-f]{40}$/.test(id)) throw unknownFeed(id);
  return `/feeds/${id}`;
}

function addresses(peers: GetOptions['peers']): GetOptions['peers'] {
  return peers?.map(({ host, port }) => ({ host, port }));
}

function offerQuery(id: string | undefined): string {
  return id === undefined ? '' : `?id=${encodeURIComponent(id)}`;
}
