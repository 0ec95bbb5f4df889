import { setTimeout as sleep } from 'node:timers/promises';
import type { CatalogueClient } from '../../../api/publishing/catalogue-client.ts';
import { CallerSchema, type ContentDetail, ContentDetailSchema } from '../../../api/schemas.ts';
import { withoutBrackets } from '../../../net/address.ts';
import { isOwnAddress } from '../../../net/address-kind.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { forEachAtOnce } from '../../../runtime/for-each-at-once.ts';
import { CommandError } from '../../command-error.ts';
import { counted } from '../admission/admission-client.ts';
import { REQUESTS_AT_ONCE } from './admin-catalogue.ts';
import { countOtherMachines, type Seeder, type ThisMachine } from './other-machines.ts';
import type { Publishing } from './seeding-peer.ts';

const POLL_MS = 500;
const MAX_NAMED = 10;

export interface Release {
  readonly sha1: string;
  readonly name: string;
}

/**
 * `--wait-for`. It polls only a few torrents at a time, however long the list is.
 * @param port of this machine's peer, if that may seed them
 * @throws {CommandError} TIMED_OUT; the reason of the signal
 */
export async function waitForSeeders(
  releases: readonly Release[],
  wanted: number,
  port: number | undefined,
  { client, options, view, signal }: Publishing,
): Promise<void> {
  const endMs = performance.now() + (options.timeout ?? Number.POSITIVE_INFINITY);
  const own = await thisMachine(client, port);
  const lacking: string[] = [];
  view.hint(`Waiting for ${counted(wanted, 'other machine')} to seed.`);
  await forEachAtOnce(releases, REQUESTS_AT_ONCE, async ({ sha1, name }) => {
    signal.throwIfAborted();
    let machines = await otherMachines(client, sha1, own);
    while (machines < wanted && performance.now() < endMs) {
      await sleep(POLL_MS, undefined, { signal });
      machines = await otherMachines(client, sha1, own);
    }
    const line = `${name} is seeded by ${counted(machines, 'other machine')}`;
    if (machines < wanted) lacking.push(line);
    else view.say([`${line}.`], { event: 'seeded', sha1, name, machines });
  });
  if (lacking.length === 0) return;
  const more = lacking.length > MAX_NAMED ? [`and ${lacking.length - MAX_NAMED} more`] : [];
  const problem = `the time is up, and ${[...lacking.slice(0, MAX_NAMED), ...more].join('; ')}`;
  throw new CommandError('TIMED_OUT', `${problem}. Everything stays published; repeat this command to wait longer`);
}

async function thisMachine(client: CatalogueClient, port: number | undefined): Promise<ThisMachine> {
  const { announceUrls, members } = await client.cluster();
  const { address: seenAs } = await client.ask('caller', CallerSchema);
  const instances = new Set(members.map(({ address }) => address));
  const isDirect = announceUrls.every((url) => instances.has(withoutBrackets(URL.parse(url)?.hostname ?? '')));
  return { has: (host) => host === seenAs || isOwnAddress(host), port, isDirect };
}

async function otherMachines(client: CatalogueClient, sha1: string, own: ThisMachine): Promise<number> {
  const seeders: Seeder[] = [];
  let page = await peersOf(client, sha1);
  while (page) {
    seeders.push(...page.peers.filter(({ left }) => left === 0));
    page = page.next === null ? undefined : await peersOf(client, sha1, page.next);
  }
  return countOtherMachines(seeders, own);
}

/** Returns undefined while no peer has announced it. */
async function peersOf(client: CatalogueClient, sha1: string, after?: string): Promise<ContentDetail | undefined> {
  const query = after === undefined ? '' : `?${new URLSearchParams({ after })}`;
  try {
    return await client.ask(`contents/${sha1}${query}`, ContentDetailSchema);
  } catch (error) {
    if (codeOf(error) === 'NOT_FOUND') return undefined;
    throw error;
  }
}
