import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { CommanderError } from '@commander-js/extra-typings';
import { COMMAND_NAMES } from '../command-names.ts';
import { COMMANDS } from '../commands.ts';
import { completedCommands } from '../completion/command-line.ts';
import { calledCommand, createProgram } from '../program.ts';
import { SHORT_PAGES } from './short-pages.ts';

/** Parses arguments that must end in a help or in an error, and returns what the program has printed. */
async function answerTo(t: TestContext, line: string) {
  const args = line.split(' ').filter((word) => word !== '');
  const called = calledCommand(args);
  const program = await createProgram(called === undefined ? [] : [called]);
  const answer = { stdout: '', stderr: '', hasFailed: false };
  for (const name of ['stdout', 'stderr']) {
    const write = process[name].write.bind(process[name]);
    // The test runner writes its own reports as bytes.
    t.mock.method(process[name], 'write', (data, ...rest) => {
      if (typeof data !== 'string') return write(data, ...rest);
      answer[name] += data;
      return true;
    });
  }
  try {
    await program.parseAsync(args, { from: 'user' });
  } catch (error) {
    assert.ok(error instanceof CommanderError, error);
    answer.hasFailed = error.exitCode !== 0;
  } finally {
    t.mock.reset();
  }
  return answer;
}

async function helpOf(t: TestContext, line: string): Promise<string> {
  const { stdout, stderr, hasFailed } = await answerTo(t, line);
  assert.deepEqual({ stderr, hasFailed }, { stderr: '', hasFailed: false }, line);
  return stdout;
}

const tooWide = (text: string) => text.split('\n').filter((line) => line.length > 80);

test('the top help says what Swarmkeeper is, begins with the tracker, and lists every command once', async (t) => {
  const help = await helpOf(t, '--help');
  const listed = help.match(/(?<=^ {2})(?!swarmkeeper)[a-z-]+/gm);
  assert.match(help, /^Swarmkeeper is a BitTorrent tracker [^.]*\.\n\nUsage:/);
  assert.deepEqual(listed.slice(0, 3), ['up', 'tracker', 'status']);
  for (const name of ['up', 'share']) assert.match(help, new RegExp(`^ {2}swarmkeeper ${name} `, 'm'));
  assert.deepEqual(listed, Object.keys(COMMANDS));
  assert.deepEqual(listed, COMMAND_NAMES);
  assert.deepEqual(tooWide(help), []);
  for (const line of ['-h', 'help']) assert.equal(await helpOf(t, line), help);
  assert.deepEqual(await answerTo(t, ''), { stdout: '', stderr: help, hasFailed: true });
});

test("short pages and the help of a peer's commands fit into a terminal", async (t) => {
  const ofPeer = COMMAND_NAMES.filter((name) => COMMANDS[name].heading !== COMMANDS.tracker.heading);
  const short = ['up', 'tracker', 'share', 'get', 'send', 'peer', ...Object.keys(SHORT_PAGES)];
  for (const name of new Set([...short, ...ofPeer])) {
    const help = await helpOf(t, `${name} --help`);
    const maxLines = name === 'tracker' ? 50 : 30;
    if (short.includes(name)) assert.ok(help.trimEnd().split('\n').length <= maxLines, help);
    assert.deepEqual(tooWide(help), []);
    assert.doesNotMatch(help, /^Network options:/m);
    assert.match(help, /^ {2}--help-all /m);
    for (const line of [`${name} -h`, `help ${name}`, `${name} --nonsense --help`]) {
      assert.equal(await helpOf(t, line), help);
    }
  }
});

test('--help-all and the completion know every option of every command', async (t) => {
  const program = await createProgram();
  const everything = await helpOf(t, '--help-all');
  const completed = completedCommands(program);
  for (const [at, command] of program.commands.entries()) {
    const help = await helpOf(t, `${command.name()} --help-all`);
    assert.ok(everything.includes(help), command.name());
    const flags = command.options.filter(({ hidden }) => !hidden).map(({ long }) => long);
    const expected = [...flags, '--help', '--help-all'].sort();
    assert.deepEqual(help.match(/(?<=^ {2}(?:-\w, )?)--[\w-]+/gm).sort(), expected);
    assert.deepEqual(completed[at].options.map(({ names }) => names.at(-1)).sort(), expected);
  }
});

test("a command's own options come before those of the network", async (t) => {
  assert.match(await helpOf(t, 'get --help-all'), /\nOptions:\n {2}-o, .*\nNetwork options:\n.*--tracker/s);
});

test('every help has examples, and their options and values are valid', async (t) => {
  for (const name of ['', ...COMMAND_NAMES]) {
    for (const flag of name === '' ? ['--help'] : ['--help', '--help-all']) {
      const [, section = ''] = (await helpOf(t, `${name} ${flag}`)).split(/^Examples?:$/m);
      const examples = section.match(/(?<=^ {2}(?:.* \| )?swarmkeeper )[^#|<>\n]*/gm) ?? [];
      assert.ok(examples.length > 0 && examples[0].startsWith(name), `${name} ${flag} has no example`);
      // A word in capitals stands for a value.
      for (const example of examples.filter((each) => !/ [A-Z]{3}/.test(each))) {
        const [called, ...args] = example.trim().split(' ');
        const [command] = (await createProgram([called])).commands;
        assert.deepEqual(command.parseOptions(args).unknown, [], example);
      }
    }
  }
});

test('a mistyped command or option is answered with the nearest one', async (t) => {
  const answers = {
    'shaer lesson': "unknown command 'shaer' (Did you mean share?)",
    'GET lesson': "unknown command 'GET' (Did you mean get?)",
    'machine --help': "unknown command 'machine' (Did you mean machines?)",
    'help sned': "unknown command 'sned' (Did you mean send?)",
    'download lesson': "unknown command 'download' (Did you mean get?)",
    constructor: "unknown command 'constructor'",
    '--verison': "unknown option '--verison' (Did you mean --version?)",
    '--json list': "unknown option '--json' (Put options after the command.)",
    'send a --too pc-7': "unknown option '--too' (Did you mean --to?)",
    'share a -watch': "unknown option '-watch' (Did you mean --watch?)",
    'get a --ouput=Downloads': "unknown option '--ouput=Downloads' (Did you mean --output?)",
    'get a --seed': "unknown option '--seed' (Did you mean --no-seed?)",
    'get a --upload': "unknown option '--upload' (Did you mean --upload-rate?)",
    'get a --helpall': "unknown option '--helpall' (Did you mean --help-all?)",
    'remove --all': "unknown option '--all' (Did you mean --finished?)",
    'get a --nonsense': "unknown option '--nonsense'",
  };
  for (const [line, message] of Object.entries(answers)) {
    const { stdout, stderr, hasFailed } = await answerTo(t, line);
    assert.deepEqual([stdout, stderr.split('\n')[0], hasFailed], ['', `error: ${message}`, true], line);
  }
});

test("every example that sends an exam keeps the pupils' edits", async (t) => {
  for (const line of ['send --help', 'send --help-all']) {
    const examples = (await helpOf(t, line)).match(/send exam.*/g);
    for (const example of examples) assert.match(example, /--keep-edits/);
  }
});
