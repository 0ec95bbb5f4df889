// node download.ts CONTENT FOLDER
/// <reference types="node" />
import { join } from 'node:path';
import { openPeer } from 'swarmkeeper';

const [content, folder] = process.argv.slice(2);
if (!content || !folder) throw new Error('usage: node download.ts CONTENT FOLDER');

// With this data, the next run knows which files it may resume or update.
await using peer = await openPeer({ data: join(folder, '.download-data') });
const download = await peer.get(content, { folder, update: true });
const { path } = await download.completed({
  onProgress: ({ state, bytesDone, size }) => console.log(`${state}: ${bytesDone} of ${size ?? '?'} bytes`),
});
console.log(`saved as ${path}`);
