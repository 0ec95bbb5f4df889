// The one list of what never leaves this machine unless the user names that very path. Only the scan applies it, so it holds for
// commands, pages and programs alike, and for each version of a watched folder.

import { type BigIntStats, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { orNothing } from '../system-errors.ts';
import { originalsOf } from './editor-copies.ts';
import { OwnDataCheck } from './own-data.ts';
import { isReceived, type ReceivedItems, readReceived } from './received-items.ts';
import type { LeftOutReason, ScanChoices } from './source.ts';
import { namesBelow } from './source-links.ts';
import { foldersAbove, Ticks } from './ticks.ts';
import { holdsSecret, isSecretName } from './well-known-secrets.ts';

export type PrivateReason = Extract<LeftOutReason, 'own-data' | 'secret' | 'received'>;

/** The list as it holds for one shared path. Full paths are absolute and without links; the others are inside that path. */
export class PrivatePaths {
  readonly own: OwnDataCheck;
  /** True if the shared path is a received item, or part of one. */
  readonly isTopReceived: boolean;
  readonly #top: string;
  readonly #choices: ScanChoices;
  readonly #received: ReceivedItems;
  readonly #named: ReadonlySet<string>;
  /** The folders above the named paths. */
  readonly #ways: ReadonlySet<string>;

  /** @param top the full path that is shared @throws as `readReceived` */
  constructor(top: string, choices: ScanChoices, received = readReceived(choices.own?.receivers)) {
    const { include = [], named = [], ticks } = choices;
    const ticked = new Ticks(ticks).list.filter(({ isTicked }) => isTicked).map(({ path }) => path);
    this.own = new OwnDataCheck(choices.own);
    this.#top = top;
    this.#choices = choices;
    this.#named = new Set([...include, ...named, ...ticked].map((path) => path.normalize('NFC')));
    this.#ways = new Set(this.#named.values().flatMap(foldersAbove));
    this.isTopReceived = upFrom(top).some((path) => isReceived(received, path, statsOf(path)));
    // A pupil who moves a second worksheet into the folder means to hand it in.
    this.#received = this.isTopReceived ? { ...received, identities: new Set() } : received;
  }

  /** Returns why a file or folder is on the list; undefined if it is not. @param name default: that in `fullPath` */
  reasonFor(fullPath: string, stats: BigIntStats | undefined, name = basename(fullPath)): PrivateReason | undefined {
    const isFile = stats?.isFile() === true;
    if (isFile && this.own.isSecretFile(fullPath, stats)) return 'own-data';
    if (stats?.isDirectory() && this.own.isDataFolder(fullPath, stats, [])) return 'own-data';
    if (isReceived(this.#received, fullPath, stats)) return 'received';
    if (originalsOf(name).some((each) => isReceived(this.#received, join(dirname(fullPath), each)))) return 'received';
    if (this.#choices.isSent) return undefined;
    return isSecretName(name) || (isFile && holdsSecret(fullPath, stats)) ? 'secret' : undefined;
  }

  /** Like `reasonFor`, for the end of a followed link. That may lie deep inside a folder of the list. */
  reasonBehindLink(fullPath: string): PrivateReason | undefined {
    if (this.own.covers(fullPath)) return 'own-data';
    const beside = upFrom(fullPath).filter((path) => !namesBelow(path, this.#top));
    return beside.map((path) => this.reasonFor(path, statsOf(path))).find((reason) => reason !== undefined);
  }

  /** Returns whether a path of the list may leave all the same. */
  isAllowed(path: string, reason: PrivateReason): boolean {
    const isNamed = this.#named.has(path.normalize('NFC'));
    if (reason === 'own-data') return isNamed && !this.#choices.own?.isLocked;
    return isNamed || this.#choices.namesAll === true;
  }

  /** Returns whether a path of the list stays with everything in it. Otherwise the scan enters it for a named path. */
  staysWhole(path: string, reason: PrivateReason): boolean {
    const isLocked = reason === 'own-data' && this.#choices.own?.isLocked;
    return isLocked || !(this.isAllowed(path, reason) || this.#ways.has(path.normalize('NFC')));
  }
}

/** Returns a full path and the folders above it, the nearest first. */
function upFrom(fullPath: string): string[] {
  const folder = dirname(fullPath);
  return folder === fullPath ? [] : [fullPath, ...upFrom(folder)];
}

export function statsOf(path: string): BigIntStats | undefined {
  return orNothing(() => statSync(path, { bigint: true }));
}
