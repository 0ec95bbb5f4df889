// The schemas of files and folders in a peer's API: those inside a content, and those on the disk that downloads may go to. Like
// peer-schemas.ts, pages can bundle this file.

import { z } from 'zod';
import { bytes, count, flag, MAX_ENTRIES, MAX_TEXT, text } from './peer-schemas.ts';

/** Maximum number of files on a page. */
export const MAX_FILES_PAGE = 1_000;

export const FilesQuerySchema = z.object({
  after: z.coerce.number().int().min(0).default(0).meta({ description: '`next` of the previous page' }),
  limit: z.coerce.number().int().min(1).max(MAX_FILES_PAGE).default(100),
});

export const FilesSchema = z
  .object({
    files: z.array(
      z.object({
        path: z.string().meta({ description: 'Path inside the content, with slashes' }),
        size: bytes,
        bytesDone: bytes.meta({ description: 'Bytes downloaded and verified' }),
        isWanted: z.boolean().meta({ description: 'Whether it is downloaded' }),
      }),
    ),
    total: count,
    next: count.nullable().meta({ description: 'Value of `after` for the next page; null on the last page' }),
  })
  .meta({ id: 'Files' });
export type FilesView = z.infer<typeof FilesSchema>;

export const RemoveQuerySchema = z.object({
  deleteFiles: flag.meta({
    description: 'Also delete the files that `getDeletableFiles` lists. All other files always stay',
  }),
  planId: z.string().max(MAX_TEXT).optional().meta({
    description:
      'The `id` from `getDeletableFiles`. If that list has changed, it fails with CHANGED and nothing is deleted',
  }),
});

export const DeletableQuerySchema = z.object({
  limit: z.coerce.number().int().min(1).default(MAX_FILES_PAGE).meta({ description: 'Maximum length of each list' }),
});

export const DeletableFilesSchema = z
  .object({
    id: z.string().meta({ description: 'The same for as long as the same unchanged files would be deleted' }),
    folder: z.string().nullable().meta({ description: 'The paths are relative to it' }),
    files: z.array(
      z.object({
        path: z.string(),
        size: bytes.meta({ description: 'Bytes that its deletion frees' }),
        kind: z.enum(['file', 'part', 'upload', 'replaced', 'version', 'work']).meta({
          description:
            'A download, an unfinished one, the copy of an upload, a file in `NAME (replaced DATE)`, one of a hidden version, or a work file of updates',
        }),
      }),
    ),
    total: count,
    bytes,
    kept: z
      .array(z.string())
      .meta({ description: 'The files that stay. Empty if `total` is 0: then all of them stay' }),
    keptTotal: count,
  })
  .meta({ id: 'DeletableFiles' });
export type DeletableFilesView = z.infer<typeof DeletableFilesSchema>;

const insidePath = z.string().max(MAX_TEXT);

export const ContentFolderQuerySchema = FilesQuerySchema.extend({
  path: insidePath.optional().meta({
    description: 'A folder inside the content, with slashes; by default the folder that the content consists of',
  }),
});

export const ContentFolderSchema = z
  .object({
    path: z.string(),
    entries: z
      .array(
        z.object({
          path: z.string().meta({ description: 'Path inside the content, with slashes' }),
          name: z.string(),
          kind: z.enum(['file', 'folder']),
          size: bytes,
          bytesDone: bytes.meta({ description: 'Bytes downloaded and verified' }),
          files: count.meta({ description: 'Number of files in it; 1 for a file' }),
          wanted: count.meta({ description: 'Number of these files that are downloaded' }),
          changes: z.object({ edited: count, missing: count, sizeNow: bytes }).optional().meta({
            description:
              'Only if the user has edited, moved or deleted complete files: how many, and the size on the disk',
          }),
        }),
      )
      .meta({ description: 'Folders first, with everything in them added up, then files' }),
    kept: z
      .array(z.object({ path: z.string(), was: z.string(), size: bytes.nullable() }))
      .optional()
      .meta({
        description:
          'Files of the user that updates have renamed, in any folder. `getFileData` takes `path`. Folders and links have no size',
      }),
    added: z
      .object({
        files: z.array(z.object({ path: z.string(), size: bytes })),
        isComplete: z.boolean().meta({ description: 'False if the folder is too large to find them all' }),
      })
      .optional()
      .meta({
        description: 'Files that the user has added to a received folder, at any depth. `getFileData` takes `path`',
      }),
    total: count,
    next: count.nullable().meta({ description: 'Value of `after` for the next page; null on the last page' }),
  })
  .meta({ id: 'ContentFolder' });
export type ContentFolderView = z.infer<typeof ContentFolderSchema>;

/** Maximum number of files and folders in one change of the choice. */
const MAX_CHOSEN = 1_000;
export const ChooseFilesSchema = z.strictObject({
  paths: z
    .array(insidePath)
    .min(1)
    .max(MAX_CHOSEN)
    .meta({ description: 'Paths of files, or of folders with everything in them; an empty path means all files' }),
  isWanted: z.boolean().meta({ description: 'Whether to download them. Files that are already there stay' }),
});

// ---- Download folders ----

export const DownloadFolderQuerySchema = z.object({
  path: text.meta({ description: 'A download folder or one inside it, as an absolute path; it need not exist yet' }),
});

export const DownloadFolderSchema = z
  .object({
    path: z.string(),
    folders: z.array(z.string()).meta({
      description: `Names of the folders in it, at most ${MAX_ENTRIES}. Links and hidden folders are skipped`,
    }),
    freeBytes: bytes.nullable().meta({ description: 'Free space on its disk; null if not known' }),
  })
  .meta({ id: 'DownloadFolder' });
export type DownloadFolderView = z.infer<typeof DownloadFolderSchema>;
