import { useRef } from 'preact/hooks';
import { Button } from '../../components/button.tsx';
import { Icon } from '../../components/icon.tsx';
import { toastError } from '../../components/toasts.tsx';
import { peer } from '../live/peer-live.ts';
import { chosenFolder, type Dropped } from './dropped-files.ts';
import { addUploads, isDragging, useDropTarget } from './uploads.ts';

/** Lets the user drop or choose files and folders to upload. @param to sends them privately to this target */
export function DropZone({ to, onBegun }: { to?: string; onBegun?: () => void }) {
  const { handlers } = useDropTarget(to, onBegun);
  const verb = to === undefined ? 'share' : 'send';
  const add = (items: readonly Dropped[]) => {
    addUploads(items, to);
    onBegun?.();
  };
  const files = useRef<HTMLInputElement>(null);
  const directory = useRef<HTMLInputElement>(null);
  return (
    <section
      class={`drop-zone${isDragging.value ? ' drop-zone-over' : ''}`}
      aria-label={`Files to ${verb}`}
      {...handlers}
    >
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
        This peer copies them to <bdi class="wrap">{peer.status.value!.uploads}</bdi>
      </p>
    </section>
  );
}
