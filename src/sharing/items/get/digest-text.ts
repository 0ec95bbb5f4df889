import { isWebUrl } from '../../../peer/base/web-url.ts';
import { typedDigest } from '../../urls/typed-digest.ts';

export { typedDigest };

/** Returns whether `GetOptions.sha256` is the path of a list. */
export function isDigestPath(text: string): boolean {
  return !isWebUrl(text) && typedDigest(text) === undefined;
}
