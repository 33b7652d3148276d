// Rejects a rollback that would restore nothing, as after a release that changed only a Secret.

import { createFinding, type Finding } from '../../findings/finding.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { CONFIG_VERSION_ANNOTATION } from '../../kube/objects/restarts.ts';
import type { Target } from '../../model/target.ts';
import { computePodTemplateDigest } from '../objects/record.ts';
import { withPodTemplateAnnotation } from '../objects/workloads.ts';
import type { ApplicationPlan, PlannedCanary } from './application-plan.ts';

const computeDigestIgnoringConfigVersion = (workload: KubeObject): string =>
  computePodTemplateDigest(withPodTemplateAnnotation(workload, CONFIG_VERSION_ANNOTATION, ''));

/** `targets` are those of the planned canaries, with the pod templates that their stables would get. */
export const checkRollbackRestoresSomething = (
  { plan, items, canaries }: ApplicationPlan,
  targets: readonly Target[],
): readonly Finding[] => {
  if (plan.undoes === undefined || items.some(({ request }) => request !== null)) return [];
  const getsOtherTemplate = ({ ref, stable }: PlannedCanary): boolean => {
    const template = targets.find(({ deployment }) => deployment === ref.name)?.template ?? null;
    const restored = template === null ? stable : { ...stable, spec: { template } };
    return computeDigestIgnoringConfigVersion(restored) !== computeDigestIgnoringConfigVersion(stable);
  };
  if (canaries.some(getsOtherTemplate)) return [];
  const message = 'The rollback cannot undo any change of the last release';
  return [
    createFinding('rollback-restores-nothing', 'command', message, 'Release the earlier commit with `command: run`'),
  ];
};
