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

export const StallSchema = z
  .object({
    code: z
      .string()
      .meta({ description: 'Such as NO_PEERS, UNREACHABLE or MISSING_PIECES. Later releases may add codes' }),
    message: z.string(),
    since: z.number().meta({ description: 'The last progress, Unix time in milliseconds' }),
  })
  .meta({ id: 'Stall', description: 'Why a transfer makes no progress. The peer keeps trying' });
