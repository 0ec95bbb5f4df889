import { networkInterfaces } from 'node:os';
import { notedInstances } from '../../api/access/local-token.ts';
import { SettingsSchema } from '../../api/schemas.ts';
import { familyOf, isWildcard, withoutZone } from '../../net/address.ts';
import { addressKind } from '../../net/address-kind.ts';
import type { MulticastGroup } from '../../tracker/base/listen-address.ts';
import { instanceSettings } from '../options/configuration.ts';
import { DEFAULT_GROUP, formatGroup, type TrackerAddress } from '../options/option-values.ts';
import { askApi } from './api-client.ts';

const ANSWER_MS = 5_000;

export interface LocalSearch {
  readonly group: MulticastGroup;
  /** Addresses of this machine to try; all by default. */
  readonly interfaces?: readonly string[] | undefined;
  /** The name of its cluster; any by default. */
  readonly name?: string | undefined;
  /** The value of `--config`. */
  readonly config?: string | undefined;
}

/**
 * Finds an instance of the group on this machine. Only a master answers a search, so this is the way to an instance that waits for the
 * others or has lost them.
 */
export async function localInstance(search: LocalSearch): Promise<TrackerAddress | undefined> {
  const group = formatGroup(search.group);
  const addresses = await localAddresses(search);
  const matches = addresses.map((address) =>
    askApi(address, '/api/v1/settings', SettingsSchema, { timeoutMs: ANSWER_MS }).then(
      (settings) => settings.group === group && settings.cluster === (search.name ?? settings.cluster),
      () => false,
    ),
  );
  for (const [i, address] of addresses.entries()) if (await matches[i]) return address;
  return undefined;
}

/** Returns where instances may listen on this machine, the most likely place first. */
export async function localAddresses(search: LocalSearch): Promise<TrackerAddress[]> {
  const noted = notedInstances(formatGroup(search.group)).filter(({ host }) => mayBeHere(host));
  return [...(await configuredAddresses(search)), ...noted, ...usualAddresses(search)];
}

/** A killed instance leaves its note behind. Its address may now be that of another machine, or of none. */
export function mayBeHere(host: string): boolean {
  if (familyOf(host) === undefined || isWildcard(host) || addressKind(host) === 'loopback') return true;
  return Object.values(networkInterfaces()).some((each) => each?.some(({ address }) => address === withoutZone(host)));
}

/** Returns where the instance of the configuration file listens. */
async function configuredAddresses({ config }: LocalSearch): Promise<TrackerAddress[]> {
  const settings = await instanceSettings(config);
  if (settings === undefined) return [];
  const host = settings.get('host') ?? '127.0.0.1';
  return [{ host: isWildcard(host) ? '127.0.0.1' : host, port: Number(settings.get('port') ?? DEFAULT_GROUP.port) }];
}

/** By default an instance serves on the port of its group. This also finds the instances of other users, such as a service. */
function usualAddresses({ group, interfaces }: LocalSearch): TrackerAddress[] {
  const addresses = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  const hosts = interfaces ?? addresses.filter(({ scopeid }) => !scopeid).map(({ address }) => address);
  return hosts.map((host) => ({ host, port: group.port }));
}
