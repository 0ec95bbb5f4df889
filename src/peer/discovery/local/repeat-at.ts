import type { Scope } from '../../../runtime/scope.ts';

/**
 * Calls back at these times from now, until the scope closes. A busy process takes longer: each wait starts after the
 * call before, and waiting answers are read first. Otherwise it would send all repeats of a question together.
 */
export function repeatAt(scope: Scope, timesMs: readonly number[], callback: () => void): void {
  const waitFor = (index: number) => {
    if (index === timesMs.length) return;
    const call = () => {
      waitFor(index + 1);
      callback();
    };
    scope.after(timesMs[index] - (timesMs[index - 1] ?? 0), () => scope.soon(call)).unref();
  };
  waitFor(0);
}
