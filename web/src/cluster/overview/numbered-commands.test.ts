import assert from 'node:assert/strict';
import { test } from 'node:test';
import { command, phrase, plainText } from '../../../../src/api/warnings/phrase.ts';
import { numberCommands } from './numbered-commands.ts';

test('commands leave the text unchanged and in order, and names and options stay', () => {
  const advice = phrase`run ${command("a 'b  c'")} at ${[{ name: 'pc' }]}, or ${command('d')} with ${command('--e F')}`;
  const { text, commands } = numberCommands(advice);
  assert.equal(plainText(text), 'run command 1 at pc, or command 2 with `--e F`');
  assert.deepEqual(commands, ["a 'b  c'", 'd']);
});
