// Finds the metrics Services through which Prometheus scrapes only stable, and copies them for the canary.
import { asKind } from '../../../kube/objects/built-in.ts';
import { COPIED, copiedKindOf, MONITOR_KINDS } from '../../../kube/objects/copied-kinds.ts';
import { fitName } from '../../../kube/objects/fencing-tokens.ts';
import { MANAGED_BY, MANAGER } from '../../../kube/objects/managed.ts';
import {
  type KubeObject,
  listIn,
  listRef,
  type ObjectCache,
  type ObjectRef,
  objectRef,
  SERVICE,
} from '../../../kube/objects/objects.ts';
import type { Labels } from '../../../kube/objects/selecting.ts';
import { copiedLabels, ofScraping } from '../../../kube/objects/tracking.ts';
import type { WorkloadRequest } from '../../../ports/workload.ts';
import type { CopiedResource, Target } from '../../../rollout/model/plan.ts';
import type { CopiedKind } from '../../../rollout/model/spec.ts';
import { canonical, type Fields, fieldsOf, textOf } from '../../../util/shape.ts';
import { pairServiceSelector } from '../pair/pair-plan.ts';
import { discoveryOf } from '../read/discovery.ts';
import { canaryServiceName } from '../read/labels.ts';
import { matches, selects } from '../read/selectors.ts';
import { type Deployment, items, selectorOf, texts, toJson, without } from '../read/shape.ts';
import { withNewTemplate } from '../read/template.ts';
import { coverageIn } from './copied-policies.ts';
import { copiedResource, fitsTheState, LONGEST_NAME } from './copies.ts';
import { canaryDeploymentSelector, canaryLabels, innerSpec, selectorJson } from './copy.ts';
import type { ArmLabels } from './coverage.ts';

interface Monitor {
  readonly kind: CopiedKind;
  readonly object: KubeObject;
}

/**
 * A Service through which Prometheus scrapes stable's pods. If it has no monitors, its `prometheus.io/scrape`
 * annotation enables scraping.
 */
export interface Scraped {
  readonly service: KubeObject;
  readonly monitors: readonly Monitor[];
}

export const SCRAPE = 'prometheus.io/scrape';

const hasScrapeAnnotation = (metadata: unknown): boolean => texts(fieldsOf(metadata)['annotations'])[SCRAPE] === 'true';

/** Pod monitors are matched against `pods`, and Service monitors against `services`. */
const monitorCoversEitherVersion = (
  { kind, object }: Monitor,
  namespace: string,
  pods: ArmLabels,
  services: ArmLabels | null,
): boolean => coverageIn(kind, object, { namespace, pods, services, hosts: null }) !== 'neither';

const NO_POD_LABELS: ArmLabels = { stable: {}, canary: {} };

/** True if the monitor selects a Service in the namespace that has these labels. */
const monitorSelectsService = (monitor: Monitor, namespace: string, labels: Labels): boolean =>
  (monitor.kind === 'ServiceMonitor' || monitor.kind === 'VMServiceScrape') &&
  monitorCoversEitherVersion(monitor, namespace, NO_POD_LABELS, { stable: labels, canary: labels });

/**
 * Helm charts give all their Services the same labels, and distinguish them by port name. Prometheus scrapes only the
 * ports that a ServiceMonitor's endpoints name (prometheus-operator@0022663, generateServiceMonitorConfig in
 * pkg/prometheus/promcfg.go).
 */
const monitorMatchesServicePort = ({ object }: Monitor, service: KubeObject): boolean => {
  const portNames = (asKind('Service', service).spec?.ports ?? []).map(({ name }): unknown => name);
  return items(fieldsOf(object['spec'])['endpoints']).some(({ port }) => !textOf(port) || portNames.includes(port));
};

const isUserOwnedObject = ({ metadata }: KubeObject): boolean => metadata.labels?.[MANAGED_BY] !== MANAGER;

const getCanaryLabelsAndTemplate = (
  target: Target,
  stable: Deployment,
  existingCanary: Deployment | null,
): { labels: Labels; template: Fields } => {
  if (existingCanary !== null) return existingCanary;
  const { labels, template } = withNewTemplate(stable, target);
  return { labels: canaryLabels(labels, target.relabel), template };
};

/**
 * Finds additional Services through which stable is scraped, if nothing else would scrape the canary. A monitor on the
 * pods or on the route's Service is handled elsewhere: it finds the canary too, is copied, or is reported. Scrape
 * annotations count only if no monitor finds stable, because an operator-managed Prometheus ignores them.
 * `existingCanary` is the user-owned canary Deployment, if any.
 */
export const metricsServicesOf = (
  cache: ObjectCache,
  target: Target,
  stable: Deployment,
  existingCanary: Deployment | null,
): readonly Scraped[] => {
  const { namespace } = target;
  const canary = getCanaryLabelsAndTemplate(target, stable, existingCanary);
  const pods = { stable: stable.labels, canary: canary.labels };
  const allMonitors = MONITOR_KINDS.flatMap((kind) =>
    listIn(cache, listRef(COPIED[kind], namespace)).map((object) => ({ kind, object })),
  );
  if (allMonitors.some((monitor) => monitorCoversEitherVersion(monitor, namespace, pods, null))) return [];
  const services = listIn(cache, listRef(SERVICE, namespace)).map((service) => ({
    service,
    monitors: allMonitors.filter(
      (monitor) =>
        monitorSelectsService(monitor, namespace, service.metadata.labels ?? {}) &&
        monitorMatchesServicePort(monitor, service),
    ),
  }));
  const canaryServices = services.filter(
    ({ service }) => service.metadata.name === target.service || selects(service, pods.canary),
  );
  if (canaryServices.some(({ monitors }) => monitors.length > 0)) return [];
  const stableServices = services.filter(
    (entry) => isUserOwnedObject(entry.service) && selects(entry.service, pods.stable),
  );
  const monitoredServices = stableServices.filter(({ monitors }) => monitors.length > 0);
  if (monitoredServices.length > 0) return monitoredServices;
  const isAnnotated =
    hasScrapeAnnotation(canary.template['metadata']) ||
    canaryServices.some(({ service }) => hasScrapeAnnotation(service.metadata));
  return isAnnotated ? [] : stableServices.filter(({ service }) => hasScrapeAnnotation(service.metadata));
};

export const scrapedCopyRef = ({ metadata }: KubeObject, namespace: string): ObjectRef =>
  objectRef(SERVICE, namespace, canaryServiceName(metadata.name));

export const isTaken = (cache: ObjectCache, ref: ObjectRef): boolean =>
  listIn(cache, listRef(ref, ref.namespace)).some(({ metadata }) => metadata.name === ref.name);

const buildMetricsServiceCopy = (service: KubeObject, namespace: string, selector: Labels): CopiedResource => ({
  ref: scrapedCopyRef(service, namespace),
  body: toJson({
    apiVersion: SERVICE.apiVersion,
    kind: SERVICE.kind,
    metadata: { labels: copiedLabels(service), annotations: ofScraping(service.metadata.annotations ?? {}) },
    spec: innerSpec(fieldsOf(service['spec']), selector),
  }),
});

/** The copy's name includes the Service's name, because the same monitor may also be copied for the route's Service. */
const buildMonitorCopy = ({ kind, object }: Monitor, service: KubeObject, namespace: string): CopiedResource => {
  const spec = fieldsOf(object['spec']);
  const matchLabels = copiedLabels(service);
  const matchExpressions = selectorOf(spec['selector']).matchExpressions.filter((expression) =>
    matches({ matchLabels: {}, matchExpressions: [expression] }, matchLabels),
  );
  const name = fitName(`${object.metadata.name}-${canaryServiceName(service.metadata.name)}`, LONGEST_NAME);
  return copiedResource(objectRef(COPIED[kind], namespace, name), object, {
    spec: {
      ...without(spec, new Set(['namespaceSelector'])),
      selector: selectorJson({ matchLabels, matchExpressions }),
    },
  });
};

const listCopiedMonitors = (copies: readonly CopiedResource[]): readonly Monitor[] =>
  copies.flatMap(({ ref, body }) => {
    const kind = copiedKindOf(ref);
    const object = { ...ref, metadata: { name: ref.name }, spec: fieldsOf(body)['spec'] };
    return kind === null ? [] : [{ kind, object }];
  });

/**
 * Lists the monitors that need a copy. Returns none if a monitor already selects the copied Service, because a second
 * monitor would count its pods twice.
 */
export const monitorsLacking = (
  { service, monitors }: Scraped,
  namespace: string,
  plannedCopies: readonly CopiedResource[],
): readonly Monitor[] => {
  const serializeEndpoints = (monitor: Monitor): string => canonical(fieldsOf(monitor.object['spec'])['endpoints']);
  const copies = listCopiedMonitors(plannedCopies).filter((copy) =>
    monitors.some((monitor) => serializeEndpoints(monitor) === serializeEndpoints(copy)),
  );
  return [...monitors, ...copies].some((monitor) => monitorSelectsService(monitor, namespace, copiedLabels(service)))
    ? []
    : monitors;
};

/**
 * Copies each metrics Service that exposes only stable, along with any monitor that would not select the copy. Either
 * all copies are made or none, because a partial set would count the two versions differently.
 */
export const scrapedCopies = (
  cache: ObjectCache,
  request: WorkloadRequest,
  target: Target,
): readonly CopiedResource[] => {
  const { namespace, relabel } = target;
  const { stable, deployments } = discoveryOf(cache, request);
  if (stable === null) return [];
  const existingCanary =
    target.pair === null ? null : (deployments.find(({ name }) => name === target.canaryDeployment) ?? null);
  // The metrics Service's own selector is not reused. It may match other Deployments' pods, or require a label that the
  // new version lacks.
  const selector =
    existingCanary === null
      ? canaryDeploymentSelector(withNewTemplate(stable, target), relabel).matchLabels
      : pairServiceSelector(existingCanary, relabel);
  if (matches({ matchLabels: selector, matchExpressions: [] }, stable.labels)) return [];
  const canCopyMonitor = ({ kind, object }: Monitor): boolean =>
    request.copy.includes(kind) && !request.left.includes(`${object.kind}/${object.metadata.name}`);
  const copies: CopiedResource[] = [];
  for (const metricsService of metricsServicesOf(cache, target, stable, existingCanary)) {
    const monitorsToCopy = monitorsLacking(metricsService, namespace, [...target.companions, ...copies]);
    if (!monitorsToCopy.every(canCopyMonitor)) return [];
    copies.push(
      buildMetricsServiceCopy(metricsService.service, namespace, selector),
      ...monitorsToCopy.map((monitor) => buildMonitorCopy(monitor, metricsService.service, namespace)),
    );
  }
  return copies.some(({ ref }) => isTaken(cache, ref)) || !fitsTheState([...target.companions, ...copies])
    ? []
    : copies;
};
