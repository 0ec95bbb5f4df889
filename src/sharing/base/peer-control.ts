/// <reference lib="esnext.disposable" preserve="true" />

// The interface of a peer. The library exports these types, so this file imports nothing, and may only grow.

/**
 * A peer that shares and downloads contents, in this process or in another. A content is a file or a folder, and is
 * identified by its sha1. Relative paths start in the current folder of the caller.
 *
 * Errors have a `code`. Methods that take a sha1 reject with NOT_FOUND if the peer does not have the content, and all
 * reject with CLOSED after `close`.
 *
 * Each method that takes a sha1 also takes `ContentStatus.id`. `pause`, `resume` and `remove` then act on all contents
 * of that path, and the others on its newest version: the public one, if the path is both shared and sent.
 *
 * A watched or followed path gets another sha1 with each version. `status`, `pause`, `resume`, `remove`,
 * `stopFollowing` and `followers` also take its first sha1 and its recent ones, and act on its present version.
 *
 * A file from a web server has no sha1 until it is complete and shared. It is listed under `WebStatus.id` meanwhile,
 * and that ID keeps working afterwards.
 */
export interface PeerControl extends AsyncDisposable {
  /**
   * Hashes a file or folder, and resolves once others can download it. It replaces an earlier version from the same
   * path.
   */
  share(path: string, options?: ShareOptions): Promise<SharedContent>;
  /**
   * Starts a download. A content that the peer has already stays where it is. It gets the new trackers and web seeds,
   * and `files` adds to its wanted files.
   * @param content the exact name of a shared content, a sha1, a magnet link, the path or URL of
   * a torrent file, or the URL of any other file
   */
  get(content: string, options?: GetOptions): Promise<ContentHandle>;
  list(): Promise<ContentStatus[]>;
  status(sha1: string): Promise<ContentStatus>;
  /** Stops downloading and sharing a content until `resume`. */
  pause(sha1: string): Promise<void>;
  /**
   * Continues a content that the user or a problem has paused. It is then offered in the present network too. If it has
   * finished seeding, this lifts the limits that it has reached.
   */
  resume(sha1: string, options?: ResumeOptions): Promise<void>;
  /** Sets the limits of one content. Omitted limits stay as they are. Rejects with BAD_REQUEST if it is followed. */
  setSeedingLimits(sha1: string, limits: SeedingLimits): Promise<void>;
  /** Rejects with NOT_NOW while the state is `metadata`, as `choose` and `torrent` do. */
  files(sha1: string): Promise<FileStatus[]>;
  /**
   * Changes which files are downloaded. Files that are already there stay.
   * @param paths of files as `files` lists them, or of folders with everything in them; an empty path means all files
   */
  choose(sha1: string, paths: readonly string[], isWanted: boolean): Promise<void>;
  /** Returns the torrent file of a content. Rejects with PRIVATE for a content of `send`. */
  torrent(sha1: string): Promise<Uint8Array>;
  /** Lists the other machines that run `swarmkeeper peer`. The first call after a pause takes a few seconds. */
  machines(): Promise<NearbyMachine[]>;
  /**
   * Asks other machines that run `swarmkeeper peer` to download a complete content. Each call makes them check again
   * that they have it. A peer of `openPeer` asks for as long as it has the content and runs. `swarmkeeper peer` stores
   * the delivery, and machines that are off get it within 8 days. For a private content, that needs a key.
   * @param to names of machines, their labels or IP addresses, or `all`
   */
  offer(sha1: string, to: readonly string[], options?: OfferOptions): Promise<Delivery>;
  /**
   * Hashes a file or folder and sends it privately: only these machines learn its name and get its bytes. Resolves once
   * it is offered. `offer` sends the same content to other machines, privately too. Each call for a content shuts out
   * the machines of the last one, unless it has `keepOthers`.
   * @param to as for `offer`
   */
  send(path: string, to: readonly string[], options?: SendOptions): Promise<SentContent>;
  /** Also ends the watching or following of its path. */
  remove(sha1: string, options?: RemoveOptions): Promise<void>;
  /** Ends `watch` or `follow`. The content stays, with the version that it has. Does nothing for other contents. */
  stopFollowing(sha1: string): Promise<void>;
  /**
   * Lists the machines that follow a content that is shared here, with the version that each of them claims to have.
   */
  followers(sha1: string): Promise<FollowerStatus[]>;
  /**
   * Downloads and seeds what a feed lists, now and later. Resolves after the first reading, or rejects with BAD_FEED.
   * Another call for the same source and folder changes its options, and resumes it.
   * @param source the URL of an RSS or Atom feed, or a folder of torrent files
   */
  followFeed(source: string, options?: FeedOptions): Promise<FeedStatus>;
  feeds(): Promise<FeedStatus[]>;
  /** Stops reading a feed, and adding or removing its torrents. Its downloads continue. */
  pauseFeed(id: string): Promise<void>;
  /** Also reads the feed now, and tries its failed torrents again. */
  resumeFeed(id: string): Promise<void>;
  /** Its downloads and their files stay. */
  removeFeed(id: string): Promise<void>;
  /** Calls the listener with each later event. Returns a function that removes it. */
  on(listener: (event: PeerEvent) => void): () => void;
  /** Stops a peer of this process, or disconnects from one that runs in another. May be called more than once. */
  close(): Promise<void>;
}

/**
 * `metadata`: looking for peers that know its files. `checking`: hashing files on the disk. `seeding`: complete and
 * shared.
 */
export type ContentState = 'metadata' | 'checking' | 'downloading' | 'seeding' | 'paused';

/** A content at one moment. Amounts are in bytes, speeds in bytes per second. */
export interface ContentStatus {
  /**
   * Names the file or folder through all its versions, failures and restarts, until it is removed. All contents of one
   * path have the same.
   */
  readonly id: string;
  readonly sha1: string;
  readonly name: string | null;
  /** null until the metadata is known, like `savedAs` and `bytesLeft`. */
  readonly size: number | null;
  /** The folder that contains its file or folder. */
  readonly folder: string;
  /** The name of its file or folder on the disk. */
  readonly savedAs: string | null;
  readonly state: ContentState;
  /** Why it is paused; null if the user paused it, or if it has finished seeding. */
  readonly reason: string | null;
  /** FILE_EXISTS and FOLDER_EXISTS mean that something of the user is in the way; see `ResumeOptions`. */
  readonly reasonCode: string | null;
  /** With FILE_EXISTS: the absolute paths of your files that `overwrite` would replace, edited ones included. */
  readonly filesInTheWay?: readonly string[] | undefined;
  /** Only after ten seconds without progress, and not while it is paused or complete. */
  readonly stall?: Stall | undefined;
  readonly isPrivate: boolean;
  /** Only for a content of `send`: the name of the machine that sent it, as that machine claims. */
  readonly sentBy?: string | undefined;
  /**
   * Only for a received content of `send`: the ID of the sender's hand-out, which a hand-in repeats. It stays through
   * corrections. Its first half is the same for all classes that get one path.
   */
  readonly handOut?: string | undefined;
  /** Only for a received content of `send`: a target that means the login that has sent it, as it claims. */
  readonly replyTo?: string | undefined;
  /** Only for a hand-in: the hand-outs of this peer's user that it names. */
  readonly answerTo?: AnsweredHandOut[] | undefined;
  /** Unix time in milliseconds; null if that is not recorded. */
  readonly added: number | null;
  /** Present and verified. */
  readonly bytesDone: number;
  /** Missing of the files that are wanted. */
  readonly bytesLeft: number | null;
  /** Received and sent since the peer started. */
  readonly downloaded: number;
  readonly uploaded: number;
  /** The same in all runs together, and the time in the state `seeding`. Missing until its files are open. */
  readonly totals?:
    | { readonly downloaded: number; readonly uploaded: number; readonly seedingSeconds: number }
    | undefined;
  /** Its own limits, or else those of the peer. Missing if it has none. */
  readonly seedingLimits?: { readonly ratio: number; readonly seconds: number } | undefined;
  /** True if it is complete, and paused because it has reached one of these. */
  readonly hasFinishedSeeding?: boolean | undefined;
  /** The parts of `downloaded` and `uploaded` that compression has kept off the network. Missing if none. */
  readonly downloadSaved?: number | undefined;
  readonly uploadSaved?: number | undefined;
  /**
   * Did not have to be received, since the peer started: zeros, repeats and parts of earlier versions. Missing if none.
   */
  readonly reused?: number | undefined;
  readonly reuseSpeed?: number | undefined;
  /**
   * True if all files are there, but no peer sent the links, empty folders, modes and times that the content is known
   * to have. Another `get` of it tries again.
   */
  readonly isManifestMissing?: boolean | undefined;
  /** True if a preview has its list of files. `resume` then downloads the chosen ones. */
  readonly awaitsChoice?: boolean | undefined;
  /**
   * What the copy lacks even with all its bytes: what its source could not include, and whatever this disk could
   * not take. For a content that is shared here, what all its copies lack. Missing if it lacks nothing.
   */
  readonly lacks?: Lack[] | undefined;
  /** The part of `lacks` that this disk could not take, for example exFAT. Missing if there is none. */
  readonly notCopied?: NotCopiedGroup[] | undefined;
  /** Only if the user has moved, deleted or edited files of a finished download. */
  readonly taken?: TakenStatus | undefined;
  readonly downSpeed: number;
  readonly upSpeed: number;
  /** Connected peers. */
  readonly peers: number;
  /** As last reported by the trackers. */
  readonly seeders: number | null;
  readonly leechers: number | null;
  readonly trackerError: string | null;
  /** True if `trackerError` only says that the network has no tracker. The content needs none. */
  readonly isWithoutTracker?: boolean | undefined;
  readonly trackerWarning: string | null;
  /** The trackers of its torrent or link, and the cluster once that has answered. Missing if there are none. */
  readonly trackers?: TrackerStatus[] | undefined;
  /** Pieces that arrived with wrong data, and HOST:PORT of the last peer that sent one. */
  readonly wrongPieces: number;
  readonly wrongFrom: string | null;
  /** The web seeds of its torrent that were tried; missing if there are none. They do not count as `peers`. */
  readonly webSeeds?: WebSeedStatus[] | undefined;
  /** The number of further web seeds that were tried. `webSeeds` lists at most 200, those in use first. */
  readonly unlistedWebSeeds?: number | undefined;
  /** True if it is shared or sent from the files of this peer's user, with a version or without. */
  readonly isShared?: boolean | undefined;
  /** Missing if its publisher is not known to number versions. `isOwn`: it is shared here. */
  readonly version?: { readonly number: number; readonly key: string; readonly isOwn: boolean } | undefined;
  /** Only for a content whose path is watched or followed. */
  readonly following?: FollowingStatus | undefined;
  /** Only if it replaces an earlier download, or has done so since the peer started. */
  readonly update?: UpdateStatus | undefined;
  /** The last 100 files of the user that any of its updates has renamed. Missing if there are none. */
  readonly kept?: KeptFile[] | undefined;
  /** Only for a content of `send` with files that are public anyway: the path of the shared folder that has them. */
  readonly publicIn?: string | undefined;
  /** The other paths from which you share the same files. One of them takes over when this one changes or is removed. */
  readonly copies?: { id: string; path: string; hasChanged?: boolean | undefined }[] | undefined;
  /** Only if this peer delivers it to other machines, or has done so. `bytesDone` says nothing about them. */
  readonly delivery?: DeliverySummary | undefined;
  /** Only for a file from a web server. */
  readonly web?: WebStatus | undefined;
  /** Only if a feed lists it, or has retired it. */
  readonly feed?: { readonly id: string; readonly isRetired: boolean } | undefined;
}

/** A complete download stops seeding at the first limit that it reaches. Its files stay. 0 means no limit. */
export interface SeedingLimits {
  /** Bytes uploaded per byte of the content. */
  readonly ratio?: number | undefined;
  /** Time spent seeding. */
  readonly seconds?: number | undefined;
}

export interface FeedOptions {
  /** For each torrent that the feed adds from now on. Default: those of the peer. */
  readonly seedingLimits?: SeedingLimits | undefined;
  /** Default: the download folder of the peer. */
  readonly folder?: string | undefined;
  /**
   * Removes the releases that their publisher retires, and deletes the unchanged files that were downloaded for this
   * feed. It needs the feed of a Swarmkeeper tracker.
   */
  readonly removeRetired?: boolean | undefined;
  /** Cancels the first reading. */
  readonly signal?: AbortSignal | undefined;
}

/** Times are Unix time in milliseconds. */
export interface FeedStatus {
  readonly id: string;
  /** Its folder, or its URL without passkey, password and query. */
  readonly source: string;
  /** `catalogue`: the feed of a Swarmkeeper tracker. `site`: any other RSS or Atom feed. */
  readonly kind: 'catalogue' | 'site' | 'folder';
  /** The download folder. */
  readonly folder: string;
  readonly removesRetired: boolean;
  readonly state: 'following' | 'failing' | 'paused';
  /** Why the last reading failed. The peer keeps trying. */
  readonly problem: string | null;
  /** The last successful reading since the peer started. */
  readonly lastRead: number | null;
  /** Torrents. The `added` and the `retired` ones are in the peer's list. */
  readonly counts: Readonly<Record<'added' | 'waiting' | 'failed' | 'retired', number>>;
  /** The first 100. */
  readonly failures: FeedFailure[];
  /** The first 100 absolute paths that removals of retired releases have left, such as edited files. */
  readonly kept: string[];
}

/** A torrent of a feed that could not be added or removed. */
export interface FeedFailure {
  /** Its title, its file name or its sha1. */
  readonly name: string;
  readonly sha1: string | null;
  /** Continues a sentence after the name. */
  readonly problem: string;
  /** null if another attempt would not help. */
  readonly nextTry: number | null;
}

/** As the sender of the hand-in claims. */
export interface AnsweredHandOut {
  readonly handOut: string;
  /** Tells the logins of one machine apart. */
  readonly machine: string;
  /** True if it has the same files as the hand-out, or as that part of it. */
  readonly isUnchanged: boolean;
}

export interface WebStatus {
  /**
   * Stands in `ContentStatus.sha1` while the file is no content, which has a torrent and peers. `choose` and `torrent`
   * then reject with NOT_NOW. A complete file that is not shared stays so, with the state `seeding` and `isPrivate`.
   */
  readonly id: string;
  /** Without password and query. */
  readonly url: string;
  /** null until it is known. */
  readonly sha256: string | null;
  /** `download`: nobody has named it, so it was computed from what the server sent. */
  readonly digestFrom: 'user' | 'server' | 'download' | null;
  /** Whether neighbours may get it from this peer. */
  readonly isShared: boolean;
  /**
   * `waiting` is for another machine, `fetching` from the server, and `copying` from neighbours. null while it is
   * paused or complete. Later releases may add steps.
   */
  readonly step: 'asking' | 'checking' | 'waiting' | 'fetching' | 'copying' | null;
  /** The machine that it waits for, and how far that claims to be. */
  readonly fetcher: { readonly name: string; readonly bytes: number } | null;
  /** The part of `ContentStatus.downloaded` that has come from the server. */
  readonly fromServer: number;
  /** What the user should know, for example that neighbours have sent a wrong file. The list only grows. */
  readonly notes: string[];
}

export interface DeliverySummary {
  readonly to: string[];
  /** If `to` has addresses: the same list, with the names of the machines that they mean. */
  readonly toNames?: string[] | undefined;
  /** For an update: the path from which you last delivered this name to such targets, if that is another one. */
  readonly replaces?: string | undefined;
  /** Only for a new class: what its copies are called on the machines where an earlier class has the name. */
  readonly copyNames?: string[] | undefined;
  /** Only for a hand-in: the ID of its hand-out, and whether it has the same files as that, or as that part of it. */
  readonly answerTo?: string | undefined;
  readonly isUnchanged?: boolean | undefined;
  /** `mirror` stands for the option `update` of a private delivery. */
  readonly mode: 'plain' | 'update' | 'mirror' | 'keep-edits' | 'follow';
  /**
   * `held`: nothing is offered now, and `missing` says why. `complete`: all machines that were seen so far have it.
   * `incomplete`: it has reached them, but a copy lacks a file, link or folder. `declined`: each that lacks it has
   * declined. These three turn `open` again if one of `awaited` comes.
   */
  readonly state: 'open' | 'held' | 'complete' | 'incomplete' | 'declined' | 'expired' | 'withdrawn';
  /** When it expires, Unix time in milliseconds; null if it lasts as long as its process or its watch. */
  readonly until: number | null;
  /** Set if it is private and has no key. You confirm each machine, and it waits for none that is off. */
  readonly needsConfirmation?: boolean | undefined;
  /** Machines. A target that nobody answers to counts as one. */
  readonly done: number;
  readonly total: number;
  readonly missing: { readonly id: string; readonly name: string; readonly reason: string }[];
  /** What is unexpected about served machines. Each text continues a sentence after the name. */
  readonly remarks: { readonly id: string; readonly name: string; readonly text: string }[];
  /** Only while it is complete or declined: any machine with one of these labels still gets it before it expires. */
  readonly awaited?: { readonly labels: string[] } | undefined;
}

/** Why a transfer makes no progress. The peer keeps trying. */
export interface Stall {
  /** Such as NO_PEERS, UNREACHABLE or MISSING_PIECES. Later releases may add codes. */
  readonly code: string;
  readonly message: string;
  /** The last progress, Unix time in milliseconds. */
  readonly since: number;
}

/** Files that are no longer shared. That is no error: only `get` and `resume` download them again. */
export interface TakenStatus {
  readonly count: number;
  /** The first 100, with absolute paths. */
  readonly files: { readonly path: string; readonly why: 'edited' | 'missing' }[];
  /** False if an earlier run of the peer has found them all. */
  readonly isNew: boolean;
}

export interface UpdateStatus {
  /** The sha1 of the version that is replaced. */
  readonly from: string;
  /** `updating`: the folder still has that version. `unchanged`: it had the new one already, and needed no repair. */
  readonly state: 'updating' | 'updated' | 'unchanged';
  readonly kept: KeptFile[];
  /**
   * Only after a repeated `send`: the visible folder that has the files that the update replaced or deleted, and their
   * number.
   */
  readonly replaced?: { readonly folder: string; readonly files: number } | undefined;
}

/** A file, folder or link of the user that has made way for the new version. Both paths are absolute. */
export interface KeptFile {
  readonly path: string;
  readonly keptAs: string;
  readonly why: 'edited' | 'added';
}

/** The things of one kind that a copy lacks for one reason. */
export interface Lack {
  /** A `file` is anything that the source could not include. The copy keeps what an earlier version had there. */
  readonly what: 'file' | 'link' | 'folder' | 'mode' | 'time';
  readonly reason: string;
  readonly count: number;
  /** The first 20, inside the content's folder. An empty one is that folder itself. */
  readonly paths: string[];
  /** Only for links that are there, but lead to something that is not chosen: up to 20 of the missing paths. */
  readonly targets?: string[] | undefined;
}

export interface NotCopiedGroup extends Lack {
  readonly what: 'link' | 'folder' | 'mode' | 'time';
}

/** A path whose changes this peer publishes (`watch`), or that it keeps at the newest version (`follow`). */
export interface FollowingStatus {
  /** Stays the same from version to version, and across restarts. */
  readonly id: string;
  readonly role: 'watch' | 'follow';
  /** The content that stands for this path. During an update, the peer has two, and this is the new one. */
  readonly sha1: string;
  /** The publisher's key, 64 digits; null until a version is known. */
  readonly key: string | null;
  /** The version that was published last, or that is whole in the folder. */
  readonly version: number | null;
  /** The highest version that is known. */
  readonly newest: number | null;
  /** `changing`: the source has changes that are not published yet. `waiting`: a problem prevents the next version. */
  readonly state: 'current' | 'changing' | 'updating' | 'waiting' | 'paused';
  /** It ends by itself when its cause does. Some problems, such as NO_EVENTS, prevent nothing. */
  readonly problem: { readonly code: string; readonly message: string } | null;
  /** The last 100 files of the user that updates have given other names. */
  readonly kept: KeptFile[];
  /**
   * The first 100 entries of the source that are not published, without the excluded ones. `reason` is a
   * `LeftOutReason`.
   */
  readonly leftOut: { readonly path: string; readonly reason: string }[];
}

/** A machine that follows a content. Anybody who can download the content can claim to be one. */
export interface FollowerStatus {
  /** Distinguishes machines of the same name. */
  readonly id: string;
  readonly name: string;
  /** Its IP address, if known. */
  readonly host: string | null;
  /** The version that is whole there; null if none is. */
  readonly version: number | null;
  /** `away`: it has stopped following, or is not heard from. */
  readonly state: 'current' | 'updating' | 'paused' | 'failed' | 'away';
  /** The code of its problem, such as DISK_FULL. */
  readonly problem: string | null;
  /** For FILE_OPEN: the problem in words, which name the file. */
  readonly reason?: string;
  /** Unix time in milliseconds. */
  readonly lastSeen: number;
}

/** What a tracker has last said about a content. Times are Unix time in milliseconds. */
export interface TrackerStatus {
  /** Anything that may be a passkey is replaced by `***`. */
  readonly url: string;
  /** True for the cluster that this peer has found or was given. */
  readonly isCluster?: boolean | undefined;
  /**
   * `working` and `failed` tell how the last announce ended. `asking`: the first one has not ended yet. `unused`: the
   * content is paused, or another tracker is used in its place.
   */
  readonly state: 'unused' | 'asking' | 'working' | 'failed';
  /** Why it failed, or its warning. */
  readonly message: string | null;
  /** The number of addresses in its last reply. */
  readonly peers: number | null;
  /** The size of the swarm, as its last reply states it. */
  readonly seeders: number | null;
  readonly leechers: number | null;
  readonly lastAnnounce: number | null;
  /** null while it is being asked, and if no announce is planned. */
  readonly nextAnnounce: number | null;
}

/** A web server that has the files of a content. */
export interface WebSeedStatus {
  /** Without password and query. */
  readonly url: string;
  /** `resting`: it failed and will be tried again. `refused`: a torrent may not name this address. */
  readonly state: 'idle' | 'active' | 'resting' | 'refused';
  readonly downloaded: number;
  readonly downSpeed: number;
  /** Its latest problem, such as a file that it lacks. */
  readonly problem: string | null;
}

export interface FileStatus {
  /** With slashes. It begins with the name of the content on the disk. */
  readonly path: string;
  readonly size: number;
  readonly bytesDone: number;
  readonly isWanted: boolean;
}

/** Later releases may add types. Over a connection, states that last less than 0.1 s may be left out. */
export type PeerEvent =
  /** A content was added, or its state or folder has changed. */
  | { readonly type: 'state'; readonly content: ContentStatus }
  /** A download has all its bytes. `content.lacks` and `content.isManifestMissing` say whether it is incomplete. */
  | { readonly type: 'done'; readonly content: ContentStatus }
  /** `content.stall` has appeared, changed or ended. */
  | { readonly type: 'stall'; readonly content: ContentStatus }
  /** `content.taken` has more files. */
  | { readonly type: 'taken'; readonly content: ContentStatus }
  /** `content.following` has changed: its version, its state or its problem. */
  | { readonly type: 'following'; readonly content: ContentStatus }
  /** A watched path has published a version, or a followed one has a new version whole. */
  | { readonly type: 'version'; readonly content: ContentStatus }
  /** A content has left the list. If a new version has replaced it, that one has the same `id`. */
  | { readonly type: 'removed'; readonly id?: string | undefined; readonly sha1: string }
  /** The last event: the peer has stopped, or the connection to it has ended. */
  | { readonly type: 'closed' };

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** What to share of a folder. Files named `.swarmkeeperignore` in it leave out more. */
export interface SourceChoices {
  /**
   * Leaves out what matches one of these patterns, which have the syntax of `.gitignore`. They take precedence over
   * ignore files. The folder remembers them for later shares and sends.
   */
  readonly exclude?: readonly string[] | undefined;
  /**
   * Exact paths inside the folder, absolute or relative to it. Each lets a secret or a received file leave, and lifts the
   * exclusions of that path. `.` lifts all remembered exclusions, but names no secret.
   */
  readonly include?: readonly string[] | undefined;
  /** Shares the files and folders behind links that lead outside, instead of leaving these links out. */
  readonly followLinks?: boolean | undefined;
}

/** Something in a shared folder that is not shared. A folder stands for everything in it. */
export interface LeftOut {
  /** Inside the shared folder, with slashes. */
  readonly path: string;
  readonly reason: LeftOutReason;
}

/** Later releases may add reasons. */
export type LeftOutReason =
  | 'unreadable'
  /** A torrent cannot contain its name. */
  | 'invalid-name'
  /**
   * A link that leads outside the folder. With `followLinks`, it is left out only if it leads to nothing, or in a
   * circle.
   */
  | 'outside-link'
  | 'broken-link'
  | 'link-loop'
  /** A pipe, a socket or a device. */
  | 'special-file'
  /** An unfinished download, a work folder of a peer, or the `-shm` file or empty log of a SQLite database. */
  | 'temporary'
  /** A key, a token, a backup or a data folder of Swarmkeeper. */
  | 'own-data'
  /** A well-known secret of another program, such as `.env` or `.ssh`. `send` includes these. */
  | 'secret'
  /** It has arrived by `send`. */
  | 'received'
  /** A program keeps writing to this file of a watched folder. Versions have its last quiet state, if there was one. */
  | 'busy'
  /** Only with `leaveOutChanging`: it changed or vanished while the folder was being read. */
  | 'changed'
  /** By `exclude`. */
  | 'excluded'
  /** By an earlier share or send of the folder. */
  | 'excluded-before'
  /** By an ignore file. */
  | 'ignored';

export interface ShareOptions extends SourceChoices {
  /**
   * Publishes a new version whenever the path has changed and become quiet. A path that is watched already stays so
   * without this.
   */
  readonly watch?: boolean | undefined;
  /**
   * Whether you will `offer` the path. Until you do, no other path with equal files takes over its info hash, so the
   * offer means this path. If this is false, a path that is offered already keeps serving those files.
   */
  readonly willOffer?: boolean | undefined;
  /**
   * Leaves out the files of a folder that vanish or keep changing while it is hashed, instead of failing with CHANGED.
   * `leftOut` names them, and an update keeps its copies of them.
   */
  readonly leaveOutChanging?: boolean | undefined;
  /** URLs of trackers to put into the torrent, for other BitTorrent clients. */
  readonly trackers?: readonly string[] | undefined;
  /** Peers find each other only through `trackers`. */
  readonly isPrivate?: boolean | undefined;
  /** Called with the number of files found so far, while a large folder is scanned. That ends before `onProgress`. */
  readonly onFound?: ((files: number) => void) | undefined;
  /** Called with the bytes hashed so far, and the total. */
  readonly onProgress?: ((done: number, total: number) => void) | undefined;
  /** Cancels hashing. */
  readonly signal?: AbortSignal | undefined;
}

export interface SharedContent {
  /** See `ContentStatus.id`. */
  readonly id: string;
  readonly sha1: string;
  readonly name: string;
  readonly size: number;
  readonly magnet: string;
  /** Files and folders that are left out because a torrent cannot contain their names. */
  readonly skipped: readonly string[];
  /** Everything that is left out, with `skipped`, sorted by path. */
  readonly leftOut: readonly LeftOut[];
}

export interface SendOptions
  extends Pick<
    ShareOptions,
    'exclude' | 'include' | 'followLinks' | 'leaveOutChanging' | 'onFound' | 'onProgress' | 'signal'
  > {
  /**
   * Makes the earlier delivery of this file or folder equal to it. The machines do not keep the files that it replaces
   * or deletes. They keep edits under another name. A machine is `done` only if that path has this version.
   */
  readonly update?: boolean | undefined;
  /** Corrects the earlier delivery. An edit stays in its file unless you changed that file, and is no failure. */
  readonly keepEdits?: boolean | undefined;
  /**
   * Adds the machines to the open delivery of the same files, in place of ending it. Its other machines keep their
   * options and outcomes, and `completed` waits for them too.
   */
  readonly keepOthers?: boolean | undefined;
  /**
   * Needed to send privately without a key; otherwise the call rejects with NEEDS_KEY. It is called once for each
   * machine, which learns neither a name nor a byte before the answer. If it throws, that machine is rejected.
   */
  readonly confirm?: Confirm | undefined;
}

/** Returns true if the machine that the user means shows this code. */
export type Confirm = (question: CodeQuestion) => boolean | Promise<boolean>;

export interface CodeQuestion {
  /** Of the machine, as it claims. */
  readonly name: string;
  readonly host: string;
  /** Such as `1234 5678`. */
  readonly code: string;
  /** Aborts if the machine has gone, so that no answer is needed. */
  readonly signal: AbortSignal;
}

/** `update`, `keepEdits` and `follow` exclude each other. For a public content, only its publisher can give them. */
export interface OfferOptions extends Pick<SendOptions, 'update' | 'keepEdits' | 'keepOthers' | 'confirm'> {
  /**
   * Asks the machines to follow a content that is watched here. The offer then lasts through all its versions, and a
   * machine is `done` while it follows and has a whole version.
   */
  readonly follow?: boolean | undefined;
}

export interface SentContent extends Omit<SharedContent, 'magnet'>, Delivery {}

export interface GetOptions {
  /** Default: the download folder of the peer. */
  readonly folder?: string | undefined;
  /** The name for its file or folder. */
  readonly saveAs?: string | undefined;
  /** Downloads only the files and folders that match one of these patterns, such as `*.mkv` or `photos/2026`. */
  readonly files?: readonly string[] | undefined;
  /** Peers that have the content, in addition to those that trackers name. */
  readonly peers?: readonly Address[] | undefined;
  /** Downloads in order, from beginning to end. */
  readonly sequential?: boolean | undefined;
  /** Replaces the user's files that have the same names. Otherwise they pause the download. */
  readonly overwrite?: boolean | undefined;
  /** Default: those that it has, or else those of the peer. They do not work with `follow`, `previous` or `share`. */
  readonly seedingLimits?: SeedingLimits | undefined;
  /** Adds the content without starting the download. */
  readonly paused?: boolean | undefined;
  /**
   * Replaces the earlier download of that name in the folder, if there is one, once the new version is complete. Files
   * that the user has added or edited are kept (`ContentStatus.update`). A name leads only to a later version from the
   * same publisher; otherwise `get` rejects with OTHER_PUBLISHER.
   */
  readonly update?: boolean | undefined;
  /**
   * Like `update`, for programs that need whole versions. Each version gets a read-only folder of its own, and the path
   * is a link to the newest one. The path must be free, or such a link already. It does not work with `files`.
   */
  readonly atomic?: boolean | undefined;
  /**
   * Brings back the version that the last update replaced. `content` is then the name of the download in the folder.
   * Rejects with NO_PREVIOUS, or with PARTLY_RESTORED if the user had edited or deleted some of its files.
   */
  readonly previous?: boolean | undefined;
  /**
   * Keeps it at the newest version of its publisher, and takes over an earlier download of that publisher. `completed`
   * then waits through problems that the peer retries, and rejects with NO_VERSIONS or DISPUTED if the content cannot
   * be followed.
   */
  readonly follow?: boolean | undefined;
  /**
   * The key of the only publisher whose versions count, 64 digits. By default it is the one that the first download
   * names. Nothing is written until a peer has a version with this key. If peers have only the content, it is paused
   * after ten seconds, and `completed` rejects with OTHER_PUBLISHER. If it would replace an earlier download, `get`
   * itself waits and rejects, and that download stays as it is. With `follow`, this changes the publisher of a followed
   * folder.
   */
  readonly publisher?: string | undefined;
  /**
   * For the URL of a file: its SHA-256, or the path or URL of a list such as `SHA256SUMS`. The file gets its name only
   * with that digest.
   */
  readonly sha256?: string | undefined;
  /** For a URL: request headers, such as `Authorization`. They do not follow a redirect to another origin. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /**
   * For the URL of a file: asks neighbours for it, and serves it to them, so that machines that want the same digest fetch
   * it only once. By default, no other machine learns of it.
   */
  readonly share?: boolean | undefined;
  /** Cancels the search for a name, or for the first source of a URL's file. */
  readonly signal?: AbortSignal | undefined;
}

export interface ContentHandle {
  /** See `ContentStatus.id`. */
  readonly id: string;
  readonly sha1: string;
  /** Things that the user should know, for example that other contents have the same name. */
  readonly warnings: readonly string[];
  /**
   * Resolves once all wanted files are verified and on the disk. It keeps waiting while the user has paused the
   * content. Rejects with PAUSED if a problem stops the download, with NO_SUCH_FILE if `files` matches nothing, with
   * REMOVED or CLOSED, or with the reason of the signal. Rejects with INCOMPLETE if the copy then lacks a file, a link,
   * a folder or its manifest; the error's `content` has its path and `lacks`.
   */
  completed(options?: WaitOptions<ContentStatus>): Promise<CompleteContent>;
}

export interface WaitOptions<Progress> {
  /** Ends the wait, but not the transfer. */
  readonly signal?: AbortSignal | undefined;
  /** Rejects with TIMED_OUT and the reason after this long without progress. The transfer continues. */
  readonly timeoutMs?: number | undefined;
  /** Called several times a second. */
  readonly onProgress?: ((progress: Progress) => void) | undefined;
}

export interface CompleteContent extends ContentStatus {
  /** The absolute path of its file or folder. */
  readonly path: string;
}

/** What to do about files of the user that are in the way. */
export interface ResumeOptions {
  /** Leaves the edits in a finished download as they are, in place of asking for the original files again. */
  readonly keepEdits?: boolean | undefined;
  /** Replaces the files that are in the way. */
  readonly overwrite?: boolean | undefined;
  /** Starts again in another folder, or under another name. */
  readonly folder?: string | undefined;
  readonly saveAs?: string | undefined;
}

export interface RemoveOptions {
  /** Also deletes the files that the peer created and nobody has changed since. All others always stay. */
  readonly deleteFiles?: boolean | undefined;
}

/** A content on its way to other machines. */
export interface Delivery {
  machines(): Promise<MachineStatus[]>;
  /**
   * Resolves once every machine has the content. Rejects with NOT_EVERYWHERE if no machine answers, or if the others
   * are complete and one has declined, stopped, stays silent or is `incomplete`.
   */
  completed(options?: WaitOptions<MachineStatus[]>): Promise<MachineStatus[]>;
}

export interface MachineStatus {
  /** Distinguishes machines of the same name. */
  readonly id: string;
  readonly name: string;
  /** null until it answers. */
  readonly host: string | null;
  /** `silent`: no report for a while, or none yet. `asked`: you have not confirmed its code, or its user has not decided. */
  readonly state: 'silent' | 'asked' | 'declined' | 'downloading' | 'paused' | 'incomplete' | 'done';
  readonly bytesDone: number;
  readonly bytesPerSecond: number;
  /** Why it does not continue. */
  readonly reason: string | null;
  /** Only if it is `downloading`, `asked` or `silent`, after ten seconds without progress. */
  readonly stall?: Stall | undefined;
  /**
   * Only if it is `silent`, and waiting will not help: the keys differ, or the name is mistyped. `reason` says more.
   */
  readonly mistake?: 'key' | 'name' | undefined;
  /** Only with the mistake `name`: the target means several logins, so none gets a private content. */
  readonly isAmbiguous?: boolean | undefined;
  /** Only if it is `paused`: it gets no offer, until it or this machine is upgraded. `reason` says which. */
  readonly needsUpgrade?: boolean | undefined;
  /** For both users to compare, if the content is sent privately and there is no key. */
  readonly code?: string | undefined;
  /**
   * The name of a folder beside the delivered one, where it keeps the files that this delivery has replaced or deleted.
   */
  readonly replaced?: { readonly folder: string; readonly files: number } | undefined;
  /** Its name on that machine, once it has arrived. */
  readonly savedAs?: string | undefined;
  /** True if that is another name, because its own was taken. */
  readonly isBeside?: boolean | undefined;
  /** For an update: your other path of the same name, whose delivery it replaces there. */
  readonly replacedSource?: string | undefined;
  /** Files of its user that stay in place of the sender's, and those that got another name. Missing if there are none. */
  readonly edits?: { readonly kept: number; readonly setAside: number } | undefined;
  /**
   * The files, links and folders that its copy lacks, once all bytes have arrived. It may name fewer paths than that
   * machine's own list.
   */
  readonly lacks?: Lack[] | undefined;
}

/** Another machine that runs `swarmkeeper peer`. Anybody in the network can claim to be one. */
export interface NearbyMachine {
  /** Distinguishes machines of the same name. */
  readonly id: string;
  readonly name: string;
  /** Its IP address, which also names it as a target. */
  readonly host: string;
  readonly labels: string[];
  /** Of its program. */
  readonly version: string;
  /** Its key for sending, compared with this peer's. */
  readonly key: 'none' | 'same' | 'other';
  /** Whether it reads this peer's offers: both have the same key, or none, and neither needs an upgrade. */
  readonly accepts: boolean;
  /** Set if it gets no offer until it or this machine is upgraded. `upgradeReason` says which. */
  readonly needsUpgrade?: boolean | undefined;
  readonly upgradeReason?: string | undefined;
}
