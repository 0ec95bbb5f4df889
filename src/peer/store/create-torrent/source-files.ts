import { lstat, readlink, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { areSameTables } from '../../../bittorrent/files/compare-tables.ts';
import { FileTable } from '../../../bittorrent/files/file-table.ts';
import { Scope } from '../../../runtime/scope.ts';
import { machineOf } from '../../../runtime/threads/machine.ts';
import { foundFile, nowNs } from '../../disk/tree/found-entries.ts';
import { FoundFilesBuilder, filesIn, withFiles } from '../../disk/tree/found-files.ts';
import { canBeIncluded } from '../../disk/tree/missing.ts';
import { PrivatePaths } from '../../disk/tree/private-paths.ts';
import type { ScanRequest } from '../../disk/tree/scan-folder.ts';
import {
  type FoundFile,
  type LeftOut,
  reasonOf,
  type ScanChoices,
  type Source,
  SourceError,
  type SourceErrorCode,
} from '../../disk/tree/source.ts';
import { withSpellingsOf } from '../../disk/tree/typed-patterns.ts';
import { type Lease, OWN_THREAD, withLease } from '../pool/thread-pool.ts';
import type { scanning } from './scanning-calls.ts';

export { type FoundFile, listTooLong, type Source, SourceError } from '../../disk/tree/source.ts';

const PROGRESS_MS = 250;

export interface ScanOptions extends ScanChoices {
  /** Owns the work on the threads. By default, it belongs to no peer. */
  readonly scope?: Scope | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Gets the absolute path of a folder before another thread scans it. This thread is free meanwhile. */
  readonly onScan?: ((path: string) => void) | undefined;
  /** Gets the number of files found so far, a few times per second while a folder is scanned. */
  readonly onFound?: ((files: number) => void) | undefined;
  /** True if a folder is no mistake when all its files are excluded. */
  readonly mayExcludeAll?: boolean | undefined;
}

/**
 * Finds what to share: the file `path`, or everything below it. If `path` is a link, it is followed.
 * @throws {SourceError}
 */
export async function findSource(path: string, options: ScanOptions = {}): Promise<Source> {
  const {
    include,
    followLinks,
    ticks,
    remembered,
    isSent,
    namesAll,
    own,
    handedOut,
    signal,
    scope = Scope.root(),
  } = options;
  const whole = resolve(path);
  const beganNs = nowNs(machineOf(scope).clock);
  const { stats, isLink } = await statSource(path);
  const exclude = options.exclude?.length ? await withSpellingsOf(whole, options.exclude) : undefined;
  const choices = {
    exclude,
    followLinks,
    ...(include?.length && { include }),
    ...(options.named?.length && { named: options.named }),
    ...(ticks?.length && { ticks }),
    ...(remembered?.length && { remembered }),
    ...(isSent && { isSent }),
    ...(namesAll && { namesAll }),
    ...(handedOut?.length && { handedOut }),
    own,
  };
  const top = {
    name: basename(whole),
    folder: dirname(whole),
    choices,
    follows: isLink ? ('top' as const) : undefined,
  };
  if (!stats.isFile() && !stats.isDirectory()) {
    throw new SourceError('NOT_FOUND', `${path} cannot be shared: it is not a regular file or folder`);
  }
  if (exclude && (await import('../../disk/tree/ignore-rules.ts')).excludesItself(top, stats.isDirectory(), exclude)) {
    const advice = stats.isDirectory() ? '; to match only inside it, begin the pattern with /' : '';
    throw new SourceError('EXCLUDED', `${path} is not shared, because its own name matches --exclude${advice}`);
  }
  const named = await namedAsArgument(path, choices);
  if (stats.isFile()) {
    const files = new FoundFilesBuilder().add(foundFile([], stats, beganNs)).finish(top.name);
    return { ...top, files, folders: [], links: [], leftOut: [], named, ignoreFiles: [] };
  }
  options.onScan?.(whole);
  const {
    hasFollowed,
    hasHardLinks: _,
    ...scanned
  } = await scan(scope, { ...choices, path, beganNs }, signal, options.onFound);
  const mayBeEmpty = options.mayExcludeAll && scanned.leftOut.some(canBeIncluded);
  if (scanned.files.table.length === 0 && !mayBeEmpty) throw noFiles(path, scanned.leftOut);
  return { ...top, ...scanned, named: [...named, ...scanned.named], ...(hasFollowed && { follows: 'all' }) };
}

/**
 * Brings the scan of a folder up to date, and scans only these paths and the folders that lead to them.
 * @returns undefined unless all of them were and are plain files, or nothing. Anything else can affect other entries.
 * @throws {SourceError}
 */
export async function findAgain(
  source: Source,
  paths: ReadonlySet<string>,
  signal: AbortSignal | undefined,
  scope: Scope,
): Promise<Source | undefined> {
  const textOf = ({ path }: Pick<FoundFile, 'path'>) => path.join('/');
  const folders = new Map(source.folders.map((folder) => [textOf(folder), folder]));
  const others = [...folders.keys(), ...source.links.map(textOf), ...source.leftOut.map(({ path }) => path)];
  const ways = new Set(
    [...paths].flatMap((path) => path.split('/').map((_, depth, names) => names.slice(0, depth).join('/'))),
  );
  if (!ways.isSubsetOf(folders) || others.some((path) => paths.has(path))) return undefined;
  const request = {
    ...source.choices,
    path: join(source.folder, source.name),
    beganNs: nowNs(machineOf(scope).clock),
    only: ways.union(paths),
  };
  const part = await scan(scope, request, signal);
  const hasOthers =
    part.links.length + part.leftOut.length + part.named.length > 0 || part.hasFollowed || part.hasHardLinks;
  if (hasOthers || ways.symmetricDifference(new Set(part.folders.map(textOf))).size > 0) return undefined;
  for (const folder of part.folders) folders.set(textOf(folder), folder);
  const changes = new Map<string, FoundFile | undefined>(paths.values().map((path) => [path, undefined]));
  for (const file of filesIn(part.files)) changes.set(textOf(file), file);
  return { ...source, folders: [...folders.values()], files: withFiles(source.files, changes) };
}

/**
 * Returns whether a source still has the files that were found. If no folder has changed, it checks only the empty
 * files: the store compares the states of the others before it shares them.
 * @throws {SourceError}
 */
export async function isStillAsFound(
  source: Source,
  { signal, scope = Scope.root() }: ScanOptions = {},
): Promise<boolean> {
  const { folders, files, choices } = source;
  const { table } = files;
  const whole = join(source.folder, source.name);
  const empty = table.where((index) => table.lengthOf(index) === 0).map((index) => table.insideOf(index));
  const compare = (thread: Lease<typeof scanning>) => thread.call('haveSameEntries', whole, folders, empty);
  if (folders.length > 0 && (await onThread(scope, compare))) return true;
  // Other changes of a file, such as of its time, need not affect its bytes.
  return areSameTables(table, (await findSource(whole, { ...choices, signal, scope })).files.table);
}

/** Returns `Source.named` for the shared path itself. @throws {SourceError} */
async function namedAsArgument(path: string, choices: ScanChoices): Promise<LeftOut[]> {
  const real = await realpath(path).catch(() => resolve(path));
  const { own, isTopReceived } = new PrivatePaths(real, choices);
  const isLocked = choices.own?.isLocked;
  // `send *` names a key by accident, so an argument is not enough.
  if ((isLocked || !choices.include?.includes('')) && own.covers(real)) {
    const advice = isLocked
      ? 'copy it in another way, such as with scp'
      : 'if it must leave, name it with --include too';
    throw new SourceError(
      'OWN_DATA',
      `${path} is not shared, because it holds a key, a token, a backup or data of Swarmkeeper; ${advice}`,
    );
  }
  return isTopReceived ? [{ path: '', reason: 'received' }] : [];
}

async function statSource(path: string) {
  const whole = resolve(path);
  try {
    const stats = await lstat(whole, { bigint: true });
    const isLink = stats.isSymbolicLink();
    return { isLink, stats: isLink ? await stat(whole, { bigint: true }) : stats };
  } catch (cause) {
    const target = await readlink(whole).catch(() => undefined);
    const link = target === undefined ? '' : `it is a link to ${target}, and `;
    throw new SourceError('NOT_FOUND', `${path} cannot be shared: ${link}${reasonOf(cause as Error)}`, { cause });
  }
}

async function scan(
  scope: Scope,
  request: ScanRequest,
  signal: AbortSignal | undefined,
  onFound?: ScanOptions['onFound'],
) {
  const counters = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
  const cancelled = counters.subarray(0, 1);
  const found = counters.subarray(1);
  const timer = onFound && scope.every(PROGRESS_MS, () => onFound(Atomics.load(found, 0)));
  const cancel = () => Atomics.store(cancelled, 0, 1);
  if (signal?.aborted) cancel();
  for (const each of [signal, scope.signal]) each?.addEventListener('abort', cancel);
  try {
    const name = basename(resolve(request.path));
    const call = (thread: Lease<typeof scanning>) => thread.call('scan', request, name, { cancelled, found });
    const { files, columns, ...scanned } = await onThread(scope, call);
    return { ...scanned, files: { ...files, table: new FileTable(columns) } };
  } finally {
    timer?.cancel();
    for (const each of [signal, scope.signal]) each?.removeEventListener('abort', cancel);
  }
}

function onThread<Result>(scope: Scope, call: (thread: Lease<typeof scanning>) => Promise<Result>): Promise<Result> {
  return withLease(scope, 'torrents', call, OWN_THREAD).catch((cause: Error & { code: SourceErrorCode }) => {
    // The class of an error does not cross threads.
    throw new SourceError(cause.code, cause.message, { cause });
  });
}

function noFiles(path: string, leftOut: readonly LeftOut[]): SourceError {
  const has = (...reasons: LeftOut['reason'][]) => leftOut.find(({ reason }) => reasons.includes(reason))?.path;
  const causes = [
    [has('outside-link'), 'is a link that leads outside; add --follow-links to share what is behind it'],
    [has('unreadable'), 'cannot be read; make it readable, or share it as another user'],
    [has('excluded', 'ignored'), 'is excluded; check the patterns'],
    [has('excluded-before'), 'was excluded earlier; to lift that, name it with --include'],
    [has('own-data'), 'is a key, a token, a backup or data of Swarmkeeper'],
    [has('secret'), 'may hold a password or a private key; to share it, name it with --include'],
    [has('received'), 'came to you privately; to pass it on, name it with --include'],
    [has('invalid-name'), 'has a name that a torrent cannot contain; rename it'],
  ];
  const cause = causes.find(([name]) => name !== undefined)?.join(' ');
  return new SourceError(
    'EMPTY',
    `${path} cannot be shared: it contains no regular files${cause ? ` to share. ${cause}` : ', and a torrent needs one; add a file, even an empty one'}`,
  );
}
