/**
 * Compiles the C programs of the benchmarks into bench/build/ when they are needed. The load generators and the echo
 * are in C because they must never be slower than what they measure.
 */

import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { BUILD } from './runner/folders.ts';

const HERE = import.meta.dirname;
const FLAGS = ['-O2', '-D_GNU_SOURCE', '-Wall', '-Wextra'];

/** @returns the path of the load generator. */
export function compileLoad(): string {
  const parts = readdirSync(join(HERE, 'load')).map((name) => join(HERE, 'load', name));
  return compile('load', [join(HERE, 'load.c'), ...parts]);
}

/** @returns the path of the bare echo. */
export function compileEcho(): string {
  return compile('echo', [join(HERE, 'echo.c')]);
}

/** @returns the path of the clients of a public tracker. */
export function compileClients(): string {
  const parts = globSync(['clients/*.[ch]', 'load/histogram.h'], { cwd: HERE }).map((part) => join(HERE, part));
  return compile('clients', parts);
}

/** @returns the path of the library that speeds up the clock of a program. */
export function compileFastClock(): string {
  return compile('fast-clock.so', [join(HERE, 'cost', 'fast-clock.c')], ['-shared', '-fPIC']);
}

/** @returns the path of the library that enlarges the buffers of UDP sockets. */
export function compileLargeBuffers(): string {
  return compile('large-buffers.so', [join(HERE, 'public', 'large-buffers.c')], ['-shared', '-fPIC']);
}

/** @returns the path of the WebTorrent clients. */
export function compileBrowsers(): string {
  return compile('browsers', [join(HERE, 'websocket', 'browsers.c')]);
}

function compile(name: string, files: string[], flags: readonly string[] = []): string {
  const program = join(BUILD, name);
  const built = statSync(program, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (files.some((file) => statSync(file).mtimeMs > built)) {
    mkdirSync(BUILD, { recursive: true });
    const sources = files.filter((file) => file.endsWith('.c'));
    execFileSync('cc', [...FLAGS, ...flags, '-o', program, ...sources], { stdio: 'inherit' });
  }
  return program;
}
