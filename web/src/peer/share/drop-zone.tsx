// The place "Upload" of the picker. A browser reveals no paths, so the peer gets a copy.

import { useRef } from 'preact/hooks';
import { Button } from '../../components/button.tsx';
import { Icon } from '../../components/icon.tsx';
import { toastError } from '../../components/toasts.tsx';
import { peer } from '../live/peer-live.ts';
import type { UploadAudience } from '../peer-actions.ts';
import { chosenFolder, type Dropped } from './dropped-files.ts';
import { addUploads } from './uploads.ts';

export function DropZone({ audience, onBegun }: { audience: UploadAudience; onBegun: (() => void) | undefined }) {
  const verb = audience.to === undefined ? 'share' : 'send';
  const add = (items: readonly Dropped[]) => {
    addUploads(items, audience);
    onBegun?.();
  };
  const files = useRef<HTMLInputElement>(null);
  const directory = useRef<HTMLInputElement>(null);
  return (
    <div class="drop-zone">
      <Icon name={verb} size={28} />
      <p class="drop-zone-title">Drop files or folders here</p>
      <div class="drop-zone-buttons">
        <Button variant="primary" icon="file" onClick={() => files.current?.click()}>
          Choose files
        </Button>
        <Button icon="folder" onClick={() => directory.current?.click()}>
          Choose a folder
        </Button>
      </div>
      <input
        ref={files}
        class="visually-hidden"
        type="file"
        multiple
        aria-label={`Files to ${verb}`}
        tabIndex={-1}
        onChange={({ currentTarget }) => {
          add([...(currentTarget.files ?? [])]);
          currentTarget.value = '';
        }}
      />
      <input
        ref={directory}
        class="visually-hidden"
        type="file"
        // The types of Preact do not know this attribute, which all browsers have.
        {...{ webkitdirectory: true }}
        aria-label={`Folder to ${verb}`}
        tabIndex={-1}
        onChange={({ currentTarget }) => {
          try {
            const chosen = chosenFolder([...(currentTarget.files ?? [])]);
            if (chosen) add([chosen]);
          } catch (error) {
            toastError(error);
          }
          currentTarget.value = '';
        }}
      />
      <p class="soft">
        Uploads cannot be corrected later, because they are copies in{' '}
        <bdi class="wrap">{peer.status.value!.uploads}</bdi>
      </p>
    </div>
  );
}
