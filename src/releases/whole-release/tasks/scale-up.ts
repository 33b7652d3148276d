// Tasks that give stable the size of the release before its pods are replaced, and that take it back after a failure.

import { DEPLOYMENT, HPA_KIND, type KubeObject, SCALED_OBJECT } from '../../../base/kube/objects.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { ScaleUp } from '../../../base/model/whole-release.ts';
import { asCount, asRecord } from '../../../base/util/shape.ts';
import { buildMergePatchRequest } from '../objects/apply.ts';
import { formatObjectName } from '../plan/compare.ts';
import type { Task } from './result.ts';
import { buildTaskKey, type TaskContext, writeWithRetry } from './task.ts';

/** The saved state is not trusted to choose other objects than stable and an autoscaler in its namespace. */
export const listScaleUpsOfStable = ({ target }: Plan): readonly ScaleUp[] =>
  (target.wholeRelease?.scaleUps ?? []).filter(({ ref: { plural, namespace, name } }) => {
    const isStable = plural === DEPLOYMENT.plural && name === target.deployment;
    return namespace === target.namespace && (isStable || [HPA_KIND.plural, SCALED_OBJECT.plural].includes(plural));
  });

/** Sets the fields for which `chooseValue` returns another value. Null stands for a field that is absent. */
const withSizes = (
  object: KubeObject,
  { to }: ScaleUp,
  chooseValue: (field: string, current: number | null, released: number | null) => number | null,
): KubeObject => {
  const spec = { ...asRecord(object['spec']) };
  for (const [field, released] of Object.entries(to)) {
    const value = chooseValue(field, asCount(spec[field]), released);
    if (value === null) delete spec[field];
    else spec[field] = value;
  }
  return { ...object, spec };
};

/** Never lowers a size, because the load may have grown since the plan was made. */
export const withReleasedSize = (object: KubeObject, scaleUp: ScaleUp): KubeObject =>
  withSizes(object, scaleUp, (_, current, released) => released && Math.max(current ?? 0, released));

export const withOriginalSize = (object: KubeObject, scaleUp: ScaleUp): KubeObject =>
  withSizes(object, scaleUp, (field) => asCount(asRecord(scaleUp.from)[field]));

export const buildScaleUpTask = (context: TaskContext, scaleUp: ScaleUp): Task => {
  const { ref, to } = scaleUp;
  const sizes = Object.entries(to).flatMap(([field, value]) => (value === null ? [] : [`${field} to ${value}`]));
  return {
    key: buildTaskKey('scale-up', ref),
    title: `scale ${ref.kind} ${ref.name}`,
    run: () =>
      writeWithRetry(
        context,
        ref,
        (live) => live && buildMergePatchRequest(ref, live, withReleasedSize(live, scaleUp)),
        `Raised ${sizes.join(' and ')} in ${formatObjectName(ref)}`,
      ),
  };
};

/**
 * A field that someone else has changed since is kept. A field that the rollout holds goes back to that value, from
 * which the rollout restores the original at its end.
 */
export const buildRevertScaleUpTask = (context: TaskContext, scaleUp: ScaleUp): Task => {
  const { ref, from } = scaleUp;
  const pinnedFields = context.memberPlans.flatMap(({ target: { autoscaler } }) =>
    autoscaler?.ref.kind === ref.kind && autoscaler.ref.name === ref.name ? autoscaler.pinnedFields : [],
  );
  const chooseValue = (field: string, current: number | null, released: number | null): number | null => {
    // The restored autoscaler may already have taken some of the added pods away.
    const isOwnValue = field === 'replicas' ? (current ?? 0) <= (released ?? 0) : current === released;
    if (!isOwnValue) return current;
    return asCount(pinnedFields.find(({ path }) => path === `/spec/${field}`)?.pinnedValue ?? asRecord(from)[field]);
  };
  return {
    key: buildTaskKey('revert-scale-up', ref),
    title: `restore the size of ${ref.kind} ${ref.name}`,
    run: () =>
      writeWithRetry(
        context,
        ref,
        (live) => live && buildMergePatchRequest(ref, live, withSizes(live, scaleUp, chooseValue)),
        `Restored the size of ${formatObjectName(ref)}`,
      ),
  };
};
