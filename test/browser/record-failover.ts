// npm run demo:record: runs the demo, watches the address that it prints, and writes the animation of the README.
// It takes screenshots at a steady rate, and ffmpeg joins those around the failover. Nothing is staged or sped up.

import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '../../src/api/schemas.ts';
import { missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { browserMissing, type Page, TestBrowser } from './browser.ts';

const DEMO = join(import.meta.dirname, '../../demo/main.ts');
const ANIMATION = join(import.meta.dirname, '../../docs/images/failover.gif');
const FRAMES_PER_SECOND = 10;
const FRAMES_BEFORE_KILL = 2.5 * FRAMES_PER_SECOND;
const FRAMES_AFTER_END = 3 * FRAMES_PER_SECOND;
const MAX_FRAMES = 60 * FRAMES_PER_SECOND;
/** Pixels. */
const WIDTH = 800;
const MARGIN = 12;

const missing = browserMissing || missingPrograms('ffmpeg');
if (missing) throw new Error(missing);

await using browser = await TestBrowser.start();
await using demo = new RunningProcess(process.execPath, [DEMO, '--keep']);
try {
  await demo.until('the download', () => demo.stdout.includes('The download is at'));
  const url = /Watch the cluster: +(\S+)/.exec(demo.stdout)![1];
  const options = {
    width: WIDTH,
    height: 900,
    still: false,
    servers: await membersOf(url),
    serversMayGo: true,
  } as const;
  await browser.visit(url, options, async (page) => {
    const frames = await film(page);
    const box = await page.getByRole('region', { name: 'Cluster', exact: true }).boundingBox();
    await demo.until('the end of the demo', () => demo.stdout.includes('databases agree'));
    encode(frames, box!);
  });
} finally {
  // This lets the demo delete its folder.
  demo.kill('SIGINT');
  console.log((await demo.ended()).stdout);
}
console.log(`Wrote ${ANIMATION} (${Math.round(statSync(ANIMATION).size / 1_000)} kB)`);

async function membersOf(url: string): Promise<string[]> {
  const { members } = (await (await fetch(`${url}api/v1/cluster`)).json()) as Cluster;
  return members.map(({ address, clientPort }) => `http://${address}:${clientPort}`);
}

/** Returns PNG images from shortly before the master dies until shortly after the new slave has caught up. */
async function film(page: Page): Promise<Buffer[]> {
  const lastStep = page.getByRole('list', { name: 'Steps of the last failover' }).getByText('Caught up');
  const frames: Buffer[] = [];
  const startMs = performance.now();
  let killedAt = 0;
  let caughtUpAt = 0;
  while (frames.length < caughtUpAt + FRAMES_AFTER_END) {
    if (frames.length > MAX_FRAMES) throw new Error('the page did not show the whole failover');
    const frame = await page.screenshot();
    // A slow screenshot is repeated, so that the animation keeps the real pace.
    const dueMs = () => startMs + (1_000 * frames.length) / FRAMES_PER_SECOND - performance.now();
    while (dueMs() <= 0) frames.push(frame);
    if (!demo.stdout.includes('Killed')) killedAt = frames.length;
    if (!(await lastStep.isVisible())) caughtUpAt = frames.length;
    await sleep(Math.max(0, dueMs()));
  }
  return frames.slice(Math.max(0, killedAt - FRAMES_BEFORE_KILL));
}

function encode(frames: readonly Buffer[], { y, height }: { y: number; height: number }): void {
  const crop = `crop=${WIDTH}:${Math.ceil(height) + 2 * MARGIN}:0:${Math.floor(y) - MARGIN}`;
  const palette = 'split[a][b];[a]palettegen[colours];[b][colours]paletteuse=dither=none';
  const input = ['-f', 'image2pipe', '-framerate', String(FRAMES_PER_SECOND), '-i', '-'];
  execFileSync('ffmpeg', ['-v', 'error', '-y', ...input, '-vf', `${crop},${palette}`, ANIMATION], {
    input: Buffer.concat(frames),
  });
}
