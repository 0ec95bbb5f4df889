import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { fetcherText } from './url-words.ts';

/** Says which machine a download from a URL waits for, and how far that machine is. */
export function Fetcher({ content: { web, size } }: { content: PeerContentView }) {
  if (!web?.fetcher) return <>asking the neighbours</>;
  return (
    <>
      <bdi>{web.fetcher.name}</bdi> {fetcherText(web.fetcher.bytes, size)}
    </>
  );
}
