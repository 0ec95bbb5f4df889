// Starting Node and loading the same modules again costs more than most files of unit tests do. So they share processes.

import { dirname } from 'node:path';
import { isCostlyUnitTest, tierOf } from '../tiers.ts';

/** Larger groups save little more, and keep one processor busy after the others have finished. */
const MOST_FILES = 16;

/** A file with such text changes or measures its whole process, so it gets one of its own. */
const NEEDS_OWN_PROCESS = [
  /^\/\/ Needs its own process\b/m,
  /\bprocess\.(?:env\S* =|chdir|umask|sete?[ug]id|on\b|once\b|getActiveResourcesInfo|\w+Usage)/,
  /\bglobalThis\b|\b(?:prototype|performance|Date|Math)\.\w+ =|(?<!\.)\bmock\./,
  /'node:(?:module|v8)'|\/proc\/self\b/,
];

/** Divides test files into groups that each run in one process. @param read returns the text of a file */
export function groupFiles(files: readonly string[], read: (file: string) => string): string[][] {
  const keyOf = (file: string) => {
    const text = read(file);
    return NEEDS_OWN_PROCESS.some((pattern) => pattern.test(text)) ? file : areaOf(file);
  };
  return [...Map.groupBy(files, keyOf).values()].flatMap(divideEvenly);
}

/** The files of an area load mostly the same modules. */
function areaOf(file: string): string {
  // These spend their time in the programs that they start.
  if (file.startsWith('test/smoke/')) return file;
  if (tierOf(file) !== 'quick' && !isCostlyUnitTest(file)) return file;
  // These replace Node's modules for the whole process.
  if (/\.sim\.(?:system\.)?test\.ts$/.test(file)) return 'simulated';
  const depth = /^src\/(?:peer|sharing)\//.test(file) ? 3 : 2;
  return dirname(file).split('/').slice(0, depth).join('/');
}

function divideEvenly(files: string[]): string[][] {
  const groups = Math.ceil(files.length / MOST_FILES);
  return [...Map.groupBy(files, (_, at) => Math.floor((at * groups) / files.length)).values()];
}
