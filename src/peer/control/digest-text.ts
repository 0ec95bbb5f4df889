import { typedDigest } from '../base/typed-digest.ts';
import { isWebUrl } from '../base/web-url.ts';

export { typedDigest };

/** Returns whether `GetOptions.sha256` is the path of a list. */
export function isDigestPath(text: string): boolean {
  return !isWebUrl(text) && typedDigest(text) === undefined;
}
