import type { Timer } from '../../runtime/clock.ts';
import type { Scope } from '../../runtime/scope.ts';
import { mountTable } from '../disk/mount-points.ts';

const POLL_MS = 2_000;
/** On systems without a table of mounts. */
const BLIND_RETRY_MS = 30_000;

export interface WaitingContent {
  /** True while it has stopped because its disk is not mounted. */
  readonly waitsForDisk: boolean;
  retry(): void;
}

/** Tries contents again when the mounts of this machine have changed. It has a timer only while one of them waits. */
export class LateDisks {
  readonly #scope: Scope;
  readonly #waiting = new Set<WaitingContent>();
  /** The mounts at each content's last try. Without one, the disk may have come right after the failure. */
  readonly #tried = new WeakMap<WaitingContent, string>();
  #timer: Timer | undefined;

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  /** Call it when the state of a content has changed. */
  changed(content: WaitingContent): void {
    if (!content.waitsForDisk) return;
    this.#waiting.add(content);
    this.#timer ??= this.#scope.every(POLL_MS, () => this.#poll()).unref();
  }

  #poll(): void {
    const table = mountTable();
    const mounts = table ? [...table].join('\0') : String(Math.floor(this.#scope.clock.now() / BLIND_RETRY_MS));
    for (const content of [...this.#waiting]) {
      if (!content.waitsForDisk) {
        this.#waiting.delete(content);
        this.#tried.delete(content);
      } else if (this.#tried.get(content) !== mounts) {
        this.#tried.set(content, mounts);
        content.retry();
      }
    }
    if (this.#waiting.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
