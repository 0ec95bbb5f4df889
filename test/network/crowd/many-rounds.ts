import assert from 'node:assert/strict';
import { test } from 'node:test';
import { useBuiltProgram } from '../../harness/build-program.ts';
import { missingPrograms } from '../../harness/programs.ts';
import { missingForLan } from '../lan.ts';
import { Crowd, VERBS } from './crowd.ts';
import { Room, verifyCopies } from './room.ts';

const MACHINES = Number(process.env.CROWD_MACHINES ?? 60);
const ROUNDS = Number(process.env.CROWD_ROUNDS ?? 10);
const MIB = 16;
/** For one file. All machines share the processors of this one. */
const DEADLINE_MS = 300_000;

/** Defines the test of the soak: the same peers get one file after another, with both verbs in each round. */
export function testManyRounds({ firewalls }: { firewalls: boolean }): void {
  assert.ok(MACHINES >= 1 && ROUNDS >= 1, 'CROWD_MACHINES and CROWD_ROUNDS must be numbers from 1');
  const name = `${MACHINES} peers ${firewalls ? 'with' : 'without'} firewalls get ${MIB} MiB ${ROUNDS} times`;
  const skip = missingForLan() || (firewalls && missingPrograms('nft'));
  test(name, { skip, timeout: (1 + ROUNDS * VERBS.length) * DEADLINE_MS }, async () => {
    await useBuiltProgram();
    await using room = new Room({ receivers: MACHINES, mbits: 1_000, firewalls });
    const crowd = new Crowd(room, { deadlineMs: DEADLINE_MS });
    await crowd.start();
    for (let round = 1; round <= ROUNDS; round++) {
      for (const verb of VERBS) {
        const file = room.newFile(MIB * 2 ** 20);
        const beganMs = performance.now();
        const arrivals = await crowd.handOut(verb, file, { to: round % 2 === 1 ? 'all' : room.receivers });
        console.log(`round ${round}, ${verb}: ${((performance.now() - beganMs) / 1000).toFixed(1)} s`);
        verifyCopies(file, arrivals);
      }
    }
    await crowd.stop();
  });
}
