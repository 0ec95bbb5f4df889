// The one way to choose what to send or share: a place, then a file or folder in it. The places are on the peer's own
// disk, so the peer knows the path and can send a correction later. The last one, "Upload", copies from the browser.

import { useState } from 'preact/hooks';
import type { DiskView } from '../../../../src/api/peer/preview-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { Icon, type IconName } from '../../components/icon.tsx';
import { Name } from '../../components/text.tsx';
import { IS_LOOPBACK } from '../loopback.ts';
import type { UploadAudience } from '../peer-actions.ts';
import { DropZone } from './drop-zone.tsx';
import { type ChoiceProps, FolderList } from './folder-list.tsx';
import { isDragging, useDropTarget } from './uploads.ts';

const ICONS: Record<DiskView['places'][number]['kind'], IconName> = {
  home: 'home',
  downloads: 'download',
  folder: 'folder',
  drive: 'save',
  computer: 'system',
};

interface FilePickerProps extends Pick<ChoiceProps, 'onChoose'>, UploadAudience {
  /** An absolute folder. */
  readonly startIn?: string | undefined;
  readonly onUpload?: () => void;
}

export function FilePicker({ to, answerTo, startIn, onChoose, onUpload }: FilePickerProps) {
  const [folder, setFolder] = useState(startIn);
  // A user on another device, such as a phone, probably wants to send that device's files.
  const [showsUpload, setShowsUpload] = useState(!IS_LOOPBACK && startIn === undefined);
  const url = `/api/v1/disk${folder === undefined ? '' : `?path=${encodeURIComponent(folder)}`}`;
  const { data, error, reload } = useResource(url, (signal) => getJson<DiskView>(url, signal));
  const { handlers } = useDropTarget({ to, answerTo }, onUpload);
  const verb = to === undefined ? 'Share' : 'Send';
  const open = (path: string) => {
    setShowsUpload(false);
    setFolder(path);
  };
  return (
    <section
      class={`picker${isDragging.value ? ' picker-over' : ''}`}
      aria-label={`Files to ${verb.toLowerCase()}`}
      {...handlers}
    >
      <nav class="picker-places" aria-label="Places">
        {data?.places.map(({ kind, name, path }) => (
          <Place
            key={path}
            icon={ICONS[kind]}
            name={name}
            isCurrent={!showsUpload && path === data.trail[0].path}
            onOpen={() => open(path)}
          />
        ))}
        <Place icon="up" name="Upload" isCurrent={showsUpload} onOpen={() => setShowsUpload(true)} />
      </nav>
      {showsUpload ? (
        <DropZone audience={{ to, answerTo }} onBegun={onUpload} />
      ) : (
        <div class="picker-folder">
          {error && <Banner tone="danger" title={error.message} />}
          {data && <FolderList listing={data} verb={verb} onOpen={open} onRefresh={reload} onChoose={onChoose} />}
        </div>
      )}
    </section>
  );
}

function Place(props: { icon: IconName; name: string; isCurrent: boolean; onOpen: () => void }) {
  const { icon, name, isCurrent, onOpen } = props;
  return (
    <button type="button" class="picker-place" aria-current={isCurrent || undefined} onClick={onOpen}>
      <Icon name={icon} />
      <Name value={name} />
    </button>
  );
}
