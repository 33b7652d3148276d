// Lists the writes that each step of a release is about to make, so that they can be recorded first.
import { withEnvValuesRestored } from '../../../base/kube/env-digests.ts';
import { type KubeObject, SERVICE, withSpecFields } from '../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import { withLiveRestartMarkers } from '../../../base/kube/restarts.ts';
import { getWorkloadPodTemplate, withWorkloadImages } from '../../../base/kube/workloads.ts';
import type { PortChange } from '../../../base/model/service-ports.ts';
import type { Target } from '../../../base/model/target.ts';
import type { ConfigCopy, ObjectChange, ScaleUp } from '../../../base/model/whole-release.ts';
import { asRecord } from '../../../base/util/shape.ts';
import { ok } from '../../../base/util/units.ts';
import { withRetargetedPorts } from '../tasks/before-stable.ts';
import { buildConfigMapOrSecretRef, loadPromotedConfig } from '../tasks/config-copies.ts';
import { listEarlyHooks } from '../tasks/hooks.ts';
import { predictTestedHookContent } from '../tasks/kept-hooks.ts';
import { predictHookContent } from '../tasks/migrations.ts';
import { loadNextVersion } from '../tasks/next-version.ts';
import { loadChangedVersion } from '../tasks/objects.ts';
import type { TaskInput } from '../tasks/result.ts';
import { withOriginalSize, withReleasedSize } from '../tasks/scale-up.ts';
import type { TaskContext } from '../tasks/task.ts';

/** A write that the release is about to make. */
export interface UpcomingWrite {
  readonly ref: ObjectRef;
  /** Returns the object as it will be. Null means that it stays as it is. */
  readonly predictResult: 'created' | 'deleted' | ((live: KubeObject) => Promise<TaskInput<KubeObject | null>>);
  /** Returns the object without a temporary change of the rollout, which a rollback must not bring back. */
  readonly toOriginal?: (live: KubeObject) => KubeObject;
}

/** Returns stable with the version that the canary has tested. */
const withAnalysedVersion = (stable: KubeObject, { template, images }: Target): KubeObject => {
  if (template === null) return withWorkloadImages(stable, images);
  // The saved state has digests for `env` values. A value that stays a digest is one that changes.
  const liveTemplate = getWorkloadPodTemplate(stable);
  const analysed = withEnvValuesRestored(asRecord(template), [liveTemplate]);
  return withSpecFields(stable, { template: withLiveRestartMarkers(analysed, liveTemplate) });
};

/** If Helm runs last, the promotion also gives stable the chart's update strategy. */
const predictPromotedStable = async (
  context: TaskContext,
  ref: ObjectRef,
  target: Target,
  live: KubeObject,
): Promise<TaskInput<KubeObject>> => {
  const promoted = withAnalysedVersion(live, target);
  if (context.plan.helm === undefined) return ok(promoted);
  const next = await loadNextVersion(context, ref, live);
  return next.ok ? ok(withSpecFields(promoted, { strategy: asRecord(next.value?.['spec'])['strategy'] })) : next;
};

export const listHookWrites = (context: TaskContext): readonly UpcomingWrite[] =>
  listEarlyHooks(context).map((hook) => ({
    ref: hook.ref,
    predictResult: (live) => predictHookContent(context, hook, live),
  }));

/** Lists the hooks that the canary tested in a copy. They are written at the promotion, before Helm runs. */
export const listTestedHookWrites = (context: TaskContext, copies: readonly ConfigCopy[]): readonly UpcomingWrite[] =>
  copies
    .filter(({ isHook }) => isHook)
    .map(({ kind, name }) => {
      const ref = buildConfigMapOrSecretRef(context, kind, name);
      return { ref, predictResult: (live) => predictTestedHookContent(context, ref, live) };
    });

/** Lists what changes together with stable's pods. The rest of these objects is written, and recorded, later. */
export const listPromotionWrites = (
  context: TaskContext,
  copies: readonly ConfigCopy[],
  portChanges: readonly PortChange[],
): readonly UpcomingWrite[] => {
  const { stable, memberPlans } = context;
  const writes: UpcomingWrite[] = [];
  for (const copy of copies.filter(({ isHook }) => !isHook)) {
    const ref = buildConfigMapOrSecretRef(context, copy.kind, copy.name);
    writes.push({ ref, predictResult: (live) => loadPromotedConfig(context, copy, live) });
  }
  for (const change of portChanges) {
    const ref = createObjectRef(SERVICE, stable.namespace, change.service);
    writes.push({ ref, predictResult: async (live) => ok(withRetargetedPorts(live, change, 'promote')) });
  }
  for (const { target } of memberPlans) {
    const ref = { ...stable, name: target.deployment };
    writes.push({ ref, predictResult: (live) => predictPromotedStable(context, ref, target, live) });
  }
  return writes;
};

export const toScaleUpWrite = (scaleUp: ScaleUp): UpcomingWrite => ({
  ref: scaleUp.ref,
  predictResult: async (live) => ok(withReleasedSize(live, scaleUp)),
  toOriginal: (live) => withOriginalSize(live, scaleUp),
});

export const listChangeWrites = (context: TaskContext, changes: readonly ObjectChange[]): readonly UpcomingWrite[] =>
  changes.map((change) => {
    const { ref, action, when } = change;
    if (action === 'delete') return { ref, predictResult: 'deleted' };
    if (when === 'before') return { ref, predictResult: 'created' };
    return { ref, predictResult: (live) => loadChangedVersion(context, change, live) };
  });
