import { resolve } from 'node:path';
import { CONFIG_OPTION, CONFIG_VARIABLE, variableOf } from '../../options/configuration.ts';
import { flagOf } from '../../options/flags.ts';
import { expandHome, takesPath } from '../../options/home-paths.ts';
import { TRACKER_FLAGS } from '../../options/instance-flags.ts';
import { type GivenOption, type Invocation, optionsIn } from '../../options/invocation.ts';
import { START_ENVIRONMENT } from '../../start-environment.ts';

/**
 * Returns options that start the same instance from any folder, and without the variables of this shell. The configuration file is
 * named, and its options are not repeated. Secrets in values are left out.
 */
export function startOptions({ command, typed, all }: Invocation, environment = START_ENVIRONMENT): string[][] {
  const typedOptions = new Set(optionsIn(command, typed).map(({ option }) => option));
  const given = optionsIn(command, all).filter(({ option }) => option.long !== '--json');
  const isNeeded = ({ option }: GivenOption) => typedOptions.has(option) || Boolean(environment[variableOf(option)]);
  const options = given.filter(isNeeded).map(wordsOf);
  const config = environment[CONFIG_VARIABLE];
  const isConfigImplied = config && !options.some(([flag]) => flag === CONFIG_OPTION);
  return isConfigImplied ? [[CONFIG_OPTION, resolve(expandHome(config))], ...options] : options;
}

function wordsOf({ option, value }: GivenOption): string[] {
  const flag = option.long!;
  if (value === undefined) return [flag];
  if (takesPath(option)) return [flag, resolve(expandHome(value))];
  return [flag, flagOf(option, TRACKER_FLAGS)?.withoutSecret?.(value) ?? value];
}
