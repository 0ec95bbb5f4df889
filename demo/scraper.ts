// Two peers ask their tracker only every few minutes. This client asks all the time, so that the pages have requests to show.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Instance } from './instance.ts';

const PAUSE_MS = 100;
const REQUEST_MS = 10_000;

/** Asks an instance for the number of peers of a content, again and again, as a BitTorrent client does by HTTP. */
export class Scraper implements AsyncDisposable {
  answered = 0;
  failed = 0;
  #isStopped = false;
  readonly #running: Promise<void>;

  constructor({ url }: Instance, sha1: string) {
    this.#running = this.#run(`${url}scrape?info_hash=${sha1.replace(/../g, '%$&')}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async #run(url: string): Promise<void> {
    while (!this.#isStopped) {
      const isAnswered = await scrape(url).catch(() => false);
      if (isAnswered) this.answered++;
      else this.failed++;
      await sleep(PAUSE_MS);
    }
  }
}

async function scrape(url: string): Promise<boolean> {
  const response = await fetch(url, { signal: AbortSignal.timeout(REQUEST_MS) });
  return (await response.text()).startsWith('d5:files');
}
