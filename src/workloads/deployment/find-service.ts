// Finds stable's Service, and detects other workloads behind it.

import { type Finding, finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import { COPIED } from '../../kube/objects/copied-kinds.ts';
import { repositoryOf } from '../../kube/objects/image-name.ts';
import { controllerOf, type KubeObject, listIn, listRef, type ObjectCache } from '../../kube/objects/objects.ts';
import { entriesOf, hasFinished, podSpecOf } from '../../kube/objects/pods.ts';
import type { Workload } from '../../ports/workload.ts';
import type { Subsets } from '../../rollout/model/plan.ts';
import { suggestion } from '../../util/nearest.ts';
import { canonical, fieldsOf, textOf } from '../../util/shape.ts';
import { carries, hasService } from './canary/destination-rules.ts';
import { type Discovery, discoveryOf, isOfRollout, podsOf } from './read/discovery.ts';
import { getsTraffic } from './read/ports.ts';
import { selects, serviceSelector } from './read/selectors.ts';
import { type Deployment, items, plain, texts } from './read/shape.ts';

export interface ServiceChoice {
  /** null: none is needed, or none was found (then a finding says so). */
  readonly service: KubeObject | null;
  readonly findings: readonly Finding[];
}

const refused = (...args: Parameters<typeof finding>): ServiceChoice => ({
  service: null,
  findings: [finding(...args)],
});

const names = (services: readonly KubeObject[]): string =>
  services
    .map(({ metadata }) => metadata.name)
    .sort()
    .join(', ');

/** The labels that a Service asks for and these pods lack. */
export const lacking = (
  service: KubeObject,
  { labels }: Deployment,
): readonly (readonly [key: string, value: string])[] =>
  Object.entries(serviceSelector(service)?.matchLabels ?? {}).filter(([key, value]) => labels[key] !== value);

export const labelText = (labels: ReturnType<typeof lacking>): string =>
  plain(labels.map(([key, value]) => `${key}=${value}`).join(', '));

/**
 * One that would select them but for labels of which they have none at all, as another tool leaves them in a selector:
 * Argo Rollouts its `rollouts-pod-template-hash`. Where only values differ, the Service is another app's.
 */
const nearlyTheirs = (discovery: Discovery, stable: Deployment): string | null => {
  const near = discovery.services.find((service) => {
    const labels = lacking(service, stable);
    const required = Object.keys(serviceSelector(service)?.matchLabels ?? {}).length;
    return labels.length > 0 && labels.length < required && labels.every(([key]) => !(key in stable.labels));
  });
  return near === undefined
    ? ofTheSameName(discovery, stable)
    : `Service ${near.metadata.name} almost matches, but also requires ${labelText(lacking(near, stable))}, which the pods lack. Remove that from its selector.`;
};

const ofTheSameName = (discovery: Discovery, stable: Deployment): string | null => {
  const service = discovery.services.find(({ metadata }) => metadata.name === stable.name);
  if (service === undefined) return null;
  const required = lacking(service, stable);
  if (required.length === 0)
    return `Service ${stable.name} has no selector. Set it to the pods' labels (${labelText(Object.entries(stable.labels))}).`;
  const had = Object.entries(stable.labels).filter(([key]) => required.some(([other]) => other === key));
  const instead = had.length === 0 ? 'lack that label' : `have ${labelText(had)}`;
  return `Service ${stable.name} selects ${labelText(required)}, but the pods ${instead}. Fix its selector, or set \`deployment\` to the Deployment that it selects.`;
};

const findNamed = (
  discovery: Discovery,
  stable: Deployment,
  name: string,
  selecting: readonly KubeObject[],
): ServiceChoice => {
  const where = `Service ${discovery.request.namespace}/${name}`;
  const service = discovery.services.find(({ metadata }) => metadata.name === name);
  if (service === undefined) {
    const known = discovery.services.map(({ metadata }) => metadata.name);
    const advice = suggestion(name, known, 'The namespace', 'The namespace has no Service.');
    return refused('service-missing', where, `${where} does not exist.`, advice);
  }
  if (selects(service, stable.labels)) return { service, findings: [] };
  const wanted = lacking(service, stable);
  const none =
    wanted.length === 0
      ? 'No Service in the namespace selects them.'
      : `It selects ${labelText(wanted)}, which the pods lack.`;
  const others = selecting.length === 0 ? none : `These Services select them: ${names(selecting)}.`;
  const message =
    serviceSelector(service) === null
      ? `${where} has no selector, so its endpoints cannot be copied for the canary.`
      : `${where} does not select the pods of Deployment ${stable.name}.`;
  return refused('service-selector-mismatch', where, message, others);
};

const selectingOf = (discovery: Discovery, stable: Deployment): readonly KubeObject[] =>
  discovery.services.filter((service) => !isOfRollout(service, discovery.request) && selects(service, stable.labels));

export const services: Workload['services'] = (cache, request) => {
  const discovery = discoveryOf(cache, request);
  return discovery.stable === null ? [] : selectingOf(discovery, discovery.stable).map(({ metadata }) => metadata.name);
};

/** A headless Service names pods for each other or for a scraper: it is meant where there is no other. */
const isHeadless = (service: KubeObject): boolean => asKind('Service', service).spec?.clusterIP === 'None';

/**
 * The only plausible Service, if no route identified one (`preflight/choose-route.ts`). With `route: replicas`,
 * Services with the same selector are equivalent.
 */
const likeliest = (
  discovery: Discovery,
  stable: Deployment,
  selecting: readonly KubeObject[],
): readonly KubeObject[] => {
  const serving = selecting.filter((service) => !isHeadless(service));
  const rest = serving.length === 0 ? selecting : serving;
  const selectors = new Set(rest.map((service) => canonical(serviceSelector(service))));
  if (discovery.request.unit === 'requests' || selectors.size > 1) return rest;
  const [first] = [...rest].sort((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1));
  const [chosen = first] = rest.filter(({ metadata }) => metadata.name === stable.name);
  return chosen === undefined ? [] : [chosen];
};

const selectsAny = ({ deployments, pods }: Discovery, service: KubeObject): boolean =>
  [...deployments, ...pods.map(({ metadata }) => metadata)].some(({ labels = {} }) => selects(service, labels));

const FOR_WORKERS = 'Routing requires a Service. For queue workers, use `route: replicas`.';
const MOST_IDLE = 3;

/** A Service that selects no pods may be intended for these, whatever its name. */
const ofIdleServices = (discovery: Discovery, stable: Deployment): string => {
  const idle = discovery.services
    .filter((service) => lacking(service, stable).length > 0 && !selectsAny(discovery, service))
    .slice(0, MOST_IDLE)
    .map(
      (service) =>
        `Service ${service.metadata.name} requires ${labelText(lacking(service, stable))} and selects no pods`,
    );
  return idle.length === 0
    ? FOR_WORKERS
    : `${idle.join('; ')}. If it should select this Deployment, fix its selector. The pods have ${labelText(Object.entries(stable.labels))}. ${FOR_WORKERS}`;
};

/** Pods without a Service are treated as workers, but an empty Service with their name was intended for them. */
const leadsNowhere = (discovery: Discovery, stable: Deployment): readonly Finding[] => {
  const service = discovery.services.find(({ metadata }) => metadata.name === stable.name);
  if (service === undefined || lacking(service, stable).length === 0) return [];
  if (selectsAny(discovery, service)) return [];
  const where = `Service ${discovery.request.namespace}/${stable.name}`;
  const message = `${where} selects no pods, so neither version gets requests through it.`;
  return [finding('service-selects-no-pods', where, message, ofTheSameName(discovery, stable))];
};

const findByLabels = (discovery: Discovery, stable: Deployment, selecting: readonly KubeObject[]): ServiceChoice => {
  const where = `Deployment ${discovery.request.namespace}/${stable.name}`;
  const [only, ...others] = likeliest(discovery, stable, selecting);
  if (only !== undefined && others.length === 0) return { service: only, findings: [] };
  if (only !== undefined) {
    const message = `${selecting.length} Services select the pods of ${where}: ${names(selecting)}.`;
    const without =
      discovery.request.unit === 'pods' ? '' : ' Without a route, set `route: replicas` to split by pod count.';
    return refused(
      'service-ambiguous',
      where,
      message,
      `Set \`service\` to the Service that the route points to.${without}`,
    );
  }
  if (discovery.request.unit === 'pods') return { service: null, findings: leadsNowhere(discovery, stable) };
  return refused(
    'service-none-found',
    where,
    `No Service in namespace ${discovery.request.namespace} selects the pods of ${where}.`,
    nearlyTheirs(discovery, stable) ?? ofIdleServices(discovery, stable),
  );
};

/** The Service whose traffic is stable's; found by its selector unless it is named. */
export const findService = (discovery: Discovery, stable: Deployment): ServiceChoice => {
  const selecting = selectingOf(discovery, stable);
  const { service: name } = discovery.request;
  return name === null ? findByLabels(discovery, stable, selecting) : findNamed(discovery, stable, name, selecting);
};

const isOfJob = (pod: KubeObject): boolean => controllerOf(pod)?.kind === 'Job';

/** A second Deployment of the same app, for a share of the pods: what people have where the number of pods is the weight. */
const isCanaryOf = (stable: Deployment, other: Deployment): boolean =>
  other.containers.some(({ image }) =>
    stable.containers.some((one) => repositoryOf(one.image) === repositoryOf(image)),
  );

export const hasPorts = ({ template }: Deployment): boolean =>
  entriesOf(podSpecOf(template).containers).some(({ ports }) => entriesOf(ports).length > 0);

const ofDeployments = ({ request }: Discovery, stable: Deployment, others: readonly Deployment[]): string => {
  const own = `the route to a Service that selects only this Deployment's pods. To create one, run \`kubectl -n ${request.namespace} expose deployment ${stable.name} --name=${stable.name}-only\`.`;
  const [first, ...more] = others;
  if (first === undefined) return `Point ${own}`;
  const withImage = request.version.kind === 'manifest' ? ', with `image` instead of `manifest`' : '';
  if (more.length === 0 && request.unit === 'pods' && isCanaryOf(stable, first))
    return `If ${first.name} is your canary, set \`canary-deployment: ${first.name}\`${withImage}.`;
  if (request.unit === 'requests' && isCanaryOf(stable, first) && hasPorts(first))
    return `If ${first.name} is another version with its own users, give each version its own route backend (a Service, or an Istio subset). If it is idle, scale it to 0: \`kubectl -n ${request.namespace} scale deployment ${first.name} --replicas=0\`. If it should not get requests, point ${own}`;
  return `If ${first.name} is a background worker, use a named port in the Service (\`targetPort: http\`) and in the serving pods. If it is idle, scale it to 0: \`kubectl -n ${request.namespace} scale deployment ${first.name} --replicas=0\`. Otherwise, point ${own}`;
};

const OF_JOBS =
  "They belong to a Job, and receive some requests because the Service has a numeric targetPort. Change the labels in the Job's pod template, or use a named port: `targetPort: http`.";

/** Whom else the Service sends requests: Deployments with replicas, and pods of none of them. */
const othersBehind = (
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject,
): { readonly others: readonly Deployment[]; readonly strays: readonly KubeObject[] } => {
  const ours = discovery.deployments.filter(
    ({ name, object }) => isOfRollout(object, discovery.request) || name === discovery.request.canaryDeployment,
  );
  const others = discovery.deployments.filter(
    (one) =>
      one.name !== stable.name &&
      !ours.includes(one) &&
      one.replicas > 0 &&
      selects(service, one.labels) &&
      getsTraffic(service, one.template['spec']),
  );
  const explained = new Set(
    [stable, ...ours, ...others].flatMap((one) => podsOf(one, discovery.replicaSets, discovery.pods)),
  );
  const strays = discovery.pods.filter(
    (pod) =>
      !explained.has(pod) &&
      pod.metadata.deletionTimestamp === undefined &&
      !hasFinished(pod) &&
      selects(service, pod.metadata.labels ?? {}) &&
      getsTraffic(service, pod['spec']),
  );
  return { others, strays };
};

/**
 * A Service that also selects pods of others: its traffic is not stable's alone, so neither a share of it nor a
 * comparison with stable would mean anything.
 */
const sharedServiceFindings = (discovery: Discovery, stable: Deployment, service: KubeObject): readonly Finding[] => {
  const { others, strays } = othersBehind(discovery, stable, service);
  const found = [
    ...others.map(({ name }) => `Deployment ${name}`),
    ...strays.slice(0, 3).map((pod) => `pod ${pod.metadata.name}`),
  ];
  if (found.length === 0) return [];
  const where = `Service ${discovery.request.namespace}/${service.metadata.name}`;
  const message = `${where} selects the pods of Deployment ${stable.name} and also those of ${found.join(', ')}, so not all of its traffic goes to stable.`;
  const advice = others.length === 0 && strays.every(isOfJob) ? OF_JOBS : ofDeployments(discovery, stable, others);
  return [finding('service-shared', where, message, advice)];
};

export interface Sharing {
  /** Absent: the Service is stable's alone, or a finding refuses it. */
  readonly subsets?: Subsets;
  readonly findings: readonly Finding[];
}

const BY_PODS =
  'Select metrics by `{{pods}}` or `{{deployment}}`. With `{{service}}`, the other pods would count as stable.';

/** Where the versions have subsets, the others are neither workers nor idle: what is missing is the route by them. */
const withSubset = (refusal: Finding, { request }: Discovery, { own }: Subsets): Finding =>
  request.unit === 'pods'
    ? refusal
    : {
        ...refusal,
        advice: `Route by subsets in a VirtualService, and set \`route\` to it. Then only traffic to \`subset: ${plain(own[0] ?? '')}\` is split. For other routers, give these pods their own Service.`,
      };

/** A Service with the pods of others is served where the router sends by subsets, and one of these is stable's alone. */
export const sharingOf = (
  cache: ObjectCache,
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject | null,
): Sharing => {
  if (service === null) return { findings: [] };
  const refusals = sharedServiceFindings(discovery, stable, service);
  const { bySubsets, canaryDeployment, namespace } = discovery.request;
  const mayServe = refusals.length > 0 && canaryDeployment === null;
  const subsets = mayServe ? subsetsOf(cache, discovery, stable, service) : null;
  if (subsets === null) return { findings: refusals };
  if (bySubsets !== true) return { findings: refusals.map((one) => withSubset(one, discovery, subsets)) };
  const where = `Service ${namespace}/${service.metadata.name}`;
  const message = `${where} also selects other workloads' pods. Only traffic to subset ${plain(subsets.own.join(', '))} is split.`;
  const advice = discovery.request.metricsByService === true ? BY_PODS : null;
  return { subsets, findings: [finding('service-split-by-subset', where, message, advice)] };
};

/** https://istio.io/latest/docs/reference/config/networking/destination-rule/#Subset */
const subsetsOf = (
  cache: ObjectCache,
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject,
): Subsets | null => {
  const { namespace } = discovery.request;
  const { others, strays } = othersBehind(discovery, stable, service);
  const strangers = [...others.map(({ labels }) => labels), ...strays.map(({ metadata }) => metadata.labels ?? {})];
  const all = listIn(cache, listRef(COPIED.DestinationRule, namespace))
    .filter((rule) => hasService(rule, service.metadata.name, namespace))
    .flatMap((rule) => items(fieldsOf(rule['spec'])['subsets']))
    .map(({ name, labels }) => ({ name: textOf(name) ?? '', labels: texts(labels) }));
  // Several rules may define one name, each for other callers.
  const named = (holds: (labels: Subsets['labels']) => boolean): readonly string[] =>
    [...new Set(all.map(({ name }) => name))].filter((name) =>
      all.every((one) => one.name !== name || holds(one.labels)),
    );
  const own = named((labels) => carries(stable.labels, labels) && !strangers.some((pod) => carries(pod, labels)));
  const first = all.find(({ name }) => own.includes(name));
  if (first === undefined) return null;
  return { own, foreign: named((labels) => !carries(stable.labels, labels)), labels: first.labels };
};
