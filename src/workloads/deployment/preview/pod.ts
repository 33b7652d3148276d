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

/** In front: queries that people write for `checkout-.*` or `checkout-canary-.*` must not count it in. */
const previewOf = (name: string, limit: number): string => fitName(`preview-${name}`, limit);

/** The preview's names and labels, derived from the canary's distinguishing labels. */
export const previewPod = (next: Deployment, service: KubeObject, relabel: Labels): PreviewPod => ({
  deployment: previewOf(next.name, CANARY_DEPLOYMENT_LIMIT),
  service: previewOf(service.metadata.name, LABEL_LIMIT),
  relabel: Object.fromEntries(
    Object.keys(relabel).map((key) => {
      const value = next.labels[key] ?? '';
      return [key, value === '' ? 'preview' : previewOf(value, LABEL_LIMIT)];
    }),
  ),
});

/** The target as it would be if the preview were its canary: the same version, under other names. */
export const asCanary = <Named extends Partial<Target>>(target: Named, own: PreviewPod): Named => ({
  ...target,
  canaryDeployment: own.deployment,
  canaryService: own.service,
  relabel: own.relabel,
});

/** Problems that prevent creating the preview pod or distinguishing it from others. */
export const previewFindings = (discovery: Discovery, next: Deployment, own: PreviewPod): readonly Finding[] => {
  const { request } = discovery;
  const labels = canaryLabels(next.labels, own.relabel);
  const taken = [
    ...discovery.deployments
      .filter(({ name }) => name === own.deployment)
      .map(({ object }) => [DEPLOYMENT, object] as const),
    ...discovery.services.filter(({ metadata }) => metadata.name === own.service).map((one) => [SERVICE, one] as const),
  ].filter(([, object]) => !isOfRollout(object, request));
  const strangers = [
    ...discovery.services.filter((one) => selects(one, labels)).map(({ metadata }) => `Service ${metadata.name}`),
    ...discovery.deployments
      .filter(({ selector }) => matches(selector, labels))
      .map(({ name }) => `Deployment ${name}`),
  ].filter((what) => what !== `Service ${own.service}` && what !== `Deployment ${own.deployment}`);
  return [
    ...taken.map(([{ kind }, object]) => {
      const { name } = object.metadata;
      const where = `${kind} ${request.namespace}/${name}`;
      const remove = `kubectl -n ${request.namespace} delete ${kind.toLowerCase()} ${name}`;
      const message = `${where} already exists, and \`preview\` needs that name.`;
      const advice = `Rename it, or delete it with \`${remove}\` if it is unused.`;
      return finding('preview-name-taken', where, message, advice);
    }),
    ...strangers
      .slice(0, 1)
      .map((what) =>
        finding(
          'preview-pod-selected',
          what,
          `${what} would select the \`preview\` pod, which must only receive preview requests.`,
          'Change its selector to match a label value of its own pods, or remove `preview`.',
        ),
      ),
  ];
};

/** One pod, and a Service for it. */
export const planPreview = (cache: ObjectCache, target: Target, guard: Guard): Requests => {
  const own = target.preview?.own ?? null;
  if (own === null || target.service === null) return ok([]);
  const strange = previewObjects(target).find((ref) => {
    const object = objectIn(cache, ref);
    return object !== null && !isHeld(object, guard);
  });
  if (strange !== undefined) return notOurs(strange);
  const stable = deploymentIn(cache, target, 'stable');
  const service = objectIn(cache, serviceRef(target, target.service));
  if (stable === null || service === null)
    return problem(
      `${stable === null ? `Deployment ${target.deployment}` : `Service ${target.service}`} does not exist.`,
    );
  const named = asCanary(target, own);
  const selector = canaryServiceSelector(service, own.relabel);
  const requests = [
    createCanaryService(service, { name: own.service, selector }, named, guard),
    createCanaryDeployment(stable, named, 1, guard),
  ];
  return ok(requests.filter(({ ref }) => objectIn(cache, ref) === null));
};

export const removePreview = (cache: ObjectCache, target: Target, guard: Guard): Requests =>
  allOf(previewObjects(target).map((ref) => planRemoval(cache, ref, guard, 'Background')));

export const previewProgress = (cache: ObjectCache, target: Target): Progress => {
  const own = target.preview?.own ?? null;
  if (own === null) return DONE;
  const arm = observeArm(cache, asCanary(target, own), 'canary');
  const where = refText(objectRef(DEPLOYMENT, target.namespace, own.deployment));
  if (arm === null) return pending(`${where} to be created`);
  const problemText = arm.problem === null ? '' : `: ${arm.problem}`;
  return arm.ready > 0 ? DONE : pending(`the pod of ${where} to be ready${problemText}`);
};
