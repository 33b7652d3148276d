// Finds update strategies that leave stable without a ready pod, and decides whether `allow` may accept them.

import { isListedInAllowInput } from '../../../base/findings/allow.ts';
import type { RuleId } from '../../../base/findings/catalog/index.ts';
import type { Finding, ReportFinding } from '../../../base/findings/finding.ts';
import {
  type Deployment,
  parseDeployment,
  resolveUpdateLimits,
  usesRecreateStrategy,
} from '../../../base/kube/deployment.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { formatObjectRef } from '../../../base/kube/refs.ts';
import type { Plan } from '../../../base/model/plan.ts';
import {
  describeStableRequirement,
  doesHelmRunLast,
  findStableRequirement,
  findWhyStableServesDuringUpdate,
  type StableTrafficCause,
} from '../../../base/model/serving.ts';
import { endsAtVerdict } from '../../../base/model/until-verdict.ts';
import type { RuleContext } from '../../../base/ports/rule.ts';
import { asRecord } from '../../../base/util/shape.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import { getDeploymentRef } from '../../../core/workloads/pods.ts';
import type { CheckContext } from '../define-rule.ts';

/** The `allow` entry that accepts failed requests during promotion. */
const DOWNTIME_ALLOWANCE = 'downtime';

type UpdateSettings = Pick<Deployment, 'strategy' | 'replicas'>;

interface AvailabilityGap {
  readonly rule: RuleId;
  /**
   * The `allow` entry, such as `Recreate`, that accepts this update strategy. It applies only if the canary serves all
   * traffic while stable is updated.
   */
  readonly allowEntry: string;
  /** Describes the problem, as the rest of a sentence that starts with the Deployment's name. */
  readonly problem: string;
  readonly fix: string;
}

const describeMaxUnavailable = ({ replicas }: UpdateSettings): string =>
  `allows ${replicas === 1 ? 'its only pod' : `all ${replicas} pods`} to be unavailable during an update (maxUnavailable and maxSurge)`;

/**
 * Describes how a rolling or Recreate update could leave the Deployment without a ready pod. Returns null if a ready
 * pod always remains, or if a RollingUpdate Deployment has no replicas.
 */
const findUpdateStrategyDowntimeRisk = (update: UpdateSettings): AvailabilityGap | null => {
  if (usesRecreateStrategy(update))
    return {
      rule: 'strategy-recreate',
      allowEntry: 'Recreate',
      problem: 'uses the Recreate strategy, so promotion would stop every stable pod before a new one starts',
      fix: 'Use RollingUpdate',
    };
  if (update.replicas === 0 || resolveUpdateLimits(update).unavailable < update.replicas) return null;
  return {
    rule: 'strategy-max-unavailable',
    allowEntry: 'maxUnavailable',
    problem: `${describeMaxUnavailable(update)}, so promotion could leave stable without a ready pod`,
    fix: 'Set maxUnavailable: 0 and maxSurge: 1',
  };
};

/**
 * Returns the strategy and replica count with which stable will be updated. A Helm release uses the chart's, because
 * Helm writes them together with the pod template. Every other release writes only the pod template, so the live
 * Deployment's settings apply.
 */
const getEffectiveUpdateSettings = ({ spec }: RuleContext, stable: Deployment): UpdateSettings =>
  spec.chart?.deployment === undefined ? stable : parseDeployment(spec.chart.deployment);

const hasSafeStrategyInManifest = ({ spec }: RuleContext, stable: Deployment): boolean => {
  const manifestDeployment = spec.manifest?.deployment;
  if (manifestDeployment === undefined || asRecord(manifestDeployment['spec'])['strategy'] === undefined) return false;
  const { strategy } = parseDeployment({ ...manifestDeployment, metadata: stable.object.metadata } as KubeObject);
  return findUpdateStrategyDowntimeRisk({ strategy, replicas: stable.replicas }) === null;
};

const formatStrategyFixAdvice = (context: RuleContext, stable: Deployment, { fix }: AvailabilityGap): string => {
  const { spec, target } = context;
  if (spec.chart !== undefined) return `${fix} in the chart or its values. Helm applies that in the same release.`;
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
  const command = `\`kubectl -n ${target.namespace} patch deployment ${target.deployment} -p '${JSON.stringify({ spec: { strategy } })}'\``;
  if (hasSafeStrategyInManifest(context, stable))
    return `The manifest has a safe strategy, but promotion replaces the pods under the cluster's. Change that once, which restarts no pod: ${command}.`;
  return `${fix}: ${command}, and make the same change in your chart or manifest.`;
};

const TRAFFIC_CAUSES: Readonly<Record<StableTrafficCause, string>> = {
  replicas: 'With `route: replicas`, stable serves users during its update',
  'last-step': 'With `promote-at: last-step`, stable serves users during its update',
};

/**
 * Explains why users would lose requests while stable has no ready pod. Returns null if the canary serves all of them.
 */
const explainWhyStableUpdateDropsRequests = (plan: Plan): string | null => {
  const cause = findWhyStableServesDuringUpdate(plan);
  if (cause !== null) return TRAFFIC_CAUSES[cause];
  if (doesHelmRunLast(plan))
    return 'The chart has the route or the autoscaler, so Helm runs while stable has all traffic, and may replace its pods';
  const requirement = findStableRequirement(plan);
  return requirement === null ? null : describeStableRequirement(requirement);
};

/**
 * True if `allow: downtime` may be used, which requires that the canary is given all traffic before the promotion.
 * Otherwise the canary is too small to take over, and the rollout would halt when stable loses its pods.
 */
const canAcceptDowntime = (plan: Plan): boolean =>
  plan.capabilities.supportsAllTraffic && plan.promoteAt === 'all-traffic';

type GapConsequence = Pick<Finding, 'allow'> & { readonly text: string; readonly advice?: string };

/**
 * Describes the effect on users if stable has no ready pod during its update, and chooses the `allow` entry that
 * accepts the finding. Because reports suggest that entry to the user, an entry that could cause an outage is chosen
 * only if the workflow already lists it.
 */
const describeImpactOfStableDowntime = (plan: Plan, gap: AvailabilityGap, allow: readonly string[]): GapConsequence => {
  const allowedEntry = [gap.allowEntry, gap.rule].find((entry) => isListedInAllowInput(entry, allow));
  const acceptsDowntime = isListedInAllowInput(DOWNTIME_ALLOWANCE, allow) && canAcceptDowntime(plan);
  const outage = explainWhyStableUpdateDropsRequests(plan);
  if (outage !== null) {
    const text = `${outage}. Users would lose requests until a new pod is ready.`;
    if (acceptsDowntime) return { text, allow: DOWNTIME_ALLOWANCE };
    if (allowedEntry === undefined) return { text };
    const textWithAllowNote = `${text} The \`allow\` entry \`${allowedEntry}\` does not apply here.`;
    if (!canAcceptDowntime(plan)) return { text: textWithAllowNote };
    return {
      text: textWithAllowNote,
      advice: `To accept an outage in every release, set \`allow: ${DOWNTIME_ALLOWANCE}\`.`,
    };
  }
  const entry = allowedEntry === undefined && acceptsDowntime ? DOWNTIME_ALLOWANCE : gap.allowEntry;
  const requirement = plan.capabilities.readyStableRequirement;
  if (requirement !== undefined)
    return {
      text: `${describeStableRequirement(requirement)}. Pre-flight cannot read that setting.`,
      ...((allowedEntry !== undefined || acceptsDowntime) && { allow: entry }),
    };
  return {
    text: 'The canary has all routed traffic by then, but requests that bypass the route or reuse an open connection to stable would fail.',
    allow: entry,
  };
};

/**
 * True if the canary's pods can serve the traffic while stable's pods are replaced. That requires `route: replicas` and
 * a last step of at least 50%, where the canary has as many pods as stable or more. A strategy with `maxSurge: 0` does
 * not qualify, because like Recreate it signals that the two versions must not run together.
 */
const canCanaryServeDuringStableUpdate = ({ capabilities, steps }: Plan, update: UpdateSettings): boolean =>
  capabilities.splitUnit === 'pods' &&
  (steps.at(-1)?.weight ?? 0) >= ALL_TRAFFIC / 2 &&
  resolveUpdateLimits(update).surge > 0;

export const checkUpdateAvailability = (context: CheckContext, report: ReportFinding, stable: Deployment): void => {
  const { plan, spec, target } = context;
  const { allow } = spec.clusterOptions;
  const update = getEffectiveUpdateSettings(context, stable);
  const gap = findUpdateStrategyDowntimeRisk(update);
  if (gap === null) return;
  const where = formatObjectRef(getDeploymentRef(target, 'stable'));
  // With `until: verdict`, any downtime comes from the team's own update, but the second version comes from the canary.
  if (endsAtVerdict(spec)) {
    const message = `${where} stops its old pods before it starts new ones, so its versions may be unable to run together. The canary would run beside stable.`;
    if (resolveUpdateLimits(update).surge === 0)
      report(gap.rule, { where, message, advice: `${gap.fix}.`, allow: gap.allowEntry });
    return;
  }
  const fix = formatStrategyFixAdvice(context, stable, gap);
  if (plan === null) {
    // If pre-flight could not build a rollout plan, it is unknown whether the canary would serve during stable's
    // update. Only the Recreate strategy is then certain to be an error, and only if `allow` does not accept it.
    const isCertain =
      usesRecreateStrategy(update) &&
      ![gap.allowEntry, gap.rule, DOWNTIME_ALLOWANCE].some((entry) => isListedInAllowInput(entry, allow));
    if (isCertain) report(gap.rule, { where, message: `${where} ${gap.problem}.`, advice: fix });
    return;
  }
  if (canCanaryServeDuringStableUpdate(plan, update)) {
    const message = `${where} ${describeMaxUnavailable(update)}, so the canary's pods may be the only ones serving during promotion.`;
    report('strategy-canary-serves-alone', { where, message, advice: fix });
    return;
  }
  const { text, advice, ...allowance } = describeImpactOfStableDowntime(plan, gap, allow);
  report(gap.rule, {
    where,
    message: `${where} ${gap.problem}. ${text}`,
    advice: advice === undefined ? fix : `${fix} ${advice}`,
    ...allowance,
  });
};
