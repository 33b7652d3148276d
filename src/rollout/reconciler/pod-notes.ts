import { type KubeObject, objectRef, POD } from '../../kube/objects/objects.ts';
import type { Cluster } from '../../ports/cluster.ts';
import type { PodNote } from '../../ports/reporter.ts';
import { fieldsOf, listOf, textOf } from '../../util/shape.ts';

const MOST_PODS = 3;
const MOST_LINES = 20;

interface ContainerState {
  readonly name: string;
  readonly restarts: number;
  readonly text: string;
}

const troubleOf = (pod: KubeObject): number =>
  statesOf(pod).reduce((sum, { text, restarts }) => sum + restarts + Number(text !== 'ready'), 0);

/** Of many pods few are read. */
export const worstFirst = (pods: readonly KubeObject[]): readonly KubeObject[] =>
  pods.toSorted((a, b) => troubleOf(b) - troubleOf(a));

/** Of the first of them. */
export const notesOf = (
  cluster: Cluster,
  pods: readonly KubeObject[],
  signal: AbortSignal,
): Promise<readonly PodNote[]> => Promise.all(pods.slice(0, MOST_PODS).map((pod) => notePod(cluster, pod, signal)));

const notePod = async (cluster: Cluster, pod: KubeObject, signal: AbortSignal): Promise<PodNote> => {
  const states = statesOf(pod);
  const worst = states.find(({ text }) => text !== 'ready') ?? states[0];
  const note = {
    pod: pod.metadata.name,
    state: states.map(({ name, text, restarts }) => `${name}: ${text}, ${restarts} restarts`).join('; '),
  };
  if (worst === undefined) return { ...note, lines: [] };
  const ref = objectRef(POD, pod.metadata.namespace ?? '', pod.metadata.name);
  const logs = await cluster.logs(ref, worst.name, MOST_LINES, worst.restarts > 0 && worst.text !== 'ready', signal);
  const lines =
    logs.kind === 'ok'
      ? logs.value
          .split(/\r?\n/)
          .filter((line) => line.trim() !== '')
          .slice(-MOST_LINES)
      : [];
  return { ...note, lines };
};

export const statesOf = (pod: KubeObject): readonly ContainerState[] =>
  listOf(fieldsOf(pod['status'])['containerStatuses']).map((entry) => {
    const status = fieldsOf(entry);
    const waiting = fieldsOf(fieldsOf(status['state'])['waiting']);
    const last = fieldsOf(fieldsOf(status['lastState'])['terminated']);
    const text = status['ready'] === true ? 'ready' : (textOf(waiting['reason']) ?? 'not ready');
    const exit =
      typeof last['exitCode'] === 'number'
        ? ` (last exit ${last['exitCode']}${textOf(last['reason']) === null ? '' : `, ${textOf(last['reason'])}`})`
        : '';
    return {
      name: textOf(status['name']) ?? '',
      restarts: typeof status['restartCount'] === 'number' ? status['restartCount'] : 0,
      text: `${text}${exit}`,
    };
  });
