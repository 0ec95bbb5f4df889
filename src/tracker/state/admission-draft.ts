import { freeBuffer } from '../../runtime/free-buffer.ts';
import { type DraftPart, operationLength } from '../base/log/operations.ts';
import type { ContentAdmission } from './content-admission.ts';

/** Collects a large change of an admission list in memory, see `DraftPart`. db-manager/tables/admission-tables.ts does the same. */
export class AdmissionDraft {
  /** The draft whose parts are stored. */
  open: number | undefined;
  /** The last draft that took effect. */
  applied: number | undefined;
  /** Called between the parts while a draft takes effect. That can take a second, in which the thread does not hang. */
  onProgress: () => void = () => {};
  readonly #admission: ContentAdmission;
  #parts: Uint8Array[] = [];

  constructor(admission: ContentAdmission) {
    this.#admission = admission;
  }

  add({ draft, isFirst, isLast, operations }: DraftPart): void {
    if (isFirst) this.clear();
    else if (draft !== this.open) return;
    this.open = draft;
    this.#parts.push(new Uint8Array(operations));
    if (!isLast) return;
    for (const part of this.#parts) {
      for (let at = 0, length = 0; at < part.length; at += length) {
        length = operationLength(part, at);
        this.#admission.apply(part, at);
      }
      freeBuffer(part);
      this.onProgress();
    }
    this.applied = draft;
    this.clear();
  }

  clear(): void {
    for (const part of this.#parts) freeBuffer(part);
    this.#parts = [];
    this.open = undefined;
  }
}
