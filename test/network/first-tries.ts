import { EVENT_STARTED, encodeAnnounceRequest, encodeConnectRequest } from '../../src/bittorrent/bep15.ts';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { ClientSocket, type Target } from '../faults/client-socket.ts';
import { newInfoHash } from '../harness/udp-client.ts';

const TURN_MS = scaled({ usual: 20, soak: 5 });
/** Much longer than slaves keep requests. */
const PATIENCE_MS = 15_000;
/** A tracker lists only a limited number of peers of one address for each content. */
const REQUESTS_PER_CONTENT = 1_000;
const PEER_ID = new Uint8Array(20).fill(0x66);

/** A client that keeps sending new requests to several instances and never repeats one. */
export class FirstTries implements AsyncDisposable {
  readonly #socket: ClientSocket;
  readonly #targets: readonly Target[];
  #infoHash = newInfoHash();
  /** Number of answers, by transaction ID. */
  readonly #answers: number[] = [];
  #connectionId: bigint | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** @param host local address to send from */
  static async start(host: string, targets: readonly Target[]): Promise<FirstTries> {
    const tries = new FirstTries(await ClientSocket.open(host), targets);
    tries.#timer = setInterval(() => tries.#ask(), TURN_MS);
    await tries.answered(10);
    return tries;
  }

  private constructor(socket: ClientSocket, targets: readonly Target[]) {
    this.#socket = socket;
    this.#targets = targets;
    socket.onReply((reply) => {
      if (reply.action === 'connect') this.#connectionId = reply.connectionId;
      this.#answers[reply.transactionId]++;
    });
  }

  /** Waits until `count` requests that are sent after this call have an answer. */
  async answered(count: number): Promise<void> {
    const from = this.#answers.length;
    await waitFor(`${count} answers`, () => this.#answers.slice(from).filter((answers) => answers > 0).length >= count);
  }

  /**
   * Stops sending requests and waits for all answers.
   * @returns the number of requests, and the transaction IDs of those that got no answer
   */
  async end(): Promise<{ readonly asked: number; readonly lost: readonly number[] }> {
    clearInterval(this.#timer);
    const missing = () => this.#answers.flatMap((answers, transaction) => (answers === 0 ? [transaction] : []));
    await waitFor('all answers', () => missing().length === 0, PATIENCE_MS).catch(() => {});
    return { asked: this.#answers.length, lost: missing() };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.#socket[Symbol.asyncDispose]();
  }

  #ask(): void {
    for (const target of this.#targets) {
      const transactionId = this.#answers.push(0) - 1;
      if (transactionId % REQUESTS_PER_CONTENT === 0) this.#infoHash = newInfoHash();
      this.#socket.send(this.#request(transactionId), target);
    }
  }

  /** Alternates between a connect and an announce of a new peer. */
  #request(transactionId: number): Uint8Array {
    const connectionId = this.#connectionId;
    if (connectionId === undefined || Math.floor(transactionId / this.#targets.length) % 2 === 0) {
      return encodeConnectRequest(transactionId);
    }
    return encodeAnnounceRequest({
      connectionId,
      transactionId,
      infoHash: this.#infoHash,
      peerId: PEER_ID,
      port: 1 + (transactionId % 65_535),
      event: EVENT_STARTED,
      left: 1n,
      downloaded: 0n,
      uploaded: 0n,
    });
  }
}
