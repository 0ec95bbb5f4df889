// The field of the dialog that adds torrent files. It says of each file whether it was added.

import { useId, useRef, useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Button } from '../../components/button.tsx';
import { Icon } from '../../components/icon.tsx';
import { downloadTorrent } from '../peer-actions.ts';

interface TorrentFilesProps {
  readonly preview: boolean;
  readonly disabled: boolean;
  /** Called if every chosen file was added. */
  readonly onAdded: (contents: readonly PeerContentView[]) => void;
}

type Outcome = { readonly file: string } & ({ readonly added: PeerContentView } | { readonly problem: string });

export function TorrentFiles({ preview, disabled, onAdded }: TorrentFilesProps) {
  const input = useRef<HTMLInputElement>(null);
  const list = useId();
  const [busy, setBusy] = useState(false);
  const [outcomes, setOutcomes] = useState<readonly Outcome[]>([]);
  const add = async (files: readonly File[]) => {
    if (files.length === 0) return;
    setBusy(true);
    setOutcomes([]);
    const all: Outcome[] = [];
    for (const file of files) all.push(await outcomeOf(file, preview));
    setBusy(false);
    const added = all.flatMap((each) => ('added' in each ? [each.added] : []));
    if (added.length === all.length) onAdded(added);
    else setOutcomes(all);
  };
  return (
    <div class="torrent-files">
      <Button
        size="small"
        icon="file"
        busy={busy}
        disabled={disabled}
        aria-describedby={list}
        onClick={() => input.current?.click()}
      >
        Choose torrent files
      </Button>
      <div id={list} aria-live="polite">
        {outcomes.map((outcome) => (
          <OutcomeLine outcome={outcome} />
        ))}
      </div>
      <input
        ref={input}
        class="visually-hidden"
        type="file"
        accept=".torrent,application/x-bittorrent"
        aria-label="Torrent files"
        tabIndex={-1}
        multiple
        onChange={(event) => {
          void add([...(event.currentTarget.files ?? [])]);
          event.currentTarget.value = '';
        }}
      />
    </div>
  );
}

function OutcomeLine({ outcome }: { outcome: Outcome }) {
  const isAdded = 'added' in outcome;
  return (
    <p class={isAdded ? 'field-hint' : 'field-error'}>
      <Icon name={isAdded ? 'check' : 'error'} size={14} />{' '}
      <span class="wrap">
        <strong>
          <bdi>{outcome.file}</bdi>
        </strong>{' '}
        {isAdded ? 'was added.' : `was not added: ${outcome.problem}`}
      </span>
    </p>
  );
}

async function outcomeOf(file: File, preview: boolean): Promise<Outcome> {
  try {
    return { file: file.name, added: await downloadTorrent(file, preview) };
  } catch (error) {
    return { file: file.name, problem: (error as Error).message };
  }
}
