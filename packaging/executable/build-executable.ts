import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createZipArchiveSync, ZipEntry } from 'node:zlib';
import { nodeOf } from '../node-of.ts';
import type { Platform } from '../platforms.ts';
import { programFiles } from '../program-files.ts';
import { ROOT } from '../root.ts';

const LOADER = join(import.meta.dirname, 'loader.cjs');
/** Stays outside the archive and uncompressed, because each thread reads only parts of it. */
const CHUNKS = join(ROOT, 'dist/program.js');

/**
 * Builds one file that contains Node and the program: a single executable application of Node. The program is an archive in it, from
 * which loader.cjs starts it.
 * @param scratch an empty folder for intermediate files
 */
export function buildExecutable(platform: Platform, output: string, scratch: string): void {
  const archive = join(scratch, 'program.zip');
  const entries = programFiles([platform])
    .filter(([source]) => source !== CHUNKS)
    .map(([source, path]) => ZipEntry.createSync(path, readFileSync(source), { method: 'zstd' }));
  writeFileSync(archive, Buffer.concat([...createZipArchiveSync(entries)]));
  // No `useCodeCache`: it covers only loader.cjs, and `--version` took 92 ms of CPU time with it and 93 ms without. No
  // `useSnapshot`: in Node 26.10 a snapshot cannot load `node:vfs`, and even one of only our built-in modules crashes.
  const settings = join(scratch, 'executable.json');
  writeFileSync(
    settings,
    JSON.stringify({
      main: LOADER,
      executable: nodeOf(platform),
      output,
      disableExperimentalSEAWarning: true,
      execArgv: ['--experimental-vfs', '--disable-warning=ExperimentalWarning'],
      assets: { 'program.zip': archive, 'program.js': CHUNKS, 'loader.cjs': LOADER },
    }),
  );
  execFileSync(process.execPath, ['--build-sea', settings], { stdio: ['ignore', 'ignore', 'inherit'] });
}
