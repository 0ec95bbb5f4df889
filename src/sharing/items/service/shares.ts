import type { Readable } from 'node:stream';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { FolderChoices } from '../../base/folder-choices.ts';
import type { LeftOut, SendOptions, SharedContent, ShareOptions } from '../../base/peer-control.ts';
import { PeerError } from '../../base/peer-error.ts';
import type { SharePathOptions } from '../../entries/share-path.ts';
import { shownTarget } from '../../machines/targets.ts';
import type { Confirming } from '../../send/deliveries/deliveries.ts';
import type { DeliveryOrder } from '../../send/deliveries/delivery-record.ts';
import type { TryOptions } from '../../send/deliveries/delivery-tries.ts';
import type { SentAgain } from '../../versions/signing/hand-outs.ts';
import { groupLeftOut, type LeftOutGroup } from '../share/left-out.ts';
import type { ShareQueue } from './share-queue.ts';
import type { UploadFolder } from './upload-folder.ts';

/** Maximum number of uploads that are received at the same time. */
const MAX_RECEIVING = 4;
/** Maximum number of unfinished shares. */
const MAX_UNDER_WAY = 1_000;
/** Number of finished shares that stay in the list. */
const MAX_KEPT = 100;

/** The progress of a share. `ShareSchema` describes the fields. */
export interface ShareView {
  readonly id: number;
  path: string;
  readonly to?: string[] | undefined;
  state: 'receiving' | 'waiting' | 'hashing' | 'done' | 'failed';
  bytesReceived: number | null;
  filesFound?: number | undefined;
  bytesHashed: number;
  size: number | null;
  sha1: string | null;
  skipped: number;
  leftOut: LeftOutGroup[];
  error: { code: string; message: string } | null;
}

type Hashed = Pick<SharedContent, 'sha1' | 'magnet' | 'skipped' | 'leftOut'>;

export interface TorrentChoices
  extends Pick<ShareOptions, 'trackers' | 'isPrivate' | 'watch' | 'willOffer' | 'leaveOutChanging'>,
    FolderChoices,
    TryOptions,
    Confirming,
    Pick<SendOptions, 'update' | 'keepEdits' | 'keepOthers'>,
    Pick<SharePathOptions, 'checkSource' | 'named'> {
  /** True if this repeats a share whose `exclude` is unknown. It then stays unknown. */
  readonly areChoicesUnknown?: boolean | undefined;
  /** Sends it privately to these machines, instead of sharing it with everybody. */
  readonly to?: readonly string[] | undefined;
  /** Delivers it to these targets, each in its mode. Without `to`, the content is public. */
  readonly orders?: readonly DeliveryOrder[];
  /** Only with `to`. */
  readonly again?: SentAgain | undefined;
  /** The path of the received item that this answers. By default, the item that contains it. */
  readonly answeredItem?: string | undefined;
  /** True if the peer copied the files from an upload. */
  readonly areCopies?: boolean;
}

type SentChoices = Pick<TorrentChoices, 'to' | 'keepEdits' | 'keepOthers' | 'answeredItem'>;

/** Creates a torrent from a file or folder, and adds it to the peer. */
export type Hash = (path: string, options: ShareOptions & TorrentChoices) => Promise<Hashed>;

/** A share, and the scope that ends with it. */
interface Job {
  readonly view: ShareView;
  readonly scope: Scope;
  readonly choices: TorrentChoices;
  hashed?: Hashed;
}

const UPLOADED: TorrentChoices = { areCopies: true };

/** Shares files and folders in the background. Hashing can take long, so requests return before it is finished. */
export class Shares {
  readonly #hashFiles: Hash;
  readonly #uploads: UploadFolder;
  readonly #jobs = new Map<number, Job>();
  /** The IDs in `#jobs` of those that are done or have failed, in the order of their ends. */
  readonly #over = new Set<number>();
  /**
   * The last MAX_UNDER_WAY shares that have ended, so that their clients learn the result even if the list has dropped
   * them.
   */
  readonly #ended = new RecentMap<number, Job>(MAX_UNDER_WAY);
  readonly #scope: Scope;
  /** Loaded for the first share, because many peers only receive. */
  #queue: Promise<ShareQueue> | undefined;
  #receiving = 0;
  #nextId = 1;

  /** @param scope cancels all unfinished shares when it closes */
  constructor(hash: Hash, uploads: UploadFolder, scope: Scope) {
    this.#scope = scope;
    this.#hashFiles = hash;
    this.#uploads = uploads;
  }

  /** All shares in the list, in the order of the requests. */
  get all(): readonly ShareView[] {
    return [...this.#jobs.values()].map(({ view }) => view);
  }

  /** True while files are uploaded or hashed that may then be sent. An uploaded folder names its targets last. */
  get isPreparingToSend(): boolean {
    return this.#receiving > 0 || this.all.some((view) => view.to && !isOver(view));
  }

  /**
   * Returns a share, with its magnet link and the names that were left out once it is done.
   * @throws {PeerError} NOT_FOUND
   */
  find(id: number): ShareView & { magnet: string | null; skippedNames: string[]; leftOutEntries: LeftOut[] } {
    const job = this.#jobs.get(id) ?? this.#ended.get(id);
    if (!job) throw noShare(id);
    const { magnet = null, skipped = [], leftOut = [] } = job.hashed ?? {};
    return { ...job.view, magnet, skippedNames: [...skipped], leftOutEntries: [...leftOut] };
  }

  /** Starts sharing a file or folder. @throws {PeerError} TOO_MANY */
  begin(path: string, choices: TorrentChoices = {}): ShareView {
    const job = this.#open(path, null, choices);
    this.#run(job);
    return job.view;
  }

  /**
   * Receives a file and shares it. Resolves once the file is complete, before it is hashed.
   * @param size bytes
   * @throws {PeerError} TOO_MANY, and as `UploadFolder.receive`
   */
  async receive(name: string, size: number, body: Readable, sent: SentChoices = {}): Promise<ShareView> {
    this.#requireRoom();
    const job = this.#open(name, size, { ...UPLOADED, ...sent });
    const { view, scope } = job;
    this.#receiving++;
    try {
      view.path = await this.#uploads.receive(name, size, body, scope.signal, (bytes) => {
        view.bytesReceived = bytes;
      });
    } catch (error) {
      fail(view, error);
      void this.#end(job);
      throw error;
    } finally {
      this.#receiving--;
    }
    view.state = 'waiting';
    this.#run(job);
    return view;
  }

  /** Receives a file of a folder, which `shareFolder` then shares. @throws {PeerError} as `receive` */
  async receiveInto(id: string, path: readonly string[], size: number, body: Readable): Promise<void> {
    this.#requireRoom();
    this.#receiving++;
    try {
      await this.#uploads.receiveInto(id, path, size, body, this.#scope.signal);
    } finally {
      this.#receiving--;
    }
  }

  /** Shares an uploaded folder under this name. @throws {PeerError} as `UploadFolder.placeFolder` */
  async shareFolder(id: string, name: string, sent: SentChoices = {}): Promise<ShareView> {
    return this.begin(await this.#uploads.placeFolder(id, name), { ...UPLOADED, ...sent });
  }

  /** See `UploadFolder.unplaced`. */
  uploadedFolder(id: string): string {
    return this.#uploads.unplaced(id);
  }

  async discardFolder(id: string): Promise<void> {
    await this.#uploads.discardFolder(id);
  }

  /** Cancels a share if it is not finished, and removes it from the list. @throws {PeerError} NOT_FOUND */
  remove(id: number): void {
    const job = this.#jobs.get(id);
    if (!job) throw noShare(id);
    this.#unlist(id);
    void job.scope.close();
  }

  /**
   * Cancels a share, and returns it once it has ended. If it is done nevertheless, it stays in the list.
   * @throws {PeerError} NOT_FOUND
   */
  async cancel(id: number): Promise<ShareView> {
    const job = this.#jobs.get(id);
    if (!job) throw noShare(id);
    await job.scope.close();
    if (job.view.state === 'done') return job.view;
    this.#unlist(id);
    return { ...job.view, state: 'failed' };
  }

  #requireRoom(): void {
    if (this.#receiving < MAX_RECEIVING) return;
    throw new PeerError('TOO_MANY', `${MAX_RECEIVING} uploads are already in progress; wait until one is finished`);
  }

  #open(path: string, size: number | null, choices: TorrentChoices): Job {
    this.#scope.signal.throwIfAborted();
    const underWay = this.#jobs.size - this.#over.size;
    if (underWay >= MAX_UNDER_WAY) {
      throw new PeerError('TOO_MANY', `${MAX_UNDER_WAY} shares are already in progress; wait until some are finished`);
    }
    const isArriving = size !== null;
    const view: ShareView = {
      id: this.#nextId++,
      path,
      ...(choices.to && { to: choices.to.map(shownTarget) }),
      state: isArriving ? 'receiving' : 'waiting',
      bytesReceived: isArriving ? 0 : null,
      bytesHashed: 0,
      size,
      sha1: null,
      skipped: 0,
      leftOut: [],
      error: null,
    };
    const job = { view, scope: this.#scope.child(), choices };
    this.#jobs.set(view.id, job);
    const surplus = Math.max(0, this.#over.size - MAX_KEPT);
    for (const id of this.#over.values().take(surplus)) this.#unlist(id);
    return job;
  }

  #end({ view, scope }: Job): Promise<void> {
    if (this.#jobs.has(view.id)) this.#over.add(view.id);
    return scope.close();
  }

  #unlist(id: number): void {
    this.#jobs.delete(id);
    this.#over.delete(id);
  }

  #run(job: Job): void {
    this.#queue ??= import('./share-queue.ts').then(({ ShareQueue }) => new ShareQueue(this.#scope.signal));
    const queue = this.#queue;
    void job.scope
      .run(async (signal) => (await queue).run(job.view.path, signal, () => this.#hash(job)))
      .catch((error) => fail(job.view, error))
      .finally(() => {
        this.#ended.set(job.view.id, job);
        return this.#end(job);
      });
  }

  async #hash(job: Job): Promise<void> {
    const { view, scope, choices } = job;
    view.state = 'hashing';
    job.hashed = await this.#hashFiles(view.path, {
      ...choices,
      signal: scope.signal,
      onFound: (files) => {
        view.filesFound = files;
      },
      onProgress: (done, total) => {
        view.bytesHashed = done;
        view.size = total;
      },
    });
    view.sha1 = job.hashed.sha1;
    view.skipped = job.hashed.skipped.length;
    view.leftOut = groupLeftOut(job.hashed.leftOut);
    view.state = 'done';
  }
}

function isOver({ state }: ShareView): boolean {
  return state === 'done' || state === 'failed';
}

function noShare(id: number): PeerError {
  return new PeerError('NOT_FOUND', `there is no share ${id}`);
}

function fail(view: ShareView, error: unknown): void {
  const { code, message } = error as Error & { code?: unknown };
  view.error = { code: typeof code === 'string' ? code : 'INTERNAL', message };
  view.state = 'failed';
}
