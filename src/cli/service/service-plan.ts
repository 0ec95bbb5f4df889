import { resolve } from 'node:path';
import { isSea } from 'node:sea';
import { KEY_VARIABLE } from '../../cluster/transport/member-key.ts';
import { readMemberKey } from '../../cluster/transport/read-member-key.ts';
import { proxyVariablesOf, withoutProxyLogin } from '../../net/http/proxy.ts';
import { CommandError } from '../command-error.ts';
import { allArguments } from '../options/configuration.ts';
import { LAUNCHER, ownCommand } from '../own-program.ts';
import { configurationPath } from '../peer/running/peer-data.ts';
import { type ServicePlan, tryTool } from '../processes/service-managers/service-manager.ts';
import { printError } from '../terminal/output.ts';
import { lastingPath, lastingProgram } from './lasting-paths.ts';

export interface ServiceChoices {
  readonly label?: readonly string[] | undefined;
  readonly keyFile?: string | undefined;
  readonly downloads?: readonly string[] | undefined;
  readonly config?: string | undefined;
  /** The user of a system service. */
  readonly account: string | undefined;
}

/** These say where a user's peer has its folders. The service must be the same peer as the one that the user's commands see. */
const FOLDER_VARIABLES = ['XDG_DATA_HOME', 'XDG_CONFIG_HOME'];

/**
 * Returns what the service runs, after checking what can be checked now: nobody watches a service start.
 * @throws {CommandError} BAD_CONFIG, BAD_TEXT, NO_USER, KEY_NOT_IN_FILE; as `readMemberKey`
 */
export async function planService(choices: ServiceChoices): Promise<ServicePlan> {
  const { label = [], keyFile, downloads = [], account } = choices;
  const config = configurationPath(choices);
  const args = [
    ...label.map((name) => `--label=${name}`),
    ...(keyFile === undefined ? [] : [`--key-file=${resolve(keyFile)}`]),
    ...downloads.map((folder) => `--downloads=${folder}`),
    ...(config === undefined ? [] : [`--config=${resolve(config)}`]),
  ];
  const { peerCommand } = await import('../peer/serve/peer-command.ts');
  const all = await allArguments(peerCommand(), args, {});
  readMemberKey(keyFile, {});
  if (process.env[KEY_VARIABLE] && !all.some((arg) => arg.startsWith('--key-file='))) {
    const message = `a service does not get ${KEY_VARIABLE}; save the key in a file, and name that with --key-file`;
    throw new CommandError('KEY_NOT_IN_FILE', message);
  }
  if (account !== undefined && tryTool('id', '--', account) === undefined) {
    throw new CommandError('NO_USER', `this machine has no user ${account}; create it, or name another with --run-as`);
  }
  const plan = { command: commandOf(['peer', ...args], account), environment: environmentOf(account), account };
  const odd = [...plan.command, ...Object.values(plan.environment)].find((text) => /\p{Cc}/u.test(text));
  if (odd === undefined) return plan;
  throw new CommandError('BAD_TEXT', `${odd} contains a control character, such as a line break; choose another path`);
}

function commandOf(words: readonly string[], account: string | undefined): string[] {
  // The launcher stays valid when an upgrade changes the program or its Node. But Windows cannot start it without npm's batch file.
  if (process.platform === 'win32') return ownCommand(words).flat();
  return [lastingProgram(LAUNCHER, process.env.PATH ?? '', account !== undefined), ...words];
}

function environmentOf(account: string | undefined): Record<string, string> {
  const environment: Record<string, string> = {};
  // The launcher may need the Node of a version manager, which only the user's shell finds.
  if (!isSea()) environment.PATH = lastingPath(process.execPath, process.env.PATH ?? '');
  for (const name of account === undefined ? FOLDER_VARIABLES : []) {
    const value = process.env[name];
    if (value) environment[name] = value;
  }
  return { ...environment, ...proxiesOfService() };
}

/** Other users can read a service's definition. Without its login, the proxy refuses the service, but is not bypassed. */
function proxiesOfService(): Record<string, string> {
  const proxies: Record<string, string> = {};
  for (const [name, value] of Object.entries(proxyVariablesOf(process.env) ?? {})) {
    proxies[name] = withoutProxyLogin(value);
    if (proxies[name] === value) continue;
    const advice = 'To download through that proxy, use `swarmkeeper get URL --background`';
    printError(`swarmkeeper: the service gets ${name} without its login, which other users could read. ${advice}`);
  }
  return proxies;
}
