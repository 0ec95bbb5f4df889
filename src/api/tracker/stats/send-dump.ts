import { finished, pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { freeingChunks } from '../../../runtime/free-chunks.ts';
import type { DumpFormat } from '../../../tracker/db-manager/dumps/dump-formats.ts';
import { holdDump, piecesOf } from '../../../tracker/db-manager/dumps/held-dump.ts';
import type { Tracker } from '../../../tracker/tracker.ts';
import type { AddressOf } from '../../access/client-address.ts';
import { sourceOf } from '../../access/request-limits.ts';
import { ApiError } from '../../api-errors.ts';

/** Dumps that are being sent at the same time. */
export const MAX_DOWNLOADS = { total: 64, perSource: 8 };
/** A client that reads slowly keeps an old dump in memory, so it is cut off after this time. */
const DOWNLOAD_MS = 10 * 60_000;
const MAX_REPLY_LISTENERS = 20;

export interface DumpWish {
  readonly format: DumpFormat;
  /** Whether it must include every change up to now. Such a request is not limited, so allow it only to trusted clients. */
  readonly isFresh?: boolean;
  /** Whether to compress it even if the client does not ask for that. */
  readonly isGzipped?: boolean;
}

/** Streams lists of all contents to clients. */
export class DumpSender {
  /** The full scrapes that clients have asked for, and their bytes. */
  readonly fullScrapes = { count: 0, bytes: 0 };
  readonly #tracker: Pick<Tracker, 'dump' | 'isPrivate'>;
  readonly #check: (request: FastifyRequest) => void;
  readonly #addressOf: AddressOf;
  /** The source of each running download. */
  readonly #running = new Map<FastifyRequest, string>();

  /** @param check throws if the caller may not read a private tracker */
  constructor(
    tracker: Pick<Tracker, 'dump' | 'isPrivate'>,
    addressOf: AddressOf,
    check: (request: FastifyRequest) => void,
  ) {
    this.#check = check;
    this.#tracker = tracker;
    this.#addressOf = addressOf;
  }

  /** @throws {ApiError} TOO_MANY, or as `check` */
  async send(request: FastifyRequest, reply: FastifyReply, wish: DumpWish): Promise<FastifyReply> {
    if (!wish.isFresh) this.#admit(request, reply);
    const dump = await this.#tracker.dump(wish.format, wish.isFresh ?? false);
    finished(reply.raw, holdDump(dump));
    const { chunks, plainBytes } = dump;
    // The tracker may have turned out to be private meanwhile.
    if (this.#tracker.isPrivate) this.#check(request);
    const isGzipped = wish.isGzipped || acceptsGzip(request.headers['accept-encoding']);
    const bytes = isGzipped ? chunks.reduce((sum, { length }) => sum + length, 0) : plainBytes;
    if (wish.format === 'scrape') {
      this.fullScrapes.count++;
      this.fullScrapes.bytes += bytes;
    }
    const source = Readable.from(piecesOf(dump), { objectMode: false });
    // Fastify reports the errors of the stream that it sends.
    const body = isGzipped
      ? source
      : pipeline(source, freeingChunks(createGunzip({ chunkSize: Buffer.poolSize })), () => {});
    freeingChunks(reply.raw);
    const late = setTimeout(() => reply.raw.destroy(), DOWNLOAD_MS).unref();
    body.once('close', () => clearTimeout(late));
    reply.headers({ 'content-type': 'text/plain', 'content-length': bytes, vary: 'accept-encoding' });
    if (isGzipped) reply.header('content-encoding', 'gzip');
    // The limits, Fastify and the stream together have more than Node's ten, and it would print a warning.
    reply.raw.setMaxListeners(MAX_REPLY_LISTENERS);
    return reply.send(body);
  }

  #admit(request: FastifyRequest, reply: FastifyReply): void {
    const source = sourceOf(this.#addressOf(request));
    const ofSource = [...this.#running.values()].filter((each) => each === source).length;
    if (this.#running.size >= MAX_DOWNLOADS.total || ofSource >= MAX_DOWNLOADS.perSource) {
      throw new ApiError(429, 'TOO_MANY', 'too many lists of all contents are being sent; try again in a minute');
    }
    this.#running.set(request, source);
    finished(reply.raw, () => this.#running.delete(request));
  }
}

function acceptsGzip(header = ''): boolean {
  return /\bgzip\b(?! *; *q=0(?:\.0*)? *(?:,|$))/i.test(header);
}
