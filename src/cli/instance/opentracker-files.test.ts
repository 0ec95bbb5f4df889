import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { settingsOf } from '../options/configuration.ts';
import { parseOpentrackerConfig } from '../options/opentracker-config.ts';
import { singleInstanceCommand } from './instance-options.ts';
import { parseStateDump, problemsOfDump, readStateDump } from './opentracker-state.ts';

const folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-test-'));
after(() => rmSync(folder, { recursive: true }));

function file(name: string, content: string | Uint8Array): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  return path;
}

async function optionsOf(text: string, ...args: string[]): Promise<string[]> {
  const all = ['--opentracker-config', file('opentracker.conf', text), ...args];
  return (await settingsOf(singleInstanceCommand('tracker'), all, {})).flatMap((setting) => setting.args).sort();
}

test('the keys of opentracker become options', async () => {
  const text = `# comment
    listen.udp 192.0.2.1:80
    listen.tcp_udp\t[::]:1337 # both
    listen.tcp ::ffff:127.0.0.1
    access.blacklist /no/such list
    access.stats 192.0.2.7
    access.stats 10.0.0.0/8
    access.stats_path old
    access.stats_path secret
    access.proxy 127.0.0.1
    tracker.redirect_url https://example.org/#top`;
  assert.deepEqual(await optionsOf(text), [
    '--deny-list=/no/such list',
    '--listen=tcp://127.0.0.1:6969',
    '--listen=tcp://[::]:1337',
    '--listen=udp://192.0.2.1:80',
    '--listen=udp://[::]:1337',
    '--port=1337',
    '--redirect-url=https://example.org/#top',
    '--stats-path=secret',
    '--trusted-proxy=127.0.0.1',
    '--viewer=10.0.0.0/8',
    '--viewer=192.0.2.7',
  ]);
});

test('other options take precedence, also over the address that opentracker has by default', async () => {
  assert.deepEqual(await optionsOf('# nothing'), ['--listen=[::]:6969']);
  assert.deepEqual(await optionsOf('', '--port', '0'), []);
  assert.deepEqual(await optionsOf('listen.udp 0.0.0.0\naccess.whitelist a', '--listen=::1', '--deny-list', 'b'), []);
});

test('a list is found where opentracker finds it, whether that changes its root folder or only its folder', () => {
  const listOf = (text: string) => parseOpentrackerConfig(text, join(folder, 'conf')).options.get('allow-list')?.values;
  const list = file('root/lists/a', '');
  const root = `tracker.rootdir ${join(folder, 'root')}`;
  for (const path of ['lists/a', './lists/a', '/lists/a', list]) {
    assert.deepEqual(listOf(`access.whitelist ${path}\n${root}`), [list], path);
  }
  assert.deepEqual(listOf('access.whitelist root/lists/a'), [list]);
});

test('each line without an effect is named', () => {
  const text = 'tracker.user nobody\nlisten.tcp 127.0.0.1\nlivesync.cluster.node_ip 192.0.2.1\naccess.whitelst a\n<x>';
  assert.deepEqual(
    parseOpentrackerConfig(text, 'conf').unused.map((message) => message.split(' is not used')[0]),
    [
      'conf, line 1: tracker.user',
      'conf, line 3: livesync.cluster.node_ip',
      'conf, line 4: access.whitelst',
      'conf, line 5: this line',
    ],
  );
});

test('a mistake is reported with its line', () => {
  for (const [text, message] of [
    ['\nlisten.udp tracker.example.org:80', /^conf, line 2: listen.udp needs an IP address/],
    ['listen.tcp 0.0.0.0:65536', /needs an IP address/],
    ['access.whitelist', /^conf, line 1: access.whitelist has no value/],
    ['access.whitelist a\naccess.blacklist b', /^conf, line 2: there is a white-list too/],
    ['[tracker]\nport = 1', /^conf: it has no keys of opentracker/],
  ] as const) {
    assert.throws(() => parseOpentrackerConfig(text, 'conf'), { code: 'BAD_CONFIG', message });
  }
});

test('a dump is read plain or compressed, and its unusable lines are named', () => {
  const [a, b] = ['a'.repeat(40), 'b'.repeat(40)];
  const text = `${a.toUpperCase()}:29971015:7\r\n\r\n${b}:29971015:99999999999\r\n${b}:29971015:0`;
  for (const content of [text, gzipSync(text), Buffer.from(`\ufeff${text}`, 'utf16le'), text.replaceAll('\n', '')]) {
    const dump = readStateDump(file('dump', content));
    assert.deepEqual(Object.fromEntries([...parseStateDump(dump.text)].flat()), { [a]: 7, [b]: 0 });
    assert.match(problemsOfDump(dump).join(), /on line 3; all others are used/);
  }
  assert.throws(() => readStateDump(file('dump', gzipSync(text).subarray(0, 30))), /damaged or incomplete/);
  assert.throws(() => readStateDump(file('dump', `${a}:12:34\n`)), /fetch it from \/stats\?mode=statedump/);
});
