import { parseArgs } from 'node:util';
import { FAULTS, type FaultName } from './planted-faults.ts';
import { FOCUSES } from './scenario/focuses.ts';
import type { Focus, SeedOutcome } from './scenario/run-seed.ts';
import { STORIES } from './scenario/story-names.ts';
import { Simulator } from './simulator.ts';

const USAGE = `Run whole peers through the commands and faults that seeds choose, and check what they promise.

  npm run sim:peers -- --seeds 5000
  npm run sim:peers -- --seed 42 --trace

  --seeds N      run this many seeds (default 100)
  --from N       the first of them (default 1)
  --seed N       run only this seed; may be repeated
  --story NAME   give every seed this story: ${STORIES.join(', ')}
  --trace        print the commands, the faults and the debug log of each peer
  --fault NAME   plant a fault, and stop when it is found: ${Object.keys(FAULTS).join(', ')}
  --focus NAME   use only the story and the actions in which the test searches for that fault,
                 or one of these searches: ${Object.keys(FOCUSES).join(', ')}
`;

/** Node keeps the combined signals that a killed peer was listening to, and with them its whole world. */
const SEEDS_PER_THREAD = 500;

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '100' },
    from: { type: 'string', default: '1' },
    seed: { type: 'string', multiple: true },
    trace: { type: 'boolean', default: false },
    story: { type: 'string' },
    fault: { type: 'string' },
    focus: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
});
const seeds =
  values.seed?.map(Number) ?? Array.from({ length: Number(values.seeds) }, (_, at) => Number(values.from) + at);
const fault = values.fault as FaultName | undefined;
const story = STORIES.find((name) => name === values.story);
const focuses = new Map<string | undefined, Focus>(Object.entries(FOCUSES));
for (const [name, planted] of Object.entries(FAULTS)) focuses.set(name, planted.focus);
const focus = story ? { story } : focuses.get(values.focus);
const areKnown =
  (fault === undefined || Object.hasOwn(FAULTS, fault)) && (values.focus === undefined || focuses.has(values.focus));
const isValid = seeds.length > 0 && seeds.every((seed) => Number.isInteger(seed) && seed >= 0);

if (values.help) console.log(USAGE);
else if (!isValid || !areKnown || story !== values.story) {
  console.error(USAGE);
  process.exitCode = 2;
} else await run();

async function* outcomes(): AsyncGenerator<SeedOutcome & { readonly seed: number }> {
  for (let at = 0; at < seeds.length; at += SEEDS_PER_THREAD) {
    await using simulator = new Simulator({ fault, isTraced: values.trace });
    for (const seed of seeds.slice(at, at + SEEDS_PER_THREAD))
      yield { seed, ...(await simulator.runSeed(seed, focus)) };
  }
}

async function run(): Promise<void> {
  const total = { seeds: 0, failed: 0, events: 0, simulatedMs: 0 };
  for await (const { seed, story, violation, events, simulatedMs } of outcomes()) {
    total.seeds++;
    total.events += events;
    total.simulatedMs += simulatedMs;
    if (!violation) continue;
    total.failed++;
    process.exitCode = 1;
    console.log(`seed ${seed} (${story}): ${violation.check}: ${violation.message}`);
    if (fault) break;
  }
  const { user, system } = process.cpuUsage();
  console.log(
    `${total.failed} of ${total.seeds} seeds failed; ${total.events} events in ${Math.round(total.simulatedMs / 1000)} ` +
      `simulated seconds took ${((user + system) / 1e6).toFixed(1)} s of CPU time`,
  );
}
