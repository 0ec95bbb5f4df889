import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { Bitfield } from '../../../peer/base/bitfield.ts';
import type { Manifest } from '../../../peer/base/manifest/manifest.ts';
import { manifestHash } from '../../../peer/base/manifest/manifest-hash.ts';
import { parseManifest } from '../../../peer/base/manifest/parse-manifest.ts';
import type { RenamedPaths } from '../../../peer/disk/disk-names.ts';
import type { Place } from '../../../peer/disk/place.ts';
import { refusedLinks, type TorrentTree, torrentTree } from '../../../peer/disk/tree/torrent-tree.ts';
import type { NotCopied, Tree, TreeFolder, TreeLink } from '../../../peer/disk/tree/tree.ts';
import { wantedTree } from '../../../peer/disk/tree/wanted-tree.ts';
import { storedInfo } from '../../../peer/store/base/content-info.ts';
import { PartNames } from '../../../peer/store/base/part-names.ts';
import type { VersionRecord } from '../../../peer/store/database/version-records.ts';
import { atOnce } from '../../../runtime/steps.ts';

/** A version of a content with the paths that its files have in one place. */
export class LocalVersion {
  readonly sha1: string;
  readonly savedAs: string;
  readonly metainfo: Uint8Array;
  readonly renamed: RenamedPaths;
  readonly info: ContentInfo;
  /** Indexes of the files that the user does not want. */
  unwanted: Bitfield;

  readonly #parts: PartNames;
  #manifestBytes: Uint8Array | undefined;
  #manifest: Manifest | undefined;
  #manifestHash: string | undefined;
  #torrentTree: TorrentTree | undefined;

  /** @param info its torrent with these paths, if that is parsed already */
  constructor({ savedAs }: Place, record: VersionRecord, info?: ContentInfo) {
    const { sha1, metainfo, renamed, unwanted } = record;
    this.sha1 = sha1;
    this.savedAs = savedAs;
    this.metainfo = metainfo;
    this.renamed = renamed;
    this.info = info ?? storedInfo({ sha1, metainfo, savedAs, renamed });
    const { files } = this.info;

    this.unwanted = unwanted ? Bitfield.fromWire(unwanted, files.length) : new Bitfield(files.length);
    this.#parts = new PartNames(files, sha1);
    this.#manifestBytes = record.manifest;
    this.#manifestHash = record.manifestHash;
  }

  get manifestHash(): string | undefined {
    this.#manifestHash ??= this.#manifestBytes && manifestHash(this.#manifestBytes);
    return this.#manifestHash;
  }

  get manifestBytes(): Uint8Array | undefined {
    return this.#manifestBytes;
  }

  get manifest(): Manifest | undefined {
    this.#manifest ??= this.#manifestBytes && parseManifest(this.#manifestBytes, this.info);
    return this.#manifest;
  }

  /** @throws {ManifestError}; the former one then stays */
  setManifest(bytes: Uint8Array): void {
    this.#manifest = parseManifest(bytes, this.info);
    this.#manifestBytes = bytes;
    this.#manifestHash = manifestHash(bytes);
  }

  /** Indexes of all files that are stored on the disk. Most work needs only those of the `Delta`. */
  get indexes(): IteratorObject<number> {
    return this.info.files.stored();
  }

  /** Returns the path of a stored file, as in a `Change`. */
  pathOf(index: number): string {
    return this.info.files.textOf(index);
  }

  indexOf(path: string): number | undefined {
    return this.info.files.indexOf(path);
  }

  /** All folders and links: those that its torrent lists, or else those of its manifest. */
  get wholeTree(): Tree | undefined {
    return this.#treeOfTorrent() ?? this.manifest;
  }

  /** The wanted links of its torrent that `wholeTree` lacks. */
  get refusedLinks(): NotCopied[] {
    const tree = this.#treeOfTorrent();
    return tree ? refusedLinks(tree, this.info.files, this.unwanted) : [];
  }

  /** The wanted folders and links of `wholeTree`, by their paths as in a `Change`. */
  get tree(): { readonly folders: Map<string, TreeFolder>; readonly links: Map<string, TreeLink> } {
    const unwanted = this.unwanted.count > 0 ? this.unwanted : undefined;
    const { wholeTree } = this;
    const { folders = [], links = [] } = wholeTree ? wantedTree(wholeTree, this.info.files, unwanted) : {};
    const byPath = <Entry extends TreeFolder | TreeLink>(entries: readonly Entry[]) =>
      new Map(entries.map((entry) => [[this.savedAs, ...entry.path].join('/'), entry]));
    return { folders: byPath(folders), links: byPath(links) };
  }

  /** Returns the path of a file while it is unfinished. */
  partPath(index: number): string {
    return this.#parts.partPath(index).join('/');
  }

  #treeOfTorrent(): TorrentTree | undefined {
    if (this.info.linkTargets) this.#torrentTree ??= atOnce(torrentTree(this.info));
    return this.#torrentTree;
  }
}
