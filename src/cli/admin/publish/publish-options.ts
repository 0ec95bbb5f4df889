import { InvalidArgumentError, Option } from '@commander-js/extra-typings';
import { webUrl } from '../../../bittorrent/bep19.ts';
import { positiveCount } from '../../options/option-values.ts';
import type { OptionsOf } from '../../options/options-of.ts';
import { excludeOption, followLinksOption, includeOption } from '../../peer/share/source-options.ts';
import { durationMs } from '../../peer/timeout-option.ts';
import { catalogueCommand } from './catalogue-options.ts';

export function declarePublish() {
  return catalogueCommand('publish', 'paths')
    .description("Put torrents on the tracker's public page and into its feed")
    .argument(
      '[path...]',
      'Torrent files, whose names end in .torrent, or files and folders, which your peer then seeds',
    )
    .option('--web-seed <url>', 'URL of a web server that has the files too; may be repeated', webSeeds)
    .option('--comment <text>', 'Comment for the torrents that this command makes')
    .option('--passkey-file <file>', 'For a private tracker: file with the passkey with which your peer seeds')
    .addOption(excludeOption())
    .addOption(includeOption())
    .addOption(followLinksOption())
    .option('--wait-for <n>', 'Exit with 0 only once this many other machines seed each torrent', positiveCount)
    .addOption(
      new Option(
        '--timeout <duration>',
        'Exit with 1 if --wait-for takes longer than this, such as 90s, 5m or 2h (default: no limit)',
      ).argParser(durationMs),
    )
    .option('--replace', 'If everything has succeeded, retire the other published torrents of the same names')
    .addHelpText(
      'after',
      '\nExample:\n  swarmkeeper publish release-1.iso\n  swarmkeeper publish nightly.iso --wait-for 2 --timeout 2h --replace\n' +
        "  find . -name '*.torrent' | swarmkeeper publish --from-file -",
    );
}

export type PublishOptions = OptionsOf<typeof declarePublish> & { readonly config?: string };

function webSeeds(value: string, previous: readonly string[] | undefined): string[] {
  const url = webUrl(value);
  if (url === undefined) throw new InvalidArgumentError('Give an HTTP or HTTPS URL, such as https://example.org/iso/.');
  return [...(previous ?? []), url];
}
