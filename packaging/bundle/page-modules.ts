import { join } from 'node:path';
import type { RolldownOutput } from 'rolldown';
import { build } from 'vite';
import { ROOT } from '../root.ts';

/** Returns the paths of all modules in the pages. It builds them in memory, because dist/web may be missing or old. */
export async function pageModules(): Promise<string[]> {
  const built = await build({ root: join(ROOT, 'web'), logLevel: 'error', build: { write: false } });
  return (built as RolldownOutput).output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
}
