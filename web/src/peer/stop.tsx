import { computed, effect, signal } from '@preact/signals';
import { useState } from 'preact/hooks';
import { Button } from '../components/button.tsx';
import { Card } from '../components/card.tsx';
import { ConfirmDialog } from '../components/dialog.tsx';
import { EmptyState } from '../components/empty-state.tsx';
import { Page } from '../components/page.tsx';
import { connection, peer } from './live/peer-live.ts';
import { stopPeer } from './peer-actions.ts';
import { Undelivered } from './send/deliveries/undelivered.tsx';

const wasAsked = signal(false);

/** Whether the peer has gone because the user stopped it on this page. That is no fault. */
export const hasStopped = computed(() => wasAsked.value && connection.value.state === 'lost');

// Once the peer is back, the next loss of the connection is a fault again.
effect(() => {
  if (!hasStopped.value) return;
  return () => {
    wasAsked.value = false;
  };
});

export function StopButton() {
  const [isAsking, setAsking] = useState(false);
  const stop = async () => {
    await stopPeer();
    wasAsked.value = true;
  };
  return (
    <>
      <Button icon="power" onClick={() => setAsking(true)}>
        Stop the peer
      </Button>
      <ConfirmDialog
        open={isAsking}
        title="Stop this peer?"
        confirm="Stop"
        danger
        onConfirm={stop}
        onClose={() => setAsking(false)}
      >
        <p>All files stay. Downloads, shares and deliveries continue when the peer starts again.</p>
        <AllUndelivered />
        <p>
          These pages stop too. <HowToStart />
        </p>
      </ConfirmDialog>
    </>
  );
}

function AllUndelivered() {
  return <Undelivered title="Not delivered yet" contents={peer.contents.value.map(({ value }) => value)} />;
}

export function Stopped() {
  return (
    <Page title="Stopped">
      <Card>
        <EmptyState icon="power" title="The peer has stopped">
          You can close this page. <HowToStart />
        </EmptyState>
      </Card>
    </Page>
  );
}

function HowToStart() {
  return (
    <>
      Start the peer again on its machine as you did before, such as with{' '}
      <code class="nowrap">swarmkeeper peer --background</code>.
    </>
  );
}
