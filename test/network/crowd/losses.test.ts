import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { inSoak } from '../../../src/runtime/testing/variants.ts';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import { missingPrograms } from '../../harness/programs.ts';
import { missingForLan } from '../lan.ts';
import { Crowd, downloadsOf, type Verb } from './crowd.ts';
import { Room, type RoomFile, type RoomMachine, verifyCopies } from './room.ts';

const skip = missingForLan() || missingPrograms('nft');

const BLOCK_BYTES = 16 * 1024;
const BLOCKS = 256;
/** One copy takes a second, so the sender cannot serve everybody in that time. */
const MBITS = 32;
/** One copy would take half a minute. Such a link keeps the job unfinished until the fault has happened. */
const CRAWLING_MBITS = 1;

// The deaths come last, because they leave the crowd smaller.
for (const [verb, other] of [['send', 'share'], ...inSoak(['share', 'send'])] as const) {
  test(`a crowd behind firewalls finishes a ${other} and a ${verb}`, { skip }, async (t) => {
    await using room = new Room({ receivers: 6, mbits: MBITS, firewalls: true });
    const crowd = new Crowd(room);
    await crowd.start();
    await t.test(`if the sender of a ${other} leaves after one copy`, () => senderLeaves(room, crowd, other));
    await t.test(`if the sender of a ${verb} leaves after one copy`, () => senderLeaves(room, crowd, verb));
    await t.test(`if a third of it dies during a ${verb}`, () => thirdDies(room, crowd, verb));
    await crowd.stop();
  });
}

async function senderLeaves(room: Room, crowd: Crowd, verb: Verb): Promise<void> {
  const { lan, receivers } = room;
  const file = room.newFile(BLOCKS * BLOCK_BYTES);
  const [laggard, ...others] = receivers;
  lan.limit(laggard, CRAWLING_MBITS);
  const command = crowd.offer(verb, file);
  await waitFor('all to have begun', () => receivers.every((each) => blocksOn([each], file) > 0));
  await waitFor('one copy in the crowd', () => blocksOn(others, file) === BLOCKS);
  await command[Symbol.asyncDispose]();
  assert.ok(blocksOn([laggard], file) < BLOCKS, 'the sender left too late');
  lan.limit(laggard, MBITS);
  verifyCopies(file, await crowd.arrivals(file));
}

async function thirdDies(room: Room, crowd: Crowd, verb: Verb): Promise<void> {
  const { lan, sender, receivers } = room;
  const file = room.newFile(BLOCKS * BLOCK_BYTES);
  const victims = receivers.slice(0, receivers.length / 3);
  lan.limit(sender, CRAWLING_MBITS);
  crowd.offer(verb, file);
  await waitFor('the victims to have begun', () => victims.every((each) => blocksOn([each], file) > 0));
  await Promise.all(victims.map((each) => crowd.kill(each)));
  assert.ok(blocksOn(receivers, file) < BLOCKS, 'the victims died too late');
  lan.limit(sender, MBITS);
  verifyCopies(file, await crowd.arrivals(file));
}

/** Counts the blocks that at least one of the machines has written, under the final name or a temporary one. */
function blocksOn(machines: readonly RoomMachine[], file: RoomFile): number {
  const original = readFileSync(file.path);
  const paths = globSync(machines.map((machine) => join(downloadsOf(machine), '**', `${file.name}*`)));
  const copies = paths.map((path) => readFileSync(path));
  let found = 0;
  for (let at = 0; at < file.bytes; at += BLOCK_BYTES) {
    const block = original.subarray(at, at + BLOCK_BYTES);
    if (copies.some((copy) => block.equals(copy.subarray(at, at + BLOCK_BYTES)))) found++;
  }
  return found;
}
