// Fields and limits that several schemas of a peer's API share.

import { z } from 'zod';

/** Longest path, link or name, characters. */
export const MAX_TEXT = 16 * 1024;
/** Longest file name in UTF-8: the limit of common file systems. */
export const MAX_NAME_BYTES = 255;

export const bytes = z.number().nonnegative();
export const count = z.int().nonnegative();
export const text = z.string().min(1).max(MAX_TEXT);

export const flag = z
  .enum(['true', 'false'], { error: 'must be true or false' })
  .default('false')
  .transform((value) => value === 'true');

export const newFolder = text
  .optional()
  .meta({ description: "Download folder, an absolute path; by default the peer's download folder" });

export const ProxiesSchema = z
  .partialRecord(z.enum(['http_proxy', 'https_proxy', 'all_proxy', 'no_proxy']), text)
  .optional()
  .meta({
    description: "For a URL: proxy variables in place of the peer's own. Only the peer's own user may give them",
  });

export const StallSchema = z
  .object({
    code: z
      .string()
      .meta({ description: 'Such as NO_PEERS, UNREACHABLE or MISSING_PIECES. Later releases may add codes' }),
    message: z.string(),
    since: z.number().meta({ description: 'The last progress, Unix time in milliseconds' }),
  })
  .meta({ id: 'Stall', description: 'Why a transfer makes no progress. The peer keeps trying' });

export const NotCopiedSchema = z.object({
  what: z.enum(['link', 'folder', 'mode', 'time']),
  reason: z.string(),
  count,
  paths: z.array(z.string()).meta({ description: "The first 20, inside the content's folder; empty for that folder" }),
  targets: z.array(z.string()).optional().meta({
    description:
      'Only for links that are there, but lead to something that is not chosen: up to 20 of the missing paths',
  }),
});

export const LackSchema = NotCopiedSchema.extend({ what: z.enum(['file', 'link', 'folder', 'mode', 'time']) }).meta({
  id: 'Lack',
  description:
    'The things of one kind that a copy lacks for one reason. A `file` is anything that its source could not include',
});
