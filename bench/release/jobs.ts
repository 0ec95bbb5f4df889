/** The main jobs of peer and tracker. Each runs once with one version, and returns its costs. Less is better. */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { makeRandomFile } from '../../test/harness/random-file.ts';
import { processSeconds, restingSeconds } from '../cpu-use.ts';
import { SERVER_CPU } from '../cpus.ts';
import { smallFiles } from '../folders/changes.ts';
import { runLoad } from '../load.ts';
import { SWARM_SIZE } from '../measure.ts';
import { emptyBytes, MIB, memoryMib } from '../memory-use.ts';
import { type ProgramOptions, startProgram } from '../program.ts';
import { announced } from '../transfer/events.ts';
import { waitForTables } from '../wait-for-tables.ts';

export interface Sizes {
  readonly idleSeconds: number;
  readonly mib: number;
  readonly files: number;
  readonly peers: number;
  readonly loadSeconds: number;
}

export interface Setting extends Sizes {
  readonly launcher: string;
  /** Keeps the files to share between the runs. */
  readonly folder: string;
}

export interface Figure {
  readonly name: string;
  readonly unit: 'ms' | 'µs' | 'MiB';
  readonly value: number;
  /** The start dominates it, so it is also compared with an empty Node program. */
  readonly isStart?: boolean;
}

export const JOBS = {
  commands,
  idle,
  small: smallGet,
  large: ({ mib, ...setting }) => transfer(setting, `${mib} MiB`, (path) => makeRandomFile(path, mib * MIB)),
  files: ({ files, ...setting }) => transfer(setting, `${files} files`, smallFiles(files, files)),
  announces,
} satisfies Record<string, (setting: Setting) => Promise<Figure[]>>;

type Place = Pick<Setting, 'launcher' | 'folder'>;

/** Returns the CPU time of a command. Bash tells it to a millisecond, and /proc only to ten. */
export function commandMs(command: readonly string[]): number {
  const script = 'TIMEFORMAT="%3U %3S"; { time "$@" >/dev/null 2>&3; } 3>&2 2>&1';
  const said = execFileSync('bash', ['-c', script, 'bash', ...command], { encoding: 'utf8', stdio: 'pipe' });
  const [user, system] = said.replaceAll(',', '.').split(' ').map(Number);
  return (user + system) * 1000;
}

async function commands({ launcher }: Setting): Promise<Figure[]> {
  return ['--version', '--help'].map((name) => startFigure(name, commandMs([launcher, name])));
}

async function idle(setting: Setting): Promise<Figure[]> {
  await using tracker = await start(setting, ['tracker'], 'listening');
  // The peer starts only afterwards, because it would find the tracker and ask it.
  const [trackerSeconds, trackerBytes] = await Promise.all([restingSeconds(tracker.pid), emptyBytes(tracker.pid)]);
  await using peer = await start(setting, ['peer'], 'listening');
  const peerSeconds = await restingSeconds(peer.pid);
  await delay(setting.idleSeconds * 1000);
  return [
    startFigure('start of a peer', peerSeconds * 1000),
    startFigure('start of a tracker', trackerSeconds * 1000),
    { name: 'idle peer, private', unit: 'MiB', value: memoryMib(peer.pid, 'private') },
    { name: 'empty tracker, private', unit: 'MiB', value: trackerBytes / MIB },
  ];
}

async function smallGet(setting: Setting): Promise<Figure[]> {
  const path = join(setting.folder, 'note');
  makeRandomFile(path, 1_000);
  await using _sharing = await start(setting, ['share', path], 'seeding');
  const home = mkdtempSync(join(setting.folder, 'home-'));
  const ms = commandMs(['env', '-C', home, `HOME=${home}`, setting.launcher, 'get', 'note', '--no-seed']);
  execFileSync('cmp', [path, join(home, 'note')]);
  return [startFigure('get of 1 kB', ms)];
}

async function transfer(place: Place, name: string, make: (path: string) => unknown): Promise<Figure[]> {
  const [path, copies] = [join(place.folder, name), join(place.folder, 'copies')];
  if (!existsSync(path)) make(path);
  await using sharing = await start(place, ['share', path], 'seeding');
  // The last copy goes only now, so the new one gets its memory before the host of a virtual machine reclaims it.
  rmSync(copies, { recursive: true, force: true });
  mkdirSync(copies);
  await using getting = await start(place, ['get', name, '-o', copies], 'done');
  const figures = Object.entries({ share: sharing, get: getting }).flatMap(([command, { pid }]): Figure[] => [
    { name: `${command} of ${name}`, unit: 'ms', value: processSeconds(pid) * 1000 },
    peakFigure(`${command} of ${name}`, pid),
  ]);
  execFileSync('diff', ['--recursive', '--brief', path, join(copies, name)]);
  return figures;
}

async function announces(setting: Setting): Promise<Figure[]> {
  const { peers, loadSeconds } = setting;
  await using tracker = await start(setting, ['tracker'], 'listening', { cpus: [SERVER_CPU] });
  const server = { pid: tracker.pid, port: Number(tracker.ready.clientPort) };
  const population = { peers, hashes: Math.ceil(peers / SWARM_SIZE) };
  const figures: Figure[] = [];
  for (const [phase, name] of [
    ['arrivals', 'announce that changes'],
    ['steady', 'announce by UDP'],
    ['http', 'announce by HTTP'],
  ] as const) {
    const load = (seconds: number) => runLoad(phase, server, population, { seconds, warmup: 0 });
    // V8 compiles the hot code meanwhile. A peer can arrive only once.
    if (phase !== 'arrivals') await load(loadSeconds / 2);
    const before = await waitForTables(server);
    const { ok, acknowledged } = await load(loadSeconds);
    if (!ok) throw new Error(`${setting.launcher}: wrong or missing answers in the phase ${phase}`);
    // New peers reach the tables after a delay that differs between versions.
    const after = phase === 'arrivals' ? await waitForTables(server) : await restingSeconds(server.pid);
    figures.push({ name, unit: 'µs', value: ((after - before) * 1e6) / acknowledged });
  }
  return [...figures, peakFigure(`tracker with ${peers} peers`, server.pid)];
}

/** Starts a command as a new user, and waits for an event. */
async function start({ launcher, folder }: Place, args: string[], event: string, options: ProgramOptions = {}) {
  const home = mkdtempSync(join(folder, 'home-'));
  const command = ['env', `HOME=${home}`, launcher, ...args, '--json'] as const;
  const program = await startProgram(command, (child) => announced(child, event), { cwd: home, ...options });
  return { ...program, [Symbol.asyncDispose]: () => program.stop() };
}

function startFigure(name: string, value: number): Figure {
  return { name, unit: 'ms', value, isStart: true };
}

function peakFigure(name: string, pid: number): Figure {
  return { name: `${name}, peak`, unit: 'MiB', value: memoryMib(pid, 'peak') };
}
