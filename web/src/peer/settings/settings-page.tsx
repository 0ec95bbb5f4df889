// Shows and changes the peer's settings and its key. The peer checks and saves them.

import { Card } from '../../components/card.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { Page } from '../../components/page.tsx';
import { peer } from '../live/peer-live.ts';
import { KeyCard } from './key-card.tsx';
import { limitFields, nameFields, startFields } from './setting-fields.tsx';
import { SettingsForm } from './settings-form.tsx';

export function SettingsPage() {
  const { machine, settings, ...rest } = peer.status.value!;
  if (!machine || !settings) {
    return (
      <Page title="Settings">
        <EmptyState icon="settings" title="This peer has nothing to set" />
      </Page>
    );
  }
  const status = { ...rest, machine, settings };
  return (
    <Page title="Settings" note="The peer keeps these settings, however you start it.">
      <div class="machine-settings">
        <Card title="This machine">
          <SettingsForm fields={nameFields(status)} saved="Name and labels saved" />
        </Card>
        <KeyCard settings={settings} />
        <Card title="Limits" note="0 means no limit">
          <SettingsForm fields={limitFields(status)} saved="Limits saved" />
        </Card>
        <Card title="Port and folder" note="changes wait for the next start">
          <SettingsForm fields={startFields(status)} saved="Saved for the next start" />
        </Card>
      </div>
    </Page>
  );
}
