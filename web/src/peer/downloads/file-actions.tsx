import { useState } from 'preact/hooks';
import type { ContentFolderView } from '../../../../src/api/peer/file-schemas.ts';
import { withToken } from '../../api/api-client.ts';
import { IconButton, IconLink } from '../../components/button.tsx';
import { Player } from './player.tsx';

type File = Pick<ContentFolderView['entries'][number], 'path' | 'name'>;

const PLAYABLE = /\.(mp4|m4v|webm|mkv|mov|ogv|mp3|m4a|aac|flac|ogg|oga|opus|wav)$/i;
/** Types that browsers can show in a tab. They download the others, for which there is "save". */
const SHOWN = /\.(txt|log|md|csv|json|xml|html?|pdf|png|jpe?g|gif|webp|avif|svg|bmp|ico|srt|vtt|nfo)$/i;

/** Returns the address of a file's data. The peer sends an incomplete file too, and downloads its missing parts first. */
function dataUrl(id: string, { path }: File, save = false): string {
  const names = path.split('/').map(encodeURIComponent).join('/');
  return withToken(`/api/v1/contents/${id}/data/${names}${save ? '?save' : ''}`);
}

/** Buttons to play, open and save a file. */
export function FileActions({ id, file }: { id: string; file: File }) {
  const { name } = file;
  const [isPlaying, setPlaying] = useState(false);
  return (
    <span class="file-actions">
      {PLAYABLE.test(name) && <IconButton icon="play" label={`Play ${name}`} onClick={() => setPlaying(true)} />}
      {SHOWN.test(name) && (
        <IconLink
          icon="open"
          label={`Open ${name}`}
          href={dataUrl(id, file)}
          target="_blank"
          rel="noopener noreferrer"
        />
      )}
      <IconLink icon="save" label={`Save ${name}`} href={dataUrl(id, file, true)} download={name} />
      {isPlaying && <Player name={name} address={dataUrl(id, file)} onClose={() => setPlaying(false)} />}
    </span>
  );
}
