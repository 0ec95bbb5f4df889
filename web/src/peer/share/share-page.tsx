// Shares with everybody what the user chooses in the picker, or drops on the page, after its preview.

import { useState } from 'preact/hooks';
import { CheckBox } from '../../components/field.tsx';
import { Page } from '../../components/page.tsx';
import { showPreview } from '../preview/open-previews.ts';
import { ReachBanner, whoFinds } from '../reach.tsx';
import { FilePicker } from './file-picker.tsx';
import { SharesCard } from './shares-card.tsx';

export function SharePage() {
  const [watches, setWatches] = useState(false);
  return (
    <Page title="Share" note={whoFinds()}>
      <ReachBanner />
      <CheckBox
        label="Publish each change, so that followers get your corrections (not for uploads)"
        checked={watches}
        onChange={setWatches}
      />
      <FilePicker
        onChoose={(path) => showPreview({ title: 'Share with everybody', request: { share: path, watch: watches } })}
      />
      <SharesCard />
    </Page>
  );
}
