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
 * The controller sets such a condition only on the pods of that one target group
 * (https://github.com/argoproj/argo-rollouts/issues/792).
 */
const OF_TARGET_GROUP = /^target-health\.(alb\.ingress|elbv2)\.k8s\.aws\//;

const gatesOf = (spec: Partial<PodSpec>): readonly string[] =>
  entriesOf(spec.readinessGates).flatMap(({ conditionType }) => textOf(conditionType) ?? []);

/**
 * In a namespace with the label the controller takes its old gates out of each new pod (aws-load-balancer-controller,
 * docs/deploy/pod_readiness_gate.md): only a gate that stable's pods have too is waited for.
 */
export const gateFindings = (cache: ObjectCache, target: Target, stable: Deployment): readonly Finding[] => {
  if (target.canaryService === null || kindOf(target).canary === 'borrowed') return [];
  const { namespace } = target;
  const pods = podsOf(stable, listIn(cache, listRef(REPLICA_SET, namespace)), listIn(cache, listRef(POD, namespace)));
  const kept = new Set(pods.flatMap((pod) => gatesOf(podSpecOf(pod))));
  const gate = gatesOf(newPodSpec(cache, target, stable)).find((one) => OF_TARGET_GROUP.test(one) && kept.has(one));
  if (gate === undefined) return [];
  const where = refText(deploymentRef(target, 'stable'));
  const message = `${where} has ${plain(gate)} in its readinessGates. The canary's pods are not in that target group, so they would never become ready.`;
  const advice = `Remove it from the pod template, and let the controller inject the gate: \`kubectl label namespace ${namespace} elbv2.k8s.aws/pod-readiness-gate-inject=enabled\``;
  return [finding('readiness-gate', where, message, advice, { allow: 'readinessGates' })];
};

type Context = Situation & { readonly stable: Deployment; readonly where: string };

/** Pods count once they are available, and `ready-timeout` ends the wait for that. */
const minReady = (context: Context): readonly Finding[] => {
  const ms = 1_000 * (asKind('Deployment', context.stable.object).spec?.minReadySeconds ?? 0);
  const limit = context.spec.readyTimeoutMs;
  if (ms === 0 || 2 * ms <= limit) return [];
  const numbers = `minReadySeconds is ${formatDuration(ms)}, and \`ready-timeout\` is ${formatDuration(limit)}`;
  const advice = `Set \`ready-timeout\` to at least the pod startup time plus ${formatDuration(ms)}.`;
  const { where } = context;
  const never = `New pods of ${where} can never become available in time: ${numbers}.`;
  if (ms >= limit) return [finding('min-ready-exceeds-timeout', where, never, advice)];
  const message = `New pods of ${where} have only ${formatDuration(limit - ms)} to start: ${numbers}.`;
  return [finding('min-ready-near-timeout', where, message, advice)];
};

/** https://kubernetes.io/docs/concepts/workloads/controllers/deployment/#progress-deadline-seconds */
const USUAL_DEADLINE_MS = 600_000;

const progressDeadline = (context: Context): readonly Finding[] => {
  const ms = 1_000 * (asKind('Deployment', context.stable.object).spec?.progressDeadlineSeconds ?? 0);
  const limit = context.spec.readyTimeoutMs;
  // With `until: promotion`, a long timeout is for the external update of stable, not for slow pods.
  const isForOthers = context.spec.conduct.until?.kind === 'promotion' && ms >= USUAL_DEADLINE_MS;
  if (ms === 0 || ms >= limit || isForOthers) return [];
  const message = `${context.where} has a progressDeadlineSeconds of ${formatDuration(ms)}, which is shorter than \`ready-timeout\` (${formatDuration(limit)}). The shorter limit applies.`;
  const advice = 'Raise progressDeadlineSeconds, or lower `ready-timeout` to match.';
  return [finding('progress-deadline-short', context.where, message, advice)];
};

const history = ({ stable, where }: Context): readonly Finding[] => {
  if (asKind('Deployment', stable.object).spec?.revisionHistoryLimit !== 0) return [];
  const message = `${where} has revisionHistoryLimit: 0, so \`command: rollback\` will not find a previous version after this release.`;
  return [finding('revision-history-zero', where, message, 'Set revisionHistoryLimit to 1 or more.')];
};

/** How stable is updated, and whether users would notice. */
export const strategy: ClusterRule = {
  name: 'strategy',
  withoutRoute: true,
  reads: () => [],
  permissions: [],
  find: (situation: Situation, cache: ObjectCache) => {
    const stable = deploymentIn(cache, situation.target, 'stable');
    if (stable === null) return [];
    const context: Context = { ...situation, stable, where: refText(deploymentRef(situation.target, 'stable')) };
    return [
      ...findUpdateGap(situation, stable, context.where),
      ...[minReady, progressDeadline, history].flatMap((check) => check(context)),
      ...gateFindings(cache, situation.target, stable),
    ];
  },
};
