import type { ContentFolderView } from '../../../../src/api/peer/file-schemas.ts';
import { Icon } from '../../components/icon.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { lastName } from './edit-words.ts';
import { FileActions } from './file-actions.tsx';

const MAYBE_MORE = 'There may be more. Open the folder to see them all.';
const NOT_SEARCHED = 'The folder is too large to search. Open it to see what you have added.';

/** Lists the files that the user has put into a received folder. They are handed in with it. */
export function AddedFiles({ id, added }: { id: string; added: NonNullable<ContentFolderView['added']> }) {
  return (
    <div class="added-files">
      <h3>Added by you</h3>
      <ul aria-label="Added files">
        {added.files.map(({ path, size }) => (
          <li key={path}>
            <Icon name="file" />
            <bdi class="wrap">{path.slice(path.indexOf('/') + 1)}</bdi>
            <span class="soft nowrap">{formatBytes(size)}</span>
            <FileActions id={id} file={{ path, name: lastName(path) }} />
          </li>
        ))}
      </ul>
      {!added.isComplete && <p class="soft">{added.files.length > 0 ? MAYBE_MORE : NOT_SEARCHED}</p>}
    </div>
  );
}
