import type { KubeObject } from '../sandbox/cluster/objects.ts';
import type { Call } from '../sandbox/cluster/requests.ts';
import type { Comment, CommitStatus, Reaction } from '../sandbox/github/index.ts';
import type { TrafficRecord } from '../sandbox/traffic-report.ts';
import type { Act, Moment, Schedule } from './schedule.ts';

/** One run of the action, from its start to the end of its post step. */
export interface Ran {
  /** `run 1`, and its user in the cluster. */
  readonly name: string;
  /** The input `command`. */
  readonly command: string;
  /** '' where the command needs none. */
  readonly image: string;
  /** Its workflow run was started before that of the first release. */
  readonly isOlder: boolean;
  readonly startedAt: number;
  readonly endedAt: number;
  readonly code: number | null;
  /** How it was ended from outside, and when; null: it was left alone. */
  readonly interrupted: { readonly how: 'cancel' | 'kill'; readonly at: number } | null;
  /** It had to be ended because it did not end by itself. */
  readonly isTooLong: boolean;
  /** Of the post step, when that had to conclude. */
  readonly outputs: Readonly<Record<string, string>>;
  /** Raw, without the lines that mask. */
  readonly log: string;
  readonly lastLine: string;
  /** Everything that a person can come to read. */
  readonly everything: string;
  readonly leaks: readonly string[];
  readonly masks: readonly string[];
}

/** An object of the shop as it was from `at` on; null: gone. */
export interface Version {
  readonly at: number;
  readonly kind: string;
  readonly name: string;
  readonly object: KubeObject | null;
  /** Somebody in the shop, not the cluster or a run. */
  readonly byHand: boolean;
}

export interface Happened {
  readonly at: number;
  readonly act: Act;
}

/** All that was to be seen of a schedule from outside. */
export interface Story {
  readonly schedule: Schedule;
  /** When the first run began. */
  readonly startedAt: number;
  /** The first release first; the ones that bring everything to a healthy end, if that took any, are `rescues`. */
  readonly runs: readonly Ran[];
  readonly rescues: readonly Ran[];
  readonly happened: readonly Happened[];
  /** Moments of the first release, with when it came to them. */
  readonly moments: ReadonlyMap<Moment, number>;
  readonly versions: readonly Version[];
  readonly users: readonly TrafficRecord[];
  /** Requests to the API server that were to change something. */
  readonly writes: readonly Call[];
  /** What rollouts had left before the rescue, and after everything. */
  readonly open: readonly string[];
  readonly remains: readonly string[];
  readonly comments: readonly Comment[];
  readonly reactions: readonly Reaction[];
  readonly statuses: readonly CommitStatus[];
  /** What did not fit GitHub's own description. */
  readonly violations: readonly string[];
  readonly secrets: readonly string[];
}
