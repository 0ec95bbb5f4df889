import { sep } from 'node:path';
import { isWebUrl, withoutSecrets } from '../../../peer/base/web-url.ts';

export { isWebUrl, withoutSecrets };

/** Returns whether `PeerControl.get` may treat the text as the path of a torrent file. */
export function isTorrentPath(text: string): boolean {
  if (isWebUrl(text) || /^magnet:/i.test(text)) return false;
  return text.includes('/') || text.includes(sep) || /\.torrent$/i.test(text);
}
