import { once } from 'node:events';
import { createServer, get, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

export interface Counters {
  readonly uploaded: number;
  readonly downloaded: number;
}

/** An announce on its way to the tracker. */
export interface Recorded extends Counters {
  /** The recorder's `run` when it arrived. */
  readonly run: number;
  readonly sha1: string;
  /** Percent-encoded, as is `key`. */
  readonly peerId: string;
  readonly key: string;
  /** Empty for a regular announce. */
  readonly event: string;
  readonly left: number;
  /** As the tracker sees it. */
  readonly host: string;
  readonly port: number;
  /** `lost` if the tracker or the client closed the connection before the reply. */
  outcome: 'waiting' | 'accepted' | 'lost' | `refused: ${string}`;
}

/**
 * A reverse proxy for one client, which records its announces. If one side closes the connection, it closes the other. It shortens the
 * intervals in the replies, so that a client announces when its user asks for it, while the tracker lets no peer expire.
 */
export class Recorder implements AsyncDisposable {
  readonly announces: Recorded[] = [];
  /** The number of the client's current run. Its counters begin at zero in each. */
  run = 0;
  /** If set, the client seems to be behind a router with this address. */
  router: string | undefined;
  /** Called before the client gets the reply. */
  onAccepted: ((announce: Recorded) => void) | undefined;
  readonly #server = createServer((request, response) => this.#pass(request, response));
  readonly #trackerPort: number;

  static async start(trackerPort: number): Promise<Recorder> {
    const recorder = new Recorder(trackerPort);
    await once(recorder.#server.listen(0, '127.0.0.1'), 'listening');
    return recorder;
  }

  private constructor(trackerPort: number) {
    this.#trackerPort = trackerPort;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Waits until all announces that were sent so far are recorded: this request queues behind them. */
  async catchUp(): Promise<void> {
    await fetch(this.url);
  }

  async beginRun(): Promise<void> {
    await this.catchUp();
    this.run++;
  }

  /** The sum of the highest counters that the tracker has accepted in each run. */
  get reported(): Counters {
    const accepted = this.announces.filter(({ outcome }) => outcome === 'accepted');
    const runs = [...Map.groupBy(accepted, ({ run }) => run).values()];
    const sum = (counter: keyof Counters) =>
      runs.reduce((bytes, run) => bytes + Math.max(...run.map((announce) => announce[counter])), 0);
    return { uploaded: sum('uploaded'), downloaded: sum('downloaded') };
  }

  /** The announces, one on each line, without repetitions. */
  get transcript(): string {
    const lines = this.announces.map(
      (each) =>
        `run ${each.run}  ${each.sha1.slice(0, 4)}  ${each.peerId} key ${each.key}  ${each.host}:${each.port}  ` +
        `${each.event.padEnd(9)} up ${each.uploaded} down ${each.downloaded} left ${each.left}  ${each.outcome}`,
    );
    return lines.filter((line, i) => line !== lines[i - 1]).join('\n');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #pass(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = request.url!;
    response.setHeader('Connection', 'close');
    if (!path.startsWith('/announce/')) return void response.writeHead(404).end();
    const announce = this.#record(path, this.router ?? request.socket.remoteAddress!);
    const headers = { 'X-Forwarded-For': announce.host };
    const forwarded = get({ host: '127.0.0.1', port: this.#trackerPort, path, headers, agent: false });
    // Errors also reject the promises below.
    forwarded.on('error', () => {});
    response.on('close', () => forwarded.destroy());
    try {
      const [reply] = (await once(forwarded, 'response')) as [IncomingMessage];
      const body = (await buffer(reply)).toString('latin1');
      announce.outcome =
        body.includes('8:intervali') && !body.includes('failure reason') ? 'accepted' : `refused: ${body}`;
      if (announce.outcome === 'accepted') this.onAccepted?.(announce);
      response.statusCode = reply.statusCode!;
      response.end(this.#hurried(body, announce), 'latin1');
    } catch {
      announce.outcome = 'lost';
      response.destroy();
    }
  }

  /** After `started` or a failure, Transmission heeds `min interval` only from its next announce on, so that one must come by itself. */
  #hurried(reply: string, announce: Recorded): string {
    const before = this.announces[this.announces.indexOf(announce) - 1];
    const isFresh = announce.event === 'started' || before?.outcome !== 'accepted';
    return reply.replace(isFresh ? /(interval)i\d+e/g : /(min interval)i\d+e/, '$1i1e');
  }

  #record(path: string, host: string): Recorded {
    const raw = (name: string) => new RegExp(`[?&]${name}=([^&]*)`).exec(path)?.[1] ?? '';
    const text = (name: string) =>
      raw(name).replace(/%(..)/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)));
    const announce: Recorded = {
      run: this.run,
      sha1: Buffer.from(text('info_hash'), 'latin1').toString('hex'),
      peerId: raw('peer_id'),
      key: raw('key'),
      event: text('event'),
      uploaded: Number(text('uploaded')),
      downloaded: Number(text('downloaded')),
      left: Number(text('left')),
      host,
      port: Number(text('port')),
      outcome: 'waiting',
    };
    this.announces.push(announce);
    return announce;
  }
}
