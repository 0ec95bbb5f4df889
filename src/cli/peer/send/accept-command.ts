import { Option } from '@commander-js/extra-typings';
import { connectPeer } from '../../../api/peer/client/find-peer.ts';
import type { OfferView } from '../../../api/peer/peer-schemas.ts';
import { shownName } from '../../../runtime/visible-text.ts';
import { CommandError } from '../../command-error.ts';
import { printError, printJson, printLine, shownPath } from '../../terminal/output.ts';
import { type Column, formatBytes, tableLines } from '../../terminal/table.ts';
import { dataOfPeer } from '../running/peer-data.ts';
import { runningPeerCommand } from '../running/with-running-peer.ts';
import { FOLLOW_WARNING, MIRROR_WARNING } from './offer-lines.ts';

const SHA1_DIGITS = 10;
const SHORTEST_SHA1 = 6;

export function acceptCommand() {
  return runningPeerCommand('accept')
    .description('Accept what another machine sends to the running peer; without an argument, list what waits')
    .argument('[offer...]', "The code that the sender's screen shows, or else the name or sha1 of the offer")
    .option('-o, --output <folder>', 'Folder to save it in (default: the download folder of the peer)')
    .addOption(new Option('--decline', 'Decline it instead; the sender is told').conflicts('output'))
    .addHelpText('after', '\nExample:\n  swarmkeeper accept 1234 5678')
    .action(async (words, { json, output, decline, ...which }, command) => {
      if (words.length === 0 && (decline || output !== undefined)) command.error('error: say which offer you mean');
      const peer = await connectPeer(await dataOfPeer(which));
      try {
        const offers = await peer.offers();
        if (words.length === 0) return printOffers(offers, json === true);
        const offer = chosenOffer(offers, words.join(' '));
        const [name, from] = [offer.name, offer.from].map(shownName);
        if (decline) {
          await peer.decline(offer.sha1, offer.id);
          return json ? printJson({ event: 'declined', ...offer }) : printLine(`Declined ${name} from ${from}`);
        }
        const { folder } = await peer.accept(offer.sha1, output, offer.id);
        if (json) printJson({ event: 'accepted', ...offer, folder });
        else printLine(`Accepted ${name} from ${from}; the peer downloads it to ${shownPath(folder)}`);
        if (offer.isFollowed && !json) printLine(FOLLOW_WARNING);
      } finally {
        await peer.close();
      }
    });
}

/**
 * Returns the offer that the user means. A text that looks like a code matches only a code, or else a machine in the middle could
 * give its offer the sender's code as a name.
 * @throws {CommandError} NO_SUCH_OFFER, AMBIGUOUS_NAME
 */
export function chosenOffer(offers: readonly OfferView[], text: string): OfferView {
  const digits = text.replace(/[\s-]/g, '');
  const isCode = /^\d{8}$/.test(digits);
  const found = offers.filter(({ code, name, sha1 }) =>
    isCode
      ? code?.replace(' ', '') === digits
      : name.normalize() === text.normalize() || (text.length >= SHORTEST_SHA1 && sha1.startsWith(text.toLowerCase())),
  );
  if (found.length === 1) return found[0];
  const shown = JSON.stringify(text);
  if (found.length > 1) {
    const message = `${found.length} offers match ${shown}; give the code or the sha1 of one, as \`swarmkeeper accept\` lists them`;
    throw new CommandError('AMBIGUOUS_NAME', message);
  }
  throw new CommandError(
    'NO_SUCH_OFFER',
    isCode
      ? `no offer has the code ${text}. If the sender shows this code now, it is talking to another machine: stop it there, and accept nothing`
      : `nobody offers ${shown} now; \`swarmkeeper accept\` lists what waits`,
  );
}

function printOffers(offers: readonly OfferView[], json: boolean): void {
  if (json) for (const offer of offers) printJson(offer);
  else if (offers.length === 0) printError('No offer is waiting.');
  else {
    for (const line of tableLines(COLUMNS, offers)) printLine(line);
    for (const { name, isMirror } of offers) if (isMirror) printLine(`${shownName(name)}: ${MIRROR_WARNING}`);
    for (const { name, isFollowed } of offers) if (isFollowed) printLine(`${shownName(name)}: ${FOLLOW_WARNING}`);
  }
}

/** The name can be long, so it comes last. */
const COLUMNS: readonly Column<OfferView>[] = [
  { title: 'SHA1', align: 'left', cell: ({ sha1 }) => sha1.slice(0, SHA1_DIGITS) },
  { title: 'CODE', align: 'left', cell: ({ code }) => code ?? '-' },
  { title: 'ADDRESS', align: 'left', cell: ({ host }) => host },
  { title: 'FROM', align: 'left', cell: ({ from }) => shownName(from) },
  { title: 'SIZE', align: 'right', cell: ({ size }) => formatBytes(size) },
  { title: 'NAME', align: 'left', cell: ({ name }) => shownName(name) },
];
