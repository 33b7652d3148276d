// Which workflow run a rollout belongs to, and which of two runs is the newer one.

/**
 * A run's place among the runs of its workflow. A run that `workflow_run` started has the place of the run that started it:
 * its own number only tells which build finished first.
 */
export interface RunOrder {
  /** `acme/shop/.github/workflows/release.yml`. Numbers of different workflows cannot be compared. */
  readonly workflow: string;
  readonly number: number;
  /** The event, with what tells its kinds apart: `push main`, `push tag`, `release published`, `pull_request 7`. */
  readonly trigger: string;
}

/** One attempt of one step of a workflow run. */
export interface RunAttempt {
  /** Absent: the runner does not number its runs, or an earlier version of this action saved the run. */
  readonly order?: RunOrder;
  /** From 1. Absent: as `order`. */
  readonly attempt?: number;
  /** Tells the steps of a run apart, and is the same in each attempt. Absent: as `order`. */
  readonly step?: string;
}

/** Only the fields of a `RunAttempt`, from something that has more. */
export const attemptIn = ({ order, attempt = 1, step = '' }: RunAttempt): RunAttempt =>
  order === undefined ? {} : { order, attempt, step };

const eventOf = ({ trigger }: RunOrder): string => trigger.split(' ')[0] ?? '';

/** How many runs `run` came after `other`; null when they cannot be compared. */
const distance = ({ order }: RunAttempt, { order: other }: RunAttempt): number | null =>
  order !== undefined && order.workflow === other?.workflow ? order.number - other.number : null;

export const isSameRun = (run: RunAttempt, other: RunAttempt): boolean => distance(run, other) === 0;

export const isRerun = ({ attempt = 1 }: RunAttempt): boolean => attempt > 1;

/** Whether `run` is a later attempt of the very step that `other` was. */
export const repeats = (run: RunAttempt, other: RunAttempt): boolean =>
  isSameRun(run, other) && run.step === other.step && (run.attempt ?? 1) > (other.attempt ?? 1);

/**
 * What a release by `run` means for the release of `other`, which is open or was promoted last.
 * - `in-order`: `run` is not older, or the two cannot be compared.
 * - `late`: an older run that was overtaken. It must not replace the newer version.
 * - `deliberate`: an older run that a person re-ran or dispatched, which is how people roll back.
 */
export const arrivalOf = (run: RunAttempt, other: RunAttempt): 'in-order' | 'late' | 'deliberate' => {
  if (run.order === undefined || (distance(run, other) ?? 0) >= 0) return 'in-order';
  return isRerun(run) || eventOf(run.order) === 'workflow_dispatch' ? 'deliberate' : 'late';
};

/** Each of these events brings a version of its own, so a later run has a release of its own. */
const VERSION_EVENTS: ReadonlySet<string> = new Set(['push', 'merge_group', 'release']);

/**
 * Whether a command from a job of `run` is meant for another rollout than the one that `owner` started. Both are runs of one
 * workflow, started in the same way. Other workflows, comments and later manual dispatches act on whatever is open.
 */
export const isOfAnotherRun = (run: RunAttempt, owner: RunAttempt): boolean => {
  const after = distance(run, owner) ?? 0;
  if (run.order === undefined || owner.order === undefined || after === 0) return false;
  const event = eventOf(run.order);
  if (event !== eventOf(owner.order) || event === 'issue_comment') return false;
  const isSameTrigger = run.order.trigger === owner.order.trigger;
  // Merging or closing a pull request steers the rollout that an earlier run of the same pull request started.
  if (event.startsWith('pull_request')) return after < 0 || !isSameTrigger;
  return after < 0 || (isSameTrigger && VERSION_EVENTS.has(event));
};

/** `run 43`, for messages. */
export const runText = ({ order }: RunAttempt): string => (order === undefined ? 'another run' : `run ${order.number}`);
