// Reads the container states and last log lines of failed pods, for the report.

import { asBuiltInKind } from '../../kube/objects/built-in.ts';
import { createObjectRef, type KubeObject, POD } from '../../kube/objects/objects.ts';
import type { Cluster } from '../../ports/cluster.ts';
import type { PodNote } from '../../ports/reporter.ts';
import { hideSecretsInLogLine } from './log-secrets.ts';

const MAX_PODS = 3;
const MAX_LOG_LINES = 20;

interface ContainerState {
  readonly name: string;
  readonly restarts: number;
  /** True if the container is ready and has never terminated. */
  readonly isHealthy: boolean;
  readonly text: string;
}

const countPodProblems = (pod: KubeObject): number =>
  listContainerStates(pod).reduce((sum, { isHealthy, restarts }) => sum + restarts + Number(!isHealthy), 0);

/** Sorts pods by their restarts and unhealthy containers, worst first, because only the first few are reported. */
export const sortPodsWorstFirst = (pods: readonly KubeObject[]): readonly KubeObject[] =>
  pods.toSorted((a, b) => countPodProblems(b) - countPodProblems(a));

/** Reads the container states and last log lines of the first three pods. */
export const readFailedPodStatesAndLogs = (
  cluster: Cluster,
  pods: readonly KubeObject[],
  signal: AbortSignal,
): Promise<readonly PodNote[]> =>
  Promise.all(pods.slice(0, MAX_PODS).map((pod) => readPodStateAndLog(cluster, pod, signal)));

const readPodStateAndLog = async (cluster: Cluster, pod: KubeObject, signal: AbortSignal): Promise<PodNote> => {
  const states = listContainerStates(pod);
  const worstContainer = states.find(({ isHealthy }) => !isHealthy) ?? states[0];
  const note = {
    pod: pod.metadata.name,
    state: states.map(({ name, text, restarts }) => `${name}: ${text}, ${restarts} restarts`).join('; '),
  };
  if (worstContainer === undefined) return { ...note, lines: [] };
  const ref = createObjectRef(POD, pod.metadata.namespace ?? '', pod.metadata.name);
  const logs = await cluster.readLogs(
    ref,
    worstContainer.name,
    MAX_LOG_LINES,
    worstContainer.restarts > 0 && !worstContainer.isHealthy,
    signal,
  );
  if (logs.kind !== 'ok') return { ...note, lines: [] };
  const lines = logs.value.split(/\r?\n/).filter((line) => line.trim() !== '');
  return { ...note, lines: lines.slice(-MAX_LOG_LINES).map(hideSecretsInLogLine) };
};

export const listContainerStates = (pod: KubeObject): readonly ContainerState[] =>
  (asBuiltInKind('Pod', pod).status?.containerStatuses ?? []).map(
    ({ name = '', ready, restartCount = 0, state, lastState }) => {
      const { exitCode, reason } = lastState?.terminated ?? {};
      const reasonText = reason === undefined ? '' : `, ${reason}`;
      const exit = exitCode === undefined ? '' : ` (last exit ${exitCode}${reasonText})`;
      return {
        name,
        restarts: restartCount,
        isHealthy: ready === true && exitCode === undefined,
        text: `${ready ? 'ready' : (state?.waiting?.reason ?? 'not ready')}${exit}`,
      };
    },
  );
