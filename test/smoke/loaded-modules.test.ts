// Loading modules is most of what a short command costs. Unlike its time, their number is the same on a busy machine.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';

/** The program without a command: its own few files, and those of Commander. */
const MOST_WITHOUT_COMMAND = 32;

const REPORTER = `
  import { writeSync } from 'node:fs';
  import { registerHooks } from 'node:module';
  registerHooks({ load: (url, context, next) => (writeSync(2, 'loaded ' + url + '\\n'), next(url, context)) });`;

/** Runs the program, and returns the URLs of the files that it has loaded. */
async function filesLoadedBy(line: string, exitCode = 0): Promise<string[]> {
  const env = { ...process.env, NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(REPORTER)}` };
  const { code, stderr } = await runSwarmkeeper(line.match(/\S+/g) ?? [], { env });
  assert.equal(code, exitCode, stderr);
  const files = stderr.match(/(?<=^loaded )file:.*/gm) ?? [];
  assert.ok(
    files.some((file) => file.endsWith('/cli/main.ts')),
    stderr,
  );
  return files;
}

const commandsIn = (files: readonly string[]) =>
  files.flatMap((file) => /\/src\/cli\/(?!help\/).*\/([\w-]+)-commands?\.ts$/.exec(file)?.[1] ?? []);

test('the version, the top help and a mistyped command load no command', async () => {
  for (const [line, exitCode] of Object.entries({ '--version': 0, '--help': 0, '': 2, shaer: 2 })) {
    const files = await filesLoadedBy(line, exitCode);
    assert.deepEqual(commandsIn(files), [], line);
    assert.ok(files.length <= MOST_WITHOUT_COMMAND, `"${line}" loads ${files.length} files:\n${files.join('\n')}`);
  }
});

test('`get` loads no other command, and no server or schemas', async () => {
  for (const line of ['get --help', 'help get']) {
    const files = await filesLoadedBy(line);
    assert.deepEqual(commandsIn(files), ['get'], line);
    assert.deepEqual(
      files.filter((file) => /\/node_modules\/(?:@?fastify|zod)\//.test(file)),
      [],
    );
  }
});
