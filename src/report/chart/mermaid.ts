// Writes a line chart as a Mermaid `xychart-beta`. `test/pictures/charts.ts` checks the result in a browser.

import type { VersionRole } from '../../base/util/units.ts';
import { toMarkdownCodeBlock } from '../escape.ts';

export type ChartPoint = readonly [x: number, y: number];

/** `shared` is the one value of a query that is the same for both versions. */
type LineKind = VersionRole | 'shared' | 'threshold';

/** An unbroken line. A version has several if its data has gaps. */
export interface ChartLine {
  readonly kind: LineKind;
  readonly points: readonly ChartPoint[];
}

export interface LineChart {
  /** The title is not escaped. Check its untrusted parts with `isSafeInChartTitle`. */
  readonly title: string;
  readonly lines: readonly ChartLine[];
  readonly xMax: number;
  /** The time unit. Only the last of several stacked charts names it. */
  readonly xTitle: string | null;
  /** Defaults to a round number from the highest value up. */
  readonly yMax?: number;
  /** True for a success rate. On an axis from 0, its lines and its threshold could not be told apart. */
  readonly isNear100Percent?: boolean;
}

/**
 * Orange and blue remain distinct with the common kinds of colour blindness, and have a contrast of over 3:1 on
 * GitHub's light and dark backgrounds. Mermaid 13 ignores `themeCSS` and so the dots, which leaves only the colours.
 */
const LINE_STYLES: Readonly<Record<LineKind, { colour: string; legend: string; css?: string }>> = {
  canary: { colour: '#dd7700', legend: '🟧 canary (solid)' },
  stable: { colour: '#1f6feb', legend: '🟦 stable (dotted)', css: 'stroke-width:4px;stroke-dasharray:4 4' },
  shared: { colour: '#a371f7', legend: '🟪 not by version' },
  threshold: { colour: '#e5484d', legend: '🟥 threshold (dashed)', css: 'stroke-width:1.5px;stroke-dasharray:12 6' },
};

export const listLegendEntries = (lines: readonly ChartLine[]): string[] =>
  Object.entries(LINE_STYLES).flatMap(([kind, { legend }]) =>
    lines.some((line) => line.kind === kind) ? [legend] : [],
  );

/** Mermaid cannot escape a quote in a title, and finds directives and entities anywhere in its source. */
export const isSafeInChartTitle = (text: string): boolean =>
  /^[\p{L}\p{N} _.,:/()%-]{1,60}$/u.test(text) && !text.includes('%%');

/** Mermaid's grammar has no exponents, so the value is limited to the range that JavaScript prints without one. */
const formatChartNumber = (value: number): string =>
  Math.abs(value) < 1e-6 ? '0' : String(Number(Math.max(-1e20, Math.min(1e20, value)).toPrecision(4)));

/** Mermaid chooses the ticks itself. An axis with one of these ends gets at most 11, which fit a low chart. */
const roundUpAxisEnd = (value: number): number => {
  const magnitude = 10 ** Math.floor(Math.log10(value));
  return magnitude * ([1, 1.6, 2, 3.5, 5, 8].find((factor) => factor * magnitude >= value) ?? 10);
};

const formatYRange = ({ lines, yMax, isNear100Percent }: LineChart): string => {
  const values = lines.flatMap(({ points }) => points.map(([, y]) => y));
  const [lowest, highest] = [Math.min(0, ...values), Math.max(0, ...values)];
  const shortfall = 100 - Math.min(...values);
  if (isNear100Percent && highest <= 100 && shortfall < 50)
    return `${formatChartNumber(100 - roundUpAxisEnd(Math.max(0.1, 1.1 * shortfall)))} --> 100`;
  const top = yMax ?? (highest < 1e-6 ? 1 : roundUpAxisEnd(highest));
  return `${formatChartNumber(1.1 * lowest)} --> ${formatChartNumber(top)}`;
};

/** The config names no theme, so that the reader's light or dark theme applies. */
const buildChartConfig = ({ lines, xTitle }: LineChart): object => {
  const axis = { labelFontSize: 10, titleFontSize: 12, tickWidth: 1, axisLineWidth: 1 };
  const plotColorPalette = lines.map(({ kind }) => LINE_STYLES[kind].colour).join(',');
  let themeCSS = '';
  for (const [kind, { css }] of Object.entries(LINE_STYLES)) {
    const paths = lines.flatMap((line, index) => (line.kind === kind ? [`.line-plot-${index} path`] : []));
    if (css !== undefined && paths.length > 0) themeCSS += `${paths.join(',')}{${css}}`;
  }
  const height = xTitle === null ? 180 : 204;
  return {
    xyChart: { width: 800, height, titleFontSize: 13, titlePadding: 4, xAxis: axis, yAxis: axis },
    themeVariables: { xyChart: { backgroundColor: 'transparent', plotColorPalette } },
    ...(themeCSS !== '' && { themeCSS }),
  };
};

/** Avoids JSON's braces. If a job has a multi-line JSON secret, the runner may mask each brace in its summary. */
const toBlockYaml = (object: object): readonly string[] =>
  Object.entries(object).flatMap(([key, value]) =>
    typeof value === 'object'
      ? [`${key}:`, ...toBlockYaml(value).map((line) => `  ${line}`)]
      : [`${key}: ${JSON.stringify(value)}`],
  );

/**
 * Mermaid has no syntax for a missing value (https://github.com/mermaid-js/mermaid/issues/5293). But a line takes its x
 * values from the `x-axis` before it, and is drawn on the last one (`transformDataWithoutCategory` in its
 * xychartDb.ts). Each line therefore gets an `x-axis` of its own. This is undocumented, and holds in Mermaid 10.9, 11
 * and 13.0.
 */
export const renderMermaidChart = (chart: LineChart): string => {
  const source = ['---', ...toBlockYaml({ config: buildChartConfig(chart) }), '---', 'xychart-beta'];
  source.push(`title "${chart.title}"`, `y-axis ${formatYRange(chart)}`);
  for (const { points } of chart.lines) {
    source.push(`x-axis [${points.map(([x]) => `"${formatChartNumber(x)}"`).join(',')}]`);
    source.push(`line [${points.map(([, y]) => formatChartNumber(y)).join(',')}]`);
  }
  source.push(`x-axis ${chart.xTitle === null ? '' : `"${chart.xTitle}" `}0 --> ${formatChartNumber(chart.xMax)}`);
  return toMarkdownCodeBlock(source.join('\n'), 'mermaid');
};
