import { parseArgs } from 'node:util';
import { Simulator } from './simulator.ts';

const USAGE = `Simulate one seeder that hands a file to many machines, with whole peers in virtual time.

  npm run sim:swarm -- --machines 30     about 20 seconds of processor time; each copy of the file stays in memory

  --machines N   machines that fetch the file (default 12)
  --mib N        size of the file (default 16)
  --piece N      length of a piece in KiB (default: as \`share\` chooses it)
  --mbits N      bandwidth of each link, in each direction (default 8)
  --spread S     they start at random times during this many seconds (default 0.1)
  --slow N       this many of them have a tenth of the bandwidth (default 0)
  --stingy N     this many of them upload with a hundredth of the bandwidth (default 0)
  --islands N    they form this many groups, which reach the seeder but not each other (default 1)
  --send         each connects only to its neighbours, as with \`send\`
  --seeder SHARE the seeder has this share of the bandwidth (default 1)
  --update N     the machines have an earlier version, and lack only one of N pieces
  --seeds N      repeat it with seeds 1 to N (default 1)
  --trace        print the progress
`;

const { values } = parseArgs({
  options: {
    machines: { type: 'string', default: '12' },
    mib: { type: 'string', default: '16' },
    piece: { type: 'string' },
    mbits: { type: 'string', default: '8' },
    spread: { type: 'string', default: '0.1' },
    slow: { type: 'string', default: '0' },
    stingy: { type: 'string', default: '0' },
    islands: { type: 'string', default: '1' },
    send: { type: 'boolean', default: false },
    seeder: { type: 'string', default: '1' },
    update: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '1' },
    trace: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

if (values.help) console.log(USAGE);
else {
  await using simulator = new Simulator({ isTraced: values.trace });
  for (let seed = 1; seed <= Number(values.seeds); seed++) await run(simulator, seed);
}

async function run(simulator: Simulator, seed: number): Promise<void> {
  const machines = Number(values.machines);
  const slow = Number(values.slow);
  const { times, seederCopies, copiesEach, writesEach } = await simulator.runSwarm({
    seed,
    machines,
    bytes: Number(values.mib) * 1024 * 1024,
    pieceLength: values.piece === undefined ? undefined : Number(values.piece) * 1024,
    bytesPerSecond: (Number(values.mbits) * 1e6) / 8,
    spreadMs: Number(values.spread) * 1000,
    slow,
    stingy: Number(values.stingy),
    islands: Number(values.islands),
    isSent: values.send,
    seederShare: Number(values.seeder),
    changedOneIn: Number(values.update),
  });
  const sorted = times.slice(Number(values.stingy), machines - slow).sort((a, b) => a - b);
  const first = sorted[0];
  const median = sorted[sorted.length >> 1];
  const last = sorted[sorted.length - 1];
  console.log(
    `seed ${seed}: first ${first.toFixed(2)}, median ${median.toFixed(2)}, last ${last.toFixed(2)} times the bound; ` +
      `the seeder sent ${seederCopies.toFixed(2)} copies, and all sent ${copiesEach.toFixed(2)} for each machine, ` +
      `in ${writesEach.toFixed(1)} writes a piece`,
  );
}
