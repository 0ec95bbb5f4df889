import { type ReadonlySignal, signal } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Button } from '../../components/button.tsx';
import { formatCount } from '../../formatting/numbers.ts';
import { pause, resume } from '../peer-actions.ts';
import { RemoveDialog } from './remove-dialog.tsx';

/** The contents that the user has selected in the list, by their IDs. */
export const selected = signal<ReadonlySet<string>>(new Set());

export function select(ids: readonly string[], isSelected: boolean): void {
  const next = new Set(selected.value);
  for (const id of ids) {
    if (isSelected) next.add(id);
    else next.delete(id);
  }
  selected.value = next;
}

/** Actions for all selected contents. @param contents those in the list; others are not selected, whatever they were before */
export function SelectionBar({ contents }: { contents: readonly ReadonlySignal<PeerContentView>[] }) {
  const [removed, setRemoved] = useState<readonly PeerContentView[]>([]);
  const chosen = contents.filter((content) => selected.value.has(content.peek().id));
  const each = async (act: (id: string) => Promise<void>) => {
    // Only its own page starts a download whose files the user wants to choose.
    for (const content of chosen) if (!content.peek().awaitsChoice) await act(content.peek().id);
  };
  return (
    <>
      {chosen.length > 0 && (
        <section class="toolbar selection-bar" aria-label="Selected items">
          <p role="status">{formatCount(chosen.length)} selected</p>
          <Button size="small" icon="play" onClick={() => each(resume)}>
            Resume
          </Button>
          <Button size="small" icon="pause" onClick={() => each(pause)}>
            Pause
          </Button>
          <Button size="small" icon="trash" onClick={() => setRemoved(chosen.map((content) => content.peek()))}>
            Remove
          </Button>
          <Button size="small" variant="quiet" onClick={() => select([...selected.value], false)}>
            Clear selection
          </Button>
        </section>
      )}
      <RemoveDialog open={removed.length > 0} contents={removed} onClose={() => setRemoved([])} />
    </>
  );
}
