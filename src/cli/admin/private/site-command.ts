import { Option } from '@commander-js/extra-typings';
import { AdmissionSchema } from '../../../api/admission-schemas.ts';
import { TorrentsSchema } from '../../../api/catalogue-schemas.ts';
import { FactorsPageSchema, type SiteChange, type SiteContent, SiteSchema } from '../../../api/private-schemas.ts';
import { ContentDetailSchema } from '../../../api/schemas.ts';
import { CommandError } from '../../command-error.ts';
import { printError, printJson, printLine } from '../../terminal/output.ts';
import { AdminAccess, adminCommand } from '../admin-access.ts';
import {
  clientPrefixes,
  deniedClientPrefixes,
  factor,
  infoHash,
  maxDownloads,
  peersPerContent,
  reason,
  secondHash,
} from './private-values.ts';
import { SiteClient } from './site-client.ts';

const OF_WHOLE_SITE = ['mode', 'peersPerContent', 'maxDownloads', 'clients', 'deniedClients'];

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
        'Register this content, and change its factors instead of those of the site. This puts it on the allow-list, and undoes a removal',
      )
        .argParser(infoHash)
        .conflicts(OF_WHOLE_SITE),
    )
    .option(
      '--second-hash <hash>',
      'With --content: the SHA-256 of a hybrid torrent, which then counts as the same content, or `none`',
      secondHash,
    )
    .addOption(
      new Option(
        '--remove-content <sha1>',
        'Refuse this content in every admission mode, and reset its factors. Its totals stay',
      )
        .argParser(infoHash)
        .conflicts([...OF_WHOLE_SITE, 'content', 'uploadFactor', 'downloadFactor']),
    )
    .option('--reason <text>', 'With --remove-content: what its clients are told', reason)
    .option(
      '--peers-per-content <n>',
      'How many clients a user may have in one content; 0 for any number',
      peersPerContent,
    )
    .option('--max-downloads <n>', 'How many downloads a user may run at a time; 0 for any number', maxDownloads)
    .option('--clients <prefixes>', 'Allowed peer ID prefixes, such as -qB,-TR4, or `all`', clientPrefixes)
    .option(
      '--denied-clients <prefixes>',
      'Refused peer ID prefixes, even if --clients allows them, or `none`',
      deniedClientPrefixes,
    )
    .option('--json', 'Print one JSON object per line')
    .addHelpText('after', '\nExample:\n  swarmkeeper site --mode private --download-factor 0')
    .action(async ({ json = false, mode, content, uploadFactor, downloadFactor, ...options }, command) => {
      const { secondHash, removeContent, reason } = options;
      if (secondHash !== undefined && content === undefined) command.error('error: --second-hash needs --content');
      if (reason !== undefined && removeContent === undefined) command.error('error: --reason needs --remove-content');
      const client = new SiteClient(await AdminAccess.open(options));
      const change: SiteChange = {
        isPrivate: mode && mode === 'private',
        uploadFactor,
        downloadFactor,
        peersPerContent: options.peersPerContent,
        clientPrefixes: options.clients,
        deniedClientPrefixes: options.deniedClients,
        maxDownloads: options.maxDownloads,
      };
      if (content !== undefined) {
        // An instance of feature level 5 would reset a missing factor.
        const before = await readContent(client, content);
        const changed = {
          sha1: content,
          uploadFactor: uploadFactor ?? before?.uploadFactor,
          downloadFactor: downloadFactor ?? before?.downloadFactor,
          secondHash: secondHash === 'none' ? null : secondHash,
        };
        await client.change('site/contents', { contents: [changed] });
        if (!json) printLine(`Registered ${content}.`);
      } else if (removeContent !== undefined) {
        await remove(client, removeContent, reason, json);
      } else if (Object.values(change).some((value) => value !== undefined)) {
        const isClosing = change.isPrivate && !(await client.read('site', SiteSchema)).isPrivate;
        await client.change('site', change);
        if (isClosing) await warnOfOpenReleases(client);
        warnOfUnusualPrefixes([...(options.clients ?? []), ...(options.deniedClients ?? [])]);
      }
      await show(client, json);
    });
}

async function show(client: SiteClient, json: boolean): Promise<void> {
  const site = await client.read('site', SiteSchema);
  if (json) {
    printJson({ event: 'site', ...site });
  } else {
    printLine(
      `mode               ${site.isPrivate ? 'private' : 'open to all; of the rules below, only removals have an effect'}`,
    );
    printLine(`users              ${site.users}`);
    printLine(`factors            upload x${site.uploadFactor}, download x${site.downloadFactor}`);
    printLine(`peers per content  ${site.peersPerContent || 'any number'}`);
    printLine(`max downloads      ${site.maxDownloads || 'any number'}`);
    printLine(`clients            ${site.clientPrefixes.join(', ') || 'all'}`);
    printLine(`denied clients     ${site.deniedClientPrefixes.join(', ') || 'none'}`);
  }
  const pages = await Array.fromAsync(client.pages('site/contents', FactorsPageSchema));
  for (const content of pages.flatMap(({ contents }) => contents)) {
    if (json) printJson({ event: 'content', ...content });
    else printLine(contentLine(content));
  }
}

function contentLine({ sha1, uploadFactor, downloadFactor, secondHash, removalReason }: SiteContent): string {
  const removal = removalReason ? `removed: ${removalReason}` : 'removed';
  const state = removalReason === undefined ? `upload x${uploadFactor}, download x${downloadFactor}` : removal;
  return `${sha1}  ${state}${secondHash ? `, second hash ${secondHash}` : ''}`;
}

/** Returns undefined for a content without factors, second hash or removal. */
async function readContent(client: SiteClient, sha1: string): Promise<SiteContent | undefined> {
  const { contents } = await client.read(`site/contents?${pageAt(sha1)}`, FactorsPageSchema);
  return contents.find((content) => content.sha1 === sha1);
}

/** Returns the query for a page of a sorted list that begins with this hash, if the list has it. */
function pageAt(sha1: string): string {
  const previous = BigInt(`0x${sha1}`) - 1n;
  return previous < 0n ? 'limit=1' : `limit=1&after=${previous.toString(16).padStart(sha1.length, '0')}`;
}

async function remove(client: SiteClient, sha1: string, reason: string | undefined, json: boolean): Promise<void> {
  const { mode, sha1s } = await client.read(
    `admission?list=allow&${pageAt(sha1)}`,
    AdmissionSchema.omit({ names: true }),
  );
  const isKnown = sha1s[0] === sha1 || (await isAnnounced(client, sha1));
  await client.change('site/contents', { remove: [sha1], reason });
  if (mode !== 'allow' && (await readContent(client, sha1))?.removalReason === undefined) {
    throw new CommandError(
      'OLD_MEMBERS',
      `${sha1} is still served, because this instance is not upgraded yet; upgrade all instances, then remove it again`,
    );
  }
  if (!json) printLine(`Removed ${sha1}. Its clients are refused from now on.`);
  if (!isKnown) printError(`${sha1} was neither announced nor on the allow-list. Check that this is the right hash.`);
}

async function isAnnounced(client: SiteClient, sha1: string): Promise<boolean> {
  try {
    await client.read(`contents/${sha1}`, ContentDetailSchema);
    return true;
  } catch (error) {
    if ((error as CommandError).code === 'NOT_FOUND') return false;
    throw error;
  }
}

async function warnOfOpenReleases(client: SiteClient): Promise<void> {
  try {
    if ((await client.read('torrents?limit=1', TorrentsSchema)).total === 0) return;
  } catch (error) {
    // An instance of feature level 5 has no catalogue.
    if ((error as CommandError).code === 'NOT_FOUND') return;
    throw error;
  }
  printError(
    'Seeders still give the torrents that are published already to anybody. To make one private, publish its files again with --passkey-file and --replace.',
  );
}

/** People write the name of a program, which is not how its peer IDs begin. */
function warnOfUnusualPrefixes(prefixes: string[]): void {
  const unusual = prefixes.filter((prefix) => !prefix.startsWith('-'));
  if (unusual.length === 0) return;
  printError(
    `These may match no client: ${unusual.join(', ')}. Most peer IDs begin with a dash, such as -qB for qBittorrent and -TR for Transmission.`,
  );
}
