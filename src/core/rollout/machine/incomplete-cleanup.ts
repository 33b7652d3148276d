// Describes the objects that the user must restore by hand after a cleanup stage has failed.

import { formatObjectRef } from '../../../base/kube/refs.ts';
import type { Reason } from '../../../base/model/reason.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { ExistingCanary, PinnedAutoscaler, Target } from '../../../base/model/target.ts';
import { formatPodCount } from '../../../base/util/format.ts';

/**
 * Builds the warning for a cleanup stage that failed. It includes the original values for a manual restore, because the
 * state that holds them is deleted at the end.
 */
export const describeIncompleteCleanup = ({ stage, plan: { target } }: Rollout, reason: Reason): string => {
  const text = `Cleanup is incomplete (${stage.name}). ${reason.text}`;
  if (stage.name === 'release-autoscaler' && target.autoscaler !== null)
    return `${text}. ${describePinnedAutoscaler(target.autoscaler)}`;
  if (stage.name === 'give-back' && target.existingCanary !== null)
    return `${text}. ${describeOriginalCanaryDeployment(target, target.existingCanary)}`;
  return text;
};

const getJsonPointerLastKey = (path: string): string =>
  (path.split('/').at(-1) ?? path).replaceAll('~1', '/').replaceAll('~0', '~');

/** Describes the autoscaler fields that the user must restore by hand if the rollout could not. */
const describePinnedAutoscaler = (autoscaler: PinnedAutoscaler): string => {
  const values = autoscaler.pinnedFields.map(({ path, originalValue: was, pinnedValue }) => {
    const originalValue = was === null ? 'absent' : JSON.stringify(was);
    return `${getJsonPointerLastKey(path)} set to ${JSON.stringify(pinnedValue)} (${originalValue} before the rollout)`;
  });
  return `${formatObjectRef(autoscaler.ref)} may still have ${values.join(', and ')}`;
};

/** Describes the original replicas and images of the user's own canary Deployment. */
const describeOriginalCanaryDeployment = ({ namespace, canaryDeployment }: Target, pair: ExistingCanary): string => {
  const images = pair.images.map(({ container, image }) => `${container}=${image}`).join(', ');
  return `Before the rollout, Deployment ${namespace}/${canaryDeployment} had ${formatPodCount(pair.replicas)} and ${images}`;
};
