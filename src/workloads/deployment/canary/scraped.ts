// Finds the metrics Services through which Prometheus scrapes only stable.

import { asKind } from '../../../kube/objects/built-in.ts';
import { COPIED, MONITOR_KINDS } from '../../../kube/objects/copied-kinds.ts';
import { MANAGED_BY, MANAGER } from '../../../kube/objects/managed.ts';
import { type KubeObject, listIn, listRef, type ObjectCache, SERVICE } from '../../../kube/objects/objects.ts';
import type { Labels } from '../../../kube/objects/selecting.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import type { CopiedKind } from '../../../rollout/model/spec.ts';
import { type Fields, fieldsOf, textOf } from '../../../util/shape.ts';
import { selects } from '../read/selectors.ts';
import { type Deployment, items, texts } from '../read/shape.ts';
import { withNewTemplate } from '../read/template.ts';
import { coverageIn } from './copied-policies.ts';
import { canaryLabels } from './copy.ts';
import type { ArmLabels } from './coverage.ts';

export interface Monitor {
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
export const selectsService = (monitor: Monitor, namespace: string, labels: Labels): boolean =>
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
 * The Services beside the route's through which stable is scraped, where nothing else would scrape the canary. What finds
 * stable by its pods or by the route's Service finds the canary too, is copied, or is told of. Annotations count only where no
 * monitor finds stable: a Prometheus of the operator does not read them. `pair`: the user's own canary Deployment.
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
