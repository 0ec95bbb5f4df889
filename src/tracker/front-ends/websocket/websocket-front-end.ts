import { type IncomingMessage, STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import type { WebSocket, WebSocketServer } from 'ws';
import type { MemberId, ReplicatedLog } from '../../../cluster/replicated-log.ts';
import { parseIp, withoutZone } from '../../../net/address.ts';
import { sourceNetwork } from '../../../net/source-network.ts';
import type { Logger } from '../../../runtime/logger.ts';
import type { WebSocketSettings } from '../../base/configuration.ts';
import type { WebSocketRequest } from '../../base/connections.ts';
import { COUNTER, type Counters } from '../../base/counters.ts';
import { KIND_BROWSERS } from '../../base/messages/forward-messages.ts';
import { NETWORK_BLOCKED, networkSetOf } from '../../state/blocked-networks.ts';
import { AdmissionQueue, type Judge } from './admission.ts';
import { BrowserSocket, CLOSE_GOING_AWAY } from './browser-socket.ts';
import { ClientMessageError, MAX_MESSAGE_BYTES, parseClientMessage } from './client-messages.ts';
import { Switchboard } from './switchboard.ts';
import { Allowance, MAX_SOCKETS } from './websocket-limits.ts';

export interface WebSocketFrontEndOptions extends WebSocketSettings {
  readonly log: Pick<ReplicatedLog, 'status' | 'on' | 'send'> & {
    claimMessages(kind: number, listener: (from: MemberId, message: Uint8Array) => void): void;
  };
  readonly judge: Judge;
  readonly counters: Counters;
  readonly logger: Pick<Logger, 'error'>;
}

const TURN_MS = 1_000;
/** If slow clients occupy more memory than this together, those that occupy most are disconnected. */
const MAX_HELD_BYTES = 128 << 20;

/** Serves WebTorrent clients. It runs on the main thread, which has the HTTP server and TLS, so it takes no time from other clients. */
export class WebSocketFrontEnd {
  readonly #origins: readonly string[] | undefined;
  readonly #socketsPerSource: number;
  readonly #counters: Counters;
  readonly #logger: Pick<Logger, 'error'>;
  readonly #switchboard: Switchboard;
  readonly #queue: AdmissionQueue;
  /** With the address of each. */
  readonly #browsers = new Map<BrowserSocket, string>();
  readonly #sources = new Map<string, Allowance>();
  readonly #stopFollowing: () => void;
  #server: Promise<WebSocketServer | undefined> | undefined;
  /** Undefined while a turn would have nothing to do. */
  #turns: NodeJS.Timeout | undefined;
  #blocked = networkSetOf([]);
  #isClosed = false;

  constructor({ log, judge, counters, logger, origins, socketsPerSource }: WebSocketFrontEndOptions) {
    this.#origins = origins;
    this.#socketsPerSource = socketsPerSource;
    this.#counters = counters;
    this.#logger = logger;
    const switchboard = new Switchboard((to, message) => log.send(to, message), counters);
    this.#switchboard = switchboard;
    this.#queue = new AdmissionQueue(judge, switchboard);
    log.claimMessages(KIND_BROWSERS, (from, message) => {
      switchboard.hear(from, message);
      this.#scheduleTurns();
    });
    this.#stopFollowing = log.on('members', (status) => {
      switchboard.follow(status);
      this.#scheduleTurns();
    });
    switchboard.follow(log.status);
    this.#scheduleTurns();
  }

  get sockets(): number {
    return this.#browsers.size;
  }

  get peers(): number {
    return this.#switchboard.peers;
  }

  /** Completes the handshake or refuses it. Takes ownership of the socket. */
  async accept({ request, socket, head, client }: WebSocketRequest): Promise<void> {
    socket.on('error', destroy);
    this.#server ??= newServer().catch((error: Error) => {
      this.#logger.error(`cannot serve WebSocket: ${error.message}; check the installation, then restart the instance`);
      return undefined;
    });
    const server = await this.#server;
    const allowance = client === undefined ? undefined : this.#allowanceOf(client);
    const refusal = this.#refusal(request, client, allowance);
    if (refusal === undefined && server !== undefined) {
      server.handleUpgrade(request, socket, head, (webSocket) => this.#serve(webSocket, socket, client!, allowance!));
      return;
    }
    this.#counters[COUNTER.websocketRefused]++;
    const [status, reason] = refusal ?? [503, 'this instance cannot serve WebSocket; its log says why'];
    const headers = `Content-Type: text/plain\r\nContent-Length: ${reason.length}\r\nConnection: close`;
    socket.end(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${headers}\r\n\r\n${reason}`, () => socket.destroy());
  }

  /** Refuses these networks from now on, and closes their sockets. */
  block(networks: readonly string[]): void {
    this.#blocked = networkSetOf(networks);
    for (const [browser, client] of this.#browsers) if (this.#isBlocked(client)) browser.terminate();
  }

  #isBlocked(client: string): boolean {
    const ip = parseIp(withoutZone(client));
    return ip !== undefined && this.#blocked.has(ip, 0, ip.length);
  }

  /** Closes all sockets. Can be called twice. */
  close(): void {
    this.#isClosed = true;
    this.#scheduleTurns();
    this.#stopFollowing();
    this.#switchboard.close();
    for (const browser of this.#browsers.keys()) {
      browser.close(CLOSE_GOING_AWAY, 'this instance of the tracker stops');
      browser.terminate();
    }
  }

  #refusal(
    { headers: { origin } }: IncomingMessage,
    client: string | undefined,
    allowance: Allowance | undefined,
  ): [number, string] | undefined {
    const origins = this.#origins;
    if (origins?.length === 0) return [403, 'this tracker does not serve WebSocket; use its http or udp address'];
    // Only browsers send an origin. Other programs could send any.
    if (origin !== undefined && origins?.includes(origin) === false) {
      return [403, 'pages of this site may not use this tracker (--websocket-origin)'];
    }
    if (allowance === undefined) return [400, 'the reverse proxy does not say clearly who sent this request'];
    if (this.#isBlocked(client!)) return [403, NETWORK_BLOCKED];
    if (allowance.sockets >= allowance.maxSockets) {
      return [429, `your address has reached the limit of ${allowance.maxSockets} sockets (--address-sockets)`];
    }
    if (allowance.waitMs > 0) return [429, 'your address sends too much; try again later (--address-sockets)'];
    if (this.#isClosed || this.sockets >= MAX_SOCKETS) return [503, 'this instance takes no more sockets; try again'];
    return undefined;
  }

  #allowanceOf(client: string): Allowance {
    const source = sourceNetwork(client);
    const allowance = this.#sources.get(source) ?? new Allowance(this.#socketsPerSource);
    this.#sources.set(source, allowance);
    this.#scheduleTurns();
    return allowance;
  }

  #serve(webSocket: WebSocket, socket: Socket, client: string, allowance: Allowance): void {
    const browser = new BrowserSocket(webSocket, socket, allowance, (data) => this.#receive(browser, data));
    this.#browsers.set(browser, client);
    allowance.sockets++;
    allowance.use(1);
    webSocket.on('close', () => {
      this.#switchboard.leave(browser);
      this.#browsers.delete(browser);
      allowance.sockets--;
    });
  }

  #receive(browser: BrowserSocket, data: Buffer): void {
    try {
      const message = parseClientMessage(data.toString());
      if (message.type === 'announce') browser.allowance.use(message.offers.length);
      else if (message.type === 'scrape') browser.allowance.use(message.infoHashes.length);
      this.#queue.add(browser, message, data.length);
    } catch (error) {
      if (!(error instanceof ClientMessageError)) throw error;
      this.#switchboard.refuse(browser, error.subject, error.message);
    }
  }

  #turn(): void {
    const now = performance.now();
    this.#switchboard.turn();
    let heldBytes = 0;
    for (const browser of this.#browsers.keys()) {
      if (browser.turn(now)) this.#switchboard.expire(browser);
      heldBytes += browser.heldBytes;
    }
    if (heldBytes > MAX_HELD_BYTES) {
      const fairShare = MAX_HELD_BYTES / this.sockets;
      for (const browser of this.#browsers.keys()) if (browser.heldBytes > fairShare) browser.terminate();
    }
    for (const [source, allowance] of this.#sources) if (allowance.isUnused) this.#sources.delete(source);
    this.#scheduleTurns();
  }

  /** Starts or stops the timer. Each browser has a source, which outlasts it. */
  #scheduleTurns(): void {
    if (!this.#isClosed && (this.#sources.size > 0 || this.#switchboard.needsTurns)) {
      this.#turns ??= setInterval(() => this.#turn(), TURN_MS).unref();
    } else {
      clearInterval(this.#turns);
      this.#turns = undefined;
    }
  }
}

/** Most instances never see a browser, so the library is loaded for the first one. */
async function newServer(): Promise<WebSocketServer> {
  const { WebSocketServer } = await import('ws');
  return new WebSocketServer({
    noServer: true,
    clientTracking: false,
    autoPong: false,
    maxPayload: MAX_MESSAGE_BYTES,
    // Each part of a message takes far more memory than its bytes.
    maxFragments: 64,
    maxBufferedChunks: 256,
  });
}

function destroy(this: Socket): void {
  this.destroy();
}
