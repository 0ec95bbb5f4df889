import { join } from 'node:path';
import { Lan } from '../test/network/lan.ts';
import type { Path } from '../test/network/switch.ts';
import { runBenchmark } from './runner/benchmark.ts';
import { sources } from './runner/install.ts';
import type { Report } from './runner/report.ts';
import { format } from './table.ts';

const FLOW = join(import.meta.dirname, 'utp/flow.ts');
const SECONDS = 6;
/** Two flows need some time to find their shares. */
const LONG_SECONDS = 12;
const MBIT_BYTES = 125_000;
const LEAST_OF_TCP = 0.8;

interface Case {
  readonly name: string;
  /** In both directions. */
  readonly path: Path;
  readonly mtu?: number;
}

const CASES: readonly Case[] = [
  { name: '1 % loss', path: { delayMs: 25, loss: 0.01, mbits: 20 } },
  { name: '5 % loss', path: { delayMs: 25, loss: 0.05, mbits: 20 } },
  { name: 'reordering and duplication', path: { delayMs: 25, jitterMs: 2, duplicates: 0.05, mbits: 20 } },
  { name: 'an MTU of 1280', path: { delayMs: 25, mbits: 20 }, mtu: 1_280 },
  { name: 'a link of 20 Mbit/s', path: { delayMs: 25, mbits: 20 } },
];

/** Sends as much as possible for some seconds. @returns the rate in Mbit/s */
async function flow(lan: Lan, from: string, to: string, transport: 'tcp' | 'utp', seconds = SECONDS): Promise<number> {
  const { address } = lan.host(to);
  const port = transport === 'tcp' ? '7000' : '7001';
  // A busy machine delays our processes, but not the TCP of its kernel.
  const run = (host: string, ...args: string[]) =>
    lan.run(host, 'nice', ['-n', '-15', process.execPath, FLOW, ...args]);
  await using receiver = run(to, 'receive', transport, address, port, `${seconds}`);
  await receiver.until('it listens', () => receiver.jsonLines.some(({ event }) => event === 'listening'));
  await using _ = run(from, 'send', transport, address, port);
  const { bytes } = await receiver.until('the time is over', () =>
    receiver.jsonLines.find(({ event }) => event === 'received'),
  );
  return Number(bytes) / seconds / MBIT_BYTES;
}

await runBenchmark({
  description: "Compares our uTP with the kernel's TCP on bad networks. Needs root.",
  options: {},
  subject: sources,
  run: (_, report) => compare(report),
});

async function compare(report: Report): Promise<void> {
  await using lan = await Lan.open(CASES.flatMap((_, i) => [`from${i}`, `to${i}`]));
  for (const [i, { path, mtu = 1_500 }] of CASES.entries()) {
    await lan.among([`from${i}`, `to${i}`], path);
    for (const name of [`from${i}`, `to${i}`]) lan.ip(name, `link set eth0 mtu ${mtu}`);
  }
  const measure = (transport: 'tcp' | 'utp') =>
    Promise.all(CASES.map((_, i) => flow(lan, `from${i}`, `to${i}`, transport)));
  const tcp = await measure('tcp');
  const utp = await measure('utp');
  const plain = CASES.length - 1;
  const together = await Promise.all(
    (['tcp', 'utp'] as const).map((each) => flow(lan, `from${plain}`, `to${plain}`, each, LONG_SECONDS)),
  );

  const row = (name: string, rates: readonly number[]) => [name, ...rates.map((rate) => format(rate, 1))];
  const rows = CASES.map(({ name }, i) => row(name, [tcp[i], utp[i]]));
  report.table([['Mbit/s', 'TCP', 'uTP'], ...rows, row('both on one link', together)]);
  for (const [i, { name }] of CASES.entries()) report.atLeast(`${name}: uTP / TCP`, LEAST_OF_TCP, utp[i] / tcp[i]);
  report.atLeast('TCP beside uTP / TCP alone', LEAST_OF_TCP, together[0] / tcp[plain]);
}
