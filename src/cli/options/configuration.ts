import { isDeepStrictEqual } from 'node:util';
import { type CommandUnknownOpts, InvalidArgumentError, type Option } from '@commander-js/extra-typings';
import { nearestName } from '../../runtime/text/nearest-name.ts';
import type { CommandName } from '../command-names.ts';
import { START_ENVIRONMENT } from '../start-environment.ts';
import { badConfig, type ConfigurationFile, misreadValue, readConfigurationFile } from './configuration-file.ts';
import { expandHome, takesPath } from './home-paths.ts';
import type { Invocation } from './invocation.ts';

/** Names the configuration file, like `--config`. */
export const CONFIG_VARIABLE = 'SWARMKEEPER_CONFIG';
export const CONFIG_OPTION = '--config';
export const VARIABLE_PREFIX = 'SWARMKEEPER_';
const OPENTRACKER = 'opentracker-config';

/** The commands whose table describes the instance of a machine. The first one that a file has counts. */
const INSTANCE_COMMANDS = ['tracker', 'up'] as const;
/** The options that a command takes from the table of the instance, unless its own table has them. */
const INHERITED: Readonly<Record<string, readonly string[]>> = {
  restore: ['cluster', 'data'],
  status: ['group'],
  events: ['group'],
  contents: ['group'],
  publish: ['group'],
  retire: ['group'],
  'announce-urls': ['group'],
  backup: ['group'],
  admission: ['group'],
  site: ['group'],
  users: ['group'],
  members: ['group'],
  'step-down': ['group'],
} satisfies Partial<Record<CommandName, readonly string[]>>;

/** Another command had each of these options first. A variable for that one must not rename or replace files. */
const WITHOUT_VARIABLE: ReadonlySet<string> = new Set([
  'get --name',
  'publish --replace',
  'send --update',
  'share --update',
  'share --keep-edits',
]);

/** The values of this option add up, wherever they are set, because a lost one would expose files. */
const CUMULATIVE = '--exclude';

/** A value from the configuration file or the environment. */
interface Given {
  readonly value: unknown;
  /** Returns where it was set, for error messages. */
  readonly source: () => string;
}

/** An option that was set outside the command line. */
interface Setting {
  readonly option: Option;
  readonly source: Given['source'];
  /** The arguments that would set it on the command line. */
  readonly args: readonly string[];
}

/**
 * Finds the options of a command that are set by environment variables or in the configuration file. The command line takes precedence
 * over variables, they over the file, and that over the configuration of an opentracker.
 * @param args the arguments after the name of the command
 * @throws {CommandError} BAD_CONFIG
 */
export async function settingsOf(
  command: CommandUnknownOpts,
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
): Promise<readonly Setting[]> {
  const file = configFileOf(args, environment);
  const configured = file === undefined ? new Map<string, Given>() : await readTable(file, command);
  const fromOpentracker = await opentrackerSettings(command, (key) => {
    const value = argumentOf(args, `--${key}`) ?? valueIn(environment, variableFor(key)) ?? configured.get(key)?.value;
    return value === undefined ? undefined : String(value);
  });
  const settings: Setting[] = [];
  for (const option of command.options) {
    const addsUp = option.long === CUMULATIVE;
    if (option.long === CONFIG_OPTION || (isGiven(option, args) && !addsUp)) continue;
    const variable = variableOf(option);
    const value = WITHOUT_VARIABLE.has(`${command.name()} ${option.long}`) ? undefined : valueIn(environment, variable);
    const key = keyOf(option);
    const inFile = configured.get(key) ?? fromOpentracker.get(key);
    const inVariable = value === undefined ? undefined : { value, source: () => variable };
    for (const given of addsUp ? [inFile, inVariable] : [inVariable ?? inFile]) {
      if (given !== undefined) settings.push({ option, source: given.source, args: toArgs(option, given) });
    }
  }
  return settings;
}

/**
 * Returns the arguments that set the same options as `args`, the environment and the configuration file together. If one of the added
 * options is invalid, the error of `command` names its source.
 * @throws {CommandError} BAD_CONFIG
 */
export async function allArguments(
  command: CommandUnknownOpts,
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
): Promise<readonly string[]> {
  const settings = await settingsOf(command, args, environment);
  for (const { option, source } of settings) {
    // Otherwise the user would look for the mistake on the command line.
    const parse = option.parseArg;
    if (parse === undefined) continue;
    option.parseArg = <T>(value: string, previous: T): T => {
      try {
        return parse(value, previous);
      } catch (error) {
        if (error instanceof InvalidArgumentError) error.message = `Set by ${source()}. ${error.message}`;
        throw error;
      }
    };
  }
  return [...settings.flatMap((setting) => setting.args), ...args];
}

/** The options with which a configuration file and the environment start an instance. */
export interface InstanceSettings {
  readonly file: string;
  readonly command: (typeof INSTANCE_COMMANDS)[number];
  /** Returns the value of an option such as `member-port`; the first one if it is repeated. */
  get(key: string): string | undefined;
}

/**
 * Returns the options of the instance that the configuration file describes; undefined without a file, or if it describes none.
 * @param config the value of `--config`
 * @throws {CommandError} BAD_CONFIG
 */
export async function instanceSettings(config: string | undefined): Promise<InstanceSettings | undefined> {
  const file = config ?? START_ENVIRONMENT[CONFIG_VARIABLE];
  if (file === undefined) return undefined;
  const configuration = await readConfigurationFile(expandHome(file), INSTANCE_COMMANDS[0]);
  const { tables } = configuration;
  const command = INSTANCE_COMMANDS.find((name) => name in tables);
  if (command === undefined) return undefined;
  const { commandWith } = await import('./flags.ts');
  const { TRACKER_FLAGS } = await import('./instance-flags.ts');
  const { checkPaths } = await import('./configured-paths.ts');
  checkPaths(configuration, command, commandWith(command, TRACKER_FLAGS).options);
  const get = (key: string) => valueIn(START_ENVIRONMENT, variableFor(key)) ?? [tables[command][key]].flat()[0];
  return { file, command, get: (key) => get(key)?.toString() };
}

export function runsInstances(command: string): boolean {
  return INSTANCE_COMMANDS.some((each) => each === command);
}

/** @throws {CommandError} BAD_CONFIG if a configuration file is named, but sets nothing for the command */
export async function requireOwnTable({ command, typed }: Invocation): Promise<void> {
  const file = configFileOf(typed, START_ENVIRONMENT);
  if (file === undefined || (await readTable(file, command)).size > 0) return;
  const name = command.name();
  throw badConfig(file, `it has no settings for \`${name}\`; put them in the table [${name}], or name another file`);
}

/** Returns the path of the configuration file, if the arguments or the environment name one. */
export function configFileOf(args: readonly string[], environment: NodeJS.ProcessEnv): string | undefined {
  const file = argumentOf(args, CONFIG_OPTION) ?? environment[CONFIG_VARIABLE];
  return file === undefined ? undefined : expandHome(file);
}

/** Adds the option that names the configuration file. */
export function withConfigOption<Declared extends CommandUnknownOpts>(command: Declared): Declared {
  command.option(
    `${CONFIG_OPTION} <file>`,
    `TOML file with options in a table [${command.name()}]; see docs/operating/configuration.md`,
  );
  return command;
}

/** `--member-port` -> `SWARMKEEPER_MEMBER_PORT`. */
export function variableOf(option: Option): string {
  return variableFor(keyOf(option));
}

export function variableFor(key: string): string {
  return VARIABLE_PREFIX + key.replaceAll('-', '_').toUpperCase();
}

/** Returns whether a variable has our prefix, and a value that is meant for us. */
export function isSetting(environment: NodeJS.ProcessEnv, variable: string): boolean {
  return variable.startsWith(VARIABLE_PREFIX) && valueIn(environment, variable) !== undefined;
}

/** Returns the value of a variable, if it has one that is meant for us. */
function valueIn(environment: NodeJS.ProcessEnv, variable: string): string | undefined {
  const value = environment[variable] ?? '';
  return value === '' || isOfKubernetes(variable, value) ? undefined : value;
}

/** The name of an option in the configuration file: `--member-port` -> `member-port`, `--no-seed` -> `seed`. */
function keyOf({ long = '', negate }: Option): string {
  return long.slice(negate ? '--no-'.length : '--'.length);
}

/**
 * Kubernetes describes each service to all containers. If one is called `swarmkeeper`, they get SWARMKEEPER_PORT=tcp://10.0.0.1:6969,
 * SWARMKEEPER_SERVICE_HOST and so on, which are not meant for us.
 */
function isOfKubernetes(variable: string, value: string): boolean {
  if (/_SERVICE_(?:HOST|PORT)|_PORT_\d+_/.test(variable)) return true;
  return variable.endsWith('_PORT') && /^(?:tcp|udp|sctp):\/\//.test(value);
}

/** Returns whether an option is on this program's command line, and not only in a variable or the configuration file. */
export function isTyped(long: string): boolean {
  return isGiven({ long }, process.argv.slice(3));
}

/** Like `isTyped`, for one value of an option that may be repeated. */
export function isTypedWith(long: string, value: string): boolean {
  return process.argv.some((arg, at, all) => arg === `${long}=${value}` || (arg === long && all[at + 1] === value));
}

function isGiven({ long, short }: Pick<Option, 'long' | 'short'>, args: readonly string[]): boolean {
  return args.some((arg) => arg === long || arg === short || arg.startsWith(`${long}=`));
}

function argumentOf(args: readonly string[], name: string): string | undefined {
  const at = args.indexOf(name);
  if (at >= 0) return args[at + 1];
  return args.find((arg) => arg.startsWith(`${name}=`))?.slice(name.length + 1);
}

/** The value is text, a number, true or false, or a list of texts and numbers for an option that may be repeated */
function toArgs(option: Option, { value, source }: Given): readonly string[] {
  const { long = '', negate } = option;
  if (!option.required && !option.optional) {
    const isOn = value === true || value === 'true' || value === '1';
    if (!isOn && value !== false && value !== 'false' && value !== '0') {
      throw badConfig(source(), `${keyOf(option)} must be true or false`);
    }
    return isOn === negate ? [] : [long];
  }
  const values = Array.isArray(value) ? value : [value];
  if (!values.every((each) => typeof each === 'string' || typeof each === 'number')) {
    throw badConfig(source(), `${keyOf(option)} must be text, a number, or a list of them`);
  }
  for (const each of values) {
    const problem = misreadValue(String(each), takesPath(option));
    if (problem !== undefined) throw badConfig(source(), `${keyOf(option)} ${problem}`);
  }
  if (dropsValues(option, values.map(String))) {
    throw badConfig(source(), `${keyOf(option)} cannot be repeated; give one value instead of a list`);
  }
  return values.map((each) => `${long}=${each}`);
}

/** Returns whether an option would keep only the last of these values. */
function dropsValues({ parseArg, variadic }: Option, values: readonly string[]): boolean {
  if (variadic || new Set(values).size < 2) return false;
  if (parseArg === undefined) return true;
  const parse = (some: readonly string[]) =>
    some.reduce<unknown>((earlier, each) => parseArg(each, earlier), undefined);
  try {
    return isDeepStrictEqual(parse(values), parse(values.slice(-1)));
  } catch (error) {
    // The command reports an invalid value when it parses its arguments.
    if (error instanceof InvalidArgumentError) return false;
    throw error;
  }
}

/**
 * Returns the options that the file of `--opentracker-config` sets.
 * @param chosen returns the value of an option that is set in another way
 */
async function opentrackerSettings(
  command: CommandUnknownOpts,
  chosen: (key: string) => string | undefined,
): Promise<ReadonlyMap<string, Given>> {
  const path = command.options.some((option) => keyOf(option) === OPENTRACKER) ? chosen(OPENTRACKER) : undefined;
  if (path === undefined) return new Map();
  const { readOpentrackerConfig } = await import('./opentracker-config.ts');
  const { options } = readOpentrackerConfig(expandHome(path));
  const given = new Map<string, Given>();
  for (const [key, { values, place }] of options) given.set(key, { value: values, source: () => place });
  if (chosen('listen') !== undefined) given.delete('port');
  if (chosen('allow-list') !== undefined) given.delete('deny-list');
  if (chosen('deny-list') !== undefined) given.delete('allow-list');
  // This is where a current opentracker listens unless it is told otherwise. It includes IPv4, which is all that Debian's serves.
  if (!options.has('listen') && chosen('host') === undefined && chosen('port') === undefined) {
    given.set('listen', { value: '[::]:6969', source: () => path });
  }
  return given;
}

/** Returns the options in the command's table of a TOML file, and those that it takes from the table of the instance. */
async function readTable(path: string, command: CommandUnknownOpts): Promise<ReadonlyMap<string, Given>> {
  const name = command.name();
  const file = await readConfigurationFile(path, name);
  const { tables, placeOf } = file;
  if (runsInstances(name)) refuseOtherInstance(file, name);
  const entriesOf = (table: string) =>
    Object.entries(tables[table] ?? {}).map(
      ([key, value]) => [key, { value, source: () => placeOf(table, key) }] as const,
    );
  const own = entriesOf(name);
  const known = command.options.filter(({ long }) => long !== CONFIG_OPTION).map(keyOf);
  const [unknown] = own.find(([key]) => !known.includes(key)) ?? [];
  if (unknown !== undefined) {
    const meant = nearestName(unknown, known);
    const advice = meant === undefined ? `see \`swarmkeeper ${name} --help-all\`` : `did you mean ${meant}?`;
    throw badConfig(placeOf(name, unknown), `the table [${name}] has the unknown option ${unknown}; ${advice}`);
  }
  const { checkPaths } = await import('./configured-paths.ts');
  checkPaths(file, name, command.options);
  const instance = INSTANCE_COMMANDS.find((each) => each in tables);
  if (instance === undefined) return new Map(own);
  const isInherited = (key: string) => INHERITED[name]?.includes(key);
  checkPaths(
    file,
    instance,
    command.options.filter((option) => isInherited(keyOf(option))),
  );
  return new Map([...entriesOf(instance).filter(([key]) => isInherited(key)), ...own]);
}

/** `up` and `tracker` each read only their own table. An instance that ignored the other one could be open instead of private. */
function refuseOtherInstance({ tables, placeOf }: ConfigurationFile, name: string): void {
  const other = INSTANCE_COMMANDS.find((each) => each !== name && Object.keys(tables[each] ?? {}).length > 0);
  if (other === undefined) return;
  throw badConfig(
    placeOf(other),
    `\`${name}\` does not apply the table [${other}]; move its settings to the table [${name}], or run \`swarmkeeper ${other}\` with this file`,
  );
}
