import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { declaredCalls, takeAway } from '../../../net/linux/testing/without-calls.ts';
import { hasBatchedCalls } from '../../../net/platform.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { inSoak } from '../../../runtime/testing/variants.ts';

const SOURCE = join(import.meta.dirname, '../../..');
const sources = globSync('**/*.ts', { cwd: SOURCE })
  .filter((path) => !/\.test\.ts$|testing/.test(path))
  .map((path) => ({ path, text: readFileSync(join(SOURCE, path), 'utf8') }));
const names = sources.flatMap(({ text }) =>
  Array.from(text.matchAll(/nativeCall\(\s*'[^(]*?(\w+)\(/g), ([, name]) => name),
);

// A module that is imported with a query gets fresh copies of the modules that it imports, which declare their calls again.
registerHooks({
  resolve(specifier, context, next) {
    const resolved = next(specifier, context);
    const { search } = new URL(context.parentURL ?? 'file:///');
    return resolved.url.endsWith('.ts') ? { ...resolved, url: resolved.url + search } : resolved;
  },
});

async function useCalls(copy: string): Promise<boolean> {
  const fresh: typeof import('../testing/use-native-calls.ts') = await import(`../testing/use-native-calls.ts?${copy}`);
  (await import(`../testing/use-direct-writes.ts?${copy}`)).useDirectWrites(temporaryFolder());
  return await fresh.useNativeCalls(temporaryFolder());
}

describe('Native calls', { skip: !hasBatchedCalls }, () => {
  it('are used if the system has them, and this test reaches all that the source declares', async () => {
    assert.equal(await useCalls('all'), true);
    assert.deepEqual([...declaredCalls].sort(), names.toSorted());
    const direct = sources.filter(
      ({ path, text }) => /^(net|peer\/(disk|store))\//.test(path) && text.includes('.func('),
    );
    assert.deepEqual(
      direct.map(({ path }) => path),
      ['net/linux/native-calls.ts'],
    );
  });

  // `nativeCall` turns each missing symbol into ENOSYS, so one name shows that for all.
  const absent = { symbol: [names[0], ...inSoak(...names.slice(1))], ENOSYS: names };
  for (const absence of ['symbol', 'ENOSYS'] as const) {
    for (const name of absent[absence]) {
      it(`have a fallback for ${name}, ${absence === 'symbol' ? 'if the library lacks it' : 'if it fails with ENOSYS'}`, async () => {
        takeAway(name, absence);
        await useCalls(`${name}-${absence}`);
      });
    }
  }

  it('have a fallback if the filter of a container forbids them', async () => {
    for (const name of ['recvmmsg', 'syncfs', 'fallocate']) {
      takeAway(name, 'EPERM');
      await useCalls(`${name}-EPERM`);
    }
  });
});
