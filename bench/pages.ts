import { browserMissing, type Page, TestBrowser } from '../test/browser/browser.ts';
import { madeUpPeer } from './pages/made-up-peer.ts';
import { JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { builtPages } from './runner/install.ts';
import { option, POSITIVE, POSITIVE_COUNT, UsageError } from './runner/options.ts';
import type { Report } from './runner/report.ts';
import { format } from './table.ts';

/** The project's target. */
const LEAST_FRAMES_PER_SECOND = 50;
/** Leaves out loading, and compiling code for the first events. */
const SETTLE_MS = 2_500;

interface Frames {
  readonly page: string;
  readonly framesPerSecond: number;
  /** Time between two frames, milliseconds. */
  readonly p99Ms: number;
  readonly longestMs: number;
}

await runBenchmark({
  description: "Measures how smoothly Chromium draws a peer's pages with many downloads.",
  options: {
    downloads: option(POSITIVE_COUNT, 200, 'downloads that all advance ten times per second'),
    pieces: option(POSITIVE_COUNT, 50_000, 'pieces of the one whose map is shown'),
    seconds: option(POSITIVE, 10, 'for how long frames are counted on each page'),
    json: JSON_OPTION,
  },
  check() {
    if (browserMissing) throw new UsageError(browserMissing);
  },
  subject: builtPages,
  async run({ downloads, pieces, seconds }, report) {
    await using peer = await madeUpPeer({ downloads, pieces });
    await using browser = await TestBrowser.start();
    const scenes = [
      [`${downloads} downloads`, '/'],
      [`a map of ${pieces} pieces`, `/downloads/${peer.sha1}`],
    ] as const;
    const results: Frames[] = [];
    for (const [page, path] of scenes) {
      await browser.visit(peer.url + path, { still: false }, async (tab) => {
        await tab.getByText('A film that somebody made').first().waitFor();
        await tab.waitForTimeout(SETTLE_MS);
        results.push({ page, ...(await countFrames(tab, seconds)) });
      });
    }
    report.results({ downloads, pieces, seconds, results });
    reportFrames(report, results);
  },
});

/** Frame times, as the browser reports them to the page. */
async function countFrames(tab: Page, seconds: number): Promise<Omit<Frames, 'page'>> {
  const times = (await tab.evaluate(
    `new Promise((resolve) => {
      const times = [];
      const frame = (time) => {
        times.push(time);
        if (time - times[0] < ${seconds * 1_000}) requestAnimationFrame(frame);
        else resolve(times);
      };
      requestAnimationFrame(frame);
    })`,
  )) as number[];
  const gaps = times.slice(1).map((time, i) => time - times[i]);
  const sorted = gaps.toSorted((a, b) => a - b);
  return {
    framesPerSecond: (1_000 * gaps.length) / (times[times.length - 1] - times[0]),
    p99Ms: sorted[Math.floor(0.99 * (sorted.length - 1))],
    longestMs: sorted[sorted.length - 1],
  };
}

function reportFrames(report: Report, results: readonly Frames[]): void {
  const rows = results.map(({ page, framesPerSecond, p99Ms, longestMs }) => [
    page,
    format(framesPerSecond, 1),
    `${format(p99Ms, 0)} ms`,
    `${format(longestMs, 0)} ms`,
  ]);
  report.table([['page', 'frames/s', '99 % within', 'longest'], ...rows]);
  for (const { page, framesPerSecond } of results)
    report.atLeast(`${page}, frames/s`, LEAST_FRAMES_PER_SECOND, framesPerSecond);
}
