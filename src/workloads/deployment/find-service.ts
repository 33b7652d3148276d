// Finds stable's Service, and detects other workloads behind it.

import { createFinding, type Finding } from '../../findings/finding.ts';
import { asBuiltInKind } from '../../kube/objects/built-in.ts';
import { COPIED_RESOURCE_KINDS } from '../../kube/objects/copied-kinds.ts';
import { getImageRepository } from '../../kube/objects/image-name.ts';
import {
  createListRef,
  findControllerOwnerRef,
  getCachedList,
  type KubeObject,
  type ObjectCache,
} from '../../kube/objects/objects.ts';
import { getPodSpec, hasPodFinished, listObjectItems } from '../../kube/objects/pods.ts';
import type { ServiceSubsets } from '../../model/plan.ts';
import type { Workload } from '../../ports/workload.ts';
import { formatNameSuggestion } from '../../util/name-suggestions.ts';
import { asRecord, asString, toCanonicalJson } from '../../util/shape.ts';
import { canRuleHostMatchService, includesAllLabels } from './canary/destination-rules.ts';
import {
  type Discovery,
  isCreatedByThisRollout,
  listDeploymentPods,
  readDiscoveryFromCache,
} from './read/discovery.ts';
import { canPodReceiveServiceTraffic } from './read/ports.ts';
import { getServiceSelector, serviceSelectsLabels } from './read/selectors.ts';
import { asRecordArray, asStringMap, type Deployment, toSanitizedLine } from './read/shape.ts';

export interface ServiceChoice {
  /** Stable's Service. Null if no Service is needed, or if none was found, which a finding then reports. */
  readonly service: KubeObject | null;
  readonly findings: readonly Finding[];
}

const rejectServiceChoice = (...args: Parameters<typeof createFinding>): ServiceChoice => ({
  service: null,
  findings: [createFinding(...args)],
});

const formatServiceNames = (services: readonly KubeObject[]): string =>
  services
    .map(({ metadata }) => metadata.name)
    .sort()
    .join(', ');

/** Lists the labels that a Service's selector requires and the Deployment's pods lack. */
export const listMissingSelectorLabels = (
  service: KubeObject,
  { labels }: Deployment,
): readonly (readonly [key: string, value: string])[] =>
  Object.entries(getServiceSelector(service)?.matchLabels ?? {}).filter(([key, value]) => labels[key] !== value);

export const formatLabelPairs = (labels: ReturnType<typeof listMissingSelectorLabels>): string =>
  toSanitizedLine(labels.map(([key, value]) => `${key}=${value}`).join(', '));

/**
 * Describes a Service that would select stable's pods, except that it also requires label keys that the pods lack.
 * Other tools leave such labels in a selector, such as Argo Rollouts' `rollouts-pod-template-hash`. If only the values
 * differ, the Service belongs to another app.
 */
const describeNearlyMatchingService = (discovery: Discovery, stable: Deployment): string | null => {
  const nearMatch = discovery.services.find((service) => {
    const missingLabels = listMissingSelectorLabels(service, stable);
    const selectorSize = Object.keys(getServiceSelector(service)?.matchLabels ?? {}).length;
    return (
      missingLabels.length > 0 &&
      missingLabels.length < selectorSize &&
      missingLabels.every(([key]) => !(key in stable.labels))
    );
  });
  return nearMatch === undefined
    ? describeSameNameService(discovery, stable)
    : `Service ${nearMatch.metadata.name} almost matches, but also requires ${formatLabelPairs(listMissingSelectorLabels(nearMatch, stable))}, which the pods lack. Remove that from its selector.`;
};

const describeSameNameService = (discovery: Discovery, stable: Deployment): string | null => {
  const service = discovery.services.find(({ metadata }) => metadata.name === stable.name);
  if (service === undefined) return null;
  const missingLabels = listMissingSelectorLabels(service, stable);
  if (missingLabels.length === 0)
    return `Service ${stable.name} has no selector. Set it to the pods' labels (${formatLabelPairs(Object.entries(stable.labels))}).`;
  const conflictingLabels = Object.entries(stable.labels).filter(([key]) =>
    missingLabels.some(([other]) => other === key),
  );
  const mismatchText =
    conflictingLabels.length === 0 ? 'lack that label' : `have ${formatLabelPairs(conflictingLabels)}`;
  return `Service ${stable.name} selects ${formatLabelPairs(missingLabels)}, but the pods ${mismatchText}. Fix its selector, or set \`deployment\` to the Deployment that it selects.`;
};

const findServiceByName = (
  discovery: Discovery,
  stable: Deployment,
  name: string,
  matchingServices: readonly KubeObject[],
): ServiceChoice => {
  const where = `Service ${discovery.request.namespace}/${name}`;
  const service = discovery.services.find(({ metadata }) => metadata.name === name);
  if (service === undefined) {
    const serviceNames = discovery.services.map(({ metadata }) => metadata.name);
    const advice = formatNameSuggestion(name, serviceNames, 'The namespace', 'The namespace has no Service.');
    return rejectServiceChoice('service-missing', where, `${where} does not exist.`, advice);
  }
  if (serviceSelectsLabels(service, stable.labels)) return { service, findings: [] };
  const missingLabels = listMissingSelectorLabels(service, stable);
  const noMatchAdvice =
    missingLabels.length === 0
      ? 'No Service in the namespace selects them.'
      : `It selects ${formatLabelPairs(missingLabels)}, which the pods lack.`;
  const advice =
    matchingServices.length === 0
      ? noMatchAdvice
      : `These Services select them: ${formatServiceNames(matchingServices)}.`;
  const message =
    getServiceSelector(service) === null
      ? `${where} has no selector, so its endpoints cannot be copied for the canary.`
      : `${where} does not select the pods of Deployment ${stable.name}.`;
  return rejectServiceChoice('service-selector-mismatch', where, message, advice);
};

const listServicesSelectingStable = (discovery: Discovery, stable: Deployment): readonly KubeObject[] =>
  discovery.services.filter(
    (service) => !isCreatedByThisRollout(service, discovery.request) && serviceSelectsLabels(service, stable.labels),
  );

export const listStableServiceNames: Workload['services'] = (cache, request) => {
  const discovery = readDiscoveryFromCache(cache, request);
  return discovery.stable === null
    ? []
    : listServicesSelectingStable(discovery, discovery.stable).map(({ metadata }) => metadata.name);
};

/**
 * A headless Service usually exists for peer discovery or scraping, so it is chosen only if there is no other Service.
 */
const isHeadlessService = (service: KubeObject): boolean =>
  asBuiltInKind('Service', service).spec?.clusterIP === 'None';

/**
 * Narrows down the candidate Services when no route identified one (`preflight/choose-route.ts`). With `route:
 * replicas`, Services with the same selector are equivalent.
 */
const selectPlausibleServices = (
  discovery: Discovery,
  stable: Deployment,
  matchingServices: readonly KubeObject[],
): readonly KubeObject[] => {
  const nonHeadless = matchingServices.filter((service) => !isHeadlessService(service));
  const candidates = nonHeadless.length === 0 ? matchingServices : nonHeadless;
  const selectors = new Set(candidates.map((service) => toCanonicalJson(getServiceSelector(service))));
  if (discovery.request.unit === 'requests' || selectors.size > 1) return candidates;
  const [first] = [...candidates].sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  const [preferredService = first] = candidates.filter(({ metadata }) => metadata.name === stable.name);
  return preferredService === undefined ? [] : [preferredService];
};

const serviceSelectsAnyPods = ({ deployments, pods }: Discovery, service: KubeObject): boolean =>
  [...deployments, ...pods.map(({ metadata }) => metadata)].some(({ labels = {} }) =>
    serviceSelectsLabels(service, labels),
  );

const QUEUE_WORKER_ADVICE = 'Routing requires a Service. For queue workers, use `route: replicas`.';
const MAX_LISTED_EMPTY_SERVICES = 3;

/** A Service that selects no pods may have been intended for stable, whatever its name. */
const describeServicesWithoutPods = (discovery: Discovery, stable: Deployment): string => {
  const descriptions = discovery.services
    .filter(
      (service) => listMissingSelectorLabels(service, stable).length > 0 && !serviceSelectsAnyPods(discovery, service),
    )
    .slice(0, MAX_LISTED_EMPTY_SERVICES)
    .map(
      (service) =>
        `Service ${service.metadata.name} requires ${formatLabelPairs(listMissingSelectorLabels(service, stable))} and selects no pods`,
    );
  return descriptions.length === 0
    ? QUEUE_WORKER_ADVICE
    : `${descriptions.join('; ')}. If it should select this Deployment, fix its selector. The pods have ${formatLabelPairs(Object.entries(stable.labels))}. ${QUEUE_WORKER_ADVICE}`;
};

/**
 * Pods without a Service are treated as queue workers. An empty Service with the Deployment's name suggests a broken
 * selector instead.
 */
const checkSameNameServiceHasPods = (discovery: Discovery, stable: Deployment): readonly Finding[] => {
  const service = discovery.services.find(({ metadata }) => metadata.name === stable.name);
  if (service === undefined || listMissingSelectorLabels(service, stable).length === 0) return [];
  if (serviceSelectsAnyPods(discovery, service)) return [];
  const where = `Service ${discovery.request.namespace}/${stable.name}`;
  const message = `${where} selects no pods, so neither version gets requests through it.`;
  return [createFinding('service-selects-no-pods', where, message, describeSameNameService(discovery, stable))];
};

const findServiceByPodLabels = (
  discovery: Discovery,
  stable: Deployment,
  matchingServices: readonly KubeObject[],
): ServiceChoice => {
  const where = `Deployment ${discovery.request.namespace}/${stable.name}`;
  const [firstCandidate, ...others] = selectPlausibleServices(discovery, stable, matchingServices);
  if (firstCandidate !== undefined && others.length === 0) return { service: firstCandidate, findings: [] };
  if (firstCandidate !== undefined) {
    const message = `${matchingServices.length} Services select the pods of ${where}: ${formatServiceNames(matchingServices)}.`;
    const replicasHint =
      discovery.request.unit === 'pods' ? '' : ' Without a route, set `route: replicas` to split by pod count.';
    return rejectServiceChoice(
      'service-ambiguous',
      where,
      message,
      `Set \`service\` to the Service that the route points to.${replicasHint}`,
    );
  }
  if (discovery.request.unit === 'pods')
    return { service: null, findings: checkSameNameServiceHasPods(discovery, stable) };
  return rejectServiceChoice(
    'service-none-found',
    where,
    `No Service in namespace ${discovery.request.namespace} selects the pods of ${where}.`,
    describeNearlyMatchingService(discovery, stable) ?? describeServicesWithoutPods(discovery, stable),
  );
};

/** Finds the Service that sends traffic to stable, by name if `service` is set, and otherwise by its selector. */
export const findStableService = (discovery: Discovery, stable: Deployment): ServiceChoice => {
  const matchingServices = listServicesSelectingStable(discovery, stable);
  const { service: name } = discovery.request;
  return name === null
    ? findServiceByPodLabels(discovery, stable, matchingServices)
    : findServiceByName(discovery, stable, name, matchingServices);
};

const isJobPod = (pod: KubeObject): boolean => findControllerOwnerRef(pod)?.kind === 'Job';

/** A second Deployment with the same image repository is probably the user's own replica-based canary. */
const sharesImageRepository = (stable: Deployment, other: Deployment): boolean =>
  other.containers.some(({ image }) =>
    stable.containers.some((container) => getImageRepository(container.image) === getImageRepository(image)),
  );

export const hasContainerPorts = ({ template }: Deployment): boolean =>
  listObjectItems(getPodSpec(template).containers).some(({ ports }) => listObjectItems(ports).length > 0);

const buildSharedServiceAdvice = (
  { request }: Discovery,
  stable: Deployment,
  others: readonly Deployment[],
): string => {
  const dedicatedServiceAdvice = `the route to a Service that selects only this Deployment's pods. To create one, run \`kubectl -n ${request.namespace} expose deployment ${stable.name} --name=${stable.name}-only\`.`;
  const [first, ...rest] = others;
  if (first === undefined) return `Point ${dedicatedServiceAdvice}`;
  const imageHint = request.version.kind === 'manifest' ? ', with `image` instead of `manifest`' : '';
  if (rest.length === 0 && request.unit === 'pods' && sharesImageRepository(stable, first))
    return `If ${first.name} is your canary, set \`canary-deployment: ${first.name}\`${imageHint}.`;
  if (request.unit === 'requests' && sharesImageRepository(stable, first) && hasContainerPorts(first))
    return `If ${first.name} is another version with its own users, give each version its own route backend (a Service, or an Istio subset). If it is idle, scale it to 0: \`kubectl -n ${request.namespace} scale deployment ${first.name} --replicas=0\`. If it should not get requests, point ${dedicatedServiceAdvice}`;
  return `If ${first.name} is a background worker, use a named port in the Service (\`targetPort: http\`) and in the serving pods. If it is idle, scale it to 0: \`kubectl -n ${request.namespace} scale deployment ${first.name} --replicas=0\`. Otherwise, point ${dedicatedServiceAdvice}`;
};

const JOB_PODS_ADVICE =
  "They belong to a Job, and receive some requests because the Service has a numeric targetPort. Change the labels in the Job's pod template, or use a named port: `targetPort: http`.";

/**
 * Finds the other recipients of the Service's traffic: Deployments that have replicas, and stray pods that belong to
 * none of them.
 */
const findOtherWorkloadsBehindService = (
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject,
): { readonly others: readonly Deployment[]; readonly strays: readonly KubeObject[] } => {
  const canaryDeployments = discovery.deployments.filter(
    ({ name, object }) =>
      isCreatedByThisRollout(object, discovery.request) || name === discovery.request.canaryDeployment,
  );
  const others = discovery.deployments.filter(
    (deployment) =>
      deployment.name !== stable.name &&
      !canaryDeployments.includes(deployment) &&
      deployment.replicas > 0 &&
      serviceSelectsLabels(service, deployment.labels) &&
      canPodReceiveServiceTraffic(service, deployment.template['spec']),
  );
  const knownPods = new Set(
    [stable, ...canaryDeployments, ...others].flatMap((deployment) =>
      listDeploymentPods(deployment, discovery.replicaSets, discovery.pods),
    ),
  );
  const strays = discovery.pods.filter(
    (pod) =>
      !knownPods.has(pod) &&
      pod.metadata.deletionTimestamp === undefined &&
      !hasPodFinished(pod) &&
      serviceSelectsLabels(service, pod.metadata.labels ?? {}) &&
      canPodReceiveServiceTraffic(service, pod['spec']),
  );
  return { others, strays };
};

/**
 * Reports a Service that also selects other workloads' pods. Its traffic does not all go to stable, so neither a canary
 * weight nor a comparison with stable would be meaningful.
 */
const checkServiceNotShared = (discovery: Discovery, stable: Deployment, service: KubeObject): readonly Finding[] => {
  const { others, strays } = findOtherWorkloadsBehindService(discovery, stable, service);
  const workloadNames = [
    ...others.map(({ name }) => `Deployment ${name}`),
    ...strays.slice(0, 3).map((pod) => `pod ${pod.metadata.name}`),
  ];
  if (workloadNames.length === 0) return [];
  const where = `Service ${discovery.request.namespace}/${service.metadata.name}`;
  const message = `${where} selects the pods of Deployment ${stable.name} and also those of ${workloadNames.join(', ')}, so not all of its traffic goes to stable.`;
  const advice =
    others.length === 0 && strays.every(isJobPod)
      ? JOB_PODS_ADVICE
      : buildSharedServiceAdvice(discovery, stable, others);
  return [createFinding('service-shared', where, message, advice)];
};

export interface SharedServiceResult {
  /** Unset if the Service selects only stable's pods, or if a finding rejects the shared Service. */
  readonly subsets?: ServiceSubsets;
  readonly findings: readonly Finding[];
}

const METRICS_BY_PODS_ADVICE =
  'Select metrics by `{{pods}}` or `{{deployment}}`. With `{{service}}`, the other pods would count as stable.';

/**
 * If Istio subsets separate the versions, the other pods are neither workers nor idle. The advice is then to route by
 * subset.
 */
const withSubsetRoutingAdvice = (refusal: Finding, { request }: Discovery, { own }: ServiceSubsets): Finding =>
  request.unit === 'pods'
    ? refusal
    : {
        ...refusal,
        advice: `Route by subsets in a VirtualService, and set \`route\` to it. Then only traffic to \`subset: ${toSanitizedLine(own[0] ?? '')}\` is split. For other routers, give these pods their own Service.`,
      };

/**
 * A Service that also selects other workloads' pods is supported only if the router uses subsets, and one subset
 * contains only stable's pods.
 */
export const resolveSharedService = (
  cache: ObjectCache,
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject | null,
): SharedServiceResult => {
  if (service === null) return { findings: [] };
  const refusals = checkServiceNotShared(discovery, stable, service);
  const { bySubsets, canaryDeployment, namespace } = discovery.request;
  const canUseSubsets = refusals.length > 0 && canaryDeployment === null;
  const subsets = canUseSubsets ? classifyIstioSubsets(cache, discovery, stable, service) : null;
  if (subsets === null) return { findings: refusals };
  if (bySubsets !== true)
    return { findings: refusals.map((refusal) => withSubsetRoutingAdvice(refusal, discovery, subsets)) };
  const where = `Service ${namespace}/${service.metadata.name}`;
  const message = `${where} also selects other workloads' pods. Only traffic to subset ${toSanitizedLine(subsets.own.join(', '))} is split.`;
  const advice = discovery.request.metricsByService === true ? METRICS_BY_PODS_ADVICE : null;
  return { subsets, findings: [createFinding('service-split-by-subset', where, message, advice)] };
};

/**
 * Sorts the Service's DestinationRule subsets into those with only stable's pods and those without any. Returns null if
 * no subset has only stable's pods.
 * https://istio.io/latest/docs/reference/config/networking/destination-rule/#Subset
 */
const classifyIstioSubsets = (
  cache: ObjectCache,
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject,
): ServiceSubsets | null => {
  const { namespace } = discovery.request;
  const { others, strays } = findOtherWorkloadsBehindService(discovery, stable, service);
  const foreignPodLabels = [
    ...others.map(({ labels }) => labels),
    ...strays.map(({ metadata }) => metadata.labels ?? {}),
  ];
  const allSubsets = getCachedList(cache, createListRef(COPIED_RESOURCE_KINDS.DestinationRule, namespace))
    .filter((rule) => canRuleHostMatchService(rule, service.metadata.name, namespace))
    .flatMap((rule) => asRecordArray(asRecord(rule['spec'])['subsets']))
    .map(({ name, labels }) => ({ name: asString(name) ?? '', labels: asStringMap(labels) }));
  // Several DestinationRules may define the same subset name for different callers, so every definition must qualify.
  const listSubsetNamesWhere = (predicate: (labels: ServiceSubsets['labels']) => boolean): readonly string[] =>
    [...new Set(allSubsets.map(({ name }) => name))].filter((name) =>
      allSubsets.every((subset) => subset.name !== name || predicate(subset.labels)),
    );
  const stableSubsets = listSubsetNamesWhere(
    (labels) =>
      includesAllLabels(stable.labels, labels) && !foreignPodLabels.some((pod) => includesAllLabels(pod, labels)),
  );
  const firstStableSubset = allSubsets.find(({ name }) => stableSubsets.includes(name));
  if (firstStableSubset === undefined) return null;
  return {
    own: stableSubsets,
    foreign: listSubsetNamesWhere((labels) => !includesAllLabels(stable.labels, labels)),
    labels: firstStableSubset.labels,
  };
};
