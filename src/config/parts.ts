// Reads each input by itself. Rules between inputs are in release-spec.ts and control-spec.ts.
import type { ProviderSpec } from '../rollout/model/providers-spec.ts';
import type { AskedMetric, ImageChange, RouteChoice, Spec, Step } from '../rollout/model/spec.ts';
import { readClusterOptions } from './cluster-options.ts';
import { readAnalysis } from './metrics/analysis.ts';
import { withPodsApart } from './metrics/pods-preset.ts';
import { readChecks } from './release/checks.ts';
import { readCohorts, readMirror } from './release/cohort.ts';
import { readEngine } from './release/followed.ts';
import { readImages } from './release/images.ts';
import { readOthers, readRolloutPolicy } from './release/policy.ts';
import { type Catalogue, readRoute } from './release/routes.ts';
import { readSteps } from './release/steps.ts';
import { readWatchdog } from './release/watchdog.ts';
import { MINUTE, SECOND } from './text/durations.ts';
import { choiceOf, durationOf, flagOf, nameOf, type Reading, soundOf } from './text/fields.ts';
import { under } from './text/tree.ts';
import { readMetricsAndVendor } from './vendors/metrics.ts';

/** What can be read without knowing what is asked for: nothing is missed here. null: not given, or reported. */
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
  return {
    images: image === null ? null : readImages(image, under('invalid-image', reading)),
    service: nameOf(reading, 'service', 'label'),
    route,
    splitBy,
    steps: readSteps(under('invalid-steps', reading), splitBy),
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
    // Read when it is known which Deployment is meant.
    manifest: null,
    canaryDeployment: nameOf(reading, 'canary-deployment', 'subdomain'),
    surroundings: readClusterOptions(reading),
    ...readChecks(under('invalid-check', reading)),
    ...cohort,
    ...(mirror === null ? {} : { mirror }),
  };
};

/** `auto` is what happens without it. */
const routeOf = (reading: Reading, catalogue: Catalogue): RouteChoice | null => {
  const tree = soundOf(reading, 'route');
  const isFound = tree?.kind === 'scalar' && tree.text.trim().toLowerCase() === 'auto';
  return tree === null || isFound ? null : readRoute(tree, catalogue, under('invalid-route', reading).report);
};
