import { Page } from '../../components/page.tsx';
import { TokenForm } from './token-form.tsx';

/** All that a visitor sees who may read nothing. web/index.html says the same without JavaScript. */
export function StrangerPage() {
  return (
    <Page title="This is a BitTorrent tracker">
      <p class="soft">
        It helps BitTorrent clients find each other, and stores no files. Its operator has not opened its pages to you.
      </p>
      <TokenForm needs="viewer" title="If you run this tracker, sign in with a token" />
      <p class="soft">
        To let a network read without a token, start the instance with <code>--viewer</code>.
      </p>
    </Page>
  );
}
