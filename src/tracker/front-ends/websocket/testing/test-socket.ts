import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type ClientOptions, WebSocket } from 'ws';
import { waitFor } from '../../../../runtime/testing/wait-for.ts';
import { FILM, type Json } from './test-browsers.ts';

/** A real WebSocket of a client. `using` closes it. */
export class TestSocket implements Disposable {
  readonly socket: WebSocket;
  /** The messages that `next` has not returned yet. */
  readonly inbox: Json[] = [];
  closeCode: number | undefined;

  /** @throws {Error} with the status, if the server refuses it */
  static async open(url: string, options: ClientOptions = {}): Promise<TestSocket> {
    const opening = new TestSocket(new WebSocket(url, options));
    await once(opening.socket, 'open');
    return opening;
  }

  private constructor(socket: WebSocket) {
    this.socket = socket;
    socket.on('error', () => {});
    socket.on('message', (data, isBinary) => {
      assert.ok(!isBinary);
      this.inbox.push(JSON.parse(String(data)));
    });
    socket.on('close', (code) => {
      this.closeCode = code;
    });
  }

  send(message: Json): void {
    this.socket.send(JSON.stringify(message));
  }

  /** Waits for a message that has one of these fields. */
  next(...fields: string[]): Promise<Json> {
    return waitFor(`a message with ${fields.join(' or ')}`, () => {
      const at = this.inbox.findIndex((message) => fields.some((field) => field in message));
      assert.ok(at >= 0 || this.closeCode === undefined, `the socket was closed with ${this.closeCode}`);
      return at < 0 ? undefined : this.inbox.splice(at, 1)[0];
    });
  }

  /** Sends a message and returns its reply. */
  ask(message: Json): Promise<Json> {
    this.send(message);
    return this.next('interval', 'files', 'failure reason');
  }

  /** Waits until the instance counts this many peers in a content. */
  async waitForPeers(count: number, infoHash = FILM): Promise<void> {
    await waitFor(`${count} peers`, async () => {
      const { files } = await this.ask({ action: 'scrape', info_hash: infoHash });
      const { complete, incomplete } = (files as Record<string, Record<string, number>>)[infoHash];
      return complete + incomplete === count;
    });
  }

  [Symbol.dispose](): void {
    this.socket.terminate();
  }
}
