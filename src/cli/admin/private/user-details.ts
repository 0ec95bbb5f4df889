// The actions of `users` that concern a user's contents and clients.

import { type Client, ClientsSchema, type TotalsChange, UserDetailSchema } from '../../../api/private-schemas.ts';
import { CommandError } from '../../command-error.ts';
import { printJson, printLine } from '../../terminal/output.ts';
import type { SiteClient } from './site-client.ts';
import { clientLines, implausibleOf, totalsLines, userLines } from './user-lines.ts';

export async function showUser(site: SiteClient, id: string, json: boolean): Promise<void> {
  const user = await readUser(site, id);
  const clients = await readClients(site, id);
  if (json) {
    printJson({ event: 'user', ...user, clients });
    return;
  }
  const parts = [
    userLines([user]),
    user.totals.length > 0 && totalsLines(user.totals),
    implausibleOf(user) !== '' && [
      'Implausible bytes are not credited: the counters grew faster than any link could carry.',
    ],
    clientLines(clients),
  ];
  for (const line of parts.flatMap((lines) => (lines ? ['', ...lines] : [])).slice(1)) printLine(line);
}

/** Replaces totals or factors of one user in one content, and prints the result. */
export async function changeTotals(
  site: SiteClient,
  action: string,
  change: TotalsChange,
  json: boolean,
): Promise<void> {
  const { user: id, sha1 } = change;
  const readTotals = async () => (await readUser(site, id)).totals.filter((each) => each.sha1 === sha1);
  // For a mistyped hash the API would add a row to the user's sums, and the wrong total would stay.
  if (action === 'correct' && (await readTotals()).length === 0) {
    throw new CommandError(
      'NOT_FOUND',
      `${id} has no totals in ${sha1}; give a hash that \`swarmkeeper users show ${id}\` prints`,
    );
  }
  await site.change('totals', { totals: [change] });
  if (json) return printJson({ event: 'changed', action, id, sha1 });
  const totals = await readTotals();
  // A second hash has no totals of its own.
  for (const line of totals.length > 0 ? totalsLines(totals) : [`Changed ${id} in ${sha1}.`]) printLine(line);
}

/** Removes a user's present clients, or those that match, and says how many have gone. */
export async function removeClients(
  site: SiteClient,
  id: string,
  selection: { sha1: string | undefined; peerId: string | undefined },
  json: boolean,
): Promise<void> {
  const keyOf = ({ sha1, peerId }: Client) => sha1 + peerId;
  const before = await readClients(site, id);
  await site.change(`users/${id}/clients/remove`, selection);
  const present = new Set((await readClients(site, id)).map(keyOf));
  const removed = before.filter((client) => !present.has(keyOf(client))).length;
  if (json) return printJson({ event: 'changed', action: 'remove-clients', id, removed, present: present.size });
  printLine(
    `Removed ${removed} ${removed === 1 ? 'client' : 'clients'} of ${id}. Still present: ${present.size}. A running client returns with its next announce.`,
  );
}

async function readUser(site: SiteClient, id: string) {
  const pages = await Array.fromAsync(site.pages(`users/${id}`, UserDetailSchema));
  const { next: _, ...user } = pages[0];
  return { ...user, totals: pages.flatMap(({ totals }) => totals) };
}

async function readClients(site: SiteClient, id: string): Promise<Client[]> {
  return (await Array.fromAsync(site.pages(`users/${id}/clients`, ClientsSchema))).flatMap(({ clients }) => clients);
}
