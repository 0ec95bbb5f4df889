// Choosing a path on the peer's disk, and the preview of sharing or sending it.

import { z } from 'zod';
import { MAX_TICKS } from '../../sharing/base/limits.ts';
import { Sha1Schema } from '../schemas.ts';
import { bytes, count, MAX_TEXT, text } from './field-schemas.ts';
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

const TickSchema = z.strictObject({
  path: z.string().max(MAX_TEXT).meta({ description: 'Literal, inside the folder, with slashes. Empty for all of it' }),
  isTicked: z.boolean(),
});
export type TickBody = z.infer<typeof TickSchema>;

const ticks = z.array(TickSchema).max(MAX_TICKS).optional().meta({
  description:
    'Includes or excludes paths, with all below them. Later ticks overrule earlier ones, and exclusions. See also `privatePaths`',
});
const ofPath = SendSchema.extend({
  path: text.meta({ description: 'An absolute path, to send with `keepEdits`' }),
  again: z.enum(['correction', 'new-class']).optional().meta({
    description:
      'If the path was sent before. A new class gets clean copies and a new count of hand-ins. By default it is a correction, which counts anew after the delivery was ended',
  }),
  answerTo: Sha1Schema.optional().meta({
    description: 'The ID of the received item that it answers. By default, the item around the path',
  }),
  ticks,
});
const ofCorrection = z.strictObject({
  correct: Sha1Schema.meta({ description: 'The ID or sha1 of a delivered item, to send again with the same options' }),
  ticks,
});
const ofShare = z.strictObject({
  share: text.meta({ description: 'An absolute path, to share with everybody. Received private files start unticked' }),
  watch: z.boolean().optional().meta({ description: 'Publish a new version whenever the path has changed' }),
  ticks,
});
const ofUpload = SendSchema.extend({
  upload: z.uuid().meta({ description: 'The ID of an uploaded folder, before `shareUploaded`' }),
});
const ofContent = SendSchema.partial().extend({
  content: Sha1Schema.meta({ description: 'The sha1 of a content, before it is offered or gets a link' }),
});
const ofDrop = SendSchema.partial().extend({
  dropped: z
    .array(z.strictObject({ path: text, size: bytes }))
    .max(MAX_TICKS)
    .meta({ description: 'Files that have yet to be uploaded. Without `to`, they would be public' }),
});
const token = z.hash('sha256').meta({ description: 'Stands for the targets and the files of the preview' });
const progressId = z.string().min(1).max(64);
const asked = {
  withTree: z.boolean().optional().meta({ description: 'Adds `tree` to the preview' }),
  progressId: progressId.optional().meta({ description: 'Any text of your choice, for `getPreviewProgress`' }),
};
const confirmed = {
  token,
  treeId: text.optional().meta({ description: 'The `id` of its `tree`. With it, `ticks` may have grown since' }),
};

export const PreviewRequestSchema = z.union([
  ofPath.extend(asked),
  ofCorrection.extend(asked),
  ofShare.extend(asked),
  ofUpload,
  ofContent,
  ofDrop,
]);
export type PreviewRequestBody = z.infer<typeof PreviewRequestSchema>;
export const SendPreviewedSchema = z.union([
  ofPath.extend(confirmed),
  ofCorrection.extend(confirmed),
  ofShare.extend(confirmed),
]);

export const PreviewProgressParamsSchema = z.object({ progressId });
export const PreviewProgressSchema = z.object({
  filesFound: count.meta({ description: 'So far. It is 0 if no preview with this ID is under way' }),
});
export type PreviewProgressView = z.infer<typeof PreviewProgressSchema>;

const firstPaths = z.object({ count, paths: z.array(z.string()).meta({ description: 'The first 200' }) });

const TreeSchema = z
  .object({
    id: z.string().optional().meta({ description: 'For `treeId`. It is valid for an hour, and for the last 8 trees' }),
    privatePaths: z.array(z.string()).optional().meta({
      description: 'Secrets and received items. Each is included only by a tick at its own path, or inside it',
    }),
    folders: z.array(
      z.object({
        path: z.string(),
        names: z.array(z.string()).meta({ description: 'Its files, links and empty folders. Empty for a single file' }),
        sizes: z.array(z.number()).meta({ description: 'Bytes, for each name' }),
        marks: z.array(z.number()).meta({
          description:
            'For each name, a sum of: 1 unticked, 2 not in the earlier version, 4 changed, 8 a likely secret, 16 received privately, 32 a link, 64 an empty folder',
        }),
      }),
    ),
  })
  .meta({ description: 'All files, also the excluded ones. With `withTree`, `content` or `dropped`' });

export const PreviewSchema = z
  .object({
    token,
    path: z.string(),
    isFolder: z.boolean(),
    size: bytes,
    files: firstPaths,
    leftOut: z.array(LeftOutGroupSchema),
    secrets: firstPaths.meta({ description: 'Included files that may be secret, such as `.env`' }),
    changes: z.object({ added: firstPaths, changed: firstPaths, removed: firstPaths }).nullable().meta({
      description: 'Files, links and folders since the last delivery; null if there is none to compare with',
    }),
    wasSent: z.boolean().meta({ description: 'The path was sent privately before, so `again` matters' }),
    wasSentUnlisted: z.boolean().meta({
      description: 'The path was sent before, but the peer does not list that delivery, and may not know its options',
    }),
    isPublic: z.boolean(),
    isWatched: z.boolean().meta({ description: 'Each later change is published too' }),
    received: firstPaths.meta({ description: 'Included files that other machines have sent privately' }),
    targets: z.array(
      z.object({ to: z.array(z.string()), mode: z.enum(['plain', 'update', 'mirror', 'keep-edits', 'follow']) }),
    ),
    machines: z.array(
      z.object({
        name: z.string(),
        state: z
          .enum(['present', 'absent', 'other-key', 'needs-upgrade', 'unknown'])
          .meta({ description: '`unknown`: the name is a target that no known machine answers to' }),
      }),
    ),
    dropped: z.array(z.string()).meta({ description: 'Other targets of this path, whose delivery would end' }),
    otherTargets: z.array(z.string()).meta({ description: 'Like `dropped`, if any file changed or were ticked anew' }),
    tree: TreeSchema.optional(),
  })
  .meta({ id: 'Preview' });
export type PreviewView = z.infer<typeof PreviewSchema>;
