// Part of npm run build: bundles src/ into dist/ for the packages. A checkout runs src/ directly.
// It keeps dist/web, because the pages have a separate build (web/vite.config.ts) and instances may be serving them.

import { execFileSync } from 'node:child_process';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { guardThreadPool } from '../src/runtime/threads/pool-guard.ts';
import { BILL_OF_MATERIALS, billOfMaterials } from './bundle/bill-of-materials.ts';
import { bundleProgram, INSTALLED } from './bundle/bundle-program.ts';
import { librariesOf, libraryIn } from './bundle/libraries.ts';
import { licencesOf } from './bundle/licences.ts';
import { pageModules } from './bundle/page-modules.ts';
import { ROOT } from './root.ts';

guardThreadPool();
const dist = join(ROOT, 'dist');
await mkdir(dist, { recursive: true });
for (const name of await readdir(dist)) {
  if (name !== 'web') await rm(join(dist, name), { recursive: true, force: true });
}
const tsc = join(createRequire(import.meta.url).resolve('typescript/package.json'), '../bin/tsc');
execFileSync(process.execPath, [tsc, '--project', join(ROOT, 'tsconfig.types.json')], { stdio: 'inherit' });
const inProgram = librariesOf(await bundleProgram(dist));
const inPages = librariesOf(await pageModules());
const installed = INSTALLED.map((name) => libraryIn(join(ROOT, 'node_modules', name)));
const libraries = [...inProgram, ...inPages, ...installed];
await writeFile(join(dist, BILL_OF_MATERIALS), billOfMaterials(libraryIn(ROOT), libraries));
await writeFile(join(dist, 'LICENSES.txt'), licencesOf(inProgram));
