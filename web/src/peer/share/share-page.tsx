import { Card } from '../../components/card.tsx';
import { Page } from '../../components/page.tsx';
import { peer } from '../live/peer-live.ts';
import { ReachBanner, whoFinds } from '../reach.tsx';
import { DropZone } from './drop-zone.tsx';
import { FolderBrowser } from './folder-browser.tsx';
import { PathForm } from './path-form.tsx';
import { SharesCard } from './shares-card.tsx';

/** Shares files that the user uploads, or files that are already on the peer's machine. */
export function SharePage() {
  const { uploads, shareFolder, browseFolder } = peer.status.value!;
  return (
    <Page title="Share" note={whoFinds()}>
      <ReachBanner />
      <div class="columns">
        <Card title="Upload files">
          <DropZone folder={uploads} />
        </Card>
        <Card title="Share without copying" note={<bdi class="wrap">{browseFolder}</bdi>} flush>
          {browseFolder !== null && <FolderBrowser />}
          {shareFolder === null && <PathForm />}
        </Card>
      </div>
      <SharesCard />
    </Page>
  );
}
