import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { TEST_CERTIFICATE, TEST_KEY } from '../../../peer/discovery/trackers/testing/test-certificate.ts';

type Options = Partial<Pick<TestSite, 'bytes' | 'headers' | 'ranges' | 'hasLength' | 'stops'>> & {
  readonly isSecure?: boolean;
};

/** A web server on loopback that has one file under every path. A test may change its fields at any time. */
export class TestSite {
  /** Small enough that no machine waits for another. */
  bytes: Buffer = randomBytes(200_000);
  headers: OutgoingHttpHeaders = { etag: '"1"' };
  /** `careless` ignores `If-Range`. */
  ranges: 'right' | 'none' | 'careless' = 'right';
  hasLength = true;
  /** What the next replies do at the middle of the file. */
  stops: ('cut' | 'hold')[] = [];
  /** Replaces `send`. */
  answer: (request: IncomingMessage, response: ServerResponse) => unknown = (...both) => this.send(...both);
  readonly requests: Pick<IncomingMessage, 'method' | 'url' | 'headers'>[] = [];
  /** How many it has accepted. */
  connections = 0;
  readonly #held: { response: ServerResponse; rest: Buffer }[] = [];
  #origin = '';

  static async start(t: TestContext, { isSecure, ...fields }: Options = {}): Promise<TestSite> {
    const site = Object.assign(new TestSite(), fields);
    const server = isSecure ? createSecureServer({ cert: TEST_CERTIFICATE, key: TEST_KEY }) : createServer();
    server.on('connection', () => site.connections++);
    server.on('request', (request, response) => {
      site.requests.push({ method: request.method, url: request.url, headers: request.headers });
      site.answer(request, response);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close().closeAllConnections());
    site.#origin = `${isSecure ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
    return site;
  }

  get sha256(): string {
    return hash('sha256', this.bytes);
  }

  get half(): number {
    return this.bytes.length >> 1;
  }

  /** The `Range` of each request. */
  get askedRanges(): (string | undefined)[] {
    return this.requests.map(({ headers }) => headers.range);
  }

  url(path = 'file.bin'): string {
    return `${this.#origin}/${path}`;
  }

  /** Replaces the file with another one of the same length. */
  change(headers: OutgoingHttpHeaders = { etag: '"2"' }): void {
    this.bytes = randomBytes(this.bytes.length);
    this.headers = headers;
  }

  /** Completes the replies that are held. */
  release(): void {
    for (const { response, rest } of this.#held.splice(0)) response.end(rest);
  }

  cutHeld(): void {
    for (const { response } of this.#held.splice(0)) response.destroy();
  }

  send(request: IncomingMessage, response: ServerResponse): void {
    const { bytes, half } = this;
    const start = this.#startFor(request);
    response.writeHead(start > 0 ? 206 : 200, {
      ...this.headers,
      ...(this.hasLength && { 'content-length': bytes.length - start }),
      ...(start > 0 && { 'content-range': `bytes ${start}-${bytes.length - 1}/${bytes.length}` }),
    });
    const stop = this.stops.shift();
    if (!stop) return void response.end(bytes.subarray(start));
    response.flushHeaders();
    response.write(bytes.subarray(start, half));
    if (stop === 'hold') this.#held.push({ response, rest: bytes.subarray(half) });
    else setImmediate(() => response.socket?.end());
  }

  #startFor({ headers }: IncomingMessage): number {
    const validators = [undefined, this.headers.etag, this.headers['last-modified']];
    const isCurrent = validators.includes(headers['if-range'] as string | undefined);
    const isGranted = this.ranges === 'careless' || (this.ranges === 'right' && isCurrent);
    return isGranted ? Number(/\d+/.exec(headers.range ?? '') ?? 0) : 0;
  }
}
