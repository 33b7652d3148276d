// Finds the metrics Services through which Prometheus scrapes only stable, and copies them for the canary.
import { asBuiltInKind } from '../../../../base/kube/built-in.ts';
import { COPIED_RESOURCE_KINDS, findCopyableKind, MONITOR_KINDS } from '../../../../base/kube/copied-kinds.ts';
import type { Deployment } from '../../../../base/kube/deployment.ts';
import { truncateNameWithHash } from '../../../../base/kube/fencing-tokens.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../../base/kube/managed.ts';
import { type KubeObject, type ObjectCache, SERVICE } from '../../../../base/kube/objects.ts';
import { withReleasedTemplate } from '../../../../base/kube/pod-template.ts';
import { createListRef, createObjectRef, type ObjectRef } from '../../../../base/kube/refs.ts';
import {
  asStringMap,
  type Labels,
  matchesLabelSelector,
  parseKubeLabelSelector,
  serviceSelectsLabels,
} from '../../../../base/kube/selecting.ts';
import { buildLabelsForCanaryObject, keepScrapeAnnotations } from '../../../../base/kube/tracking.ts';
import type { CopiedKind } from '../../../../base/model/spec.ts';
import type { CopiedResource, Target } from '../../../../base/model/target.ts';
import type { WorkloadRequest } from '../../../../base/ports/workload.ts';
import {
  asRecord,
  asRecordArray,
  asString,
  omitKeys,
  toCanonicalJson,
  toJson,
  type UnknownRecord,
} from '../../../../base/util/shape.ts';
import { buildExistingCanarySelector } from '../pair/pair-plan.ts';
import { readNamespaceObjectsFromCache } from '../read/discovery.ts';
import { buildCanaryServiceName } from '../read/labels.ts';
import { findPolicyCoverage } from './copied-policies.ts';
import { buildCopiedResource, canCopiedResourcesFitInSavedState, MAX_COPY_NAME_LENGTH } from './copies.ts';
import { buildCanaryPodLabels, buildCanarySelector, buildClusterIpServiceSpec, toLabelSelectorJson } from './copy.ts';
import type { LabelsByVersion } from './coverage.ts';

interface Monitor {
  readonly kind: CopiedKind;
  readonly object: KubeObject;
}

/**
 * A Service through which Prometheus scrapes stable's pods. If it has no monitors, its `prometheus.io/scrape`
 * annotation enables scraping.
 */
export interface MetricsService {
  readonly service: KubeObject;
  readonly monitors: readonly Monitor[];
}

export const PROMETHEUS_SCRAPE_ANNOTATION = 'prometheus.io/scrape';

const hasScrapeAnnotation = (metadata: unknown): boolean =>
  asStringMap(asRecord(metadata)['annotations'])[PROMETHEUS_SCRAPE_ANNOTATION] === 'true';

/**
 * True if the monitor scrapes stable or the canary. A pod monitor is matched against the labels in `pods`, and a
 * Service monitor against those in `services`.
 */
const monitorCoversEitherVersion = (
  { kind, object }: Monitor,
  namespace: string,
  pods: LabelsByVersion,
  services: LabelsByVersion | null,
): boolean => findPolicyCoverage(kind, object, { namespace, pods, services, hosts: null }) !== 'neither';

const NO_POD_LABELS: LabelsByVersion = { stable: {}, canary: {} };

/** True if the monitor selects a Service in the namespace that has these labels. */
const monitorSelectsService = (monitor: Monitor, namespace: string, labels: Labels): boolean =>
  (monitor.kind === 'ServiceMonitor' || monitor.kind === 'VMServiceScrape') &&
  monitorCoversEitherVersion(monitor, namespace, NO_POD_LABELS, { stable: labels, canary: labels });

/**
 * True if one of the monitor's endpoints names a port of the Service, or has no port name. Labels alone are not enough,
 * because Helm charts give all their Services the same labels, and distinguish them by port name. Prometheus scrapes
 * only the ports that a ServiceMonitor's endpoints name (prometheus-operator@0022663, generateServiceMonitorConfig in
 * pkg/prometheus/promcfg.go).
 */
const monitorMatchesServicePort = ({ object }: Monitor, service: KubeObject): boolean => {
  const portNames = (asBuiltInKind('Service', service).spec?.ports ?? []).map(({ name }): unknown => name);
  return asRecordArray(asRecord(object['spec'])['endpoints']).some(
    ({ port }) => !asString(port) || portNames.includes(port),
  );
};

const isUserOwnedObject = ({ metadata }: KubeObject): boolean =>
  metadata.labels?.[MANAGED_BY_LABEL] !== MANAGED_BY_VALUE;

const getCanaryLabelsAndTemplate = (
  target: Target,
  stable: Deployment,
  existingCanary: Deployment | null,
): { labels: Labels; template: UnknownRecord } => {
  if (existingCanary !== null) return existingCanary;
  const { labels, template } = withReleasedTemplate(stable, target);
  return { labels: buildCanaryPodLabels(labels, target.labelOverrides), template };
};

/**
 * Finds the Services, other than the route's backend, through which Prometheus scrapes stable but not the canary.
 * `existingCanary` is the user-owned canary Deployment, if any.
 *
 * Returns none if a monitor selects the pods or the route's backend Service. That monitor already scrapes the canary,
 * is copied for the canary, or is reported by pre-flight. `prometheus.io/scrape` annotations count only if no monitor
 * scrapes stable, because an operator-managed Prometheus ignores them.
 */
export const findStableOnlyMetricsServices = (
  cache: ObjectCache,
  target: Target,
  stable: Deployment,
  existingCanary: Deployment | null,
): readonly MetricsService[] => {
  const { namespace } = target;
  const canary = getCanaryLabelsAndTemplate(target, stable, existingCanary);
  const pods = { stable: stable.labels, canary: canary.labels };
  const allMonitors = MONITOR_KINDS.flatMap((kind) =>
    cache.list(createListRef(COPIED_RESOURCE_KINDS[kind], namespace)).map((object) => ({ kind, object })),
  );
  if (allMonitors.some((monitor) => monitorCoversEitherVersion(monitor, namespace, pods, null))) return [];
  const services = cache.list(createListRef(SERVICE, namespace)).map((service) => ({
    service,
    monitors: allMonitors.filter(
      (monitor) =>
        monitorSelectsService(monitor, namespace, service.metadata.labels ?? {}) &&
        monitorMatchesServicePort(monitor, service),
    ),
  }));
  const canaryServices = services.filter(
    ({ service }) => service.metadata.name === target.service || serviceSelectsLabels(service, pods.canary),
  );
  if (canaryServices.some(({ monitors }) => monitors.length > 0)) return [];
  const stableServices = services.filter(
    (entry) => isUserOwnedObject(entry.service) && serviceSelectsLabels(entry.service, pods.stable),
  );
  const monitoredServices = stableServices.filter(({ monitors }) => monitors.length > 0);
  if (monitoredServices.length > 0) return monitoredServices;
  const isAnnotated =
    hasScrapeAnnotation(canary.template['metadata']) ||
    canaryServices.some(({ service }) => hasScrapeAnnotation(service.metadata));
  return isAnnotated ? [] : stableServices.filter(({ service }) => hasScrapeAnnotation(service.metadata));
};

export const buildMetricsServiceCopyRef = ({ metadata }: KubeObject, namespace: string): ObjectRef =>
  createObjectRef(SERVICE, namespace, buildCanaryServiceName(metadata.name));

export const isObjectNameTaken = (cache: ObjectCache, ref: ObjectRef): boolean =>
  cache.list(createListRef(ref, ref.namespace)).some(({ metadata }) => metadata.name === ref.name);

const buildMetricsServiceCopy = (service: KubeObject, namespace: string, selector: Labels): CopiedResource => ({
  ref: buildMetricsServiceCopyRef(service, namespace),
  manifest: toJson({
    apiVersion: SERVICE.apiVersion,
    kind: SERVICE.kind,
    metadata: {
      labels: buildLabelsForCanaryObject(service),
      annotations: keepScrapeAnnotations(service.metadata.annotations ?? {}),
    },
    spec: buildClusterIpServiceSpec(asRecord(service['spec']), selector),
  }),
});

/**
 * Copies a monitor so that it scrapes the canary's copy of a metrics Service. The new monitor's name includes the
 * Service's name, because the same monitor may also be copied for the route's Service.
 */
const buildMonitorCopy = ({ kind, object }: Monitor, service: KubeObject, namespace: string): CopiedResource => {
  const spec = asRecord(object['spec']);
  const matchLabels = buildLabelsForCanaryObject(service);
  const matchExpressions = parseKubeLabelSelector(spec['selector']).matchExpressions.filter((expression) =>
    matchesLabelSelector({ matchLabels: {}, matchExpressions: [expression] }, matchLabels),
  );
  const name = truncateNameWithHash(
    `${object.metadata.name}-${buildCanaryServiceName(service.metadata.name)}`,
    MAX_COPY_NAME_LENGTH,
  );
  return buildCopiedResource(createObjectRef(COPIED_RESOURCE_KINDS[kind], namespace, name), object, {
    spec: {
      ...omitKeys(spec, new Set(['namespaceSelector'])),
      selector: toLabelSelectorJson({ matchLabels, matchExpressions }),
    },
  });
};

const listCopiedMonitors = (copies: readonly CopiedResource[]): readonly Monitor[] => {
  const monitors: Monitor[] = [];
  for (const { ref, manifest } of copies) {
    const kind = findCopyableKind(ref);
    if (kind === null) continue;
    monitors.push({ kind, object: { ...ref, metadata: { name: ref.name }, spec: asRecord(manifest)['spec'] } });
  }
  return monitors;
};

/**
 * Lists the monitors that must be copied to scrape the canary's copy of a metrics Service. Returns none if a monitor
 * already selects that Service, because a second monitor would count its pods twice.
 */
export const listServiceMonitorsToCopy = (
  { service, monitors }: MetricsService,
  namespace: string,
  plannedCopies: readonly CopiedResource[],
): readonly Monitor[] => {
  const serializeEndpoints = (monitor: Monitor): string =>
    toCanonicalJson(asRecord(monitor.object['spec'])['endpoints']);
  const copies = listCopiedMonitors(plannedCopies).filter((copy) =>
    monitors.some((monitor) => serializeEndpoints(monitor) === serializeEndpoints(copy)),
  );
  const isCopyAlreadySelected = [...monitors, ...copies].some((monitor) =>
    monitorSelectsService(monitor, namespace, buildLabelsForCanaryObject(service)),
  );
  return isCopyAlreadySelected ? [] : monitors;
};

/**
 * Copies each metrics Service that exposes only stable, along with any monitor that would not select the copy. Either
 * all copies are made or none, because a partial set would count the two versions differently.
 */
export const buildMetricsServiceCopies = (
  cache: ObjectCache,
  request: WorkloadRequest,
  target: Target,
): readonly CopiedResource[] => {
  const { namespace, labelOverrides } = target;
  const { stable, deployments } = readNamespaceObjectsFromCache(cache, request);
  if (stable === null) return [];
  const existingCanary =
    target.existingCanary === null ? null : (deployments.find(({ name }) => name === target.canaryDeployment) ?? null);
  // The metrics Service's own selector is not reused. It may match other Deployments' pods, or require a label that the
  // new version lacks.
  const selector =
    existingCanary === null
      ? buildCanarySelector(withReleasedTemplate(stable, target), labelOverrides).matchLabels
      : buildExistingCanarySelector(existingCanary, labelOverrides);
  if (matchesLabelSelector({ matchLabels: selector, matchExpressions: [] }, stable.labels)) return [];
  const canCopyMonitor = ({ kind, object }: Monitor): boolean =>
    request.copiedKinds.includes(kind) && !request.uncopiedObjects.includes(`${object.kind}/${object.metadata.name}`);
  const copies: CopiedResource[] = [];
  for (const metricsService of findStableOnlyMetricsServices(cache, target, stable, existingCanary)) {
    const monitors = listServiceMonitorsToCopy(metricsService, namespace, [...target.copiedResources, ...copies]);
    if (!monitors.every(canCopyMonitor)) return [];
    copies.push(
      buildMetricsServiceCopy(metricsService.service, namespace, selector),
      ...monitors.map((monitor) => buildMonitorCopy(monitor, metricsService.service, namespace)),
    );
  }
  if (copies.some(({ ref }) => isObjectNameTaken(cache, ref))) return [];
  return canCopiedResourcesFitInSavedState([...target.copiedResources, ...copies]) ? copies : [];
};
