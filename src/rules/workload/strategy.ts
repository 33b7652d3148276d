import { type Finding, finding } from '../../findings/finding.ts';
import { asKind, type PodSpec } from '../../kube/objects/built-in.ts';
import { listIn, listRef, type ObjectCache, POD, REPLICA_SET, refText } from '../../kube/objects/objects.ts';
import { entriesOf, podSpecOf } from '../../kube/objects/pods.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { kindOf } from '../../rollout/model/workload-kind.ts';
import { formatDuration } from '../../util/format.ts';
import { textOf } from '../../util/shape.ts';
import { deploymentIn, deploymentRef } from '../../workloads/deployment/canary/arms.ts';
import { newPodSpec } from '../../workloads/deployment/capacity.ts';
import { podsOf } from '../../workloads/deployment/read/discovery.ts';
import { type Deployment, plain } from '../../workloads/deployment/read/shape.ts';
import { findUpdateGap } from './update-gap.ts';

/**
 * The AWS Load Balancer Controller sets this readiness condition only on the pods of one target group
 * (https://github.com/argoproj/argo-rollouts/issues/792).
 */
const TARGET_GROUP_READINESS_GATE = /^target-health\.(alb\.ingress|elbv2)\.k8s\.aws\//;

const listReadinessGates = (spec: Partial<PodSpec>): readonly string[] =>
  entriesOf(spec.readinessGates).flatMap(({ conditionType }) => textOf(conditionType) ?? []);

/**
 * Reports a target group readiness gate that the canary's pods could never satisfy. Only gates that stable's pods also
 * have count, because in a namespace with the injection label, the controller removes its legacy gates from new pods
 * (aws-load-balancer-controller, docs/deploy/pod_readiness_gate.md).
 */
export const gateFindings = (cache: ObjectCache, target: Target, stable: Deployment): readonly Finding[] => {
  if (target.canaryService === null || kindOf(target).canary === 'borrowed') return [];
  const { namespace } = target;
  const pods = podsOf(stable, listIn(cache, listRef(REPLICA_SET, namespace)), listIn(cache, listRef(POD, namespace)));
  const stableGates = new Set(pods.flatMap((pod) => listReadinessGates(podSpecOf(pod))));
  const gate = listReadinessGates(newPodSpec(cache, target, stable)).find(
    (conditionType) => TARGET_GROUP_READINESS_GATE.test(conditionType) && stableGates.has(conditionType),
  );
  if (gate === undefined) return [];
  const where = refText(deploymentRef(target, 'stable'));
  const message = `${where} has ${plain(gate)} in its readinessGates. The canary's pods are not in that target group, so they would never become ready.`;
  const advice = `Remove it from the pod template, and let the controller inject the gate: \`kubectl label namespace ${namespace} elbv2.k8s.aws/pod-readiness-gate-inject=enabled\``;
  return [finding('readiness-gate', where, message, advice, { allow: 'readinessGates' })];
};

type StrategyContext = Situation & { readonly stable: Deployment; readonly where: string };

/** A pod counts as available only after `minReadySeconds`, and that must happen within `ready-timeout`. */
const checkMinReadySeconds = (context: StrategyContext): readonly Finding[] => {
  const minReadyMs = 1_000 * (asKind('Deployment', context.stable.object).spec?.minReadySeconds ?? 0);
  const readyTimeoutMs = context.spec.readyTimeoutMs;
  if (minReadyMs === 0 || 2 * minReadyMs <= readyTimeoutMs) return [];
  const valuesText = `minReadySeconds is ${formatDuration(minReadyMs)}, and \`ready-timeout\` is ${formatDuration(readyTimeoutMs)}`;
  const advice = `Set \`ready-timeout\` to at least the pod startup time plus ${formatDuration(minReadyMs)}.`;
  const { where } = context;
  const neverReadyMessage = `New pods of ${where} can never become available in time: ${valuesText}.`;
  if (minReadyMs >= readyTimeoutMs) return [finding('min-ready-exceeds-timeout', where, neverReadyMessage, advice)];
  const message = `New pods of ${where} have only ${formatDuration(readyTimeoutMs - minReadyMs)} to start: ${valuesText}.`;
  return [finding('min-ready-near-timeout', where, message, advice)];
};

/**
 * Kubernetes' default for `progressDeadlineSeconds`:
 * https://kubernetes.io/docs/concepts/workloads/controllers/deployment/#progress-deadline-seconds
 */
const DEFAULT_PROGRESS_DEADLINE_MS = 600_000;

const checkProgressDeadline = (context: StrategyContext): readonly Finding[] => {
  const deadlineMs = 1_000 * (asKind('Deployment', context.stable.object).spec?.progressDeadlineSeconds ?? 0);
  const readyTimeoutMs = context.spec.readyTimeoutMs;
  // With `until: promotion`, a long timeout is for the external update of stable, not for slow pods.
  const isTimeoutForExternalUpdate =
    context.spec.conduct.until?.kind === 'promotion' && deadlineMs >= DEFAULT_PROGRESS_DEADLINE_MS;
  if (deadlineMs === 0 || deadlineMs >= readyTimeoutMs || isTimeoutForExternalUpdate) return [];
  const message = `${context.where} has a progressDeadlineSeconds of ${formatDuration(deadlineMs)}, which is shorter than \`ready-timeout\` (${formatDuration(readyTimeoutMs)}). The shorter limit applies.`;
  const advice = 'Raise progressDeadlineSeconds, or lower `ready-timeout` to match.';
  return [finding('progress-deadline-short', context.where, message, advice)];
};

const checkRevisionHistoryLimit = ({ stable, where }: StrategyContext): readonly Finding[] => {
  if (asKind('Deployment', stable.object).spec?.revisionHistoryLimit !== 0) return [];
  const message = `${where} has revisionHistoryLimit: 0, so \`command: rollback\` will not find a previous version after this release.`;
  return [finding('revision-history-zero', where, message, 'Set revisionHistoryLimit to 1 or more.')];
};

/**
 * Checks stable's update strategy and related Deployment settings for problems that would affect users or the rollout.
 */
export const strategy: ClusterRule = {
  name: 'strategy',
  withoutRoute: true,
  reads: () => [],
  permissions: [],
  find: (ruleContext: Situation, cache: ObjectCache) => {
    const stable = deploymentIn(cache, ruleContext.target, 'stable');
    if (stable === null) return [];
    const context: StrategyContext = {
      ...ruleContext,
      stable,
      where: refText(deploymentRef(ruleContext.target, 'stable')),
    };
    return [
      ...findUpdateGap(ruleContext, stable, context.where),
      ...[checkMinReadySeconds, checkProgressDeadline, checkRevisionHistoryLimit].flatMap((check) => check(context)),
      ...gateFindings(cache, ruleContext.target, stable),
    ];
  },
};
