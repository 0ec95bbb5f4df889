import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createProgram } from '../../src/cli/program.ts';
import { GROUPS } from './groups.ts';

/** The commands without a row, and why. */
const EXCEPTIONS: Readonly<Record<string, string>> = {
  'service uninstall': 'needs systemd',
  'service status': 'needs systemd',
};

const JOBS = Object.values(GROUPS).flatMap(({ jobs }) => jobs);

test('every command and action has a row in the survey, or a reason', async () => {
  const { commands } = await createProgram();
  const calls = commands.flatMap((command) => {
    const actions = command.registeredArguments.find((argument) => argument.name() === 'action')?.argChoices;
    return actions?.map((action) => `${command.name()} ${action}`) ?? command.name();
  });
  const names = JOBS.filter(({ through = 'command' }) => through === 'command').map(({ name }) => name);
  const missing = calls.filter((call) => !names.some((name) => new RegExp(`^${call}($|[ ,])`).test(name)));
  assert.deepEqual(missing, Object.keys(EXCEPTIONS));
});

test('every script has a check', () => {
  const unchecked = JOBS.filter(({ run, check }) => typeof run === 'string' && check === undefined);
  assert.deepEqual(unchecked, []);
});
