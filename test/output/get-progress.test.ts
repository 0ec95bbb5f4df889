import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { formatCommand } from '../../src/cli/terminal/format-command.ts';
import { textWidth } from '../../src/cli/terminal/text-width.ts';
import { TestSite } from '../../src/sharing/urls/testing/test-site.ts';
import { missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { runSwarmkeeper, SWARMKEEPER, SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from '../peer/stage.ts';

const NAME = '日本語'.repeat(10);
const SHARING = /sharing with others until Ctrl-C/i;

test('the output of `get`', async (t) => {
  const stage = await Stage.open(t);
  await stage.write(NAME, 2 ** 20);
  const [{ sha1 }] = (await stage.share(stage.path(NAME), '--watch')).shared;
  const network = stage.args.filter((arg) => arg !== '--json');
  const get = (folder: string, ...args: string[]): string[] => {
    const folders = ['-o', stage.path(folder), '--data', stage.path(`${folder}-data`)];
    return ['get', ...args, ...network, ...folders];
  };

  await t.test('fits 80 columns, and ends with why it stays', { skip: missingPrograms('script') }, async () => {
    const command = formatCommand([SWARMKEEPER, ...get('out', sha1, '--download-rate', '0.4M')]);
    const script = `cd ${formatCommand([stage.folder])}; stty cols 80 rows 24; exec ${command}`;
    await using terminal = new RunningProcess('script', ['-qfc', script, '/dev/null']);
    await terminal.until('it shares', () => SHARING.exec(terminal.stdout) ?? undefined);
    const text = stripVTControlCharacters(terminal.stdout);
    for (const line of text.split('\r\n')) assert.ok(textWidth(line) <= 80, line);
    assert.match(text, /^日本語日本語.*% .* left$/m);
  });

  await t.test('says that a follower stays', async () => {
    await using follower = new SwarmkeeperProcess(get('follower', NAME, '--follow'));
    await follower.until('it follows', () => /^Following .* until Ctrl-C/m.exec(follower.stdout) ?? undefined);
  });

  await t.test('does not claim to share when it exits', async (t) => {
    const site = await TestSite.start(t);
    for (const args of [[sha1, '--no-seed'], [`${site.url()}?token=secret`]]) {
      const { code, stdout, stderr } = await runSwarmkeeper(get('exits', ...args));
      assert.equal(code, 0, stderr);
      assert.doesNotMatch(stdout, SHARING);
    }
  });

  await t.test('has no such line for programs', async () => {
    await using program = new SwarmkeeperProcess(get('json', sha1, '--json'));
    await program.printed('the end', ({ event }) => event === 'done');
    program.kill('SIGINT');
    assert.doesNotMatch((await program.ended()).stdout, /Ctrl-C/);
  });
});
