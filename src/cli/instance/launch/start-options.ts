import { isAbsolute, resolve } from 'node:path';
import type { Option } from '@commander-js/extra-typings';
import { formatAnnounceShape, parseAnnounceShape } from '../../../bittorrent/announce-shapes.ts';
import { CONFIG_OPTION, CONFIG_VARIABLE, variableOf } from '../../options/configuration.ts';
import { expandHome, takesPath } from '../../options/home-paths.ts';
import { type GivenOption, type Invocation, optionsIn } from '../../options/invocation.ts';
import { START_ENVIRONMENT } from '../../start-environment.ts';

/**
 * Returns options that start the same instance from any folder, and without the variables of this shell. The configuration file is
 * named, and its options are not repeated. Secrets in values are left out.
 */
export function startOptions({ command, typed, all }: Invocation, environment = START_ENVIRONMENT): string[][] {
  const typedOptions = new Set(optionsIn(command, typed).map(({ option }) => option));
  const given = optionsIn(command, all).filter(({ option }) => option.long !== '--json');
  const isNeeded = ({ option, value }: GivenOption) =>
    typedOptions.has(option) || Boolean(environment[variableOf(option)]) || isRelativePath(option, value);
  const options = given.filter(isNeeded).map(wordsOf);
  const config = environment[CONFIG_VARIABLE];
  const isConfigImplied = config && !options.some(([flag]) => flag === CONFIG_OPTION);
  return isConfigImplied ? [[CONFIG_OPTION, resolve(expandHome(config))], ...options] : options;
}

function isRelativePath(option: Option, value: string | undefined): boolean {
  return value !== undefined && takesPath(option) && !isAbsolute(expandHome(value));
}

function wordsOf({ option, value }: GivenOption): string[] {
  const flag = option.long!;
  if (value === undefined) return [flag];
  if (takesPath(option)) return [flag, resolve(expandHome(value))];
  return [flag, WITHOUT_SECRET[flag]?.(value) ?? value];
}

/** The options whose values can contain a secret. The URLs of brokers and etcd cannot: their parsers refuse passwords. */
const WITHOUT_SECRET: Readonly<Record<string, ((value: string) => string) | undefined>> = {
  // A pasted URL may have a user's keys. Its shape has the same effect.
  '--announce-url': (url) => formatAnnounceShape(parseAnnounceShape(url)),
  // Operators choose a path that nobody can guess.
  '--stats-path': () => 'STATS-PATH',
  '--redirect-url': (url) => (/[@?#]/.test(url) ? 'URL' : url),
  '--peer-pages': (url) => new URL(url).origin,
};
