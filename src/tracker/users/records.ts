// The records of a private tracker, and their limits. The API's schemas share this file, so it imports nothing.

/** A user's ID is chosen by the site: its own number for the user, or a name. */
export const USER_ID = /^[A-Za-z0-9][A-Za-z0-9_.@-]{0,63}$/;
export const PASSKEY = /^[A-Za-z0-9_-]{16,64}$/;
/** The beginning of a peer ID, in printable ASCII. */
export const CLIENT_PREFIX = /^[ -~]{1,20}$/;
export const MAX_CLIENT_PREFIXES = 500;
export const MAX_FACTOR = 100;
export const MAX_PEERS_PER_CONTENT = 16;
export const MAX_USERS = 2_000_000;
/** Maximum length of each list in a change. The longest change still fits into a message to the master. */
export const MAX_CHANGES = 500;

/** Traffic is multiplied by the factors of the site, the content and the user before it is credited. */
export interface Factors {
  readonly uploadFactor: number;
  readonly downloadFactor: number;
}

export interface Site extends Factors {
  /** Whether announces and scrapes need a passkey. */
  readonly isPrivate: boolean;
  /** How many clients a user may have in one content; 0 for any number. */
  readonly peersPerContent: number;
  /** A peer ID must begin with one of these. Without any, all clients are allowed. */
  readonly clientPrefixes: readonly string[];
}

export interface User extends Factors {
  readonly id: string;
  /** See `hashPasskey`. Null if the user has no passkey. */
  readonly keyHash: string | null;
  /** When the passkey stops working, in milliseconds of Unix time; null for never. */
  readonly expiresAt: number | null;
  readonly isEnabled: boolean;
  readonly mayLeech: boolean;
  /** Replaces the limit of the site, unless it is null. */
  readonly peersPerContent: number | null;
}

export interface ContentFactors extends Factors {
  readonly sha1: string;
}

export const NEW_SITE: Site = {
  isPrivate: false,
  uploadFactor: 1,
  downloadFactor: 1,
  peersPerContent: 0,
  clientPrefixes: [],
};

export const NEW_USER: Omit<User, 'id'> = {
  keyHash: null,
  expiresAt: null,
  isEnabled: true,
  mayLeech: true,
  uploadFactor: 1,
  downloadFactor: 1,
  peersPerContent: null,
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
  /** They are put on the allow-list too. */
  readonly contents?: readonly ContentFactors[] | undefined;
  /** They lose their factors and leave the allow-list. Their totals stay. */
  readonly removeContents?: readonly string[] | undefined;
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

/** The totals of one user in one content. */
export interface ContentTotals extends Totals {
  readonly user: string;
  readonly sha1: string;
}

/** A user as the API shows it, with the sums over all contents. */
export interface UserSummary extends Omit<User, 'keyHash'>, Totals {
  readonly hasPasskey: boolean;
}
