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

/** A Service through which stable's pods are scraped. Without monitors its annotation asks for that. */
export interface Scraped {
  readonly service: KubeObject;
  readonly monitors: readonly Monitor[];
}

export const SCRAPE = 'prometheus.io/scrape';

const hasScrapeAnnotation = (metadata: unknown): boolean => texts(fieldsOf(metadata)['annotations'])[SCRAPE] === 'true';

/** With `pods`, the monitors of pods; with `services`, those of Services. */
const covers = ({ kind, object }: Monitor, namespace: string, pods: ArmLabels, services: ArmLabels | null): boolean =>
  coverageIn(kind, object, { namespace, pods, services, hosts: null }) !== 'neither';

const NO_PODS: ArmLabels = { stable: {}, canary: {} };

/** Whether it selects a Service of the namespace that has these labels. */
const selectsService = (monitor: Monitor, namespace: string, labels: Labels): boolean =>
  (monitor.kind === 'ServiceMonitor' || monitor.kind === 'VMServiceScrape') &&
  covers(monitor, namespace, NO_PODS, { stable: labels, canary: labels });

/**
 * Charts give all their Services the same labels, and let the name of the port choose: of a selected Service only the port
 * that an endpoint names is kept (prometheus-operator@0022663, generateServiceMonitorConfig in pkg/prometheus/promcfg.go).
 */
const hasPortFor = ({ object }: Monitor, service: KubeObject): boolean => {
  const names = (asKind('Service', service).spec?.ports ?? []).map(({ name }): unknown => name);
  return items(fieldsOf(object['spec'])['endpoints']).some(({ port }) => !textOf(port) || names.includes(port));
};

const isUsers = ({ metadata }: KubeObject): boolean => metadata.labels?.[MANAGED_BY] !== MANAGER;

const canaryOf = (
  target: Target,
  stable: Deployment,
  pair: Deployment | null,
): { labels: Labels; template: Fields } => {
  if (pair !== null) return pair;
  const { labels, template } = withNewTemplate(stable, target);
  return { labels: canaryLabels(labels, target.relabel), template };
};

/**
 * Additional Services through which stable is scraped, if nothing else would scrape the canary. Monitors of the pods or
 * of the route's Service find the canary too, are copied, or are reported. Annotations count only if no monitor finds
 * stable, because an operator-managed Prometheus ignores them. `pair`: the user's own canary Deployment.
 */
export const metricsServicesOf = (
  cache: ObjectCache,
  target: Target,
  stable: Deployment,
  pair: Deployment | null,
): readonly Scraped[] => {
  const { namespace } = target;
  const canary = canaryOf(target, stable, pair);
  const pods = { stable: stable.labels, canary: canary.labels };
  const all = MONITOR_KINDS.flatMap((kind) =>
    listIn(cache, listRef(COPIED[kind], namespace)).map((object) => ({ kind, object })),
  );
  if (all.some((monitor) => covers(monitor, namespace, pods, null))) return [];
  const services = listIn(cache, listRef(SERVICE, namespace)).map((service) => ({
    service,
    monitors: all.filter(
      (one) => selectsService(one, namespace, service.metadata.labels ?? {}) && hasPortFor(one, service),
    ),
  }));
  const ofCanary = services.filter(
    ({ service }) => service.metadata.name === target.service || selects(service, pods.canary),
  );
  if (ofCanary.some(({ monitors }) => monitors.length > 0)) return [];
  const siblings = services.filter((one) => isUsers(one.service) && selects(one.service, pods.stable));
  const monitored = siblings.filter(({ monitors }) => monitors.length > 0);
  if (monitored.length > 0) return monitored;
  const isAnnotated =
    hasScrapeAnnotation(canary.template['metadata']) ||
    ofCanary.some(({ service }) => hasScrapeAnnotation(service.metadata));
  return isAnnotated ? [] : siblings.filter(({ service }) => hasScrapeAnnotation(service.metadata));
};

export const scrapedCopyRef = ({ metadata }: KubeObject, namespace: string): ObjectRef =>
  objectRef(SERVICE, namespace, canaryServiceName(metadata.name));

export const isTaken = (cache: ObjectCache, ref: ObjectRef): boolean =>
  listIn(cache, listRef(ref, ref.namespace)).some(({ metadata }) => metadata.name === ref.name);

const serviceCopy = (service: KubeObject, namespace: string, selector: Labels): CopiedResource => ({
  ref: scrapedCopyRef(service, namespace),
  body: toJson({
    apiVersion: SERVICE.apiVersion,
    kind: SERVICE.kind,
    metadata: { labels: copiedLabels(service), annotations: ofScraping(service.metadata.annotations ?? {}) },
    spec: innerSpec(fieldsOf(service['spec']), selector),
  }),
});

/** Its name is another than that of the monitor's copy for the route's Service, which may be made too. */
const monitorCopy = ({ kind, object }: Monitor, service: KubeObject, namespace: string): CopiedResource => {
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

const monitorsAmong = (companions: readonly CopiedResource[]): readonly Monitor[] =>
  companions.flatMap(({ ref, body }) => {
    const kind = copiedKindOf(ref);
    const object = { ...ref, metadata: { name: ref.name }, spec: fieldsOf(body)['spec'] };
    return kind === null ? [] : [{ kind, object }];
  });

/** The monitors that need a copy: none where one finds the Service's copy, since a second would count its pods twice. */
export const monitorsLacking = (
  { service, monitors }: Scraped,
  namespace: string,
  planned: readonly CopiedResource[],
): readonly Monitor[] => {
  const endpoints = (one: Monitor): string => canonical(fieldsOf(one.object['spec'])['endpoints']);
  const copies = monitorsAmong(planned).filter((copy) => monitors.some((one) => endpoints(one) === endpoints(copy)));
  return [...monitors, ...copies].some((one) => selectsService(one, namespace, copiedLabels(service))) ? [] : monitors;
};

/**
 * A copy of each Service through which alone stable is scraped, and of its monitors where they select by labels that no copy
 * carries. All or none: with a part of them the versions would not be counted alike.
 */
export const scrapedCopies = (
  cache: ObjectCache,
  request: WorkloadRequest,
  target: Target,
): readonly CopiedResource[] => {
  const { namespace, relabel } = target;
  const { stable, deployments } = discoveryOf(cache, request);
  if (stable === null) return [];
  const pair = target.pair === null ? null : (deployments.find(({ name }) => name === target.canaryDeployment) ?? null);
  // Not the Service's own selector: that may have the pods of other Deployments, or a label that the new version lacks.
  const selector =
    pair === null
      ? canaryDeploymentSelector(withNewTemplate(stable, target), relabel).matchLabels
      : pairServiceSelector(pair, relabel);
  if (matches({ matchLabels: selector, matchExpressions: [] }, stable.labels)) return [];
  const mayCopy = ({ kind, object }: Monitor): boolean =>
    request.copy.includes(kind) && !request.left.includes(`${object.kind}/${object.metadata.name}`);
  const copies: CopiedResource[] = [];
  for (const scraped of metricsServicesOf(cache, target, stable, pair)) {
    const lacking = monitorsLacking(scraped, namespace, [...target.companions, ...copies]);
    if (!lacking.every(mayCopy)) return [];
    copies.push(
      serviceCopy(scraped.service, namespace, selector),
      ...lacking.map((monitor) => monitorCopy(monitor, scraped.service, namespace)),
    );
  }
  return copies.some(({ ref }) => isTaken(cache, ref)) || !fitsTheState([...target.companions, ...copies])
    ? []
    : copies;
};
