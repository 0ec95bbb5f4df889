import { Option } from '@commander-js/extra-typings';
import { FactorsPageSchema, type SiteChange, SiteSchema } from '../../../api/private-schemas.ts';
import { MAX_PAGE } from '../../../api/schemas.ts';
import { printJson, printLine } from '../../terminal/output.ts';
import { AdminAccess, adminCommand } from '../admin-access.ts';
import { clientPrefixes, factor, infoHash, peersPerContent } from './private-values.ts';
import { SiteClient } from './site-client.ts';

export function siteCommand() {
  return adminCommand('site')
    .description('Show or change the rules of a private tracker')
    .addOption(
      new Option('--mode <mode>', 'Serve only users with a passkey, or everybody').choices([
        'private',
        'open',
      ] as const),
    )
    .option('--upload-factor <n>', 'Multiply uploaded bytes by this', factor)
    .option('--download-factor <n>', 'Multiply downloaded bytes by this; 0 makes them free', factor)
    .addOption(
      new Option(
        '--content <sha1>',
        'Give the two factors to this content instead of the whole site, and put it on the allow-list. A missing factor is 1',
      )
        .argParser(infoHash)
        .conflicts(['mode', 'peersPerContent', 'clients']),
    )
    .option(
      '--peers-per-content <n>',
      'How many clients a user may have in one content; 0 for any number',
      peersPerContent,
    )
    .option('--clients <prefixes>', 'Allowed beginnings of peer IDs, such as -qB,-TR4, or `all`', clientPrefixes)
    .option('--json', 'Print one JSON object per line')
    .addHelpText('after', '\nExample:\n  swarmkeeper site --mode private --download-factor 0')
    .action(async ({ json = false, mode, content, uploadFactor, downloadFactor, ...options }) => {
      const client = new SiteClient(await AdminAccess.open(options));
      const change: SiteChange = {
        isPrivate: mode && mode === 'private',
        uploadFactor,
        downloadFactor,
        peersPerContent: options.peersPerContent,
        clientPrefixes: options.clients,
      };
      if (content !== undefined) {
        await client.change('site/contents', { contents: [{ sha1: content, uploadFactor, downloadFactor }] });
      } else if (Object.values(change).some((value) => value !== undefined)) {
        await client.change('site', change);
      }
      await show(client, json);
    });
}

async function show(client: SiteClient, json: boolean): Promise<void> {
  const site = await client.read('site', SiteSchema);
  if (json) {
    printJson({ event: 'site', ...site });
  } else {
    printLine(`mode               ${site.isPrivate ? 'private' : 'open to all; the rules below have no effect'}`);
    printLine(`users              ${site.users}`);
    printLine(`factors            upload x${site.uploadFactor}, download x${site.downloadFactor}`);
    printLine(`peers per content  ${site.peersPerContent || 'any number'}`);
    printLine(`clients            ${site.clientPrefixes.join(', ') || 'all'}`);
  }
  for (let after = ''; ; ) {
    const { contents, next } = await client.read(`site/contents?limit=${MAX_PAGE}${after}`, FactorsPageSchema);
    for (const content of contents) {
      if (json) printJson({ event: 'content', ...content });
      else printLine(`${content.sha1}  upload x${content.uploadFactor}, download x${content.downloadFactor}`);
    }
    if (next === null) return;
    after = `&after=${next}`;
  }
}
