import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { ROOT } from '../tiers.ts';

const FORMS = [
  "import { x } from 'PATH';",
  "import type { X } from 'PATH';",
  "import { type X } from 'PATH';",
  "import 'PATH';",
  "export * from 'PATH';",
  "export type { X } from 'PATH';",
  "export class A { async #load() { return await import('PATH'); } }",
];
/** Biome refuses these, because dependency-cruiser does not see them. */
const INLINE_FORMS = ["export type Y = import('./x.ts').X;", "export let y: typeof import('./x.ts');"];

/** A folder, and a file that it must not import. */
const FORBIDDEN = [
  ['src/tracker/base', 'src/tracker/swarms/x.ts'],
  ['src/tracker/state/users', 'src/tracker/db-manager/users/x.ts'],
  ['src/tracker/forwarding', 'src/tracker/front-ends/http/x.ts'],
  ['src/tracker/front-ends', 'src/tracker/db-manager/tables/x.ts'],
  ['src/tracker/db-manager/tables', 'src/tracker/answering/x.ts'],
  ['src/tracker/threads/readers', 'src/tracker/threads/serve/x.ts'],
  ['src/tracker/threads/serve', 'src/tracker/tracker.ts'],
  ['src/tracker/assembly', 'src/tracker/loose.ts'],
  ['src/cli/instance', 'src/cli/admin/x.ts'],
  ['src/cli/instance', 'src/cli/peer/x.ts'],
  ['src/cli/peer', 'src/cli/instance/x.ts'],
  ['src/peer/store', 'src/peer/swarm/x.ts'],
  ['src/peer/store/database', 'src/peer/store/ownership/x.ts'],
  ['src/peer/store/reuse', 'src/peer/store/pieces/x.ts'],
  ['src/peer/store/writing', 'src/peer/store/storage.ts'],
  ['src/peer/store', 'src/peer/store/loose.ts'],
  ['src/peer/content', 'src/sharing/base/x.ts'],
  ['src/sharing/send', 'src/sharing/classroom/x.ts'],
  ['src/sharing/urls', 'src/sharing/update/x.ts'],
  ['web/src', 'src/tracker/swarms/x.ts'],
];
const ALLOWED = [
  ['src/tracker/front-ends', 'src/tracker/answering/x.ts'],
  ['src/cli/peer/get', 'src/cli/peer/x.ts'],
];

/** Writes a file for each pair and each form of import. @returns their paths */
function plant(root: string, pairs: string[][]): string[] {
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
    return path;
  };
  return pairs.flatMap(([folder, target], pair) => {
    write(target, 'export const x = 1; export type X = 1;');
    const extension = folder.startsWith('web/') ? 'tsx' : 'ts';
    const texts = FORMS.map((form) => form.replace('PATH', relative(folder, target)));
    return texts.map((text, form) => write(`${folder}/planted-${pair}-${form}.${extension}`, text));
  });
}

test('the check of imports finds a forbidden one in every form, and warns of nothing', () => {
  const cwd = temporaryFolder();
  const planted = plant(cwd, FORBIDDEN);
  plant(cwd, ALLOWED);
  const program = join(ROOT, 'node_modules/.bin/depcruise');
  const args = [program, '--config', join(ROOT, '.dependency-cruiser.cjs'), 'src', 'web'];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  assert.deepEqual(new Set(stdout.match(/(?:src|web)\/\S*planted-[\d-]+\.tsx?/g)), new Set(planted));
  assert.notEqual(status, 0);
  assert.doesNotMatch(stdout + stderr, /missing|missed/);
});

test('an import inside a type is refused', () => {
  const cwd = temporaryFolder();
  for (const path of ['biome.json', '.gitignore', 'scripts'])
    cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
  mkdirSync(join(cwd, 'src'));
  writeFileSync(join(cwd, 'src/planted.ts'), INLINE_FORMS.join('\n'));
  const args = [join(ROOT, 'node_modules/.bin/biome'), 'lint', 'src'];
  const { status, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  assert.equal(stderr.match(/Use `import type` at the top/g)?.length, INLINE_FORMS.length);
  assert.notEqual(status, 0);
});
