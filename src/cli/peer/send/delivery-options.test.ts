import assert from 'node:assert/strict';
import { test } from 'node:test';
import { allArguments } from '../../options/configuration.ts';
import { shareCommand } from '../share/share-command.ts';
import { declareShare } from '../share/share-options.ts';
import { declareSend } from './send-options.ts';

function parse(command, line: string) {
  command.exitOverride().configureOutput({ outputError() {} });
  return command.parseAsync(line.split(' '), { from: 'user' });
}

test('both commands take --mirror as an unlisted --update, and neither with --keep-edits', async () => {
  for (const declare of [declareSend, declareShare]) {
    assert.doesNotMatch(declare().helpInformation(), /mirror/);
    for (const flag of ['--update', '--mirror']) {
      assert.equal((await parse(declare(), `exam --to all ${flag}`)).opts().update, true);
      await assert.rejects(parse(declare(), `exam --to all ${flag} --keep-edits`), /cannot be used with/);
    }
  }
});

test('`share` refuses each option without machines, with --watch, and for a pipe', async () => {
  for (const flag of ['--update', '--keep-edits', '--mirror']) {
    const refusals = {
      exam: `${flag} needs --to`,
      'exam --to all --watch': `leave out ${flag}`,
      '- --name exam --to all': `${flag} needs the same path`,
    };
    for (const [line, message] of Object.entries(refusals)) {
      await assert.rejects(parse(shareCommand(), `${line} ${flag}`), new RegExp(message));
    }
  }
});

test('a variable sets an option only for the command that had it in 0.5.0', async () => {
  const variables = { SWARMKEEPER_UPDATE: '1', SWARMKEEPER_KEEP_EDITS: '1', SWARMKEEPER_MIRROR: '1' };
  assert.deepEqual(await allArguments(declareSend(), [], variables), ['--keep-edits', '--mirror']);
  assert.deepEqual(await allArguments(declareShare(), [], variables), []);
});
