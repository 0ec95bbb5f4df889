import { useState } from 'preact/hooks';
import { send } from '../../api/api-client.ts';
import { Button } from '../../components/button.tsx';
import { Card, StatTile, StatTiles } from '../../components/card.tsx';
import { TextField } from '../../components/field.tsx';
import { LiveChart } from '../../components/live-chart.tsx';
import { Page } from '../../components/page.tsx';
import { toast } from '../../components/toasts.tsx';
import { formatBytes, formatRate } from '../../formatting/bytes.ts';
import { peer } from '../live/peer-live.ts';
import { limitText, readLimit } from './limits.ts';
import { SAMPLE_SECONDS, seriesOf } from './transfer-series.ts';

const SERIES = [
  { label: 'Downloaded', colour: 1, area: true },
  { label: 'Uploaded', colour: 2, dashed: true },
] as const;
const SPAN_SECONDS = 600;

/** Shows how much this peer has downloaded and uploaded over time, and its speed limits. */
export function TransferPage() {
  const transfer = peer.transfer.value!;
  const [down = 0, up = 0] = transfer.samples.at(-1) ?? [];
  const { downloaded, uploaded } = transfer;
  return (
    <Page title="Transfer" note="All files and folders together">
      <StatTiles label="Transfer statistics">
        <StatTile label="Download speed" value={formatRate(down / SAMPLE_SECONDS)} detail="in the last second" />
        <StatTile label="Upload speed" value={formatRate(up / SAMPLE_SECONDS)} detail="in the last second" />
        <StatTile label="Downloaded" value={formatBytes(downloaded)} detail="since this peer started" />
        <StatTile
          label="Uploaded"
          value={formatBytes(uploaded)}
          detail={
            downloaded === 0
              ? 'since this peer started'
              : `${(uploaded / downloaded).toFixed(2)} bytes per byte downloaded`
          }
        />
      </StatTiles>
      <Card title="The last ten minutes">
        <LiveChart
          title="Bytes per second"
          series={SERIES}
          data={seriesOf(transfer)}
          format={formatRate}
          spanSeconds={SPAN_SECONDS}
          height={260}
          binary
        />
      </Card>
      <Card title="Limits" note="until this peer stops">
        <Limits />
      </Card>
    </Page>
  );
}

function Limits() {
  const { rates } = peer.status.value!;
  const [download, setDownload] = useState(() => limitText(rates.download));
  const [upload, setUpload] = useState(() => limitText(rates.upload));
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState<string>();
  const limits = { download: readLimit(download), upload: readLimit(upload) };
  const apply = async (event: Event) => {
    event.preventDefault();
    if (limits.download === undefined || limits.upload === undefined) return;
    setBusy(true);
    setError(undefined);
    try {
      await send('PUT', '/api/v1/rates', limits);
      toast('Limits applied');
    } catch (failure) {
      setError((failure as Error).message);
    } finally {
      setBusy(false);
    }
  };
  const wrong = (limit: number | null | undefined) =>
    limit === undefined ? 'Enter a number of MiB per second, or leave the field empty for no limit.' : undefined;
  return (
    <form class="limits" onSubmit={apply}>
      <TextField
        label="Download limit (MiB/s)"
        placeholder="no limit"
        value={download}
        onValue={setDownload}
        error={wrong(limits.download) ?? error}
      />
      <TextField
        label="Upload limit (MiB/s)"
        placeholder="no limit"
        value={upload}
        onValue={setUpload}
        error={wrong(limits.upload)}
      />
      <Button type="submit" busy={busy}>
        Apply
      </Button>
    </form>
  );
}
