import { type Finding, finding } from '../../findings/finding.ts';
import { asKind, type PodSpec } from '../../kube/objects/built-in.ts';
import { listIn, listRef, type ObjectCache, POD, REPLICA_SET, refText } from '../../kube/objects/objects.ts';
import { entriesOf, podSpecOf } from '../../kube/objects/pods.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import type { Plan, Target } from '../../rollout/model/plan.ts';
import { kindOf } from '../../rollout/model/workload-kind.ts';
import { formatDuration } from '../../util/format.ts';
import { textOf } from '../../util/shape.ts';
import { ALL_TRAFFIC } from '../../util/units.ts';
import { deploymentIn, deploymentRef } from '../../workloads/deployment/canary/arms.ts';
import { newPodSpec } from '../../workloads/deployment/capacity.ts';
import { podsOf } from '../../workloads/deployment/read/discovery.ts';
import { type Deployment, fenceposts, isRecreate, plain } from '../../workloads/deployment/read/shape.ts';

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

/**
 * Whether stable is updated while the canary has all traffic, so that only clients that bypass the route are affected.
 */
const isAside = ({ plan }: Situation): boolean =>
  plan?.abilities.allTraffic === true && plan.promoteAt === 'all-traffic';

const REST = 'requests that bypass the route or reuse an open connection to stable would fail';

const allowable = (context: Context, allow: string): Pick<Finding, 'allow'> => (isAside(context) ? { allow } : {});
const consequence = (context: Context): string =>
  isAside(context) ? ` The canary has all routed traffic by then, but ${REST}.` : '';

/** What gives the Deployment a strategy that leaves no gap. */
const command = ({ target }: Situation): string => {
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
  return `\`kubectl -n ${target.namespace} patch deployment ${target.deployment} -p '${JSON.stringify({ spec: { strategy } })}'\`, and make the same change in your chart or manifest`;
};

/** Whether it may be allowed depends on the plan. */
const mayBeAllowed = ({ plan, spec }: Context): boolean =>
  plan === null && spec.surroundings.allow.some((one) => one.toLowerCase() === 'recreate');

const recreate = (context: Context): readonly Finding[] => {
  if (!isRecreate(context.stable) || mayBeAllowed(context)) return [];
  const message = `${context.where} uses the Recreate strategy, so promotion would stop every stable pod before a new one starts.${consequence(context)}`;
  const advice = `Use RollingUpdate: ${command(context)}.`;
  return [finding('strategy-recreate', context.where, message, advice, allowable(context, 'Recreate'))];
};

/** Where pods are the weight, the canary's stay until stable is updated: from half of the traffic on they are as many. */
const isCovered = ({ abilities, steps }: Plan): boolean =>
  abilities.unit === 'pods' && (steps.at(-1)?.weight ?? 0) >= ALL_TRAFFIC / 2;

const unavailable = (context: Context): readonly Finding[] => {
  const { stable, plan } = context;
  const { unavailable: missing, surge } = fenceposts(stable);
  if (plan === null || isRecreate(stable) || stable.replicas === 0 || missing < stable.replicas) return [];
  const pods = stable.replicas === 1 ? 'its only pod' : `all ${stable.replicas} pods`;
  const allows = `allows ${pods} to be unavailable during an update (maxUnavailable and maxSurge)`;
  const advice = `Set maxUnavailable: 0 and maxSurge: 1: ${command(context)}.`;
  // Without a surge it says what Recreate says: two versions must not run together.
  const alone = `${context.where} ${allows}, so the canary's pods may be the only ones serving during promotion.`;
  if (surge > 0 && isCovered(plan)) return [finding('strategy-canary-serves-alone', context.where, alone, advice)];
  const message = `${context.where} ${allows}, so promotion could leave stable without a ready pod.${consequence(context)}`;
  return [finding('strategy-max-unavailable', context.where, message, advice, allowable(context, 'maxUnavailable'))];
};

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
      ...[recreate, unavailable, minReady, progressDeadline, history].flatMap((check) => check(context)),
      ...gateFindings(cache, situation.target, stable),
    ];
  },
};
