// The tasks that give stable another pod template, and change nothing else, when no canary can be placed.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { getReplicaSetRevision, hasReadyReplicas, isUpdateUnfinished } from '../../../base/kube/deployment.ts';
import {
  belongsToWholeRelease,
  buildLastRollbackFields,
  hashRollbackTemplate,
  LAST_RELEASE_ANNOTATION,
  type LastRelease,
  parseLastReleaseAnnotation,
} from '../../../base/kube/last-release.ts';
import { type KubeObject, REPLICA_SET, type WriteRequest, withSpecFields } from '../../../base/kube/objects.ts';
import { getControllerUid } from '../../../base/kube/owned.ts';
import {
  arePodTemplatesEqual,
  areTemplatesSameVersion,
  readReplicaSetTemplate,
} from '../../../base/kube/pod-template.ts';
import { createListRef } from '../../../base/kube/refs.ts';
import { getWorkloadPodTemplate } from '../../../base/kube/workloads.ts';
import { pickRunAttempt } from '../../../base/model/run-order.ts';
import { isRollbackPlan } from '../../../base/model/whole-release.ts';
import type { UnknownRecord } from '../../../base/util/shape.ts';
import { buildMergePatchRequest, withAddedAnnotations } from '../objects/apply.ts';
import { formatObjectName } from '../plan/compare.ts';
import { buildHandOverTask } from './hand-over.ts';
import { buildAwaitReadyTask } from './readiness.ts';
import type { Task, TaskResult } from './result.ts';
import { buildTaskKey, type TaskContext, writeWithRetry } from './task.ts';
import { listVerifyTrafficTasks } from './verify-traffic.ts';

/** Lists the ReplicaSets of an update that is stuck. They never served, so no rollback may return to them. */
const listStuckReplicaSets = async (
  { wholeRelease, stable }: TaskContext,
  live: KubeObject,
  nextTemplate: UnknownRecord,
): Promise<readonly string[]> => {
  const result = await wholeRelease.cluster.list(createListRef(REPLICA_SET, stable.namespace), createApiTimeout());
  const own = (result.kind === 'ok' ? result.value : []).filter((each) => getControllerUid(each) === live.metadata.uid);
  const servingRevisions = own.filter(hasReadyReplicas).map(getReplicaSetRevision);
  const { abandoned = [] } = parseLastReleaseAnnotation(live);
  const isStuck = (replicaSet: KubeObject): boolean => {
    const template = readReplicaSetTemplate(replicaSet);
    if (areTemplatesSameVersion(template, nextTemplate) || hasReadyReplicas(replicaSet)) return false;
    if (abandoned.includes(replicaSet.metadata.name)) return true;
    if (servingRevisions.length > 0) return getReplicaSetRevision(replicaSet) > Math.max(...servingRevisions);
    // With `Recreate`, no old pod is left to show which version served last.
    return isUpdateUnfinished(live) && arePodTemplatesEqual(template, getWorkloadPodTemplate(live));
  };
  return own.filter(isStuck).map(({ metadata }) => metadata.name);
};

/** The same patch names the run, so that a re-run of a killed rollback does not undo it. */
const writePodTemplate = (context: TaskContext, template: UnknownRecord): Promise<TaskResult> => {
  const { stable, plan, run, wholeRelease } = context;
  const buildRequest = async (live: KubeObject | null): Promise<WriteRequest | null> => {
    if (live === null) return null;
    const previous = parseLastReleaseAnnotation(live);
    const abandoned = await listStuckReplicaSets(context, live, template);
    const lastRelease: LastRelease = {
      ...(isRollbackPlan(plan) ? buildLastRollbackFields(previous, run) : pickRunAttempt(run)),
      ...(isRollbackPlan(plan) && { openRollback: hashRollbackTemplate(template) }),
      ...(belongsToWholeRelease(live) && { templateOnlyAt: Math.round(wholeRelease.clock.now()) }),
      ...(previous.profile && { profile: previous.profile }),
      ...(abandoned.length > 0 && { abandoned }),
    };
    const annotated = withAddedAnnotations(live, { [LAST_RELEASE_ANNOTATION]: JSON.stringify(lastRelease) });
    return buildMergePatchRequest(stable, live, withSpecFields(annotated, { template }));
  };
  return writeWithRetry(context, stable, buildRequest, `Updated ${formatObjectName(stable)}`);
};

const closeRollback = (context: TaskContext): Promise<TaskResult> => {
  const { stable } = context;
  const buildRequest = (live: KubeObject | null): WriteRequest | null => {
    const { openRollback, ...lastRelease } = parseLastReleaseAnnotation(live);
    if (live === null || openRollback === undefined) return null;
    return buildMergePatchRequest(
      stable,
      live,
      withAddedAnnotations(live, { [LAST_RELEASE_ANNOTATION]: JSON.stringify(lastRelease) }),
    );
  };
  return writeWithRetry(context, stable, buildRequest, 'The rollback is complete');
};

export const listResumeTasks = (context: TaskContext): readonly Task[] =>
  (context.pausedStables ?? []).map((ref) => {
    const buildRequest = (live: KubeObject | null): WriteRequest | null =>
      live && buildMergePatchRequest(ref, live, withSpecFields(live, { paused: false }));
    return {
      key: buildTaskKey('resume', ref),
      run: () => writeWithRetry(context, ref, buildRequest, `Resumed ${formatObjectName(ref)}`),
    };
  });

export const listPodTemplateTasks = (context: TaskContext, template: UnknownRecord): readonly Task[] => [
  { key: 'pod-template', run: () => writePodTemplate(context, template) },
  ...listResumeTasks(context),
  buildHandOverTask(context, 'clean-up'),
  buildAwaitReadyTask(context, context.stable, 'release-incomplete'),
  ...listVerifyTrafficTasks(context),
  { key: 'close-rollback', run: () => closeRollback(context) },
];
