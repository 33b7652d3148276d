// The stack has no Grafana, so this file runs a dashboard's queries against Prometheus and draws the results itself.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PROMETHEUS_URL } from '../stack/settings.ts';
import { escapeForHtml } from './chat.ts';

const FOLDER = join(import.meta.dirname, '../../../examples/dashboards');
export const DASHBOARD_FILES: readonly string[] = readdirSync(FOLDER);

interface DashboardFile {
  readonly title: string;
  readonly templating: { readonly list: readonly { readonly name: string; readonly query: string }[] };
  readonly annotations: { readonly list: readonly [{ readonly target: { readonly tags: readonly string[] } }] };
  readonly panels: readonly {
    readonly title: string;
    readonly fieldConfig: { readonly defaults: { readonly unit: string } };
    readonly targets: readonly { readonly expr: string; readonly legendFormat: string }[];
  }[];
}

export interface DashboardAnnotation {
  readonly time: number;
  readonly timeEnd?: number;
  readonly tags: readonly string[];
}

type Points = readonly (readonly [ms: number, value: number])[];
type TimeRange = readonly [from: number, to: number];

interface Panel {
  readonly title: string;
  readonly unit: string;
  readonly lines: readonly { readonly name: string; readonly points: Points }[];
}

export interface EvaluatedDashboard {
  readonly title: string;
  readonly range: TimeRange;
  readonly stepMs: number;
  readonly panels: readonly Panel[];
  readonly annotations: readonly DashboardAnnotation[];
}

export interface RangeQuerier {
  readonly stepMs: number;
  /** The value of Grafana's `$__rate_interval`. */
  readonly rateInterval: string;
  query(query: string, range: TimeRange): Promise<Points>;
}

const queryRange = async (query: string, [from, to]: TimeRange): Promise<Points> => {
  const body = new URLSearchParams({ query, start: String(from / 1000), end: String(to / 1000), step: '1' });
  const response = await fetch(`${PROMETHEUS_URL}/api/v1/query_range`, { method: 'POST', body });
  if (!response.ok) throw new Error(`Prometheus rejected a dashboard query: ${await response.text()}`);
  const { data } = (await response.json()) as { data: { result: { values: [number, string][] }[] } };
  return (data.result[0]?.values ?? []).map(([seconds, value]) => [seconds * 1000, Number(value)]);
};

/** Runs a dashboard's queries and selects its annotations, with each variable at its default value. */
export const evaluateDashboard = async (
  name: string,
  range: TimeRange,
  allAnnotations: readonly DashboardAnnotation[],
  querier: RangeQuerier = { stepMs: 1_000, rateInterval: '4s', query: queryRange },
): Promise<EvaluatedDashboard> => {
  const file = JSON.parse(readFileSync(join(FOLDER, name), 'utf8')) as DashboardFile;
  const fillVariables = (text: string): string =>
    file.templating.list.reduce(
      (rest, variable) => rest.replaceAll(`\${${variable.name}}`, variable.query),
      text.replaceAll('$__rate_interval', querier.rateInterval),
    );
  const panels = file.panels.map(async ({ title, fieldConfig, targets }) => {
    const lines = targets.map(async (target) => ({
      name: target.legendFormat,
      points: await querier.query(fillVariables(target.expr), range),
    }));
    return { title, unit: fieldConfig.defaults.unit, lines: await Promise.all(lines) };
  });
  const requiredTags = file.annotations.list[0].target.tags.map(fillVariables);
  const annotations = allAnnotations.filter(({ tags }) => requiredTags.every((tag) => tags.includes(tag)));
  return { title: file.title, range, stepMs: querier.stepMs, panels: await Promise.all(panels), annotations };
};

const [LEFT, WIDTH, TOP, HEIGHT] = [52, 338, 30, 110];
const COLOURS: Readonly<Record<string, string>> = { stable: '#3274d9', canary: '#f2790c' };
const UNITS: Readonly<Record<string, readonly [number, string]>> = {
  percentunit: [100, '%'],
  s: [1000, ' ms'],
  reqps: [1, '/s'],
};

const renderPanelSvg = (
  { title, unit, lines }: Panel,
  { range: [from, to], stepMs, annotations }: EvaluatedDashboard,
): string => {
  const peak = Math.max(1e-3, ...lines.flatMap(({ points }) => points.map(([, value]) => value)));
  const tick = 2 * 10 ** Math.floor(Math.log10(peak / 2));
  const maxValue = tick * Math.ceil(peak / tick);
  const x = (ms: number): number => LEFT + ((ms - from) / (to - from)) * WIDTH;
  const y = (value: number): number => TOP + HEIGHT * (1 - value / maxValue);
  const [factor, suffix] = UNITS[unit] ?? [1, ''];
  const grid = [0, maxValue / 2, maxValue].map(
    (value) => `<path d="M${LEFT} ${y(value)}h${WIDTH}" stroke="#ddd"/>
      <text x="${LEFT - 5}" y="${y(value) + 4}" text-anchor="end">${Number((value * factor).toPrecision(3))}${suffix}</text>`,
  );
  const times = [0.1, 0.5, 0.9]
    .map((part) => from + part * (to - from))
    .map(
      (ms) =>
        `<text x="${x(ms)}" y="${TOP + HEIGHT + 15}" text-anchor="middle">${new Date(ms).toISOString().slice(11, 19)}</text>`,
    );
  const annotationShapes = annotations.map(({ time, timeEnd }) =>
    timeEnd === undefined
      ? `<path d="M${x(time)} ${TOP}v${HEIGHT}" stroke="#a352cc" stroke-dasharray="3"/>`
      : `<path d="M${x(time)} ${TOP}v${HEIGHT}H${x(timeEnd)}V${TOP}" fill="#a352cc" opacity=".09"/>`,
  );
  const paths = lines.map(({ name, points }, lineIndex) => {
    const path = points.map(
      ([ms, value], index) => `${ms - (points[index - 1]?.[0] ?? 0) > 1.5 * stepMs ? 'M' : 'L'}${x(ms)} ${y(value)}`,
    );
    return `<path d="${path.join('')}" fill="none" stroke="${COLOURS[name]}" stroke-width="1.6"/>
      <text x="${305 + lineIndex * 45}" y="17" fill="${COLOURS[name]}">${name}</text>`;
  });
  return `<svg width="400" height="164" font-size="11" style="border:1px solid #ddd;margin:3px">
    <text x="8" y="17" font-size="13" font-weight="bold">${escapeForHtml(title)}</text>${[...grid, ...times, ...annotationShapes, ...paths].join('')}</svg>`;
};

export const renderDashboardHtml = (dashboard: EvaluatedDashboard): string =>
  `<meta charset="utf-8"><body style="font:14px sans-serif;margin:10px"><p style="margin:3px"><b>${escapeForHtml(dashboard.title)}</b>
  · the file's queries and annotations, drawn without Grafana</p>${dashboard.panels.map((panel) => renderPanelSvg(panel, dashboard)).join('')}`;
