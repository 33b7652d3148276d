// Writes a line chart as a Mermaid `xychart-beta`. `test/pictures/charts.ts` checks the result in a browser.

import type { VersionRole } from '../../base/util/units.ts';
import { toMarkdownCodeBlock } from '../escape.ts';

export type ChartPoint = readonly [x: number, y: number];

/** An unbroken line. A version has several if its data has gaps. */
export interface ChartLine {
  readonly version: VersionRole;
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
}

/**
 * Orange and blue remain distinct with the common kinds of colour blindness, and have a contrast of over 3:1 on
 * GitHub's light and dark backgrounds. Mermaid 13 ignores `themeCSS` and so the dots, which leaves only the colours.
 */
const LINE_COLOURS: Readonly<Record<VersionRole, string>> = { canary: '#dd7700', stable: '#1f6feb' };
export const CHART_LEGEND = '🟧 canary (solid) · 🟦 stable (dotted)';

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

const formatYRange = ({ lines, yMax }: LineChart): string => {
  const values = lines.flatMap(({ points }) => points.map(([, y]) => y));
  const [lowest, highest] = [Math.min(0, ...values), Math.max(0, ...values)];
  const top = yMax ?? (highest < 1e-6 ? 1 : roundUpAxisEnd(highest));
  return `${formatChartNumber(1.1 * lowest)} --> ${formatChartNumber(top)}`;
};

/** The config names no theme, so that the reader's light or dark theme applies. */
const buildChartConfig = ({ lines, xTitle }: LineChart): object => {
  const axis = { labelFontSize: 10, titleFontSize: 12, tickWidth: 1, axisLineWidth: 1 };
  const plotColorPalette = lines.map(({ version }) => LINE_COLOURS[version]).join(',');
  const stablePaths = lines.flatMap(({ version }, index) => (version === 'stable' ? [`.line-plot-${index} path`] : []));
  const height = xTitle === null ? 180 : 204;
  return {
    xyChart: { width: 800, height, titleFontSize: 13, titlePadding: 4, xAxis: axis, yAxis: axis },
    themeVariables: { xyChart: { backgroundColor: 'transparent', plotColorPalette } },
    ...(stablePaths.length > 0 && { themeCSS: `${stablePaths.join(',')}{stroke-width:4px;stroke-dasharray:4 4}` }),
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
