// A pupil's first card: each received item with its sender, and the buttons to open it and to hand it in.

import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';
import { lacksInWords } from '../../../../../src/peer/base/lacks.ts';
import { Badge } from '../../../components/badge.tsx';
import { LinkButton } from '../../../components/button.tsx';
import { Card } from '../../../components/card.tsx';
import { Name, RelativeTime } from '../../../components/text.tsx';
import { isCorrected, isFinished, isGone, stateOf } from '../../downloads/content-words.ts';
import { editsText } from '../../downloads/edit-words.ts';
import { CAN_SHOW_FOLDER, ShowFolderButton } from '../../downloads/show-folder-button.tsx';
import { HandInButton, HandInStatus } from './hand-in.tsx';
import { canHandIn, presentItems } from './hand-in-words.ts';
import { onlyReceives, receivedItems } from './received-items.ts';
import { SendBackButton } from './send-back-button.tsx';

/** The list of all items follows on the same page. */
const MAX_SHOWN = 5;

export function ReceivedCard() {
  if (!onlyReceives.value) return null;
  const all = receivedItems.value;
  const shown = presentItems(all).slice(0, MAX_SHOWN);
  return (
    <Card
      title="Sent to you"
      note={all.length > shown.length ? 'Earlier items are in the list below' : undefined}
      flush
    >
      <ul class="received">
        {shown.map((content) => (
          <ReceivedItem key={content.id} content={content} />
        ))}
      </ul>
    </Card>
  );
}

function ReceivedItem({ content }: { content: PeerContentView }) {
  const { name, savedAs, sentBy, added, stall } = content;
  const href = `/downloads/${content.id}`;
  const isThere = isFinished(content) && !isGone(content);
  const { label, icon, tone } = stateOf(content);
  const edits = editsText(content);
  const lacks = lacksInWords(content.lacks);
  const open = `Open ${savedAs}`;
  return (
    <li>
      <div class="received-text">
        <a class="cell-link" href={href}>
          <Name value={savedAs ?? name} />
        </a>
        <p class="soft wrap">
          From <bdi>{sentBy}</bdi>
          {added !== null && (
            <>
              , <RelativeTime at={added} />
            </>
          )}
          {isCorrected(content) && ' · corrected'}
          {edits && <bdi> · {edits}</bdi>}
        </p>
        {stall?.code === 'FILE_OPEN' && (
          <p class="wrap">
            <bdi>{stall.message}</bdi>
          </p>
        )}
        {lacks && (
          <p class="wrap">
            Your copy <bdi>{lacks}</bdi>.
          </p>
        )}
        <HandInStatus content={content} />
      </div>
      <div class="card-actions">
        {!isThere && (
          <Badge tone={tone} icon={icon}>
            {label}
          </Badge>
        )}
        {isThere && CAN_SHOW_FOLDER && (
          <ShowFolderButton id={content.id} aria-label={open}>
            Open
          </ShowFolderButton>
        )}
        {isThere && !CAN_SHOW_FOLDER && (
          <LinkButton href={href} icon="folder" label={open}>
            Open
          </LinkButton>
        )}
        {canHandIn(content) && <HandInButton content={content} />}
        {canHandIn(content) && <SendBackButton content={content} />}
      </div>
    </li>
  );
}
