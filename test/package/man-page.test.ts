import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { manPage } from '../../packaging/man-page.ts';
import { createProgram } from '../../src/cli/program.ts';
import { missingPrograms } from '../harness/programs.ts';

test('the manual page is valid and has every option', { skip: missingPrograms('groff') }, async () => {
  const program = await createProgram();
  const { stdout, stderr } = spawnSync('groff', ['-man', '-ww', '-Tascii', '-P-cbou'], {
    input: manPage(program),
    encoding: 'utf8',
  });
  assert.equal(stderr, '');
  for (const command of program.commands) {
    assert.match(stdout, new RegExp(`^ +${command.name()}\\b`, 'm'));
    for (const { flags } of command.options) {
      assert.ok(stdout.includes(flags), `${command.name()} ${flags}`);
    }
  }
});
