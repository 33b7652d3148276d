// Rejects a rollback that would restore nothing, as after a release that changed only a Secret.

import { createFinding, type Finding } from '../../findings/finding.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { Json } from '../../util/units.ts';
import { CONFIG_VERSION_ANNOTATION, computePodTemplateDigest } from '../objects/record.ts';
import { withPodTemplateAnnotation } from '../objects/workloads.ts';
import type { ApplicationPlan } from './plan.ts';

const computeDigestIgnoringConfigVersion = (workload: KubeObject): string =>
  computePodTemplateDigest(withPodTemplateAnnotation(workload, CONFIG_VERSION_ANNOTATION, ''));

/** `template` is the pod template that stable would get, or null if it keeps its own. */
export const checkRollbackRestoresSomething = (
  stable: KubeObject | null,
  { plan, items }: ApplicationPlan,
  template: Json | null,
): readonly Finding[] => {
  if (plan.undoes === undefined || stable === null || items.some(({ request }) => request !== null)) return [];
  const restoredStable = template === null ? stable : { ...stable, spec: { template } };
  if (computeDigestIgnoringConfigVersion(restoredStable) !== computeDigestIgnoringConfigVersion(stable)) return [];
  const message = 'The rollback cannot undo any change of the last release';
  return [
    createFinding('rollback-restores-nothing', 'command', message, 'Release the earlier commit with `command: run`'),
  ];
};
