// A module for `node --import`. Whenever a thread parses or encodes a list of files, it asks for a path that strace shows.

import { registerHooks } from 'node:module';

const COUNTED = [
  { file: '/files/read-entries.ts', start: /constructor\([^)]*\) \{/, name: 'parse' },
  { file: '/files/write-entries.ts', start: /function writeEntries\([^)]*\): Uint8Array \{/, name: 'encode' },
];

registerHooks({
  load(url, context, next) {
    const loaded = next(url, context);
    const counted = COUNTED.find(({ file }) => url.endsWith(file));
    if (!counted) return loaded;
    const mark = `process.getBuiltinModule('node:fs').existsSync('/counted/${counted.name}');`;
    return { ...loaded, source: String(loaded.source).replace(counted.start, `$&${mark}`) };
  },
});
