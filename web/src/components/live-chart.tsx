import { useEffect, useId, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import { formatClock } from '../formatting/durations.ts';
import { themeChanges } from '../theme.ts';
import { loneIndexes } from './lone-values.ts';

export interface ChartSeries {
  readonly label: string;
  /** One of the five chart colours. */
  readonly colour: 1 | 2 | 3 | 4 | 5;
  /** Fills the area below the line. */
  readonly area?: boolean;
  /** Makes the line distinguishable without colour. */
  readonly dashed?: boolean;
}

export interface LiveChartProps {
  readonly title: string;
  readonly series: readonly ChartSeries[];
  /** Unix times in seconds, then one row of values for each series; null where there is no measurement. */
  readonly data: readonly [readonly number[], ...(readonly (number | null)[])[]];
  /** Formats a value for the axis and the legend. */
  readonly format: (value: number) => string;
  /** Maximum number of seconds to show, counted back from the newest value; by default all. */
  readonly spanSeconds?: number;
  /** For bytes: puts the axis marks at powers of two. */
  readonly binary?: boolean;
  /** For counts: puts the axis marks at whole numbers. */
  readonly whole?: boolean;
  /** Each time is the start of a day (UTC), and gets a bar. */
  readonly daily?: boolean;
  readonly height?: number;
}

/**
 * A line chart over time that grows to the right. The legend shows the newest values, or those under the pointer. Screen readers
 * get the newest, lowest and highest values.
 */
export function LiveChart(props: LiveChartProps) {
  const { title, series, data, format, spanSeconds = Number.POSITIVE_INFINITY, height = 168, daily = false } = props;
  const isEmpty = data.slice(1).every((row) => row.every((value) => value === null));
  const place = useRef<HTMLDivElement>(null);
  const chart = useRef<uPlot>(undefined);
  const values = useRef<(HTMLElement | null)[]>([]);
  const heading = useId();
  const theme = themeChanges.value;
  const latest = useRef(data);
  latest.current = data;

  const showValues = (plot: uPlot | undefined) => {
    const [times] = latest.current;
    const index = plot?.cursor.idx ?? times.length - 1;
    series.forEach((_, i) => {
      const value = latest.current[i + 1]?.[index];
      const place = values.current[i];
      if (place) place.textContent = value == null ? '–' : format(value);
    });
  };

  // Create a new chart only if its options change, not for new values.
  const shape = JSON.stringify([series, spanSeconds, height, theme, isEmpty]);
  useEffect(() => {
    if (isEmpty) return;
    const element = place.current!;
    const plot = new uPlot(
      optionsOf({ element, series, format, height, spanSeconds, daily, steps: stepsOf(props), onCursor: showValues }),
      toAligned(latest.current),
      element,
    );
    chart.current = plot;
    const resized = new ResizeObserver(() => {
      if (element.clientWidth > 0) plot.setSize({ width: element.clientWidth, height });
    });
    resized.observe(element);
    return () => {
      resized.disconnect();
      plot.destroy();
      chart.current = undefined;
    };
  }, [shape]);

  useEffect(() => {
    chart.current?.setData(toAligned(data));
    showValues(chart.current);
  });

  return (
    <figure class="chart" aria-labelledby={heading}>
      <figcaption class="chart-caption">
        <h3 id={heading}>{title}</h3>
        <ul class="chart-legend" aria-hidden="true">
          {series.map(({ label, colour, dashed }, i) => (
            <li key={label} class={`chart-series chart-colour-${colour}${dashed ? ' chart-dashed' : ''}`}>
              <span class="chart-key" />
              {label}
              <b
                ref={(element) => {
                  values.current[i] = element;
                }}
              />
            </li>
          ))}
        </ul>
      </figcaption>
      <div
        ref={place}
        class="chart-plot"
        role="img"
        aria-label={describe(title, series, data, format)}
        style={{ height: `${height}px` }}
      >
        {isEmpty && <span class="chart-empty">No data</span>}
      </div>
    </figure>
  );
}

/** Describes the chart in words. */
function describe(
  title: string,
  series: readonly ChartSeries[],
  data: LiveChartProps['data'],
  format: (value: number) => string,
): string {
  const lines = series.map(({ label }, i) => {
    const values: readonly (number | null)[] = data[i + 1] ?? [];
    const known = values.filter((value) => value !== null);
    if (known.length === 0) return `${label}: no data`;
    const lowest = known.reduce((a, b) => Math.min(a, b));
    const highest = known.reduce((a, b) => Math.max(a, b));
    return `${label}: now ${format(known.at(-1)!)}, between ${format(lowest)} and ${format(highest)}`;
  });
  return `${title}. ${lines.join('. ')}`;
}

function toAligned(data: LiveChartProps['data']): uPlot.AlignedData {
  return data as unknown as uPlot.AlignedData;
}

function optionsOf(options: {
  element: HTMLElement;
  series: readonly ChartSeries[];
  format: (value: number) => string;
  height: number;
  spanSeconds: number;
  daily: boolean;
  steps: number[] | undefined;
  onCursor: (plot: uPlot) => void;
}): uPlot.Options {
  const { element, series, format, height, spanSeconds, daily, steps, onCursor } = options;
  const colour = colourReader(element);
  const font = `12px ${getComputedStyle(element).fontFamily}`;
  const axis: uPlot.Axis = {
    stroke: colour('--text-faint'),
    font,
    grid: { stroke: colour('--chart-grid'), width: 1 },
    ticks: { show: false },
  };
  return {
    width: Math.max(1, element.clientWidth),
    height,
    padding: [8, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { size: 6 } },
    scales: {
      x: daily
        ? { time: false, range: (_plot, min, max) => [min - DAY_SECONDS / 2, max + DAY_SECONDS / 2] }
        : { range: (_plot, min, max) => timeRange(min, max, spanSeconds) },
      // The axis starts at zero and has some height even if all values are zero.
      y: { range: (_plot, _min, max) => [0, max > 0 ? Math.max(max * 1.1, steps?.[0] ?? 0) : 1] },
    },
    axes: [
      {
        ...axis,
        space: 48,
        size: 24,
        incrs: TIME_STEPS,
        values: (_plot, splits) => splits.map((seconds) => formatClock(seconds * 1_000)),
        ...(daily && DAY_AXIS),
      },
      {
        ...axis,
        space: 36,
        size: (plot, values) => Math.max(LEAST_AXIS_WIDTH, AXIS_GAP + widestOf(plot.ctx, font, values ?? [])),
        gap: AXIS_GAP,
        values: (_plot, splits) => splits.map(format),
        ...(steps && { incrs: steps }),
      },
    ],
    series: [
      {},
      ...series.map(({ label, colour: number, area, dashed }): uPlot.Series => {
        const stroke = colour(`--chart-${number}`);
        return {
          label,
          stroke,
          width: 1.5,
          // uPlot draws the points that the filter returns even if `show` is false.
          points: { show: false, filter: (plot, row) => loneIndexes(plot.data[row]), size: 5, fill: stroke },
          ...(area && { fill: colour(`--chart-${number}`, 0.14) }),
          ...(dashed && { dash: [5, 4] }),
          ...(daily && { paths: uPlot.paths.bars!({ size: [0.7] }), fill: stroke, width: 0 }),
        };
      }),
    ],
    hooks: { setCursor: [onCursor] },
  };
}

/** Space for the values at the left, in pixels. Charts with short values line up. */
const LEAST_AXIS_WIDTH = 58;
const AXIS_GAP = 6;

function widestOf(context: CanvasRenderingContext2D, font: string, texts: readonly string[]): number {
  context.save();
  context.font = font;
  const widths = texts.map((text) => context.measureText(text).width);
  context.restore();
  return Math.ceil(Math.max(0, ...widths));
}

/** Time span shown at the start, while there are only a few values. */
const LEAST_SECONDS = 60;
/** Allowed distances between the marks on the time axis, seconds: whole minutes. */
const TIME_STEPS = [60, 120, 300, 600, 1_800, 3_600, 7_200, 21_600, 43_200, 86_400];
const DAY_SECONDS = 86_400;
const DAY_AXIS: uPlot.Axis = {
  space: 90,
  incrs: [1, 2, 7, 14, 28, 56, 91, 182].map((days) => days * DAY_SECONDS),
  values: (_plot, splits) => splits.map((seconds) => new Date(seconds * 1_000).toISOString().slice(0, 10)),
};
const BINARY_STEPS = Array.from({ length: 53 }, (_, power) => 2 ** power);
const WHOLE_STEPS = Array.from({ length: 12 }, (_, power) => 10 ** power).flatMap((ten) => [ten, 2 * ten, 5 * ten]);

/** Returns the allowed distances between the marks on the axis of values, or undefined if any will do. */
function stepsOf({ binary, whole }: LiveChartProps): number[] | undefined {
  if (binary) return BINARY_STEPS;
  return whole ? WHOLE_STEPS : undefined;
}

/** Returns the range of the time axis. `first` and `last` are null while there are no values. */
function timeRange(first: number | null, last: number | null, spanSeconds: number): [number, number] {
  const end = last ?? Date.now() / 1_000;
  return [Math.max(Math.min(first ?? end, end - LEAST_SECONDS), end - spanSeconds), end];
}

/** Returns a function that resolves a CSS colour for the canvas, which does not understand variables and light-dark(). */
function colourReader(element: HTMLElement): (property: string, opacity?: number) => string {
  const probe = document.createElement('span');
  return (property, opacity = 1) => {
    probe.style.color = `color-mix(in srgb, var(${property}) ${opacity * 100}%, transparent)`;
    element.append(probe);
    const { color } = getComputedStyle(probe);
    probe.remove();
    return color;
  };
}
