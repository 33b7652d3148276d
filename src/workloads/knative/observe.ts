import { isTrue } from '../../kube/objects/conditions.ts';
import {
  conditionNow,
  isSameTemplate,
  knativeRef,
  latestCreated,
  latestReady,
  templateOf,
} from '../../kube/objects/knative.ts';
import { type KubeObject, type ObjectCache, objectIn, refKey, refText } from '../../kube/objects/objects.ts';
import type { Target } from '../../rollout/model/plan.ts';
import type { ArmStatus, Progress, WorkloadStage } from '../../rollout/model/rollout.ts';
import { fieldsOf, textOf } from '../../util/shape.ts';
import type { Arm } from '../../util/units.ts';
import { worstPod } from '../deployment/read/pod-problem.ts';
import { livesOf } from '../deployment/read/restarts.ts';
import { containersOf, items, plain } from '../deployment/read/shape.ts';
import { templateHash } from '../deployment/read/template.ts';
import { DONE, pending } from '../requests.ts';
import { complaintOf, isPinned, isPinnedByStatus, podsIn, podsOf, revisionRef } from './read.ts';

/**
 * Of the Service: the old template, or the new one, is what this rollout has deployed; another is a change by somebody else.
 * Where only the revision was read, that never changes.
 */
const stableTemplate = (cache: ObjectCache, target: Target): string => {
  const service = objectIn(cache, knativeRef(target));
  const now = service === null ? null : templateOf(service);
  const isOurs = now === null || isSameTemplate(now, target.succeeds?.released);
  return templateHash(isOurs ? fieldsOf(target.succeeds?.before) : now);
};

const problemOf = (revision: KubeObject, pods: readonly KubeObject[]): string | null => {
  if (isTrue(conditionNow(revision, 'Ready'))) return null;
  const complaint = complaintOf(revision, 'Ready');
  return worstPod(pods) ?? (complaint === null ? null : plain(complaint));
};

/** As one pod that is ready while the revision is: how many there are, and that there may be none, is Knative's to say. */
const observeArm = (cache: ObjectCache, target: Target, arm: Arm): ArmStatus | null => {
  const revision = objectIn(cache, revisionRef(target, arm));
  if (revision === null || cache.objects.get(refKey(knativeRef(target))) === null) return null;
  const isReady = isTrue(conditionNow(revision, 'Ready'));
  const pods = podsIn(cache, target, arm);
  const wereRead = cache.lists.has(refKey(podsOf(cache, target, arm)));
  const digests = items(fieldsOf(revision['status'])['containerStatuses']).map(({ imageDigest }) =>
    textOf(imageDigest),
  );
  const spec = fieldsOf(revision['spec']);
  return {
    uid: revision.metadata.uid ?? '',
    replicas: 1,
    ready: isReady ? 1 : 0,
    endpoints: null,
    rolledOut: isReady,
    template: arm === 'stable' ? stableTemplate(cache, target) : templateHash({ spec }),
    images: containersOf(spec).map(({ name, image }) => ({ container: name, image })),
    imageIds: digests.filter((digest) => digest !== null && digest !== '').sort() as readonly string[],
    problem: problemOf(revision, pods),
    lives: wereRead ? livesOf(pods) : null,
  };
};

export const observe = (cache: ObjectCache, target: Target): Readonly<Record<Arm, ArmStatus | null>> => ({
  stable: observeArm(cache, target, 'stable'),
  canary: observeArm(cache, target, 'canary'),
});

const pinProgress = (service: KubeObject, target: Target): Progress =>
  isPinned(service, target) && isTrue(conditionNow(service, 'RoutesReady')) && isPinnedByStatus(service)
    ? DONE
    : pending(`Knative to route by the name of ${target.succeeds?.stable}`);

/** Reasons with which a revision will not come up (pkg/apis/serving/v1/revision_lifecycle.go). */
const FINAL = new Set(['ContainerMissing', 'ProgressDeadlineExceeded']);

/**
 * What Knative called the revision of the new template; null: it has still to look at that, which it says by a reason
 * (MarkConfigurationNotReconciled in pkg/apis/serving/v1/service_lifecycle.go).
 */
const madeOf = (service: KubeObject, target: Target): string | null => {
  const configured = conditionNow(service, 'ConfigurationsReady');
  const isNew = isSameTemplate(templateOf(service), target.succeeds?.released);
  return isNew && configured !== null && configured['reason'] !== 'OutOfDate' ? latestCreated(service) : null;
};

const canaryProgress = (cache: ObjectCache, service: KubeObject, target: Target): Progress => {
  const revision = objectIn(cache, revisionRef(target, 'canary'));
  const name = target.canaryDeployment;
  if (revision === null) {
    const made = madeOf(service, target);
    return made === null || made === name
      ? pending(`Knative to make the revision ${name}`)
      : { kind: 'failed', code: 'canary-not-ready', reason: `Knative made the revision ${made}, and not ${name}` };
  }
  const ready = conditionNow(revision, 'Ready');
  if (isTrue(ready)) return DONE;
  const why = problemOf(revision, podsIn(cache, target, 'canary')) ?? 'it is starting';
  return ready?.['status'] === 'False' && FINAL.has(textOf(ready['reason']) ?? '')
    ? { kind: 'failed', code: 'canary-not-ready', reason: `The revision ${name} cannot start: ${why}` }
    : pending(`the revision ${name} to be ready: ${why}`);
};

/** Until another revision is the latest that is ready, `latestRevision: true` would lead to the refused one. */
const withdrawProgress = (service: KubeObject, target: Target): Progress => {
  if (isSameTemplate(templateOf(service), target.succeeds?.released)) return pending('the old template to be back');
  const [created, ready] = [latestCreated(service), latestReady(service)];
  const isReady = isTrue(conditionNow(service, 'ConfigurationsReady')) && created === ready;
  if (isReady && ready !== target.canaryDeployment) return DONE;
  const why = complaintOf(service, 'ConfigurationsReady');
  return pending(`a revision of the old version to be ready${why === null ? '' : `: ${plain(why)}`}`);
};

export const progress = (cache: ObjectCache, target: Target, stage: WorkloadStage): Progress => {
  const service = objectIn(cache, knativeRef(target));
  if (service === null) return pending(`${refText(knativeRef(target))} to exist`);
  switch (stage.kind) {
    case 'pin':
      return pinProgress(service, target);
    case 'canary':
      return canaryProgress(cache, service, target);
    case 'withdraw':
      return withdrawProgress(service, target);
    default:
      return DONE;
  }
};
