import { useState } from 'preact/hooks';
import type { Downloads, Torrent, Torrents } from '../../../../src/api/catalogue-schemas.ts';
import { PASSKEY } from '../../../../src/api/torrent-command.ts';
import { getJson, send, withToken } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Button } from '../../components/button.tsx';
import { Card, Fact, Facts } from '../../components/card.tsx';
import { ConfirmDialog } from '../../components/dialog.tsx';
import { LiveChart } from '../../components/live-chart.tsx';
import { CopyButton, Name } from '../../components/text.tsx';
import { formatMinute } from '../../formatting/durations.ts';
import { formatCount, formatPlural } from '../../formatting/numbers.ts';
import { useIsAdministrator } from '../sign-in/use-is-administrator.ts';
import { catalogueVersion } from './catalogue-version.ts';
import { daySeries, firstDayOf, MOST_DAYS } from './day-series.ts';

const SERIES = [{ label: 'Downloads', colour: 1, area: true }] as const;
/** The instance waits until the others have the change. */
const RETIRE_TIMEOUT_MS = 30_000;

export interface Publication {
  readonly torrent: Torrent;
  readonly days: Downloads['days'];
  readonly reload: () => void;
}

/** Returns undefined unless the content is published or retired. @param sha1 as in the page's address, so it may be none */
export function usePublication(sha1: string): Publication | undefined {
  const key = /^[0-9a-f]{40}$/i.test(sha1) ? sha1.toLowerCase() : undefined;
  const { data, reload } = useResource(key, (signal) => load(key!, signal), catalogueVersion);
  return data && { ...data, reload };
}

async function load(sha1: string, signal: AbortSignal): Promise<Omit<Publication, 'reload'> | undefined> {
  const { torrents } = await getJson<Torrents>(`/api/v1/torrents?state=all&search=${sha1}`, signal);
  const torrent = torrents.find((each) => each.sha1 === sha1);
  if (torrent === undefined) return undefined;
  const from = firstDayOf(torrent.retiredAt ?? Date.now());
  const { days } = await getJson<Downloads>(
    `/api/v1/downloads?sha1=${sha1}&from=${from}&limit=${2 * MOST_DAYS}`,
    signal,
  );
  return { torrent, days };
}

/** The cards of a content's page that only a torrent of the catalogue has. */
export function TorrentCards({ torrent, days, reload }: Publication) {
  const { sha1, publishedAt, retiredAt, comment, url, downloads } = torrent;
  const isAdministrator = useIsAdministrator();
  const exports = (
    <>
      <a href={withToken(`/api/v1/downloads.csv?sha1=${sha1}`)} download>
        CSV
      </a>
      <a href={withToken(`/api/v1/downloads?sha1=${sha1}&limit=1000`)} download="downloads.json">
        JSON
      </a>
    </>
  );
  return (
    <>
      <Card
        title={retiredAt === null ? 'Published' : 'Retired'}
        actions={
          isAdministrator && retiredAt === null ? <RetireButton torrent={torrent} onRetired={reload} /> : undefined
        }
      >
        <Facts>
          <Fact label="Published">{formatMinute(publishedAt)}</Fact>
          {retiredAt !== null && <Fact label="Retired">{formatMinute(retiredAt)}</Fact>}
          {comment !== null && (
            <Fact label="Comment">
              <bdi>{comment.replaceAll(/\s+/g, ' ')}</bdi>
            </Fact>
          )}
          {retiredAt === null && (
            <Fact label="Torrent file">
              <span class="with-copy">
                {url.includes(PASSKEY) ? <code>{url}</code> : <a href={`/torrents/${sha1}.torrent`}>Download</a>}{' '}
                <CopyButton text={url} label="Copy the URL of the torrent file" />
              </span>
            </Fact>
          )}
        </Facts>
      </Card>
      <Card title="Downloads" note={`${formatPlural(downloads, 'download')} in all`} actions={exports}>
        <LiveChart
          title="Per day (UTC)"
          series={SERIES}
          data={daySeries(days, retiredAt ?? Date.now())}
          format={formatCount}
          whole
          daily
        />
      </Card>
    </>
  );
}

function RetireButton({ torrent: { sha1, name }, onRetired }: { torrent: Torrent; onRetired: () => void }) {
  const [isAsking, setAsking] = useState(false);
  const retire = async () => {
    await send('DELETE', `/api/v1/torrents/${sha1}`, undefined, RETIRE_TIMEOUT_MS);
    onRetired();
  };
  return (
    <>
      <Button onClick={() => setAsking(true)}>Retire</Button>
      <ConfirmDialog
        open={isAsking}
        title="Retire this torrent?"
        confirm="Retire"
        danger
        onConfirm={retire}
        onClose={() => setAsking(false)}
      >
        <p>
          <Name value={name} /> leaves the public page and the feed, and the cluster deletes its torrent file. Its
          download counts stay.
        </p>
        <p>
          Seeders that follow the feed with <code>--remove-retired</code> delete their copies.
        </p>
      </ConfirmDialog>
    </>
  );
}
