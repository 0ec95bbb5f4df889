import { z } from 'zod';

// The shapes of the types in journal.ts. Only a run that finds such a file loads them.

const isName = (name: string) => name !== '' && name !== '.' && name !== '..' && !/[/\0]/.test(name);
const name = z.string().refine(isName);
const path = z.string().refine((text) => text.split('/').every(isName));
const index = z.int().nonnegative();
const bytes = z.string();
const displaced = z.object({ path, mark: z.string().optional(), why: z.enum(['edited', 'added']) });
const touched = z.object({ path, mode: z.int().min(0).max(0o7777).optional(), mtimeUs: z.number().optional() });
const sha1 = z.string().regex(/^[0-9a-f]{40}$/);

const STORED_VERSION = z.object({
  sha1,
  metainfo: bytes,
  manifest: bytes.optional(),
  version: bytes.optional(),
  renamed: z.array(z.tuple([index, z.array(name)])),
  unwanted: bytes,
  isOwnFolder: z.boolean(),
  isLent: z.boolean().optional(),
  isCopied: z.boolean().optional(),
});

export const PREVIOUS_VERSION = STORED_VERSION.extend({
  retired: z.array(z.tuple([path, z.string()])),
  moved: z.array(z.tuple([path, path])).optional(),
  at: path.optional(),
  lacking: z.array(path),
});

export const JOURNAL = z.object({
  from: sha1,
  next: STORED_VERSION.extend({
    marks: z.array(z.string().nullable()),
    foreign: z.array(index),
    added: z.array(index).optional(),
    partial: z.array(index),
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
  isRepair: z.boolean(),
  keptIn: path.optional(),
  shown: z.int().positive().optional(),
  standIn: z.object({ root: path, inode: z.string(), known: z.array(z.tuple([z.string(), z.string()])) }).optional(),
});
