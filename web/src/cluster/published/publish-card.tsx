import { useRef, useState } from 'preact/hooks';
import type { Published } from '../../../../src/api/catalogue-schemas.ts';
import { MAX_TORRENT_BYTES } from '../../../../src/tracker/base/catalogue.ts';
import { send } from '../../api/api-client.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { Name } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatPlural } from '../../formatting/numbers.ts';

const TYPE = 'application/x-bittorrent';
const TIMEOUT_MS = 120_000;

interface Report {
  readonly published: number;
  readonly notes: readonly { readonly name: string; readonly text: string; readonly isFailure: boolean }[];
  /** Set if not every instance is known to serve the torrents. */
  readonly delay?: string;
}

/** Publishes the torrent files that the operator chooses. A bad one does not stop the others. */
export function PublishCard({ onPublished }: { onPublished: () => void }) {
  const chooser = useRef<HTMLInputElement>(null);
  const [busy, setBusy] = useState(false);
  const [report, setReport] = useState<Report>();
  const publish = async (files: File[]) => {
    setBusy(true);
    setReport(undefined);
    setReport(await publishAll(files));
    setBusy(false);
    onPublished();
  };
  const button = (
    <Button variant="primary" icon="file" busy={busy} onClick={() => chooser.current?.click()}>
      Choose torrent files
    </Button>
  );
  return (
    <Card title="Publish" actions={button}>
      <div class="publish-report">
        <p class="soft">
          Everybody who can reach the tracker gets these files. To make a torrent from your data, and to seed it, run{' '}
          <code>swarmkeeper publish FILE</code>.
        </p>
        {report && report.published > 0 && (
          <Banner tone="ok" title={`Published ${formatPlural(report.published, 'torrent')}`} />
        )}
        {report?.delay && <Banner tone="warning" title={report.delay} />}
        {report?.notes.map(({ name, text, isFailure }, i) => (
          <Banner key={i} tone={isFailure ? 'danger' : 'warning'} title={<Name value={name} />}>
            {isFailure ? 'Not published: ' : 'Published, but '}
            {text}.
          </Banner>
        ))}
      </div>
      <input
        ref={chooser}
        type="file"
        hidden
        multiple
        accept={`.torrent,${TYPE}`}
        onChange={({ currentTarget }) => {
          void publish([...(currentTarget.files ?? [])]);
          currentTarget.value = '';
        }}
      />
    </Card>
  );
}

async function publishAll(files: readonly File[]): Promise<Report> {
  const notes: Report['notes'][number][] = [];
  let published = 0;
  for (const file of files) {
    const { name } = file;
    try {
      if (file.size > MAX_TORRENT_BYTES) throw new Error(`a torrent file may have ${formatBytes(MAX_TORRENT_BYTES)}`);
      const body = new Blob([file], { type: TYPE });
      const { warnings } = await send<Published>('POST', '/api/v1/torrents?wait=false', body, TIMEOUT_MS);
      notes.push(...warnings.map((text) => ({ name, text, isFailure: false })));
      published++;
    } catch (error) {
      notes.push({ name, text: (error as Error).message, isFailure: true });
    }
  }
  if (published === 0) return { published, notes };
  try {
    const { behind } = await send<Pick<Published, 'behind'>>('POST', '/api/v1/torrents/wait', undefined, TIMEOUT_MS);
    return { published, notes, ...(behind.length > 0 && { delay: `Still missing at ${behind.join(', ')}` }) };
  } catch (error) {
    return { published, notes, delay: `Other instances may lack them: ${(error as Error).message}` };
  }
}
