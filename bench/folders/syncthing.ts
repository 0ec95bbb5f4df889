import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Program, startProgram } from '../program.ts';
import { FOLDER, type FolderSystem, type Seat } from './system.ts';

const PORT = 22_000;

/** All machines are paired with each other, so that followers can help each other. It watches with its shortest delay. */
export const syncthing: FolderSystem = {
  name: 'syncthing',
  async start(publisher, followers) {
    const seats = [publisher, ...followers];
    const devices = seats.map((seat) => ({ id: createIdentity(seat), host: seat.machine.host }));
    const running: Program<unknown>[] = [];
    for (const seat of seats) {
      writeFileSync(join(dataOf(seat), 'config.xml'), settings(seat, seat === publisher, devices));
      // STMONITORED keeps it from starting a second process, which would do the work.
      const command = ['env', 'STMONITORED=1', 'syncthing', 'serve', '--no-browser', `--home=${dataOf(seat)}`] as const;
      running.push(await seat.machine.run(() => startProgram(command, async () => {})));
    }
    return {
      update: async () => {},
      async stop() {
        await Promise.all(running.map((program) => program.stop('SIGKILL')));
      },
    };
  },
};

function dataOf({ home }: Seat): string {
  return join(home, 'data');
}

/** @returns the ID of the device */
function createIdentity(seat: Seat): string {
  const args = ['generate', `--home=${dataOf(seat)}`, '--no-default-folder', '--skip-port-probing'];
  const { stdout, stderr, error } = spawnSync('syncthing', args, { encoding: 'utf8' });
  const id = /Device ID: (\S+)/.exec(stdout + stderr)?.[1];
  if (id === undefined) throw new Error(`syncthing generate failed: ${error?.message ?? stderr}`);
  return id;
}

/** It contacts nothing but these devices, and does not sync each file to the disk. */
function settings({ home }: Seat, isPublisher: boolean, devices: readonly { id: string; host: string }[]): string {
  const off = ['globalAnnounce', 'localAnnounce', 'relays', 'nat', 'crashReporting'];
  return `<configuration version="36">
  <folder id="${FOLDER}" path="${join(home, FOLDER)}" type="${isPublisher ? 'sendonly' : 'receiveonly'}" rescanIntervalS="3600"
    fsWatcherEnabled="${isPublisher}" fsWatcherDelayS="1">
    ${devices.map(({ id }) => `<device id="${id}"/>`).join('')}
    <disableFsync>true</disableFsync>
  </folder>
  ${devices.map(({ id, host }) => `<device id="${id}" compression="always"><address>tcp://${host}:${PORT}</address></device>`).join('')}
  <gui enabled="false"/>
  <options>
    <listenAddress>tcp://0.0.0.0:${PORT}</listenAddress>
    ${off.map((name) => `<${name}Enabled>false</${name}Enabled>`).join('')}
    <urAccepted>-1</urAccepted><autoUpgradeIntervalH>0</autoUpgradeIntervalH>
    <reconnectionIntervalS>5</reconnectionIntervalS><setLowPriority>false</setLowPriority>
  </options>
</configuration>`;
}
