import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { build, type OutputChunk } from 'rolldown';
import { ROOT } from '../root.ts';
import { writeProgram } from './write-program.ts';

/** npm installs these with the program. All other libraries are dev dependencies, and become part of the bundles. */
export const INSTALLED = Object.keys(JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')).dependencies);
/** Libraries try to load these, and work without them. */
const OPTIONAL = ['bufferutil', 'utf-8-validate', 'supports-color'];
/** Fastify loads these only for features that `createApp` replaces, or that only tests use. They are three times its own size. */
const UNUSED = ['@fastify/ajv-compiler', '@fastify/fast-json-stringify-compiler', 'pino', 'light-my-request'];

/**
 * Builds one bundle for the main thread, and one for each other thread. Returns the paths of all modules in them.
 *
 * The command and the library are two entries of one bundle, so no thread has two copies of a module. Each bundle has a folder directly
 * in `dist`, for its source maps and for `import.meta`. So `../..` leads to the package, as it does from src/runtime/program-version.ts.
 */
export async function bundleProgram(dist: string): Promise<string[]> {
  const chunks = await bundle(dist, 'cli', { 'cli/main': 'src/cli/main.ts', index: 'src/index.ts' });
  for (const [name, path] of threadEntries()) chunks.push(...(await bundle(dist, name, { [`${name}/main`]: path })));
  writeProgram(dist, chunks);
  return chunks.flatMap(({ moduleIds }) => moduleIds);
}

/** Returns the entry file of each thread by its name. `workerUrl` finds the bundle by that name. */
function threadEntries(): Map<string, string> {
  const entries = new Map<string, string>();
  for (const caller of globSync('src/**/*.ts', { cwd: ROOT, exclude: ['**/*.test.ts', '**/testing/**'] }).sort()) {
    const code = readFileSync(join(ROOT, caller), 'utf8');
    for (const [, base] of code.matchAll(/^(?! \*).*\bworkerUrl\(\s*'(.*?)'/gm)) {
      const [name, path] = [basename(base), join(caller, '..', `${base}.ts`)];
      if ((entries.get(name) ?? path) !== path) throw new Error(`two threads are called ${name}; rename ${path}`);
      entries.set(name, path);
    }
  }
  return entries;
}

/** Code behind an `import()` goes into separate chunks, so it still loads only when it is needed. */
async function bundle(dist: string, folder: string, input: Record<string, string>): Promise<OutputChunk[]> {
  const { output } = await build({
    cwd: ROOT,
    input,
    write: false,
    platform: 'node',
    external: [...INSTALLED, ...OPTIONAL, ...UNUSED],
    preserveEntrySignatures: 'strict',
    checks: { pluginTimings: false, ineffectiveDynamicImport: false },
    onLog: (level, log, handle) => handle(level === 'warn' ? 'error' : level, log),
    output: {
      dir: dist,
      chunkFileNames: `${folder}/[name].js`,
      // Node reads the maps only with --enable-source-maps. Without it, stack traces point to the bundles, so they are not minified.
      sourcemap: 'hidden',
      minifyInternalExports: false,
      // Each thread keeps the text of its code in memory. One character outside Latin-1 would double the size of a whole chunk.
      comments: false,
      minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
    },
  });
  return output.filter((file) => file.type === 'chunk');
}
