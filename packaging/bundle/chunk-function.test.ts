import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInThisContext } from 'node:vm';
import { chunkFunction } from './chunk-function.ts';

test('a chunk imports and exports in every way, and keeps its lines', async () => {
  const code = `import 'effect';
import one, { two, 'th-ree' as three } from 'numbers';
import * as all from 'numbers';
const text = "import('x') é", later = await import('numbers');
const results = [one, two, three, all.two, later.two, text, import.meta.url];
const line = /:(\\d+):/.exec(new Error().stack)[1];
export { results, line as 'the line' };
export default results.length;`;
  const loaded = new Set<string>();
  const load = async (name: string) => loaded.add(name) && { default: 1, two: 2, 'th-ree': 3 };
  const exports = await runInThisContext(chunkFunction('a.js', code))(Object.assign(load, { meta: { url: 'here' } }));
  assert.deepEqual(exports, { results: [1, 2, 3, 2, 2, "import('x') é", 'here'], 'the line': '6', default: 7 });
  assert.deepEqual([...loaded], ['effect', 'numbers']);
});

test('a chunk must not change a variable after it has exported it', () => {
  assert.throws(() => chunkFunction('a.js', 'let n = 0; const count = () => n++; export { n, count };'), /exports n/);
  chunkFunction('a.js', 'let n; n = 1; export { n };');
});
