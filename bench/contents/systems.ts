/** The peers that share and download many contents. All traffic stays on loopback. */
import type { ChildProcess } from 'node:child_process';
import { Agent, request } from 'node:http';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { type Program, startProgram } from '../program.ts';
import { announced } from '../transfer/events.ts';

export interface PeerSettings {
  /** The peer's data folder. */
  readonly home: string;
  readonly trackerPort: number;
}

export interface RunningPeer {
  readonly program: Program<unknown>;
  /** Begins to share the files that `start` was given. */
  share(): Promise<void>;
  sha1s(): Promise<string[]>;
}

export interface ContentsSystem {
  readonly name: string;
  /** Starts a peer. Resolves when it takes commands. */
  start(place: PeerSettings, files?: readonly string[]): Promise<RunningPeer>;
  /** Starts one program that downloads all these contents. */
  get(place: PeerSettings, sha1s: readonly string[], folder: string): Promise<Program<{ done: Promise<void> }>>;
}

const BUSY = 429;
const BUSY_WAIT_MS = 1_000;

export function swarmkeeper(launcher: string): ContentsSystem {
  const options = ({ home, trackerPort }: PeerSettings) => [
    ...['--data', home, '--tracker', `127.0.0.1:${trackerPort}`],
    ...['--host', '127.0.0.1', '--interface', '127.0.0.1', '--json'],
  ];
  return {
    name: 'swarmkeeper',
    async start(place, files = []) {
      const command = [launcher, 'peer', '--api-port', '0', ...options(place)] as const;
      const program = await startProgram(command, (child) => announced(child, 'listening'));
      const call = apiAt(Number(program.ready.apiPort));
      await call('peer').catch(async (error) => {
        await program.stop();
        throw error;
      });
      return {
        program,
        async share() {
          for (const path of files) while ((await call('shares', { path })) === undefined) await delay(BUSY_WAIT_MS);
        },
        async sha1s() {
          const { contents } = (await call('contents')) as { contents: { sha1: string }[] };
          return contents.map(({ sha1 }) => sha1);
        },
      };
    },
    get: (place, sha1s, folder) =>
      startProgram([launcher, 'get', ...sha1s, '-o', folder, ...options(place)], allDone(sha1s.length)),
  };
}

/** Returns a function that calls a peer's API. Its result is undefined if the peer is too busy. */
function apiAt(port: number) {
  const agent = new Agent({ keepAlive: true });
  return (route: string, body?: object) =>
    new Promise<unknown>((resolve, reject) => {
      const sending = body && { method: 'POST', headers: { 'content-type': 'application/json' } };
      const asking = request({ host: '127.0.0.1', port, path: `/api/v1/${route}`, agent, ...sending }, (reply) => {
        const { statusCode = 0 } = reply;
        json(reply).then((answer) => {
          if (statusCode < 300) resolve(answer);
          else if (statusCode === BUSY) resolve(undefined);
          else reject(new Error(`the peer refused ${route}: ${JSON.stringify(answer)}`));
        }, reject);
      });
      asking.on('error', reject).end(body && JSON.stringify(body));
    });
}

function allDone(count: number) {
  return async (child: ChildProcess) => ({
    done: new Promise<void>((resolve) => {
      let done = 0;
      createInterface({ input: child.stdout! }).on('line', (line) => {
        if (JSON.parse(line).event === 'done' && ++done === count) resolve();
      });
    }),
  });
}
