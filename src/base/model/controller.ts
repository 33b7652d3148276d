import type { ObjectRef } from '../kube/refs.ts';
import type { BasisPoints, Ms } from '../util/units.ts';
import type { CommandName, RecordedCommand } from './command.ts';
import type { Reason } from './reason.ts';

/** The external controller (Flagger or Argo Rollouts) that runs a release, as reports name it. */
export interface PlannedController {
  readonly title: string;
  /** The controller's custom resource, which holds the release's steps and status. */
  readonly object: ObjectRef;
}

/** A check that Flagger or Argo Rollouts runs itself. Its text fields are untrusted. */
export interface ControllerCheck {
  readonly name: string;
  readonly verdict: 'pass' | 'pending' | 'held' | 'failed' | 'ignored';
  /** The last measured value. It is null if the controller does not report one, or if the value is not a number. */
  readonly value: number | null;
  readonly explanation: string;
}

/** The current status of one revision, as Flagger or Argo Rollouts reports it. */
export interface ControllerStatus {
  /**
   * The phase of the release. `unnoticed` means that the controller's status still describes the previous revision.
   * `stuck` means that the release neither advances nor rolls back.
   */
  readonly phase:
    | 'unnoticed'
    | 'starting'
    | 'stepping'
    | 'promoting'
    | 'returning'
    | 'promoted'
    | 'rolled-back'
    | 'superseded'
    | 'stuck';
  /** The index of the step whose weight is in effect. It is -1 in every phase other than `stepping`. */
  readonly stepIndex: number;
  /** The canary weight, or null if the controller does not report it. */
  readonly weight: BasisPoints | null;
  readonly wait: 'paused' | 'approval' | null;
  /**
   * Describes what Flagger or Argo Rollouts is doing or waiting for. A problem with the canary's pods replaces that
   * text. Null if there is nothing to add to `phase`. The text is untrusted.
   */
  readonly activity: string | null;
  readonly reason: Reason | null;
  readonly checks: readonly ControllerCheck[];
}

/** The extra information that a report needs about a release run by Flagger or Argo Rollouts. */
export interface ControllerState {
  readonly status: ControllerStatus;
  /** The commands that the controller would accept at the moment. */
  readonly availableCommands: readonly CommandName[];
  /**
   * True if this workflow job was already polling the release shortly before it read this status. If false, steps may
   * have passed unobserved.
   */
  readonly wasRecentlyPolled: boolean;
}

/** The commands and the abort request that users and jobs have sent to a release. */
export interface ReleaseCommands {
  /** The 50 most recent commands, each with the reason if it was rejected. */
  readonly commands: readonly RecordedCommand[];
  /**
   * Why the release must be aborted, or null. While this is set, each workflow job that polls the release repeats the
   * abort until Flagger or Argo Rollouts acts on it.
   */
  readonly abortReason: Reason | null;
}

export interface ControllerStep {
  readonly weight: BasisPoints;
  readonly intervalMs: Ms;
  readonly needsApproval: boolean;
}

export const UNNOTICED_STATUS: ControllerStatus = {
  phase: 'unnoticed',
  stepIndex: -1,
  weight: 0,
  wait: null,
  activity: null,
  reason: null,
  checks: [],
};

export const isControllerReleaseOver = ({ phase }: ControllerStatus): boolean =>
  phase === 'promoted' || phase === 'rolled-back' || phase === 'superseded';

export const isControllerBusy = ({ phase }: ControllerStatus): boolean =>
  phase === 'starting' || phase === 'stepping' || phase === 'promoting';
