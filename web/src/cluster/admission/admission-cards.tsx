import { useState } from 'preact/hooks';
import type { AdmissionSummary } from '../../../../src/api/admission-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Badge } from '../../components/badge.tsx';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { formatPlural } from '../../formatting/numbers.ts';
import { commitIndex } from '../../live/cluster-live.ts';
import { isInForce, type List } from './changes.ts';
import { ListSection } from './list-section.tsx';
import { ModeDialog, modeText } from './mode-dialog.tsx';
import { NetworksCard } from './networks-card.tsx';

const SUMMARY = '/api/v1/admission/summary';

/** Shows and changes which contents and networks the cluster serves. */
export function AdmissionCards() {
  const { data, error, reload } = useResource(
    SUMMARY,
    (signal) => getJson<AdmissionSummary>(SUMMARY, signal),
    commitIndex,
  );
  return (
    <>
      {error !== undefined && <Banner tone="danger" title={error.message} />}
      {data && <ContentsCard summary={data} onChanged={reload} />}
      {data && <NetworksCard blocked={data.blockedNetworks} onChanged={reload} />}
    </>
  );
}

function ContentsCard({ summary, onChanged }: { summary: AdmissionSummary; onChanged: () => void }) {
  const [isChoosing, setChoosing] = useState(false);
  const { mode } = summary;
  // The deny-list is always open, because blocking works in every mode.
  const lists: List[] = mode === 'allow' ? ['allow', 'deny'] : ['deny', 'allow'];
  return (
    <Card
      title="Allowed contents"
      note={modeText(mode)}
      actions={<Button onClick={() => setChoosing(true)}>Change …</Button>}
      flush
    >
      {lists.map((list) => (
        <details key={list} class="admission-section" open={list === 'deny' || mode === 'allow'}>
          <summary>
            <ListTitle list={list} summary={summary} />
          </summary>
          <ListSection list={list} summary={summary} onChanged={onChanged} />
        </details>
      ))}
      {isChoosing && <ModeDialog summary={summary} onChanged={onChanged} onClose={() => setChoosing(false)} />}
    </Card>
  );
}

function ListTitle({ list, summary: { mode, sizes } }: { list: List; summary: AdmissionSummary }) {
  return (
    <>
      <b>{list === 'deny' ? 'Deny-list' : 'Allow-list'}</b>{' '}
      <span class="soft">{formatPlural(sizes[list], 'content')}</span>{' '}
      {isInForce(list, mode) ? (
        <Badge tone="ok" icon="check">
          In force
        </Badge>
      ) : (
        <Badge tone={sizes[list] > 0 ? 'warning' : 'neutral'} icon="pause">
          Not in force
        </Badge>
      )}
    </>
  );
}
