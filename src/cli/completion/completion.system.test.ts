import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { missingPrograms } from '../../../test/harness/programs.ts';
import { DEADLINE_MS } from '../../runtime/testing/wait-for.ts';
import { createProgram } from '../program.ts';
import { completionScript, type Shell } from './completion-command.ts';

const folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-completion-'));
after(() => rmSync(folder, { recursive: true }));
writeFileSync(join(folder, 'films.key'), '');
const program = await createProgram();

/** Runs commands of a shell that has loaded the completion, in a folder with one file. Returns the lines of the output. */
function run(shell: Shell, options: readonly string[], commands: string): string[] {
  const script = join(folder, `completion.${shell}`);
  writeFileSync(script, completionScript(shell, program));
  const output = execFileSync(shell, [...options, '-c', commands.replace('SCRIPT', script)], {
    cwd: folder,
    encoding: 'utf8',
    timeout: DEADLINE_MS,
    env: { ...process.env, HOME: folder, TERM: 'vt100' },
  });
  return output.split('\n').filter((line) => line !== '');
}

const CASES: readonly (readonly [line: string, offered: readonly string[]])[] = [
  ['swarmkeeper trac', ['tracker']],
  ['swarmkeeper tracker --transp', ['--transport']],
  ['swarmkeeper tracker --transport l', ['lan']],
  ['swarmkeeper tracker --cluster fil', []],
  ['swarmkeeper tracker --key-file fil', ['films.key']],
  ['swarmkeeper share fil', ['films.key']],
  ['swarmkeeper completion b', ['bash']],
];

test('Bash completes commands, options and their values', () => {
  for (const [line, offered] of CASES) {
    const words = line.split(' ');
    const asked = `COMP_WORDS=(${words.join(' ')}); COMP_CWORD=${words.length - 1}; _swarmkeeper`;
    assert.deepEqual(run('bash', ['--norc'], `. SCRIPT; ${asked}; printf '%s\\n' "\${COMPREPLY[@]}"`), offered, line);
  }
});

test('Fish completes commands, options and their values', { skip: missingPrograms('fish') }, () => {
  for (const [line, offered] of CASES) {
    const lines = run('fish', ['--no-config'], `source SCRIPT; complete --do-complete '${line}'`);
    // Each line has a word and its explanation.
    assert.deepEqual(
      lines.map((each) => each.split('\t')[0]),
      offered,
      line,
    );
  }
});

test('Zsh completes commands, options and their values', { skip: missingPrograms('zsh') }, () => {
  // Zsh completes only in a terminal.
  const commands = [
    'zmodload zsh/zpty',
    'zpty shell zsh -f -i',
    "zpty -w shell 'autoload -U compinit; compinit -u -D; source SCRIPT; PS1=ready'",
    "zpty -r shell said '*ready*ready*'",
  ];
  const answered = CASES.filter(([, offered]) => offered.length > 0);
  for (const [line, [word]] of answered) {
    // Tab completes the line, and Ctrl-U clears it.
    commands.push(`zpty -w -n shell '${line}'$'\\t'`, `zpty -r shell said '*${word}*'`, 'echo completed');
    commands.push("zpty -w -n shell $'\\x15'");
  }
  assert.equal(run('zsh', ['-f'], commands.join('\n')).length, answered.length);
});
