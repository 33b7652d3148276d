import type { ReportFinding } from '../../../../base/findings/finding.ts';
import type { Deployment } from '../../../../base/kube/deployment.ts';
import { type FencingGuard, truncateNameWithHash } from '../../../../base/kube/fencing-tokens.ts';
import { isOwnedByThisRun } from '../../../../base/kube/managed.ts';
import { DEPLOYMENT, type KubeObject, type ObjectCache, SERVICE } from '../../../../base/kube/objects.ts';
import { listPreviewObjectRefs } from '../../../../base/kube/preview-objects.ts';
import { createObjectRef, formatObjectRef } from '../../../../base/kube/refs.ts';
import { type Labels, matchesLabelSelector, serviceSelectsLabels } from '../../../../base/kube/selecting.ts';
import type { StageProgress } from '../../../../base/model/observation.ts';
import type { PreviewPod, Target } from '../../../../base/model/target.ts';
import { ok, problem } from '../../../../base/util/units.ts';
import {
  buildNotLockedError,
  combinePlannedRequests,
  createPending,
  type PlannedRequests,
  PROGRESS_DONE,
  planObjectDeletion,
} from '../../base/requests.ts';
import {
  buildCanaryPodLabels,
  buildCanaryServiceSelector,
  buildCreateCanaryDeploymentRequest,
  buildCreateServiceRequest,
} from '../canary/copy.ts';
import { findVersionDeployment, getServiceRef } from '../canary/version-objects.ts';
import { readVersionStatus } from '../observe.ts';
import { type Discovery, isCreatedByThisRollout } from '../read/discovery.ts';
import { MAX_CANARY_DEPLOYMENT_NAME_LENGTH, MAX_LABEL_VALUE_LENGTH } from '../read/labels.ts';

/**
 * `preview-` is a prefix rather than a suffix, so that users' queries for `checkout-.*` or `checkout-canary-.*` do not
 * match the preview pod.
 */
const addPreviewPrefix = (name: string, limit: number): string => truncateNameWithHash(`preview-${name}`, limit);

/**
 * Derives the Deployment name, Service name and labels of the separate pod that serves the `preview` input's requests.
 * Its labels differ from stable's in the same keys as the canary's do.
 */
export const buildPreviewPodNamesAndLabels = (
  releasedStable: Deployment,
  service: KubeObject,
  relabel: Labels,
): PreviewPod => ({
  deployment: addPreviewPrefix(releasedStable.name, MAX_CANARY_DEPLOYMENT_NAME_LENGTH),
  service: addPreviewPrefix(service.metadata.name, MAX_LABEL_VALUE_LENGTH),
  labelOverrides: Object.fromEntries(
    Object.keys(relabel).map((key) => {
      const value = releasedStable.labels[key] ?? '';
      return [key, value === '' ? 'preview' : addPreviewPrefix(value, MAX_LABEL_VALUE_LENGTH)];
    }),
  ),
});

/**
 * Returns the rollout's settings with the preview pod's names and labels in place of the canary's. The functions that
 * build the canary's Deployment and Service then build the preview's.
 */
export const asPreviewTarget = <TargetType extends Partial<Target>>(
  target: TargetType,
  preview: PreviewPod,
): TargetType => ({
  ...target,
  canaryDeployment: preview.deployment,
  canaryService: preview.service,
  labelOverrides: preview.labelOverrides,
});

/**
 * Reports objects that already have the name of the preview pod's Deployment or Service, or whose selectors would match
 * that pod.
 */
export const checkPreviewPodConflicts = (
  discovery: Discovery,
  releasedStable: Deployment,
  preview: PreviewPod,
  report: ReportFinding,
): void => {
  const { request } = discovery;
  const labels = buildCanaryPodLabels(releasedStable.labels, preview.labelOverrides);
  const reportNameTaken = (kind: string, object: KubeObject): void => {
    if (isCreatedByThisRollout(object, request)) return;
    const { name } = object.metadata;
    const where = `${kind} ${request.namespace}/${name}`;
    const deleteCommand = `kubectl -n ${request.namespace} delete ${kind.toLowerCase()} ${name}`;
    const message = `${where} already exists, and \`preview\` needs that name.`;
    const advice = `Rename it, or delete it with \`${deleteCommand}\` if it is unused.`;
    report('preview-name-taken', { where, message, advice });
  };
  for (const { name, object } of discovery.deployments) {
    if (name === preview.deployment) reportNameTaken(DEPLOYMENT.kind, object);
  }
  for (const service of discovery.services) {
    if (service.metadata.name === preview.service) reportNameTaken(SERVICE.kind, service);
  }

  const [selectingObject] = [
    ...discovery.services
      .filter((service) => service.metadata.name !== preview.service && serviceSelectsLabels(service, labels))
      .map(({ metadata }) => `Service ${metadata.name}`),
    ...discovery.deployments
      .filter(({ name, selector }) => name !== preview.deployment && matchesLabelSelector(selector, labels))
      .map(({ name }) => `Deployment ${name}`),
  ];
  if (selectingObject !== undefined) {
    const message = `${selectingObject} would select the \`preview\` pod, which must only receive preview requests.`;
    const advice = 'Change its selector to match a label value of its own pods, or remove `preview`.';
    report('preview-pod-selected', { where: selectingObject, message, advice });
  }
};

/** Plans the creation of the single-pod Deployment and the Service that serve the `preview` input's requests. */
export const planPreviewCreation = (cache: ObjectCache, target: Target, guard: FencingGuard): PlannedRequests => {
  const preview = target.preview?.pod ?? null;
  if (preview === null || target.service === null) return ok([]);
  const foreignRef = listPreviewObjectRefs(target).find((ref) => {
    const object = cache.get(ref);
    return object !== null && !isOwnedByThisRun(object, guard);
  });
  if (foreignRef !== undefined) return buildNotLockedError(foreignRef);
  const stable = findVersionDeployment(cache, target, 'stable');
  const service = cache.get(getServiceRef(target, target.service));
  if (stable === null) return problem(`Deployment ${target.deployment} does not exist.`);
  if (service === null) return problem(`Service ${target.service} does not exist.`);
  const previewTarget = asPreviewTarget(target, preview);
  const selector = buildCanaryServiceSelector(service, preview.labelOverrides);
  const requests = [
    buildCreateServiceRequest(service, { name: preview.service, selector }, previewTarget, guard),
    buildCreateCanaryDeploymentRequest(stable, previewTarget, 1, guard),
  ];
  return ok(requests.filter(({ ref }) => cache.get(ref) === null));
};

export const planPreviewRemoval = (cache: ObjectCache, target: Target, guard: FencingGuard): PlannedRequests =>
  combinePlannedRequests(
    listPreviewObjectRefs(target).map((ref) => planObjectDeletion(cache, ref, guard, 'Background')),
  );

export const getPreviewPodReadinessProgress = (cache: ObjectCache, target: Target): StageProgress => {
  const preview = target.preview?.pod ?? null;
  if (preview === null) return PROGRESS_DONE;
  const status = readVersionStatus(cache, asPreviewTarget(target, preview), 'canary');
  const where = formatObjectRef(createObjectRef(DEPLOYMENT, target.namespace, preview.deployment));
  if (status === null) return createPending(`${where} to be created`);
  const problemText = status.problem === null ? '' : `: ${status.problem}`;
  return status.ready > 0 ? PROGRESS_DONE : createPending(`the pod of ${where} to be ready${problemText}`);
};
