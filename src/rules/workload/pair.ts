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

const formatPodCount = (count: number): string => `${count} ${count === 1 ? 'pod' : 'pods'}`;

/**
 * With `route: replicas`, the existing canary Deployment's pods leave the Service before the first new pod is ready,
 * which reduces capacity.
 */
const checkExistingCanaryCapacity = ({ target, plan }: Situation): readonly Finding[] => {
  const firstStepReplicas = plan?.steps[0]?.canaryReplicas;
  if (target.pair === null || target.canaryService !== null || plan === null || firstStepReplicas === undefined)
    return [];
  const { replicas } = target.pair;
  const where = refText(objectRef(DEPLOYMENT, target.namespace, target.canaryDeployment));
  const text = `${where} runs ${formatPodCount(replicas)} of the previous version, which leave the Service during the rollout. Until the canary scales up, stable's ${formatPodCount(plan.stableReplicas)} serve all traffic`;
  if (replicas === 0) return [];
  if (replicas <= firstStepReplicas) return [finding('pair-capacity', where, text, null, { severity: 'warning' })];
  const message = `${text}. The first step restores only ${firstStepReplicas} of them.`;
  const advice = `Scale it to ${formatPodCount(firstStepReplicas)} or fewer first, start with a higher weight, or run more stable pods.`;
  return [finding('pair-capacity', where, message, advice, { allow: `Deployment/${target.canaryDeployment}` })];
};

/** Lists the user's Services that select the existing canary Deployment's pods but not stable's. */
const listCanaryOnlyServices = (target: Target, cache: ObjectCache): readonly string[] => {
  const stable = objectIn(cache, objectRef(DEPLOYMENT, target.namespace, target.deployment));
  const canary = objectIn(cache, objectRef(DEPLOYMENT, target.namespace, target.canaryDeployment));
  if (stable === null || canary === null) return [];
  return listIn(cache, listRef(SERVICE, target.namespace))
    .filter(
      (service) => selects(service, deploymentOf(canary).labels) && !selects(service, deploymentOf(stable).labels),
    )
    .map(({ metadata }) => metadata.name)
    .filter((name) => name !== target.canaryService);
};

/** Lists the backend Services of a route that receive requests, at any depth. A missing weight counts as 1. */
const listActiveBackendServices = (value: unknown): readonly string[] =>
  Object.entries(fieldsOf(value)).flatMap(([key, member]) => {
    const items = Array.isArray(member) ? listOf(member) : [member];
    if (key !== 'backendRefs') return items.flatMap(listActiveBackendServices);
    return items
      .map(fieldsOf)
      .filter(({ weight, kind }) => weight !== 0 && (kind ?? 'Service') === 'Service')
      .flatMap(({ name }) => (typeof name === 'string' ? [name] : []));
  });

const checkRouteAlreadyReachesCanary = (
  route: KubeObject,
  target: Target,
  services: readonly string[],
): readonly Finding[] => {
  const where = `${route.kind} ${target.namespace}/${route.metadata.name}`;
  return [...new Set(listActiveBackendServices(route['spec']))]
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

/**
 * Checks a canary Deployment that the user maintains (`canary-deployment`). Problems that need no plan are detected
 * earlier, when `src/workloads` resolves the target.
 */
export const pair: ClusterRule = {
  name: 'pair',
  reads: ({ target }) => (target.pair === null ? [] : [listRef(SERVICE, target.namespace)]),
  permissions: [],
  find: (context, cache) => {
    const { target } = context;
    if (target.pair === null) return [];
    const services = listCanaryOnlyServices(target, cache);
    const routes = target.routes.map((ref) => objectIn(cache, ref)).filter((route) => route !== null);
    return [
      ...checkExistingCanaryCapacity(context),
      ...routes.flatMap((route) => checkRouteAlreadyReachesCanary(route, target, services)),
    ];
  },
};
