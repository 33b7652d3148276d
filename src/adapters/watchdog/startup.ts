// Decides whether a new watchdog has started, and explains a delay or a failure.

import { isReadyConditionTrue } from '../../base/kube/conditions.ts';
import type { KubeObject } from '../../base/kube/objects.ts';
import { findPermanentStartFailure, type PodWait } from '../../base/kube/pod-start.ts';
import { describeWhyPodIsPending } from '../../base/kube/pod-trouble.ts';
import { formatObjectRef } from '../../base/kube/refs.ts';
import type { StageProgress } from '../../base/model/observation.ts';
import type { Plan } from '../../base/model/plan.ts';
import type { WatchdogHealth, WatchdogPods } from '../../base/ports/watchdog.ts';
import { truncateWithEllipsis } from '../../base/util/shorten.ts';
import { getWatchdogJobRef } from './job.ts';

const MAX_MESSAGE_LENGTH = 300;

const toShortSingleLine = (text: string): string =>
  truncateWithEllipsis(text.replace(/[\s\p{C}]+/gu, ' '), MAX_MESSAGE_LENGTH);

const describeWatchdogStartDelay = (
  { watchdog }: Plan,
  pods: readonly KubeObject[],
  lastLine: string,
  { warnings }: PodWait,
): string => {
  if (pods.length === 0)
    return `the Job has no pod. Check that the ServiceAccount ${watchdog?.serviceAccount} exists, and that no quota or admission policy rejects the pod`;
  return toShortSingleLine(
    describeWhyPodIsPending(pods, warnings) ??
      (lastLine === '' ? 'its pod is not ready' : `its log ends with: ${lastLine}`),
  );
};

/**
 * Reports whether the watchdog has read the Lease, is still starting, or has failed. Its readiness probe passes only
 * after a successful read.
 */
export const evaluateStartup = (
  plan: Plan,
  health: WatchdogHealth,
  { pods, log }: WatchdogPods,
  wait: PodWait,
): StageProgress => {
  // The readiness of the watchdog's pods is also checked directly, because a Job reports its ready pods only from
  // Kubernetes 1.24 on (feature gate JobReadyPods, KEP-2879).
  if (health.kind === 'alive' || (health.kind === 'unready' && pods.some(isReadyConditionTrue)))
    return { kind: 'done' };
  const name = `watchdog (${formatObjectRef(getWatchdogJobRef(plan.target))})`;
  const buildStartupFailure = (text: string): StageProgress => ({
    kind: 'failed',
    code: 'watchdog-not-ready',
    reason: `The ${name} ${text}`,
  });
  if (health.kind === 'absent') return buildStartupFailure('was deleted before it read the Lease');
  if (health.kind === 'dead')
    return buildStartupFailure(`stopped before it read the Lease: ${toShortSingleLine(health.reason)}`);
  const startError = findPermanentStartFailure(pods, wait);
  if (startError !== null) return buildStartupFailure(`cannot start: ${toShortSingleLine(startError)}`);
  const lastLine = toShortSingleLine(log.trimEnd().split('\n').at(-1) ?? '');
  if (lastLine.includes('(Forbidden)'))
    return buildStartupFailure(
      `lacks RBAC permissions to read the Lease. Apply the Role and RoleBinding that the \`plan\` command prints for the ServiceAccount ${plan.watchdog?.serviceAccount}`,
    );
  return {
    kind: 'pending',
    waitingFor: `the ${name} to read the Lease: ${describeWatchdogStartDelay(plan, pods, lastLine, wait)}`,
  };
};
