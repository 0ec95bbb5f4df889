// All answers to one hand-out, and the other classes that have got the same path.

import type { AnswersView } from '../../../../../src/api/peer/classroom/hand-in-schemas.ts';
import { isIncomplete, lacksInWords } from '../../../../../src/peer/base/lacks.ts';
import { shownName } from '../../../../../src/runtime/text/visible-text.ts';
import { getJson, withToken } from '../../../api/api-client.ts';
import { useResource } from '../../../api/use-resource.ts';
import { Badge } from '../../../components/badge.tsx';
import { Banner } from '../../../components/banner.tsx';
import { Card } from '../../../components/card.tsx';
import { DataTable, type TableColumn } from '../../../components/data-table.tsx';
import { Icon } from '../../../components/icon.tsx';
import { Page } from '../../../components/page.tsx';
import { Name } from '../../../components/text.tsx';
import { formatBytes } from '../../../formatting/bytes.ts';
import { formatMinute } from '../../../formatting/durations.ts';
import { lastName } from '../../downloads/edit-words.ts';
import { capitalized } from '../room/tile-words.ts';
import { handInChanges } from '../room/use-room.ts';
import { handedInText } from './hand-in-counts.tsx';

type Answer = AnswersView['answers'][number];

const BACK = { href: '/', label: 'Home' };

const COLUMNS: readonly TableColumn<Answer>[] = [
  { key: 'from', title: 'Machine', cell: ({ from }) => <bdi>{shownName(from)}</bdi> },
  { key: 'item', title: 'Answer', grow: true, cell: (answer) => <Item answer={answer} /> },
  {
    key: 'size',
    title: 'Size',
    align: 'end',
    hideBelow: 'tablet',
    cell: ({ size }) => size !== null && formatBytes(size),
  },
  { key: 'added', title: 'Arrived', hideBelow: 'tablet', cell: ({ added }) => added !== null && formatMinute(added) },
  { key: 'state', title: 'State', cell: (answer) => <State answer={answer} /> },
];

/** @param id of the hand-out */
export function AnswersPage({ id }: { id: string }) {
  const path = `/api/v1/hand-outs/${id}/answers`;
  const { data, error } = useResource(path, (signal) => getJson<AnswersView>(path, signal), handInChanges);
  if (!data) {
    return (
      <Page title="Answers" back={BACK}>
        {error && <Banner tone="warning" title={capitalized(error.message)} />}
      </Page>
    );
  }
  const { handOut, since, answers, missing, classes } = data;
  const title = `Answers to ${shownName(handOut.name)}`;
  const save = answers.length > 0 && (
    <a class="button button-primary button-normal" href={withToken(`${path}.zip`)} download>
      <Icon name="save" />
      <span>Save all</span>
    </a>
  );
  const others = classes.filter((each) => each.handOut.id !== id);
  return (
    <Page title={title} note={`Handed out ${formatMinute(since)}`} back={BACK} actions={save}>
      <Card title={handedInText(data)} flush>
        <DataTable
          caption="Answers"
          columns={COLUMNS}
          rows={answers}
          rowKey={(answer) => answer.id}
          empty={<p class="answers-note soft">No answer has arrived yet.</p>}
        />
        {Array.from(
          Map.groupBy(missing, ({ reason }) => reason),
          ([reason, machines]) => (
            <p key={reason} class="answers-note wrap">
              <bdi>{machines.map(({ name }) => shownName(name)).join(', ')}</bdi>: {reason}
            </p>
          ),
        )}
      </Card>
      {others.length > 0 && (
        <Card title="Other classes">
          {others.map((each) => (
            <p key={each.handOut.id}>
              <a href={`/answers/${each.handOut.id}`}>Handed out {formatMinute(each.since)}</a>: {handedInText(each)}
            </p>
          ))}
        </Card>
      )}
    </Page>
  );
}

function Item({ answer: { id, path, earlierIn, lacks } }: { answer: Answer }) {
  const lacking = lacksInWords(lacks);
  return (
    <>
      <a class="cell-link" href={`/downloads/${id}`}>
        <Name value={lastName(path)} />
      </a>
      {lacking && (
        <span class="cell-sub" title={capitalized(lacking)}>
          <bdi>{capitalized(lacking)}</bdi>
        </span>
      )}
      {earlierIn.length > 0 && (
        <span class="cell-sub" title={earlierIn.join('\n')}>
          Replaces an earlier hand-in, which is kept in <bdi>{earlierIn.map(lastName).join(', ')}</bdi>
        </span>
      )}
    </>
  );
}

function State({ answer: { hasArrived, isUnchanged, size, lacks } }: { answer: Answer }) {
  const isComplete = hasArrived && !isIncomplete({ lacks });
  if (isComplete && !isUnchanged && size !== 0) {
    return (
      <Badge tone="ok" icon="check">
        Handed in
      </Badge>
    );
  }
  return (
    <Badge tone="warning" icon="warning">
      {!isComplete ? 'Incomplete' : isUnchanged ? 'Unchanged' : 'Empty'}
    </Badge>
  );
}
