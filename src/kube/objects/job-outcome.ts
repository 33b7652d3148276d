import type { JobOutcome } from '../../rollout/model/checks.ts';
import type { Fields } from '../../util/shape.ts';
import { asKind, type ContainerStatus } from './built-in.ts';
import { conditionOf, isTrue, reasonAndMessage } from './conditions.ts';
import type { KubeObject } from './objects.ts';
import { containerStatusesOf, entriesOf, phaseOf, podSpecOf } from './pods.ts';

const LONGEST = 300;
/** Waiting reasons of a pod that is on its way. */
const STARTING: readonly unknown[] = ['ContainerCreating', 'PodInitializing'];
/** Reasons that waiting does not fix. */
const HOPELESS: readonly unknown[] = ['InvalidImageName', 'ErrImageNeverPull'];

const outcome = (state: JobOutcome['state'], why: string | null = null): JobOutcome => ({
  kind: 'job',
  state,
  why: why?.replace(/[\s\p{C}]+/gu, ' ').slice(0, LONGEST) ?? null,
});

/** Omits the termination message, which may contain log lines: `pod-logs` controls where those are shown. */
const exitOf = (statuses: readonly ContainerStatus[]): string | null => {
  for (const status of statuses) {
    const { exitCode, reason = 'Error' } = status.state?.terminated ?? {};
    if (typeof exitCode === 'number' && exitCode !== 0)
      return `container ${status.name} exited with code ${exitCode}${reason === 'Error' ? '' : ` (${reason})`}`;
  }
  return null;
};

const templateOf = (job: KubeObject): unknown => asKind('Job', job).spec?.template;
const namesIn = (pod: unknown): readonly string[] => entriesOf(podSpecOf(pod).containers).map(({ name }) => name);

/** Of the containers that the file names. */
const ownStatuses = (job: KubeObject, pods: readonly KubeObject[]): readonly ContainerStatus[] =>
  pods.flatMap(containerStatusesOf).filter(({ name }) => namesIn(templateOf(job)).includes(name));

/** The proxy that a mesh puts beside a test never ends, and so the Job neither: the test's own containers tell. */
const withMeshProxy = (job: KubeObject, pods: readonly KubeObject[]): JobOutcome | null => {
  const { completions = 1, parallelism = 1 } = asKind('Job', job).spec ?? {};
  const { length } = namesIn(templateOf(job));
  const pod = pods.find((one) => one.metadata.deletionTimestamp === undefined && phaseOf(one) === 'Running');
  if (pod === undefined || completions !== 1 || parallelism !== 1 || namesIn(pod).length <= length) return null;
  const own = ownStatuses(job, [pod]);
  const exit = exitOf(own);
  if (exit !== null && podSpecOf(templateOf(job)).restartPolicy === 'Never')
    return outcome('failed', `failed: ${exit}`);
  return own.length === length && own.every((one) => one.state?.terminated?.exitCode === 0) ? outcome('passed') : null;
};

const waitingOf = (pods: readonly KubeObject[]): { readonly reason?: string } | undefined =>
  pods
    .flatMap(containerStatusesOf)
    .map((one) => one.state?.waiting ?? {})
    .find(({ reason }) => reason !== undefined && !STARTING.includes(reason));

/** Why a Job's pod does not run: a container's waiting reason, or the scheduler's. Hostile text. */
export const podTrouble = (pods: readonly KubeObject[]): string | null => {
  const unplaced = pods
    .map(({ status }) => conditionOf(status, 'PodScheduled'))
    .find((one) => one?.['status'] === 'False');
  const trouble = waitingOf(pods) ?? unplaced ?? null;
  return trouble && reasonAndMessage(trouble);
};

/** A test that has not begun says nothing about the canary. */
const underWay = (job: KubeObject, pods: readonly KubeObject[]): JobOutcome => {
  const waiting = waitingOf(pods);
  if (waiting !== undefined && HOPELESS.includes(waiting.reason)) return outcome('unasked', reasonAndMessage(waiting));
  const why = asKind('Job', job).spec?.suspend === true ? 'the Job is suspended' : podTrouble(pods);
  const hasBegun = pods.some((pod) => phaseOf(pod) !== 'Pending');
  return outcome(hasBegun ? 'started' : 'asked', why);
};

export const hasJobEnded = (job: KubeObject): boolean => ['passed', 'failed'].includes(jobOutcome(job, []).state);

/** How a Job in `checks` is. Its conditions: k8s.io/api v0.36.3, batch/v1/types.go. */
export const jobOutcome = (job: KubeObject, pods: readonly KubeObject[]): JobOutcome => {
  const holding = (...types: readonly string[]): Fields | null =>
    types.map((type) => conditionOf(job['status'], type)).find((one) => one !== null && isTrue(one)) ?? null;
  const failure = holding('Failed', 'FailureTarget');
  if (failure === null)
    return holding('Complete') === null ? (withMeshProxy(job, pods) ?? underWay(job, pods)) : outcome('passed');
  const exit =
    failure['reason'] === 'DeadlineExceeded'
      ? null
      : exitOf([...ownStatuses(job, pods), ...pods.flatMap(containerStatusesOf)]);
  return outcome('failed', `failed: ${exit ?? reasonAndMessage(failure)}`);
};
