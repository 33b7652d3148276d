// Checks the inputs of a release for conflicts with each other. Each input has already been parsed on its own.

import type { ConfiguredMetric } from '../../base/model/metric-spec.ts';
import type { ProvidersSpec } from '../../base/model/providers-spec.ts';
import { endsAtVerdict } from '../../base/model/until-verdict.ts';
import { ALL_TRAFFIC } from '../../base/util/units.ts';
import { warnOfInfrequentMeasurements } from '../metrics/measurement-timing.ts';
import { hasPerVersionPlaceholder } from '../metrics/syntax.ts';
import type { ParsedInputs } from '../parsed-inputs.ts';
import { rejectMetricsWithoutSource, warnOfUnusedScraping } from '../providers/metric-coverage.ts';
import { type ConfigReader, isInputCertainlyUnset, locateInput, rejectInputIfSet } from '../reader/fields.ts';
import { readNonDeploymentKind } from '../reader/object-names.ts';
import { withDefaultRule } from '../text/reporter.ts';
import { formatBacktickList, quoteUserValue } from '../text/words.ts';
import { NO_METRICS_WARNING } from './external-controller.ts';
import {
  rejectConflictsWithUntilVerdict,
  rejectUntilWeightWithoutStep,
  warnOfApprovalExceedingTimeout,
} from './policy.ts';
import { rejectStepsExceedingTimeout } from './steps.ts';
import { formatWeightInput } from './weights.ts';
import { rejectConflictsWithMultiResourceRelease, rejectPruneWithoutApply } from './whole-release.ts';

interface ReleaseInputs extends ParsedInputs {
  /** The name of the stable Deployment, or null if it is missing or invalid. */
  readonly deployment: string | null;
  readonly providers: ProvidersSpec;
}

/** Rejects inputs that conflict with each other, and warns about combinations that have no effect. */
export const checkInputCombinations = (reader: ConfigReader, inputs: ReleaseInputs): void => {
  const { steps, metrics, analysis, policy, timeoutMs } = inputs;

  warnOfNoMetrics(reader);
  const readsOnlyPods = (analysis.podsMode ?? analysis.logs) !== undefined && metrics?.length === 0;
  if (!readsOnlyPods) {
    warnOfUnusedScraping(reader, metrics);
    rejectMetricsWithoutSource(withDefaultRule('metrics-provider-missing', reader), metrics);
  }
  rejectRequireEvidenceWithoutComparison(reader, inputs);
  warnOfDryRunMode(reader, inputs);
  rejectMetricsIdenticalForBothVersions(reader, inputs);

  // Flagger and Argo Rollouts define their own steps, so the checks that depend on this action's steps are skipped for
  // their releases.
  if (steps !== null && reader.hasExternalController !== true) {
    const intervals = steps.map((step) => step.intervalMs);
    rejectStepsExceedingTimeout(steps, timeoutMs, reader);
    rejectOnFailureHoldWithoutRouter(reader, inputs);
    warnOfInfrequentMeasurements(metrics ?? [], Math.min(...intervals), reader.warn);
    warnOfApprovalExceedingTimeout(steps, policy.approval.timeoutMs, timeoutMs, reader.warn);
    rejectUntilWeightWithoutStep(reader, policy.until, steps);
  }

  rejectStableAsCanaryDeployment(reader, inputs);
  rejectCanaryDeploymentWithManifest(reader, inputs);
  rejectPruneWithoutApply(reader);
  rejectConflictsWithUntilVerdict(reader, policy);
  rejectConflictsWithMultiResourceRelease(reader, policy.until);
  rejectAllTrafficWithPromoteAtLastStep(reader, inputs);
};

const warnOfNoMetrics = (reader: ConfigReader): void => {
  if (isInputCertainlyUnset(reader, 'metrics') && reader.getInput('load') === null)
    reader.warn('metrics-not-configured', NO_METRICS_WARNING.message);
};

/** `require-evidence` needs a metric that is compared with stable and can trigger a rollback. */
const rejectRequireEvidenceWithoutComparison = (reader: ConfigReader, { metrics, analysis }: ReleaseInputs): void => {
  if (analysis.requireEvidence === null || metrics === null) return;
  if (reader.getInput('metrics') === null && reader.isPossiblyUnread('metrics')) return;
  const comparedMetrics = metrics.filter(({ kind }) => kind !== 'measured');
  if (comparedMetrics.some(({ dryRun }) => !dryRun)) return;
  const reason = comparedMetrics.length === 0 ? 'none is configured' : 'all of them have `dry-run: true`';
  rejectInputIfSet(
    reader,
    'require-evidence',
    `\`require-evidence\` needs a metric with \`requests\` and \`failures\`, \`histogram\` or \`preset\`, but ${reason}`,
  );
};

const warnOfDryRunMode = (reader: ConfigReader, { metrics, analysis }: ReleaseInputs): void => {
  if (analysis.mode === 'dry-run' && metrics !== null && (metrics.length > 0 || analysis.logs !== undefined))
    reader.warn('analysis-dry-run', 'With `mode: dry-run`, metrics are reported but cannot trigger a rollback');
};

/**
 * Rejects the metrics if every metric that can trigger a rollback reads the same counters for canary and stable,
 * because any version would then pass.
 *
 * An error rate `ceiling` does not help. It only applies while stable is below it, and here stable has the same value
 * as the canary.
 */
const rejectMetricsIdenticalForBothVersions = (
  reader: ConfigReader,
  { metrics, providers, analysis }: ReleaseInputs,
): void => {
  // With `scrape`, a metric does not need to select by version, because scraping the pods directly separates canary
  // from stable anyway.
  if (metrics === null || providers.podScrape !== null || analysis.mode === 'dry-run') return;
  const decidingMetrics = metrics.filter(({ dryRun }) => !dryRun);
  const [firstMetric] = decidingMetrics;
  if (firstMetric === undefined || !decidingMetrics.every(readsSameCountersForBothVersions)) return;
  reader.reportIneffectiveGate(
    'metric-compares-with-itself',
    locateInput(reader, 'metrics'),
    `No metric can detect a bad version. Metric ${quoteUserValue(firstMetric.name)} reads the same data for canary and stable. Select by \`{{pods}}\`, or use \`preset: auto\``,
  );
};

const readsSameCountersForBothVersions = (metric: ConfiguredMetric): boolean => {
  if (metric.provider != null || metric.metricEndpoint != null) return false;
  if (metric.kind === 'counted') return ![metric.requests, metric.failures].some(hasPerVersionPlaceholder);
  return metric.kind === 'latency' && !hasPerVersionPlaceholder(metric.histogram);
};

const rejectOnFailureHoldWithoutRouter = (reader: ConfigReader, { policy, splitBy }: ReleaseInputs): void => {
  if (policy.onFailure !== 'hold') return;
  if (splitBy === 'replicas' || readNonDeploymentKind(reader)?.adapterName !== undefined)
    reader.report(
      locateInput(reader, 'on-failure'),
      '`on-failure: hold` needs a Deployment behind a route that can send its pods no traffic. Remove `on-failure`',
    );
};

const rejectStableAsCanaryDeployment = (
  reader: ConfigReader,
  { deployment, canaryDeployment }: ReleaseInputs,
): void => {
  if (canaryDeployment !== null && canaryDeployment === deployment)
    reader.report(
      locateInput(reader, 'canary-deployment'),
      '`canary-deployment` is the same as `deployment`. Name a different Deployment',
    );
};

const rejectCanaryDeploymentWithManifest = (reader: ConfigReader, { canaryDeployment }: ReleaseInputs): void => {
  if (canaryDeployment !== null && reader.getInput('manifest') !== null)
    reader.report(
      locateInput(reader, 'canary-deployment'),
      '`canary-deployment` cannot be combined with `manifest`, which would replace its pod template. Use `image`, or remove `canary-deployment`',
    );
};

/**
 * Rejects `until: promotion` and a final weight of 100 when `promote-at` is `last-step`. Both need all traffic on the
 * canary, but with `last-step` stable keeps serving traffic.
 */
const rejectAllTrafficWithPromoteAtLastStep = (
  reader: ConfigReader,
  { steps, splitBy, policy, clusterOptions }: ReleaseInputs,
): void => {
  // `route: replicas` is exempt from this check. It always updates stable while stable serves traffic, so `promote-at:
  // last-step` changes nothing there.
  if (clusterOptions.promoteAt !== 'last-step' || steps === null || splitBy === 'replicas') return;
  const weights = steps.map(({ weight }) => weight);
  if (policy.until?.kind === 'promotion')
    reader.report(
      locateInput(reader, 'until'),
      `\`until: promotion\` pauses with all traffic on the canary, which never happens with \`promote-at: last-step\`. Use one of the weights ${formatBacktickList(weights.map(formatWeightInput))}, or remove \`promote-at\``,
    );
  if (weights.at(-1) === ALL_TRAFFIC && !endsAtVerdict({ policy }))
    reader.report(
      locateInput(reader, 'promote-at'),
      '`promote-at: last-step` updates stable while it serves traffic, but the last weight is 100%. End below 100, or remove `promote-at`',
    );
};
