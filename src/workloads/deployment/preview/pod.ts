import { type Finding, finding } from '../../../findings/finding.ts';
import { fitName, type Guard } from '../../../kube/objects/fencing-tokens.ts';
import { isHeld } from '../../../kube/objects/managed.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  type ObjectCache,
  objectIn,
  objectRef,
  refText,
  SERVICE,
} from '../../../kube/objects/objects.ts';
import { previewObjects } from '../../../kube/objects/preview-objects.ts';
import type { Labels } from '../../../kube/objects/selecting.ts';
import type { PreviewPod, Target } from '../../../rollout/model/plan.ts';
import type { Progress } from '../../../rollout/model/rollout.ts';
import { ok, problem } from '../../../util/units.ts';
import { allOf, DONE, notOurs, pending, planRemoval, type Requests } from '../../requests.ts';
import { deploymentIn, serviceRef } from '../canary/arms.ts';
import { canaryLabels, canaryServiceSelector, createCanaryDeployment, createCanaryService } from '../canary/copy.ts';
import { observeArm } from '../observe.ts';
import { type Discovery, isOfRollout } from '../read/discovery.ts';
import { CANARY_DEPLOYMENT_LIMIT, LABEL_LIMIT } from '../read/labels.ts';
import { matches, selects } from '../read/selectors.ts';
import type { Deployment } from '../read/shape.ts';

/**
 * `preview-` is a prefix rather than a suffix, so that users' queries for `checkout-.*` or `checkout-canary-.*` do not
 * match the preview pod.
 */
const addPreviewPrefix = (name: string, limit: number): string => fitName(`preview-${name}`, limit);

/**
 * Derives the preview's Deployment name, Service name and labels. It changes the same label keys as the canary does.
 */
export const previewPod = (releasedStable: Deployment, service: KubeObject, relabel: Labels): PreviewPod => ({
  deployment: addPreviewPrefix(releasedStable.name, CANARY_DEPLOYMENT_LIMIT),
  service: addPreviewPrefix(service.metadata.name, LABEL_LIMIT),
  relabel: Object.fromEntries(
    Object.keys(relabel).map((key) => {
      const value = releasedStable.labels[key] ?? '';
      return [key, value === '' ? 'preview' : addPreviewPrefix(value, LABEL_LIMIT)];
    }),
  ),
});

/**
 * Returns the target with the preview's names and labels in place of the canary's, so that the canary's builders can
 * create the preview.
 */
export const asCanary = <TargetType extends Partial<Target>>(target: TargetType, preview: PreviewPod): TargetType => ({
  ...target,
  canaryDeployment: preview.deployment,
  canaryService: preview.service,
  relabel: preview.relabel,
});

/** Reports objects that already have the preview's names, or whose selectors would match the preview pod. */
export const previewFindings = (
  discovery: Discovery,
  releasedStable: Deployment,
  preview: PreviewPod,
): readonly Finding[] => {
  const { request } = discovery;
  const labels = canaryLabels(releasedStable.labels, preview.relabel);
  const nameConflicts = [
    ...discovery.deployments
      .filter(({ name }) => name === preview.deployment)
      .map(({ object }) => [DEPLOYMENT, object] as const),
    ...discovery.services
      .filter(({ metadata }) => metadata.name === preview.service)
      .map((service) => [SERVICE, service] as const),
  ].filter(([, object]) => !isOfRollout(object, request));
  const selectingObjects = [
    ...discovery.services
      .filter((service) => selects(service, labels))
      .map(({ metadata }) => `Service ${metadata.name}`),
    ...discovery.deployments
      .filter(({ selector }) => matches(selector, labels))
      .map(({ name }) => `Deployment ${name}`),
  ].filter(
    (objectName) => objectName !== `Service ${preview.service}` && objectName !== `Deployment ${preview.deployment}`,
  );
  return [
    ...nameConflicts.map(([{ kind }, object]) => {
      const { name } = object.metadata;
      const where = `${kind} ${request.namespace}/${name}`;
      const deleteCommand = `kubectl -n ${request.namespace} delete ${kind.toLowerCase()} ${name}`;
      const message = `${where} already exists, and \`preview\` needs that name.`;
      const advice = `Rename it, or delete it with \`${deleteCommand}\` if it is unused.`;
      return finding('preview-name-taken', where, message, advice);
    }),
    ...selectingObjects
      .slice(0, 1)
      .map((objectName) =>
        finding(
          'preview-pod-selected',
          objectName,
          `${objectName} would select the \`preview\` pod, which must only receive preview requests.`,
          'Change its selector to match a label value of its own pods, or remove `preview`.',
        ),
      ),
  ];
};

/** Plans the creation of the preview's single-pod Deployment and its Service. */
export const planPreview = (cache: ObjectCache, target: Target, guard: Guard): Requests => {
  const preview = target.preview?.own ?? null;
  if (preview === null || target.service === null) return ok([]);
  const foreignRef = previewObjects(target).find((ref) => {
    const object = objectIn(cache, ref);
    return object !== null && !isHeld(object, guard);
  });
  if (foreignRef !== undefined) return notOurs(foreignRef);
  const stable = deploymentIn(cache, target, 'stable');
  const service = objectIn(cache, serviceRef(target, target.service));
  if (stable === null || service === null)
    return problem(
      `${stable === null ? `Deployment ${target.deployment}` : `Service ${target.service}`} does not exist.`,
    );
  const previewTarget = asCanary(target, preview);
  const selector = canaryServiceSelector(service, preview.relabel);
  const requests = [
    createCanaryService(service, { name: preview.service, selector }, previewTarget, guard),
    createCanaryDeployment(stable, previewTarget, 1, guard),
  ];
  return ok(requests.filter(({ ref }) => objectIn(cache, ref) === null));
};

export const removePreview = (cache: ObjectCache, target: Target, guard: Guard): Requests =>
  allOf(previewObjects(target).map((ref) => planRemoval(cache, ref, guard, 'Background')));

export const previewProgress = (cache: ObjectCache, target: Target): Progress => {
  const preview = target.preview?.own ?? null;
  if (preview === null) return DONE;
  const status = observeArm(cache, asCanary(target, preview), 'canary');
  const where = refText(objectRef(DEPLOYMENT, target.namespace, preview.deployment));
  if (status === null) return pending(`${where} to be created`);
  const problemText = status.problem === null ? '' : `: ${status.problem}`;
  return status.ready > 0 ? DONE : pending(`the pod of ${where} to be ready${problemText}`);
};
