import type { InterfaceChoice } from '../../../net/discovery/local-interfaces.ts';
import { chosenSources } from '../../../net/source-addresses.ts';
import { shownUrl } from '../../../peer/swarm/web/web-error.ts';
import { Scope } from '../../../runtime/scope.ts';
import { PeerError } from '../../base/peer-error.ts';
import { ConnectionSlots } from '../../urls/server/connection-slots.ts';
import { askForEither } from '../../urls/server/first-reply.ts';
import { ServerSession } from '../../urls/server/server-session.ts';
import { checkedHeaders, parseUrl } from '../../urls/typed-url.ts';
import { realWeb } from '../../urls/web.ts';
import type { LocalGetOptions, TorrentBytes } from './start-download.ts';
import { untilBegun } from './until-begun.ts';

/**
 * Fetches a torrent file into memory. It needs no peer.
 * @throws {PeerError} NOT_A_TORRENT; as `askForEither` and `untilBegun`
 */
export async function torrentAtUrl(
  url: string,
  options: Pick<LocalGetOptions, 'headers' | 'timeoutMs' | 'onWarning'> & InterfaceChoice,
): Promise<TorrentBytes> {
  const address = { url: parseUrl(url).href, headers: checkedHeaders(options.headers), isConfined: false };
  const scope = Scope.root({ sources: chosenSources(options) });
  const found = await untilBegun(url, options, scope, ({ signal, ...asking }) => {
    signal.addEventListener('abort', () => void scope.close(signal.reason));
    const parts = { web: realWeb(), slots: new ConnectionSlots(), timeoutMs: options.timeoutMs };
    return askForEither(new ServerSession(address, { ...asking, ...parts }), '', scope);
  }).finally(() => scope.close());
  if (found instanceof Uint8Array) return { bytes: found, called: shownUrl(url) };
  found.close();
  throw new PeerError('NOT_A_TORRENT', `${shownUrl(url)} is no torrent file; give the path or URL of one`);
}
