import { listed } from '../../config/text/words.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { check } from '../print/check.ts';
import { keysOf } from '../print/settle.ts';
import { type Field, textAt } from '../read/field.ts';
import type { World } from '../release.ts';
import { becomes, byHand, carried, changed, expression, type Keys, type Row, remark } from '../row.ts';
import { forArms, type Names } from './arms.ts';
import { dependsOnRange, givesOneSeries, isTotal } from './shape.ts';
import { asCounted, type Limits } from './share.ts';

/** The rows of a metric, or why it is left out. */
export type Translated = Result<readonly Row[], string>;

/** One number against limits, as both engines judge. */
export interface Limited {
  readonly name: string;
  /** Where its query stands. */
  readonly field: Field;
  /** With the engine's variables put in. */
  readonly query: string;
  readonly limits: Limits;
  /** How often it is asked and may fail, where it stays a number against limits. */
  readonly pace: Keys;
  readonly isDry: boolean;
  /** The fixed range that `{{window}}` stands for in the query. */
  readonly range?: string;
  /** Which series have to be within the limits; without it the controller reads one. */
  readonly series?: 'all' | 'any';
  /** The controller applied the limits only when the canary had more than its first share. */
  readonly isLate?: boolean;
}

export interface AnalysisInput {
  readonly world: World;
  readonly names: Names;
}

export const ON_EVIDENCE =
  'The canary is compared with stable on evidence, so it can be rolled back below your limit, which stays as `ceiling`.';

export const dryKeys = ({ isDry }: Pick<Limited, 'isDry'>): Keys => (isDry ? { 'dry-run': true } : {});

/** Each metric is checked by itself, so that one that is refused takes no other with it. */
export const accepted = (rows: readonly Row[], { world, names }: AnalysisInput): Translated => {
  const { config, inputs } = keysOf(rows);
  const around = { deployment: names.deployment, prometheus: 'https://example.com' };
  const [issue] = check({ ...around, ...config }, inputs, world.catalogue).issues;
  return issue === undefined ? ok(rows) : problem(issue.message);
};

export const WIDER =
  "It measured stable, or both versions together. Here the limit applies to the canary alone: check that it fits the canary's share of the traffic.";

/** `> 0` asks only that there is traffic, which holds at any share. */
const ANY_AT_ALL = 1e-9;

const FLOOR =
  'its lower limit is on a total, which the canary cannot reach with its first share of the traffic; write a ratio, or add the `query` with a `min` that fits the first weight';

/** A `query` must give one number, so of several series the one that decides is taken: one metric for each end. */
const reduced = (query: string, { limits, series }: Limited): readonly Keys[] => {
  const { min, max } = limits;
  const [highest, lowest] = series === 'any' ? ['min', 'max'] : ['max', 'min'];
  return [
    ...(min === undefined ? [] : [{ query: `${lowest}(${query})`, min }]),
    ...(max === undefined ? [] : [{ query: `${highest}(${query})`, max }]),
  ];
};

const queryRows = (written: string, limited: Limited): readonly Row[] => {
  const { name, field, limits, pace, range, series } = limited;
  const query = range !== undefined && dependsOnRange(written) ? written.replaceAll('{{window}}', range) : written;
  const isSingle = givesOneSeries(query) || Object.keys(limits).length === 0;
  const metrics = (isSingle ? [{ query, ...limits }] : reduced(query, limited)).map((keys) => ({
    name,
    language: 'promql',
    ...keys,
    ...pace,
    ...dryKeys(limited),
  }));
  const several =
    'The query may give several series, of which the controller read only one. Here every series has to be within the limit: narrow the selector if only one is meant.';
  return [
    isSingle || series !== undefined ? carried(field, '`query`', { metrics }) : changed(field, several, { metrics }),
  ];
};

export const prometheusMetric = (limited: Limited, analysisInput: AnalysisInput): Translated => {
  const { name, field, limits, series, isLate } = limited;
  const found = forArms(limited.query, analysisInput.names);
  if (!found.ok) return found;
  const { query, replaced, wasWider } = found.value;
  if ((wasWider || isLate === true) && (limits.min ?? 0) > ANY_AT_ALL && isTotal(query)) return problem(FLOOR);
  if (series === 'any' && Object.keys(limits).length > 1 && !givesOneSeries(query))
    return problem('it passes if any one series is within a range; write a query that gives one number');
  const counted = asCounted(query, limits);
  const metrics = [{ name, language: 'promql', ...counted, ...dryKeys(limited) }];
  const relabelled = `It selects each version by its pods or workload, no longer by ${listed(replaced)}. The plan tells whether your series have that label.`;
  const rows = [
    ...(counted === null
      ? queryRows(query, limited)
      : [changed(field, `Now \`requests\` and \`failures\`. ${ON_EVIDENCE}`, { metrics })]),
    ...(replaced.length > 0 ? [changed(field, relabelled)] : []),
    ...(wasWider ? [changed(field, WIDER)] : []),
  ];
  return accepted(rows, analysisInput);
};

export const leftOut = (field: Field, name: string, why: string): Row =>
  byHand(field, `The metric \`${name}\` is left out: ${why}.`);

const IN_CLUSTER = /^(https?):\/\/([a-z0-9-]+)\.([a-z0-9-]+)(\.svc(?:\.[a-z0-9.-]*)?)?(?::(\d+))?(\/[\w./:-]*)?$/;
/** `prometheus.monitoring` is a Service, `example.com` is not. */
const TOP_LEVEL = /^(?:com|net|org|io|local|internal|cloud|[a-z]{2})$/;

/** An address within the cluster as the runner reaches it; null: it is none, lacks its namespace, or has a login or parameters. */
export const reachable = (address: string): string | null => {
  const [, scheme, name, namespace = '', svc, port, path = ''] = IN_CLUSTER.exec(address) ?? [];
  if (name === undefined || (svc === undefined && TOP_LEVEL.test(namespace)))
    return /^https?:\/\/(?!127\.)[\w-]+(?:\.[\w-]+)+(?::\d+)?(?:\/[\w./:-]*)?$/.test(address) ? address : null;
  const service = scheme === 'https' ? `https:${name}:${port ?? 443}` : `${name}:${port ?? 80}`;
  return `service://${namespace}/${service}${path.replace(/\/$/, '')}`;
};

export const addressRow = (field: Field, address: string = textAt(field)): Row => {
  const prometheus = reachable(address);
  if (prometheus !== null) return becomes(field, { prometheus });
  const why = /[@?]/.test(address)
    ? 'The address may hold credentials'
    : 'What was read does not tell how a runner reaches Prometheus';
  const text = `${why}: make the secret \`PROMETHEUS_URL\`, with \`https://…\` or \`service://NAMESPACE/NAME:PORT\`.`;
  return { ...byHand(field, text), inputs: { prometheus: expression('secrets.PROMETHEUS_URL') } };
};

export const headersRow = (field: Field): Row => ({
  ...byHand(
    field,
    'Make the secret `PROMETHEUS_HEADERS`, one `Name: value` a line. `Authorization` needs an `https://` address that the runner reaches: the API server does not pass it on.',
  ),
  inputs: { 'prometheus-headers': expression('secrets.PROMETHEUS_HEADERS') },
});

export const UNVERIFIED =
  'The certificate of an `https://` address is always checked: give its authority as `prometheus-ca`.';

/** A release that was judged must not come over as one that is not. `address`: of the Prometheus to use where no row has one. */
export const withFallbackPreset = (field: Field, rows: readonly Row[], address = ''): readonly Row[] => {
  const { config, inputs } = keysOf(rows);
  if ('metrics' in config || 'checks' in config) return rows;
  const text = 'None of its metrics came over. `preset: auto` stands in: failures and latency by their usual names.';
  const hasAddress = 'prometheus' in config || 'prometheus' in inputs;
  const added = [
    byHand(field, text, { metrics: [{ preset: 'auto' }] }),
    ...(hasAddress ? [] : [addressRow(field, address)]),
  ];
  return [...rows, ...added.map(remark)];
};
