// Loaded only if there is a file to read. `import('zod')` would do that too, but then the bundle would contain all of zod.

import { z } from 'zod';
import { TOKEN } from './link-path.ts';

export function savedLinksSchema(version: number) {
  const tokens = z.record(z.string(), z.string().regex(TOKEN));
  return z.object({ version: z.literal(version), port: z.int().min(1).max(65_535), tokens });
}
