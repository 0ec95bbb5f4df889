import { LinkButton } from '../../components/button.tsx';
import { Card, StatTile, StatTiles } from '../../components/card.tsx';
import { LiveChart } from '../../components/live-chart.tsx';
import { Page } from '../../components/page.tsx';
import { formatBytes, formatRate } from '../../formatting/bytes.ts';
import { peer } from '../live/peer-live.ts';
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
      <Limits />
    </Page>
  );
}

function Limits() {
  const { rates, settings } = peer.status.value!;
  const text = (rate: number | null) => (rate === null ? 'no limit' : formatRate(rate));
  const change = settings && (
    <LinkButton href="/settings" size="small" icon="settings">
      Change limits
    </LinkButton>
  );
  return (
    <Card title="Limits" actions={change}>
      <p>Download: {text(rates.download)}</p>
      <p>Upload: {text(rates.upload)}</p>
    </Card>
  );
}
