/** The ways to give a file or folder to a room. Peers and servers run beforehand. */

import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { missingLibtorrent, missingPrograms } from '../../test/harness/programs.ts';
import { Crowd, type Verb } from '../../test/network/crowd/crowd.ts';
import { LibtorrentPeer } from '../../test/network/crowd/libtorrent-peer.ts';
import type { Arrival, Room, RoomFile, RoomMachine } from '../../test/network/crowd/room.ts';
import { UsageError } from '../runner/options.ts';
import { startNginx } from './nginx.ts';
import { startRsyncDaemon } from './rsync-daemon.ts';

const RIVALS = ['libtorrent', 'curl', 'rsync'] as const;
type Rival = (typeof RIVALS)[number];

export const SYSTEM_NAMES = ['share', 'send', ...RIVALS] as const;
export type SystemName = (typeof SYSTEM_NAMES)[number];

/** At 10 Mbit/s, a server needs more than ten minutes to give 128 MiB to six machines. */
const DEADLINE_MS = 3_600_000;

/** If the shell is killed, `curl` must end too, or it would finish its download first. */
const FETCH_AND_UNPACK = 'setpriv --pdeathsig KILL curl -fsS "$0" | tar --extract';

const MISSING_FOR: Readonly<Record<Rival, () => string | false>> = {
  libtorrent: missingLibtorrent,
  curl: () => missingPrograms('nginx', 'curl'),
  rsync: () => missingPrograms('rsync'),
};

export interface System {
  /** Does the work that is not timed. */
  prepare?(file: RoomFile): void;
  /** Resolves when the job is done. */
  handOut(file: RoomFile): Promise<readonly Arrival[]>;
  /** Returns the process that receives, if one keeps running. */
  pidOf?(machine: RoomMachine): number;
}

/** @throws UsageError if a program of these systems is not installed */
export function checkSystems(names: readonly SystemName[]): void {
  for (const rival of RIVALS.filter((name) => names.includes(name))) {
    const missing = MISSING_FOR[rival]();
    if (missing) throw new UsageError(`${missing}, or leave ${rival} out of --systems`);
  }
}

/** @param program the launcher of Swarmkeeper */
export async function startSystem(name: SystemName, room: Room, program: string): Promise<System> {
  if (name === 'share' || name === 'send') return await swarmkeeper(room, name, program);
  return await { libtorrent, curl, rsync }[name](room);
}

/** Runs the commands of the README, which must find the machines of a whole room themselves. */
async function swarmkeeper(room: Room, verb: Verb, program: string): Promise<System> {
  const crowd = new Crowd(room, { program, deadlineMs: DEADLINE_MS });
  await crowd.start();
  return {
    handOut: (file) => crowd.handOut(verb, file, { to: 'all', keepsEdits: verb === 'send' }),
    pidOf: (machine) => crowd.pidOf(machine),
  };
}

async function libtorrent(room: Room): Promise<System> {
  const start = (machine: RoomMachine) => LibtorrentPeer.start(room, machine, DEADLINE_MS);
  const [seeder, ...leechers] = await Promise.all([room.sender, ...room.receivers].map(start));
  return {
    async handOut(file) {
      const torrent = await seeder.seed(file);
      // A peer without the torrent would refuse connections, and the others would wait before they try again.
      await Promise.all(leechers.map((peer) => peer.add(file, torrent)));
      const addresses = leechers.map(({ address }) => address);
      return await Promise.all(
        leechers.map((peer, i) => peer.download(file, [seeder.address, ...addresses.slice(0, i)])),
      );
    },
    pidOf: (machine) => leechers[room.receivers.indexOf(machine)].pid,
  };
}

/** A folder travels as one archive, because a request per file would be much slower. */
async function curl(room: Room): Promise<System> {
  await startNginx(room);
  const isFolder = ({ path }: RoomFile): boolean => statSync(path).isDirectory();
  const archiveOf = ({ path }: RoomFile): string => `${path}.tar`;
  const commandFor = (file: RoomFile): string[] => {
    const url = `http://${room.sender.host}/${encodeURIComponent(file.name)}`;
    if (isFolder(file)) return ['bash', '--norc', '-o', 'pipefail', '-c', FETCH_AND_UNPACK, `${url}.tar`];
    return ['curl', '-fsS', '-o', file.name, url];
  };
  return {
    prepare(file) {
      if (!isFolder(file)) return;
      execFileSync('tar', ['--create', '--file', archiveOf(file), file.name], { cwd: room.sender.home });
      execFileSync('sync', [archiveOf(file)]);
    },
    handOut: (file) => fetchOnAll(room, file, commandFor(file)),
  };
}

async function rsync(room: Room): Promise<System> {
  const url = await startRsyncDaemon(room, room.sender.home);
  // Without --inplace, it would write each file under a temporary name and then rename it.
  const command = ['rsync', '--archive', '--compress', '--inplace'];
  return { handOut: (file) => fetchOnAll(room, file, [...command, `${url}${file.name}`, '.']) };
}

/** Runs a command that downloads into the home folder, on all receivers at the same time. */
function fetchOnAll(room: Room, file: RoomFile, command: readonly string[]): Promise<Arrival[]> {
  const fetchOn = async (machine: RoomMachine): Promise<Arrival> => {
    const { code, stderr } = await room.start(machine, command).ended(DEADLINE_MS);
    if (code !== 0) throw new Error(`${command.join(' ')} failed on ${machine.name}: ${stderr}`);
    return { path: join(machine.home, file.name), atMs: performance.now() };
  };
  return Promise.all(room.receivers.map(fetchOn));
}
