import { AppShell } from '../components/app-shell.tsx';
import { Banner } from '../components/banner.tsx';
import { Page } from '../components/page.tsx';

/** Replaces all pages, because they would misread the replies of another release. */
export function OtherRelease() {
  return (
    <AppShell subtitle="peer" nav={[]} status={null}>
      <Page title="Upgrade">
        <Banner tone="warning" title="Restart your peer">
          Your peer and this page are from different releases. <code>swarmkeeper list</code> prints the command that
          restarts it. If you have done that already, reload this page.
        </Banner>
      </Page>
    </AppShell>
  );
}
