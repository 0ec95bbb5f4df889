// A list is too long for one message. So an instance sends it to the master in parts, and then asks until the import is done.

import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { UncertainError } from '../../cluster/replicated-log.ts';
import { freeBuffer } from '../../runtime/free-buffer.ts';
import { AdmissionError, type ImportPlan, type ImportResult } from '../base/admission.ts';
import type { ImportRequest } from '../base/messages/forward-messages.ts';
import type { PackedHashes } from '../base/packed-hashes.ts';

/** In base64, this fits into a message between members. */
const PART_BYTES = 128 << 10;
/** Each takes up to 20 MiB. */
const MAX_UPLOADS = 3;
/** A request waits this long for the end of the import. Its sender must not take the master for dead. */
const POLL_MS = 1_000;
/** An upload is dropped if its sender has been silent for this long. */
const IDLE_MS = 10_000;

/** @param ask resolves with the result once the import is done @throws what `ask` throws */
export async function uploadList(
  plan: ImportPlan,
  hashes: PackedHashes,
  ask: (request: ImportRequest) => Promise<ImportResult | undefined>,
): Promise<ImportResult> {
  const upload = randomUUID();
  const bytes = Buffer.from(hashes.buffer, hashes.byteOffset, hashes.length);
  for (let at = 0, isFirst = true; ; at = Math.min(at + PART_BYTES, bytes.length), isFirst = false) {
    const part = bytes.toString('base64', at, at + PART_BYTES);
    const result = await ask({ type: 'import-list', upload, isFirst, plan, bytes: bytes.length, at, part });
    if (result !== undefined) return result;
  }
}

interface Upload<Result> {
  readonly hashes: Buffer;
  readonly idle: NodeJS.Timeout;
  received: number;
  result?: Promise<Result>;
}

/** Collects the parts of lists, and imports each list when it is complete. */
export class ListUploads<Result> {
  readonly #import: (plan: ImportPlan, hashes: PackedHashes) => Promise<Result>;
  readonly #uploads = new Map<string, Upload<Result>>();

  constructor(importList: (plan: ImportPlan, hashes: PackedHashes) => Promise<Result>) {
    this.#import = importList;
  }

  /** Resolves with undefined until the import is done. @throws {UncertainError} {AdmissionError} or what the import throws */
  async receive(request: ImportRequest): Promise<Result | undefined> {
    const upload = request.isFirst ? this.#begin(request) : this.#uploads.get(request.upload);
    if (upload?.received !== request.at) throw new UncertainError('the master has changed during the import');
    upload.idle.refresh();
    if (upload.result === undefined) {
      upload.received += upload.hashes.write(request.part, request.at, 'base64');
      if (upload.received < request.bytes) return undefined;
      upload.result = this.#import(request.plan, upload.hashes).finally(() => freeBuffer(upload.hashes));
    }
    const isOver = await Promise.race([Promise.allSettled([upload.result]), pause(POLL_MS, false, { ref: false })]);
    if (!isOver) return undefined;
    clearTimeout(upload.idle);
    this.#uploads.delete(request.upload);
    return await upload.result;
  }

  #begin({ upload: id, bytes }: ImportRequest): Upload<Result> {
    if (this.#uploads.size >= MAX_UPLOADS) {
      throw new AdmissionError('OVERLOADED', 'other lists are being imported; try again');
    }
    const idle = setTimeout(() => this.#uploads.delete(id), IDLE_MS).unref();
    const upload = { hashes: Buffer.from(new ArrayBuffer(bytes)), idle, received: 0 };
    this.#uploads.set(id, upload);
    return upload;
  }
}
