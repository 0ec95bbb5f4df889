// A program outside the checkout installs the package, and uses it as a library.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cp, mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { makeTorrent } from '../../src/peer/store/create-torrent/make-torrent.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { Lan, missingForLan } from '../network/lan.ts';
import { ROOT } from '../tiers.ts';
import { npm, packTarball } from './build-package.ts';

const project = await temporaryFolder();
const path = (...names: string[]) => join(project.path, ...names);
/** The command that runs a file of the project, with folders of its own for everything that a program may leave behind. */
const node = (...args: string[]) => [
  `HOME=${path('home')}`,
  'XDG_DATA_HOME=',
  `TMPDIR=${path('tmp')}`,
  process.execPath,
  ...args,
];
const command = (...args: string[]) => node(path('node_modules/swarmkeeper/dist/cli/main.js'), ...args, '--json');

async function outputOf(running: RunningProcess): Promise<string> {
  await using process = running;
  const { code, stdout, stderr } = await process.ended();
  assert.deepEqual([code, stderr], [0, ''], stdout);
  return stdout;
}

before(async () => {
  const { tarball } = await packTarball();
  await writeFile(path('package.json'), '{"private":true,"type":"module"}');
  await npm(['install', '--ignore-scripts', tarball], project.path);
  await cp(path('node_modules/swarmkeeper/docs/examples'), path('examples'), { recursive: true });
  for (const folder of ['home', 'tmp']) await mkdir(path(folder));
});
after(() => project[Symbol.asyncDispose]());

const tsc = (...args: string[]) =>
  outputOf(
    new RunningProcess('env', [
      '-C',
      project.path,
      process.execPath,
      join(ROOT, 'node_modules/typescript/bin/tsc'),
      ...args,
    ]),
  );

test('the examples compile with the settings of `tsc --init`', async () => {
  await mkdir(path('examples/node_modules'));
  await symlink(join(ROOT, 'node_modules/@types'), path('examples/node_modules/@types'));
  await tsc('--init');
  await tsc('--noEmit');
});

test('the declarations need no others', async () => {
  const compilerOptions = { module: 'nodenext', target: 'es2022', types: [] };
  await writeFile(path('bare.json'), JSON.stringify({ include: ['bare.ts'], compilerOptions }));
  await writeFile(
    path('bare.ts'),
    "import { openPeer } from 'swarmkeeper';\n// @ts-expect-error\n(await openPeer()).pause(7);\n",
  );
  await tsc('--project', 'bare.json', '--strict', '--noEmit');
});

test('importing with too old a Node says so, before anything else fails', async () => {
  const program = `
    Object.defineProperty(process.versions, 'node', { value: '18.19.0' });
    delete process.getBuiltinModule;
    await import('swarmkeeper').catch(({ code, message }) => console.log(code, message));`;
  const args = ['-C', project.path, ...node('--input-type=module', '--eval', program)];
  assert.match(await outputOf(new RunningProcess('env', args)), /^OLD_NODE .* needs Node 26 or later, .* Node 18\.19/);
});

test('a test starts a tracker and moves a file between two peers', async () => {
  // Without this variable, the test would report to the runner of this file.
  const args = ['-u', 'NODE_TEST_CONTEXT', ...node(path('examples/tracker-in-a-test.ts'))];
  assert.match(await outputOf(new RunningProcess('env', args)), /pass 1\n/);
});

test('the library prints nothing, handles no signal, leaves nothing behind, and lets the process end', async () => {
  const program = `
    import { connectPeer, openPeer, startTracker } from ${JSON.stringify(path('node_modules/swarmkeeper/dist/index.js'))};
    const tracker = await startTracker();
    const peer = await openPeer({ tracker, host: '127.0.0.1', localDiscovery: false });
    await peer.share(${JSON.stringify(path('package.json'))});
    const waiting = (await peer.get('7'.repeat(40))).completed({ onProgress() {} }).catch(({ code }) => code);
    const searching = peer.get('no such name').catch(() => {});
    const handled = process.eventNames().filter((name) => /^SIG|^un/.test(name));
    await peer.close();
    await tracker.close();
    console.log(handled, await waiting, await connectPeer().catch(({ code }) => code));`;
  const output = await outputOf(new RunningProcess('env', node('--input-type=module', '--eval', program)));
  assert.equal(output, '[] CLOSED NO_PEER\n');
  assert.deepEqual([await readdir(path('home')), await readdir(path('tmp'))], [[], []]);
});

test('programs send a build to a machine, list it there, and download it', { skip: missingForLan() }, async () => {
  const bytes = randomBytes(300_000);
  await mkdir(path('build'));
  await writeFile(path('build/app'), bytes);
  await writeFile(path('key'), formatMemberKey(generateMemberKey()));
  await using lan = await Lan.open(['builder', 'lab']);
  const example = (host: string, name: string, ...args: string[]) =>
    outputOf(lan.run(host, 'env', node(path('examples', name), ...args)));

  const options = ['--key-file', path('key'), '--label', 'lab', '--downloads', path('received'), '--json'];
  await using peer = lan.run('lab', 'env', node(path('node_modules/swarmkeeper/dist/cli/main.js'), 'peer', ...options));
  await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
  assert.match(await example('builder', 'send-build.ts', path('build'), path('key'), 'lab'), / has build\n$/);
  assert.deepEqual(await readFile(path('received/build/app')), bytes);
  // The next run misses the machines in this file if they are off.
  assert.match(await readFile(path('home/.send-build/machines.json'), 'utf8'), /"lab"/);
  assert.equal(await example('lab', 'running-peer.ts'), 'build: seeding\n');

  await writeFile(path('build.torrent'), (await makeTorrent(path('build'))).metainfo);
  const progress = await example('builder', 'download.ts', path('build.torrent'), path('copy'));
  assert.ok(progress.endsWith(`seeding: 300000 of 300000 bytes\nsaved as ${path('copy/build')}\n`), progress);
  assert.deepEqual(await readFile(path('copy/build/app')), bytes);
});

test('the download example gets the newest version in each run', { skip: missingForLan() }, async () => {
  await using lan = await Lan.open(['server', 'reader']);
  await mkdir(path('site'));
  for (const text of ['first', 'first', 'second']) {
    await writeFile(path('site/page'), text);
    await using share = lan.run('server', 'env', command('share', path('site'), '--data', path('server')));
    await share.until('it is shared', () => share.jsonLines.find(({ event }) => event === 'seeding'));
    await outputOf(lan.run('reader', 'env', node(path('examples/download.ts'), 'site', path('sites'))));
    assert.equal(await readFile(path('sites/site/page'), 'utf8'), text);
  }
});

test('a program accepts an offer by its code, and then the next one', { skip: missingForLan() }, async () => {
  await using lan = await Lan.open(['sender', 'desk']);
  await mkdir(path('notes'));
  await using peer = lan.run('desk', 'env', command('peer', '--label', 'desk', '--downloads', path('inbox')));
  await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
  for (const text of ['first', 'second']) {
    await writeFile(path('notes/today'), text);
    await using send = lan.run(
      'sender',
      'env',
      command('send', path('notes'), '--to', 'desk', '--data', path('sender')),
      { stdin: 'yes' },
    );
    const [, code] = await send.until('the code', () => /"code":"(\d{4} \d{4})"/.exec(send.stdout));
    await peer.until('the offer', () => peer.jsonLines.some((line) => line.event === 'offer' && line.code === code));
    const output = await outputOf(lan.run('desk', 'env', node(path('examples/accept-offer.ts'), code)));
    const [, saved] = /^saved as (.*\/inbox\/from-.*)\n$/.exec(output)!;
    assert.equal(await readFile(join(saved, 'today'), 'utf8'), text);
    assert.equal((await send.ended()).code, 0);
  }
});
