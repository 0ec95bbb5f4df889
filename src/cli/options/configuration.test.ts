import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { Command } from '@commander-js/extra-typings';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import type { CommandName } from '../command-names.ts';
import { COMMANDS } from '../commands.ts';
import { createProgram } from '../program.ts';
import { allArguments, instanceSettings, settingsOf, withConfigOption } from './configuration.ts';
import { takesPath } from './home-paths.ts';

const command = new Command('tracker')
  .option('--port <n>', '')
  .option('--host <address>', '', (host, earlier = []) => [...earlier, host])
  .option('--member-port <n>', '')
  .option('--data <folder>', '')
  .option('--json', '')
  .option('--no-seed', '')
  .option('--config <file>', '');

/** Returns the arguments that a file, variables and a command line add up to. */
async function argsOf({
  file = '',
  args = [],
  environment = {},
}: {
  file?: string;
  args?: string[];
  environment?: NodeJS.ProcessEnv;
}) {
  const path = join(temporaryFolder(), 'swarmkeeper.toml');
  writeFileSync(path, file);
  const settings = await settingsOf(command, ['--config', path, ...args], environment);
  return settings.flatMap((setting) => setting.args);
}

test('a file sets any option of the command, also several times', async () => {
  const file = '[tracker]\nport = 6969\nhost = ["192.0.2.1", "::1"]\njson = true\nseed = false\n[peer]\nlabel = "lab"';
  assert.deepEqual(await argsOf({ file }), ['--port=6969', '--host=192.0.2.1', '--host=::1', '--json', '--no-seed']);
});

test('the command line takes precedence over variables, and they over the file', async () => {
  const file = '[tracker]\nport = 1\nhost = "192.0.2.1"\nmember-port = 1';
  const environment = { SWARMKEEPER_PORT: '2', SWARMKEEPER_MEMBER_PORT: '2', SWARMKEEPER_JSON: 'false' };
  const settings = await argsOf({ file, environment, args: ['--port=3'] });
  assert.deepEqual(settings, ['--host=192.0.2.1', '--member-port=2']);
});

test('a Kubernetes service called swarmkeeper does not set the port', async () => {
  const environment = { SWARMKEEPER_PORT: 'tcp://10.96.0.1:6969', SWARMKEEPER_MEMBER_PORT: 'udp://10.96.0.1:6968' };
  assert.deepEqual(await argsOf({ file: '[tracker]\nport = 1', environment }), ['--port=1']);
});

test('commands take what they need from the table of the instance, unless their own table has it', async () => {
  const path = join(temporaryFolder(), 'swarmkeeper.toml');
  const settings = async (name: CommandName, file: string) => {
    writeFileSync(path, file);
    return (await settingsOf(await COMMANDS[name].load(), ['--config', path], {})).flatMap(({ args }) => args);
  };
  const instance = 'cluster = "films"\ndata = "/srv/films"\ngroup = "239.1.2.3:7000"\njson = true\n';
  for (const file of [`[tracker]\n${instance}`, `[up]\n${instance}`, `[up]\ndata = "/other"\n[tracker]\n${instance}`]) {
    assert.deepEqual(await settings('restore', file), ['--cluster=films', '--data=/srv/films']);
    assert.deepEqual(await settings('restore', `${file}[restore]\ndata = "/own"`), ['--cluster=films', '--data=/own']);
    for (const name of ['status', 'events', 'contents', 'backup', 'admission', 'step-down'] as const) {
      assert.deepEqual(await settings(name, file), ['--group=239.1.2.3:7000'], name);
    }
    assert.deepEqual(await settings('peer', file), [], 'a peer must not use the data folder of the instance');
  }
});

test('says what is wrong with a file', async () => {
  const wrong: [string, RegExp][] = [
    ['port = 1', /port must be in the table of a command, such as \[tracker\]/],
    ['[trakcer]\nport = 1', /no command for the table \[trakcer\]/],
    ['[tracker]\nprot = 1', /unknown option prot/],
    ['[tracker]\nport', /not valid TOML/],
    ['[tracker]\njson = "maybe"', /json must be true or false/],
    ['[tracker]\nport = { a = 1 }', /port must be text, a number/],
  ];
  for (const [file, message] of wrong) await assert.rejects(argsOf({ file }), { code: 'BAD_CONFIG', message });
  const missing = settingsOf(command, [], { SWARMKEEPER_CONFIG: '/nowhere/x.toml' });
  await assert.rejects(missing, { code: 'BAD_CONFIG', message: /^\/nowhere\/x\.toml: there is no such file/ });
});

test('names the line of every mistake, whatever the line ends are', async () => {
  const before = ['[peer]', 'port = 1 # port, json, prot, trakcer', '[tracker]', 'host = [', '  "port",', ']'];
  const wrong: [string, RegExp][] = [
    ['port = films', /put text in quotes/],
    ['port = 192.0.2.1', /put text in quotes/],
    ['port =\u00a01', /no-break/],
    ['port = \u201c1\u201d', /curly quotes/],
    ['data = "C:\\Users"', /single quotes/],
    ['data = "C:\\temp"', /control character.*single quotes/],
    ['data = "caf\ufffd"', /save the file as UTF-8/],
    ['host = "again"', /not valid TOML/],
    ['prot = 1', /unknown option prot/],
    ['"json" = "maybe"', /true or false/],
    ['port = [\n{ port = 1 },\n]', /must be text/],
    ['[trakcer]', /no command/],
  ];
  for (const [line, problem] of wrong) {
    for (const end of ['\n', '\r\n', '\r']) {
      const file = [...before, line, '# port, json, prot, trakcer, data'].join('\n').replaceAll('\n', end);
      await assert.rejects(argsOf({ file }), { message: new RegExp(`toml, line 7: .*${problem.source}`) }, line);
    }
  }
});

test('names the line of a value that its option refuses', async () => {
  const path = join(temporaryFolder(), 'swarmkeeper.toml');
  writeFileSync(path, '[tracker]\n\ninterval = 0\n');
  const tracker = withConfigOption(await COMMANDS.tracker.load());
  tracker.exitOverride().configureOutput({ outputError() {} });
  const args = await allArguments(tracker, ['--config', path], {});
  assert.throws(() => tracker.parseOptions([...args]), /Set by .*toml, line 3\. Give a whole number/);
});

test('SWARMKEEPER_UPDATE sets the option of `get`, and not that of `share`', async () => {
  const argumentsOf = (name) => allArguments(new Command(name).option('--update'), [], { SWARMKEEPER_UPDATE: 'true' });
  assert.deepEqual([await argumentsOf('get'), await argumentsOf('share')], [['--update'], []]);
});

const { commands } = await createProgram();

/** Returns the arguments that a file gives a real command. */
async function configured(name: string, text: string): Promise<string[]> {
  const path = join(temporaryFolder(), 'swarmkeeper.toml');
  writeFileSync(path, text);
  const real = commands.find((each) => each.name() === name)!;
  return (await settingsOf(real, ['--config', path], {})).flatMap(({ args }) => args);
}

test('`up` and `tracker` refuse the settings of the other one, also beside their own', async () => {
  for (const [name, other] of [
    ['up', 'tracker'],
    ['tracker', 'up'],
  ]) {
    const message = new RegExp(`line 1: .* move its settings to the table \\[${name}\\], or run .swarmkeeper ${other}`);
    for (const own of ['', `[${name}]\nport = 1`]) {
      await assert.rejects(configured(name, `[${other}]\nprivate = true\n${own}`), { code: 'BAD_CONFIG', message });
    }
    assert.deepEqual(await configured(name, `[${other}]\n[${name}]\nprivate = true`), ['--private']);
  }
});

/** Matches the error that names the absolute form of `films`. */
const RELATIVE = ({ message }: Error) =>
  /line 2: .* has a relative path/.test(message) && message.endsWith(resolve('films'));

test('every option of every command refuses a relative path, and takes an absolute one or ~', async () => {
  let checked = 0;
  for (const real of commands) {
    const name = real.name();
    for (const { long } of real.options.filter((option) => takesPath(option) && option.long !== '--config')) {
      const fileWith = (value: string) => `[${name}]\n${long.slice(2)} = ${value}`;
      for (const value of ["'films'", "'./films'", "['~', 'films']"]) {
        await assert.rejects(configured(name, fileWith(value)), RELATIVE, `${name} ${long}`);
      }
      // That file would have to exist.
      if (long === '--opentracker-config') continue;
      for (const path of [resolve('films'), '~/films']) {
        assert.deepEqual(await configured(name, fileWith(`'${path}'`)), [`${long}=${path}`]);
      }
      checked++;
    }
  }
  assert.ok(checked > 50, `only ${checked} options were found`);
});

test('a relative path is refused in the table of the instance, and where a value may be something else', async () => {
  await assert.rejects(configured('restore', '[up]\ndata = "films"'), RELATIVE);
  await assert.rejects(configured('get', '[get]\nheader = "@films"'), RELATIVE);
  await assert.rejects(configured('get', '[get]\nsha256 = "films"'), RELATIVE);
  const others = await configured('get', `[get]\nheader = "Accept: films"\nsha256 = "${'a'.repeat(64)}"`);
  assert.equal(others.length, 2);
  const path = join(temporaryFolder(), 'swarmkeeper.toml');
  writeFileSync(path, '[tracker]\nadmin-token-file = "films"');
  await assert.rejects(instanceSettings(path), RELATIVE);
});

test('a variable may have a relative path', async () => {
  assert.deepEqual(await argsOf({ environment: { SWARMKEEPER_DATA: 'films' } }), ['--data=films']);
});

test('a list is refused for an option that would keep only its last value', async () => {
  for (const line of ['deny-list = ["/a", "/b"]', 'port = [1, 2]', 'broker-ca = ["/a", "/b"]']) {
    await assert.rejects(configured('tracker', `[tracker]\n${line}`), { message: /line 2: .* cannot be repeated/ });
  }
  for (const line of ['viewer = ["192.0.2.1", "::1"]', 'etcd = ["http://a:2379", "http://b:2379"]', 'port = [1, 1]']) {
    assert.equal((await configured('tracker', `[tracker]\n${line}`)).length, 2);
  }
});
