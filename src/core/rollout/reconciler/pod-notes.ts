// Reads the container states and last log lines of failed pods, for the report.

import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { type KubeObject, POD } from '../../../base/kube/objects.ts';
import { listContainerStatuses } from '../../../base/kube/pods.ts';
import { createObjectRef } from '../../../base/kube/refs.ts';
import type { PodNote } from '../../../base/ports/reporter.ts';
import { asString } from '../../../base/util/shape.ts';
import type { JobDependencies } from './context.ts';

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

type PodLogReader = Pick<JobDependencies, 'cluster' | 'readsLogs'>;

/** Reads the container states of the first three pods, and their last output unless `pod-logs` is off. */
export const readFailedPodStatesAndLogs = (
  reader: PodLogReader,
  pods: readonly KubeObject[],
  signal: AbortSignal,
): Promise<readonly PodNote[]> =>
  Promise.all(pods.slice(0, MAX_PODS).map((pod) => readPodStateAndLog(reader, pod, signal)));

const splitLines = (text: string): readonly string[] => text.split(/\r?\n/).filter((line) => line.trim() !== '');

const listTerminationMessageLines = (pod: KubeObject): readonly string[] =>
  listContainerStatuses(pod).flatMap(({ state, lastState }) => {
    const terminated = state?.terminated ?? lastState?.terminated;
    return terminated?.exitCode === 0 ? [] : splitLines(asString(terminated?.message) ?? '');
  });

const readPodStateAndLog = async (
  { cluster, readsLogs = true }: PodLogReader,
  pod: KubeObject,
  signal: AbortSignal,
): Promise<PodNote> => {
  const states = listContainerStates(pod);
  const worstContainer = states.find(({ isHealthy }) => !isHealthy) ?? states[0];
  const note = {
    pod: pod.metadata.name,
    state: states
      .map(({ name, text, restarts }) => `${name}: ${text}, ${restarts} restart${restarts === 1 ? '' : 's'}`)
      .join('; '),
  };
  if (worstContainer === undefined || !readsLogs) return { ...note, logLines: [] };
  const ref = createObjectRef(POD, pod.metadata.namespace ?? '', pod.metadata.name);
  const logs = await cluster.readLogs(
    ref,
    worstContainer.name,
    MAX_LOG_LINES,
    worstContainer.restarts > 0 && !worstContainer.isHealthy,
    signal,
  );
  const logLines = logs.kind === 'ok' ? splitLines(logs.value) : [];
  // With `terminationMessagePolicy: FallbackToLogsOnError`, the termination message repeats the end of the log.
  const messageLines = listTerminationMessageLines(pod);
  const repeatsLog = logLines.at(-1)?.endsWith(messageLines.at(-1) ?? '') === true;
  return { ...note, logLines: [...logLines, ...(repeatsLog ? [] : messageLines)].slice(-MAX_LOG_LINES) };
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
