import { type Finding, finding } from '../../findings/finding.ts';
import { MANAGED_BY, MANAGER } from '../../kube/objects/managed.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { Labels } from '../../kube/objects/selecting.ts';
import { isOfOriginal, untracked } from '../../kube/objects/tracking.ts';
import { canaryDeploymentSelector, canaryServiceSelector } from './canary/copy.ts';
import { type Discovery, isLeaving, podsOf } from './read/discovery.ts';
import { CANARY_LABEL, canaryServiceName, findRelabel, type LabelRules, type Relabelling } from './read/labels.ts';
import { matches, selectorKeys, selectorText, serviceSelector } from './read/selectors.ts';
import type { Deployment, LabelSelector } from './read/shape.ts';

/** What the canary's pods have to be told from: everything but objects of the canary's own names, which `resolve` reports. */
interface Others {
  readonly deployments: readonly Deployment[];
  readonly services: readonly KubeObject[];
  readonly pods: readonly KubeObject[];
}

const othersOf = (discovery: Discovery, service: KubeObject | null): Others => {
  const canaryService = service === null ? null : canaryServiceName(service.metadata.name);
  const canaries = discovery.deployments.filter(({ name }) => name === discovery.canaryDeployment);
  const canaryPods = new Set(canaries.flatMap((one) => podsOf(one, discovery.replicaSets, discovery.pods)));
  return {
    deployments: discovery.deployments.filter((one) => !canaries.includes(one)),
    services: discovery.services.filter(({ metadata }) => metadata.name !== canaryService),
    pods: discovery.pods.filter((pod) => !canaryPods.has(pod) && !isLeaving(pod, discovery)),
  };
};

const isEmpty = (labels: Labels): boolean => Object.keys(labels).length === 0;

/** A copy of a template leaves these labels out, and the Service that both arms share selects by them. */
const demanded = (stable: Deployment, shared: KubeObject | null): Labels => {
  const selector = shared === null ? null : serviceSelector(shared);
  return Object.fromEntries(
    Object.entries(selector?.matchLabels ?? {}).filter(
      ([key]) => isOfOriginal(key) && Object.hasOwn(stable.labels, key),
    ),
  );
};

/**
 * Labels that keep the canary's pods out of every Service that is not meant to have them and, where values can be changed
 * for it, out of every Deployment's selector. Where they cannot, a label of our own does: a Deployment takes only
 * ReplicaSets without a controller, and a ReplicaSet only pods without one (kubernetes,
 * pkg/controller/controller_ref_manager.go). `stable` has the new version's template here and in `strangerFindings`.
 */
export const relabelling = (discovery: Discovery, stable: Deployment, service: KubeObject | null): Relabelling => {
  const others = othersOf(discovery, service);
  const shared = discovery.request.unit === 'pods' ? service : null;
  const services = others.services.flatMap((one) => {
    const selector = serviceSelector(one);
    return selector === null ? [] : [{ one, what: `Service ${one.metadata.name}`, selector }];
  });
  const foreign = services.filter(({ one }) => one !== shared);
  const deployments = [stable, ...others.deployments.filter(({ name }) => name !== stable.name)].map(
    ({ name, selector }) => ({ what: `Deployment ${name}`, selector }),
  );
  const rules: LabelRules = {
    labels: untracked(stable.labels),
    prefer: selectorKeys(stable.selector),
    keep: services.filter(({ one }) => one === shared).map(({ selector }) => selector),
    avoid: [...foreign, ...deployments],
  };
  const apart = findRelabel(rules);
  const found =
    apart.kind === 'found' ? apart : shared === null ? findRelabel({ ...rules, avoid: foreign }) : NO_CHANGE;
  if (found.kind === 'impossible') return found;
  const relabel = isEmpty(found.relabel) ? CANARY_LABEL : found.relabel;
  return { kind: 'found', relabel: { ...relabel, ...demanded(stable, shared) } };
};

const NO_CHANGE: Relabelling = { kind: 'found', relabel: {} };

/** What lists the pods of both arms, where the canary's have a label that stable's lack. */
export const armsOf = (next: Deployment, relabel: Labels): { readonly arms?: string } => {
  if (Object.keys(CANARY_LABEL).every((key) => !Object.hasOwn(relabel, key))) return {};
  const selector = canaryDeploymentSelector(next, {});
  return { arms: selectorKeys(selector).length === 0 ? '' : selectorText(selector) };
};

/**
 * The HPA controller multiplies by all ready pods that stable's selector matches (kubernetes, pkg/controller/podautoscaler/
 * replica_calculator.go). With the canary's among them stable grows, and where pods are the weight the canary grows with it,
 * by a metric such as memory up to the maximum: there its bounds have to be held.
 */
export const countedTogether = (
  discovery: Discovery,
  stable: Deployment,
  relabel: Labels | null,
  scaling: readonly Finding[],
): readonly Finding[] =>
  discovery.request.unit === 'pods' && relabel !== null && matches(stable.selector, { ...stable.labels, ...relabel })
    ? scaling.map(({ allow: _allow, ...rest }) => rest)
    : scaling;

const adviceFor = ({ services, request }: Discovery, what: string): string => {
  const own = services.find(
    ({ metadata }) => what === `Service ${metadata.name}` && metadata.labels?.[MANAGED_BY] === MANAGER,
  );
  return own === undefined
    ? `Let ${what} select pods by the value of a label that they have.`
    : `Another rollout made it. If none is open, remove it with \`kubectl -n ${request.namespace} delete service ${own.metadata.name}\`.`;
};

/** Says why no labels do. `what` is the selector that nothing gets around. */
export const noLabels = (discovery: Discovery, stable: Deployment, what: string): Finding =>
  finding(
    'labels-inseparable',
    `Deployment ${discovery.request.namespace}/${stable.name}`,
    `No change of label values keeps the canary's pods apart from ${what}.`,
    adviceFor(discovery, what),
  );

/** Existing pods and Deployments that the canary's selectors would take for the canary's. */
export const strangerFindings = (
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject | null,
  relabel: Labels,
): readonly Finding[] => {
  const isCopied = service !== null && discovery.request.unit === 'requests';
  const selectors: readonly LabelSelector[] = [
    canaryDeploymentSelector(stable, relabel),
    ...(isCopied ? [{ matchLabels: canaryServiceSelector(service, relabel), matchExpressions: [] }] : []),
  ];
  const { deployments, pods } = othersOf(discovery, service);
  const found = [
    ...deployments.map(({ name, labels }) => ({ what: `Deployment ${name}`, labels })),
    ...pods.map(({ metadata }) => ({ what: `pod ${metadata.name}`, labels: metadata.labels ?? {} })),
  ].find(({ labels }) => selectors.some((selector) => matches(selector, labels)));
  if (found === undefined) return [];
  const message = `The canary's selector would also select ${found.what}, which is not the canary's.`;
  const advice = 'Remove it, or give it other labels.';
  return [
    finding(
      'canary-selector-overlap',
      `Deployment ${discovery.request.namespace}/${discovery.canaryDeployment}`,
      message,
      advice,
    ),
  ];
};
