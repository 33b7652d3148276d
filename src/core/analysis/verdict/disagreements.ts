// Asks, after the last step, whether everything else that the run has seen agrees with the metrics' pass. No list of
// exporters' blind spots is complete. One disagreement is a warning, and two that support each other fail the canary.

import type { Concern } from '../../../base/model/concern.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { areCountsComplete } from '../../../base/model/metric.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import { canAnswer, isDetectingHangs } from '../../../base/model/planned-metric.ts';
import { isMetricInUse } from '../../../base/model/query-value.ts';
import { toReportedCounts } from '../../../base/model/reported-counts.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { getWorkNoun, isWorker } from '../../../base/model/worker.ts';
import { formatCount, formatPodCount, quoteRouteLabel } from '../../../base/util/format.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { sumScrapedCounts } from '../counting/counting.ts';
import { countUnscrapedCanaryPods, getLastingScrapeFailureMs } from '../counting/failed-scrapes.ts';
import { isOutcounted } from './other-sources.ts';
import { findControlRoutedShare, MIN_EXPECTED_REQUESTS, seemsTotalLower } from './unanswered.ts';
import { findVanishedRoute } from './vanished-route.ts';
import {
  describeCountsOfProbes,
  findFewerResponses,
  findLowShare,
  formatWorkShare,
  mayBeOnlyProbes,
} from './work-share.ts';

/** Returns the metric whose counts are compared with the weight, if they are complete. */
const findWorkMetric = (
  rollout: Rollout,
  isSuitable = (spec: PlannedMetric) => canAnswer(spec, 'share'),
): MetricState | undefined =>
  rollout.analysis.metrics.find(
    (metric) =>
      areCountsComplete(metric) &&
      rollout.plan.metrics.some(
        (spec) =>
          spec.name === metric.name &&
          spec.kind !== 'measured' &&
          !spec.dryRun &&
          isSuitable(spec) &&
          !isOutcounted(rollout, spec, metric),
      ),
  );

/** Returns the canary's counts in the error metric that has the most failures. */
const findCountedFailures = (rollout: Rollout) =>
  rollout.analysis.metrics
    .filter(({ name }) => isMetricInUse(rollout, name))
    .filter(({ name }) => rollout.plan.metrics.some((spec) => spec.name === name && spec.kind === 'counted'))
    .map(({ total }) => toReportedCounts(total.canary))
    .sort((a, b) => b.failures - a.failures || b.requests - a.requests)[0];

/** Fewer new errors than this may come from pods that start, or from one lost connection. */
const MIN_NEW_LOG_ERRORS = 20;
/** One failure may be logged this often, by several layers. */
const MAX_LOG_ERRORS_PER_FAILURE = 3;

/** Describes new log errors that no counted failure explains, and that are not stable's errors in other words. */
const describeUncountedErrors = (rollout: Rollout): string | null => {
  const errors = rollout.analysis.newLogErrors?.counts;
  const counted = findCountedFailures(rollout);
  if (errors == null) return null;
  const explained = MAX_LOG_ERRORS_PER_FAILURE * Math.max(counted?.failures ?? 0, errors.stable);
  if (errors.canary < MIN_NEW_LOG_ERRORS + explained) return null;
  const metrics =
    counted === undefined
      ? 'passed'
      : `counted ${formatCount(counted.failures)} failures in ${formatCount(counted.requests)} ${getWorkNoun(rollout.plan)}`;
  return `The canary logged at least ${formatCount(errors.canary)} errors that stable does not log, while its metrics ${metrics}`;
};

/** The errors must explain a tenth of what is missing. Hundreds always do, because only the end of a log is read. */
const ERRORS_FOR_MISSING_WORK = { share: 0.1, alwaysEnough: 200 } as const;

/** Returns why the canary fails if it logs uncounted errors and its metrics also lack responses. Otherwise null. */
export const findUncountedFailures = (rollout: Rollout): string | null => {
  const errors = rollout.plan.analysis.mode === 'dry-run' ? null : describeUncountedErrors(rollout);
  const metric = findWorkMetric(rollout, isDetectingHangs);
  if (errors === null || metric === undefined) return null;
  const conclusion = 'so the metrics do not count these failures';
  const vanished = findVanishedRoute(rollout, metric);
  if (vanished !== null)
    return `${errors}. Its responses on ${quoteRouteLabel(vanished.route)} are missing too, ${conclusion}`;
  const share = findFewerResponses(rollout, metric.traffic?.countsByStep ?? []);
  // Requests that bypass the route, or keep their connection to stable, are still in the total.
  if (share === null || !seemsTotalLower(rollout, metric)) return null;
  const { share: explainedShare, alwaysEnough } = ERRORS_FOR_MISSING_WORK;
  const minErrors = Math.min(alwaysEnough, explainedShare * (share.exposure - share.events));
  return (rollout.analysis.newLogErrors?.counts?.canary ?? 0) >= minErrors
    ? `${errors}. It also gave about ${formatCount(share.exposure - share.events)} fewer responses than its share, ${conclusion}`
    : null;
};

/** The headline warns of a canary that did less than this part of its share. */
const MIN_PART_OF_SHARE = 0.5;

const describeLowShare = (rollout: Rollout, metric: MetricState): string | null => {
  const probes = describeCountsOfProbes(rollout, metric);
  if (probes !== null) return `The canary ${probes}. Check that users reach the new version`;
  const steps = metric.traffic?.countsByStep ?? [];
  // A control shows how much the old version gets in the canary's place. That is no excuse if both got only probes.
  const routedShare = steps.every(mayBeOnlyProbes) ? 1 : (findControlRoutedShare(rollout) ?? 1);
  const share = findLowShare(rollout, steps, MIN_PART_OF_SHARE * routedShare);
  if (share === null) return null;
  const advice = isWorker(rollout.plan)
    ? 'Check that the new version keeps up with the queue'
    : 'The others stayed on stable, or failed without being counted. Check the error rate where the clients measure it';
  return `The canary ${formatWorkShare(rollout, share)}. ${advice}`;
};

/** Counts a worker's pods that have recently finished no job, while stable's pods finished many. */
const countIdleWorkerPods = ({ plan, observation }: Rollout, { recentScrapes }: MetricState): number => {
  const { canary = [], stable = [] } = recentScrapes?.readings ?? {};
  const stablePodMs = sumBy(stable, ({ from, to }) => to - from);
  if (!isWorker(plan) || stablePodMs === 0) return 0;
  const jobsPerPodMs = sumScrapedCounts(stable).requests / stablePodMs;
  let idlePods = 0;
  for (const [pod, scrapes] of Map.groupBy(canary, ({ pod }) => pod)) {
    const scrapedMs = sumBy(scrapes, ({ from, to }) => to - from);
    const isRunning = Object.hasOwn(observation?.canary?.restartFingerprints ?? {}, pod ?? '');
    const wasExpectedToWork = scrapes.length > 2 && jobsPerPodMs * scrapedMs >= MIN_EXPECTED_REQUESTS;
    if (isRunning && wasExpectedToWork && sumScrapedCounts(scrapes).requests === 0) idlePods += 1;
  }
  return idlePods;
};

const describeSilentPods = (rollout: Rollout, metric: MetricState): string | null => {
  const { plan, observation } = rollout;
  const isDelayed = plan.metrics.some(({ name, provider }) => name === metric.name && provider !== undefined);
  if (isDelayed) return null;
  const pods = `of the canary's ${formatPodCount(observation?.canary?.replicas ?? 0)}`;
  const unscrapedPods = countUnscrapedCanaryPods(rollout, metric, getLastingScrapeFailureMs(rollout));
  if (unscrapedPods > 0)
    return `The scrapes of ${unscrapedPods} ${pods} failed, so the analysis covers only the others. Check whether the new version's pods hang`;
  const idlePods = countIdleWorkerPods(rollout, metric);
  return idlePods > 0
    ? `${idlePods} ${pods} finished no more jobs, while stable's pods did. Check that the new version keeps up with the queue`
    : null;
};

/** Counters that have decreased cannot be compared with the weight, so a canary that hangs can pass on its probes. */
const describeUnreliableCounters = ({ plan, analysis }: Rollout): string | null => {
  const mayHideHang = ({ name, quality, traffic }: MetricState): boolean => {
    const spec = plan.metrics.find((metric) => metric.name === name);
    if (areCountsComplete({ quality }) || spec === undefined || spec.kind === 'measured' || spec.dryRun) return false;
    // A log that is cut off has more requests than probes explain.
    if (spec.source === 'access-log') return false;
    const { signals } = spec;
    const mayCountProbes =
      signals === undefined ||
      (signals.podLabel !== null && (signals.routeLabels.length === 0 || signals.probes.length > 0));
    // The scrapes of a single step can all miss a good version's busy worker.
    const steps = traffic?.countsByStep ?? [];
    return isDetectingHangs(spec) && mayCountProbes && steps.length > 0 && steps.every(mayBeOnlyProbes);
  };
  return analysis.metrics.some(mayHideHang)
    ? 'Counters decreased without a restart, and the canary counted so few requests that all may be health probes. Check that the new version answers users. If worker processes share a metrics port, export their sum'
    : null;
};

/** Lists what disagrees with the metrics' pass, but is no proof against the canary. */
export const listDisagreements = (rollout: Rollout): readonly Concern[] => {
  const concerns: Concern[] = [];
  const add = (kind: Concern['kind'], text: string | null): void => {
    if (text !== null) concerns.push({ kind, text });
  };
  const errors = describeUncountedErrors(rollout);
  add('uncounted-errors', errors && `${errors}. The metrics may miss these failures, so read the errors`);
  const metric = findWorkMetric(rollout);
  if (metric !== undefined) {
    add('low-share', describeLowShare(rollout, metric));
    add('silent-pods', describeSilentPods(rollout, metric));
  } else add('unreliable-counters', describeUnreliableCounters(rollout));
  return concerns;
};
