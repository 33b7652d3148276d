// A failed mount or network setup is missing from a pod's status. Only the pod's warning Events have it.

import type { Ms } from '../util/units.ts';
import { asBuiltInKind } from './built-in.ts';
import type { KubeObject } from './objects.ts';
import { createListRef, type ListRef } from './refs.ts';

export interface PodWarning {
  readonly reason: string;
  /** Untrusted text. */
  readonly message: string;
  readonly at: Ms;
}

export const getPodWarningsRef = (namespace: string): ListRef => ({
  ...createListRef({ apiVersion: 'v1', kind: 'Event', plural: 'events' }, namespace),
  fieldSelector: 'involvedObject.kind=Pod,type=Warning',
});

/**
 * The Events of probes and hooks quote the app's output, which may hold a secret. The scheduler's message is in the
 * pod's status for as long as it applies. The reasons are from pkg/kubelet/events/event.go.
 */
const IGNORED_REASON = /^(?:Unhealthy|ProbeWarning|Failed\w+Hook|FailedScheduling)$/;
/** The kubelet repeats a container's waiting reason in Events such as `Error: ImagePullBackOff`. */
const REPEATED_WAITING_REASON = /^Error: \w+$/;

export const findLastPodWarning = (pod: KubeObject, warnings: readonly KubeObject[]): PodWarning | null => {
  let last: PodWarning | null = null;
  for (const warning of warnings) {
    const { involvedObject, reason = '', message = '', lastTimestamp, metadata } = asBuiltInKind('Event', warning);
    if (involvedObject?.uid !== pod.metadata.uid) continue;
    if (IGNORED_REASON.test(reason) || REPEATED_WAITING_REASON.test(message)) continue;
    const at = Date.parse(lastTimestamp ?? metadata.creationTimestamp ?? '') || 0;
    if (last === null || at >= last.at)
      last = { reason, message: message.replace('(combined from similar events): ', ''), at };
  }
  return last;
};
