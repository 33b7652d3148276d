// The events that the reconciler passes to the state machine.

import type { Json, Ms } from '../util/units.ts';
import type { SmokeOutcome, WorkflowOutcome } from './checks.ts';
import type { RolloutCommand } from './command.ts';
import type { LoadRound } from './load.ts';
import type { LogsReading, UnsharedLogErrors } from './logs.ts';
import type { Observation } from './observation.ts';
import type { Reason, ReasonCode } from './reason.ts';
import type { Sample } from './sample.ts';
import type { WholeReleaseProgress } from './whole-release.ts';

/**
 * The result of running some of a release's tasks, such as a Helm upgrade or a migration. The remaining tasks run once
 * this progress has been saved.
 */
export interface WholeReleaseAdvance {
  readonly progress: WholeReleaseProgress;
  readonly waitingFor: string | null;
  /** How much longer the task waits. Unset if it has no limit of its own. */
  readonly remainingMs?: Ms | undefined;
  /** Stable's pod template, as Helm wrote it. */
  readonly template?: Json;
  /** Why stable cannot be updated. If set, the promotion is undone. */
  readonly undoReason?: Reason;
}

export type WriteOutcome =
  | { readonly kind: 'done'; readonly notes: readonly string[]; readonly advanced?: WholeReleaseAdvance }
  /**
   * The write was rejected. `final` is true if a retry cannot help. Examples are an invalid request, a missing RBAC
   * permission, or an object that has lost the rollout's ownership annotation. A rollback retries even a final
   * rejection, unless the lock is lost.
   */
  | { readonly kind: 'refused'; readonly code: ReasonCode; readonly reason: string; readonly final: boolean }
  | { readonly kind: 'failed'; readonly code: ReasonCode; readonly reason: string };

export type RolloutEvent = { readonly now: Ms } & (
  | { readonly kind: 'started' }
  | { readonly kind: 'observed'; readonly effect: number; readonly observation: Observation }
  | {
      readonly kind: 'observe-failed';
      readonly effect: number;
      readonly code: ReasonCode;
      readonly reason: string;
      readonly credentialError?: string;
    }
  | { readonly kind: 'written'; readonly effect: number; readonly outcome: WriteOutcome }
  | { readonly kind: 'saved'; readonly effect: number; readonly revision: number }
  | {
      readonly kind: 'save-failed';
      readonly effect: number;
      readonly reason: string;
      readonly code?: ReasonCode;
      readonly credentialError?: string;
      /** True if saving the same state again cannot succeed. */
      readonly isPermanent?: true;
    }
  | { readonly kind: 'sampled'; readonly effect: number; readonly samples: readonly Sample[] }
  | { readonly kind: 'logs-read'; readonly effect: number; readonly reading: LogsReading }
  | { readonly kind: 'new-log-errors-read'; readonly effect: number; readonly counts: UnsharedLogErrors | null }
  | { readonly kind: 'smoked'; readonly effect: number; readonly outcome: SmokeOutcome }
  | { readonly kind: 'loaded'; readonly effect: number; readonly rounds: readonly LoadRound[] }
  | { readonly kind: 'workflow-seen'; readonly effect: number; readonly outcome: WorkflowOutcome }
  | { readonly kind: 'woke'; readonly effect: number }
  | { readonly kind: 'commanded'; readonly command: RolloutCommand }
  | { readonly kind: 'acknowledged'; readonly effect: number; readonly done: boolean }
  | { readonly kind: 'cancel-requested'; readonly rollbackSent: boolean }
  /** The number of ready canary pods has just dropped. */
  | { readonly kind: 'pods-lost' }
  /** Another Deployment of the same release had an event. */
  | { readonly kind: 'group-changed' }
  | { readonly kind: 'lock-lost'; readonly how: string }
);
