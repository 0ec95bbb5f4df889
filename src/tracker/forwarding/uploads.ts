// A list or a torrent file is too long for one message. So an instance sends it to the master in parts, and then asks until the change is made.

import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { UncertainError } from '../../cluster/replicated-log.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import { freeBuffer } from '../../runtime/free-buffer.ts';
import type { UploadPart } from '../base/messages/forward-messages.ts';

/** In base64 and with its plan, this fits into a message between members. */
const PART_BYTES = 128 << 10;
/** Each takes up to 20 MiB. */
const MAX_UPLOADS = 3;
/** A request waits this long for the end of the change. Its sender must not take the master for dead. */
const POLL_MS = 1_000;
/** An upload is dropped if its sender has been silent for this long. */
const IDLE_MS = 10_000;

/** @param ask resolves with the result once the change is made @throws what `ask` throws */
export async function upload<Plan, Result>(
  plan: Plan,
  data: Uint8Array,
  ask: (part: UploadPart<Plan>) => Promise<Result | undefined>,
): Promise<Result> {
  const id = randomUUID();
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length);
  for (let at = 0, isFirst = true; ; at = Math.min(at + PART_BYTES, bytes.length), isFirst = false) {
    const part = bytes.toString('base64', at, at + PART_BYTES);
    const result = await ask({ upload: id, isFirst, plan, bytes: bytes.length, at, part });
    if (result !== undefined) return result;
  }
}

interface Upload<Result> {
  readonly data: Buffer;
  readonly idle: NodeJS.Timeout;
  received: number;
  result?: Promise<Result>;
}

/** Collects the parts of uploads, and makes each change when its upload is complete. */
export class Uploads<Plan, Result> {
  readonly #make: (plan: Plan, data: Uint8Array) => Promise<Result>;
  readonly #uploads = new Map<string, Upload<Result>>();

  constructor(make: (plan: Plan, data: Uint8Array) => Promise<Result>) {
    this.#make = make;
  }

  /** Resolves with undefined until the change is made. @throws {UncertainError}, OVERLOADED, or what the change throws */
  async receive(request: UploadPart<Plan>): Promise<Result | undefined> {
    const upload = request.isFirst ? this.#begin(request) : this.#uploads.get(request.upload);
    if (upload?.received !== request.at) throw new UncertainError('the master has changed during the upload');
    upload.idle.refresh();
    if (upload.result === undefined) {
      upload.received += upload.data.write(request.part, request.at, 'base64');
      if (upload.received < request.bytes) return undefined;
      upload.result = this.#make(request.plan, upload.data).finally(() => freeBuffer(upload.data));
    }
    const isOver = await Promise.race([Promise.allSettled([upload.result]), pause(POLL_MS, false, { ref: false })]);
    if (!isOver) return undefined;
    clearTimeout(upload.idle);
    this.#uploads.delete(request.upload);
    return await upload.result;
  }

  #begin({ upload: id, bytes }: UploadPart<Plan>): Upload<Result> {
    if (this.#uploads.size >= MAX_UPLOADS) throw new CodedError('OVERLOADED', 'other uploads are running; try again');
    const idle = setTimeout(() => this.#uploads.delete(id), IDLE_MS).unref();
    const upload = { data: Buffer.from(new ArrayBuffer(bytes)), idle, received: 0 };
    this.#uploads.set(id, upload);
    return upload;
  }
}
