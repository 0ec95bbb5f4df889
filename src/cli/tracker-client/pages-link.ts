import { authority } from '../../net/address.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import { watchedTerminal } from '../terminal/output.ts';

/** Leads to the pages even with `--redirect-url`. From `/`, a browser would take the token along to that site. */
export const PAGES_PATH = '/?pages';

/**
 * Returns the address of an instance's pages. In a terminal it signs the operator in; any other output may end up in a log. The token is
 * in the fragment, which browsers do not send.
 */
export function pagesLink({ host, port, isHttps }: TrackerAddress, token: string | undefined, path = '/'): string {
  const url = `${isHttps ? 'https' : 'http'}://${authority(host, port)}${path}`;
  return token !== undefined && watchedTerminal() ? `${url}#token=${token}` : url;
}
