import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { qrCodeLines } from '../../src/cli/terminal/qr-code.ts';
import { attributesOf, makeEntries } from '../../src/peer/disk/tree/testing/disk-tree.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { freePorts } from '../harness/free-ports.ts';
import { missingLibtorrent, missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { runSwarmkeeper, SWARMKEEPER } from '../harness/start-swarmkeeper.ts';
import { startLibtorrent } from '../peer-clients/libtorrent.ts';
import { TRACKERS_ONLY } from '../peer-clients/other-client.ts';
import { Stage } from './stage.ts';

/** So the link is the only source. */
const ALONE = '--no-local-discovery';

/** Runs a line of bash in the stage's folder. `sk COMMAND` is a peer command that prints text and keeps temporary files in `tmp`. */
function shell(t: TestContext, stage: Stage, line: string, stdin: 'ignore' | 'pipe' = 'ignore'): RunningProcess {
  mkdirSync(stage.path('tmp'), { recursive: true });
  const common = [...stage.args.filter((arg) => arg !== '--json'), ALONE, '--data', 'data'].join(' ');
  const script = `cd "$0"; set -o pipefail; sk() { exec "${SWARMKEEPER}" "$1" ${common} "\${@:2}"; }; ${line}`;
  const env = { ...process.env, TMPDIR: stage.path('tmp'), SWARMKEEPER_API_PORT: '0' };
  const running = new RunningProcess('bash', ['-c', script, stage.folder], { env, stdin });
  t.after(() => running[Symbol.asyncDispose]());
  return running;
}

const leftovers = (stage: Stage) => readdirSync(stage.path('tmp')).filter((name) => name.startsWith('swarmkeeper-'));

test('a link serves browsers, `get` and other clients until `share` ends', async (t) => {
  const stage = await Stage.open(t);
  await stage.write('big file.iso', 3_000_000);
  await stage.write('photos/a b/100% #1 grüße+.txt', 70_000);
  for (let i = 0; i < 20; i++) await stage.write(`photos/${i}`, 1 + 3_000 * i);
  makeEntries(stage.path('photos'), 'empty/', 'best -> 7');
  chmodSync(stage.path('photos/7'), 0o600);
  utimesSync(stage.path('photos/7'), 1e9, 1e9);
  const share = shell(t, stage, 'sk share "big file.iso" photos --link-port 0');
  const printed = await share.until('both links', () => {
    const found = [...share.stdout.matchAll(/sha1 +(\w+)\n.*\n +torrent +(.*)\n +link +(\S+)\n/g)];
    return found.length === 2 && share.stdout.includes('Next:') ? found : undefined;
  });
  const [folder, file] = ['/', '.iso'].map((end) => {
    const [, sha1, torrent, url] = printed.find((each) => each[3].endsWith(end))!;
    return { sha1, torrent, url };
  });
  for (const line of qrCodeLines(file.url)) assert.ok(share.stdout.includes(line));
  const assertBoth = async (target: string) => {
    for (const name of ['photos', 'big file.iso']) await stage.assertSame(name, `${target}/${name}`);
  };

  await t.test('`get` takes the link', async () => {
    const { code, stderr } = await stage
      .run('get', file.url, folder.url, '-o', stage.path('ours'), '--no-seed', ALONE)
      .ended();
    assert.equal(code, 0, stderr);
    await assertBoth('ours');
  });

  await t.test('libtorrent uses the web seed of the torrent file', { skip: missingLibtorrent() }, async () => {
    const run = (program: string, args: readonly string[]) => new RunningProcess(program, args, { stdin: 'pipe' });
    const seat = { host: '127.0.0.1', port: freePorts(1)[0], homeFolder: stage.folder, run };
    const client = await startLibtorrent(seat, TRACKERS_ONLY);
    await using _ = client.process;
    for (const { sha1, torrent } of [file, folder])
      await client.add({ sha1, source: { torrent }, folder: stage.path('theirs') });
    for (const { sha1 } of [file, folder]) await waitFor('the download', () => client.isComplete(sha1));
    await assertBoth('theirs');
  });

  await t.test('unzip unpacks the archive', { skip: missingPrograms('unzip') }, async () => {
    writeFileSync(stage.path('all.zip'), await (await fetch(`${folder.url}photos.zip`)).bytes());
    execFileSync('unzip', ['-q', 'all.zip', '-d', 'zip'], {
      cwd: stage.folder,
      env: { ...process.env, LC_ALL: 'C.UTF-8' },
    });
    await stage.assertSame('photos', 'zip/photos');
    assert.deepEqual(attributesOf(stage.path('zip/photos/7')), { mode: 0o600, mtimeUs: 1e15 });
    assert.deepEqual(readdirSync(stage.path('zip/photos/empty')), []);
    assert.match(await (await fetch(folder.url)).text(), /lack the folder's symbolic links: <bdi>best<\/bdi>/);
  });

  await t.test(
    'Java and libarchive unpack it from a pipe',
    { skip: missingPrograms('curl', 'java', 'bsdtar') },
    async () => {
      const readers = { java: 'java -m jdk.jartool/sun.tools.jar.Main x', bsdtar: 'bsdtar xf -' };
      for (const [name, reader] of Object.entries(readers)) {
        // Java does not read the directory at the end, and curl would fail to write it to a closed pipe.
        const unpack = `{ LC_ALL=C.UTF-8 ${reader} && cat > /dev/null; }`;
        const line = `mkdir ${name}; cd ${name}; curl -sSf ${folder.url}photos.zip | ${unpack}`;
        const { code, stderr } = await shell(t, stage, line).ended();
        assert.equal(code, 0, stderr);
        await stage.assertSame('photos', `${name}/photos`);
      }
      assert.deepEqual(attributesOf(stage.path('bsdtar/photos/7')), { mode: 0o600, mtimeUs: 1e15 });
    },
  );

  await t.test('`curl -OJ` saves a file under its name', { skip: missingPrograms('curl') }, async () => {
    const name = '100% #1 grüße+.txt';
    await shell(
      t,
      stage,
      `mkdir curl; cd curl; curl -OJ ${folder.url}photos/a%20b/${encodeURIComponent(name)}`,
    ).ended();
    assert.deepEqual(readdirSync(stage.path('curl')), [name]);
  });

  await t.test('`get -o -` exits with 0 only if it has written the whole file', async () => {
    const get = (rest: string) => shell(t, stage, rest).ended();
    const whole = await get(`sk get ${file.url} -o - | cat > piped`);
    assert.deepEqual([whole.code, whole.stderr], [0, '']);
    await stage.assertSame('big file.iso', 'piped');
    assert.equal((await get(`sk get ${folder.url} --files 7 -o - > seven`)).code, 0);
    await stage.assertSame('photos/7', 'seven');
    for (const [line, message] of [
      [`sk get ${file.url} -o - | head -c 1 > /dev/null`, /closed the pipe/],
      [`sk get ${file.url} -o - > /dev/full`, /cannot write the output: no space/i],
      [`sk get ${folder.url} -o -`, /photos is a folder/],
    ] as const) {
      const { code, stdout, stderr } = await get(line);
      assert.deepEqual([code, stdout], [1, ''], line);
      assert.match(stderr, message);
    }
    // Only the folder of `share` is left.
    assert.equal(leftovers(stage).length, 1);
  });

  await t.test('a signal ends `get -o -` while nobody reads', async () => {
    const get = shell(
      t,
      stage,
      `mkfifo fifo; exec 3<> fifo; head -c 1 < fifo >&2 && echo ' begun' >&2 & sk get ${file.url} -o - > fifo`,
    );
    await get.until('the first byte', () => get.stderr.includes('begun'));
    get.kill('SIGINT');
    assert.equal((await get.ended()).code, 1);
    assert.equal(leftovers(stage).length, 1);
  });

  share.kill('SIGINT');
  assert.equal((await share.ended()).code, 0);
  await assert.rejects(fetch(file.url));
});

test('`share -` shares a pipe from a private file, and deletes that', async (t) => {
  const stage = await Stage.open(t);
  await stage.write('input', 300_000);
  const share = shell(t, stage, 'sk share - --name "my backup.tar" --link-port 0 --json < <(cat input)');
  const { url } = await share.until('the link', () => share.jsonLines.find(({ event }) => event === 'link'));
  assert.deepEqual([share.jsonLines[0].name, share.jsonLines[0].path], ['my backup.tar', '-']);
  assert.deepEqual(Buffer.from(await (await fetch(String(url))).bytes()), readFileSync(stage.path('input')));
  for (const name of leftovers(stage)) assert.equal(statSync(stage.path('tmp', name)).mode & 0o077, 0);
  share.kill('SIGTERM');
  assert.equal((await share.ended()).code, 0);
  assert.deepEqual(leftovers(stage), []);

  const endless = shell(t, stage, 'sk share - --name x', 'pipe');
  await endless.until('its file', () =>
    leftovers(stage).some((name) => readdirSync(stage.path('tmp', name)).includes('x')),
  );
  endless.kill('SIGINT');
  const { code, stdout } = await endless.ended();
  assert.deepEqual([code, stdout, leftovers(stage)], [1, '', []]);
});

test('a pipe and its link outlive `share --background` and a restart, until they are removed', async (t) => {
  const stage = await Stage.open(t);
  await stage.write('input', 300_000);
  const start = async () => {
    const peer = stage.run('peer', '--api-port', '0', ALONE);
    await peer.until('it listens', () => peer.jsonLines.some(({ event }) => event === 'listening'));
    return peer;
  };
  const first = await start();
  const [port] = freePorts(1);
  const share = shell(t, stage, `cat input | sk share - --name dump.sql --background --link-port ${port} --json`);
  assert.equal((await share.ended()).code, 0, share.stderr);
  assert.deepEqual(leftovers(stage), []);
  const url = String(share.jsonLines.at(-1)?.url);
  first.kill('SIGTERM');
  await first.ended();
  await start();
  await waitFor('the link', async () => (await fetch(url, { method: 'HEAD' })).ok);
  assert.deepEqual(Buffer.from(await (await fetch(url)).bytes()), readFileSync(stage.path('input')));
  assert.equal((await runSwarmkeeper(['remove', 'dump.sql', '--data', stage.path('data')])).code, 0);
  await assert.rejects(fetch(url));
});

test('pipes refuse what cannot work', async () => {
  for (const args of [
    ['share', '-'],
    ['share', '-', '--name', '../x'],
    ['get', 'a', '-o', '-', '--json'],
    ['get', 'a', '-o', '-', '--publisher', 'a'.repeat(64)],
  ]) {
    assert.equal((await runSwarmkeeper(args)).code, 2, args.join(' '));
  }
});
