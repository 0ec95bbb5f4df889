import { lookup } from 'node:dns/promises';
import { formatTracker, type TrackerAddress } from '../options/option-values.ts';
import { printError } from '../terminal/output.ts';
import { mayBeHere } from './local-instance.ts';

/** Warns if others on the network could read a token on its way to this instance. */
export async function warnOfClearText(tracker: TrackerAddress): Promise<void> {
  if (tracker.isHttps) return;
  // If the name is unknown, nothing is sent, and the request reports why.
  const found = await lookup(tracker.host, { all: true }).catch(() => []);
  if (found.every(({ address }) => mayBeHere(address))) return;
  printError(
    `warning: the token goes to ${formatTracker(tracker)} in clear text; if the instance has a certificate, use --tracker https://HOST:PORT`,
  );
}
