// Recognises Swarmkeeper's own keys, tokens, backups and data folders. Other processes of the user may have other
// options, so it also goes by the names, modes and contents of files.

import { type BigIntStats, closeSync, existsSync, openSync, readSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { readMemberKey } from '../../../cluster/transport/read-member-key.ts';
import { orNothing } from '../system-errors.ts';
import { namesBelow } from './source-links.ts';

/** A folder that has all paths of one of these lists is the data folder of a peer or a tracker. */
const MARKS = [['places.key', 'versions'], ['peer/peer.db'], ['tracker.db', 'log.db'], ['tracker.db', 'etcd.db']];
const FIRST_NAMES: ReadonlySet<string> = new Set(MARKS.map(([path]) => path.split('/')[0]));
/** The state of a command that keeps nothing. */
const TEMPORARY_STATE = /^swarmkeeper-share-\w{6}$/;
/** `--data` may name a folder that has files of the user too. These entries are ours. */
const OWN_ENTRIES = [
  /^(?:peer|get|versions|hashes|torrents|by-machine|(?:trackers|machines)\.json|machine\.db.*)$/,
  // An instance's. Each file may have a journal or an unfinished copy beside it.
  /^(?:snapshots|restoring|starts-closed|starts-next|(?:(?:tracker|log|etcd)\.db|(?:swarmkeeper-run|member-profiles|calendar)\.json|operator\.token).*)$/,
];
/** The files that those entries hold for the user. */
const FOR_THE_USER = /^(?:(?:by-machine\/[^/]+\/)?peer\/(?:uploads|downloads)(?:\/|$)|torrents\/)/;
const PATH_KEYS = { name: /^places\.key(?:\.|$)/, bytes: 32n };
/** A token or a passkey can be any text, so only the name shows it. Operators copy these files to machines where no option names them. */
const TOKENS = { name: /\.(?:token|passkey)$/, maxBytes: 1_024n };
/** The digits of a key, and a line end. */
const BARE_KEY_BYTES = [64n, 65n, 66n];
/** The backup of a tracker has the passkeys of its users. It is written for its owner alone, under any name. */
const BACKUPS = { start: Buffer.from('{"format":"swarmkeeper-backup"'), name: /backup|\.bak/i, otherUsers: 0o077n };

/** What this process knows to be its own. */
export interface OwnData {
  /** Of data folders, and of files with keys, tokens and passwords. They need not exist. */
  readonly paths: readonly string[];
  /** Its key, which may have come from a file with any name. The user can replace it while the peer runs. */
  key?: MemberKey | null | undefined;
  /** Data folders of peers, whose records say what has arrived by `send`. This peer writes to the first one. */
  readonly receivers?: readonly string[] | undefined;
  /** True if the operator has confined this peer to a share folder. Its users then cannot name our own data. */
  isLocked?: boolean | undefined;
}

/** All paths are absolute and without links. */
export class OwnDataCheck {
  readonly #known: readonly BigIntStats[];
  readonly #key: OwnData['key'];

  constructor({ paths, key }: OwnData = { paths: [] }) {
    // Some network disks give every file the inode 0.
    this.#known = paths.flatMap((path) => statsOf(path) ?? []).filter(({ ino }) => ino !== 0n);
    this.#key = key;
  }

  isSecretFile(fullPath: string, stats: BigIntStats): boolean {
    if (this.#isKnown(stats) || isBackup(fullPath, stats)) return true;
    if (TOKENS.name.test(fullPath)) return stats.size <= TOKENS.maxBytes;
    if (stats.size === PATH_KEYS.bytes) return PATH_KEYS.name.test(basename(fullPath));
    // The digits alone could be a checksum.
    if (fullPath.endsWith('.key')) return keyIn(fullPath) !== undefined;
    if (!BARE_KEY_BYTES.includes(stats.size)) return false;
    const isNamedKey = /key/i.test(basename(fullPath));
    const key = isNamedKey || this.#key ? keyIn(fullPath) : undefined;
    return key !== undefined && (isNamedKey || key.equals(this.#key!));
  }

  /** @param names of its entries, if they are at hand */
  isDataFolder(fullPath: string, stats: BigIntStats, names?: readonly string[]): boolean {
    if (this.#isKnown(stats) || TEMPORARY_STATE.test(basename(fullPath))) return true;
    if (names && !names.some((name) => FIRST_NAMES.has(name))) return false;
    return MARKS.some((paths) => paths.every((path) => existsSync(join(fullPath, path))));
  }

  /** Returns whether a path that a scan begins at, or jumps to by a link, is a secret or part of a data folder. */
  covers(fullPath: string): boolean {
    const stats = statsOf(fullPath);
    if (stats?.isFile() && this.isSecretFile(fullPath, stats)) return true;
    for (let entry = fullPath; dirname(entry) !== entry; entry = dirname(entry)) {
      const folder = dirname(entry);
      const around = isOwnEntry(basename(entry)) ? statsOf(folder) : undefined;
      if (!around || !this.isDataFolder(folder, around)) continue;
      if (!FOR_THE_USER.test(namesBelow(folder, fullPath)!.join('/'))) return true;
    }
    return false;
  }

  #isKnown({ dev, ino }: BigIntStats): boolean {
    return this.#known.some((each) => each.ino === ino && each.dev === dev);
  }
}

/** Returns whether an entry of a data folder is Swarmkeeper's. */
export function isOwnEntry(name: string): boolean {
  return OWN_ENTRIES.some((entries) => entries.test(name));
}

/** Opening every file would double the time of a scan, so a file is read only if its name or its mode fits. */
function isBackup(fullPath: string, { mode, size }: BigIntStats): boolean {
  const { start, name, otherUsers } = BACKUPS;
  if (size < start.length || ((mode & otherUsers) !== 0n && !name.test(basename(fullPath)))) return false;
  return orNothing(() => firstBytes(fullPath, start.length).equals(start)) === true;
}

function firstBytes(fullPath: string, count: number): Buffer {
  const bytes = Buffer.alloc(count);
  const file = openSync(fullPath, 'r');
  try {
    return bytes.subarray(0, readSync(file, bytes));
  } finally {
    closeSync(file);
  }
}

function statsOf(path: string): BigIntStats | undefined {
  return orNothing(() => statSync(path, { bigint: true }));
}

function keyIn(fullPath: string): MemberKey | undefined {
  return orNothing(() => readMemberKey(fullPath, {}));
}
