import { useLayoutEffect } from 'preact/hooks';
import { token, tokenOfLink } from '../../api/token.ts';
import { Page } from '../../components/page.tsx';
import { TokenForm } from './token-form.tsx';

/** Only the browser knows whether a visitor of `/` has a token. Read it before a link's token leaves the address. */
const cameAsStranger = location.pathname === '/' && token.peek() === '' && tokenOfLink() === undefined;

/** Sends a visitor who may read nothing to the published torrents, or asks for a token. web/index.html does so without JavaScript. */
export function StrangerPage() {
  useLayoutEffect(() => {
    if (cameAsStranger) location.replace('/torrents/');
  }, []);
  if (cameAsStranger) return null;
  return (
    <Page title="This is a BitTorrent tracker">
      <p class="soft">
        It helps BitTorrent clients find each other. You can see <a href="/torrents/">its published torrents</a>, but
        its operator has not opened the other pages to you.
      </p>
      <TokenForm needs="viewer" title="If you run this tracker, sign in with a token" />
      <p class="soft">
        To let a network read without a token, start the instance with <code>--viewer</code>.
      </p>
    </Page>
  );
}
