// Part of npm run build: bundles src/ into dist/ for the packages. A checkout runs src/ directly.
// It keeps dist/web, because the pages have a separate build (web/vite.config.ts) and instances may be serving them.

import { execFileSync } from 'node:child_process';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { bundleProgram } from './bundle/bundle-program.ts';
import { licencesOf } from './bundle/licences.ts';
import { ROOT } from './root.ts';

const dist = join(ROOT, 'dist');
await mkdir(dist, { recursive: true });
for (const name of await readdir(dist)) {
  if (name !== 'web') await rm(join(dist, name), { recursive: true, force: true });
}
const tsc = join(createRequire(import.meta.url).resolve('typescript/package.json'), '../bin/tsc');
execFileSync(process.execPath, [tsc, '--project', join(ROOT, 'tsconfig.types.json')], { stdio: 'inherit' });
const modules = await bundleProgram(dist);
await writeFile(join(dist, 'LICENSES.txt'), licencesOf(modules));
