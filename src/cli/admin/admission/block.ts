import { AdmissionSchema, MAX_ADMISSION_CHANGE } from '../../../api/admission-schemas.ts';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { parseMagnet } from '../../../bittorrent/magnet.ts';
import { formatNetwork, NetworkSet, parseNetwork } from '../../../net/cidr.ts';
import { CommandError } from '../../command-error.ts';
import { printJson, printLine } from '../../terminal/output.ts';
import { type AdmissionClient, counted, warnOfFollowers } from './admission-client.ts';

export interface Targets {
  readonly sha1s: string[];
  readonly networks: string[];
}

/** Returns the sha1 of an info hash or a magnet link; undefined for other text. @throws {MagnetError} */
export function sha1Of(value: string): string | undefined {
  if (/^magnet:/i.test(value)) return formatInfoHash(parseMagnet(value).infoHash);
  return /^[0-9a-f]{40}$/i.test(value) ? value.toLowerCase() : undefined;
}

/** @throws {CommandError} BAD_TARGET */
export function targetsOf(values: readonly string[]): Targets {
  if (values.length > MAX_ADMISSION_CHANGE) {
    throw new CommandError(
      'BAD_TARGET',
      `name at most ${MAX_ADMISSION_CHANGE} at a time; for more contents, import a file`,
    );
  }
  const targets: Targets = { sha1s: [], networks: [] };
  for (const value of values.map((each) => each.trim())) {
    const sha1 = sha1Of(value);
    const network = parseNetwork(value);
    if (sha1 !== undefined) targets.sha1s.push(sha1);
    else if (network !== undefined) targets.networks.push(formatNetwork(network));
    else
      throw new CommandError(
        'BAD_TARGET',
        `"${value}" is no info hash, magnet link, address or network such as 192.0.2.0/24`,
      );
  }
  return targets;
}

export async function block(client: AdmissionClient, { sha1s, networks }: Targets, json: boolean): Promise<void> {
  if (networks.length > 0) {
    const impact = await client.impactOf({ blockNetworks: networks });
    await client.change('POST', '/networks', { networks });
    if (json) printJson({ event: 'blocked', networks, ...impact });
    else printLine(`Blocked ${networks.join(', ')}, and removed ${counted(impact.peers, 'peer')}.`);
  }
  if (sha1s.length === 0) return;
  const before = await client.summary();
  const impact = await client.impactOf({ list: 'deny', add: sha1s });
  await client.change('POST', '/deny', { sha1s });
  warnOfFollowers(before, 'deny');
  if (json) {
    printJson({ event: 'blocked', sha1s, ...impact });
    return;
  }
  printLine(`Blocked ${counted(new Set(sha1s).size, 'content')}, and shut out ${counted(impact.peers, 'peer')}.`);
  if (before.mode === 'open' && before.sizes.deny > 0) {
    printLine(
      'The mode is now deny, so the earlier entries of the deny-list are in force too. `swarmkeeper admission show` lists them.',
    );
  }
}

/** @throws {CommandError} STILL_REFUSED if another rule refuses one of them */
export async function unblock(client: AdmissionClient, { sha1s, networks }: Targets, json: boolean): Promise<void> {
  if (networks.length > 0) await client.change('DELETE', '/networks', { networks });
  if (sha1s.length > 0) await client.change('DELETE', '/deny', { sha1s });
  const after = await client.summary();
  if (sha1s.length > 0) warnOfFollowers(after, 'deny');
  const problems = networks.flatMap((network) => stillBlocked(network, after.blockedNetworks));
  for (const sha1 of after.mode === 'allow' ? sha1s : []) {
    const allowed = await client.ask(`?list=allow&sha1=${sha1}`, AdmissionSchema);
    if (allowed.sha1s.length === 0) problems.push(`${sha1} is still refused, because the allow-list lacks it`);
  }
  if (problems.length > 0) throw new CommandError('STILL_REFUSED', problems.join('; '));
  if (json) printJson({ event: 'unblocked', sha1s, networks });
  else printLine(`Unblocked ${[...networks, ...sha1s].join(', ')}.`);
}

function stillBlocked(network: string, blocked: readonly string[]): string[] {
  const overlapping = blocked.filter((other) => beginsIn(network, other) || beginsIn(other, network));
  return overlapping.length === 0
    ? []
    : [`addresses of ${network} are still blocked; also unblock ${overlapping.join(' ')}`];
}

function beginsIn(inner: string, outer: string): boolean {
  const { first } = parseNetwork(inner)!;
  return new NetworkSet([parseNetwork(outer)!]).has(first, 0, first.length);
}
