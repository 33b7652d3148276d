// Chooses the labels that separate the canary's pods from stable's, and reports selectors that still overlap.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import type { Deployment } from '../../../base/kube/deployment.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../base/kube/managed.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { listDeploymentPods } from '../../../base/kube/owned.ts';
import {
  getServiceSelector,
  type LabelSelector,
  type Labels,
  listSelectorKeys,
  matchesLabelSelector,
  toLabelSelectorQuery,
} from '../../../base/kube/selecting.ts';
import { isMetadataKeyExcludedFromCanary, withoutTrackingMetadata } from '../../../base/kube/tracking.ts';
import { buildCanarySelector, buildCanaryServiceSelector } from './canary/copy.ts';
import { type Discovery, isPodBeingDeleted } from './read/discovery.ts';
import type { LabelConstraints, RelabelResult, SelectorOwner } from './read/labels.ts';
import { buildCanaryServiceName, CANARY_LABEL, findMinimalLabelChanges } from './read/labels.ts';

/**
 * The Deployments, Services and pods whose selectors or labels must not overlap with the canary's. An existing object
 * that has the name of the canary's Deployment or Service is left out, because another check reports that conflict.
 */
interface NonCanaryObjects {
  readonly deployments: readonly Deployment[];
  readonly services: readonly KubeObject[];
  readonly pods: readonly KubeObject[];
}

const listNonCanaryObjects = (discovery: Discovery, service: KubeObject | null): NonCanaryObjects => {
  const canaryService = service === null ? null : buildCanaryServiceName(service.metadata.name);
  const canaries = discovery.deployments.filter(({ name }) => name === discovery.canaryDeployment);
  const canaryPods = new Set(
    canaries.flatMap((deployment) => listDeploymentPods(deployment, discovery.replicaSets, discovery.pods)),
  );
  return {
    deployments: discovery.deployments.filter((deployment) => !canaries.includes(deployment)),
    services: discovery.services.filter(({ metadata }) => metadata.name !== canaryService),
    pods: discovery.pods.filter((pod) => !canaryPods.has(pod) && !isPodBeingDeleted(pod, discovery)),
  };
};

const hasNoLabels = (labels: Labels): boolean => Object.keys(labels).length === 0;

/**
 * Finds the tracking labels, of tools such as Argo CD or kapp, that are in the selector of a Service that both versions
 * share. The canary's pods normally omit tracking labels, but must keep these, or the Service would not select them.
 */
const findRequiredTrackingLabels = (stable: Deployment, sharedService: KubeObject | null): Labels => {
  const selector = sharedService === null ? null : getServiceSelector(sharedService);
  return Object.fromEntries(
    Object.entries(selector?.matchLabels ?? {}).filter(
      ([key]) => isMetadataKeyExcludedFromCanary(key) && Object.hasOwn(stable.labels, key),
    ),
  );
};

const NO_LABEL_CHANGES: RelabelResult = { kind: 'found', labelOverrides: {} };

/**
 * Chooses label changes that keep the canary's pods out of every Service that should not select them and, if possible,
 * out of every Deployment's selector. `stable` must already have the new pod template, as for
 * `checkCanarySelectorOverlap`.
 *
 * If a Deployment's selector cannot be avoided, the overlap is accepted. It is harmless, because Deployments and
 * ReplicaSets adopt only objects that have no controller (kubernetes, pkg/controller/controller_ref_manager.go).
 */
export const chooseCanaryLabelChanges = (
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject | null,
): RelabelResult => {
  const others = listNonCanaryObjects(discovery, service);
  const sharedService = discovery.request.splitUnit === 'pods' ? service : null;
  const otherServices: LabelConstraints['avoid'][number][] = [];
  const sharedSelectors: LabelSelector[] = [];
  for (const candidate of others.services) {
    const selector = getServiceSelector(candidate);
    if (selector === null) continue;
    if (candidate === sharedService) sharedSelectors.push(selector);
    else otherServices.push({ owner: { kind: 'Service', name: candidate.metadata.name }, selector });
  }
  const deployments = [stable, ...others.deployments.filter(({ name }) => name !== stable.name)].map(
    ({ name, selector }) => ({ owner: { kind: 'Deployment', name } as const, selector }),
  );
  const constraints: LabelConstraints = {
    labels: withoutTrackingMetadata(stable.labels),
    preferredKeys: listSelectorKeys(stable.selector),
    requiredSelectors: sharedSelectors,
    avoid: [...otherServices, ...deployments],
  };
  let result = findMinimalLabelChanges(constraints);
  if (result.kind === 'impossible') {
    result =
      sharedService === null ? findMinimalLabelChanges({ ...constraints, avoid: otherServices }) : NO_LABEL_CHANGES;
  }
  if (result.kind === 'impossible') return result;
  const relabel = hasNoLabels(result.labelOverrides) ? CANARY_LABEL : result.labelOverrides;
  return { kind: 'found', labelOverrides: { ...relabel, ...findRequiredTrackingLabels(stable, sharedService) } };
};

/**
 * Builds a label selector for the pods of both versions, which is saved with the rollout as `allPodsSelector`. It is
 * needed only if the canary's pods are distinguished by an extra label, because a selector on that label would miss
 * stable's pods.
 */
export const buildSelectorFieldForBothVersions = (
  releasedStable: Deployment,
  relabel: Labels,
): { readonly allPodsSelector?: string } => {
  if (Object.keys(CANARY_LABEL).every((key) => !Object.hasOwn(relabel, key))) return {};
  const selector = buildCanarySelector(releasedStable, {});
  return { allPodsSelector: listSelectorKeys(selector).length === 0 ? '' : toLabelSelectorQuery(selector) };
};

const buildSelectorConflictAdvice = ({ services, request }: Discovery, owner: SelectorOwner): string => {
  const leftoverService = services.find(
    ({ metadata }) =>
      owner.kind === 'Service' &&
      metadata.name === owner.name &&
      metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE,
  );
  return leftoverService === undefined
    ? `Change the selector of ${owner.kind} ${owner.name} to match a label value of its own pods.`
    : `Another rollout created it. If none is in progress, delete it with \`kubectl -n ${request.namespace} delete service ${leftoverService.metadata.name}\`.`;
};

/** Reports that no label change separates the canary's pods from the selector of `owner`. */
export const reportInseparableLabels = (
  discovery: Discovery,
  stable: Deployment,
  owner: SelectorOwner,
  report: ReportFinding,
): void =>
  report('labels-inseparable', {
    where: `Deployment ${discovery.request.namespace}/${stable.name}`,
    message: `The canary's pods cannot be labelled in a way that separates them from ${owner.kind} ${owner.name}.`,
    advice: buildSelectorConflictAdvice(discovery, owner),
  });

/** Reports an existing pod or Deployment that the canary's selectors would also match. */
export const checkCanarySelectorOverlap = (
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject | null,
  relabel: Labels,
  report: ReportFinding,
): void => {
  const selectors = [buildCanarySelector(stable, relabel)];
  const hasCanaryService = service !== null && discovery.request.splitUnit === 'requests';
  if (hasCanaryService)
    selectors.push({ matchLabels: buildCanaryServiceSelector(service, relabel), matchExpressions: [] });
  const { deployments, pods } = listNonCanaryObjects(discovery, service);
  const overlap = [
    ...deployments.map(({ name, labels }) => ({ description: `Deployment ${name}`, labels })),
    ...pods.map(({ metadata }) => ({ description: `pod ${metadata.name}`, labels: metadata.labels ?? {} })),
  ].find(({ labels }) => selectors.some((selector) => matchesLabelSelector(selector, labels)));
  if (overlap === undefined) return;
  report('canary-selector-overlap', {
    where: `Deployment ${discovery.request.namespace}/${discovery.canaryDeployment}`,
    message: `The canary's selector would also match ${overlap.description}, which is not part of the canary.`,
    advice: 'Delete it, or change its labels.',
  });
};
