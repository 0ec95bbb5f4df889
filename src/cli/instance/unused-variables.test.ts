import assert from 'node:assert/strict';
import { test } from 'node:test';
import { variableOf } from '../options/configuration.ts';
import { createProgram } from '../program.ts';
import { aboutUnusedVariables } from './unused-variables.ts';

const program = await createProgram();
const commandOf = (name: string) => program.commands.find((command) => command.name() === name)!;
const warningsOf = (name: string, environment: NodeJS.ProcessEnv) =>
  aboutUnusedVariables(commandOf(name), environment, async () => program);

test('`up` and `tracker` warn of exactly those variables of the other one that they lack', async () => {
  for (const [name, other] of [
    ['up', 'tracker'],
    ['tracker', 'up'],
  ]) {
    const own = commandOf(name).options.map(variableOf);
    for (const variable of commandOf(other).options.map(variableOf)) {
      const warning = `${variable} is an option of \`${other}\`, not of \`${name}\`; unset it, or use \`${other}\``;
      assert.deepEqual(await warningsOf(name, { [variable]: '1' }), own.includes(variable) ? [] : [warning]);
    }
  }
});

test('a variable that no command knows gets a warning without its value', async () => {
  assert.deepEqual(await warningsOf('tracker', { SWARMKEEPER_ADMIN_TOKN: 'secret', SWARMKEEPER_WHITELIST: '/a' }), [
    'SWARMKEEPER_ADMIN_TOKN has no effect, because there is no such option; did you mean SWARMKEEPER_ADMIN_TOKEN?',
    'SWARMKEEPER_WHITELIST has no effect, because there is no such option; see `swarmkeeper tracker --help-all`',
  ]);
});

test('secrets, the variables of other commands and those of Kubernetes get no warning', async () => {
  const environment = {
    SWARMKEEPER_KEY: 'secret',
    SWARMKEEPER_CONFIG: '/etc/swarmkeeper.toml',
    SWARMKEEPER_PORTABLE: '1',
    SWARMKEEPER_LABEL: 'lab',
    SWARMKEEPER_EMPTY: '',
    SWARMKEEPER_SERVICE_HOST: '10.96.0.1',
    SWARMKEEPER_SERVICE_PORT_HTTP: '6969',
    SWARMKEEPER_PORT_6969_TCP_ADDR: '10.96.0.1',
    SWARMKEEPER_FILMS_PORT: 'tcp://10.96.0.1:6969',
    PATH: '/bin',
  };
  assert.deepEqual(await warningsOf('tracker', environment), []);
});
