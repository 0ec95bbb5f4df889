// The records of a private tracker, and their limits. The API's schemas share this file, so it imports nothing.

/** A user's ID is chosen by the site: its own number for the user, or a name. */
export const USER_ID = /^[A-Za-z0-9][A-Za-z0-9_.@-]{0,63}$/;
export const PASSKEY = /^[A-Za-z0-9_-]{16,64}$/;
/** The beginning of a peer ID, in printable ASCII. */
export const CLIENT_PREFIX = /^[ -~]{1,20}$/;
export const MAX_CLIENT_PREFIXES = 500;
export const MAX_FACTOR = 100;
export const MAX_PEERS_PER_CONTENT = 16;
export const MAX_DOWNLOADS = 10_000;
/** Characters of the reason for which a content was removed. */
export const MAX_REASON_LENGTH = 100;
export const MAX_USERS = 2_000_000;
/** Maximum length of each list in a change. The longest change still fits into a message to the master. */
export const MAX_CHANGES = 500;

/** Traffic is multiplied by the factors of the site, the content, the user, and the user in the content before it is credited. */
export interface Factors {
  readonly uploadFactor: number;
  readonly downloadFactor: number;
}

export const FACTOR_NAMES = ['uploadFactor', 'downloadFactor'] as const;
export const NO_FACTORS: Factors = { uploadFactor: 1, downloadFactor: 1 };

export interface Site extends Factors {
  /** Whether announces and scrapes need a passkey. */
  readonly isPrivate: boolean;
  /** How many clients a user may have in one content; 0 for any number. */
  readonly peersPerContent: number;
  /** A peer ID must begin with one of these. Without any, all clients are allowed. */
  readonly clientPrefixes: readonly string[];
  /** A peer ID must not begin with one of these. */
  readonly deniedClientPrefixes: readonly string[];
  /** How many clients of a user may download at a time, in all contents together; 0 for any number. */
  readonly maxDownloads: number;
}

export interface User extends Factors {
  readonly id: string;
  /** See `hashPasskey`. Null if the user has no passkey. */
  readonly keyHash: string | null;
  /** When the passkey stops working, in milliseconds of Unix time; null for never. */
  readonly expiresAt: number | null;
  readonly isEnabled: boolean;
  readonly mayLeech: boolean;
  /** These replace the limits of the site, unless they are null. */
  readonly peersPerContent: number | null;
  readonly maxDownloads: number | null;
}

export interface ContentFactors extends Factors {
  readonly sha1: string;
}

export interface SiteContent extends ContentFactors {
  /** The other info-hash of a hybrid torrent: the first 20 bytes of its SHA-256, in hexadecimal. */
  readonly secondHash: string | null;
}

export const NEW_SITE: Site = {
  isPrivate: false,
  uploadFactor: 1,
  downloadFactor: 1,
  peersPerContent: 0,
  clientPrefixes: [],
  deniedClientPrefixes: [],
  maxDownloads: 0,
};

export const NEW_USER: Omit<User, 'id'> = {
  keyHash: null,
  expiresAt: null,
  isEnabled: true,
  mayLeech: true,
  uploadFactor: 1,
  downloadFactor: 1,
  peersPerContent: null,
  maxDownloads: null,
};

/** Fields that are missing or undefined keep their values. */
export type Patch<Fields> = { readonly [Name in keyof Fields]?: Fields[Name] | undefined };

/** What a site asks for. It takes effect whole or not at all. Removals come first. */
export interface PrivateChange {
  readonly site?: Patch<Site> | undefined;
  /** Users that do not exist are created. */
  readonly users?: readonly (Patch<User> & Pick<User, 'id'>)[] | undefined;
  /** Their totals are deleted too. */
  readonly removeUsers?: readonly string[] | undefined;
  /** They are put on the allow-list too, with their second hashes. This undoes a removal. */
  readonly contents?: readonly ContentChange[] | undefined;
  /** They are refused in every admission mode, lose their factors and leave the allow-list. Their totals stay. */
  readonly removeContents?: readonly string[] | undefined;
  /** What the clients of `removeContents` are told. */
  readonly removalReason?: string | undefined;
  readonly totals?: readonly TotalsChange[] | undefined;
  /** These clients leave the swarms and the list until they announce again. This part takes effect in steps, before the rest. */
  readonly removeClients?: ClientSelection | undefined;
}

export interface ContentChange extends Patch<Omit<SiteContent, 'sha1'>> {
  readonly sha1: string;
  /** These factors keep their values. A slave has filled them in only for a master of feature level 5, see `forAnyMaster`. */
  readonly omitted?: readonly (keyof Factors)[];
}

/** Replaces totals or factors of one user in one content. */
export type TotalsChange = Pair & Patch<Pick<ContentTotals, (typeof CORRECTABLE)[number]>>;
export const CORRECTABLE = [
  'uploaded',
  'downloaded',
  'creditedUpload',
  'creditedDownload',
  'seedingSeconds',
  'completions',
  'implausibleUpload',
  'implausibleDownload',
  'uploadFactor',
  'downloadFactor',
] as const;

/** All present clients of a user, or those that match the other fields. */
export interface ClientSelection {
  readonly user: string;
  readonly sha1?: string | undefined;
  /** 40 hexadecimal digits. */
  readonly peerId?: string | undefined;
}

/** One user in one content. */
export interface Pair {
  readonly user: string;
  readonly sha1: string;
}

export interface Totals {
  /** Bytes, as the clients reported them. */
  readonly uploaded: number;
  readonly downloaded: number;
  /** Bytes, multiplied by the factors that were in force when they were reported. */
  readonly creditedUpload: number;
  readonly creditedDownload: number;
  readonly seedingSeconds: number;
  readonly completions: number;
}

/** Growth of counters that no link could have carried. It is in no other total. */
export interface ImplausibleBytes {
  readonly implausibleUpload: number;
  readonly implausibleDownload: number;
}

/** The totals of one user in one content, and the factors that apply to this pair alone. */
export interface ContentTotals extends Pair, Totals, ImplausibleBytes, Factors {}

/** A user as the API shows it, with the sums over all contents. */
export interface UserSummary extends Omit<User, 'keyHash'>, Totals, ImplausibleBytes {
  readonly hasPasskey: boolean;
}

/** A client that has neither stopped nor been silent for two intervals. */
export interface PresentClient extends Pair {
  /** 40 hexadecimal digits. */
  readonly peerId: string;
  /** At most one of each IP version. */
  readonly addresses: { readonly host: string; readonly port: number }[];
  readonly left: number;
  /** The counters of its current run. */
  readonly uploaded: number;
  readonly downloaded: number;
  /** Milliseconds of Unix time, by the clock of the master. The first announce is the one with which it arrived. */
  readonly firstAnnounceAt: number;
  readonly lastAnnounceAt: number;
}

/** All present clients of one user in one content. */
export interface Presence extends Pair {
  readonly clients: PresentClient[];
  /** Includes clients that have left. Null if none has announced since the cluster reached feature level 4. */
  readonly lastAnnounceAt: number | null;
}
