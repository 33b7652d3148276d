import { createFinding, type Finding } from '../../findings/finding.ts';
import {
  createListRef,
  createObjectRef,
  DEPLOYMENT,
  formatObjectRef,
  getCachedList,
  getCachedObject,
  type KubeObject,
  type ObjectCache,
  SERVICE,
} from '../../kube/objects/objects.ts';
import type { Target } from '../../model/plan.ts';
import type { ClusterCheck, RuleContext } from '../../ports/rule.ts';
import { asArray, asRecord } from '../../util/shape.ts';
import { serviceSelectsLabels } from '../../workloads/deployment/read/selectors.ts';
import { parseDeployment } from '../../workloads/deployment/read/shape.ts';

const formatPodCount = (count: number): string => `${count} ${count === 1 ? 'pod' : 'pods'}`;

/**
 * With `route: replicas`, the existing canary Deployment's pods leave the Service before the first new pod is ready,
 * which reduces capacity.
 */
const checkExistingCanaryCapacity = ({ target, plan }: RuleContext): readonly Finding[] => {
  const firstStepReplicas = plan?.steps[0]?.canaryReplicas;
  if (target.pair === null || target.canaryService !== null || plan === null || firstStepReplicas === undefined)
    return [];
  const { replicas } = target.pair;
  const where = formatObjectRef(createObjectRef(DEPLOYMENT, target.namespace, target.canaryDeployment));
  const text = `${where} runs ${formatPodCount(replicas)} of the previous version, which leave the Service during the rollout. Until the canary scales up, stable's ${formatPodCount(plan.stableReplicas)} serve all traffic`;
  if (replicas === 0) return [];
  if (replicas <= firstStepReplicas)
    return [createFinding('pair-capacity', where, text, null, { severity: 'warning' })];
  const message = `${text}. The first step restores only ${firstStepReplicas} of them.`;
  const advice = `Scale it to ${formatPodCount(firstStepReplicas)} or fewer first, start with a higher weight, or run more stable pods.`;
  return [createFinding('pair-capacity', where, message, advice, { allow: `Deployment/${target.canaryDeployment}` })];
};

/** Lists the user's Services that select the existing canary Deployment's pods but not stable's. */
const listCanaryOnlyServices = (target: Target, cache: ObjectCache): readonly string[] => {
  const stable = getCachedObject(cache, createObjectRef(DEPLOYMENT, target.namespace, target.deployment));
  const canary = getCachedObject(cache, createObjectRef(DEPLOYMENT, target.namespace, target.canaryDeployment));
  if (stable === null || canary === null) return [];
  return getCachedList(cache, createListRef(SERVICE, target.namespace))
    .filter(
      (service) =>
        serviceSelectsLabels(service, parseDeployment(canary).labels) &&
        !serviceSelectsLabels(service, parseDeployment(stable).labels),
    )
    .map(({ metadata }) => metadata.name)
    .filter((name) => name !== target.canaryService);
};

/** Lists the backend Services of a route that receive requests, at any depth. A missing weight counts as 1. */
const listActiveBackendServices = (value: unknown): readonly string[] =>
  Object.entries(asRecord(value)).flatMap(([key, member]) => {
    const items = Array.isArray(member) ? asArray(member) : [member];
    if (key !== 'backendRefs') return items.flatMap(listActiveBackendServices);
    return items
      .map(asRecord)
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
      createFinding(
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
export const existingCanaryCheck: ClusterCheck = {
  name: 'pair',
  reads: ({ target }) => (target.pair === null ? [] : [createListRef(SERVICE, target.namespace)]),
  permissions: [],
  find: (context, cache) => {
    const { target } = context;
    if (target.pair === null) return [];
    const services = listCanaryOnlyServices(target, cache);
    const routes = target.routes.map((ref) => getCachedObject(cache, ref)).filter((route) => route !== null);
    return [
      ...checkExistingCanaryCapacity(context),
      ...routes.flatMap((route) => checkRouteAlreadyReachesCanary(route, target, services)),
    ];
  },
};
