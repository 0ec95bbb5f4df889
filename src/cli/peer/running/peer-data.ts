import { CONFIG_VARIABLE } from '../../options/configuration.ts';
import { readConfigurationFile } from '../../options/configuration-file.ts';
import { expandHome } from '../../options/home-paths.ts';
import { START_ENVIRONMENT } from '../../start-environment.ts';
import { formatCommand } from '../../terminal/format-command.ts';

/** The options that say which peer a command means. */
export interface WhichPeer {
  readonly data?: string | undefined;
  readonly config?: string | undefined;
}

/** Returns the path of the command's configuration file, if it has one. */
export function configurationPath({ config = START_ENVIRONMENT[CONFIG_VARIABLE] }: WhichPeer): string | undefined {
  return config ? expandHome(config) : undefined;
}

/** Returns the `--data` of the user's peer: that of the command, or else that of the table `[peer]`. @throws {CommandError} BAD_CONFIG */
export async function dataOfPeer(options: WhichPeer): Promise<string | undefined> {
  const path = configurationPath(options);
  if (options.data !== undefined || path === undefined) return options.data;
  const { data } = (await readConfigurationFile(path, 'peer')).tables.peer ?? {};
  return typeof data === 'string' ? expandHome(data) : undefined;
}

/** Returns the command that ends the peer of a data folder. */
export function stopCall(data: string | undefined): string {
  return formatCommand(['swarmkeeper', 'stop', ...(data === undefined ? [] : ['--data', data])]);
}
