// Determines which workflow run a rollout belongs to, and which of two runs is newer.

/**
 * A run's position among the runs of its workflow. A run triggered by `workflow_run` takes the position of the
 * triggering run, such as a build. Its own run number would only show which build finished first, not which is newer.
 */
export interface RunOrder {
  /**
   * The workflow's path, such as `acme/shop/.github/workflows/release.yml`. The run numbers of different workflows
   * cannot be compared.
   */
  readonly workflow: string;
  readonly number: number;
  /**
   * The triggering event, such as `push main`, `push tag`, `release published` or `pull_request 7`. Other events have
   * no qualifier. With `workflow_run`, it is the triggering run's event, and only `push` has a qualifier.
   */
  readonly trigger: string;
}

/** Identifies one attempt of one step of a workflow run. */
export interface RunAttempt {
  readonly id?: string;
  /** The run's position in its workflow. Unset if the runner does not number its runs. */
  readonly order?: RunOrder;
  /**
   * The number of the run attempt, starting at 1. With `workflow_run`, re-runs of the triggering run count too. Without
   * `order`, it is set only for a re-run.
   */
  readonly attempt?: number;
  /** Identifies the step within its workflow run, and is the same in every attempt. Unset whenever `order` is unset. */
  readonly step?: string;
}

/** Copies only the fields of a `RunAttempt` from a larger object. */
export const pickRunAttempt = ({ order, attempt = 1, step = '' }: RunAttempt): RunAttempt =>
  order === undefined ? {} : { order, attempt, step };

const getTriggerEventName = ({ trigger }: RunOrder): string => trigger.split(' ')[0] ?? '';

/**
 * Returns the difference between two workflow runs' numbers, which is positive if the first run is newer. Returns null
 * if they cannot be compared.
 */
const computeWorkflowRunNumberDifference = ({ order }: RunAttempt, { order: otherOrder }: RunAttempt): number | null =>
  order !== undefined && order.workflow === otherOrder?.workflow ? order.number - otherOrder.number : null;

export const isSameWorkflowRun = (run: RunAttempt, other: RunAttempt): boolean =>
  computeWorkflowRunNumberDifference(run, other) === 0;

export const isWorkflowRerun = ({ attempt = 1 }: RunAttempt): boolean => attempt > 1;

/** True if `run` is a later attempt of the same workflow step as `other`. */
export const isLaterAttemptOfStep = (run: RunAttempt, other: RunAttempt): boolean =>
  isSameWorkflowRun(run, other) && run.step === other.step && (run.attempt ?? 1) > (other.attempt ?? 1);

/**
 * Compares a release by `run` with the release by `other`, which is in progress or was promoted last.
 * - `in-order`: `run` is not older, or the two cannot be compared.
 * - `late`: `run` is older and was overtaken. It must not replace the newer version.
 * - `deliberate`: `run` is older, but a person re-ran or dispatched it, which is a common way to roll back.
 */
export const classifyWorkflowRunOrder = (run: RunAttempt, other: RunAttempt): 'in-order' | 'late' | 'deliberate' => {
  if (run.order === undefined || (computeWorkflowRunNumberDifference(run, other) ?? 0) >= 0) return 'in-order';
  return isWorkflowRerun(run) || getTriggerEventName(run.order) === 'workflow_dispatch' ? 'deliberate' : 'late';
};

/**
 * The GitHub events for which every workflow run releases a new version. A command from a later run is therefore meant
 * for that run's own rollout, not for an earlier one.
 */
const VERSION_EVENTS: ReadonlySet<string> = new Set(['push', 'merge_group', 'release']);

/**
 * True if a command from workflow run `run` is meant for a different rollout than the one that run `owner` started.
 * That is possible only if both runs have the same workflow and event. Commands from other workflows, from comments and
 * from later manual dispatches act on whichever rollout is in progress.
 */
export const isCommandForAnotherRollout = (run: RunAttempt, owner: RunAttempt): boolean => {
  const distance = computeWorkflowRunNumberDifference(run, owner) ?? 0;
  if (run.order === undefined || owner.order === undefined || distance === 0) return false;
  const event = getTriggerEventName(run.order);
  if (event !== getTriggerEventName(owner.order) || event === 'issue_comment') return false;
  const isSameTrigger = run.order.trigger === owner.order.trigger;
  // Merging or closing a pull request may control the rollout that an earlier run of the same pull request started.
  if (event.startsWith('pull_request')) return distance < 0 || !isSameTrigger;
  return distance < 0 || (isSameTrigger && VERSION_EVENTS.has(event));
};

/** Names a workflow run for messages, as in `run 43`. */
export const describeWorkflowRun = ({ order }: RunAttempt): string =>
  order === undefined ? 'another run' : `run ${order.number}`;
