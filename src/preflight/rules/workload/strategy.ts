import type { ReportFinding } from '../../../base/findings/finding.ts';
import { asBuiltInKind, type PodSpec } from '../../../base/kube/built-in.ts';
import type { Deployment } from '../../../base/kube/deployment.ts';
import { POD, REPLICA_SET } from '../../../base/kube/objects.ts';
import { listDeploymentPods } from '../../../base/kube/owned.ts';
import { getPodSpec, listObjectItems } from '../../../base/kube/pods.ts';
import { createListRef, formatObjectRef } from '../../../base/kube/refs.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import { endsAtVerdict } from '../../../base/model/until-verdict.ts';
import { getWorkloadKind } from '../../../base/model/workload-kind.ts';
import { formatDuration } from '../../../base/util/format.ts';
import { asString } from '../../../base/util/shape.ts';
import { findVersionDeployment, getCanaryPodSpec, getDeploymentRef } from '../../../core/workloads/pods.ts';
import { type CheckContext, defineRule } from '../define-rule.ts';
import { checkUpdateAvailability } from './update-gap.ts';

/**
 * The AWS Load Balancer Controller sets this readiness condition only on the pods of one target group
 * (https://github.com/argoproj/argo-rollouts/issues/792).
 */
const TARGET_GROUP_READINESS_GATE = /^target-health\.(alb\.ingress|elbv2)\.k8s\.aws\//;

const listReadinessGates = (spec: Partial<PodSpec>): readonly string[] =>
  listObjectItems(spec.readinessGates).flatMap(({ conditionType }) => asString(conditionType) ?? []);

/**
 * Reports an AWS target group readiness gate that the canary's pods could never satisfy.
 *
 * A gate is reported only if stable's running pods have it too, because a gate in the pod template may never reach a
 * pod. In a namespace with the gate injection label, the AWS Load Balancer Controller removes its legacy gates from new
 * pods (aws-load-balancer-controller, docs/deploy/pod_readiness_gate.md).
 */
export const checkTargetGroupReadinessGates = (
  { cache, target }: CheckContext,
  report: ReportFinding,
  stable: Deployment,
): void => {
  if (target.canaryService === null || getWorkloadKind(target).canarySource === 'borrowed') return;
  const { namespace } = target;
  const pods = listDeploymentPods(
    stable,
    cache.list(createListRef(REPLICA_SET, namespace)),
    cache.list(createListRef(POD, namespace)),
  );
  const stableGates = new Set(pods.flatMap((pod) => listReadinessGates(getPodSpec(pod))));
  const gate = listReadinessGates(getCanaryPodSpec(cache, target, stable)).find(
    (conditionType) => TARGET_GROUP_READINESS_GATE.test(conditionType) && stableGates.has(conditionType),
  );
  if (gate === undefined) return;
  const where = formatObjectRef(getDeploymentRef(target, 'stable'));
  const message = `${where} has ${toSanitizedLine(gate)} in its readinessGates. The canary's pods are not in that target group, so they would never become ready.`;
  const advice = `Remove it from the pod template, and let the controller inject the gate: \`kubectl label namespace ${namespace} elbv2.k8s.aws/pod-readiness-gate-inject=enabled\``;
  report('readiness-gate', { where, message, advice, allow: 'readinessGates' });
};

/** A pod counts as available only after `minReadySeconds`, and that must happen within `ready-timeout`. */
const checkMinReadySeconds = ({ spec, target }: CheckContext, report: ReportFinding, stable: Deployment): void => {
  const minReadyMs = 1_000 * (asBuiltInKind('Deployment', stable.object).spec?.minReadySeconds ?? 0);
  const { readyTimeoutMs } = spec;
  if (minReadyMs === 0 || 2 * minReadyMs <= readyTimeoutMs) return;
  const where = formatObjectRef(getDeploymentRef(target, 'stable'));
  const valuesText = `minReadySeconds is ${formatDuration(minReadyMs)}, and \`ready-timeout\` is ${formatDuration(readyTimeoutMs)}`;
  const advice = `Set \`ready-timeout\` to at least the pod startup time plus ${formatDuration(minReadyMs)}.`;
  if (minReadyMs >= readyTimeoutMs) {
    const message = `New pods of ${where} can never become available in time: ${valuesText}.`;
    report('min-ready-exceeds-timeout', { where, message, advice });
  } else {
    const message = `New pods of ${where} have only ${formatDuration(readyTimeoutMs - minReadyMs)} to start: ${valuesText}.`;
    report('min-ready-near-timeout', { where, message, advice });
  }
};

/**
 * Kubernetes' default for `progressDeadlineSeconds`:
 * https://kubernetes.io/docs/concepts/workloads/controllers/deployment/#progress-deadline-seconds
 */
const DEFAULT_PROGRESS_DEADLINE_MS = 600_000;

const checkProgressDeadline = ({ spec, target }: CheckContext, report: ReportFinding, stable: Deployment): void => {
  const deadlineMs = 1_000 * (asBuiltInKind('Deployment', stable.object).spec?.progressDeadlineSeconds ?? 0);
  const { readyTimeoutMs } = spec;
  // With `until: promotion`, `ready-timeout` may be long because it includes the wait for another tool to update
  // stable. A `progressDeadlineSeconds` of 10 minutes (the default) or more is then not reported as too short.
  const isTimeoutForExternalUpdate =
    spec.policy.until?.kind === 'promotion' && deadlineMs >= DEFAULT_PROGRESS_DEADLINE_MS;
  if (deadlineMs === 0 || deadlineMs >= readyTimeoutMs || isTimeoutForExternalUpdate) return;
  const where = formatObjectRef(getDeploymentRef(target, 'stable'));
  const message = `${where} has a progressDeadlineSeconds of ${formatDuration(deadlineMs)}, which is shorter than \`ready-timeout\` (${formatDuration(readyTimeoutMs)}). The shorter limit applies.`;
  const advice = 'Raise progressDeadlineSeconds, or lower `ready-timeout` to match.';
  report('progress-deadline-short', { where, message, advice });
};

const checkRevisionHistoryLimit = ({ target }: CheckContext, report: ReportFinding, stable: Deployment): void => {
  if (asBuiltInKind('Deployment', stable.object).spec?.revisionHistoryLimit !== 0) return;
  const where = formatObjectRef(getDeploymentRef(target, 'stable'));
  const message = `${where} has revisionHistoryLimit: 0, so the \`rollback\` command will not find a previous version after this release.`;
  report('revision-history-zero', { where, message, advice: 'Set revisionHistoryLimit to 1 or more.' });
};

/**
 * Checks stable's update strategy and related Deployment settings for problems that would affect users or the rollout.
 */
export const strategyCheck = defineRule({
  name: 'strategy',
  isRouteIndependent: true,
  check: (context, report) => {
    const stable = findVersionDeployment(context.cache, context.target, 'stable');
    if (stable === null) return;
    checkUpdateAvailability(context, report, stable);
    checkMinReadySeconds(context, report, stable);
    checkProgressDeadline(context, report, stable);
    if (!endsAtVerdict(context.spec)) checkRevisionHistoryLimit(context, report, stable);
    checkTargetGroupReadinessGates(context, report, stable);
  },
});
