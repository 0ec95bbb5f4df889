import type { ContentLayout } from '../../../bittorrent/content-layout.ts';
import { currentUmask } from '../../../runtime/files/umask.ts';
import { type Manifest, MODE_BITS, ZEROS } from '../../base/manifest/manifest.ts';
import type { ByteRange, FileAttributes, NewFile } from '../../disk/file-layer.ts';

/** Space is reserved for shorter runs of zeros, and freed when they arrive. */
const UNRESERVED_FROM_BYTES = 64 * 1024;
/** Without this right, the peer could neither verify a file nor pass it on. */
const OWNER_READS = 0o400;
const OWNER_WRITES = 0o200;
const OWNER_DOES_ALL = 0o700;

/** Returns the mode of a complete copy: it is no more open than its source, or than the umask allows. */
export function modeOfCopy(sourceMode: number, umask: number): number {
  return (sourceMode & MODE_BITS & ~umask) | OWNER_READS;
}

/** What a manifest says about the regular files of a content, for this user. Methods take a file's index in the torrent. */
export class SourceAttributes {
  readonly #layout: ContentLayout;
  readonly #manifest: Manifest;
  readonly #former: Manifest | undefined;
  readonly #umask: number;
  /** By path inside the content's folder. */
  readonly #folderModes: ReadonlyMap<string, number>;

  /** @param former the manifest whose modes and times the complete files got before, if it is known */
  constructor(layout: ContentLayout, manifest: Manifest, former?: Manifest, umask = currentUmask()) {
    this.#layout = layout;
    this.#manifest = manifest;
    this.#former = former;
    this.#umask = umask;
    this.#folderModes = new Map(manifest.folders.map(({ path, mode }) => [path.join('/'), mode]));
  }

  /** Returns false if the former manifest gave a file the same mode and time. */
  isNew(index: number): boolean {
    const [{ modes, mtimesUs }, former] = [this.#manifest, this.#former];
    return former?.modes[index] !== modes[index] || former.mtimesUs[index] !== mtimesUs[index];
  }

  complete(index: number): FileAttributes {
    const { modes, mtimesUs } = this.#manifest;
    const staysClosed = !this.#former || this.#former.modes[index] === modes[index];
    return { mode: modeOfCopy(modes[index], this.#umask), mtimeUs: mtimesUs[index], staysClosed };
  }

  /** Others have no more rights than they will have, and the owner may write. */
  unfinished(index: number): FileAttributes {
    const { mode, staysClosed } = this.complete(index);
    return { mode: mode | OWNER_WRITES, staysClosed };
  }

  isReadOnly(index: number): boolean {
    return (this.complete(index).mode & OWNER_WRITES) === 0;
  }

  /** Returns how to create a file that will be written later. */
  newFile(index: number): NewFile {
    return { ...this.unfinished(index), holes: this.#holes(index), folderMode: this.folderModes(index) };
  }

  /** Returns the modes with which the folders of a file are created. */
  folderModes(index: number): (depth: number) => number {
    return (depth) => {
      const path = this.#layout.files.original.pathOf(index).slice(1, depth + 1);
      return (this.#folderModes.get(path.join('/')) ?? MODE_BITS) | OWNER_DOES_ALL;
    };
  }

  /** These only save the reservation. If the manifest lies, the bytes are written there all the same. */
  #holes(index: number): ByteRange[] {
    const { first, offsets, lengths, hashes } = this.#manifest.chunks;
    const holes: ByteRange[] = [];
    for (let chunk = first[index]; chunk < first[index + 1]; chunk++) {
      if (lengths[chunk] < UNRESERVED_FROM_BYTES || hashes[chunk] !== ZEROS) continue;
      const start = offsets[chunk] - this.#layout.files.offsetOf(index);
      holes.push({ start, end: start + lengths[chunk] });
    }
    return holes;
  }
}
