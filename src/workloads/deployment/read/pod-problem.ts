import { asKind, type ContainerStatus } from '../../../kube/objects/built-in.ts';
import { conditionOf, isReady, reasonAndMessage } from '../../../kube/objects/conditions.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import { containerStatusesOf } from '../../../kube/objects/pods.ts';
import { countOf, textOf } from '../../../util/shape.ts';
import { plain } from './shape.ts';

/** Waiting reasons of a pod that is on its way. */
const STARTING = new Set(['ContainerCreating', 'PodInitializing']);

interface Trouble {
  /** The higher, the more it explains. */
  readonly rank: number;
  readonly text: string;
}

const lastState = (status: ContainerStatus): string => {
  const terminated = status.lastState?.terminated;
  const code = countOf(terminated?.exitCode);
  const restarts = countOf(status.restartCount) ?? 0;
  const how = reasonAndMessage(terminated);
  const ended = code === null ? [] : [`last exit code ${code}${how === '' ? '' : ` (${how})`}`];
  return [...ended, ...(restarts === 0 ? [] : [`${restarts} restart${restarts === 1 ? '' : 's'}`])].join(', ');
};

const containerTrouble = (status: ContainerStatus): Trouble | null => {
  const name = textOf(status.name) ?? '?';
  const { waiting, terminated, running } = status.state ?? {};
  const last = lastState(status);
  const after = last === '' ? '' : `; ${last}`;
  const reason = textOf(waiting?.reason);
  if (reason !== null) {
    // Its message says how long the kubelet waits, and the name of the container again.
    const text = reason === 'CrashLoopBackOff' ? reason : reasonAndMessage(waiting);
    return { rank: STARTING.has(reason) ? 1 : 5, text: `container ${name}: ${text}${after}` };
  }
  const code = countOf(terminated?.exitCode);
  if (code !== null && code !== 0) {
    const how = reasonAndMessage(terminated);
    return { rank: 5, text: `container ${name}: exit code ${code}${how === '' ? '' : ` (${how})`}${after}` };
  }
  if (status.ready === true || running === undefined) return null;
  return { rank: last === '' ? 2 : 4, text: `container ${name}: running, not ready${after}` };
};

const podTrouble = (pod: KubeObject): Trouble => {
  const { status } = asKind('Pod', pod);
  const scheduled = conditionOf(status, 'PodScheduled');
  const containers = containerStatusesOf(pod)
    .map(containerTrouble)
    .filter((trouble) => trouble !== null);
  const conditions = [
    scheduled?.['status'] === 'False' ? { rank: 4, text: reasonAndMessage(scheduled) } : null,
    // A pod that was evicted or refused by its node.
    status?.phase === 'Failed' ? { rank: 4, text: reasonAndMessage(status) || 'Failed' } : null,
    { rank: 1.5, text: reasonAndMessage(conditionOf(status, 'Ready')) },
  ].filter((trouble) => trouble !== null);
  const worst = [...containers, ...conditions]
    .filter(({ text }) => text !== '')
    .reduce<Trouble>((most, one) => (one.rank > most.rank ? one : most), { rank: 0, text: 'not ready' });
  return { rank: worst.rank, text: `pod ${pod.metadata.name}: ${worst.text}` };
};

const worstTrouble = (pods: readonly KubeObject[]): Trouble | null =>
  pods
    .filter((pod) => pod.metadata.deletionTimestamp === undefined && !isReady(pod))
    .map(podTrouble)
    .reduce<Trouble | null>((most, one) => (most === null || one.rank > most.rank ? one : most), null);

/**
 * What keeps the worst of these pods from being ready, in words: waiting reason and message, last exit code, restarts,
 * why it is not scheduled. null when all are ready. Hostile text, one line, at most 300 characters.
 */
export const worstPod = (pods: readonly KubeObject[]): string | null => {
  const worst = worstTrouble(pods);
  return worst === null ? null : plain(worst.text);
};

/** Whether nothing is known against those that are not ready but that they have just been started. */
export const areStarting = (pods: readonly KubeObject[]): boolean => (worstTrouble(pods)?.rank ?? 0) <= 2;
