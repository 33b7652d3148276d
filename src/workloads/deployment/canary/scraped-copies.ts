import { COPIED, copiedKindOf } from '../../../kube/objects/copied-kinds.ts';
import { fitName } from '../../../kube/objects/fencing-tokens.ts';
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
import { canonical, fieldsOf } from '../../../util/shape.ts';
import { pairServiceSelector } from '../pair/pair-plan.ts';
import { discoveryOf } from '../read/discovery.ts';
import { canaryServiceName } from '../read/labels.ts';
import { matches } from '../read/selectors.ts';
import { selectorOf, toJson, without } from '../read/shape.ts';
import { withNewTemplate } from '../read/template.ts';
import { copiedResource, fitsTheState, LONGEST_NAME } from './copies.ts';
import { canaryDeploymentSelector, innerSpec, selectorJson } from './copy.ts';
import { type Monitor, metricsServicesOf, type Scraped, selectsService } from './scraped.ts';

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
