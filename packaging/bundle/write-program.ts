import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { OutputChunk } from 'rolldown';
import { transformSync } from 'rolldown/utils';
import { chunkFunction, LOAD, withLoad } from './chunk-function.ts';
import type { ChunkPlace } from './loader.ts';
import { nodeCheck } from './node-check.ts';

/** The library stays an ES module, because other programs import it. */
const LIBRARY = 'index.js';

/** Writes the chunks into one file, their source maps, the loader, and the two modules through which Node enters. */
export function writeProgram(dist: string, chunks: readonly OutputChunk[]): void {
  const write = (name: string, text: string) => {
    mkdirSync(dirname(join(dist, name)), { recursive: true });
    writeFileSync(join(dist, name), text);
  };
  refuseCycles(chunks);
  const places: Record<string, ChunkPlace> = {};
  let [body, start, line] = ['', 0, 1];
  for (const { fileName, code, map } of chunks) {
    if (map) write(`${fileName}.map`, map.toString());
    if (fileName === LIBRARY) {
      const load = `import './node-check.js'; import { loadFor } from './loader.js'; const ${LOAD} = loadFor('${LIBRARY}');`;
      write(LIBRARY, `${load} ${withLoad(fileName, code)}//# sourceMappingURL=${LIBRARY}.map\n`);
      continue;
    }
    const text = chunkFunction(fileName, code);
    places[fileName] = [start, Buffer.byteLength(text), line, crc32(text)];
    body += text;
    start += Buffer.byteLength(text);
    line += text.split('\n').length - 1;
  }
  write('node-check.js', nodeCheck());
  write('program.js', `//${JSON.stringify(places)}\n${body}`);
  const loader = transformSync('loader.ts', readFileSync(join(import.meta.dirname, 'loader.ts'), 'utf8')).code;
  write('loader.js', `${loader}export const loadFor = openProgram(import.meta.dirname);\n`);
  write('cli/main.js', "import { loadFor } from '../loader.js';\n\nawait loadFor('loader.js')('./cli/main.js');\n");
}

/** A chunk waits for those that it imports, so a cycle would wait for ever. */
function refuseCycles(chunks: readonly OutputChunk[]): void {
  const unchecked = new Map(chunks.map(({ fileName, imports }) => [fileName, imports]));
  const check = (name: string, path: readonly string[]) => {
    if (path.includes(name)) throw new Error(`chunks import each other: ${[...path, name].join(' -> ')}`);
    for (const imported of unchecked.get(name) ?? []) check(imported, [...path, name]);
    unchecked.delete(name);
  };
  for (const { fileName } of chunks) check(fileName, []);
}
