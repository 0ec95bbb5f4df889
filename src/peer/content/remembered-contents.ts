import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { replaceFile } from '../../runtime/replace-file.ts';

const FILE = 'contents.json';
const sha1 = z.string().regex(/^[0-9a-f]{40}$/);
const offered = z.object({ name: z.string(), isCut: z.boolean(), size: z.number() });

const SCHEMA = z.object({
  /** Contents that the user paused. */
  paused: z.array(sha1),
  /** Contents without a torrent file so far. */
  magnets: z.array(
    z.object({ magnet: z.string(), folder: z.string(), saveAs: z.string().optional(), offered: offered.optional() }),
  ),
  /** By sha1, the keys that the user has named for unfinished downloads. */
  publishers: z.record(sha1, z.string().regex(/^[0-9a-f]{64}$/)).optional(),
});
export type Remembered = z.infer<typeof SCHEMA>;

/** A JSON file in the data folder with the state of contents that is not in the database. */
export class RememberedContents {
  readonly #path: string;
  /** Settles after the last write. Writes run one after another. */
  #writing: Promise<void> = Promise.resolve();
  #saved = '';
  #publishers: Remembered['publishers'];

  constructor(dataFolder: string) {
    this.#path = join(dataFolder, FILE);
  }

  /** Reads the file; returns no contents if it does not exist. @throws an error with its path if it is unreadable or invalid */
  async load(): Promise<Remembered> {
    const text = await readFile(this.#path, 'utf8').catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return JSON.stringify({ paused: [], magnets: [] });
      throw error;
    });
    try {
      const remembered = SCHEMA.parse(JSON.parse(text));
      this.#publishers = remembered.publishers;
      return remembered;
    } catch (cause) {
      const message = `${this.#path} is damaged or belongs to another program; move it away, then start again`;
      throw Object.assign(new Error(message, { cause }), { code: 'CORRUPT_FILE' });
    }
  }

  /** Returns whether the file has a key for this content. */
  hasPublisher(sha1: string): boolean {
    return this.#publishers?.[sha1] !== undefined;
  }

  /** Saves the state atomically. It is durable when the promise resolves. */
  save(remembered: Remembered): Promise<void> {
    const text = JSON.stringify(remembered);
    this.#publishers = remembered.publishers;
    const write = async () => {
      if (text === this.#saved) return;
      await replaceFile(this.#path, text);
      this.#saved = text;
    };
    const written = this.#writing.then(write);
    this.#writing = written.catch(() => {});
    return written;
  }
}
