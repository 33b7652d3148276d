import { type Finding, finding } from '../../findings/finding.ts';
import type { PodSpec } from '../../kube/objects/built-in.ts';
import { listIn, listRef, type ObjectCache, POD, REPLICA_SET, refText } from '../../kube/objects/objects.ts';
import { entriesOf, podSpecOf } from '../../kube/objects/pods.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { kindOf } from '../../rollout/model/workload-kind.ts';
import { textOf } from '../../util/shape.ts';
import { deploymentRef } from '../../workloads/deployment/canary/arms.ts';
import { newPodSpec } from '../../workloads/deployment/capacity.ts';
import { podsOf } from '../../workloads/deployment/read/discovery.ts';
import { type Deployment, plain } from '../../workloads/deployment/read/shape.ts';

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
  const message = `${where} has ${plain(gate)} among its readinessGates: the canary's pods are not in that target group, and would never be ready.`;
  const advice = `Take it out of the template, and let the controller give each pod its own: \`kubectl label namespace ${namespace} elbv2.k8s.aws/pod-readiness-gate-inject=enabled\``;
  return [finding('readiness-gate', where, message, advice, { allow: 'readinessGates' })];
};
