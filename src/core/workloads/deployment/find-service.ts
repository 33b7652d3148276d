// Finds stable's Service, or explains why none fits.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import type { Deployment } from '../../../base/kube/deployment.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { getServiceSelector, serviceSelectsLabels } from '../../../base/kube/selecting.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import type { Workload } from '../../../base/ports/workload.ts';
import { formatNameSuggestion } from '../../../base/util/name-suggestions.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { type Discovery, isCreatedByThisRollout, readNamespaceObjectsFromCache } from './read/discovery.ts';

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
 * Other tools leave extra labels in a selector, such as Argo Rollouts' `rollouts-pod-template-hash`. A Service whose
 * selector differs in a value is taken to belong to another app, unless it has stable's name.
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
    ? describeSameNameServiceSelectorMismatch(discovery, stable)
    : `Service ${nearMatch.metadata.name} almost matches, but also requires ${formatLabelPairs(listMissingSelectorLabels(nearMatch, stable))}, which the pods lack. Remove that from its selector.`;
};

const describeSameNameServiceSelectorMismatch = (discovery: Discovery, stable: Deployment): string | null => {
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
  report: ReportFinding,
): KubeObject | null => {
  const where = `Service ${discovery.request.namespace}/${name}`;
  const service = discovery.services.find(({ metadata }) => metadata.name === name);
  if (service === undefined) {
    const serviceNames = discovery.services.map(({ metadata }) => metadata.name);
    const advice = formatNameSuggestion(name, serviceNames, 'The namespace', 'The namespace has no Service.');
    report('service-missing', { where, message: `${where} does not exist.`, advice });
    return null;
  }
  if (serviceSelectsLabels(service, stable.labels)) return service;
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
  report('service-selector-mismatch', { where, message, advice });
  return null;
};

const listServicesSelectingStable = (discovery: Discovery, stable: Deployment): readonly KubeObject[] =>
  discovery.services.filter(
    (service) => !isCreatedByThisRollout(service, discovery.request) && serviceSelectsLabels(service, stable.labels),
  );

export const listStableServiceNames: Workload['listServices'] = (cache, request) => {
  const discovery = readNamespaceObjectsFromCache(cache, request);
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
 * Narrows down the candidate Services when no route identified one (`preflight/routes/choose-route.ts`). With `route:
 * replicas`, Services with the same selector are equivalent.
 */
const narrowDownStableServiceCandidates = (
  discovery: Discovery,
  stable: Deployment,
  matchingServices: readonly KubeObject[],
): readonly KubeObject[] => {
  const nonHeadless = matchingServices.filter((service) => !isHeadlessService(service));
  const candidates = nonHeadless.length === 0 ? matchingServices : nonHeadless;
  const selectors = new Set(candidates.map((service) => toCanonicalJson(getServiceSelector(service))));
  if (discovery.request.splitUnit === 'requests' || selectors.size > 1) return candidates;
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

/**
 * Lists the Services that select no pods, for the advice when stable has no Service. Any of them may have been intended
 * for stable, whatever its name.
 */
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
 * Reports a Service that has the Deployment's name but selects no pods, which suggests a broken selector. Without this
 * check, the Deployment would be treated as a queue worker that needs no Service.
 */
const checkSameNameServiceHasPods = (discovery: Discovery, stable: Deployment, report: ReportFinding): void => {
  const service = discovery.services.find(({ metadata }) => metadata.name === stable.name);
  if (service === undefined || listMissingSelectorLabels(service, stable).length === 0) return;
  if (serviceSelectsAnyPods(discovery, service)) return;
  const where = `Service ${discovery.request.namespace}/${stable.name}`;
  const message = `${where} selects no pods, so neither version gets requests through it.`;
  const advice = describeSameNameServiceSelectorMismatch(discovery, stable);
  report('service-selects-no-pods', { where, message, advice });
};

const findServiceByPodLabels = (
  discovery: Discovery,
  stable: Deployment,
  matchingServices: readonly KubeObject[],
  report: ReportFinding,
): KubeObject | null => {
  const where = `Deployment ${discovery.request.namespace}/${stable.name}`;
  const [firstCandidate, ...others] = narrowDownStableServiceCandidates(discovery, stable, matchingServices);
  if (firstCandidate !== undefined && others.length === 0) return firstCandidate;
  if (firstCandidate !== undefined) {
    const message = `${matchingServices.length} Services select the pods of ${where}: ${formatServiceNames(matchingServices)}.`;
    const replicasHint =
      discovery.request.splitUnit === 'pods' ? '' : ' Without a route, set `route: replicas` to split by pod count.';
    const advice = `Set \`service\` to the Service that the route points to.${replicasHint}`;
    report('service-ambiguous', { where, message, advice });
  } else if (discovery.request.splitUnit === 'pods') {
    checkSameNameServiceHasPods(discovery, stable, report);
  } else {
    const message = `No Service in namespace ${discovery.request.namespace} selects the pods of ${where}.`;
    const advice = describeNearlyMatchingService(discovery, stable) ?? describeServicesWithoutPods(discovery, stable);
    report('service-none-found', { where, message, advice });
  }
  return null;
};

/**
 * Finds the Service that sends traffic to stable, by name if `service` is set, and otherwise by its selector. Returns
 * null if no Service is needed, or after reporting that none was found.
 */
export const findStableService = (
  discovery: Discovery,
  stable: Deployment,
  report: ReportFinding,
): KubeObject | null => {
  const matchingServices = listServicesSelectingStable(discovery, stable);
  const { service: name } = discovery.request;
  return name === null
    ? findServiceByPodLabels(discovery, stable, matchingServices, report)
    : findServiceByName(discovery, stable, name, matchingServices, report);
};
