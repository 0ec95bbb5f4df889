import type { CatalogueClient } from '../../../api/publishing/catalogue-client.ts';
import { CommandError } from '../../command-error.ts';
import { catalogueAt } from '../../tracker-client/catalogue-at.ts';
import { AdminAccess } from '../admin-access.ts';

/** The requests that a command has under way. More would delay the announces, and gain little. */
export const REQUESTS_AT_ONCE = 4;

/** Finds the cluster, and checks the token before any long work. @throws as `AdminAccess.open` and `askApi` */
export async function adminCatalogue(options: Parameters<typeof AdminAccess.open>[0]): Promise<CatalogueClient> {
  const access = await AdminAccess.open(options);
  const client = catalogueAt(access.tracker, (send) => access.ask(send));
  await client.requireRights();
  return client;
}

/** Waits for the changes so far. @throws {CommandError} BEHIND */
export async function requireEverywhere(client: CatalogueClient): Promise<void> {
  const behind = await client.waitForInstances();
  if (behind.length === 0) return;
  throw new CommandError(
    'BEHIND',
    `the change is stored, but has not yet reached ${behind.join(', ')}; see \`swarmkeeper status\`, and repeat this command`,
  );
}
