// Without a key, both users see a code before anything is offered, and the sender confirms it.

import type { CodesView } from '../../../../../src/api/peer/send/code-schemas.ts';
import { shownName } from '../../../../../src/runtime/text/visible-text.ts';
import { send } from '../../../api/api-client.ts';
import { Button } from '../../../components/button.tsx';
import { Card } from '../../../components/card.tsx';
import { toastError } from '../../../components/toasts.tsx';
import { peer } from '../../live/peer-live.ts';
import { ShortCode } from '../machines/short-code.tsx';
import { useSeen } from './use-seen.ts';

/** For the sender. It is above every page, because several pages can send. */
export function ConfirmCodesCard() {
  const questions = peer.status.value?.codes.toConfirm ?? [];
  // A row that moves up counts as new, so that a double click never confirms two machines.
  const rows = questions.map((question, index) => ({ id: `${question.id} ${index}`, question }));
  const seen = useSeen(rows);
  if (rows.length === 0) return null;
  const note = (
    <span role="status">
      Confirm only if the recipient shows the same code. Nothing is sent before that. <a href="/settings">A key</a>{' '}
      saves this step.
    </span>
  );
  return (
    <Card title="Compare the code" note={note} flush>
      <ul class="offers">
        {rows.map((row) => (
          <Question key={row.question.id} question={row.question} isSeen={seen.includes(row)} />
        ))}
      </ul>
    </Card>
  );
}

/** For the recipient. */
export function IncomingCodesCard() {
  const { incoming } = peer.status.value!.codes;
  if (incoming.length === 0) return null;
  const note = <span role="status">The sender must confirm that you see the same code. Then you can accept.</span>;
  return (
    <Card title="Tell the sender this code" note={note} flush>
      <ul class="offers">
        {incoming.map(({ name, host, code }) => (
          <li key={code} class="offer">
            <p class="offer-text">
              <bdi>{shownName(name)}</bdi> at {host} wants to send you something
            </p>
            <span class="offer-code">
              Code <ShortCode code={code} />
            </span>
          </li>
        ))}
      </ul>
    </Card>
  );
}

function Question({ question, isSeen }: { question: CodesView['toConfirm'][number]; isSeen: boolean }) {
  const { id, sha1, host, code } = question;
  const name = shownName(question.name);
  const answer = (isSame: boolean) => send('POST', `/api/v1/codes/${id}`, { isSame }).catch(toastError);
  return (
    <li class="offer">
      <p class="offer-text">
        <bdi>{peer.content(sha1)?.value.name}</bdi> for <bdi>{name}</bdi> at {host}
      </p>
      <span class="offer-code">
        Code <ShortCode code={code} />
      </span>
      <Button
        size="small"
        variant="primary"
        disabled={!isSeen}
        aria-label={`Confirm the code of ${name}`}
        onClick={() => answer(true)}
      >
        Confirm
      </Button>
      <Button size="small" disabled={!isSeen} aria-label={`Reject the code of ${name}`} onClick={() => answer(false)}>
        Reject
      </Button>
    </li>
  );
}
