// Counts the bytes that a peer keeps for each file of a large folder. Unlike its peak, they do not depend on when
// garbage is collected.

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { usedBytes, WITH_MEMORY_PROBE } from '../harness/used-memory.ts';
import { Stage } from './stage.ts';

const skip = process.platform === 'linux' ? false : 'asks glibc for the memory in use';
const FEW = 5_000;
const MANY = 45_000;
const MOST_BYTES_PER_FILE = 600;

function makeFolder(path, files) {
  for (let at = 0; at < files; at++) {
    const folder = `${path}/train/class-${Math.floor(at / 1_000)}`;
    if (at % 1_000 === 0) mkdirSync(folder, { recursive: true });
    writeFileSync(`${folder}/picture-${String(at).padStart(8, '0')}.jpeg`, `picture ${at}`);
  }
}

/** Returns the memory that each side uses once the folder has arrived. */
async function usedFor(t, files) {
  const stage = await Stage.open(t);
  makeFolder(stage.path('images'), files);
  const start = (command, ...args) =>
    new SwarmkeeperProcess([command, ...stage.args, '--data', stage.path(command), ...args], {
      env: WITH_MEMORY_PROBE,
    });
  const said = (process, name) => process.until(name, () => process.jsonLines.find(({ event }) => event === name));
  await using sender = start('share', stage.path('images'));
  const { sha1 } = await said(sender, 'seeding');
  await using receiver = start('get', sha1, '-o', stage.path('copy'));
  await said(receiver, 'done');
  return { sender: await usedBytes(sender), receiver: await usedBytes(receiver) };
}

test(`each side keeps at most ${MOST_BYTES_PER_FILE} bytes for a file`, { skip }, async (t) => {
  const few = await usedFor(t, FEW);
  const many = await usedFor(t, MANY);
  for (const side of ['sender', 'receiver']) {
    const perFile = Math.round((many[side] - few[side]) / (MANY - FEW));
    t.diagnostic(`${side}: ${perFile} bytes per file`);
    assert.ok(perFile <= MOST_BYTES_PER_FILE, `the ${side} keeps ${perFile} bytes for each file`);
  }
});
