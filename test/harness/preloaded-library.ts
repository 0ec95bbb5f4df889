import { execFileSync } from 'node:child_process';
import { basename, join } from 'node:path';

/** Compiles a C file into `folder`, and returns the path for LD_PRELOAD. */
export function preloadedLibrary(source: string, folder: string): string {
  const library = join(folder, `${basename(source, '.c')}.so`);
  const flags = ['-O2', '-D_GNU_SOURCE', '-Wall', '-Wextra', '-Werror', '-shared', '-fPIC'];
  execFileSync('cc', [...flags, '-o', library, source]);
  return library;
}
