import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { attributesOf, listEntries, makeEntries } from '../../src/peer/disk/tree/testing/disk-tree.ts';
import { missingPrograms } from '../harness/programs.ts';
import { Stage } from './stage.ts';

const MODULES = join(import.meta.dirname, '../../node_modules');
const GIT_ALONE = { ...process.env, GIT_CONFIG_GLOBAL: '/dev/null', GIT_CONFIG_NOSYSTEM: '1' };

process.umask(0o022);

test('a git repository and its node_modules work after a copy and an update', {
  skip: missingPrograms('git'),
}, async (t) => {
  const stage = await Stage.open(t);
  const [source, copy] = [stage.path('project'), stage.path('here/project')];
  const git = (cwd: string, ...args: string[]) =>
    execFileSync(
      'git',
      ['-c', 'maintenance.auto=false', '-c', 'user.name=A', '-c', 'user.email=a@example.org', ...args],
      {
        cwd,
        env: GIT_ALONE,
        encoding: 'utf8',
      },
    );
  mkdirSync(source);
  cpSync(join(MODULES, 'mime'), join(source, 'node_modules/mime'), { recursive: true });
  makeEntries(source, 'README', 'docs/README -> ../README', 'node_modules/.bin/mime -> ../mime/bin/cli.js');
  writeFileSync(join(source, '.gitignore'), 'node_modules\n');
  writeFileSync(join(source, '.swarmkeeperignore'), '*.log\n');
  for (const line of ['init -q', 'add .', 'commit -qm first', 'gc -q']) git(source, ...line.split(' '));
  makeEntries(source, 'build.log', 'secret/key', 'outside -> ..');

  const { process: share, shared } = await stage.share(source, '--exclude', 'secret');
  const [{ sha1, port }] = shared;
  assert.deepEqual(share.jsonLines.find(({ event }) => event === 'left-out')?.entries, [
    { path: 'build.log', reason: 'ignored' },
    { path: 'outside', reason: 'outside-link' },
    { path: 'secret', reason: 'excluded' },
  ]);
  await stage.get(sha1, 'here', '--peer', `127.0.0.1:${port}`);
  await share.until(
    'the warning',
    () =>
      /not shared from .*project: outside; these links lead outside the folder; --follow-links/.exec(share.stderr) ??
      undefined,
  );

  const described = (folder: string) =>
    ['', ...listEntries(folder)].map((entry) => ({ entry, ...attributesOf(folder, entry.split(' -> ')[0]) }));
  const assertWorks = (command: string) => {
    const wanted = described(source).filter(({ entry }) => !/^(?:build\.log|outside|secret)/.test(entry));
    assert.deepEqual(described(copy), wanted);
    git(copy, 'fsck', '--strict');
    assert.equal(git(copy, '--no-optional-locks', 'status', '--porcelain'), '');
    const options = { env: { PATH: dirname(process.execPath) }, encoding: 'utf8' } as const;
    assert.equal(execFileSync(join(copy, 'node_modules/.bin', command), ['a.png'], options), 'image/png\n');
  };
  assertWorks('mime');

  await share[Symbol.asyncDispose]();
  renameSync(join(source, 'node_modules/mime'), join(source, 'node_modules/types'));
  rmSync(join(source, 'node_modules/.bin/mime'));
  makeEntries(source, 'node_modules/.bin/types -> ../types/bin/cli.js', 'docs/more', 'docs/drafts/');
  for (const line of ['add docs', 'commit -qm second', 'gc -q']) git(source, ...line.split(' '));
  const [next] = (await stage.share(source, '--exclude', 'secret')).shared;
  await stage.get(next.sha1, 'here', '--update', '--peer', `127.0.0.1:${next.port}`);
  assertWorks('types');
});
