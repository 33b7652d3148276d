// Builds the always-visible lines of a rollout report.

import { isSameImage } from '../base/kube/image-name.ts';
import { listMembers } from '../base/model/group.ts';
import { LOGS_METRIC_NAME } from '../base/model/logs.ts';
import { isSecondaryMetric, listMainMetrics } from '../base/model/main-metrics.ts';
import { getMetricLabel, getMetricTitle } from '../base/model/metric-label.ts';
import { isPromotedOrPassed } from '../base/model/outcome.ts';
import type { ContainerImage } from '../base/model/plan.ts';
import type { PlannedMetric } from '../base/model/planned-metric.ts';
import type { Rollout, UnanalysedPeriod } from '../base/model/rollout.ts';
import { formatDuration, formatPodCount, formatTime, formatWeight } from '../base/util/format.ts';
import { sumBy } from '../base/util/sums.ts';
import type { Ms } from '../base/util/units.ts';
import { hasUncountedCanaryGap, withoutEvidenceScore } from '../core/analysis/figures.ts';
import type { CliName } from './commands.ts';
import {
  boldText,
  type InlineText,
  inlineCode,
  inlineLink,
  inlineMessage,
  inlineText,
  joinInline,
  toMarkdown,
} from './inline.ts';
import { describeLoadResults } from './load.ts';
import { describeLogsResult } from './logs.ts';
import { formatClockMinute, formatClockTime, formatUtcTimeToMinute, formatUtcTimeToSecond } from './numbers.ts';
import { explainMetricFailure, renderRollbackSummary } from './rollback.ts';
import { findMetric, findStepMetric, formatMetricName, isMetricUnanalysed } from './subject.ts';
import { describePassedCanary } from './until-verdict.ts';
import { formatOldAndNewVersion } from './versions.ts';
import { describeRolloutWaits, formatRolloutTimeSpan } from './waits.ts';

const MAX_GAPS_SHOWN = 5;

/** Lists the metrics whose counters a later run read for a period without a run, and included in a step's verdict. */
const listMetricsAnalysedLater = (rollout: Rollout, { to }: UnanalysedPeriod): readonly string[] => {
  const laterSteps = rollout.record.steps.filter(({ weight, endedAt }) => weight > 0 && (endedAt ?? to) >= to);
  const wasAnalysed = ({ name, kind, provider }: PlannedMetric): boolean => {
    const { state } = findMetric(rollout, name);
    // A query's value and a vendor's buckets are analysed only from the time of the takeover.
    if (kind === 'measured' || provider !== undefined || state === undefined) return false;
    const isCounted = (state.sampledAt ?? 0) >= to && !hasUncountedCanaryGap(state);
    const verdicts = laterSteps.flatMap((step) => findStepMetric(step, name) ?? []);
    return isCounted && !verdicts.every(isMetricUnanalysed);
  };
  return listMainMetrics(rollout)
    .filter(wasAnalysed)
    .map(({ name }) => name);
};

/** Reports the periods without a run, in which nothing would have stopped a bad canary. */
const describeAnalysisGaps = (rollout: Rollout): readonly InlineText[] => {
  const gapsByMetrics = Map.groupBy(rollout.analysis.unanalysedPeriods, (gap) =>
    listMetricsAnalysedLater(rollout, gap)
      .map((name) => getMetricLabel(rollout.plan.metrics, name))
      .join(', '),
  );
  return [...gapsByMetrics].map(([metrics, gaps]) =>
    metrics === ''
      ? inlineText`${boldText(inlineText`Metrics were not analysed`)} from ${formatAnalysisGaps(gaps)}.`
      : inlineText`No run watched the canary from ${formatAnalysisGaps(gaps)}. Analysed afterwards for that time: ${metrics}.`,
  );
};

const formatAnalysisGaps = (gaps: readonly UnanalysedPeriod[]): string => {
  const shown = gaps.slice(0, MAX_GAPS_SHOWN).map(formatAnalysisGap).join(', from ');
  if (gaps.length <= MAX_GAPS_SHOWN) return shown;
  const totalMs = sumBy(gaps, ({ from, to }) => Math.max(0, to - from));
  return `${shown} and ${gaps.length - MAX_GAPS_SHOWN} more times, ${formatDuration(totalMs)} in total`;
};

const formatAnalysisGap = ({ from, to }: UnanalysedPeriod): string =>
  to - from < 600_000
    ? `${formatClockTime(from)} to ${formatUtcTimeToSecond(to, from)} (${formatDuration(to - from)})`
    : `${formatClockMinute(from)} to ${formatUtcTimeToMinute(to, from)} (${formatDuration(to - from)})`;

/** Renders a line such as "`shop/checkout` · `1.4.1` → `1.4.2` · since 10:02 UTC · run 812". */
export const renderRolloutNameAndVersionsLine = (rollout: Rollout, now: Ms): string => {
  const { target, run } = rollout.plan;
  const { oldVersion, newVersion } = formatOldAndNewVersion(rollout.plan);
  const parts: InlineText[] = [
    inlineText`${inlineCode(`${target.namespace}/${target.deployment}`)}`,
    inlineText`${oldVersion} → ${newVersion}`,
  ];
  if (target.template !== null && target.manifestHash === undefined)
    parts.push(inlineText`rollback to the previous version`);
  parts.push(inlineText`${formatRolloutTimeSpan(rollout, now)}`);
  if (run.url !== null) parts.push(inlineLink(`run ${run.id}`, run.url));
  return toMarkdown(joinInline(parts, ' · '));
};

/**
 * Renders the paragraphs above the step table, which cover the failure, the current traffic, the impact on users and
 * any waits.
 */
export const renderRolloutStatusParagraphs = (rollout: Rollout, now: Ms, cliName: CliName): readonly string[] => [
  renderOutcomeSummary(rollout),
  ...[...describeRolloutWaits(rollout, now, cliName), ...describeAnalysisGaps(rollout)].map(toMarkdown),
];

const renderBulletList = (lines: readonly (InlineText | null)[]): string =>
  lines.flatMap((line) => (line === null ? [] : [`- ${toMarkdown(line)}`])).join('\n');

const renderOutcomeSummary = (rollout: Rollout): string => {
  switch (rollout.phase) {
    case 'rolling-back':
    case 'rolled-back':
      return renderRollbackSummary(rollout);
    case 'promoted':
    case 'passed':
      return renderBulletList([
        ...listMembers(rollout).flatMap((member) => describeUnanalysedMetrics(member, rollout.members !== undefined)),
        ...(rollout.phase === 'passed' ? describePassedCanary(rollout) : []),
      ]);
    case 'halted':
      return renderBulletList([explainMetricFailure(rollout)]);
    default:
      return rollout.promotion.isUndoing ? renderRollbackSummary(rollout) : '';
  }
};

/** Names the metrics that ended without a verdict, so that their figures are not taken for a pass. */
const describeUnanalysedMetrics = (member: Rollout, isInGroup: boolean): readonly InlineText[] => {
  const { plan, record } = member;
  const lines: InlineText[] = [];
  // The headline already says that `promote` skipped a step.
  const lastStep = record.steps.findLast(({ verdict }) => verdict !== 'skipped') ?? record.steps.at(-1);
  for (const { name, explanation } of lastStep?.metrics.filter(isMetricUnanalysed) ?? []) {
    if (isSecondaryMetric(member, name)) continue;
    const analysedStep = record.steps.findLast(({ metrics }) =>
      metrics.some((metric) => metric.name === name && !isMetricUnanalysed(metric)),
    );
    const subject = inlineText`${formatMetricName(plan, name)}${isInGroup ? ` of ${plan.target.deployment}` : ''}`;
    const title = boldText(
      inlineText`Not analysed${analysedStep ? ` above ${formatWeight(analysedStep.weight)}` : ''}`,
    );
    lines.push(inlineText`${title}: ${subject} (${inlineMessage(explanation)}).`);
  }
  return lines;
};

/** Renders the results of a successful rollout that few readers need, such as the image's digest. */
export const renderSuccessDetails = (rollout: Rollout): string | null => {
  if (!isPromotedOrPassed(rollout.phase)) return null;
  return renderBulletList([
    ...describeLoadResults(rollout),
    ...describeLogsResult(rollout),
    rollout.phase === 'promoted' ? describePromotedImage(rollout) : null,
    describeCompletedCleanup(rollout),
  ]);
};

/** Describes the rollbacks that dry-run metrics would have triggered. */
export const describeDryRunRollbacks = ({ plan, analysis }: Rollout): readonly InlineText[] =>
  [...analysis.metrics, { name: LOGS_METRIC_NAME, dryRunFailure: analysis.logs?.dryRunFailure ?? null }].flatMap(
    ({ name, dryRunFailure }): readonly InlineText[] => {
      if (dryRunFailure === null) return [];
      const weight = plan.steps[dryRunFailure.step]?.weight;
      const at = weight === undefined ? '' : ` at ${formatWeight(weight)}`;
      return [
        inlineText`Dry run: ${boldText(inlineText`${getMetricTitle(plan.metrics, name)}`)} would have triggered a rollback${at}, ${formatTime(dryRunFailure.at)}: ${inlineMessage(withoutEvidenceScore(dryRunFailure.explanation))}.`,
      ];
    },
  );

export const renderDryRunResults = (rollout: Rollout): readonly string[] => {
  const { plan, phase } = rollout;
  const lines = describeDryRunRollbacks(rollout);
  if (plan.analysis.mode === 'dry-run' && lines.length === 0 && isPromotedOrPassed(phase))
    return [toMarkdown(inlineText`Dry run: no metric would have triggered a rollback.`)];
  return lines.map(toMarkdown);
};

const describePromotedImage = (rollout: Rollout): InlineText | null => {
  const ids = rollout.observation?.stable?.imageIds ?? [];
  if (ids.length === 0) return null;
  return inlineText`Stable now runs ${joinInline(ids.map(inlineCode), ', ')}.`;
};

/**
 * True if the user's own canary Deployment has its original replicas again. It must also run its original images, or
 * stable's new ones after a promotion.
 */
const isUserProvidedCanaryRestored = ({ phase, plan, observation }: Rollout): boolean => {
  const { existingCanary, images } = plan.target;
  const canary = observation?.canary ?? null;
  if (existingCanary === null || canary === null) return false;
  const expectedImages = phase === 'promoted' ? images : existingCanary.images;
  return (
    canary.rolledOut && canary.replicas === existingCanary.replicas && runsExpectedImages(canary.images, expectedImages)
  );
};

const runsExpectedImages = (
  actualImages: readonly ContainerImage[],
  expectedImages: readonly ContainerImage[],
): boolean =>
  expectedImages.every((expectedImage) =>
    actualImages.some(
      ({ container, image }) => container === expectedImage.container && isSameImage(image, expectedImage.image),
    ),
  );

/** Describes only the cleanup that the last poll of the cluster confirmed. */
const describeCompletedCleanup = (rollout: Rollout): InlineText | null => {
  const { observation, plan } = rollout;
  const { target } = plan;
  if (observation === null) return null;
  const parts: InlineText[] = [];
  if (observation.canary === null) parts.push(inlineText`canary resources deleted`);
  if (isUserProvidedCanaryRestored(rollout))
    parts.push(
      inlineText`${inlineCode(target.canaryDeployment)} scaled back to ${formatPodCount(target.existingCanary?.replicas ?? 0)}`,
    );
  if (observation.isRouteRestored && target.routes.length > 0) parts.push(inlineText`route restored`);
  return parts.length === 0 ? null : inlineText`Cleanup: ${joinInline(parts, ', ')}.`;
};
