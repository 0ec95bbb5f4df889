// `npm run build:web` builds the cluster pages (index.html) and the peer pages (peer.html) into dist/web.

import { join } from 'node:path';
import { defineConfig } from 'vite';
import { programVersion } from '../src/runtime/program-version.ts';
import { guardThreadPool } from '../src/runtime/threads/pool-guard.ts';
import { firstLoadBudget } from './build/first-load-budget.ts';
import { precompressed } from './build/precompressed.ts';
import { swapIn } from './build/swap-in.ts';

/** Maximum number of compressed bytes that a page may load before it can show anything. */
const FIRST_LOAD_BYTES = 150_000;
const OUT = join(import.meta.dirname, '../dist/web');
/** Folder for the build in progress. Running instances serve OUT, so it is replaced in one step when the build is complete. */
const UNDER_WAY = `${OUT}.${process.pid}`;

guardThreadPool();

export default defineConfig({
  root: import.meta.dirname,
  define: { PAGES_RELEASE: JSON.stringify(programVersion()) },
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  plugins: [firstLoadBudget(FIRST_LOAD_BYTES), precompressed(), swapIn(UNDER_WAY, OUT)],
  build: {
    outDir: UNDER_WAY,
    emptyOutDir: true,
    // The first versions that support light-dark() and CSS nesting, which are not transpiled.
    target: ['chrome123', 'edge123', 'firefox121', 'safari17.5'],
    modulePreload: { polyfill: false },
    // The content security policy forbids inline assets.
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    license: { fileName: 'LICENSES.md' },
    rolldownOptions: {
      checks: { pluginTimings: false },
      input: [join(import.meta.dirname, 'index.html'), join(import.meta.dirname, 'peer.html')],
    },
  },
  server: {
    // Vite serves the pages. Only API requests go to a running instance or peer daemon.
    proxy: { '/api': process.env.SWARMKEEPER_URL ?? 'http://127.0.0.1:6969' },
  },
});
