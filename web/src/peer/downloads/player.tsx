import { useState } from 'preact/hooks';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { CopyButton } from '../../components/text.tsx';

/** Plays a film or sound on the page, also while it is being downloaded. */
export function Player({ name, address, onClose }: { name: string; address: string; onClose: () => void }) {
  const [hasFailed, setHasFailed] = useState(false);
  return (
    <Dialog open title={name} onClose={onClose} actions={<Button onClick={onClose}>Close</Button>}>
      {/* biome-ignore lint/a11y/useMediaCaption: strangers made these files, so we have no captions for them */}
      <video class="player" src={address} controls autoplay onError={() => setHasFailed(true)} />
      {hasFailed && (
        <Banner tone="warning" title="Your browser cannot play this file">
          Save it, or open its address in a media player on this machine.
        </Banner>
      )}
      <p class="with-copy field-hint">
        Address for other players <CopyButton text={new URL(address, location.href).href} label="Copy the address" />
      </p>
    </Dialog>
  );
}
