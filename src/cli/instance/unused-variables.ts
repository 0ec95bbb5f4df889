import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { nearestName } from '../../runtime/text/nearest-name.ts';
import { isSetting, VARIABLE_PREFIX, variableOf } from '../options/configuration.ts';
import type { Flag } from '../options/flags.ts';
import { TRACKER_FLAGS } from '../options/instance-flags.ts';
import { LAUNCH_VARIABLE } from './launch/own-launch.ts';

/** These belong to no option. The launcher, the runtime or a test reads them. */
const INTERNAL = /^SWARMKEEPER_(?:PORTABLE|NOHUP|CRASH_ON_BUG|BUILT_CHECKOUT|TEST_\w+)$/;
const SECRETS = Object.values<Flag>(TRACKER_FLAGS).flatMap(({ secret }) => secret?.variable ?? []);

/**
 * Returns a warning for each variable that looks like a setting of `tracker` or `up`, but that this command does not know.
 * The variables of other commands are left alone, because one shell serves them all.
 * @param loadProgram is called only if there is an unknown variable, because it loads every command
 */
export async function aboutUnusedVariables(
  command: CommandUnknownOpts,
  environment: NodeJS.ProcessEnv,
  loadProgram: () => Promise<CommandUnknownOpts>,
): Promise<string[]> {
  // `up` has already warned for all its instances.
  if (environment[LAUNCH_VARIABLE] !== undefined) return [];
  const known = [...command.options.map(variableOf), ...SECRETS];
  const unknown = Object.keys(environment).filter(
    (variable) => isSetting(environment, variable) && !known.includes(variable) && !INTERNAL.test(variable),
  );
  if (unknown.length === 0) return [];
  const { commands } = await loadProgram();
  const name = command.name();
  const otherName = name === 'up' ? 'tracker' : 'up';
  return unknown.flatMap((variable) => {
    const readers = commands.filter(({ options }) => options.map(variableOf).includes(variable));
    if (readers.some((reader) => reader.name() === otherName)) {
      return `${variable} is an option of \`${otherName}\`, not of \`${name}\`; unset it, or use \`${otherName}\``;
    }
    if (readers.length > 0) return [];
    const meant = nearestName(withoutPrefix(variable), known.map(withoutPrefix));
    const advice =
      meant === undefined ? `see \`swarmkeeper ${name} --help-all\`` : `did you mean ${VARIABLE_PREFIX}${meant}?`;
    return `${variable} has no effect, because there is no such option; ${advice}`;
  });
}

function withoutPrefix(variable: string): string {
  return variable.slice(VARIABLE_PREFIX.length);
}
