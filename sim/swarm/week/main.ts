import { parseArgs } from 'node:util';
import { Simulator } from '../simulator.ts';
import { WEEK_MODES } from './week-options.ts';

const USAGE = `Deliver a path on seven nights to machines that come and go, and check what the sender says.

  npm run sim:week -- --seeds 30

  --seeds N      run this many seeds (default 3); they take ${WEEK_MODES.join(', ')} in turn
  --from N       the first of them (default 1)
  --machines N   default 30
  --day SECONDS  the time between two deliveries (default 60)
  --trace        print the faults and the debug log of each peer
`;

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '3' },
    from: { type: 'string', default: '1' },
    machines: { type: 'string', default: '30' },
    day: { type: 'string', default: '60' },
    trace: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});
const seeds = Number(values.seeds);
const from = Number(values.from);
const machines = Number(values.machines);
const dayMs = Number(values.day) * 1_000;

if (values.help) console.log(USAGE);
else if ([seeds, from, machines, dayMs].every((number) => Number.isInteger(number) && number > 0)) await run();
else {
  console.error(USAGE);
  process.exitCode = 2;
}

async function run(): Promise<void> {
  for (let seed = from; seed < from + seeds; seed++) {
    await using simulator = new Simulator({ isTraced: values.trace });
    const mode = WEEK_MODES[seed % WEEK_MODES.length];
    const { violation, claims, senderStarts, machineStarts } = await simulator.runWeek({ seed, mode, machines, dayMs });
    const counts = `${claims} true claims, ${senderStarts} starts of the sender, ${machineStarts} of the machines`;
    console.log(`seed ${seed} (${mode}): ${violation ?? counts}`);
    if (violation) process.exitCode = 1;
  }
}
