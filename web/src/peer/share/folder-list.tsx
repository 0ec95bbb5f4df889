// One folder of the picker. A click on a name opens a folder, and the button beside a name chooses it.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { DiskView } from '../../../../src/api/peer/preview-schemas.ts';
import { Button, IconButton } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { Icon } from '../../components/icon.tsx';
import { Name } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatCount } from '../../formatting/numbers.ts';
import { Crumbs } from '../crumbs.tsx';

export interface ChoiceProps {
  readonly verb: 'Share' | 'Send';
  /** @param path absolute */
  readonly onChoose: (path: string) => void;
}

interface FolderListProps extends ChoiceProps {
  readonly listing: DiskView;
  readonly onOpen: (path: string) => void;
  readonly onRefresh: () => void;
}

export function FolderList({ listing, verb, onOpen, onRefresh, onChoose }: FolderListProps) {
  const { trail, children, isComplete } = listing;
  const [isTyping, setTyping] = useState(false);
  const [top, ...names] = trail.map(({ name }) => name);
  return (
    <>
      {isTyping ? (
        <PathForm verb={verb} onChoose={onChoose} onClose={() => setTyping(false)} />
      ) : (
        <nav class="picker-bar" aria-label="Folder">
          <Crumbs top={top} names={names} onOpen={(depth) => onOpen(trail[depth].path)} />
          <IconButton icon="search" label="Type a path" onClick={() => setTyping(true)} />
          <IconButton icon="refresh" label="Refresh" onClick={onRefresh} />
        </nav>
      )}
      <ul key={trail.at(-1)!.path} class="picker-rows" aria-label="Files and folders">
        {children.map(({ name, path, kind, size }) => (
          <li key={path}>
            {kind === 'folder' ? (
              // The second click of a double click would open whatever has appeared in this place.
              <button type="button" class="picker-name" onClick={({ detail }) => detail < 2 && onOpen(path)}>
                <Icon name="folder" />
                <Name value={name} />
              </button>
            ) : (
              <span class="picker-name">
                <Icon name="file" />
                <Name value={name} />
              </span>
            )}
            {size !== null && <span class="picker-size">{formatBytes(size)}</span>}
            <Button size="small" aria-label={`${verb} ${name}`} onClick={() => onChoose(path)}>
              {verb}
            </Button>
          </li>
        ))}
        {children.length === 0 && <li class="picker-note">This folder is empty</li>}
        {!isComplete && (
          <li class="picker-note">Only {formatCount(children.length)} are shown. Type the path of any other.</li>
        )}
      </ul>
    </>
  );
}

/** For what the list does not show: hidden files, links and network paths. */
function PathForm({ verb, onChoose, onClose }: ChoiceProps & { onClose: () => void }) {
  const [path, setPath] = useState('');
  const [error, setError] = useState<string>();
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => form.current!.querySelector('input')!.focus(), []);
  const submit = (event: Event) => {
    event.preventDefault();
    const isAbsolute = /^([a-z]:)?[\\/]/i.test(path.trim());
    setError(isAbsolute ? undefined : 'Enter the whole path, such as /home/me/exam.');
    if (isAbsolute) onChoose(path.trim());
  };
  return (
    <form ref={form} class="picker-bar" onSubmit={submit}>
      <TextField label="Path" hideLabel placeholder="/home/me/exam" value={path} onValue={setPath} error={error} />
      <Button type="submit">{verb}</Button>
      <IconButton icon="cross" label="Stop typing" onClick={onClose} />
    </form>
  );
}
