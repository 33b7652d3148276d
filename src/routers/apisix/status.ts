import { conditionOf } from '../../kube/objects/conditions.ts';
import { type KubeObject, type ObjectRef, refText } from '../../kube/objects/objects.ts';
import type { Verification } from '../../rollout/model/traffic.ts';
import { countOf, type Fields } from '../../util/shape.ts';
import { complaint } from '../base/status.ts';

/** `Accepted` since version 2 of the controller, `ResourcesAvailable` before. */
export const acceptedOf = ({ object }: { readonly object: KubeObject }): Fields | null =>
  conditionOf(object['status'], 'Accepted') ?? conditionOf(object['status'], 'ResourcesAvailable');

export const status = (route: { readonly ref: ObjectRef; readonly object: KubeObject }): Verification | null => {
  const condition = acceptedOf(route);
  const name = refText(route.ref);
  // Written statuses can be switched off: then nothing is known but what was written.
  if (condition === null) return { kind: 'reached', rung: 'V0' };
  if ((countOf(condition['observedGeneration']) ?? 0) < (route.object.metadata.generation ?? 0))
    return { kind: 'pending', waitingFor: `the APISIX controller to take ${name}` };
  if (condition['status'] === 'True') return null;
  return {
    kind: 'refused',
    code: 'route-not-accepted',
    reason: `the APISIX controller refuses ${name}: ${complaint(condition)}`,
  };
};
