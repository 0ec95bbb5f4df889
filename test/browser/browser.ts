import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { type Browser, type BrowserContext, chromium, type Page, type Response } from 'playwright-core';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { DEADLINE_MS } from '../../src/runtime/testing/wait-for.ts';
import { findProgram, missingPrograms } from '../harness/programs.ts';

export type { Page };

const BUILT_PAGES = join(import.meta.dirname, '../../dist/web/index.html');

/**
 * For a test's `skip`: what is missing for browser tests and how to get it, or false if nothing is.
 * @throws Error if something is missing and CI=true, because no test may be skipped there
 */
export const browserMissing: string | false = missingPrograms('chromium') || missingPages();

function missingPages(): string | false {
  if (existsSync(BUILT_PAGES)) return false;
  const message = 'the pages are not built; run npm run build:web';
  if (process.env.CI === 'true') throw new Error(message);
  return message;
}

export interface VisitOptions {
  readonly theme?: 'light' | 'dark';
  /** Width of the window in CSS pixels. By default it is a desktop's. */
  readonly width?: number;
  readonly height?: number;
  /** Other servers that the page may contact, for example `http://127.0.0.1:6970`. */
  readonly servers?: readonly string[];
  /** Headers to send with every request. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Ignores console messages about refused requests, because the test causes them. */
  readonly refusals?: true;
  /** Ignores console messages about invalid input, because the test enters some. */
  readonly badInput?: true;
  /** Ignores console messages about the status 503, because the test causes it. */
  readonly unavailable?: true;
  /** Ignores console messages about scripts and requests that the browser blocked, because the test tries them. */
  readonly blocked?: true;
  /** Ignores console messages about servers that are stopping or unreachable, because the test stops them. */
  readonly serversMayGo?: true;
  /** Accepts certificates that the browser does not know, as a user can after a warning. */
  readonly anyCertificate?: true;
  /** Turns animations off, so that screenshots and audits are reproducible. True by default. */
  readonly still?: boolean;
}

/**
 * Waits until an expression is true on the page. The page itself evaluates it again and again, so that it misses no state that soon ends.
 * Playwright's own `waitForFunction` evaluates text only once, because the page's content security policy forbids the next time.
 */
export async function waitOnPage(page: Page, expression: string): Promise<void> {
  await page.waitForFunction(`() => ${expression}`);
}

/** Features of Chromium that the tests turn off. */
const DISABLED_FEATURES = [
  // Each new window would load pages for its address bar, which doubles the time of a visit.
  ...[
    'WebUIOmniboxPopup',
    'WebUIOmniboxAimPopup',
    'PreloadTopChromeWebUI',
    'InitialWebUI',
    'SpareRendererForSitePerProcess',
  ],
  // This list replaces that of Playwright, so it repeats the features that contact other servers or change how pages load.
  ...[
    'AimEnabled',
    'LensOverlay',
    'MediaRouter',
    'NetworkTimeServiceQuerying',
    'OptimizationHints',
    'PreconnectToSearch',
  ],
  ...['DestroyProfileOnBrowserClose', 'HttpsFirstBalancedModeAutoEnable', 'HttpsUpgrades', 'PaintHolding'],
].join();

/** The same engine without the browser around it. A visit takes half the CPU time. */
const HEADLESS_SHELL = '/usr/bin/chromium-headless-shell';

const CHEAPER = [
  // There is no GPU, and Chromium would imitate one.
  '--disable-gpu',
  '--disable-software-rasterizer',
  // A page is closed before its optimized code has paid off.
  '--js-flags=--no-turbofan,--no-maglev',
];

export interface BrowserOptions {
  /** Further features of Chromium to turn off. */
  readonly without?: readonly string[];
  /** Runs the whole browser even if the headless shell is installed. Only that loads the icon of a page, for example. */
  readonly whole?: boolean;
}

/** Headless Chromium. `await using` closes it. */
export class TestBrowser implements AsyncDisposable {
  readonly #browser: Browser;

  static async start({
    without = [],
    whole = scaled({ usual: false, soak: true }),
  }: BrowserOptions = {}): Promise<TestBrowser> {
    // Chromium's sandbox does not work for root. It is not necessary, because the tests open only our own pages.
    const args = process.getuid?.() === 0 ? ['--no-sandbox'] : [];
    const executablePath = !whole && existsSync(HEADLESS_SHELL) ? HEADLESS_SHELL : findProgram('chromium')!;
    const options = {
      executablePath,
      args: [
        ...args,
        ...CHEAPER,
        '--disable-dev-shm-usage',
        `--disable-features=${[DISABLED_FEATURES, ...without].join()}`,
      ],
      timeout: DEADLINE_MS,
    };
    return new TestBrowser(await chromium.launch(options));
  }

  private constructor(browser: Browser) {
    this.#browser = browser;
  }

  /**
   * Opens a page in a new browser profile and calls `use` with it. Afterwards checks that the page logged no errors or warnings
   * to the console and contacted no other server.
   */
  async visit(url: string, options: VisitOptions, use: (page: Page) => Promise<void>): Promise<void> {
    const { theme = 'light', width = 1_280, height = 900, still = true } = options;
    const context = await this.#browser.newContext({
      colorScheme: theme,
      viewport: { width, height },
      reducedMotion: still ? 'reduce' : 'no-preference',
      locale: 'en-GB',
      ignoreHTTPSErrors: options.anyCertificate === true,
      ...(options.headers !== undefined && { extraHTTPHeaders: { ...options.headers } }),
    });
    try {
      const watch = new PageWatch(context, url, options);
      context.setDefaultTimeout(DEADLINE_MS);
      const page = await context.newPage();
      await page.goto(url);
      await use(page);
      watch.assertClean();
    } finally {
      await context.close();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#browser.close();
  }
}

/** Chromium's error messages for a server that is unreachable or disconnects during a reply. */
const SERVER_GONE =
  /net::ERR_(CONNECTION_\w+|SOCKET_NOT_CONNECTED|EMPTY_RESPONSE|INCOMPLETE_CHUNKED_ENCODING|FAILED|ABORTED)/;

const UNAVAILABLE = /status of 503/;

/** The API closes the connection with a 503 only when its server stops, or cannot load any routes (`LazyApp`). */
function isFromStoppingServer(response: Response): boolean {
  return response.status() === 503 && response.headers().connection === 'close';
}

/** Collects errors of all pages in a browser context. */
class PageWatch {
  readonly #faults: string[] = [];
  /** One URL for each request that a stopping server refused. The reply arrives before the console message about it. */
  readonly #refusedAtStop: string[] = [];

  constructor(context: BrowserContext, url: string, options: VisitOptions) {
    const { servers = [], serversMayGo, refusals, badInput, unavailable, blocked } = options;
    const known = new Set([url, ...servers].map((each) => new URL(each).origin));
    context.on('request', (request) => {
      const { origin, protocol } = new URL(request.url());
      if (/^https?:$/.test(protocol) && !known.has(origin))
        this.#faults.push(`contacted another server: ${request.url()}`);
    });
    context.on('response', (response) => {
      if (isFromStoppingServer(response)) this.#refusedAtStop.push(response.url());
    });
    context.on('console', (message) => {
      if (message.type() !== 'error' && message.type() !== 'warning') return;
      if (serversMayGo && SERVER_GONE.test(message.text())) return;
      if (serversMayGo && UNAVAILABLE.test(message.text()) && this.#takeRefusal(message.location().url)) return;
      if (blocked && /^Blocked |Content Security Policy|CORS policy|net::ERR_FAILED/.test(message.text())) return;
      if (unavailable && UNAVAILABLE.test(message.text())) return;
      if (badInput && /status of (400|422)/.test(message.text())) return;
      if (refusals && /status of (401|403|404|409)/.test(message.text())) return;
      this.#faults.push(`${message.type()} on the console: ${message.text()} (${message.location().url})`);
    });
    context.on('weberror', (error) => this.#faults.push(`uncaught error: ${error.error().stack}`));
  }

  assertClean(): void {
    assert.deepEqual(this.#faults, []);
  }

  /** Each refusal excuses one message, so a 503 from the restarted server is still a fault. */
  #takeRefusal(url: string): boolean {
    const index = this.#refusedAtStop.indexOf(url);
    if (index >= 0) this.#refusedAtStop.splice(index, 1);
    return index >= 0;
  }
}

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

interface Axe {
  run(options: { readonly resultTypes: readonly string[] }): Promise<AxeResults>;
}

interface AxeResults {
  readonly violations: readonly {
    readonly id: string;
    readonly help: string;
    readonly nodes: readonly { readonly target: readonly unknown[]; readonly failureSummary?: string }[];
  }[];
}

/**
 * Audits the current state of the page with axe-core: WCAG A and AA, and axe's best practices. Fails on any violation.
 * @param what names the page in the message of a failed test
 */
export async function assertAccessible(page: Page, what = page.url()): Promise<void> {
  // Load axe through the debugger, because the page's content security policy blocks other scripts and must stay active.
  if (await page.evaluate("typeof axe === 'undefined'")) await page.evaluate(AXE);
  const { violations } = await page.evaluate(() =>
    // Details of the rules that passed take most of the time, and nothing reads them.
    (globalThis as unknown as { axe: Axe }).axe.run({ resultTypes: ['violations'] }),
  );
  const found = violations.flatMap(({ id, help, nodes }) =>
    nodes.map(({ target, failureSummary }) => `${id}: ${help}: ${target.join(' ')}: ${failureSummary}`),
  );
  assert.deepEqual(found, [], what);
}

export interface View {
  readonly colorScheme: 'light' | 'dark';
  /** CSS pixels. */
  readonly width: number;
}

/** Returns the tables that are wider than their place, so that the user would have to scroll to see all columns. */
const CUT_TABLES = `[...document.querySelectorAll('.table-scroll')]
  .filter((box) => box.scrollWidth > box.clientWidth)
  .map((box) => box.querySelector('caption').textContent)`;

/** Audits a page in several views without loading it again. Neither the page nor a table may be too wide for the window. */
export async function assertAccessibleIn(page: Page, views: readonly View[]): Promise<void> {
  for (const { colorScheme, width } of views) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 900 });
    // Colours and sizes change with the next frame.
    await page.evaluate('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))');
    await assertAccessible(page, `${page.url()} in ${colorScheme}, ${width} pixels wide`);
    const wide = await page.evaluate('document.documentElement.scrollWidth - document.documentElement.clientWidth');
    assert.ok(Number(wide) <= 0, `${page.url()} is ${wide} pixels wider than a window of ${width}`);
    assert.deepEqual(await page.evaluate(CUT_TABLES), [], `${page.url()} cuts off tables in a window of ${width}`);
  }
}
