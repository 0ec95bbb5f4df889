import { Card } from '../../components/card.tsx';
import { type ChartSeries, LiveChart } from '../../components/live-chart.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatLatency } from '../../formatting/durations.ts';
import { formatCompact } from '../../formatting/numbers.ts';
import { samples } from '../../live/cluster-live.ts';
import { masterSamples } from '../../live/master-samples.ts';
import { chartData, type Measure } from './chart-data.ts';

interface Chart {
  readonly title: string;
  readonly format: (value: number) => string;
  readonly binary?: boolean;
  readonly whole?: boolean;
  readonly lines: readonly (ChartSeries & { readonly of: Measure })[];
}

const SPAN_SECONDS = 300;

const CHARTS: readonly Chart[] = [
  {
    title: 'Replies per second',
    whole: true,
    format: formatCompact,
    lines: [
      { of: 'replies', label: 'all', colour: 1, area: true },
      { of: 'announces', label: 'announces', colour: 3 },
      { of: 'arrivals', label: 'changes', colour: 2, dashed: true },
    ],
  },
  {
    title: 'Time to reply',
    format: formatLatency,
    lines: [
      { of: 'p50Ms', label: 'median', colour: 1 },
      { of: 'p99Ms', label: '99%', colour: 4, dashed: true },
    ],
  },
  {
    title: 'Commit latency',
    format: formatLatency,
    lines: [
      { of: 'commitP50Ms', label: 'median', colour: 3 },
      { of: 'commitP99Ms', label: '99%', colour: 2, dashed: true },
    ],
  },
  {
    title: 'Peers',
    whole: true,
    format: formatCompact,
    lines: [
      { of: 'seeders', label: 'complete', colour: 3 },
      { of: 'leechers', label: 'downloading', colour: 2, dashed: true },
    ],
  },
  {
    title: 'Memory usage',
    format: formatBytes,
    binary: true,
    lines: [{ of: 'rssBytes', label: 'resident', colour: 4, area: true }],
  },
  {
    title: 'CPU usage',
    format: (cores) => `${Number((cores * 100).toFixed(1))}%`,
    lines: [{ of: 'cpu', label: 'of one core', colour: 1, area: true }],
  },
];

/** Charts of the last five minutes, measured by the master if the page can reach it. */
export function RateCharts() {
  return (
    <Card
      title="The last five minutes"
      note={masterSamples.value ? 'measured by the master' : 'measured by this instance'}
    >
      <div class="chart-grid">
        {CHARTS.map(({ title, format, binary = false, whole = false, lines }) => (
          <LiveChart
            key={title}
            title={title}
            series={lines}
            format={format}
            binary={binary}
            whole={whole}
            spanSeconds={SPAN_SECONDS}
            data={chartData(
              samples.value,
              lines.map(({ of }) => of),
            )}
          />
        ))}
      </div>
    </Card>
  );
}
