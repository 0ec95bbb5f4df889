import { StatedUrlsSchema } from '../../../api/catalogue-schemas.ts';
import type { CatalogueClient } from '../../../api/publishing/catalogue-client.ts';
import { printError, printJson, printLine } from '../../terminal/output.ts';
import { catalogueAt } from '../../tracker-client/catalogue-at.ts';
import { catalogueToRead, readingCommand } from '../../tracker-client/read-access.ts';
import { adminCatalogue, requireEverywhere } from './admin-catalogue.ts';

export function announceUrlsCommand() {
  return readingCommand('announce-urls')
    .description('Show the announce URLs of published torrents, or state others for the whole cluster')
    .argument(
      '[url...]',
      "URLs of a proxy or a floating address, which replace the instances' own and all stated before",
    )
    .option('--clear', "Use the instances' own URLs again")
    .option('--json', 'Print one JSON object')
    .addHelpText(
      'after',
      '\nExample:\n  swarmkeeper announce-urls\n  swarmkeeper announce-urls https://tracker.example.org/announce',
    )
    .action(async (urls, { clear = false, json = false, ...options }, command) => {
      if (clear && urls.length > 0) command.error('error: give URLs or --clear, not both');
      if (!clear && urls.length === 0) return await show(catalogueAt(await catalogueToRead(options)), json);
      const client = await adminCatalogue(options);
      await client.ask('announce-urls', StatedUrlsSchema, { method: 'PUT', body: { urls } });
      await requireEverywhere(client);
      await show(client, json);
    });
}

async function show(client: CatalogueClient, json: boolean): Promise<void> {
  const isStated = (await client.ask('announce-urls', StatedUrlsSchema)).urls.length > 0;
  const { announceUrls: urls } = await client.cluster();
  if (json) return printJson({ event: 'announce-urls', urls, isStated });
  for (const url of urls) printLine(url);
  printError(isStated ? "These are stated; --clear returns to the instances' own." : "These are the instances' own.");
}
