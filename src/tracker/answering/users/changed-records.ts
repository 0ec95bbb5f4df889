// Checks the parts of a site's change against the state, and turns them into the whole records that the log holds.

import type { LoggedContent } from '../../base/log/private-operations.ts';
import { hexOfText, textOfHex } from '../../base/log/reports.ts';
import {
  type ClientSelection,
  type ContentChange,
  type Factors,
  MAX_USERS,
  NEW_USER,
  NO_FACTORS,
  type Patch,
  type PrivateChange,
  type TotalsChange,
  type User,
} from '../../base/user-records.ts';
import type { PrivateState } from '../../state/users/private-state.ts';
import type { SiteContents } from '../../state/users/site-contents.ts';
import { PrivateChangeError } from './private-change-error.ts';

/** Returns the users as they are after the change. @throws {PrivateChangeError} */
export function changedUsers(state: PrivateState, { users = [], removeUsers }: PrivateChange): User[] {
  const removed = new Set(removeUsers);
  const changed = new Map<string, User>();
  for (const patch of users) {
    const { id } = patch;
    const before = changed.get(id) ?? (removed.has(id) ? undefined : state.user(id));
    changed.set(id, patched(before ?? { id, ...NEW_USER }, patch));
  }
  const added = [...changed.keys()].filter((id) => state.user(id) === undefined).length;
  if (state.size + added > MAX_USERS) {
    throw new PrivateChangeError('TOO_MANY_USERS', `a cluster has at most ${MAX_USERS} users; remove some first`);
  }
  const owners = new Map<string, string>();
  for (const { id, keyHash } of changed.values()) {
    if (keyHash === null) continue;
    const former = state.ownerOf(keyHash)?.id;
    const keepsIt = former !== undefined && !changed.has(former) && !removed.has(former);
    const owner = keepsIt ? former : owners.get(keyHash);
    if (owner !== undefined) {
      throw new PrivateChangeError('PASSKEY_TAKEN', `${id} would have the same passkey as ${owner}; choose another`);
    }
    owners.set(keyHash, id);
  }
  return [...changed.values()];
}

/** Returns the contents as they are after the change, and the info-hashes for the allow-list. @throws {PrivateChangeError} */
export function changedContents(
  state: SiteContents,
  { contents = [], removeContents = [], removalReason = '' }: PrivateChange,
): { contents: LoggedContent[]; listed: string[]; unlisted: string[] } {
  const changed = new Map<string, LoggedContent>();
  const recordOf = (sha1: string) => changed.get(sha1) ?? state.get(textOfHex(sha1));
  const secondOf = (sha1: string) => recordOf(sha1)?.secondHash ?? null;
  const bothHashes = (sha1: string) => [sha1, secondOf(sha1)].filter((hash) => hash !== null);
  const ownerOf = (hash: string) => {
    const candidates = [hexOfText(state.ownerOf(textOfHex(hash)) ?? ''), ...changed.keys()];
    return candidates.find((sha1) => secondOf(sha1) === hash);
  };
  const unlisted = removeContents.flatMap(bothHashes);
  for (const sha1 of removeContents) {
    const owner = ownerOf(sha1);
    if (owner !== undefined && !removeContents.includes(owner)) {
      throw hashTaken(`${sha1} is the second hash of ${owner}; name that one`);
    }
    changed.set(sha1, { sha1, ...NO_FACTORS, secondHash: secondOf(sha1), removalReason });
  }
  for (const content of contents) {
    const { sha1, secondHash = secondOf(sha1) } = content;
    const former = secondOf(sha1);
    if (ownerOf(sha1) !== undefined) throw hashTaken(`${sha1} is the second hash of ${ownerOf(sha1)}; name that one`);
    if (secondHash !== null && secondHash !== former) {
      if (secondHash === sha1) throw hashTaken(`${sha1} cannot be its own second hash`);
      if (secondOf(secondHash) !== null) throw hashTaken(`${secondHash} has a second hash itself`);
      const owner = ownerOf(secondHash);
      if (owner !== undefined) throw hashTaken(`${secondHash} is the second hash of ${owner} already`);
    }
    if (former !== null && former !== secondHash) unlisted.push(former);
    const factors = changedFactors(changed.get(sha1) ?? state.factorsOf(textOfHex(sha1)), content);
    changed.set(sha1, { sha1, ...factors, secondHash, removalReason: null });
    // The second hash may have been removed under its own name.
    if (secondHash !== null && typeof recordOf(secondHash)?.removalReason === 'string') {
      changed.set(secondHash, { sha1: secondHash, ...NO_FACTORS, secondHash: null, removalReason: null });
    }
  }
  return { contents: [...changed.values()], listed: contents.flatMap(({ sha1 }) => bothHashes(sha1)), unlisted };
}

export function changedFactors(before: Factors, change: ContentChange): Factors {
  const factor = (name: keyof Factors) => (change.omitted?.includes(name) ? undefined : change[name]) ?? before[name];
  return { uploadFactor: factor('uploadFactor'), downloadFactor: factor('downloadFactor') };
}

/** Checks that the user exists, and replaces a second hash by its content. @throws {PrivateChangeError} */
export function checkedPair<Named extends ClientSelection>(state: PrivateState, named: Named): Named {
  if (state.user(named.user) === undefined) throw new PrivateChangeError('NO_USER', `there is no user ${named.user}`);
  const owner = state.contents.ownerOf(textOfHex(named.sha1 ?? ''));
  return owner === undefined ? named : { ...named, sha1: hexOfText(owner) };
}

/**
 * A second hash may have totals from the time before it was registered, so a correction stays with the hash that it names. Factors go
 * to the content, where the reports count. @throws {PrivateChangeError}
 */
export function checkedTotals(state: PrivateState, change: TotalsChange): TotalsChange[] {
  const { sha1: owner } = checkedPair(state, change);
  if (owner === change.sha1) return [change];
  const { user, sha1, uploadFactor, downloadFactor, ...totals } = change;
  const parts = [
    [sha1, totals],
    [owner, { uploadFactor, downloadFactor }],
  ] as const;
  return parts
    .filter(([, fields]) => Object.values(fields).some((value) => value !== undefined))
    .map(([sha1, fields]) => ({ user, sha1, ...fields }));
}

function hashTaken(message: string): PrivateChangeError {
  return new PrivateChangeError('HASH_TAKEN', message);
}

export function patched<Fields extends object>(before: Fields, patch: Patch<Fields>): Fields {
  const after = { ...before };
  for (const name of Object.keys(before) as (keyof Fields)[]) {
    const value = patch[name];
    if (value !== undefined) after[name] = value as Fields[keyof Fields];
  }
  return after;
}
