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

test('neither command takes --update with --keep-edits', async () => {
  for (const declare of [declareSend, declareShare]) {
    await assert.rejects(parse(declare(), 'exam --to all --update --keep-edits'), /cannot be used with/);
  }
});

test('`share` refuses each option without machines, with --watch, and for a pipe', async () => {
  for (const flag of ['--update', '--keep-edits']) {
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

test('a variable that is meant for another command replaces no files', async () => {
  const variables = { SWARMKEEPER_UPDATE: '1', SWARMKEEPER_KEEP_EDITS: '1' };
  assert.deepEqual(await allArguments(declareSend(), [], variables), ['--keep-edits']);
  assert.deepEqual(await allArguments(declareShare(), [], variables), []);
});
