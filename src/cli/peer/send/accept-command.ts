import { Option } from '@commander-js/extra-typings';
import type { ConnectedPeer } from '../../../api/peer/client/connected-peer.ts';
import type { OfferView } from '../../../api/peer/peer-schemas.ts';
import { compareNames } from '../../../runtime/text/name-order.ts';
import { shownName } from '../../../runtime/text/visible-text.ts';
import { CommandError } from '../../command-error.ts';
import { printError, printJson, printLine, shownPath } from '../../terminal/output.ts';
import { type Column, formatBytes, tableLines } from '../../terminal/table.ts';
import { allOrReport, printFailure } from '../all-or-report.ts';
import { runningPeerCommand, withRunningPeer } from '../running/with-running-peer.ts';
import { shortSha1 } from '../short-sha1.ts';
import { acceptAdvice, acceptCall, chosenOffers } from './chosen-offers.ts';
import { awaitOfferOf, printIncomingCodes } from './incoming-codes.ts';
import { codeText, effectsOf, FOLLOW_WARNING } from './offer-lines.ts';

interface Deciding {
  readonly peer: ConnectedPeer;
  readonly json: boolean;
  readonly waiting: readonly OfferView[];
  readonly output: string | undefined;
}

export function acceptCommand() {
  return runningPeerCommand('accept')
    .description('Accept what other machines send to you; without an argument, list the waiting offers')
    .argument('[offer...]', "The code on the sender's screen, a machine, or the name or info hash of an offer")
    .option('--all', 'Accept all waiting offers, or all with that name, into one folder per machine')
    .option('-o, --output <folder>', 'Folder to save it in (default: the download folder of the peer)')
    .addOption(new Option('--decline', 'Decline it instead; the sender is told').conflicts('output'))
    .addHelpText(
      'after',
      '\nOnly the code proves who sends: any machine can claim a name.\n' +
        '\nExample:\n  swarmkeeper accept 1234 5678\n  swarmkeeper accept pc-7\n  swarmkeeper accept --all -o answers',
    )
    .action(async (words, { json = false, all, output, decline, ...which }, command) => {
      const isList = words.length === 0 && !all;
      if (isList && (decline || output !== undefined))
        command.error('error: name an offer or a machine, or give --all');
      await withRunningPeer(which, async (peer) => {
        await awaitOfferOf(peer, words.join(' '));
        const hasCodes = await printIncomingCodes(peer, json);
        const waiting = await peer.offers();
        if (words.length === 0 && waiting.length === 0 && hasCodes) return;
        if (isList || (words.length === 0 && waiting.length === 0)) return printOffers(waiting, json);
        const { offers, inBulk } =
          words.length === 0 ? { offers: waiting, inBulk: true } : chosenOffers(waiting, words.join(' '), all);
        const deciding = { peer, json, waiting, output };
        if (decline) await eachOffer(offers, json, (offer) => declineOne(offer, deciding));
        else if (inBulk) await acceptInBulk(offers, deciding);
        else await acceptOne(offers[0], deciding);
      });
    });
}

async function declineOne(offer: OfferView, { peer, json }: Deciding): Promise<void> {
  await peer.decline(offer.sha1, offer.id);
  if (json) printJson({ event: 'declined', ...offer });
  else printLine(`Declined ${called(offer)}`);
}

async function acceptOne(offer: OfferView, { peer, json, output }: Deciding): Promise<void> {
  const { folder } = await peer.accept(offer.sha1, output, offer.id);
  if (json) return printJson({ event: 'accepted', ...offer, folder });
  printLine(`Accepted ${called(offer)}; the peer downloads it to ${shownPath(folder)}`);
  if (offer.isFollowed) printLine(FOLLOW_WARNING);
}

/** This user has compared no code, so they are printed: the users can still do that. */
async function acceptInBulk(offers: readonly OfferView[], { peer, json, waiting, output }: Deciding): Promise<void> {
  let count = 0;
  try {
    await eachOffer(offers, json, async (offer) => {
      const { folder } = await peer.accept(offer.sha1, output, offer.id, true).catch((error) => {
        throw notAccepted(offer, waiting, error);
      });
      count++;
      if (json) printJson({ event: 'accepted', ...offer, folder });
      else printLine(`${codeText(offer.code)}: ${called(offer)} goes to ${shownPath(folder)}`);
    });
  } finally {
    if (count > 0 && !json) {
      printLine(`Accepted ${count} ${count === 1 ? 'offer' : 'offers'}; \`swarmkeeper list\` shows what has arrived.`);
      printLine("Any machine can claim a name. If in doubt, compare the code with the sender's.");
    }
  }
}

function notAccepted(offer: OfferView, waiting: readonly OfferView[], { code, message }: CommandError): CommandError {
  const why = code === 'NOT_IN_BULK' ? `${message}: run \`${acceptCall(offer, waiting)}\`` : message;
  return new CommandError(code ?? 'INTERNAL', `${called(offer)} is not accepted: ${why}`);
}

/** @throws as `allOrReport` */
function eachOffer(offers: readonly OfferView[], json: boolean, decide: (offer: OfferView) => Promise<void>) {
  return allOrReport(
    offers.map((offer) => () => decide(offer)),
    (error) => printFailure(error, json),
  );
}

function called({ name, from }: OfferView): string {
  return `${shownName(name)} from ${shownName(from)}`;
}

function printOffers(offers: readonly OfferView[], json: boolean): void {
  if (json) for (const offer of offers) printJson(offer);
  else if (offers.length === 0) printError('No offer is waiting.');
  else {
    // A teacher reads down the list to see who is missing.
    const bySender = offers.toSorted((a, b) => compareNames(a.from, b.from));
    for (const line of tableLines(columnsFor(offers), bySender)) printLine(line);
    const byEffect = offers.flatMap((offer) => effectsOf(offer).map((effect) => `${shownName(offer.name)}: ${effect}`));
    for (const line of new Set(byEffect)) printLine(line);
    for (const line of acceptAdvice(bySender)) printError(line);
  }
}

/** No two texts of strangers are neighbours, because together they could look like a code. */
function columnsFor(offers: readonly OfferView[]): Column<OfferView>[] {
  const hasCodes = offers.every(({ code }) => code !== undefined);
  return [
    { title: 'NAME', align: 'left', cell: ({ name }) => shownName(name) },
    { title: 'CODE', align: 'left', cell: ({ code }) => code ?? '-' },
    { title: 'SIZE', align: 'right', cell: ({ size }) => formatBytes(size) },
    { title: 'SHA1', align: 'left', cell: ({ sha1 }) => shortSha1(sha1), isSpare: hasCodes },
    { title: 'ADDRESS', align: 'left', cell: ({ host }) => host },
    { title: 'FROM', align: 'left', cell: ({ from }) => shownName(from) },
  ];
}
