// Validates and adopts the user-owned canary Deployment that `canary-deployment` names. The saved state calls it
// `existingCanary`.

import type { ReportFinding } from '../../../../base/findings/finding.ts';
import { listChangedPaths } from '../../../../base/kube/changed-paths.ts';
import { type Deployment, isDeploymentRolledOut } from '../../../../base/kube/deployment.ts';
import { ANNOTATION_PREFIX, createFencingGuard, truncateNameWithHash } from '../../../../base/kube/fencing-tokens.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../../base/kube/managed.ts';
import { findControllerOwnerRef, type KubeObject } from '../../../../base/kube/objects.ts';
import { listDeploymentPods } from '../../../../base/kube/owned.ts';
import { containersRunImages } from '../../../../base/kube/pair.ts';
import { type Labels, matchesLabelSelector, serviceSelectsLabels } from '../../../../base/kube/selecting.ts';
import { toSanitizedLine } from '../../../../base/kube/untrusted-text.ts';
import type { ExistingCanary } from '../../../../base/model/target.ts';
import { formatPodCount } from '../../../../base/util/format.ts';
import { findClosestName, formatNameList } from '../../../../base/util/name-suggestions.ts';
import { asRecord, omitKeys } from '../../../../base/util/shape.ts';
import { type Discovery, isCreatedByThisRollout, isPodBeingDeleted } from '../read/discovery.ts';
import { buildCanaryServiceName, MAX_LABEL_VALUE_LENGTH } from '../read/labels.ts';
import type { ReleasedVersion } from '../version/version.ts';
import { buildExistingCanarySelector } from './pair-plan.ts';

/** The details of the user-owned canary Deployment that are saved with the rollout. */
export interface AdoptedCanary {
  readonly existingCanary: ExistingCanary;
  /** The labels that distinguish the canary's pods from stable's, with the canary's values. */
  readonly labelOverrides: Labels;
  readonly canaryService: string | null;
}

/** Formats the name of the user-owned canary Deployment for messages. */
const formatExistingCanaryName = ({ request }: Discovery): string =>
  `Deployment ${request.namespace}/${request.canaryDeployment ?? request.deployment}`;

const reportCanaryMissing = (discovery: Discovery, name: string, report: ReportFinding): void => {
  const names = discovery.deployments
    .map((deployment) => deployment.name)
    .filter((deployment) => deployment !== discovery.request.deployment);
  const closestName = findClosestName(name, names);
  const advice =
    closestName === null
      ? 'Remove `canary-deployment` to let the rollout create a temporary canary.'
      : `Did you mean "${closestName}"? Or remove \`canary-deployment\` to let the rollout create a temporary canary.`;
  const where = formatExistingCanaryName(discovery);
  report('pair-missing', { where, message: `${where} does not exist.`, advice });
};

/**
 * Lists the lock labels that other rollouts have put on this Deployment, because they use it as their canary or as
 * their stable.
 */
const listLockLabelsOfOtherRollouts = (discovery: Discovery, canary: Deployment): readonly string[] => {
  const { holder, rollbackToken } = createFencingGuard(
    discovery.request.namespace,
    discovery.request.deployment,
    '',
    '',
  );
  return Object.keys(canary.object.metadata.labels ?? {}).filter(
    (key) =>
      /^(holder|way-back)-/.test(key.slice(ANNOTATION_PREFIX.length)) && ![holder.key, rollbackToken.key].includes(key),
  );
};

const checkCanaryOwnership = (discovery: Discovery, canary: Deployment, report: ReportFinding): void => {
  const where = formatExistingCanaryName(discovery);
  const foreignTokens = listLockLabelsOfOtherRollouts(discovery, canary);
  const owner = findControllerOwnerRef(canary.object);
  if (owner !== undefined) {
    const message = `${where} is owned by ${toSanitizedLine(`${owner.kind} ${owner.name}`)}, which would revert the rollout's changes.`;
    const advice = 'Use a Deployment without an owner, or remove `canary-deployment`.';
    report('controller-owns-canary', { where, message, advice });
  }
  if (canary.object.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE) {
    const message = `${where} is a temporary canary. The rollout that created it will delete it.`;
    report('pair-made-by-rollout', { where, message, advice: 'Remove `canary-deployment`.' });
  }
  if (foreignTokens.length > 0) {
    const message = `${where} is locked by a rollout of another Deployment (${formatNameList(foreignTokens)}).`;
    const advice = 'Wait for that rollout to end. If none is in progress, remove these labels.';
    report('pair-in-use', { where, message, advice });
  }
};

const checkExistingCanaryHealth = (discovery: Discovery, canary: Deployment, report: ReportFinding): void => {
  const where = formatExistingCanaryName(discovery);
  const reportUnhealthy = (text: string, advice: string): void =>
    report('pair-not-healthy', { where, message: `${where} ${text}.`, advice });
  const { status, replicas } = canary;
  if (canary.object.metadata.deletionTimestamp !== undefined) {
    reportUnhealthy('is being deleted', 'Recreate it first, or remove `canary-deployment`.');
  } else if (canary.paused) {
    reportUnhealthy('is paused', `Run \`kubectl rollout resume deployment/${canary.name}\` first.`);
  } else if (!status.isGenerationObserved || status.updated < replicas || status.replicas !== status.updated) {
    const countsText = `${status.updated} of ${replicas} pods updated, ${status.replicas} total`;
    reportUnhealthy(`is in the middle of a rollout: ${countsText}`, 'Wait for it to finish, or undo it.');
  } else if (!isDeploymentRolledOut(canary)) {
    const message = `${where} has only ${status.ready} of ${replicas} pods ready, and will be restored to that state after the rollout.`;
    report('pair-pods-not-ready', { where, message });
  }
};

const checkCanaryHasReleasedContainers = (
  discovery: Discovery,
  canary: Deployment,
  version: ReleasedVersion,
  report: ReportFinding,
): void => {
  const where = formatExistingCanaryName(discovery);
  const names = canary.containers.map(({ name }) => name);
  for (const { container } of version.images) {
    if (names.includes(container)) continue;
    const closestName = findClosestName(container, names) ?? (names.length === 1 ? names[0] : null);
    const message = `${where} has no container "${container}", which is being released. Its containers: ${formatNameList(names)}.`;
    const advice = `Rename ${closestName == null ? 'the container that runs this image' : `container "${closestName}"`} to "${container}". Or delete that Deployment, and remove \`canary-deployment\`.`;
    report('pair-container-missing', { where, message, advice });
  }
};

/**
 * Reports a `command: rollback` that would change more than images. A rollback restores a whole pod template, but in a
 * user-owned canary Deployment the action changes only the images.
 */
const checkRollbackChangesOnlyImages = (version: ReleasedVersion, stable: Deployment, report: ReportFinding): void => {
  if (version.template === null) return;
  const paths = listChangedPaths(stable.template, version.template, 'template').filter(
    (path) => !path.endsWith('.image'),
  );
  if (paths.length === 0) return;
  const message = `The previous version differs from the current one in more than images (${formatNameList(paths)}), but only images are updated in an existing canary Deployment.`;
  const advice = "Remove `canary-deployment`, so that the canary gets the previous version's full pod template.";
  report('pair-rollback-template', { where: 'canary-deployment', message, advice });
};

/** Reports differences between the canary's and stable's pod templates, other than labels and the released images. */
const checkCanaryTemplateMatchesStable = (
  discovery: Discovery,
  stable: Deployment,
  canary: Deployment,
  version: ReleasedVersion,
  report: ReportFinding,
): void => {
  const isReleasedImagePath = (path: string): boolean =>
    version.images.some(
      ({ container }) =>
        /^template\.spec\.(containers|initContainers)/.test(path) && path.endsWith(`[${container}].image`),
    );
  const toComparableTemplate = ({ template: podTemplate }: Deployment): unknown => ({
    ...podTemplate,
    metadata: omitKeys(asRecord(podTemplate['metadata']), new Set(['labels', 'creationTimestamp'])),
  });
  const paths = listChangedPaths(toComparableTemplate(stable), toComparableTemplate(canary), 'template').filter(
    (path) => !isReleasedImagePath(path),
  );
  if (paths.length === 0) return;
  const where = formatExistingCanaryName(discovery);
  const text = `${where} differs from stable in more than images and labels: ${formatNameList(paths)}. The canary is analysed with its own configuration, which is not promoted to stable.`;
  report('pair-template-differs', { where, message: text });
};

/**
 * Reports a canary that already runs the new version behind the shared Service, so that users reach it before it is
 * analysed.
 */
const checkCanaryNotAlreadyReleased = (
  discovery: Discovery,
  canary: Deployment,
  version: ReleasedVersion,
  report: ReportFinding,
): void => {
  if (discovery.request.splitUnit === 'requests' || canary.replicas === 0) return;
  if (!containersRunImages(canary.containers, version.images)) return;
  const message = `${formatExistingCanaryName(discovery)} already runs the new version, with ${formatPodCount(canary.replicas)} behind the Service. Users reach it before it is analysed.`;
  const advice = `Scale it to 0 first: \`kubectl -n ${discovery.request.namespace} scale deployment/${canary.name} --replicas=0\`.`;
  report('pair-already-released', { where: formatExistingCanaryName(discovery), message, advice });
};

const pickDifferingLabels = (labels: Labels, baseline: Labels): Labels =>
  Object.fromEntries(Object.entries(labels).filter(([key, value]) => baseline[key] !== value));

/**
 * Finds the labels that distinguish the pods of the user-owned canary Deployment from stable's. Labels in the canary's
 * selector are preferred, because every one of its pods has them, whatever its version.
 */
const findCanaryOnlyLabels = (stable: Deployment, canary: Deployment): Labels => {
  const selectorLabels = pickDifferingLabels(canary.selector.matchLabels, stable.labels);
  return Object.keys(selectorLabels).length > 0 ? selectorLabels : pickDifferingLabels(canary.labels, stable.labels);
};

/**
 * The most labels in the selector that lists the pods of both Deployments. Dropping further labels is safe, because a
 * shorter selector only lists more pods.
 */
const MAX_SELECTOR_LABELS = 8;

/**
 * Builds a selector for the pods of both Deployments from the label keys that both their selectors require. Every pod
 * has these labels, and they never change.
 */
const buildSelectorForBothDeployments = (stable: Deployment, canary: Deployment): string =>
  Object.entries(stable.selector.matchLabels)
    .map(([key, value]) => [key, value, canary.selector.matchLabels[key] ?? ''] as const)
    .filter(([, value, canaryValue]) => value !== '' && canaryValue !== '')
    .map(([key, value, canaryValue]) =>
      value === canaryValue ? `${key}=${value}` : `${key} in (${value},${canaryValue})`,
    )
    .sort()
    .slice(0, MAX_SELECTOR_LABELS)
    .join(',');

/**
 * Two Deployments may have overlapping selectors, because owner references keep their pods apart. Listing only the
 * canary's pods still needs a label that stable's pods lack.
 */
const checkCanaryHasDistinctLabels = (
  discovery: Discovery,
  stable: Deployment,
  canary: Deployment,
  report: ReportFinding,
): void => {
  if (Object.keys(findCanaryOnlyLabels(stable, canary)).length > 0) return;
  const patch = '{"spec":{"template":{"metadata":{"labels":{"track":"canary"}}}}}';
  const message = `The pods of ${formatExistingCanaryName(discovery)} have no label that distinguishes them from those of Deployment ${stable.name}.`;
  const advice = `Add a label: \`kubectl -n ${discovery.request.namespace} patch deployment ${canary.name} -p '${patch}'\`.`;
  report('pair-same-labels', { where: formatExistingCanaryName(discovery), message, advice });
};

const formatServiceNames = (services: readonly KubeObject[]): string =>
  formatNameList(services.map(({ metadata }) => metadata.name));

/**
 * Checks the Services that select the pods of the user-owned canary Deployment. If a router splits the traffic,
 * requests must reach those pods only through the canary's own Service. With `route: replicas`, all requests must come
 * through the Service that both versions share.
 */
const checkServicesSelectingCanary = (
  discovery: Discovery,
  stable: Deployment,
  canary: Deployment,
  service: KubeObject | null,
  report: ReportFinding,
): void => {
  const { namespace, splitUnit } = discovery.request;
  const matchingServices = discovery.services.filter(
    (candidate) =>
      !isCreatedByThisRollout(candidate, discovery.request) && serviceSelectsLabels(candidate, canary.labels),
  );
  const sharedServices = matchingServices.filter((candidate) => serviceSelectsLabels(candidate, stable.labels));
  const canaryOnlyServices = matchingServices.filter((candidate) => !sharedServices.includes(candidate));
  for (const canaryOnlyService of canaryOnlyServices) {
    const where = `Service ${namespace}/${canaryOnlyService.metadata.name}`;
    const message = `${where} selects only the pods of ${formatExistingCanaryName(discovery)}. Its clients get the new version from the start, regardless of the weight.`;
    report('pair-direct-service', { where, message });
  }

  if (splitUnit === 'requests') {
    for (const sharedService of sharedServices) {
      const { name } = sharedService.metadata;
      const where = `Service ${namespace}/${name}`;
      const message = `${where} selects the pods of both ${stable.name} and ${canary.name}, so requests can reach the canary without going through the route.`;
      const advice = "Set `route: replicas` to split by pod count, or change the Service to select only stable's pods.";
      // If the route's own Service selects the pods of both versions, the route's weights would have no effect. `allow`
      // therefore cannot waive the finding for that Service.
      const options = sharedService === service ? {} : { allow: `Service/${name}` };
      report('pair-service-shared', { where, message, advice, ...options });
    }
    return;
  }

  if (service === null || sharedServices.includes(service)) return;
  const sharedServicesText =
    sharedServices.length === 0
      ? 'No Service in the namespace selects both.'
      : `These Services select both: ${formatServiceNames(sharedServices)}.`;
  const where = `Service ${namespace}/${service.metadata.name}`;
  const message = `${where} does not select the pods of ${formatExistingCanaryName(discovery)}, so they would get no traffic with \`route: replicas\`.`;
  const advice = `${sharedServicesText} Set \`service\` to a Service that does, or split traffic with a route.`;
  report('pair-service-mismatch', { where, message, advice });
};

/** Reports a pod that the canary Service would select although the canary Deployment does not own it. */
const checkSelectorOverlap = (
  discovery: Discovery,
  canary: Deployment,
  relabel: Labels,
  report: ReportFinding,
): void => {
  if (discovery.request.splitUnit === 'pods') return;
  const selector = { matchLabels: buildExistingCanarySelector(canary, relabel), matchExpressions: [] };
  const canaryPods = listDeploymentPods(canary, discovery.replicaSets, discovery.pods);
  const otherPods = discovery.pods.filter((pod) => !canaryPods.includes(pod) && !isPodBeingDeleted(pod, discovery));
  const foreignPod = otherPods.find(({ metadata }) => matchesLabelSelector(selector, metadata.labels ?? {}));
  if (foreignPod === undefined) return;
  const where = formatExistingCanaryName(discovery);
  const message = `The labels of ${where} would also select pod ${foreignPod.metadata.name}, which is not part of the canary.`;
  report('canary-selector-overlap', { where, message, advice: 'Delete the pod, or change its labels.' });
};

/**
 * The rollout always creates its own canary Service. If a user's Service has the default name, it is left alone and
 * another name is chosen.
 */
const chooseCanaryServiceName = (discovery: Discovery, service: KubeObject | null): string | null => {
  if (service === null || discovery.request.splitUnit === 'pods') return null;
  const defaultName = buildCanaryServiceName(service.metadata.name);
  const isTaken = discovery.services.some(
    (candidate) =>
      candidate.metadata.name === defaultName &&
      !isCreatedByThisRollout(candidate, discovery.request) &&
      candidate.metadata.labels?.[MANAGED_BY_LABEL] !== MANAGED_BY_VALUE,
  );
  return isTaken
    ? truncateNameWithHash(`${service.metadata.name}-canary-rollout`, MAX_LABEL_VALUE_LENGTH)
    : defaultName;
};

const buildExistingCanaryDeploymentRecord = (
  discovery: Discovery,
  stable: Deployment,
  canary: Deployment,
  version: ReleasedVersion,
  service: KubeObject | null,
): AdoptedCanary => ({
  existingCanary: {
    replicas: canary.replicas,
    images: canary.containers
      .filter(({ name }) => version.images.some(({ container }) => container === name))
      .map(({ name, image }) => ({ container: name, image })),
    allPodsSelector: buildSelectorForBothDeployments(stable, canary),
  },
  labelOverrides: findCanaryOnlyLabels(stable, canary),
  canaryService: chooseCanaryServiceName(discovery, service),
});

/**
 * Validates the Deployment that `canary-deployment` names, and reports every reason why it cannot be the canary.
 * Returns null if it cannot be used, or if the input is unset, in which case the rollout creates the canary.
 */
export const adoptExistingCanaryDeployment = (
  discovery: Discovery,
  stable: Deployment,
  version: ReleasedVersion | null,
  service: KubeObject | null,
  report: ReportFinding,
): AdoptedCanary | null => {
  const name = discovery.request.canaryDeployment;
  if (name === null) return null;
  if (name === stable.name) {
    const message = `\`canary-deployment\` is set to ${formatExistingCanaryName(discovery)}, which is the stable Deployment.`;
    report('pair-is-stable', { where: 'canary-deployment', message, advice: 'Set it to the canary Deployment.' });
    return null;
  }
  const canary = discovery.deployments.find((deployment) => deployment.name === name);
  if (canary === undefined) reportCanaryMissing(discovery, name, report);
  if (canary === undefined || version === null) return null;
  checkCanaryOwnership(discovery, canary, report);
  checkExistingCanaryHealth(discovery, canary, report);
  checkRollbackChangesOnlyImages(version, stable, report);
  checkCanaryHasReleasedContainers(discovery, canary, version, report);
  checkCanaryNotAlreadyReleased(discovery, canary, version, report);
  checkCanaryTemplateMatchesStable(discovery, stable, canary, version, report);
  checkCanaryHasDistinctLabels(discovery, stable, canary, report);
  checkServicesSelectingCanary(discovery, stable, canary, service, report);
  checkSelectorOverlap(discovery, canary, findCanaryOnlyLabels(stable, canary), report);
  const adopted = buildExistingCanaryDeploymentRecord(discovery, stable, canary, version, service);
  return Object.keys(adopted.labelOverrides).length === 0 ? null : adopted;
};
