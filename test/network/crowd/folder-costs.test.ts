// Counts the system calls that each file of a sent folder costs, and the parses of its list. `npm run bench -- survey` has the times.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { missingPrograms } from '../../harness/programs.ts';
import { SWARMKEEPER } from '../../harness/start-swarmkeeper.ts';
import { missingForLan } from '../lan.ts';
import { Crowd, downloadsOf } from './crowd.ts';
import { Room } from './room.ts';

const skip = missingForLan() || missingPrograms('strace');
const FILES = 600;

function makeTree(room) {
  const path = join(room.sender.home, 'tree');
  const files = Array.from({ length: FILES }, (_, at) => join(path, `${Math.floor(at / 100)}`, `${at}.small`));
  for (const file of files) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, randomBytes(1024));
  }
  return { path, files };
}

async function deliver(room, crowd, tree, options) {
  const { code, stdout, stderr } = await crowd.offer('send', tree, options).ended();
  assert.equal(code, 0, stdout + stderr);
  execFileSync('diff', ['-r', tree.path, join(downloadsOf(room.receivers[0]), 'from-sender/tree')]);
}

/** Returns a launcher, and a function that counts its calls since the last time. */
function traced(room, name) {
  const program = join(room.folder, name);
  const log = `${program}.log`;
  const strace = `strace -D -f -y -A --seccomp-bpf -e trace=%file,fsync,fdatasync,syncfs -o '${log}'`;
  // The hook needs the source, and not the built program.
  const env = `env -u SWARMKEEPER_BUILT_CHECKOUT NODE_OPTIONS='--import=${new URL('count-calls.ts', import.meta.url)}'`;
  writeFileSync(program, `#!/bin/sh\nexec ${strace} ${env} '${SWARMKEEPER}' "$@"\n`, { mode: 0o755 });
  const take = () => {
    const calls = readFileSync(log, 'utf8');
    truncateSync(log);
    const count = (pattern) => calls.match(pattern)?.length ?? 0;
    const perFile = (pattern) => Math.round(count(pattern) / FILES);
    return {
      perFile: { opens: perFile(/openat\([^"\n]*"[^"]*\.small/g), looks: perFile(/statx\([^"\n]*"[^"]*\.small/g) },
      lists: { parses: count(/\/counted\/parse/g), encodes: count(/\/counted\/encode/g) },
      syncs: calls.match(/\b(?:fsync|fdatasync|syncfs)\(.*/g) ?? [],
    };
  };
  return { program, take };
}

test('a sent folder costs few calls per file, and its update opens no unchanged file', { skip }, async () => {
  await using room = new Room({ receivers: 1, mbits: 1_000 });
  const tree = makeTree(room);
  const sender = traced(room, 'traced-sender');
  const receiver = traced(room, 'traced-receiver');
  const crowd = new Crowd(room);
  await crowd.start(room.receivers, receiver.program);
  const costs = async () => {
    await deliver(room, crowd, tree, { program: sender.program, updates: true });
    const sent = sender.take();
    const needless = sent.syncs.filter((call) => /syncfs|swarmkeeper-share-|\.small/.test(call));
    assert.deepEqual(needless, [], "the sender syncs neither its temporary database nor the user's files");
    const received = receiver.take();
    return { sender: { ...sent.perFile, ...sent.lists }, receiver: { ...received.perFile, ...received.lists } };
  };

  assert.deepEqual(await costs(), {
    sender: { opens: 2, looks: 2, parses: 0, encodes: 1 },
    receiver: { opens: 1, looks: 3, parses: 1, encodes: 0 },
  });
  appendFileSync(tree.files[0], 'longer');
  assert.deepEqual(await costs(), {
    sender: { opens: 0, looks: 1, parses: 0, encodes: 1 },
    receiver: { opens: 0, looks: 2, parses: 1, encodes: 0 },
  });
  assert.deepEqual(await costs(), {
    sender: { opens: 0, looks: 1, parses: 0, encodes: 1 },
    receiver: { opens: 0, looks: 1, parses: 0, encodes: 0 },
  });
  await crowd.stop();
});
