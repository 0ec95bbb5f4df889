import {
  type BlobAnswer,
  type BlobMessage,
  type BlobQuestion,
  type BlobStatus,
  encodeBlobMessage,
  PART_BYTES,
  parseBlobMessage,
} from '../../../bittorrent/blob-messages.ts';
import { ExtensionProtocolError } from '../../../bittorrent/extension-protocol.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { Queue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import { type BlobServer, type HeldBlob, REJECT } from './blob-server.ts';

/** Questions of one peer that wait for their answers. One transfer has a quarter of this in flight. */
export const MAX_QUEUED_QUESTIONS = 64;
/** Answers on one connection. A long blob raises this to MAX_COPIES of it. */
export const MAX_ANSWERS = (256 * 1024 * 1024) / PART_BYTES;
const MAX_COPIES = 4;

/** What a content shows to its peers, and learns from them. */
export interface BlobHolder {
  readonly server: BlobServer;
  readonly status: BlobStatus;
  /** Returns undefined unless the blob is one of this content, and is passed on. */
  blob(hash: string, asker: BlobChannel): HeldBlob | undefined;
  /** A peer has told its status, or has left. */
  peerChanged(channel: BlobChannel): void;
}

/** The connection of a channel. */
export interface BlobLink {
  readonly scope: Scope;
  readonly remote: PeerEndpoint;
  send(payload: Uint8Array): void;
  /** True if the peer keeps up with what we send. */
  hasRoom(): boolean;
}

/** The messages of `sk_blobs` on one connection, in both directions. */
export class BlobChannel {
  /** What the peer has told; undefined before that, and once the channel is closed. */
  status: BlobStatus | undefined;
  /** Bytes of the answers to our questions, as they travelled. */
  receivedBytes = 0;
  readonly remote: PeerEndpoint;
  #holder: BlobHolder;
  #link: BlobLink;
  /** Our questions without an answer, by their IDs. */
  readonly #asked = new Map<number, (answer: BlobAnswer) => void>();
  #nextId = 0;
  readonly #answering = new Queue();
  #queued = 0;
  #answers = 0;
  #allowedAnswers = MAX_ANSWERS;

  constructor(holder: BlobHolder, link: BlobLink) {
    this.#holder = holder;
    this.#link = link;
    this.remote = link.remote;
  }

  /** True while the peer owes us an answer. */
  get isWaiting(): boolean {
    return this.#asked.size > 0;
  }

  /** Continues under the new owner of its connection. Questions that the peer has asked are still answered. */
  moveTo(holder: BlobHolder, link: BlobLink): this {
    this.#holder = holder;
    this.#link = link;
    return this;
  }

  /** Resolves to a rejection if the connection ends first. It never resolves while the peer stays silent. */
  ask(question: BlobQuestion): Promise<BlobAnswer> {
    if (this.#link.scope.isClosed) return Promise.resolve(REJECT);
    const id = this.#nextId++;
    return new Promise((resolve) => {
      this.#asked.set(id, resolve);
      this.#send({ ...question, id });
    });
  }

  /** Answers all our open questions with a rejection. */
  cancel(): void {
    for (const resolve of this.#asked.values()) resolve(REJECT);
    this.#asked.clear();
  }

  /** Call this when the status of the holder has changed. The extended handshake has the first one. */
  tellStatus(): void {
    this.#send({ type: 'status', ...this.#holder.status });
  }

  /** @throws {ExtensionProtocolError} */
  receive(payload: Uint8Array): void {
    const message = parseBlobMessage(payload);
    if (!message || this.#link.scope.isClosed) return;
    if (message.type === 'status') {
      this.status = message;
      this.#holder.peerChanged(this);
    } else if (message.type === 'open' || message.type === 'request') {
      this.#queue(message.id, message);
    } else {
      if (message.type === 'data' && this.#asked.has(message.id)) this.receivedBytes += message.data.length;
      // The link uses the memory of the payload again.
      this.#asked.get(message.id)?.(
        message.type === 'data' ? { ...message, data: Buffer.from(message.data) } : message,
      );
      this.#asked.delete(message.id);
    }
  }

  /** Call this once, when the scope of the connection has closed. */
  closed(): void {
    this.status = undefined;
    this.cancel();
    this.#holder.peerChanged(this);
  }

  #queue(id: number, question: BlobQuestion): void {
    if (++this.#queued > MAX_QUEUED_QUESTIONS) {
      throw new ExtensionProtocolError('the peer asks for too many parts of the file list or the manifest at a time');
    }
    const { scope } = this.#link;
    const reply = async () => {
      const answer = await this.#answer(question).catch((error) => {
        // The peer asks somebody else.
        scope.logger.debug(`cannot send a file list or manifest to ${this.remote.host}: ${error.message}`);
        return REJECT;
      });
      this.#queued--;
      this.#send({ ...answer, id });
    };
    scope.spawn((signal) => untilAborted(this.#answering.run(reply), signal));
  }

  async #answer(question: BlobQuestion): Promise<BlobAnswer> {
    const blob = this.#holder.blob(question.hash, this);
    if (!blob || this.#link.scope.isClosed || !this.#link.hasRoom()) return REJECT;
    const { server } = this.#holder;
    this.#allowedAnswers = Math.max(this.#allowedAnswers, (MAX_COPIES * server.lengthOf(blob.hash)) / PART_BYTES);
    if (++this.#answers > this.#allowedAnswers) return REJECT;
    return await server.answer(blob, question, () => !this.#link.scope.isClosed);
  }

  #send(message: BlobMessage): void {
    if (!this.#link.scope.isClosed) this.#link.send(encodeBlobMessage(message));
  }
}
