import type { InterfaceChoice } from '../../../net/discovery/local-interfaces.ts';
import { chosenSources } from '../../../net/source-addresses.ts';
import { Scope } from '../../../runtime/scope.ts';
import { openList } from '../../urls/digests/open-list.ts';
import { ConnectionSlots } from '../../urls/server/connection-slots.ts';
import { checkedHeaders, namesIn, parseUrl } from '../../urls/typed-url.ts';
import { realWeb } from '../../urls/web.ts';
import type { LocalGetOptions } from './start-download.ts';
import { untilBegun } from './until-begun.ts';

/**
 * Reads a list of digests once for several URLs. It needs no peer.
 * @param list its path or URL
 * @returns a function that finds the digest of a URL, or throws BAD_DIGEST
 * @throws as `openList` and `untilBegun`
 */
export async function listedDigests(
  list: string,
  urls: readonly string[],
  options: Pick<LocalGetOptions, 'headers' | 'timeoutMs' | 'onWarning'> & InterfaceChoice,
): Promise<(url: string) => string> {
  const scope = Scope.root({ sources: chosenSources(options) });
  const headers = checkedHeaders(options.headers);
  const files = urls.map((url) => ({ url, headers, isConfined: false }));
  try {
    const digests = await untilBegun(list, options, scope, ({ signal, ...asking }) => {
      signal.addEventListener('abort', () => void scope.close(signal.reason));
      const parts = { web: realWeb(), slots: new ConnectionSlots() };
      return openList(list, files, { ...asking, ...parts, timeoutMs: options.timeoutMs }, scope);
    });
    return (url) => digests.digestOf(namesIn(parseUrl(url)));
  } finally {
    await scope.close();
  }
}
