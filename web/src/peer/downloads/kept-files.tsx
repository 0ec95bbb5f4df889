import type { ContentFolderView } from '../../../../src/api/peer/file-schemas.ts';
import { Icon } from '../../components/icon.tsx';
import { lastName } from './edit-words.ts';
import { FileActions } from './file-actions.tsx';

/** Names the files of the user that have made way for a new version, and opens them. */
export function KeptFiles({ id, files }: { id: string; files: NonNullable<ContentFolderView['kept']> }) {
  return (
    <ul class="kept-files" aria-label="Kept edits">
      {files.toReversed().map(({ path, was, size }) => (
        <li key={path}>
          <Icon name={size === null ? 'folder' : 'file'} />
          <div class="file-text">
            <bdi class="kept-name">{path.slice(path.indexOf('/') + 1)}</bdi>
            <p>
              Your work. It was renamed when a new version replaced <bdi>{lastName(was)}</bdi>.
            </p>
          </div>
          {size !== null && <FileActions id={id} file={{ path, name: lastName(path) }} />}
        </li>
      ))}
    </ul>
  );
}
