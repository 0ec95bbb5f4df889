import { parseArgs } from 'node:util';
import { layoutProblem } from './crowd/layout-options.ts';
import {
  type Cost,
  JOBS,
  type JobName,
  PLACES,
  type Place,
  type SwarmOptions,
  type SwarmOutcome,
} from './crowd/swarm-options.ts';
import { Simulator } from './simulator.ts';

const USAGE = `Simulate one seeder that hands a file to many machines, with whole peers in virtual time.

  npm run sim:swarm -- --job share,send --machines 4,16 --kib 100 --mbits 1000
  npm run sim:swarm -- --job share --machines 100 --mib 1024 --mbits 1000 --trace
  npm run sim:swarm -- --job share --machines 30 --mib 8 --mbits 1000 --laptops 15 --air 100

  --job NAME,...    share (with --to), send, get, follow, or torrent: each is told all addresses (the default)
  --send            the same as --job send
  --machines N,...  machines that fetch the file (default 12)
  --mib N, --kib N  size of the file (default 16 MiB)
  --text            the file is text, which shrinks to about a third; implies --payload
  --piece N         length of a piece in KiB (default: as \`share\` chooses it)
  --update N        the machines have an earlier version, and lack only one of N pieces
  --spread S        they ask at random times during this many seconds (default 0.1); not for share and send

  --mbits N         bandwidth of each link, in each direction (default 8)
  --seeder SHARE    the seeder has this share of the bandwidth (default 1)
  --slow N          this many machines have a tenth of the bandwidth
  --stingy N        this many upload with a hundredth of the bandwidth
  --upload-rate N   all but the seeder limit their uploads to this many KiB/s
  --islands N       they form this many groups, which reach the seeder but not each other
  --firewalls       all admit only replies and multicast DNS; not for torrent
  --third-dies      a third of them is killed or loses power during the download
  --seeder-leaves   the seeder is killed as soon as they have one copy between them

  --laptops N       the first N machines are laptops at one access point. --mbits limits their cards too
  --wireless-sender the seeder is a laptop
  --air MBITS       bandwidth that all laptops share, for both directions together
  --weak N          this many laptops have a weak signal
  --weak-cost N     their bytes take N times the air time (default 10)
  --isolated        laptops cannot reach each other
  --unknown-cards   the system does not tell a peer whether its card is wireless
  --far N           the last N machines are at a second switch
  --trunk MBITS     bandwidth between the two switches, in each direction

  --payload         copy, hash and store the payload. Updates and files below 1 MiB always do
  --limit S         give up after this many simulated seconds
  --seeds N         repeat it with N seeds (default 1)
  --from N          the first of them (default 1)
  --trace           print the progress
  --log NAME,...    print the debug log of these machines too: seed, m1, m2 ...
`;

const KIB = 1024;
const MIB = 1024 * KIB;
const BYTES_PER_MBIT = 1e6 / 8;
const PLACE_NAMES: Record<Place, string> = {
  wired: 'wired',
  far: 'at the second switch',
  laptop: 'wireless',
  weak: 'with a weak signal',
};

const { values } = parseArgs({
  options: {
    job: { type: 'string', default: 'torrent' },
    send: { type: 'boolean', default: false },
    machines: { type: 'string', default: '12' },
    mib: { type: 'string', default: '16' },
    kib: { type: 'string' },
    text: { type: 'boolean', default: false },
    piece: { type: 'string' },
    update: { type: 'string', default: '1' },
    spread: { type: 'string', default: '0.1' },
    mbits: { type: 'string', default: '8' },
    seeder: { type: 'string', default: '1' },
    slow: { type: 'string', default: '0' },
    stingy: { type: 'string', default: '0' },
    'upload-rate': { type: 'string' },
    islands: { type: 'string', default: '1' },
    firewalls: { type: 'boolean', default: false },
    'third-dies': { type: 'boolean', default: false },
    'seeder-leaves': { type: 'boolean', default: false },
    laptops: { type: 'string', default: '0' },
    'wireless-sender': { type: 'boolean', default: false },
    air: { type: 'string' },
    weak: { type: 'string', default: '0' },
    'weak-cost': { type: 'string' },
    isolated: { type: 'boolean', default: false },
    'unknown-cards': { type: 'boolean', default: false },
    far: { type: 'string', default: '0' },
    trunk: { type: 'string' },
    payload: { type: 'boolean', default: false },
    limit: { type: 'string' },
    seeds: { type: 'string', default: '1' },
    from: { type: 'string', default: '1' },
    trace: { type: 'boolean', default: false },
    log: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
});
const jobs = (values.send ? ['send'] : values.job.split(',')) as JobName[];
const crowds = values.machines.split(',').map(Number);
const seeds = Array.from({ length: Number(values.seeds) }, (_, at) => Number(values.from) + at);
const runs = jobs.flatMap((job) => crowds.flatMap((machines) => seeds.map((seed) => optionsOf(job, machines, seed))));
const problem = runs.map((options) => layoutProblem(options, options.machines)).find(Boolean);

if (values.help) console.log(USAGE);
else if (problem) {
  console.error(problem);
  process.exitCode = 2;
} else if (runs.length === 0 || !runs.every(isValid)) {
  console.error(USAGE);
  process.exitCode = 2;
} else await runAll();

async function runAll(): Promise<void> {
  const isHollow = !values.payload && !values.text && runs[0].changedOneIn === 1 && runs[0].bytes >= MIB;
  await using simulator = new Simulator({ isHollow, isTraced: values.trace || values.log !== undefined });
  let events = 0;
  for (const options of runs) {
    const outcome = await simulator.runSwarm(options);
    events += outcome.events;
    report(options, outcome);
  }
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  const cpuSeconds = ((userCPUTime + systemCPUTime) / 1e6).toFixed(1);
  console.log(`${events} events took ${cpuSeconds} s of CPU time and ${Math.round(maxRSS / KIB)} MiB of memory`);
}

function optionsOf(job: JobName, machines: number, seed: number): SwarmOptions {
  const scaled = (text: string | undefined, unit: number) => (text === undefined ? undefined : Number(text) * unit);
  return {
    seed,
    job,
    machines,
    bytes: Math.round(scaled(values.kib, KIB) ?? Number(values.mib) * MIB),
    isText: values.text,
    pieceLength: scaled(values.piece, KIB),
    changedOneIn: Number(values.update),
    spreadMs: Number(values.spread) * 1000,
    bytesPerSecond: (Number(values.mbits) * 1e6) / 8,
    seederShare: Number(values.seeder),
    slow: Number(values.slow),
    stingy: Number(values.stingy),
    uploadRate: scaled(values['upload-rate'], KIB),
    islands: Number(values.islands),
    hasFirewalls: values.firewalls,
    dying: values['third-dies'] ? Math.floor(machines / 3) : 0,
    seederLeaves: values['seeder-leaves'],
    laptops: Number(values.laptops),
    isSenderWireless: values['wireless-sender'],
    airBytesPerSecond: scaled(values.air, BYTES_PER_MBIT),
    weak: Number(values.weak),
    weakCost: scaled(values['weak-cost'], 1),
    isIsolated: values.isolated,
    hasUnknownCards: values['unknown-cards'],
    far: Number(values.far),
    trunkBytesPerSecond: scaled(values.trunk, BYTES_PER_MBIT),
    limitMs: scaled(values.limit, 1000),
    logged: values.log?.split(','),
  };
}

function isValid(options: SwarmOptions): boolean {
  const { job, machines, bytes, bytesPerSecond, changedOneIn, hasFirewalls } = options;
  if (Object.values(options).some((value) => typeof value === 'number' && !(value >= 0))) return false;
  if ([machines, bytes, bytesPerSecond, changedOneIn].includes(0)) return false;
  return JOBS.includes(job!) && !(hasFirewalls && job === 'torrent');
}

function report({ job, machines, seed, stingy, slow = 0 }: SwarmOptions, outcome: SwarmOutcome): void {
  const { times, boundMs, commandMs, seederCopies, copiesEach, writesEach, leftBehind } = outcome;
  const ordinary = times.slice(stingy, times.length - slow);
  const sorted = (ordinary.length > 0 ? ordinary : times).toSorted((a, b) => a - b);
  const median = sorted[sorted.length >> 1];
  const last = sorted.at(-1)!;
  const unfinished = sorted.filter((time) => !Number.isFinite(time)).length;
  const ends = [
    `the bound is ${seconds(boundMs)}`,
    unfinished > 0 ? `${unfinished} never finished` : `the last took ${seconds(last * boundMs)}`,
    commandMs !== undefined && `the command ${seconds(commandMs)}`,
    leftBehind > 0 && `${leftBehind} lacked pieces when the seeder left`,
  ];
  const lines = [
    `simulated: ${job}, ${machines} machines, seed ${seed}`,
    `first ${sorted[0].toFixed(2)}, median ${median.toFixed(2)}, last ${last.toFixed(2)} times the bound`,
    ends.filter(Boolean).join(', '),
    ...describePlaces(outcome),
    ...describeSharedUsage(outcome),
    `the seeder sent ${seederCopies.toFixed(2)} copies, and all sent ${copiesEach.toFixed(2)} for each machine, ` +
      `in ${writesEach.toFixed(1)} TCP writes a piece`,
    `mean receiver: ${describe(outcome.receiver)}`,
    `busiest one:   ${describe(outcome.busiest)}`,
    `seeder:        ${describe(outcome.seeder)}`,
  ];
  console.log(lines.join('\n  '));
  if (unfinished > 0) process.exitCode = 1;
}

/** Returns one line per place, unless all receivers have the same. */
function describePlaces({ times, places, boundMs }: SwarmOutcome): string[] {
  const present = PLACES.filter((place) => places.includes(place));
  if (present.length === 1) return [];
  return present.map((place) => {
    const sorted = times.filter((_, at) => places[at] === place).sort((a, b) => a - b);
    const took = (time: number): string => (Number.isFinite(time) ? seconds(time * boundMs) : 'unfinished');
    const first = took(sorted[0]);
    const median = took(sorted[sorted.length >> 1]);
    const last = took(sorted.at(-1)!);
    return `${sorted.length} ${PLACE_NAMES[place]}: first ${first}, median ${median}, last ${last}`;
  });
}

function describeSharedUsage({ airCopies, airMs = 0, trunkCopies, trunkBackCopies = 0 }: SwarmOutcome): string[] {
  const lines: string[] = [];
  if (airCopies !== undefined) {
    lines.push(`the air carried ${airCopies.toFixed(2)} copies per laptop, and was busy for ${seconds(airMs)}`);
  }
  if (trunkCopies !== undefined) {
    lines.push(`the trunk carried ${trunkCopies.toFixed(2)} copies, and ${trunkBackCopies.toFixed(2)} back`);
  }
  return lines;
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(3)} s`;
}

function describe({ connections, packets, packetsByKind }: Cost): string {
  const kinds = Object.entries(packetsByKind).flatMap(([kind, count]) =>
    count > 0 ? `${Math.round(count)} ${kind}` : [],
  );
  return `${Number(connections.toFixed(1))} connections, ${Math.round(packets)} packets in (${kinds.join(', ')})`;
}
