import { missingPrograms } from '../test/harness/programs.ts';
import { Room } from '../test/network/crowd/room.ts';
import { MIB } from './memory-use.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { LAUNCHER } from './runner/install.ts';
import { namesOf, option, POSITIVE_COUNT, SIZE, selection, UsageError, type Values } from './runner/options.ts';
import { format } from './table.ts';
import { openSite, type Site } from './url/site.ts';

/** Returns the command that fetches the site's file into a machine's home folder. */
type Fetcher = (site: Site) => string[];

const SYSTEMS = {
  swarmkeeper: ({ url, sha256, certFile }) => [
    ...['env', `NODE_EXTRA_CA_CERTS=${certFile}`],
    ...[LAUNCHER, 'get', url, '--sha256', sha256, '--share', '--no-seed', '--json'],
  ],
  curl: ({ url, certFile }) => ['curl', '-fsSO', '--cacert', certFile, url],
} satisfies Record<string, Fetcher>;

const LAN_MBITS = 1_000;
const UPLINK_MBITS = 100;
/** A command may take twice as long as the uplink needs for a copy to each machine, and this much more. */
const SPARE_MS = 60_000;

interface Figures {
  /** Of the file, across the uplink. */
  readonly copies: number;
  /** Until the last command has ended. */
  readonly seconds: number;
}

const OPTIONS = {
  systems: selection(namesOf(SYSTEMS), 'what to compare'),
  machines: option(POSITIVE_COUNT, 16, 'machines that fetch the file'),
  size: option(SIZE, '64M', 'of the file'),
  data: DATA_OPTION,
  json: JSON_OPTION,
};

await runBenchmark({
  description: 'Measures `swarmkeeper get URL` on many machines behind a slow uplink, against curl. Needs root.',
  options: OPTIONS,
  examples: ['--systems swarmkeeper --machines 4 --size 32M'],
  check() {
    const missing = missingPrograms('nginx', 'curl');
    if (missing) throw new UsageError(missing);
  },
  async run(options, report) {
    const { systems, machines, size } = options;
    report.lines(
      `${format(size / MIB, 1)} MiB behind ${UPLINK_MBITS} Mbit/s; ${machines} machines at ${LAN_MBITS} Mbit/s`,
    );
    const figures: Partial<Record<keyof typeof SYSTEMS, Figures>> = {};
    for (const name of systems) {
      await report.attempt(name, async () => {
        figures[name] = await runTrial(SYSTEMS[name], options);
      });
    }
    const rows = Object.entries(figures).map(([name, own]) => [name, format(own.copies, 2), format(own.seconds, 2)]);
    report.results({ machines, bytes: size, figures });
    report.table([['', 'copies across the uplink', 'seconds'], ...rows]);
    report.atMost('copies across the uplink', 1.1, figures.swarmkeeper?.copies);
    report.atLeast('seconds: curl / ours', 6, Number(figures.curl?.seconds) / Number(figures.swarmkeeper?.seconds));
  },
});

/** Each trial has a new room and a new file, so no machine remembers anything. @throws Error if a copy is missing or wrong */
async function runTrial(fetcher: Fetcher, { machines, size, data }: Values<typeof OPTIONS>): Promise<Figures> {
  await using room = new Room({ receivers: machines, mbits: LAN_MBITS, parent: scratchFolder(data) });
  const site = await openSite(room, size, UPLINK_MBITS);
  const copyMs = (size * 8) / (UPLINK_MBITS * 1_000);
  const deadlineMs = Math.ceil(2 * machines * copyMs + SPARE_MS);
  const beganMs = performance.now();
  await Promise.all(
    room.receivers.map(async (machine) => {
      const { code, signal, stdout, stderr } = await room.start(machine, fetcher(site)).ended(deadlineMs);
      if (code !== 0)
        throw new Error(`the command on ${machine.name} ended with ${signal ?? code}:\n${stdout}${stderr}`);
    }),
  );
  const figures = { copies: site.copies(), seconds: (performance.now() - beganMs) / 1000 };
  for (const machine of room.receivers) await site.verify(machine);
  return figures;
}
