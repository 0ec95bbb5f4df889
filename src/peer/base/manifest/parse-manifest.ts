import { TOP } from '../../../bittorrent/files/file-columns.ts';
import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import { INFO_HASH_BYTES } from '../../../bittorrent/info-hash.ts';
import {
  isStorable,
  MAX_PATH_BYTES,
  MAX_PATH_NAMES,
  POSIX_PATHS,
  utf8Bytes,
} from '../../../bittorrent/torrent-paths.ts';
import { atOnce, endsStep, type Steps } from '../../../runtime/steps.ts';
import { type FileFields, ManifestFileReader } from './file-entries.ts';
import { type FolderTree, staysInside } from './link-target.ts';
import {
  chunkSizes,
  MANIFEST_MAGIC,
  MANIFEST_VERSION,
  MAX_CHUNK_SCALE,
  MAX_TREE_BYTES,
  MAX_TREE_ENTRIES,
  type Manifest,
  ManifestError,
  type ManifestFolder,
  type ManifestInfo,
  type ManifestLink,
  manifestLimits,
} from './manifest.ts';
import { disagrees, FieldReader, malformed, show } from './manifest-bytes.ts';

/** A length and a hash. */
const LEAST_CHUNK_BYTES = 9;
const FILES_PER_STEP = 2_048;

/**
 * Parses a manifest, which may come from a stranger. Only canonical bytes are accepted.
 * @param bytes must not change after the call
 * @param info its torrent, with or without the names that the files have on this disk
 * @throws {ManifestError}
 */
export function parseManifest(bytes: Uint8Array, info: ManifestInfo): Manifest {
  return atOnce(readManifest(bytes, info));
}

/** `parseManifest` in steps. At the limits it takes a second. */
export function* readManifest(bytes: Uint8Array, info: ManifestInfo): Steps<Manifest> {
  const { fields, chunkScale, chunkCount } = readHead(bytes, info);
  const { root, ...tree } = yield* readTree(fields, info);
  if (info.isFolder) yield* checkFolders(info.files.original, root);
  const files = yield* readFiles(fields, info, chunkCount, chunkSizes(chunkScale).max);
  if (fields.left > 0) throw malformed('bytes follow its end');
  return { bytes, info, chunkScale, ...tree, ...files };
}

/** Reads only the folders and links of a manifest that was parsed before, and nothing for each file. @throws {ManifestError} */
export function readFoldersAndLinks(bytes: Uint8Array, info: ManifestInfo): Steps<Pick<Manifest, 'folders' | 'links'>> {
  return readTree(readHead(bytes, info).fields, info);
}

/** Reads only the chunks of a manifest that was parsed before, which needs no memory for its tree. @throws {ManifestError} */
export function* readChunks(bytes: Uint8Array, info: ManifestInfo): Steps<Pick<Manifest, 'chunks' | 'chunkScale'>> {
  const { fields, chunkScale, chunkCount } = readHead(bytes, info);
  for (let count = fields.count(), i = 0; i < count; i++) {
    const isLink = fields.count() % 2 === 1;
    fields.bytes(fields.count());
    fields.time();
    if (isLink) fields.bytes(fields.count());
    else fields.uint16();
    if (endsStep(i)) yield;
  }
  const { chunks } = yield* readFiles(fields, info, chunkCount, chunkSizes(chunkScale).max);
  return { chunks, chunkScale };
}

function readHead(bytes: Uint8Array, info: ManifestInfo) {
  const limits = manifestLimits(info);
  if (bytes.length > limits.bytes) throw tooLarge(`${limits.bytes} bytes`);
  const fields = new FieldReader(bytes);
  if (fields.uint32() !== MANIFEST_MAGIC) throw malformed('it does not begin like a manifest');
  const version = fields.count();
  if (version !== MANIFEST_VERSION) {
    throw new ManifestError(
      'UNSUPPORTED_VERSION',
      `the manifest has version ${version}, and this program reads version ${MANIFEST_VERSION}; update Swarmkeeper`,
    );
  }
  if (Buffer.compare(fields.bytes(INFO_HASH_BYTES), info.infoHash) !== 0) throw disagrees('it names another sha1');
  const chunkScale = fields.count();
  if (chunkScale > MAX_CHUNK_SCALE) throw malformed('its chunks are too long');
  const chunkCount = fields.count();
  if (chunkCount > limits.chunks) throw tooLarge(`${limits.chunks} chunks`);
  if (chunkCount * LEAST_CHUNK_BYTES > fields.left) throw malformed('it ends too early');
  return { fields, chunkScale, chunkCount };
}

interface ParsedTree extends Pick<Manifest, 'folders' | 'links'> {
  readonly root: FolderTree;
}

function* readTree(fields: FieldReader, info: ManifestInfo): Steps<ParsedTree> {
  const count = fields.count();
  if (count > MAX_TREE_ENTRIES) throw tooLarge(`${MAX_TREE_ENTRIES} folders and links`);
  if (count > 0 !== info.isFolder) throw disagrees('only one of them is for a folder');
  const folders: ManifestFolder[] = [];
  const links: ManifestLink[] = [];
  const root: FolderTree = new Map();
  if (count === 0) return { folders, links, root };

  if (fields.count() !== 0 || fields.text() !== '') throw malformed('it does not begin with the folder itself');
  folders.push({ path: [], mtimeUs: fields.time(), mode: fields.mode() });
  /** The folders that the next entry may be in, by depth. */
  const open = [{ path: folders[0].path, pathBytes: -1, entries: root, lastName: '' }];
  let treeBytes = 0;
  for (let i = 1; i < count; i++) {
    const head = fields.count();
    const depth = Math.floor(head / 2);
    const parent = open[depth - 1];
    if (!parent) throw malformed('an entry is in no folder');
    open.length = depth;
    const name = fields.text();
    const path = parent.path.concat(name);
    const pathBytes = parent.pathBytes + 1 + utf8Bytes(name);
    if (!isStorable(name, POSIX_PATHS)) throw badPath(path, 'has an invalid name');
    if (depth > MAX_PATH_NAMES || pathBytes > MAX_PATH_BYTES) throw badPath(path, 'is too long');
    if (name <= parent.lastName) throw badPath(path, 'is listed twice, or out of order');
    parent.lastName = name;
    const mtimeUs = fields.time();
    const target = head % 2 === 1 ? fields.text() : undefined;
    treeBytes += pathBytes + utf8Bytes(target ?? '');
    if (treeBytes > MAX_TREE_BYTES) throw tooLarge(`${MAX_TREE_BYTES} bytes in the paths of its folders and links`);
    if (target !== undefined) {
      links.push({ path, mtimeUs, target });
      parent.entries.set(name, null);
    } else {
      const entries: FolderTree = new Map();
      folders.push({ path, mtimeUs, mode: fields.mode() });
      parent.entries.set(name, entries);
      open.push({ path, pathBytes, entries, lastName: '' });
    }
    if (endsStep(i)) yield;
  }
  for (const { path, target } of links) {
    if (!staysInside(path, target, root)) throw badPath(path, 'is a link that may lead outside the folder');
    yield;
  }
  return { folders, links, root };
}

/** Checks that the tree has the folders of all files, and nothing else with their paths. */
function* checkFolders(files: FileTable, root: FolderTree): Steps {
  /** By the number of each folder in the table. */
  const trees: (FolderTree | null | undefined)[] = [root];
  for (let folder = TOP + 1; folder < files.folderCount; folder++) {
    trees.push(trees[files.folderAbove(folder)]?.get(files.folderName(folder)));
    if (endsStep(folder)) yield;
  }
  for (let first = 0; first < files.length; first += FILES_PER_STEP) {
    checkFiles(files, first, trees);
    yield;
  }
}

function checkFiles(files: FileTable, first: number, trees: readonly (FolderTree | null | undefined)[]): void {
  const end = Math.min(files.length, first + FILES_PER_STEP);
  for (let index = first; index < end; index++) {
    if (!files.isStored(index)) continue;
    const entries = trees[files.folderOf(index)];
    if (!entries) throw disagrees(`it lacks the folder of ${show(files.pathOf(index))}`);
    if (entries.size > 0 && entries.has(files.nameOf(index)))
      throw disagrees(`${show(files.pathOf(index))} is a file there`);
  }
}

function* readFiles(
  fields: FieldReader,
  info: ManifestInfo,
  chunkCount: number,
  maxChunkBytes: number,
): Steps<FileFields> {
  const reader = new ManifestFileReader(fields, info.files, chunkCount, maxChunkBytes);
  while (reader.readSome()) yield;
  return reader.columns;
}

function tooLarge(limit: string): ManifestError {
  return new ManifestError('TOO_LARGE', `the manifest has more than ${limit}`);
}

function badPath(path: readonly string[], what: string): ManifestError {
  return new ManifestError('BAD_PATH', `the manifest is refused: ${show(path)} ${what}`);
}
