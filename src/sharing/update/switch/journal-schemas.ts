import { z } from 'zod';

// What the files of journal.ts hold. Only a run that finds such a file loads them.

const isName = (name: string) => name !== '' && name !== '.' && name !== '..' && !/[/\0]/.test(name);
const name = z.string().refine(isName);
const path = z.string().refine((text) => text.split('/').every(isName));
const index = z.int().nonnegative();
const bytes = z.string();
const displaced = z.object({ path, mark: z.string().optional(), why: z.enum(['edited', 'added']) });
const touched = z.object({ path, mode: z.int().min(0).max(0o7777).optional(), mtimeUs: z.number().optional() });
const sha1 = z.string().regex(/^[0-9a-f]{40}$/);
/** See `Bases`. */
const patched = z.union([bytes, z.object({ base: z.string().regex(/^[0-9a-f]{64}$/), patch: bytes })]);
const mark = z.string().nullable();

/** What `peer.db` needs to know of a version. Bytes are in base64. */
export const STORED_VERSION = z.object({
  sha1,
  metainfo: patched,
  manifest: patched.optional(),
  /** The publisher's signed version, as `encodeVersion` returns it. */
  version: bytes.optional(),
  renamed: z.array(z.tuple([index, z.array(name)])),
  unwanted: bytes,
  /** These three give its `FolderOwner`. */
  isOwnFolder: z.boolean(),
  isLent: z.boolean().optional(),
  isCopied: z.boolean().optional(),
});

/** The version that the last update replaced. */
export const PREVIOUS_VERSION = STORED_VERSION.extend({
  /** The files and links that were taken out, with their marks. */
  retired: z.array(z.tuple([path, z.string()])),
  /** The files that were renamed, each with the path that it has in the live folder now. */
  moved: z.array(z.tuple([path, path])).optional(),
  /** The path of the folder that has the retired ones, unless the work folders do. It stands for the content's own. */
  at: path.optional(),
  /** The paths of files that the user had edited or deleted, and that the update replaced. */
  lacking: z.array(path),
});

export const JOURNAL = z.object({
  /** The sha1 of the version that is replaced. */
  from: sha1,
  next: STORED_VERSION.extend({
    /** The files that both versions have under the same path. Those that are not in `looked` keep their rows. */
    runs: z.array(z.object({ from: index, to: index, count: index })),
    /** The indexes of the files in the delta, with their marks when they were verified; null if one is not there. */
    looked: z.array(z.tuple([index, mark])),
    /** The files that have the right bytes, but that this peer did not write. */
    foreign: z.array(index),
    /** Those of `foreign` that the user had added. */
    added: z.array(index).optional(),
    /** The unwanted files of which only a part is there, under a temporary name. */
    partial: z.array(index),
    /** The pieces that are in these files, as a bit field. */
    have: bytes,
  }),
  change: z.object({
    leaving: z.array(displaced.extend({ becomes: name.optional() })),
    goneFolders: z.array(path),
    newFolders: z.array(path),
    arriving: z.array(displaced.extend({ staged: name })),
    files: z.array(touched.extend({ mark: z.string() })),
    folders: z.array(touched),
  }),
  /** True if the version stays the same, and is only repaired. The previous version then stays too. */
  isRepair: z.boolean(),
  /** The path of a visible folder for the retired files. */
  keptIn: path.optional(),
  /** With `--atomic`: the number of the version folder that the link must lead to. `change` is empty then. */
  shown: z.int().positive().optional(),
  standIn: z.object({ root: path, inode: z.string(), known: z.array(z.tuple([z.string(), z.string()])) }).optional(),
});
