// Writes a dashboard of Grafana for each preset, from the selectors that releases are judged by: `npm run docs`. A test holds them current.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bindPlaceholders } from '../src/model/placeholders.ts';
import { buildGrafanaTags } from '../src/notifiers/grafana.ts';
import type { Preset, PresetVariant } from '../src/ports/preset.ts';
import { PRESETS } from '../src/providers/presets/index.ts';
import type { VersionRole } from '../src/util/units.ts';

const variable = (name: string): string => `\${${name}}`;
const DATASOURCE = { type: 'prometheus', uid: variable('datasource') };
const ARMS = ['stable', 'canary'] as const;
const COLOURS = { stable: 'blue', canary: 'orange' } as const;

const rate = (selector: string, arm: VersionRole): string => {
  const suffix = arm === 'canary' ? variable('suffix') : '';
  const deployment = variable('deployment') + suffix;
  const bound = bindPlaceholders(selector, {
    namespace: variable('namespace'),
    deployment,
    service: variable('service') + suffix,
    route: '.+',
    arm,
    // The hash of a ReplicaSet has no vowel, so stable's pattern fits no pod of the canary.
    pods: `${deployment}-[b-df-hj-np-tv-xz0-9]+-[a-z0-9]{5}`,
    window: '',
  });
  return `rate(${bound}[$__rate_interval])`;
};

type Query = (variant: PresetVariant, arm: VersionRole) => string | null;

const selected = (variant: PresetVariant, arm: VersionRole) =>
  arm === 'canary' ? (variant.canary ?? variant) : variant;

const requests: Query = (variant, arm) => `sum(${rate(selected(variant, arm).requests, arm)})`;

const share: Query = (variant, arm) => {
  const both = ARMS.map((one) => `(${requests(variant, one)} or vector(0))`).join(' + ');
  return `${requests(variant, arm)} / (${both} > 0)`;
};

/** Failures have no series before the first one. Without requests there is no line, rather than one at 0. */
const errors: Query = (variant, arm) =>
  `(sum(${rate(selected(variant, arm).failures, arm)}) or vector(0)) / (${requests(variant, arm)} > 0)`;

const latency: Query = (variant, arm) => {
  const { histogram } = selected(variant, arm);
  const seconds = variant.unit === 'ms' ? ' / 1000' : '';
  return histogram === null ? null : `histogram_quantile(0.95, sum by (le) (${rate(histogram, arm)}))${seconds} >= 0`;
};

const PANELS: readonly (readonly [title: string, unit: string, query: Query])[] = [
  ['Share of requests', 'percentunit', share],
  ['Requests', 'reqps', requests],
  ['Failed requests', 'percentunit', errors],
  ['Latency, 95th percentile', 's', latency],
];

const panelsOf = ({ variants }: Preset): readonly object[] =>
  PANELS.map(([title, unit, query], index) => ({
    id: index + 1,
    type: 'timeseries',
    title,
    datasource: DATASOURCE,
    gridPos: { x: (index % 2) * 12, y: Math.floor(index / 2) * 9, w: 12, h: 9 },
    fieldConfig: {
      defaults: { unit, min: 0 },
      overrides: ARMS.map((arm) => ({
        matcher: { id: 'byName', options: arm },
        properties: [{ id: 'color', value: { mode: 'fixed', fixedColor: COLOURS[arm] } }],
      })),
    },
    // The first spelling that the store has, as in a release.
    targets: ARMS.map((arm) => ({
      refId: arm,
      legendFormat: arm,
      expr: [...new Set(variants.flatMap((variant) => query(variant, arm) ?? []))].join('\nor '),
    })),
  }));

const TEXTS = [
  ['namespace', 'Namespace', 'shop'],
  ['deployment', 'Deployment', 'checkout'],
  ['service', 'Service', 'checkout'],
  ['suffix', 'Canary name suffix', '-canary'],
] as const;

const ANNOTATIONS = {
  name: 'Rollouts',
  datasource: { type: 'grafana', uid: '-- Grafana --' },
  enable: true,
  iconColor: 'purple',
  target: {
    type: 'tags',
    tags: buildGrafanaTags({ namespace: variable('namespace'), deployment: variable('deployment') }),
    matchAny: false,
    limit: 500,
  },
};

const dashboardOf = (preset: Preset): object => {
  const panels = panelsOf(preset);
  const texts = TEXTS.filter(([name]) => JSON.stringify([panels, ANNOTATIONS]).includes(variable(name))).map(
    ([name, label, value]) => ({ type: 'textbox', name, label, query: value, current: { text: value, value } }),
  );
  return {
    uid: `canary-rollout-${preset.name}`,
    title: `Canary Rollout: ${preset.name}`,
    description: preset.advice,
    tags: ['canary-rollout'],
    schemaVersion: 39,
    graphTooltip: 1,
    time: { from: 'now-1h', to: 'now' },
    refresh: '30s',
    templating: {
      list: [{ type: 'datasource', name: 'datasource', label: 'Data source', query: 'prometheus' }, ...texts],
    },
    annotations: { list: [ANNOTATIONS] },
    panels,
  };
};

/** Path from the root, and content. */
export const DASHBOARDS: readonly (readonly [path: string, text: string])[] = PRESETS.map((preset) => [
  `examples/dashboards/${preset.name}.json`,
  `${JSON.stringify(dashboardOf(preset), null, 2)}\n`,
]);

if (import.meta.main) {
  mkdirSync(join(import.meta.dirname, '../examples/dashboards'), { recursive: true });
  for (const [path, text] of DASHBOARDS) writeFileSync(join(import.meta.dirname, '..', path), text);
}
