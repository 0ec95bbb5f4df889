// The `xs=` of a magnet link: URLs of its torrent file. Strangers name them, so the rules for web seeds apply.

import { MAX_WEB_SEEDS } from '../../../bittorrent/bep19.ts';
import type { Metainfo } from '../../../bittorrent/metainfo.ts';
import { Backoff } from '../../../runtime/backoff.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { fetchTorrent } from './fetch-torrent.ts';
import { asFailure, shownUrl, type WebError, type WebErrorCode } from './web-error.ts';
import {
  FIRST_FORGET_MS,
  FIRST_REST_MS,
  LONGEST_FORGET_MS,
  LONGEST_REST_MS,
  LONGEST_RETRY_AFTER_MS,
  type WebSeedProblem,
} from './web-seed.ts';

export interface TorrentUrlsOptions {
  readonly urls: readonly string[];
  /** 20 bytes. */
  readonly infoHash: Uint8Array;
  /** Receives a torrent with that info hash. */
  readonly found: (metainfo: Metainfo) => void;
  /** Receives a problem when a URL first fails, and when it fails in another way. */
  readonly tell: (problem: WebSeedProblem) => void;
}

/** Asks all URLs at the same time, and again after failures, until its scope closes. */
export class TorrentUrls {
  readonly #scope: Scope;
  readonly #options: TorrentUrlsOptions;
  /** The latest of each URL. */
  readonly #problems = new Map<string, WebSeedProblem>();
  readonly #failures = new Map<string, WebErrorCode>();

  constructor(scope: Scope, options: TorrentUrlsOptions) {
    this.#scope = scope;
    this.#options = options;
    for (const url of options.urls) scope.spawn(() => this.#keepAsking(url));
  }

  get problems(): WebSeedProblem[] {
    return [...this.#problems.values()];
  }

  /** The URLs that are worth waiting for, without their secrets: they have not failed, or their server is only busy. */
  get promising(): string[] {
    const isPromising = (url: string) => !this.#failures.has(url) || this.#failures.get(url) === 'FAILED';
    return this.#options.urls.filter(isPromising).map(shownUrl);
  }

  /** Says why the torrent file has not arrived. */
  get obstacle(): string {
    const [problem] = this.#problems.values();
    return problem?.message ?? `waiting for the link's torrent file ${shownUrl(this.#options.urls[0])}`;
  }

  async #keepAsking(url: string): Promise<void> {
    const afterFailure = new Backoff({ firstMs: FIRST_REST_MS, longestMs: LONGEST_REST_MS });
    const afterWrongFile = new Backoff({ firstMs: FIRST_FORGET_MS, longestMs: LONGEST_FORGET_MS });
    for (;;) {
      const error = await this.#ask(url);
      if (!error || this.#scope.isClosed) return;
      this.#failed(url, error);
      if (error.code === 'NOT_ALLOWED') return;
      const backoff = error.code === 'NO_FILE' ? afterWrongFile : afterFailure;
      const askedMs = Math.min(error.retryAfterMs ?? 0, LONGEST_RETRY_AFTER_MS);
      await this.#scope.sleep(Math.max(backoff.next(), askedMs));
    }
  }

  /** @returns undefined if the torrent has arrived */
  async #ask(url: string): Promise<WebError | undefined> {
    const { infoHash, found } = this.#options;
    const result = await fetchTorrent(this.#scope, new URL(url), infoHash).catch(asFailure);
    if (result instanceof Error) return result;
    if (this.#scope.isClosed) return undefined;
    this.#failures.delete(url);
    this.#problems.delete(url);
    if (result.omittedWebSeeds > 0)
      this.#report(url, `has too many web seeds: only the first ${MAX_WEB_SEEDS} are used`);
    found(result);
    return undefined;
  }

  #failed(url: string, { code, message }: WebError): void {
    if (this.#failures.get(url) === code) return;
    this.#failures.set(url, code);
    this.#report(url, `is not used: ${message}`);
  }

  #report(fullUrl: string, what: string): void {
    const url = shownUrl(fullUrl);
    const problem = { url, message: `the link's torrent file ${url} ${what}`, files: [] };
    this.#problems.set(fullUrl, problem);
    this.#options.tell(problem);
  }
}
