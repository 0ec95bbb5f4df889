import { printError } from '../../terminal/output.ts';
import { allValues, catalogueCommand } from './catalogue-options.ts';

export function retireCommand() {
  return catalogueCommand('retire', 'torrents')
    .description('Take torrents off the public page and the feed. Their counts and all files stay')
    .argument('[torrent...]', 'Names, info hashes, magnet links or torrent files')
    .addHelpText(
      'after',
      '\nIt also ends the seeding that `swarmkeeper publish` began on this machine. Other seeders continue,\n' +
        'unless they follow the feed with --remove-retired.\n' +
        '\nExample:\n  swarmkeeper retire release-1.iso',
    )
    .action(async (typed, options, command) => {
      const texts = await allValues(typed, options.fromFile, command);
      const { adminCatalogue } = await import('./admin-catalogue.ts');
      const { namedTorrents } = await import('./named-torrents.ts');
      const { retireTorrents } = await import('./retire-torrents.ts');
      const { TransferView } = await import('../../peer/view/transfer-view.ts');
      const client = await adminCatalogue(options);
      const torrents = await namedTorrents(texts, client);
      const view = new TransferView(options.json === true);
      await retireTorrents(torrents, { client, options, view }).finally(() => view.close());
      if (!options.json && torrents.some(({ seeders }) => seeders > 0)) {
        printError(
          'Other seeders may still offer this. `swarmkeeper admission block SHA1` makes the tracker refuse it.',
        );
      }
    });
}
