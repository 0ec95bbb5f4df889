import type { TorrentInfo } from '../../../bittorrent/metainfo.ts';
import { Bitfield } from '../../base/bitfield.ts';
import type { Manifest, ManifestFolder, ManifestLink } from '../../base/manifest/manifest.ts';
import { parseManifest } from '../../base/manifest/parse-manifest.ts';
import type { RenamedPaths } from '../../disk/disk-names.ts';
import { wantedTree } from '../../disk/tree/wanted-tree.ts';
import type { Place } from '../../disk/work-folders/place.ts';
import { knownInfo } from '../known-info.ts';
import { PartNames } from '../part-names.ts';
import { filePathsOf } from './file-paths.ts';
import type { VersionRecord } from './records.ts';

/** A version of a content with the paths that its files have in one place. */
export class LocalVersion {
  readonly sha1: string;
  readonly savedAs: string;
  readonly metainfo: Uint8Array;
  readonly renamed: RenamedPaths;
  readonly info: TorrentInfo;
  /** By file index, as in a `Change`; '' for what is not stored on the disk. */
  readonly paths: readonly string[];
  /** Indexes of the files that the user does not want. */
  unwanted: Bitfield;
  readonly #indexes: ReadonlyMap<string, number>;
  readonly #parts: PartNames;
  #manifestBytes: Uint8Array | undefined;
  #manifest: Manifest | undefined;

  /** @param info its torrent with these paths, if that is parsed already */
  constructor({ savedAs }: Place, record: VersionRecord, info?: TorrentInfo) {
    const { sha1, metainfo, renamed, unwanted } = record;
    this.sha1 = sha1;
    this.savedAs = savedAs;
    this.metainfo = metainfo;
    this.renamed = renamed;
    this.info = info ?? knownInfo({ sha1, metainfo, savedAs, renamed });
    const { files } = this.info;
    ({ paths: this.paths, indexes: this.#indexes } = filePathsOf(files));
    this.unwanted = unwanted ? Bitfield.fromWire(unwanted, files.length) : new Bitfield(files.length);
    this.#parts = new PartNames(files, sha1);
    this.#manifestBytes = record.manifest;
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
  }

  /** Indexes of the files that are stored on the disk. */
  get indexes(): MapIterator<number> {
    return this.#indexes.values();
  }

  indexOf(path: string): number | undefined {
    return this.#indexes.get(path);
  }

  /** The wanted folders and links of its manifest, by their paths as in a `Change`. */
  get tree(): { readonly folders: Map<string, ManifestFolder>; readonly links: Map<string, ManifestLink> } {
    const { folders = [], links = [] } = this.manifest ? wantedTree(this.manifest, this.info.files, this.unwanted) : {};
    const byPath = <Entry extends ManifestFolder | ManifestLink>(entries: readonly Entry[]) =>
      new Map(entries.map((entry) => [[this.savedAs, ...entry.path].join('/'), entry]));
    return { folders: byPath(folders), links: byPath(links) };
  }

  /** Returns the path of a file while it is unfinished. */
  partPath(index: number): string {
    return this.#parts.partPath(index).join('/');
  }
}
