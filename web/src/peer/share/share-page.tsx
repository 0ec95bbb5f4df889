import { useState } from 'preact/hooks';
import { Card } from '../../components/card.tsx';
import { CheckBox } from '../../components/field.tsx';
import { Page } from '../../components/page.tsx';
import { peer } from '../live/peer-live.ts';
import { ReachBanner, whoFinds } from '../reach.tsx';
import { DropZone } from './drop-zone.tsx';
import { OwnFiles } from './own-files.tsx';
import { SharesCard } from './shares-card.tsx';

/** Shares files that the user uploads, or files that are already on the peer's machine. */
export function SharePage() {
  const { browseFolder } = peer.status.value!;
  const [watches, setWatches] = useState(false);
  return (
    <Page title="Share" note={whoFinds()}>
      <ReachBanner />
      <div class="share-columns">
        <Card title="Upload files">
          <DropZone />
        </Card>
        <Card title="Share without copying" note={<bdi class="wrap">{browseFolder}</bdi>} flush>
          <div class="watch-choice">
            <CheckBox
              label="Publish each change, so that followers get your corrections"
              checked={watches}
              onChange={setWatches}
            />
          </div>
          <OwnFiles audience={{ watch: watches }} />
        </Card>
        <SharesCard />
      </div>
    </Page>
  );
}
