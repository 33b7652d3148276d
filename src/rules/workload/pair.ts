import { type Finding, finding } from '../../findings/finding.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  listIn,
  listRef,
  type ObjectCache,
  objectIn,
  objectRef,
  refText,
  SERVICE,
} from '../../kube/objects/objects.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { fieldsOf, listOf } from '../../util/shape.ts';
import { selects } from '../../workloads/deployment/read/selectors.ts';
import { deploymentOf } from '../../workloads/deployment/read/shape.ts';

const pods = (count: number): string => `${count} ${count === 1 ? 'pod' : 'pods'}`;

/** Where pods are the weight, the pair's leave the Service before the first one of the new version is there. */
const capacityFindings = ({ target, plan }: Situation): readonly Finding[] => {
  const first = plan?.steps[0]?.canaryReplicas;
  if (target.pair === null || target.canaryService !== null || plan === null || first === undefined) return [];
  const { replicas } = target.pair;
  const where = refText(objectRef(DEPLOYMENT, target.namespace, target.canaryDeployment));
  const text = `${where} runs ${pods(replicas)} of the previous version, which leave the Service during the rollout. Until the canary scales up, stable's ${pods(plan.stableReplicas)} serve all traffic`;
  if (replicas === 0) return [];
  if (replicas <= first) return [finding('pair-capacity', where, text, null, { severity: 'warning' })];
  const message = `${text}. The first step restores only ${first} of them.`;
  const advice = `Scale it to ${pods(first)} or fewer first, start with a higher weight, or run more stable pods.`;
  return [finding('pair-capacity', where, message, advice, { allow: `Deployment/${target.canaryDeployment}` })];
};

/** Services of the user's that select the pair's pods and not stable's. */
const ownServices = (target: Target, cache: ObjectCache): readonly string[] => {
  const stable = objectIn(cache, objectRef(DEPLOYMENT, target.namespace, target.deployment));
  const pair = objectIn(cache, objectRef(DEPLOYMENT, target.namespace, target.canaryDeployment));
  if (stable === null || pair === null) return [];
  return listIn(cache, listRef(SERVICE, target.namespace))
    .filter((one) => selects(one, deploymentOf(pair).labels) && !selects(one, deploymentOf(stable).labels))
    .map(({ metadata }) => metadata.name)
    .filter((name) => name !== target.canaryService);
};

/** A route's backends that get requests, at any depth. An absent weight is 1. */
const backendsOf = (value: unknown): readonly string[] =>
  Object.entries(fieldsOf(value)).flatMap(([key, member]) => {
    const items = Array.isArray(member) ? listOf(member) : [member];
    if (key !== 'backendRefs') return items.flatMap(backendsOf);
    return items
      .map(fieldsOf)
      .filter(({ weight, kind }) => weight !== 0 && (kind ?? 'Service') === 'Service')
      .flatMap(({ name }) => (typeof name === 'string' ? [name] : []));
  });

const splitFindings = (route: KubeObject, target: Target, services: readonly string[]): readonly Finding[] => {
  const where = `${route.kind} ${target.namespace}/${route.metadata.name}`;
  return [...new Set(backendsOf(route['spec']))]
    .filter((name) => services.includes(name))
    .map((name) =>
      finding(
        'pair-already-routed',
        where,
        `${where} already sends requests to Service ${name}, which selects only ${target.canaryDeployment}. Those requests would reach the new version before it is analysed.`,
        `Set the weight of ${name} to 0, or remove it from the route. The rollout adds its own backend.`,
      ),
    );
};

/** Two versions kept side by side by hand. What can be seen before a plan is made is found where the target is (workloads/pair). */
export const pair: ClusterRule = {
  name: 'pair',
  reads: ({ target }) => (target.pair === null ? [] : [listRef(SERVICE, target.namespace)]),
  permissions: [],
  find: (situation, cache) => {
    const { target } = situation;
    if (target.pair === null) return [];
    const services = ownServices(target, cache);
    const routes = target.routes.map((ref) => objectIn(cache, ref)).filter((one) => one !== null);
    return [...capacityFindings(situation), ...routes.flatMap((route) => splitFindings(route, target, services))];
  },
};
