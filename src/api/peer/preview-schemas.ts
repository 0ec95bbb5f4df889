// Choosing a path on the peer's disk, and the preview of sending it.

import { z } from 'zod';
import { Sha1Schema } from '../schemas.ts';
import { bytes, count, text } from './field-schemas.ts';
import { FolderSchema, LeftOutGroupSchema, SendSchema } from './share-schemas.ts';

const namedPath = z.object({ name: z.string(), path: z.string().meta({ description: 'Absolute' }) });

export const DiskQuerySchema = z.object({
  path: text.optional().meta({ description: 'Absolute. If it is missing or not allowed, the first place is listed' }),
});

export const DiskSchema = z
  .object({
    places: z
      .array(namedPath.extend({ kind: z.enum(['home', 'downloads', 'folder', 'drive', 'computer']) }))
      .meta({ description: 'Folders to start from. A share folder is the only one' }),
    trail: z.array(namedPath).meta({ description: 'The folders from a place down to the listed one' }),
    children: z.array(FolderSchema.shape.entries.element.extend(namedPath.shape)),
    isComplete: FolderSchema.shape.isComplete,
  })
  .meta({ id: 'Disk' });
export type DiskView = z.infer<typeof DiskSchema>;

const ofPath = SendSchema.extend({ path: text.meta({ description: 'An absolute path, to send with `keepEdits`' }) });
const ofCorrection = z.strictObject({
  correct: Sha1Schema.meta({ description: 'The ID or sha1 of a delivered item, to send again with the same options' }),
});
const ofUpload = SendSchema.extend({
  upload: z.uuid().meta({ description: 'The ID of an uploaded folder, before `shareUploaded`' }),
});
const token = z.hash('sha256').meta({ description: 'Stands for the targets and the files of the preview' });

export const PreviewRequestSchema = z.union([ofPath, ofCorrection, ofUpload]);
export type PreviewRequestBody = z.infer<typeof PreviewRequestSchema>;
export const SendPreviewedSchema = z.union([ofPath.extend({ token }), ofCorrection.extend({ token })]);

const firstPaths = z.object({ count, paths: z.array(z.string()).meta({ description: 'The first 200' }) });

export const PreviewSchema = z
  .object({
    token,
    path: z.string(),
    isFolder: z.boolean(),
    size: bytes,
    files: firstPaths,
    leftOut: z.array(LeftOutGroupSchema),
    secrets: firstPaths.meta({ description: 'Well-known secrets that would be sent, such as `.env`' }),
    changes: z.object({ added: firstPaths, changed: firstPaths, removed: firstPaths }).nullable().meta({
      description: 'Files, links and folders since the last delivery; null if there is none to compare with',
    }),
    wasSentUnlisted: z.boolean().meta({
      description: 'The path was sent before, but the peer does not list that delivery, and may not know its options',
    }),
    isPublic: z.boolean(),
    targets: z.array(
      z.object({ to: z.array(z.string()), mode: z.enum(['plain', 'update', 'mirror', 'keep-edits', 'follow']) }),
    ),
    machines: z.array(
      z.object({
        name: z.string(),
        state: z
          .enum(['present', 'absent', 'other-key', 'unknown'])
          .meta({ description: '`unknown`: the name is a target that no known machine answers to' }),
      }),
    ),
    dropped: z.array(z.string()).meta({ description: 'Other targets of this path, whose delivery would end' }),
  })
  .meta({ id: 'Preview' });
export type PreviewView = z.infer<typeof PreviewSchema>;
