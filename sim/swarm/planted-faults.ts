import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import type { StoryName } from './scenario/story-names.ts';

interface PlantedFault {
  /** Below `src/peer/`. */
  readonly file: string;
  /** Each `right` text must occur exactly once in the file. */
  readonly edits: readonly { readonly right: string; readonly wrong: string }[];
  /** The story in which a test searches for it. */
  readonly story: StoryName;
}

/** Faults of kinds that the peer once had. They show that the simulation would find the next one. */
export const FAULTS = {
  'hashing-unguarded': {
    story: 'get',
    file: 'content/content-loop.ts',
    edits: [
      {
        right: 'this.#stepFailed(name, error as StoreError, signal.aborted);',
        wrong: "if (name === 'hash') throw error; this.#stepFailed(name, error, signal.aborted);",
      },
    ],
  },
  'claim-ends-hashing': {
    story: 'get',
    file: 'content/next-state.ts',
    edits: [
      {
        right: "state.name !== 'hashing' && needsHashing(desired, download)",
        wrong: "state.name !== 'hashing' && (desired.doubtsAll || desired.doubted)",
      },
      {
        right: "{ name: 'hashing' }, because: state.name === 'opening'",
        wrong: "{ name: state.name === 'paused' ? 'claiming' : 'hashing' }, because: state.name === 'opening'",
      },
      { right: '{ picker, manifest }: Download, shown', wrong: '{ picker, manifest, doubtful }: Download, shown' },
      { right: 'if (!picker.isDone || ', wrong: 'if (!picker.isDone || doubtful.pieces.count > 0 || ' },
    ],
  },
  'thread-after-close': {
    story: 'copies',
    file: 'store/reuse/earlier-versions.ts',
    edits: [
      { right: 'import type { Scope }', wrong: 'import { Scope }' },
      { right: 'if (scope.isClosed) return;', wrong: '' },
      { right: '??= newReader(scope)', wrong: '??= newReader(scope.isClosed ? Scope.root(scope.environment) : scope)' },
    ],
  },
  'wait-after-close': {
    story: 'follow',
    file: 'control/awaited-names.ts',
    edits: [
      { right: 'import type { Scope }', wrong: 'import { Scope }' },
      {
        right: 'this.#scope.child()',
        wrong: 'this.#scope.isClosed ? Scope.root(this.#scope.environment) : this.#scope.child()',
      },
    ],
  },
  'version-overtakes-switch': {
    story: 'follow',
    file: 'paths/following/follower.ts',
    edits: [{ right: 'overtaken?.update?.kept.length && !this.#hasArrived(overtaken)', wrong: 'false' }],
  },
} satisfies Record<string, PlantedFault>;

export type FaultName = keyof typeof FAULTS;

/** Makes this thread load the peer with a fault. The files stay as they are. */
export function plant(name: FaultName): void {
  const { url, source } = faultyModule(name);
  registerHooks({
    load: (loaded, context, next) => ({ ...next(loaded, context), ...(loaded === url.href && { source }) }),
  });
}

/** @throws if the code has changed, so that the fault no longer fits */
export function faultyModule(name: FaultName): { url: URL; source: string } {
  const { file, edits }: PlantedFault = FAULTS[name];
  const url = new URL(`../../src/peer/${file}`, import.meta.url);
  let source = readFileSync(url, 'utf8');
  for (const { right, wrong } of edits) {
    const parts = source.split(right);
    if (parts.length !== 2) throw new Error(`${file} must have "${right}" once; adapt the planted fault ${name}`);
    source = parts.join(wrong);
  }
  return { url, source };
}
