/** The ways to give a file to a room. All their programs but the sender's command and `curl` run beforehand. */

import { join } from 'node:path';
import { Crowd, type Verb } from '../../test/network/crowd/crowd.ts';
import { LibtorrentPeer } from '../../test/network/crowd/libtorrent-peer.ts';
import type { Arrival, Room, RoomFile, RoomMachine } from '../../test/network/crowd/room.ts';
import { startNginx } from './nginx.ts';

export const SYSTEM_NAMES = ['share', 'send', 'libtorrent', 'curl'] as const;
export type SystemName = (typeof SYSTEM_NAMES)[number];

const DEADLINE_MS = 600_000;

export interface System {
  /** Resolves when the job is done. */
  handOut(file: RoomFile, to: readonly RoomMachine[]): Promise<readonly Arrival[]>;
  /** Returns the process that receives, if one keeps running. */
  pidOf?(machine: RoomMachine): number;
  /** Closes the file and its copies, which will be deleted. */
  release?(file: RoomFile, to: readonly RoomMachine[]): Promise<unknown>;
}

/** @param program the launcher of Swarmkeeper */
export async function startSystems(
  names: readonly SystemName[],
  room: Room,
  program: string,
): Promise<Map<SystemName, System>> {
  const crowd = new Crowd(room, { program, deadlineMs: DEADLINE_MS });
  if (names.some(isOurs)) await crowd.start();
  const systems = new Map<SystemName, System>();
  for (const name of new Set(names)) {
    systems.set(name, isOurs(name) ? swarmkeeper(room, crowd, name) : await { libtorrent, curl }[name](room));
  }
  return systems;
}

export function isOurs(name: SystemName): name is Verb {
  return name === 'share' || name === 'send';
}

/** Runs the commands of the README, which must find the machines of a whole room themselves. */
function swarmkeeper(room: Room, crowd: Crowd, verb: Verb): System {
  return {
    handOut(file, machines) {
      const to = machines.length === room.receivers.length ? 'all' : machines;
      return crowd.handOut(verb, file, { to, keepsEdits: verb === 'send' });
    },
    pidOf: (machine) => crowd.pidOf(machine),
  };
}

async function libtorrent(room: Room): Promise<System> {
  const start = (machine: RoomMachine) => LibtorrentPeer.start(room, machine, DEADLINE_MS);
  const [seeder, ...peers] = await Promise.all([room.sender, ...room.receivers].map(start));
  const peerOn = (machine: RoomMachine) => peers[room.receivers.indexOf(machine)];
  return {
    async handOut(file, to) {
      const leechers = to.map(peerOn);
      const torrent = await seeder.seed(file);
      // A peer without the torrent would refuse connections, and the others would wait before they try again.
      await Promise.all(leechers.map((peer) => peer.add(file, torrent)));
      const addresses = leechers.map(({ address }) => address);
      return await Promise.all(
        leechers.map((peer, i) => peer.download(file, [seeder.address, ...addresses.slice(0, i)])),
      );
    },
    pidOf: (machine) => peerOn(machine).pid,
    release: (file, to) => Promise.all([seeder, ...to.map(peerOn)].map((peer) => peer.remove(file))),
  };
}

async function curl(room: Room): Promise<System> {
  await startNginx(room);
  const download = async ({ name }: RoomFile, machine: RoomMachine): Promise<Arrival> => {
    const url = `http://${room.sender.host}/${name}`;
    const { code, stderr } = await room.start(machine, ['curl', '-fsSO', url]).ended(DEADLINE_MS);
    if (code !== 0) throw new Error(`curl failed on ${machine.name}: ${stderr}`);
    return { path: join(machine.home, name), atMs: performance.now() };
  };
  return { handOut: (file, to) => Promise.all(to.map((machine) => download(file, machine))) };
}
