import { homedir, networkInterfaces } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import type { CommandUnknownOpts, Option } from '@commander-js/extra-typings';
import { type MemberKey, SECOND_KEY_VARIABLE } from '../../cluster/transport/member-key.ts';
import { readMemberKey } from '../../cluster/transport/read-member-key.ts';
import { isLoopback } from '../../net/address.ts';
import type { FollowedList } from '../../tracker/base/admission.ts';
import { commandWith, flagOf, formatValue, type ValuesOf } from '../options/flags.ts';
import { INSTANCE_FLAGS, TRACKER_FLAGS } from '../options/instance-flags.ts';
import { allValuesOf, ownInvocation } from '../options/invocation.ts';
import { defaultInstanceName, FIXED_MEMBER_PORT } from '../options/option-values.ts';

/** Creates a command that runs a single instance. */
export function singleInstanceCommand(name: string) {
  return commandWith(name, TRACKER_FLAGS);
}

/** The parsed options of every command that runs instances. */
export type InstanceOptions = ValuesOf<typeof INSTANCE_FLAGS>;

/** The parsed options of a command that runs a single instance. */
export type SingleInstanceOptions = ValuesOf<typeof TRACKER_FLAGS>;

/**
 * Returns the cluster's key, or null if none was given and all hosts are loopback addresses.
 * @throws {MemberKeyError} if the given key is invalid
 * @throws {CommanderError} for wrong usage, if a host requires a key and there is none
 */
export function requiredKey(options: InstanceOptions, command: CommandUnknownOpts): MemberKey | null {
  const key = readMemberKey(options.keyFile, process.env) ?? null;
  const open = (options.host ?? []).find((host) => !isLoopback(host));
  if (key === null && open !== undefined) {
    command.error(
      `error: ${open} is not a loopback address, and without a cluster key an instance serves only this machine. ` +
        `Make a key with \`swarmkeeper keygen --out FILE\` and start every instance of the cluster with --key-file FILE, or use ${hasLan(command) ? '--lan, which makes one' : '127.0.0.1'}.`,
    );
  }
  return key;
}

/**
 * Returns the key that is accepted beside `key`, if one was given.
 * @throws {MemberKeyError} if it is invalid
 * @throws {CommanderError} for wrong usage
 */
export function secondKeyOf(
  options: InstanceOptions,
  key: MemberKey | null,
  command: CommandUnknownOpts,
): MemberKey | undefined {
  const secondKey = readMemberKey(options.secondKeyFile, process.env, SECOND_KEY_VARIABLE);
  if (secondKey === undefined) return undefined;
  if (key === null) command.error("error: a second key needs a first one: give the cluster's key with --key-file");
  if (key.equals(secondKey)) {
    command.error('error: both keys are the same: give the old and the new key, or leave out --second-key-file');
  }
  return secondKey;
}

/** A hint may name only options that the command has. */
export function hasLan(command: CommandUnknownOpts): boolean {
  return command.options.some(({ long }) => long === '--lan');
}

/** Returns the given options of `up` that it passes on to its instances. */
export function passedOnArguments(command: CommandUnknownOpts): string[] {
  return command.options.flatMap((option) => {
    const flag = flagOf(option, INSTANCE_FLAGS);
    return flag === undefined || flag.isSetByUp ? [] : givenWords(command, option).flat();
  });
}

/** Returns the given options that all instances of the cluster need, each with its value. Viewers may see them. */
export function sharedFlagsOf(command: CommandUnknownOpts): string[][] {
  return command.options.flatMap((option) => {
    const flag = flagOf(option, TRACKER_FLAGS);
    return flag?.isSameEverywhere ? givenWords(command, option, flag.withoutSecret) : [];
  });
}

/** Values from the environment and the file count as given too: `allArguments` has turned them into arguments. */
function givenWords(command: CommandUnknownOpts, option: Option, shown = (value: string) => value): string[][] {
  const name = option.attributeName();
  if (command.getOptionValueSource(name) !== 'cli') return [];
  if (!option.required) return [[option.long!]];
  // An instance must see every certificate, so that it can warn of those that it ignores.
  const given = name === 'tlsCert' ? allValuesOf(option.long!, ownInvocation(command)) : command.getOptionValue(name);
  return [given].flat().map((value) => [option.long!, shown(formatValue(value))]);
}

export function instanceNameOf({ name }: InstanceOptions): string {
  return name ?? defaultInstanceName();
}

/** Returns the given hosts, which may be wildcards, or both loopback addresses; only 127.0.0.1 if IPv6 is disabled. */
export function hostsOf({ host }: Pick<InstanceOptions, 'host'>): readonly string[] {
  if (host !== undefined) return host;
  const addresses = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  return addresses.some(({ address }) => address === '::1') ? ['127.0.0.1', '::1'] : ['127.0.0.1'];
}

/**
 * Returns the TCP port for the other members. Members tell each other their ports, so instances on loopback use any free port and
 * do not collide. Between machines the port is fixed, so that firewalls can be configured for it.
 */
export function memberPortOf(options: SingleInstanceOptions): number {
  return options.memberPort ?? (isLoopback(hostsOf(options)[0]) ? 0 : FIXED_MEMBER_PORT);
}

/** Returns the data folder. A relative $XDG_DATA_HOME is ignored, as the XDG Base Directory Specification requires. */
export function dataFolderOf({
  data,
  cluster,
}: {
  readonly data?: string | undefined;
  readonly cluster: string;
}): string {
  if (data !== undefined) return resolve(data);
  const base = process.env.XDG_DATA_HOME ?? '';
  return join(isAbsolute(base) ? base : join(homedir(), '.local', 'share'), 'swarmkeeper', cluster);
}

export function followedListIn({ allowList, denyList }: SingleInstanceOptions): FollowedList | undefined {
  if (denyList !== undefined) return { list: 'deny', path: denyList };
  return allowList === undefined ? undefined : { list: 'allow', path: allowList };
}
