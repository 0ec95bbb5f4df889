import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { WORST_SHAPES, worstManifest } from '../src/peer/base/manifest/testing/worst-manifests.ts';
import type { Waits } from './manifests/measure.ts';
import { runBenchmark } from './runner/benchmark.ts';
import { sources } from './runner/install.ts';
import { namesOf, selection } from './runner/options.ts';
import { format } from './table.ts';

const MEASURE = join(import.meta.dirname, 'manifests/measure.ts');

await runBenchmark({
  description: "Measures how long the worst manifests within the limits hold a peer's threads.",
  options: { shapes: selection(namesOf(WORST_SHAPES), 'the manifests') },
  operands: 'shapes',
  subject: sources,
  async run({ shapes }, report) {
    const rows = [['longest wait, ms', '', 'whole phase', 'main thread', 'its CPU time', 'writing thread']];
    for (const shape of shapes) {
      await report.attempt(shape, async () => {
        for (const { phase, totalMs, mainMs, busyMs, writingMs } of measure(shape)) {
          rows.push([shape, phase, ...[totalMs, mainMs, busyMs, writingMs].map((ms) => format(ms, 0))]);
        }
      });
    }
    report.table(rows, 2);
  },
});

function measure(name: keyof typeof WORST_SHAPES): Waits[] {
  const root = mkdtempSync(join(tmpdir(), 'swarmkeeper-manifests-'));
  try {
    const { metainfo, info, manifest } = worstManifest(WORST_SHAPES[name](1));
    mkdirSync(join(root, 'seeder/tree'), { recursive: true });
    for (const [path, bytes] of Object.entries({ metainfo, manifest, 'seeder/tree/zeros': '' }))
      writeFileSync(join(root, path), bytes);
    truncateSync(join(root, 'seeder/tree/zeros'), info.size);
    return JSON.parse(execFileSync(process.execPath, [...process.execArgv, MEASURE, root], { encoding: 'utf8' }));
  } finally {
    execFileSync('chmod', ['-R', 'u+w', root]);
    execFileSync('rm', ['-r', root]);
  }
}
