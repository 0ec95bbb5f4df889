/**
 * bittorrent-tracker, the usual tracker in JavaScript (npm), run by the same Node.js as ours. It is installed on demand from
 * its own package.json in this folder, so it is not a dependency of the project.
 */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { announcedPort } from '../program.ts';
import { type RunningServer, type ServerUnderTest, startPinned } from '../server.ts';
import { freePort } from './free-port.ts';

const HERE = import.meta.dirname;

export const bittorrentTracker: ServerUnderTest = {
  name: 'bittorrent-tracker',
  durable: false,
  echo: false,
  maxPeers: 60_000,
  start: () => start([]),
};

/** Starts it for WebSocket only. */
export function startWebtorrentTracker(): Promise<RunningServer> {
  return start(['websocket']);
}

async function start(args: readonly string[]): Promise<RunningServer> {
  install();
  const script = join(HERE, 'bittorrent-tracker-server.mjs');
  return startPinned([process.execPath, script, `${await freePort()}`, ...args], announcedPort);
}

/** Runs no install scripts: the native modules are optional and only serve WebRTC. */
function install(): void {
  if (existsSync(join(HERE, 'node_modules', 'bittorrent-tracker'))) return;
  execFileSync('npm', ['ci', '--ignore-scripts', '--prefix', HERE], { stdio: ['ignore', 'ignore', 'inherit'] });
}
