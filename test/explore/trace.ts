import type { AuditFault } from '../audit/index.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import type { AuditEntry } from '../sandbox/cluster/requests.ts';
import type { Comment, Reaction, StoredCommitStatus } from '../sandbox/github/index.ts';
import type { TrafficRecord } from '../sandbox/traffic-report.ts';
import type { EventAction, Schedule, TriggerPhase } from './schedule.ts';

/** The record of one run of the action, from its start to the end of its post step. */
export interface RunRecord {
  /** The run's name, such as `run 1`, which is also its user name in the cluster. */
  readonly name: string;
  /** The value of the `command` input. */
  readonly command: string;
  /** The image that the run releases, or empty if its command needs none. */
  readonly image: string;
  /** True if the job belongs to a workflow run that started before that of the first release. */
  readonly isOlder: boolean;
  readonly startedAt: number;
  readonly endedAt: number;
  readonly code: number | null;
  /** How and when the run was cancelled or killed. Null if it was not. */
  readonly interrupted: { readonly how: 'cancel' | 'kill'; readonly at: number } | null;
  /** True if the run was killed because it reached its timeout. */
  readonly isTooLong: boolean;
  /** The step's outputs, or those of the post step if the main step reported no status. */
  readonly outputs: Readonly<Record<string, string>>;
  /** The raw log, without the `add-mask` commands. */
  readonly log: string;
  readonly lastLine: string;
  /** All text that a person can read: the log, summaries, annotations, outputs and the report. */
  readonly everything: string;
  readonly leaks: readonly string[];
  readonly masks: readonly string[];
}

/** An object of the shop as it was from the time `at` onwards. `object` is null if it was deleted. */
export interface ObjectSnapshot {
  readonly at: number;
  readonly kind: string;
  readonly name: string;
  readonly object: KubeObject | null;
  /** True if a scheduled external change wrote this version, rather than a controller or a run. */
  readonly byHand: boolean;
}

export interface FiredEvent {
  readonly at: number;
  readonly action: EventAction;
}

/** Everything that was observable from outside while a schedule ran. */
export interface ScheduleTrace {
  readonly schedule: Schedule;
  /** The time at which the first run began. */
  readonly startedAt: number;
  /**
   * The scheduled runs, starting with the first release. `recoveryRuns` are the recovery releases that were needed
   * afterwards.
   */
  readonly runs: readonly RunRecord[];
  readonly recoveryRuns: readonly RunRecord[];
  readonly firedEvents: readonly FiredEvent[];
  /** The phases that the first release reached, each with the time at which it did. */
  readonly moments: ReadonlyMap<TriggerPhase, number>;
  readonly versions: readonly ObjectSnapshot[];
  readonly users: readonly TrafficRecord[];
  /** The write requests to the API server, including those that failed. */
  readonly writes: readonly AuditEntry[];
  /** The leftovers of rollouts before the recovery releases. `leftovers` lists those after them. */
  readonly open: readonly string[];
  readonly leftovers: readonly string[];
  readonly comments: readonly Comment[];
  readonly reactions: readonly Reaction[];
  readonly statuses: readonly StoredCommitStatus[];
  /** The requests and responses that violated GitHub's OpenAPI description. */
  readonly violations: readonly string[];
  readonly auditFaults: readonly AuditFault[];
}
