// Parses each input on its own. Checks that involve several inputs are in release-spec.ts and control-spec.ts.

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

// Matches an entry of `allow`, which is either a word such as `drift`, or a kind and object name such as
// `NetworkPolicy/deny-all`.
const ALLOW_ENTRY = /^[A-Za-z][A-Za-z0-9-]*(?:\/[a-z0-9](?:[-a-z0-9.:]*[a-z0-9])?)?$/;

/** Reads the `allow`, `copy` and `promote-at` inputs. */
const readClusterOptions = (reader: Reading): ClusterOptionsSpec => ({
  allow: readListInput(reader, 'allow', (part) => {
    // An `allow` entry may also be pasted in the form that error messages use: `NetworkPolicy "deny-all"`.
    const text = part.text.replace(/^([A-Za-z]+)\s+"?([^"\s]+)"?$/, '$1/$2');
    if (ALLOW_ENTRY.test(text)) return text;
    reader.report(
      part.place,
      `Invalid \`allow\` entry ${quote(part.text)}. Use the value shown in the pre-flight error, such as \`NetworkPolicy/deny-all\` or \`drift\``,
    );
    return null;
  }),
  copy: readListInput(reader, 'copy', (part) => parseCopiedKind(reader, part)),
  promoteAt: choiceOf(reader, 'promote-at', ['100', 'last-step'], '100') === '100' ? 'all-traffic' : 'last-step',
});

/** The short names of policy kinds, as listed by `kubectl api-resources`. */
const KIND_SHORT_NAMES: Readonly<Record<string, string>> = {
  netpol: 'networkpolicy',
  pdb: 'poddisruptionbudget',
  smon: 'servicemonitor',
  pmon: 'podmonitor',
  dr: 'destinationrule',
};

const parseCopiedKind = (reader: Reading, { text, place }: Part): CopiedKind | null => {
  const lowerCaseText = text.toLowerCase();
  const singularName = KIND_SHORT_NAMES[lowerCaseText] ?? lowerCaseText.replace(/ies$/, 'y').replace(/([a-z])s$/, '$1');
  const kind = COPIED_KINDS.find(
    (candidate) => candidate.toLowerCase() === singularName || candidate.toLowerCase() === lowerCaseText,
  );
  if (kind === undefined)
    reader.report(place, `Objects of kind ${quote(text)} cannot be copied${suggestion(text, COPIED_KINDS)}`);
  return kind ?? null;
};

/** Parses each item of a list input, in order. Duplicates and invalid items are dropped. */
const readListInput = <Value>(
  reader: Reading,
  name: string,
  parseItem: (part: Part) => Value | null,
): readonly Value[] => {
  const tree = soundOf(reader, name);
  const parts = tree === null ? [] : piecesOf(tree);
  return [...new Set(parts.flatMap((part) => parseItem(part) ?? []))];
};

/**
 * Reads `store` before `metrics`, because the provider determines the query language. Metrics are not parsed if the
 * provider is unknown.
 */
const readMetricsAndProvider = (
  reader: Reading,
  { presets, stores = [] }: Catalogue,
): { readonly metrics: readonly AskedMetric[] | null; readonly store: ProviderSpec | null } => {
  const provider = readVendor(reader, stores);
  if (provider === null && reader.given('store') !== null) return { metrics: null, store: provider };
  const tree = soundOf(reader, 'metrics');
  const metrics = tree === null ? [] : readMetrics(tree, presets, reader, provider);
  if (provider === null) return { metrics, store: provider };
  if (metrics?.every((metric) => metric.store === undefined))
    reader.warn(
      'store-unused',
      '`store` is unused, because no metric has `requests` and `failures`, or `query`, in its query language',
    );
  for (const warning of queryWarnings(metrics ?? [], provider.kind)) reader.warn(...warning);
  return {
    metrics: metrics && withCost(metrics, provider),
    store: provider.spec && withNeeds(provider.spec, metrics ?? []),
  };
};

/**
 * The parsed inputs before any command's requirements are checked. A field is null if its input is unset, or is invalid
 * and was reported.
 */
export type Parts = Omit<Spec, 'command' | 'images' | 'deployment' | 'namespace' | 'steps' | 'metrics' | 'sources'> & {
  readonly images: readonly ImageChange[] | null;
  readonly splitBy: 'router' | 'replicas';
  readonly steps: readonly Step[] | null;
  readonly metrics: readonly AskedMetric[] | null;
  readonly store: ProviderSpec | null;
};

export const readParts = (reader: Reading, catalog: Catalogue): Parts => {
  const image = soundOf(reader, 'image');
  const route = readRouteInput(reader, catalog);
  const cohort = readCohorts(under('invalid-traffic-match', reader));
  const mirror = readMirror(under('invalid-mirror', reader));
  const splitBy = route?.kind === 'replicas' ? 'replicas' : 'router';
  const steps = readSteps(under('invalid-steps', reader), route?.kind === 'selector' ? route.kind : splitBy);
  const images = image === null ? null : readImages(image, under('invalid-image', reader));
  return {
    images,
    ...readApplication(reader, images),
    service: nameOf(reader, 'service', 'label'),
    route,
    splitBy,
    steps,
    ...readSelectorFallback(reader, route, steps),
    ...readCanarySize(reader, splitBy),
    ...withPodsApart({
      ...readMetricsAndProvider(under('invalid-metric', reader), catalog),
      judgement: readAnalysis(under('invalid-analysis', reader)),
    }),
    timeoutMs: durationOf(reader, 'timeout', 300 * MINUTE, SECOND),
    readyTimeoutMs: durationOf(reader, 'ready-timeout', 5 * MINUTE, SECOND),
    drainMs: durationOf(reader, 'drain', 30 * SECOND, 0),
    noDataTimeoutMs: durationOf(reader, 'no-data-timeout', 5 * MINUTE, SECOND),
    podLogs: choiceOf(reader, 'pod-logs', ['summary', 'comment', 'off'], 'auto'),
    failOnRollback: flagOf(reader, 'fail-on-rollback'),
    ...readOthers(reader),
    ...readEngine(reader),
    conduct: readRolloutPolicy(reader),
    watchdog: readWatchdog(under('invalid-watchdog', reader)),
    // The manifest is read later, once the target Deployment is known.
    manifest: null,
    canaryDeployment: nameOf(reader, 'canary-deployment', 'subdomain'),
    surroundings: readClusterOptions(reader),
    ...readChecks(under('invalid-check', reader)),
    ...readLoad(under('invalid-load', reader)),
    ...cohort,
    ...(mirror === null ? {} : { mirror }),
    ...(choiceOf(reader, 'sticky', ['true', 'false'], 'false') === 'true' && { sticky: true }),
  };
};

/** Returns null if `route` is unset or `auto`, which both mean that the route is discovered. */
const readRouteInput = (reader: Reading, catalog: Catalogue): RouteChoice | null => {
  const tree = soundOf(reader, 'route');
  const isAuto = tree?.kind === 'scalar' && tree.text.trim().toLowerCase() === 'auto';
  return tree === null || isAuto ? null : readRoute(tree, catalog, under('invalid-route', reader).report);
};
