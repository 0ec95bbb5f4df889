// Lets the user set up a machine for a room: its name, its labels and its key. The peer checks and saves them.

import { EmptyState } from '../../components/empty-state.tsx';
import { Page } from '../../components/page.tsx';
import { peer } from '../live/peer-live.ts';
import { KeyCard } from './key-card.tsx';
import { NamesCard } from './names-card.tsx';

export function SettingsPage() {
  const { machine, settings } = peer.status.value!;
  if (!machine || !settings) {
    return (
      <Page title="Settings">
        <EmptyState icon="settings" title="This peer has nothing to set" />
      </Page>
    );
  }
  return (
    <Page title="Settings" note="Changes need no restart. Your commands use them too.">
      <div class="machine-settings">
        <NamesCard name={machine.name} labels={machine.labels} settings={settings} />
        <KeyCard settings={settings} />
      </div>
    </Page>
  );
}
