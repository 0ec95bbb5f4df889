import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import type { TestContext } from 'node:test';
import { loadNative } from '../../../../net/platform.ts';
import type { UpdateCalls } from '../staged-update.ts';

const native = await loadNative(() => import('../../../../peer/disk/linux-file-calls.ts'));

/** Calls that change a disk, and that can fail if it is full. */
const NEED_SPACE = [
  'renameSync',
  'linkSync',
  'mkdirSync',
  'symlinkSync',
  'writeFileSync',
  'appendFileSync',
  'writeSync',
  'copyFileSync',
] as const;
const OTHERS = [
  'unlinkSync',
  'rmdirSync',
  'rmSync',
  'chmodSync',
  'fchmodSync',
  'lutimesSync',
  'ftruncateSync',
] as const;

/** `exchange`: Linux. `links`: NFS, and other systems. `plain`: a disk without hard links, on Linux. */
export type DiskKind = 'exchange' | 'links' | 'plain';
export const DISK_KINDS: readonly DiskKind[] = native ? ['exchange', 'links', 'plain'] : ['links'];

/** What happens before one step: the process dies, the disk is full from then on, or the user does something. */
export type Mishap = 'kill' | 'full' | (() => void);

export class Injected extends Error {
  readonly code: string;

  constructor(code: string) {
    super(`injected ${code}`);
    this.code = code;
  }
}

/** Makes each change of the real disk a step that a test can interrupt. Syncs do nothing, since no power fails here. */
export class DiskSteps {
  kind: DiskKind = DISK_KINDS[0];
  /** While this returns false, files can be created and renamed, but take no bytes. */
  hasRoomForBytes = () => true;
  #armed: { left: number; readonly mishap: Mishap } | undefined;
  /** A call of Node that uses others is one step, and the user's calls are none. */
  #isInside = false;

  constructor(t: TestContext) {
    const calls = fs as unknown as Record<string, (...values: unknown[]) => unknown>;
    const real = { ...calls };
    for (const name of [...NEED_SPACE, ...OTHERS]) {
      const needsSpace = (NEED_SPACE as readonly string[]).includes(name);
      calls[name] = (...values) =>
        this.#step(needsSpace, () => {
          if (name === 'linkSync' && this.kind === 'plain') throw new Injected('EPERM');
          if (name === 'writeSync' && !this.hasRoomForBytes()) throw new Injected('ENOSPC');
          return real[name](...values);
        });
    }
    for (const name of ['fsyncSync', 'fdatasyncSync']) calls[name] = () => {};
    syncBuiltinESMExports();
    t.after(() => {
      for (const name of [...NEED_SPACE, ...OTHERS, 'fsyncSync', 'fdatasyncSync']) calls[name] = real[name];
      syncBuiltinESMExports();
    });
  }

  get calls(): UpdateCalls {
    if (this.kind === 'links') return {};
    if (this.kind === 'plain') {
      return { renameNoReplace: (from, to) => this.#step(true, () => native!.renameNoReplace(from, to)) };
    }
    return { exchange: (one, other) => this.#step(false, () => native!.exchange(one, other)) };
  }

  /** Runs `act` with a mishap before the step with this number, counted from 0. @returns false if it had fewer steps */
  async withMishap(step: number, mishap: Mishap, act: () => Promise<unknown>): Promise<boolean> {
    const armed = { left: step, mishap };
    this.#armed = armed;
    try {
      await act();
    } catch (error) {
      if (armed.left >= 0 || typeof mishap === 'function' || !/injected/.test(String(error))) throw error;
    } finally {
      this.#armed = undefined;
    }
    return armed.left < 0;
  }

  #step<Result>(needsSpace: boolean, act: () => Result): Result {
    const armed = this.#armed;
    if (!armed || this.#isInside || (armed.mishap === 'full' && !needsSpace)) return act();
    this.#isInside = true;
    try {
      const left = armed.left--;
      if (typeof armed.mishap !== 'function') {
        if (left <= 0) throw new Injected(armed.mishap === 'kill' ? 'KILLED' : 'ENOSPC');
        return act();
      }
      if (left === 0) armed.mishap();
      return act();
    } finally {
      this.#isInside = false;
    }
  }
}
