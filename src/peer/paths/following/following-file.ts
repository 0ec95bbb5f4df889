import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { replaceFile } from '../../../runtime/replace-file.ts';

const FILE = 'following.json';
const FORMAT = 1;

const hex = (digits: number) => z.string().regex(new RegExp(`^[0-9a-f]{${digits}}$`));
const VersionSchema = z.object({
  key: hex(64),
  number: z.int().positive(),
  epochMs: z.int().nonnegative(),
  sha1: hex(40),
  manifest: hex(64),
  isPrivate: z.boolean(),
  signature: hex(128),
});
const common = {
  /** Stays the same from version to version. */
  id: z.string(),
  /** The content that is shared from the path, or that was downloaded to it. */
  sha1: hex(40),
  /** The last one that was published, or that was whole in the folder. */
  version: VersionSchema.optional(),
  isPaused: z.boolean(),
};

const WatchSchema = z.object({
  ...common,
  role: z.literal('watch'),
  path: z.string(),
  exclude: z.array(z.string()).readonly().optional(),
  followLinks: z.boolean().optional(),
  trackers: z.array(z.string()).readonly().optional(),
  /** See `LastPublished`. */
  mounts: z.array(z.string()),
  isDirect: z.boolean(),
});
export type SavedWatch = z.infer<typeof WatchSchema>;

const FollowSchema = z.object({
  ...common,
  role: z.literal('follow'),
  folder: z.string(),
  /** Missing until the metadata of the first download is known. */
  savedAs: z.string().optional(),
  /** The highest version that was heard of. Its key is the pinned one. */
  newest: VersionSchema.optional(),
  /** The addresses that the user named. */
  peers: z.array(z.object({ host: z.string(), port: z.int() })).readonly(),
  kept: z.array(z.object({ path: z.string(), keptAs: z.string(), why: z.enum(['edited', 'added']) })),
  /** The patterns that choose its files in every version. */
  files: z.array(z.string()).readonly().optional(),
  isAtomic: z.boolean().optional(),
});
export type SavedFollow = z.infer<typeof FollowSchema>;

export type SavedFollowing = SavedWatch | SavedFollow;

const FileSchema = z.object({
  format: z.literal(FORMAT),
  paths: z.array(z.discriminatedUnion('role', [WatchSchema, FollowSchema])),
});

export class FollowingFileError extends Error {
  override readonly name = 'FollowingFileError';
  readonly code = 'CORRUPT_FILE';
}

/** The watched and followed paths of a peer, as JSON in its folder. Releases before 0.3.0 do not touch this file. */
export class FollowingFile {
  readonly #path: string;
  /** Settles after the last write. */
  #writing: Promise<void> = Promise.resolve();
  #wanted = textOf([]);
  #written = this.#wanted;

  constructor(dataFolder: string) {
    this.#path = join(dataFolder, FILE);
  }

  /** @throws CORRUPT_FILE; the system's error */
  async load(): Promise<SavedFollowing[]> {
    this.#written = await readFile(this.#path, 'utf8').catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return this.#written;
      throw error;
    });
    return parseFollowing(this.#written, this.#path);
  }

  /** Durable when it resolves. Of several calls that wait for a write, only the last one is written. */
  save(paths: readonly SavedFollowing[]): Promise<void> {
    this.#wanted = textOf(paths);
    const written = this.#writing.then(async () => {
      const text = this.#wanted;
      if (text !== this.#written) await replaceFile(this.#path, text);
      this.#written = text;
    });
    this.#writing = written.catch(() => {});
    return written;
  }
}

/** @param called the file's name in the error @throws CORRUPT_FILE */
export function parseFollowing(text: string, called: string): SavedFollowing[] {
  try {
    return FileSchema.parse(JSON.parse(text)).paths;
  } catch (cause) {
    const message = `${called} is damaged, or a newer release wrote it; use that release, or move the file away to stop watching and following`;
    throw new FollowingFileError(message, { cause });
  }
}

function textOf(paths: readonly SavedFollowing[]): string {
  return JSON.stringify({ format: FORMAT, paths });
}
