import type { Crowd } from './crowd.ts';
import { type Job, shareOf } from './job.ts';

/** A doomed machine dies before it has much more than this share of the pieces. */
const LATEST_DEATH = 0.8;

/** Lets each doomed member die at a random point of its download. */
export function planDeaths({ world, doomed }: Crowd, job: Job): void {
  for (const [at, member] of doomed.entries()) {
    const { process, machine } = member;
    const share = world.random.between(0, LATEST_DEATH);
    void process
      .until(() => shareOf([member], job) > share)
      .then(() => {
        // After a kill, the system closes the connections. After a power cut, nobody is told.
        machine.hasPower = at % 2 === 0;
        machine.log(machine.hasPower ? 'is killed' : 'loses power');
        process.kill();
      });
  }
}

/**
 * Kills the seeder once the survivors can do without it.
 * @returns how many of them lack pieces at that moment
 */
export async function leaveAfterOneCopy(
  { world, seeder, survivors }: Crowd,
  job: Job,
  stepMs: number,
): Promise<number> {
  while (shareOf(survivors, job) < 1) await world.sleep(stepMs);
  seeder.machine.log('leaves');
  seeder.process.kill();
  return survivors.filter((member) => shareOf([member], job) < 1).length;
}
