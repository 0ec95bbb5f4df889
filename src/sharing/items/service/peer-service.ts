import { realpath } from 'node:fs/promises';
import { formatEndpoint } from '../../../bittorrent/magnet.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { programVersion } from '../../../runtime/program-version.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import { SettingsFile } from '../../base/data-folder/settings-file.ts';
import { PeerError } from '../../base/peer-error.ts';
import { DEFAULT_SETTINGS, type Settings } from '../../base/settings.ts';
import type { Deliveries } from '../../send/deliveries/deliveries.ts';
import type { OpenQuestion } from '../../send/deliveries/open-questions.ts';
import {
  type IncomingCode,
  ReceivedOffers,
  type ReceivedOffersOptions,
  type UndecidedOffer,
} from '../../send/received-offers.ts';
import type { Peer } from '../peer.ts';
import type { Previews } from '../share/previews/previews.ts';
import { AllowedFolders, requireAbsolute } from './allowed-folders.ts';
import { freeBytes } from './folder-contents.ts';
import { MachineSettings, type MachineSettingsStatus, type StartSettings } from './machine-settings.ts';
import { type Reach, reachOf, type Surroundings } from './reach.ts';
import { ShareFolder } from './share-folder.ts';
import { type Hash, Shares } from './shares.ts';
import { TransferHistory } from './transfer-history.ts';
import { UploadFolder } from './upload-folder.ts';

export type { IncomingCode, StartSettings, UndecidedOffer };

const POLL_MS = 5_000;

export interface ServiceOptions {
  /** Folders that downloads may go to, besides the default one. */
  readonly otherFolders?: readonly string[] | undefined;
  /** Folder for uploads; created if it is missing. */
  readonly uploadFolder: string;
  /** Folder that the pages may browse and share from; none by default. */
  readonly shareFolder?: string | undefined;
  /** Folder that the pages may browse if there is no share folder, such as the home folder of the user. */
  readonly homeFolder?: string | undefined;
  /** Where the peer listens and looks for others; by default everywhere. */
  readonly surroundings?: Surroundings | undefined;
  /** The host name and the labels. Without it, the peer receives no offers, and has no settings. */
  readonly machine?: { readonly name: string; readonly labels: readonly string[] } | undefined;
  /** By default, the peer keeps the limits that it was opened with, and saves changes beside its database. */
  readonly settings?: StartSettings | undefined;
  /** The option or variable that has chosen the peer's key in place of the saved one. */
  readonly keyOverruledBy?: string | undefined;
  /** Called when an offer begins to wait for the user. */
  readonly onOffer?: ((offer: UndecidedOffer) => void) | undefined;
  /** Called when the user of another machine is asked to confirm a code. */
  readonly onCode?: ((incoming: IncomingCode) => void) | undefined;
}

/** What the service gets from its `LocalPeer`. */
export interface ServiceParts extends Pick<ReceivedOffersOptions, 'key' | 'downloads' | 'exclusively'> {
  readonly scope: Scope;
  readonly peer: Peer;
  readonly hash: Hash;
  readonly deliveries: Deliveries;
  readonly dataFolder: string;
  readonly userFolder?: string | undefined;
}

/** Bytes per second for all contents together; null for no limit. */
export interface Rates {
  readonly upload: number | null;
  readonly download: number | null;
}

/** The peer as a whole. `PeerStatusSchema` describes the fields. */
export interface ServiceStatus {
  readonly release: string;
  readonly machine?: { readonly name: string; readonly labels: string[]; readonly hasKey: boolean } | undefined;
  readonly settings?: MachineSettingsStatus | undefined;
  readonly port: number;
  readonly tracker: string | null;
  readonly clusterNotice: string | null;
  readonly networkNotice: string | null;
  readonly reach: Reach;
  readonly downloads: string;
  readonly downloadFolders: string[];
  readonly freeBytes: number | null;
  readonly shareFolder: string | null;
  readonly browseFolder: string | null;
  readonly uploads: string;
  readonly rates: Rates;
  readonly codes: { readonly toConfirm: OpenQuestion[]; readonly incoming: IncomingCode[] };
}

/**
 * What a peer that runs for its user has besides its contents: its folders, shares and uploads under way, offers, and a
 * history.
 */
export class PeerService {
  readonly folders: AllowedFolders;
  readonly shares: Shares;
  readonly history: TransferHistory;
  readonly #peer: Peer;
  readonly #deliveries: Deliveries;
  readonly #downloads: readonly string[];
  readonly #shareFolder: ShareFolder | undefined;
  readonly #browsed: ShareFolder | undefined;
  readonly #uploads: UploadFolder;
  readonly #userFolder: string;
  readonly #scope: Scope;
  readonly #surroundings: Surroundings;
  readonly #settings: MachineSettings | undefined;
  #received: ReceivedOffers | undefined;
  #previews: Previews | undefined;
  #freeBytes: number | null = null;

  /** @throws {ShareFolderError}; the system's error if a folder cannot be created */
  static async open(parts: ServiceParts, options: ServiceOptions): Promise<PeerService> {
    makeFolder(parts.downloads);
    makeFolder(options.uploadFolder);
    const service = new PeerService(parts, options);
    await service.#receive(parts, options).catch(async (error) => {
      await service.close();
      throw error;
    });
    return service;
  }

  private constructor(parts: ServiceParts, options: ServiceOptions) {
    const { peer, hash, downloads, key, dataFolder, userFolder = dataFolder, scope } = parts;
    const { otherFolders = [], uploadFolder, shareFolder, homeFolder, machine, keyOverruledBy } = options;
    this.#peer = peer;
    this.#downloads = [downloads, ...otherFolders];
    this.#settings =
      machine &&
      new MachineSettings({
        hostName: machine.name,
        start: options.settings ?? this.#settingsAsOpened(dataFolder, machine.labels),
        listening: { host: options.surroundings?.host, port: peer.port },
        downloadFolders: this.#downloads,
        key,
        keyOverruledBy,
        userFolder,
        use: (settings) => this.#use(settings),
        useKey: (key) => this.#scope.run(() => this.#useKey({ ...parts, key }, options)),
        isPreparingToSend: () => this.shares.isPreparingToSend,
      });
    this.#userFolder = userFolder;
    this.#deliveries = parts.deliveries;
    this.#deliveries.questions.isShown = true;
    this.#shareFolder = shareFolder === undefined ? undefined : new ShareFolder(shareFolder);
    if (this.#shareFolder && peer.own) peer.own.isLocked = true;
    this.#browsed = this.#shareFolder ?? homeOf(homeFolder);
    this.#uploads = new UploadFolder(uploadFolder, scope.random);
    this.#scope = scope.child();
    const share = this.#shareFolder?.path;
    this.folders = new AllowedFolders({ downloads: this.#downloads, uploads: this.#uploads.path, share });
    this.shares = new Shares(hash, this.#uploads, this.#scope);
    this.history = new TransferHistory(peer, this.#scope);
    this.#surroundings = options.surroundings ?? {};
    // The pages show whether there is a cluster even before the peer shares anything.
    this.#repeat(async () => peer.discovery.cluster.tracker ?? (await peer.discovery.cluster.locate()));
    // This may take long on a network disk, so requests never wait for it.
    this.#repeat(async () => {
      this.#freeBytes = await freeBytes(downloads);
    });
  }

  get status(): ServiceStatus {
    const { port, discovery } = this.#peer;
    const { cluster } = discovery;
    const tracker = cluster.tracker ? formatEndpoint(cluster.tracker) : null;
    const settings = this.#settings;
    return {
      release: programVersion(),
      ...(settings && { machine: { ...settings.named, hasKey: settings.key !== null }, settings: settings.status }),
      port,
      tracker,
      clusterNotice: cluster.notice ?? null,
      networkNotice: discovery.network.blocked?.message ?? null,
      reach: reachOf(this.#surroundings, tracker),
      downloads: this.#downloads[0],
      downloadFolders: [...this.#downloads],
      freeBytes: this.#freeBytes,
      shareFolder: this.#shareFolder?.path ?? null,
      browseFolder: this.#browsed?.path ?? null,
      uploads: this.#uploads.path,
      rates: this.#rates,
      codes: { toConfirm: this.#deliveries.questions.all, incoming: this.#received?.codes ?? [] },
    };
  }

  /** @throws {PeerError} NOT_NOW if this peer receives no offers */
  get settings(): MachineSettings {
    if (this.#settings) return this.#settings;
    throw new PeerError('NOT_NOW', 'this peer is part of another program, and has no settings');
  }

  /**
   * Changes the limits with immediate effect, and saves them if the peer has settings. Null and 0 lift a limit.
   * @throws as `MachineSettings.change`
   */
  async setRates({ upload, download }: { readonly [Name in keyof Rates]?: number | null | undefined }): Promise<void> {
    const uploadRate = upload === null ? 0 : upload;
    const downloadRate = download === null ? 0 : download;
    if (this.#settings) await this.#settings.change({ uploadRate, downloadRate });
    else this.#useRates(uploadRate, downloadRate);
  }

  /** Returns whether the peer has a content only so that the user can look at its files. */
  isPreview(sha1: string): boolean {
    return this.#peer.contents.get(sha1)?.isPreview ?? false;
  }

  /** Returns a page of what others share. @throws {TrackerError} */
  readonly search: Peer['discovery']['directory']['search'] = (query) => this.#peer.discovery.directory.search(query);

  /** Loads them on demand, because many peers only receive. */
  async previews(): Promise<Previews> {
    const { Previews } = await import('../share/previews/previews.ts');
    this.#previews ??= new Previews(this.#peer, this.#deliveries, this, this.#userFolder);
    return this.#previews;
  }

  /** The folder in which the pages look for files to share. @throws {PeerError} NOT_ALLOWED if there is none */
  get browsed(): ShareFolder {
    if (this.#browsed) return this.#browsed;
    throw new PeerError('NOT_ALLOWED', 'this peer has no share folder; start it with --share-folder DIR');
  }

  /** Returns the path of the received item that an upload answers, if it names one. @throws {PeerError} NOT_FOUND */
  answeredItem(id: string | undefined): string | undefined {
    if (id === undefined) return undefined;
    const path = this.#peer.paths.entries.get(id)?.path;
    if (path === undefined) throw new PeerError('NOT_FOUND', 'the item that this answers is no longer in your list');
    return path;
  }

  /**
   * Checks a path to share. If there is a share folder, the path must be inside it.
   * @throws {PeerError} BAD_REQUEST, NOT_ALLOWED
   */
  async toShare(path: string): Promise<string> {
    const folder = this.#shareFolder;
    requireAbsolute(path, 'path');
    if (!folder) return path;
    const found = await realpath(path).catch(() => path);
    if (folder.contains(found)) return found;
    throw new PeerError(
      'NOT_ALLOWED',
      `this peer shares only from its share folder ${folder.path}; to share from elsewhere, restart it with another --share-folder`,
    );
  }

  /** Links could lead out of the share folder, so a peer that has one follows none. @throws {PeerError} NOT_ALLOWED */
  requireFreeLinks(): void {
    if (!this.#shareFolder) return;
    throw new PeerError(
      'NOT_ALLOWED',
      `this peer shares only from its share folder ${this.#shareFolder.path}, and follows no links; share without --follow-links`,
    );
  }

  /** The offers of other machines that wait for the user, oldest first. */
  get offers(): readonly UndecidedOffer[] {
    return this.#received?.undecided ?? [];
  }

  /** Downloads an offered content, and returns its sha1. @throws {PeerError} NOT_FOUND; as `ReceivedOffers.accept` */
  async acceptOffer(sha1: string, folder?: string, id?: string, inBulk?: boolean): Promise<string> {
    const content = await this.#received?.accept(sha1, folder, id, inBulk);
    if (content === undefined) throw noOffer(sha1);
    return content.sha1;
  }

  /** @throws {PeerError} NOT_FOUND */
  declineOffer(sha1: string, id?: string): void {
    if (!this.#received?.decline(sha1, id)) throw noOffer(sha1);
  }

  /** Cancels shares and uploads. May be called more than once. */
  async close(): Promise<void> {
    await Promise.all([this.#received?.close(), this.#scope.close()]);
  }

  get #rates(): Rates {
    const { upload, download } = this.#peer.manager.rates;
    const limit = (rate: number) => (Number.isFinite(rate) ? rate : null);
    return { upload: limit(upload), download: limit(download) };
  }

  #settingsAsOpened(folder: string, labels: readonly string[]): StartSettings {
    const file = new SettingsFile(folder);
    const saved = file.read();
    const { upload, download } = this.#rates;
    const { ratio = 0, seconds = 0 } = this.#peer.manager.seedingLimits;
    const values = {
      ...DEFAULT_SETTINGS,
      name: saved.name,
      labels: labels.length > 0 ? labels : saved.labels,
      uploadRate: upload ?? 0,
      downloadRate: download ?? 0,
      seedRatio: ratio,
      seedSeconds: seconds,
    };
    return { file, values, configured: [] };
  }

  #use({ name, uploadRate, downloadRate, seedRatio, seedSeconds }: Settings): void {
    this.#peer.discovery.network.chosenName = name ?? undefined;
    this.#useRates(uploadRate, downloadRate);
    this.#peer.manager.setSeedingLimits({ ratio: seedRatio, seconds: seedSeconds });
  }

  #useRates(upload: number | undefined, download: number | undefined): void {
    this.#peer.manager.setRates({
      ...(upload !== undefined && { upload: upload || Number.POSITIVE_INFINITY }),
      ...(download !== undefined && { download: download || Number.POSITIVE_INFINITY }),
    });
  }

  async #receive(parts: ServiceParts, { machine, onOffer, onCode }: ServiceOptions): Promise<void> {
    if (machine === undefined) return;
    this.#received = await ReceivedOffers.open({
      ...parts,
      machine: { ...machine, folder: parts.dataFolder },
      named: () => this.settings.named,
      onOffer,
      onCode,
    });
    if (this.#scope.isClosed) await this.#received.close();
  }

  /** The waiting offers and the open channels belong to the old key, so they end with it. */
  async #useKey(parts: ServiceParts, options: ServiceOptions): Promise<void> {
    const { peer, deliveries, key } = parts;
    const received = this.#received;
    this.#received = undefined;
    await received?.close();
    if (peer.own) peer.own.key = key;
    await deliveries.useKey(key);
    await this.#receive(parts, options);
  }

  /** Calls `poll` again and again until the service is closed, also after a failure. */
  #repeat(poll: () => Promise<unknown>): void {
    this.#scope.spawn(async (signal) => {
      while (!signal.aborted) await Promise.allSettled([untilAborted(poll(), signal), this.#scope.sleep(POLL_MS)]);
    });
  }
}

/** Returns undefined if the folder cannot be read: some users of services have none. */
function homeOf(path: string | undefined): ShareFolder | undefined {
  try {
    return path === undefined ? undefined : new ShareFolder(path);
  } catch {
    return undefined;
  }
}

function noOffer(sha1: string): PeerError {
  return new PeerError('NOT_FOUND', `no machine offers the content ${sha1} now`);
}
