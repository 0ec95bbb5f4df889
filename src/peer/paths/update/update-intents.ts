import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { PRIVATE_FOLDER } from '../../../runtime/private-files.ts';
import { replaceFile } from '../../../runtime/replace-file.ts';
import { syncFolderAsync } from '../../../runtime/sync-to-disk.ts';

const FOLDER = 'updates';
const INTENT_FORMAT = 1;

/** An update that has begun. Bytes are in base64. */
export interface Intent {
  readonly folder: string;
  /** Undefined until the torrent has told it. */
  readonly savedAs?: string | undefined;
  /** What to download. Without it, the update is not resumed, but a switch that has begun is finished. */
  readonly magnet?: string | undefined;
  readonly metainfo?: string | undefined;
  /** As `encodeVersion` returns it. */
  readonly version?: string | undefined;
  /** The key that the user has named. */
  readonly publisher?: string | undefined;
  readonly isAtomic?: boolean | undefined;
  /** The mount point around the folder, which `peer.db` does not know before the first version of `--atomic`. */
  readonly mounts?: readonly string[] | undefined;
}

/** The updates that are under way, one file for each in the data folder. They tell the next run where to look for a journal. */
export class UpdateIntents {
  readonly #folder: string;

  constructor(dataFolder: string) {
    this.#folder = join(dataFolder, FOLDER);
  }

  /** A file that is damaged, or of a later release, is left alone: the next update of its place finds the journal too. */
  async all(): Promise<Intent[]> {
    const names = (await readdir(this.#folder).catch(() => [])).filter((name) => name.endsWith('.json'));
    if (names.length === 0) return [];
    const { INTENT } = await import('../../disk/switch/journal-schemas.ts');
    const read = async (name: string) => INTENT.parse(JSON.parse(await readFile(join(this.#folder, name), 'utf8')));
    const results = await Promise.allSettled(names.map(read));
    return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  }

  /** It is durable when the promise resolves. */
  async save(intent: Intent): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: PRIVATE_FOLDER });
    await replaceFile(this.#pathOf(intent), JSON.stringify({ format: INTENT_FORMAT, ...intent }));
    await syncFolderAsync(this.#folder);
  }

  async delete(intent: Intent): Promise<void> {
    await rm(this.#pathOf(intent), { force: true });
  }

  #pathOf({ folder, savedAs, magnet }: Intent): string {
    const name = createHash('sha1')
      .update(`${folder}\0${savedAs ?? magnet}`)
      .digest('hex');
    return join(this.#folder, `${name}.json`);
  }
}
