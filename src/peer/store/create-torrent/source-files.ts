import { lstat, readlink, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { Scope } from '../../../runtime/scope.ts';
import { machineOf } from '../../../runtime/threads/machine.ts';
import { foundFile, nowNs } from '../../disk/tree/found-entries.ts';
import { OwnDataCheck } from '../../disk/tree/own-data.ts';
import { digestOf, FilePacker, filesIn, withFiles } from '../../disk/tree/packed-files.ts';
import type { ScanRequest } from '../../disk/tree/scan-folder.ts';
import {
  type FoundFile,
  type LeftOut,
  type PackedFiles,
  reasonOf,
  type ScanChoices,
  type Source,
  SourceError,
  type SourceErrorCode,
} from '../../disk/tree/source.ts';
import { withSpellingsOf } from '../../disk/tree/typed-patterns.ts';
import { secretPattern } from '../../disk/tree/well-known-secrets.ts';
import { type Lease, OWN_THREAD, withLease } from '../threads/thread-pool.ts';

export { type FoundFile, listTooLong, type Source, SourceError } from '../../disk/tree/source.ts';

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
 * @param earlier an earlier scan. The files that have not changed since then take no more memory
 * @throws {SourceError}
 */
export async function findSource(path: string, options: ScanOptions = {}, earlier?: PackedFiles): Promise<Source> {
  const { followLinks, ticks, own, signal, scope = Scope.root() } = options;
  const whole = resolve(path);
  const beganNs = nowNs(machineOf(scope).clock);
  const { stats, isLink } = await lookAt(path);
  const exclude = options.exclude?.length ? await withSpellingsOf(whole, options.exclude) : undefined;
  const choices = { exclude, followLinks, ...(ticks?.length && { ticks }), own };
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
  if (new OwnDataCheck(own).covers(await realpath(whole).catch(() => whole))) {
    const message = `${path} is not shared or sent, because it holds a key, a token or data of Swarmkeeper; copy it in another way, such as with scp`;
    throw new SourceError('OWN_DATA', message);
  }
  const asSecret = secretPattern(top.name) === undefined ? undefined : [top.name];
  if (stats.isFile()) {
    const files = new FilePacker().add(foundFile([], stats, beganNs)).finish();
    return { ...top, files, folders: [], links: [], leftOut: [], secrets: asSecret ?? [], ignoreFiles: [] };
  }
  options.onScan?.(whole);
  const {
    hasFollowed,
    hasHardLinks: _,
    ...scanned
  } = await scan(scope, { ...choices, path, beganNs }, signal, earlier);
  const mayBeEmpty = options.mayExcludeAll && scanned.leftOut.some(({ reason }) => reason === 'excluded');
  if (scanned.files.count === 0 && !mayBeEmpty) throw noFiles(path, scanned.leftOut);
  return { ...top, ...scanned, secrets: asSecret ?? scanned.secrets, ...(hasFollowed && { follows: 'all' }) };
}

/**
 * Brings the scan of a folder up to date, and looks only at these paths and the folders that lead to them.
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
    part.links.length + part.leftOut.length + part.secrets.length > 0 || part.hasFollowed || part.hasHardLinks;
  if (hasOthers || ways.symmetricDifference(new Set(part.folders.map(textOf))).size > 0) return undefined;
  for (const folder of part.folders) folders.set(textOf(folder), folder);
  const changes = new Map<string, FoundFile | undefined>(paths.values().map((path) => [path, undefined]));
  for (const file of filesIn(part.files)) changes.set(textOf(file), file);
  return { ...source, folders: [...folders.values()], files: withFiles(source.files, changes) };
}

/**
 * Returns whether a source still has the files that were found. If no folder has changed, it looks only at the empty
 * files: the store compares the states of the others before it shares them.
 * @throws {SourceError}
 */
export async function isStillAsFound(
  source: Source,
  { signal, scope = Scope.root() }: ScanOptions = {},
): Promise<boolean> {
  const { folders, files, choices } = source;
  const whole = join(source.folder, source.name);
  const compare = (thread: Lease<'torrents'>) => thread.call('haveSameEntries', whole, folders, files.empty);
  if (folders.length > 0 && (await onThread(scope, compare))) return true;
  const now = (await findSource(whole, { ...choices, signal, scope }, files)).files;
  const before = filesIn(files);
  return now.count === files.count && filesIn(now).every((file) => isLaidOutAlike(file, before.next().value!));
}

/**
 * Compares the properties that are in the torrent. Other changes, such as of its time, need not affect the bytes of a
 * file.
 */
function isLaidOutAlike(one: FoundFile, other: FoundFile): boolean {
  const isSamePath = one.path.length === other.path.length && one.path.every((name, at) => name === other.path[at]);
  return isSamePath && one.length === other.length && one.executable === other.executable;
}

async function lookAt(path: string) {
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

async function scan(scope: Scope, request: ScanRequest, signal: AbortSignal | undefined, earlier?: PackedFiles) {
  const known = new Map(earlier?.batches.map((batch) => [digestOf(batch), batch]));
  const cancelled = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const cancel = () => Atomics.store(cancelled, 0, 1);
  if (signal?.aborted) cancel();
  for (const each of [signal, scope.signal]) each?.addEventListener('abort', cancel);
  try {
    const scanned = await onThread(scope, (thread) => thread.call('scan', request, cancelled, new Set(known.keys())));
    const batches = scanned.files.batches.map((batch) => known.get(batch) ?? batch);
    return { ...scanned, files: { ...scanned.files, batches } };
  } finally {
    for (const each of [signal, scope.signal]) each?.removeEventListener('abort', cancel);
  }
}

function onThread<Result>(scope: Scope, call: (thread: Lease<'torrents'>) => Promise<Result>): Promise<Result> {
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
    [has('own-data'), 'is a key, a token or data of Swarmkeeper'],
    [has('invalid-name'), 'has a name that a torrent cannot contain; rename it'],
  ];
  const cause = causes.find(([name]) => name !== undefined)?.join(' ');
  return new SourceError(
    'EMPTY',
    `${path} cannot be shared: it contains no regular files${cause ? ` to share. ${cause}` : ', and a torrent needs one; add a file, even an empty one'}`,
  );
}
