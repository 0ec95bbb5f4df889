import type { Socket } from 'node:net';
import type { WebSocket } from 'ws';
import type { Id } from './client-messages.ts';
import type { Browser, WebPeer } from './switchboard.ts';
import { type Allowance, EXPIRY_MS } from './websocket-limits.ts';
import { writeTexts } from './write-texts.ts';

/** Proxies close a connection that is silent for a minute. */
export const PING_MS = 25_000;
/** A client that has sent nothing for this long, not even a pong, is gone. */
export const SILENCE_MS = 60_000;
/** While this much waits to be sent to a client, messages of other peers are dropped. Others must not be able to end its connection. */
const CONGESTED_BYTES = 256 << 10;
/** With this much, the client does not read the replies that it asks for, and is disconnected. */
const MAX_UNSENT_BYTES = 1 << 20;
/** Pings get no answer while this much waits to be sent. */
const MAX_BEFORE_PONG_BYTES = 256;
const BYTES_PER_UNIT = 1_024;

export const CLOSE_NORMAL = 1000;
export const CLOSE_GOING_AWAY = 1001;

/** The WebSocket of a client. It slows down a source that has used up its allowance, and notices clients that are gone. */
export class BrowserSocket implements Browser {
  readonly allowance: Allowance;
  readonly peers = new Map<Id, readonly WebPeer[]>();
  readonly #webSocket: WebSocket;
  readonly #socket: Socket;
  /** Times are in milliseconds of `performance.now`. */
  #heardAt = performance.now();
  #messageAt = this.#heardAt;
  #pingedAt = this.#heardAt;
  /** Received since the end of the last message. */
  #unfinishedBytes = 0;
  #resume: NodeJS.Timeout | undefined;
  /** All messages for a client that arise in one tick leave together. */
  #outgoing: string[] = [];
  #outgoingLength = 0;
  /** The sockets that have such messages. */
  static #toFlush: BrowserSocket[] = [];

  constructor(webSocket: WebSocket, socket: Socket, allowance: Allowance, onMessage: (data: Buffer) => void) {
    this.allowance = allowance;
    this.#webSocket = webSocket;
    this.#socket = socket;
    // The library closes the socket after an error, and tells the client why.
    webSocket.on('error', ignore);
    webSocket.on('message', (data) => {
      this.#messageAt = this.#heardAt;
      this.#unfinishedBytes = 0;
      allowance.use(1);
      onMessage(data as Buffer);
    });
    webSocket.on('ping', (data) => {
      allowance.use(1);
      // A waiting pong takes far more memory than its bytes, so a client that does not read gets no more.
      if (this.isOpen && socket.writableLength < MAX_BEFORE_PONG_BYTES) webSocket.pong(data);
    });
    socket.prependListener('data', (chunk: Buffer) => {
      this.#heardAt = performance.now();
      this.#unfinishedBytes += chunk.length;
      // A packet costs something even if it is tiny.
      allowance.use(chunk.length / BYTES_PER_UNIT + 0.25);
    });
    socket.on('data', () => this.#throttle());
  }

  get isOpen(): boolean {
    return this.#webSocket.readyState === this.#webSocket.OPEN;
  }

  /** The memory that the client occupies by sending or reading slowly. */
  get heldBytes(): number {
    return this.#unfinishedBytes + this.#unsentBytes;
  }

  get #unsentBytes(): number {
    return this.#outgoingLength + this.#socket.writableLength;
  }

  reply(message: string): void {
    if (this.#unsentBytes > MAX_UNSENT_BYTES) this.terminate();
    else this.#send(message);
  }

  relay(message: string): boolean {
    if (this.#unsentBytes > CONGESTED_BYTES) return false;
    this.#send(message);
    return true;
  }

  /** Call this once a second. @returns true once in PING_MS */
  turn(now: number): boolean {
    if (now - this.#pingedAt < PING_MS) return false;
    this.#pingedAt = now;
    if (this.#resume === undefined && now - this.#heardAt > SILENCE_MS) this.terminate();
    else if (now - this.#messageAt > EXPIRY_MS) this.close(CLOSE_NORMAL, 'no announce for three intervals');
    else this.#webSocket.ping();
    return true;
  }

  close(code: number, reason: string): void {
    this.#webSocket.close(code, reason);
  }

  terminate(): void {
    clearTimeout(this.#resume);
    this.#webSocket.terminate();
  }

  #send(message: string): void {
    this.#outgoingLength += message.length;
    if (this.#outgoing.push(message) > 1) return;
    if (BrowserSocket.#toFlush.push(this) === 1) process.nextTick(BrowserSocket.#flushAll);
  }

  static #flushAll(): void {
    for (const browser of BrowserSocket.#toFlush.splice(0)) {
      if (browser.isOpen) writeTexts(browser.#socket, browser.#outgoing);
      browser.#outgoing = [];
      browser.#outgoingLength = 0;
    }
  }

  /** Stops reading while the source must wait. TCP then slows the client down, and no message is lost. */
  #throttle(): void {
    if (this.#resume !== undefined) return;
    const { waitMs } = this.allowance;
    if (waitMs > 0) {
      this.#webSocket.pause();
      this.#resume = setTimeout(() => {
        this.#resume = undefined;
        this.#heardAt = performance.now();
        this.#throttle();
      }, waitMs).unref();
    } else if (this.#webSocket.isPaused) {
      this.#webSocket.resume();
    }
  }
}

function ignore(): void {}
