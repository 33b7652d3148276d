// Reads each input by itself. Rules between inputs are in release-spec.ts and control-spec.ts.

import type { ProviderSpec } from '../rollout/model/providers-spec.ts';
import {
  type AskedMetric,
  type ClusterOptionsSpec,
  COPIED_KINDS,
  type CopiedKind,
  type ImageChange,
  type RouteChoice,
  type Spec,
  type Step,
} from '../rollout/model/spec.ts';
import { readAnalysis } from './metrics/analysis.ts';
import { readMetrics } from './metrics/metrics.ts';
import { withPodsApart } from './metrics/pods-preset.ts';
import { readApplication } from './release/application.ts';
import { readCanarySize } from './release/canary-size.ts';
import { readChecks } from './release/checks.ts';
import { readCohorts, readMirror } from './release/cohort.ts';
import { readEngine } from './release/followed.ts';
import { readImages } from './release/images.ts';
import { readLoad } from './release/load.ts';
import { readOthers, readRolloutPolicy } from './release/policy.ts';
import { type Catalogue, readRoute } from './release/routes.ts';
import { readSelectorFallback, readSteps } from './release/steps.ts';
import { readWatchdog } from './release/watchdog.ts';
import { MINUTE, SECOND } from './text/durations.ts';
import { choiceOf, durationOf, flagOf, nameOf, type Reading, soundOf } from './text/fields.ts';
import { type Part, piecesOf, under } from './text/tree.ts';
import { quote, suggestion } from './text/words.ts';
import { queryWarnings, withCost, withNeeds } from './vendors/queries.ts';
import { readVendor } from './vendors/vendor.ts';

// `drift`, `NetworkPolicy/deny-all`: a word, or a kind and the name of an object.
const ALLOWED = /^[A-Za-z][A-Za-z0-9-]*(?:\/[a-z0-9](?:[-a-z0-9.:]*[a-z0-9])?)?$/;

/** Reads the cluster options. */
const readClusterOptions = (reading: Reading): ClusterOptionsSpec => ({
  allow: listOf(reading, 'allow', (part) => {
    // Accepts the form used in error messages: `NetworkPolicy "deny-all"`.
    const text = part.text.replace(/^([A-Za-z]+)\s+"?([^"\s]+)"?$/, '$1/$2');
    if (ALLOWED.test(text)) return text;
    reading.report(
      part.place,
      `Invalid \`allow\` entry ${quote(part.text)}. Use the value shown in the pre-flight error, such as \`NetworkPolicy/deny-all\` or \`drift\``,
    );
    return null;
  }),
  copy: listOf(reading, 'copy', (part) => copiedKind(reading, part)),
  promoteAt: choiceOf(reading, 'promote-at', ['100', 'last-step'], '100') === '100' ? 'all-traffic' : 'last-step',
});

/** `kubectl api-resources` */
const SHORT: Readonly<Record<string, string>> = {
  netpol: 'networkpolicy',
  pdb: 'poddisruptionbudget',
  smon: 'servicemonitor',
  pmon: 'podmonitor',
  dr: 'destinationrule',
};

const copiedKind = (reading: Reading, { text, place }: Part): CopiedKind | null => {
  const lower = text.toLowerCase();
  const word = SHORT[lower] ?? lower.replace(/ies$/, 'y').replace(/([a-z])s$/, '$1');
  const kind = COPIED_KINDS.find((known) => known.toLowerCase() === word || known.toLowerCase() === lower);
  if (kind === undefined)
    reading.report(place, `Objects of kind ${quote(text)} cannot be copied${suggestion(text, COPIED_KINDS)}`);
  return kind ?? null;
};

/** Each once, in the order written. */
const listOf = <Value>(reading: Reading, name: string, read: (part: Part) => Value | null): readonly Value[] => {
  const tree = soundOf(reading, name);
  const parts = tree === null ? [] : piecesOf(tree);
  return [...new Set(parts.flatMap((part) => read(part) ?? []))];
};

/** Read `store` first, because it sets the query language. Metrics cannot be parsed for an unknown provider. */
const readMetricsAndVendor = (
  reading: Reading,
  { presets, stores = [] }: Catalogue,
): { readonly metrics: readonly AskedMetric[] | null; readonly store: ProviderSpec | null } => {
  const store = readVendor(reading, stores);
  if (store === null && reading.given('store') !== null) return { metrics: null, store };
  const tree = soundOf(reading, 'metrics');
  const metrics = tree === null ? [] : readMetrics(tree, presets, reading, store);
  if (store === null) return { metrics, store };
  if (metrics?.every((metric) => metric.store === undefined))
    reading.warn(
      'store-unused',
      '`store` is unused, because no metric has `requests` and `failures`, or `query`, in its query language',
    );
  for (const warning of queryWarnings(metrics ?? [], store.kind)) reading.warn(...warning);
  return { metrics: metrics && withCost(metrics, store), store: store.spec && withNeeds(store.spec, metrics ?? []) };
};

/** Reads the inputs that do not depend on the command, without requiring any. null: not set, or already reported. */
export type Parts = Omit<Spec, 'command' | 'images' | 'deployment' | 'namespace' | 'steps' | 'metrics' | 'sources'> & {
  readonly images: readonly ImageChange[] | null;
  readonly splitBy: 'router' | 'replicas';
  readonly steps: readonly Step[] | null;
  readonly metrics: readonly AskedMetric[] | null;
  readonly store: ProviderSpec | null;
};

export const readParts = (reading: Reading, catalogue: Catalogue): Parts => {
  const image = soundOf(reading, 'image');
  const route = routeOf(reading, catalogue);
  const cohort = readCohorts(under('invalid-traffic-match', reading));
  const mirror = readMirror(under('invalid-mirror', reading));
  const splitBy = route?.kind === 'replicas' ? 'replicas' : 'router';
  const steps = readSteps(under('invalid-steps', reading), route?.kind === 'selector' ? route.kind : splitBy);
  const images = image === null ? null : readImages(image, under('invalid-image', reading));
  return {
    images,
    ...readApplication(reading, images),
    service: nameOf(reading, 'service', 'label'),
    route,
    splitBy,
    steps,
    ...readSelectorFallback(reading, route, steps),
    ...readCanarySize(reading, splitBy),
    ...withPodsApart({
      ...readMetricsAndVendor(under('invalid-metric', reading), catalogue),
      judgement: readAnalysis(under('invalid-analysis', reading)),
    }),
    timeoutMs: durationOf(reading, 'timeout', 300 * MINUTE, SECOND),
    readyTimeoutMs: durationOf(reading, 'ready-timeout', 5 * MINUTE, SECOND),
    drainMs: durationOf(reading, 'drain', 30 * SECOND, 0),
    noDataTimeoutMs: durationOf(reading, 'no-data-timeout', 5 * MINUTE, SECOND),
    podLogs: choiceOf(reading, 'pod-logs', ['summary', 'comment', 'off'], 'auto'),
    failOnRollback: flagOf(reading, 'fail-on-rollback'),
    ...readOthers(reading),
    ...readEngine(reading),
    conduct: readRolloutPolicy(reading),
    watchdog: readWatchdog(under('invalid-watchdog', reading)),
    // Read once the target Deployment is known.
    manifest: null,
    canaryDeployment: nameOf(reading, 'canary-deployment', 'subdomain'),
    surroundings: readClusterOptions(reading),
    ...readChecks(under('invalid-check', reading)),
    ...readLoad(under('invalid-load', reading)),
    ...cohort,
    ...(mirror === null ? {} : { mirror }),
    ...(choiceOf(reading, 'sticky', ['true', 'false'], 'false') === 'true' && { sticky: true }),
  };
};

/** `auto` is what happens without it. */
const routeOf = (reading: Reading, catalogue: Catalogue): RouteChoice | null => {
  const tree = soundOf(reading, 'route');
  const isFound = tree?.kind === 'scalar' && tree.text.trim().toLowerCase() === 'auto';
  return tree === null || isFound ? null : readRoute(tree, catalogue, under('invalid-route', reading).report);
};
