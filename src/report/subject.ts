// Derives the names, versions and traffic share of the release that a report describes.

import { getApiGroup } from '../base/kube/objects.ts';
import type { ObjectRef } from '../base/kube/refs.ts';
import { hasLogsPreset, LOGS_METRIC_NAME } from '../base/model/logs.ts';
import { listMainMetrics } from '../base/model/main-metrics.ts';
import type { MetricState } from '../base/model/metric.ts';
import { getMetricLabel } from '../base/model/metric-label.ts';
import type { RunOutcome } from '../base/model/outcome.ts';
import type { Plan, PlannedStep } from '../base/model/plan.ts';
import type { PlannedMetric } from '../base/model/planned-metric.ts';
import { canAnswer } from '../base/model/planned-metric.ts';
import { isAbortReason } from '../base/model/reason.ts';
import { isControlDeployed } from '../base/model/recheck.ts';
import type { Rollout, StepMetric, StepRecord, Wait } from '../base/model/rollout.ts';
import { hasStageFlag } from '../base/model/stages.ts';
import type { Target } from '../base/model/target.ts';
import type { VerificationLevel } from '../base/model/traffic.ts';
import { formatWeight } from '../base/util/format.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../base/util/units.ts';
import { type InlineText, inlineCode, inlineText } from './inline.ts';
import { isStableOnNewVersion } from './versions.ts';

/** The subject of a report, which is either a rollout in progress or the outcome of a run. */
export type ReportSubject = { readonly kind: 'running'; readonly rollout: Rollout } | RunOutcome;

export const findReportedRollout = (subject: ReportSubject): Rollout | null =>
  subject.kind === 'running' || subject.kind === 'finished' ? subject.rollout : null;

/**
 * Returns the cluster name that the rollout or plan started with. `configuredName` is used only if there is no rollout
 * or plan. Returns null if the cluster has no name.
 */
export const resolveReportClusterName = (subject: ReportSubject, configuredName: string | null): string | null => {
  const plan = subject.kind === 'planned' ? subject.details.plan : findReportedRollout(subject)?.plan;
  return plan === undefined ? configuredName : (plan.run.cluster ?? null);
};

/** Returns `checkout`, or `checkout in eu-west` if the cluster has a name. */
export const formatSubjectName = (deployment: string, cluster: string | null | undefined): InlineText =>
  cluster == null ? inlineText`${deployment}` : inlineText`${deployment} in ${cluster}`;

/** Display names for route kinds whose plain name would be ambiguous or would not be recognised. */
const ROUTE_KIND_ALIASES: Readonly<Record<string, string>> = {
  'HTTPRoute.policy.linkerd.io': 'linkerdhttproute',
  'Route.route.openshift.io': 'openshiftroute',
  'Service.serving.knative.dev': 'ksvc',
  'VirtualService.gateway.solo.io': 'gloovirtualservice',
};

const getRouteKindLabel = (router: string, ref: ObjectRef): string => {
  // An Ingress is labelled with its ingress controller, such as `alb`, because several controllers can split an
  // Ingress's traffic, each with its own annotations.
  if (ref.kind === 'Ingress') return router;
  const name = `${ref.kind}.${getApiGroup(ref)}`;
  return Object.hasOwn(ROUTE_KIND_ALIASES, name) ? (ROUTE_KIND_ALIASES[name] ?? '') : ref.kind.toLowerCase();
};

/**
 * Lists the routes in the notation of the `route` input, such as `httproute/checkout`, `alb/checkout` or `replicas`.
 */
export const listRouteDisplayNames = ({ router, routes, selectors }: Target): readonly string[] =>
  routes.length === 0 || selectors !== undefined
    ? [router]
    : routes.map((ref) => `${getRouteKindLabel(router, ref)}/${ref.name}`);

export const VERIFICATION_LEVEL_TEXTS: Readonly<Record<VerificationLevel, string>> = {
  V0: 'written to the route',
  V1: 'accepted by the router',
  V2: 'applied by the data plane',
  V3: 'confirmed by metrics',
  V4: 'confirmed drained',
};

export const getLatestStepRecord = (rollout: Rollout): StepRecord | null => rollout.record.steps.at(-1) ?? null;

/** Logs that nobody asked for count only once they have been read. */
export const areLogsCompared = ({ plan, record }: Rollout): boolean =>
  hasLogsPreset(plan.analysis) || record.steps.some((step) => findStepMetric(step, LOGS_METRIC_NAME) !== null);

/** Lists the metrics that get a column. Logged errors give way to an error rate, unless they ended the rollout. */
export const listMetricNames = (rollout: Rollout): readonly string[] => {
  const metrics = listMainMetrics(rollout);
  const names = metrics.map(({ name }) => name);
  const hasAddedErrorRate = metrics.some((metric) => metric.origin === 'added' && canAnswer(metric, 'success'));
  const showsLogs = !hasAddedErrorRate || rollout.reason?.metric === LOGS_METRIC_NAME;
  if (showsLogs && areLogsCompared(rollout)) names.push(LOGS_METRIC_NAME);
  return names;
};

export const findMetric = (
  { plan, analysis }: Rollout,
  name: string | null | undefined,
): { readonly spec: PlannedMetric | undefined; readonly state: MetricState | undefined } => ({
  spec: plan.metrics.find((spec) => spec.name === name),
  state: analysis.metrics.find((state) => state.name === name),
});

export const findStepMetric = (step: StepRecord | null, name: string | null): StepMetric | null =>
  step?.metrics.find((metric) => metric.name === name) ?? null;

/** Returns how long the rollout took, or has taken so far. */
export const getRolloutElapsedMs = (rollout: Rollout, now: Ms): Ms =>
  (rollout.record.finishedAt ?? now) - rollout.record.startedAt;

/**
 * Returns the canary's desired weight if it was verified, and otherwise the weight last read from the route. Returns
 * null if it is unknown.
 */
export const getLastKnownWeight = ({ traffic, observation }: Rollout): BasisPoints | null =>
  traffic.verified !== null && traffic.verified.canary === traffic.desired.canary
    ? traffic.verified.canary
    : (observation?.observedTraffic?.canary ?? null);

/** During a control, the canary's weight goes to the old version. */
export const getNewVersionWeight = (rollout: Rollout): BasisPoints | null =>
  isControlDeployed(rollout.analysis) ? 0 : getLastKnownWeight(rollout);

/**
 * Returns the share of users on the new version, whether the canary or the updated stable serves them. Returns null if
 * it is unknown.
 */
export const getNewVersionShare = (rollout: Rollout): BasisPoints | null => {
  if (rollout.phase === 'promoted') return ALL_TRAFFIC;
  if (rollout.phase === 'rolled-back' || rollout.phase === 'passed') return 0;
  return rollout.promotion.committedAt !== null && isStableOnNewVersion(rollout)
    ? ALL_TRAFFIC
    : getNewVersionWeight(rollout);
};

/**
 * True if the return of all traffic to stable was verified, and not just accepted as a write. A weight of 0 that was
 * verified before the first step does not count.
 */
export const isTrafficConfirmedOnStable = ({ phase, stage, traffic, promotion }: Rollout): boolean =>
  (promotion.isUndoing && phase === 'rolled-back') ||
  (traffic.rollbackDoneAt !== null &&
    traffic.verified?.canary === 0 &&
    (phase === 'rolled-back' || !hasStageFlag(stage, 'rollsBackTraffic') || stage.verifiedAt !== null));

const WAITS_BY_URGENCY: readonly Wait['kind'][] = ['paused', 'approval', 'no-data', 'evidence'];
export const findMostUrgentWait = (waits: readonly Wait[]): Wait | null =>
  WAITS_BY_URGENCY.flatMap((kind) => waits.filter((wait) => wait.kind === kind))[0] ?? null;

export const wasRolloutAborted = (rollout: Rollout): boolean => isAbortReason(rollout.reason);

/** Returns the time at which a pause expires, according to the `hold` input. */
export const getPauseDeadline = (rollout: Rollout, since: Ms): Ms => since + rollout.plan.policy.holdMs;
export const getApprovalDeadline = (rollout: Rollout, since: Ms): Ms => since + rollout.plan.policy.approval.timeoutMs;

/** Returns a text such as `by octocat`, or `as planned` for a pause that comes from the `until` input. */
export const formatPausedBy = (by: string): InlineText =>
  /^until\b/.test(by) ? inlineText`as planned (${inlineCode(by)})` : inlineText`by ${by}`;

/** Counts the steps that the `promote` command skipped. */
export const countSkippedSteps = ({ plan, control, record: { steps } }: Rollout): number =>
  steps.filter(({ verdict }) => verdict === 'skipped').length +
  (control.skipsSteps ? Math.max(0, plan.steps.length - steps.length) : 0);

/** Names a metric within a sentence. A name that the user chose is set as code. */
export const formatMetricName = ({ metrics }: Pick<Plan, 'metrics'>, name: string): InlineText => {
  const label = getMetricLabel(metrics, name);
  return label === name ? inlineCode(name) : inlineText`${label}`;
};

/**
 * Describes the traffic that a step sends to the canary in addition to its weight: requests selected by `match`, or
 * mirrored requests.
 */
export const formatStepSuffix = ({ mirror = 0, isForMatchedUsers }: Partial<PlannedStep>): string => {
  if (isForMatchedUsers === true) return ', the cohort';
  return mirror === 0 ? '' : `, ${formatWeight(mirror)} mirrored`;
};

export const isMetricUnanalysed = ({ verdict }: StepMetric): boolean => verdict === 'pending' || verdict === 'ignored';

export const getRollingBackIcon = (rollout: Rollout): string => (wasRolloutAborted(rollout) ? '🟠' : '🔴');

/** True for a latency metric. A query that was not recognised shows it only by its unit. */
export const measuresLatency = (spec: PlannedMetric): boolean =>
  canAnswer(spec, 'speed') || (spec.kind === 'measured' && ['s', 'ms'].includes(spec.unit ?? ''));

const MAX_ROUNDING_SHARE = 0.05;

/** Formats a step's weight, and the configured one if the router's differs by more than a rounding. */
export const formatEffectiveWeight = (weight: BasisPoints, configuredWeight: BasisPoints): string =>
  Math.abs(weight - configuredWeight) <= MAX_ROUNDING_SHARE * configuredWeight
    ? formatWeight(weight)
    : `${formatWeight(weight)} (instead of ${formatWeight(configuredWeight)})`;
