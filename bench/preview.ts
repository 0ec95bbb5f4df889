import { mkdirSync, writeFileSync } from 'node:fs';
import { browserMissing, type Page, TestBrowser } from '../test/browser/browser.ts';
import { PeerDaemon } from '../test/browser/peer-daemon.ts';
import { typePath } from '../test/browser/send-steps.ts';
import { Stage } from '../test/peer/stage.ts';
import { JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { builtPages } from './runner/install.ts';
import { option, POSITIVE_COUNT, UsageError } from './runner/options.ts';
import { format } from './table.ts';

const PATIENCE_MS = 10 * 60_000;

await runBenchmark({
  description: 'Measures the preview of a large folder in Chromium, with a real peer.',
  options: {
    files: option(POSITIVE_COUNT, 100_000, 'files in the folder'),
    folders: option(POSITIVE_COUNT, 100, 'subfolders that they are spread over'),
    json: JSON_OPTION,
  },
  check() {
    if (browserMissing) throw new UsageError(browserMissing);
  },
  subject: builtPages,
  async run({ files, folders }, report) {
    await using cleanUp = new AsyncDisposableStack();
    const stage = await Stage.open({ after: (close) => cleanUp.defer(close as () => Promise<void>) });
    for (let index = 0; index < folders; index++) mkdirSync(stage.path(`large/part-${index}`), { recursive: true });
    for (let index = 0; index < files; index++) {
      writeFileSync(stage.path(`large/part-${index % folders}/measurement-${index}.csv`), String(index));
    }
    const peer = await PeerDaemon.start(stage, 'peer');
    await using browser = await TestBrowser.start();
    const results: Record<string, number> = {};
    await browser.visit(`${peer.url}share`, {}, async (page) => {
      page.setDefaultTimeout(PATIENCE_MS);
      const time = async (step: string, act: () => Promise<unknown>) => {
        const beganMs = performance.now();
        await act();
        results[`${step}, ms`] = performance.now() - beganMs;
      };
      const shown = () => page.locator('.file-tree').waitFor();
      const reply = page.waitForResponse('**/previews');
      await time('first preview', () => typePath(page, stage.path('large')).then(shown));
      results['its reply, kB'] = Number((await reply).headers()['content-length']) / 1_000;
      results['open a subfolder, ms'] = await clickMs(page, 'Files in part-0');
      results['untick a file, ms'] = await clickMs(page, 'part-0/measurement-0.csv');
      results['untick all, ms'] = await clickMs(page, 'large');
      results['tick all, ms'] = await clickMs(page, 'large');
      await clickMs(page, 'part-0/measurement-0.csv');
      await page.getByRole('button', { name: 'Share now' }).click();
      await time('check, hash and share', () => page.getByText('Stop sharing').waitFor());
      await page.getByRole('textbox', { name: 'Path' }).focus();
      await time('next preview, with exclusions and changes', () => page.keyboard.press('Enter').then(shown));
    });
    report.results({ files, folders, results });
    report.table([['step', 'result'], ...Object.entries(results).map(([step, value]) => [step, format(value, 0)])]);
  },
});

/** Returns the time from a click until the browser has drawn its result. */
async function clickMs(page: Page, label: string): Promise<number> {
  return await page.evaluate(`new Promise((resolve) => {
    const beganMs = performance.now();
    document.querySelector('.file-tree [aria-label="${label}"]').click();
    requestAnimationFrame(() => setTimeout(() => resolve(performance.now() - beganMs)));
  })`);
}
