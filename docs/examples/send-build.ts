// node send-build.ts FOLDER KEY-FILE LABEL
/// <reference types="node" />
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { openPeer } from 'swarmkeeper';

const [folder, keyFile, label] = process.argv.slice(2);
if (!folder || !keyFile || !label) throw new Error('usage: node send-build.ts FOLDER KEY-FILE LABEL');

// The next run needs this folder: it has the machines to expect, and the key that signs each build.
const data = join(homedir(), '.send-build');
await using peer = await openPeer({ data, key: await readFile(keyFile, 'utf8') });
const build = await peer.share(folder);
const delivery = await peer.offer(build.sha1, [label], { update: true });
const machines = await delivery.completed({ signal: AbortSignal.timeout(600_000) });
for (const machine of machines) console.log(`${machine.name} has ${build.name}`);
