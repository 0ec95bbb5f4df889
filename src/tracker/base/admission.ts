import { CodedError } from '../../runtime/coded-error.ts';

/** `open` uses no list, `deny` the deny-list, and `allow` both. */
export type AdmissionMode = 'open' | 'allow' | 'deny';
export type AdmissionList = 'allow' | 'deny';

/** The most info hashes on one list. */
export const MAX_LISTED = 1 << 20;
export const MAX_BLOCKED_NETWORKS = 10_000;

export interface AdmissionQuery {
  readonly list: AdmissionList;
  /** Asks only for this entry. */
  readonly sha1?: string | undefined;
  readonly after?: string | undefined;
  readonly limit: number;
}

export interface AdmissionPage {
  readonly mode: AdmissionMode;
  readonly sha1s: readonly string[];
  /** Of those contents whose name the tracker knows. */
  readonly names: Readonly<Record<string, string>>;
  readonly next: string | null;
}

export interface AdmissionSummary {
  readonly mode: AdmissionMode;
  readonly sizes: Readonly<Record<AdmissionList, number>>;
  readonly blockedNetworks: readonly string[];
}

/** A change that fits into one log entry. Networks are in the form of `formatNetwork`. */
export type AdmissionChange =
  | { readonly mode: AdmissionMode }
  | ListChange
  | { readonly blockNetworks: readonly string[] }
  | { readonly unblockNetworks: readonly string[] };

export interface ListChange {
  readonly list: AdmissionList;
  readonly add?: readonly string[] | undefined;
  readonly remove?: readonly string[] | undefined;
}

/** What to do with the info hashes of a file. It takes effect whole, or not at all. */
export interface ImportPlan {
  readonly list: AdmissionList;
  readonly action: 'add' | 'remove' | 'replace';
  /** True for a followed file: the mode becomes that of the list in the same step. */
  readonly setsMode?: boolean | undefined;
}

export interface ImportResult {
  readonly added: number;
  readonly removed: number;
  /** Of the list afterwards. */
  readonly size: number;
  readonly mode: AdmissionMode;
}

/** The contents that would lose peers by a change, and those peers. */
export interface Impact {
  readonly contents: number;
  readonly peers: number;
}

export interface NetworkPeers {
  readonly network: string;
  readonly peers: number;
}

/** A change was refused before anything changed. */
export class AdmissionError extends CodedError<'ADMISSION_LIST_FULL' | 'OVERLOADED'> {
  override readonly name = 'AdmissionError';
}

/** Returns the mode after contents were added to a list. A new entry of the deny-list is never without effect. */
export function modeAfterAdding(list: AdmissionList, mode: AdmissionMode): AdmissionMode {
  return list === 'deny' && mode === 'open' ? 'deny' : mode;
}

/** The file of `--allow-list` or `--deny-list`. */
export interface FollowedList {
  readonly list: AdmissionList;
  readonly path: string;
}

/** Returns the file that a member follows. @param launch its `MemberStatus.launch`, a JSON object */
export function followedListOf(launch: string | undefined): FollowedList | undefined {
  try {
    return JSON.parse(launch ?? '{}').followedList;
  } catch {
    return undefined;
  }
}
