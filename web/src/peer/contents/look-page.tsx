// Shows the files of an item from Browse. The peer has the item as a preview while this page is open, and forgets it
// afterwards unless the user has begun the download.

import { useEffect, useState } from 'preact/hooks';
import { Banner } from '../../components/banner.tsx';
import { Page } from '../../components/page.tsx';
import { navigate } from '../../routing/router.ts';
import { ContentPage } from '../downloads/content-page.tsx';
import { peer } from '../live/peer-live.ts';
import { downloadListed, dropPreview } from '../peer-actions.ts';

/** Only a click leaves this note. Otherwise a link from another site could make the peer look for any item. */
const noteOf = (sha1: string) => `look inside ${sha1}`;
const BACK = { href: '/contents', label: 'Browse' };

export function lookInside(sha1: string, name: string | null): void {
  sessionStorage.setItem(noteOf(sha1), name ?? '');
  navigate(`/contents/${sha1}`);
}

export function LookPage({ sha1 }: { sha1: string }) {
  const name = sessionStorage.getItem(noteOf(sha1));
  const [problem, setProblem] = useState<string>();
  const [wasHere, setWasHere] = useState(false);
  const isHere = peer.contents.value.length > 0 && peer.content(sha1) !== undefined;
  useEffect(() => setWasHere(wasHere || isHere), [isHere]);
  useEffect(() => {
    if (name === null) return;
    const adding = isHere ? Promise.resolve() : downloadListed(sha1, name || null, true);
    const added = adding.catch((error: Error) => setProblem(error.message));
    const drop = () => dropPreview(sha1);
    addEventListener('pagehide', drop);
    return () => {
      removeEventListener('pagehide', drop);
      void added.then(drop);
    };
  }, []);
  if (name === null || isHere || wasHere) return <ContentPage sha1={sha1} isLook />;
  return (
    <Page title="Look inside" back={BACK}>
      {problem !== undefined && <Banner tone="danger" title={problem} />}
    </Page>
  );
}
