import type { FileRange, LinkUrls } from '../../bittorrent/magnet.ts';
import type { Sent } from '../../bittorrent/metainfo.ts';
import type { SeedingLimits } from '../base/seeding.ts';
import type { NetworkIds } from '../discovery/network/audience.ts';
import type { FileCopies, FollowedLinks } from '../disk/file-layer.ts';
import type { Place } from '../disk/place.ts';
import type { StateTable } from '../disk/state-table.ts';
import type { KnownPeer } from '../swarm/connecting/candidates.ts';
import type { DownloadChoices } from '../swarm/download-options.ts';
import type { VersionOptions } from '../swarm/versions/content-version.ts';
import type { ExpectedTorrent } from './expected-torrent.ts';

/** How to start a content. A preview gets only the list of files, and then waits for the user's choice. */
export type StartMode = 'run' | 'paused' | PreviewMode;
export type PreviewMode = 'preview' | 'paused preview';

/** What the Download Manager needs to open the files of a content. */
export interface AddOptions {
  /** A torrent file. */
  readonly metainfo: Uint8Array;
  /** The folder of its files, an absolute path. */
  readonly folder: string;
  /** Peers to connect to first. */
  readonly peers?: readonly KnownPeer[] | undefined;
  readonly choices?: DownloadChoices | undefined;
  /**
   * File states from `makeTorrent`, if the torrent was just created from this folder. Unchanged files are not hashed
   * again.
   */
  readonly hashedStates?: StateTable | undefined;
  /** With `hashedStates`; see `MadeTorrent`. */
  readonly unreadPieces?: Uint8Array | undefined;
  /** From `makeTorrent`. It is stored before any peer can ask for it. */
  readonly manifest?: Uint8Array | undefined;
  /** With `hashedStates`: the links through which they were read. */
  readonly follows?: FollowedLinks | undefined;
  /** With `hashedStates`: the copies that were read in place of busy files. */
  readonly copies?: FileCopies | undefined;
  /** True if this peer created these files, from an upload or a URL. They can then be deleted with the content. */
  readonly areCopies?: boolean | undefined;
  /** With `hashedStates` and `saveAs`: the files are a finished download under that name, and not the user's source. */
  readonly isDownload?: boolean | undefined;
  /** See `DownloadStatus.isOrigin`. Default: if the user shares it. */
  readonly isOrigin?: boolean | undefined;
  /** The name for its file or folder. Default: its former name or, for a new content, the torrent's. */
  readonly saveAs?: string | undefined;
  /** The sha1 of an earlier version. Its file list and its manifest are the base for differences. */
  readonly replaces?: string | undefined;
  /** The files that its magnet link selects (BEP 53). It counts unless `choices` says which are wanted. */
  readonly selectOnly?: readonly FileRange[] | undefined;
  /** Returns whether it may seed the same files as another content, in place. Default: it gets its own copy. */
  readonly mayJoin?: ((sha1: string) => boolean) | undefined;
  /** Is called when the torrent is known, before the store opens it. The caller can stage the download then. */
  readonly beforeOpening?: ((metainfo: Uint8Array) => Promise<void>) | undefined;
}

/** Where the caller wants a content to be visible. The owner decides, and calls `PeerContent.setAudience`. */
export interface AskedVisibility {
  /** Used if the owner has stored none yet. Default: the networks that this machine is in. */
  readonly networks?: NetworkIds | undefined;
  /** True if it comes from a torrent file or a magnet link. See `AnnouncedContent`. */
  readonly isUnlisted?: boolean | undefined;
}

/** What a `PeerContent` starts with. */
export interface PeerContentOptions extends Omit<AddOptions, 'metainfo'>, VersionOptions, LinkUrls, AskedVisibility {
  /** 20 bytes. */
  readonly infoHash: Uint8Array;
  /** A torrent file. If omitted, it is fetched from peers. */
  readonly metainfo?: Uint8Array | undefined;
  /**
   * Where the owner wants it, if that is known before its files are open. If this is not in `folder`, it also holds
   * afterwards.
   */
  readonly place?: Place | undefined;
  /**
   * With `beforeOpening`: what the caller needs to add it again after a restart. It is saved until the files are open.
   */
  readonly pendingUpdate?: object | undefined;
  /** Its name and its size in bytes, if known without a torrent file. */
  readonly name?: string | undefined;
  readonly size?: number | undefined;
  /** If its torrent file has another name or size, no file is opened. */
  readonly expected?: ExpectedTorrent | undefined;
  /** True if the user has not asked for it. See `PeerContent.listLimits`. */
  readonly isUnsolicited?: boolean | undefined;
  /** For a sent content, whose connections must prove a key. Its torrent file must have the same secret. */
  readonly sent?: Sent | undefined;
  /** Peers that are known to have it, or to want it. They are asked alone at first; see `GivenNeighbours`. */
  readonly neighbours?: readonly KnownPeer[] | undefined;
  /** Trackers from a magnet link. */
  readonly trackers?: readonly string[] | undefined;
  /** Omitted limits stay as they are stored. */
  readonly seedingLimits?: SeedingLimits | undefined;
  /** When the user shared it in this run, Unix time in milliseconds. */
  readonly sharedMs?: number | undefined;
  /** If it is complete, it is not announced before this resolves. */
  readonly announcedAfter?: Promise<void> | undefined;
  /** True if the user chose the torrent's trackers, rather than a stranger who created it. */
  readonly areTrackersTyped?: boolean | undefined;
}
