import assert from 'node:assert/strict';
import type { RequestListener, ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { Scope } from '../../../runtime/scope.ts';
import { TestClock } from '../../../runtime/testing/test-clock.ts';
import { stallReason } from '../../content/stall-reason.ts';
import { InProcessMachine } from '../../store/testing/in-process-machine.ts';
import { type TestContent, testContent } from '../../store/testing/test-content.ts';
import { scene, until } from '../testing/test-download.ts';
import { MAX_OPEN_PROBES, MAX_PROBES, SLOW_PROBE_MS } from './mirror-search.ts';
import { problemsIn, refusingUrl, sendRange, serve, UNKNOWN_HOST_URL, withWebSeeds } from './testing/test-web-seed.ts';
import { SILENCE_MS } from './web-error.ts';
import { MAX_PROBES_TOLD } from './web-problems.ts';
import { FIRST_FORGET_MS } from './web-seed.ts';
import { MAX_IN_USE, MAX_LISTED } from './web-seeds.ts';

const single = testContent([{ path: [], length: 300_000 }], { pieceLength: 65_536 });
const folder = testContent(
  Array.from({ length: 60 }, (_, i) => ({ path: [`file-${i}`], length: 20_000 })),
  { pieceLength: 16_384 },
);

const mirrors = (url: string, count: number) => Array.from({ length: count }, (_, i) => `${url}${i}/`);
const notFound: RequestListener = (_request, response) => response.writeHead(404).end();
const archive = (t: TestContext, content: TestContent) =>
  serve(t, (request, response) => sendRange(content, request, response));

/** The clock stands still until the test moves it, and the search begins with the first URL. */
async function search(t: TestContext, content: TestContent, urls: readonly string[]) {
  const clock = new TestClock();
  const random = { ...Scope.root().random, next: () => 0 };
  const scope = Scope.root({ clock, random, machine: new InProcessMachine() });
  const running = await scene(t, withWebSeeds(content, ...urls), { scope });
  const webSeeds = running.download.connections.webSeeds!;
  const failed = (count: number) =>
    until(`${count} have failed`, () => webSeeds.summary?.startsWith(`${count} `) === true);
  return { ...running, clock, webSeeds, failed };
}

describe('A long list of web seeds', () => {
  for (const [what, content] of Object.entries({ file: single, folder })) {
    it(`leads to the last of 400 for a ${what}, without waiting for a tick and with one request per mirror`, async (t) => {
      const lacking = await serve(t, notFound);
      const silent = await serve(t, () => {});
      const { finished, events, webSeeds } = await search(t, content, [
        ...mirrors(silent.url, 5),
        ...mirrors(await refusingUrl(t), 50),
        ...mirrors(UNKNOWN_HOST_URL, 44),
        ...mirrors(lacking.url, 300),
        (await archive(t, content)).url,
      ]);
      await finished();
      assert.ok(lacking.asked.length <= 300);
      assert.ok(problemsIn(events).length <= MAX_PROBES_TOLD + 1);
      assert.deepEqual([webSeeds.statuses().length, webSeeds.unlisted], [MAX_LISTED, 400 - MAX_LISTED]);
      assert.equal(webSeeds.statuses()[0].downloaded, content.info.size);
    });
  }

  it('passes mirrors whose file has the right size and other bytes', async (t) => {
    const stale = await archive(t, testContent([{ path: [], length: 300_000 }], { pieceLength: 65_536, seed: 2 }));
    await (await search(t, single, [...mirrors(stale.url, 10), (await archive(t, single)).url])).finished();
  });

  it('passes more silent mirrors than it probes at a time, and closes their connections in the end', async (t) => {
    const held: ServerResponse[] = [];
    const silent = await serve(t, (_request, response) => held.push(response));
    const { clock, finished } = await search(t, single, [...mirrors(silent.url, 20), (await archive(t, single)).url]);
    await until('all probes hang', () => held.length === MAX_PROBES);
    await clock.advance(SLOW_PROBE_MS);
    await finished();
    await until('their connections are closed', () => held.every(({ destroyed }) => destroyed));
  });

  it('limits its connections to silent mirrors, and gives them up', async (t) => {
    const { url, asked } = await serve(t, () => {});
    const { clock, webSeeds, failed } = await search(t, single, mirrors(url, 100));
    await clock.advance(SILENCE_MS - 1_000);
    await until('all probes hang', () => asked.length === MAX_OPEN_PROBES);
    assert.equal(webSeeds.statuses().length, MAX_OPEN_PROBES);
    await clock.advance(1_000);
    await failed(MAX_PROBES);
  });

  it('is not searched further once enough mirrors work', async (t) => {
    const { url, asked } = await serve(t, (request, response) => {
      if (request.headers.range === 'bytes=0-0') sendRange(single, request, response);
    });
    const { webSeeds, clock } = await search(t, single, mirrors(url, 400));
    const active = () => webSeeds.statuses().filter(({ state }) => state === 'active');
    await until('all slots are in use', () => active().length === MAX_IN_USE);
    await clock.advance(3_000);
    assert.ok(webSeeds.statuses().length <= 2 * MAX_PROBES, String(asked.length));
  });

  it('sums up the failures in one message, and in the reason of the stall', async (t) => {
    const lacking = await serve(t, notFound);
    const busy = await serve(t, (_request, response) => response.writeHead(503).end());
    const { webSeeds, failed, manager, download } = await search(t, single, [
      ...mirrors(lacking.url, 30),
      ...mirrors(await refusingUrl(t), 4),
      ...mirrors(busy.url, 2),
      `${lacking.url}?forbidden`,
    ]);
    await failed(37);
    await until('the summary', () => webSeeds.problems.length === MAX_PROBES_TOLD + 2);
    const summary =
      '37 of 37 web seeds have failed: 30 with a missing or different file, 4 unreachable, 2 busy or faulty, 1 at a forbidden address';
    assert.equal(webSeeds.problems.at(-1)?.message, summary);
    assert.ok(stallReason(manager.contents.get(download.sha1)!).message.startsWith(summary));
    assert.deepEqual([lacking.asked.length, webSeeds.allowed], [30, 36]);
  });

  it('asks a mirror for another file of the folder in the next round', async (t) => {
    const { url } = await serve(t, (request, response) => {
      if (request.url?.endsWith('/file-0')) notFound(request, response);
      else sendRange(folder, request, response);
    });
    const { failed, clock, download } = await search(t, folder, mirrors(url, 4));
    await failed(4);
    await clock.advance(1_000);
    await until('all other files', () => download.have.count === folder.info.pieceCount - 2);
  });

  for (const when of ['later', 'after a pause']) {
    it(`finds a repaired mirror ${when}`, async (t) => {
      let isRepaired = false;
      const { url } = await serve(t, (request, response) => {
        if (isRepaired && request.url?.startsWith('/7/')) sendRange(single, request, response);
        else notFound(request, response);
      });
      const { failed, clock, download, finished } = await search(t, single, mirrors(url, 10));
      await failed(10);
      isRepaired = true;
      if (when !== 'later') {
        download.content.pause();
        await download.content.resume();
      }
      await clock.advance(when === 'later' ? FIRST_FORGET_MS : 1_000);
      await finished();
    });
  }
});
