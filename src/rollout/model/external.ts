import type { ObjectRef } from '../../kube/objects/objects.ts';
import type { BasisPoints, Ms } from '../../util/units.ts';
import type { Asked, CommandName } from './command.ts';
import type { Reason } from './reason.ts';

/** The controller that carries a release out, as reports name it. */
export interface PlannedController {
  readonly title: string;
  /** Has its steps and its state. */
  readonly object: ObjectRef;
}

/** One of the engine's own checks. Hostile text. */
export interface ControllerCheck {
  readonly name: string;
  readonly verdict: 'pass' | 'pending' | 'held' | 'failed' | 'ignored';
  /** The last measurement, where the engine tells it and it is a number. */
  readonly value: number | null;
  readonly explanation: string;
}

/** What an engine says now of one revision. */
export interface ControllerStatus {
  /** `unnoticed`: its status still speaks of the revision before. `stuck`: it goes neither on nor back. */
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
  /** Index of the step whose weight is in force; -1: none is. */
  readonly step: number;
  /** null: it does not tell. */
  readonly weight: BasisPoints | null;
  readonly wait: 'paused' | 'approval' | null;
  /** What it is at or waits for, as a clause; null: nothing beyond the phase. Hostile text. */
  readonly doing: string | null;
  readonly reason: Reason | null;
  readonly checks: readonly ControllerCheck[];
}

/** What a report needs of a followed release beside what every rollout has. */
export interface Followed {
  readonly standing: ControllerStatus;
  /** Those that the engine would carry out now. */
  readonly commands: readonly CommandName[];
  /** A job saw it under way just before this. Otherwise it is not known how far it came. */
  readonly wasWatched: boolean;
}

/** What people and jobs have asked of a release. */
export interface Wishes {
  readonly asked: readonly Asked[];
  /** Why the release must be aborted. Every job that polls it sends the abort until the controller has acted. */
  readonly stop: Reason | null;
}

export interface ControllerStep {
  readonly weight: BasisPoints;
  readonly intervalMs: Ms;
  readonly approval: boolean;
}

export const UNNOTICED: ControllerStatus = {
  phase: 'unnoticed',
  step: -1,
  weight: 0,
  wait: null,
  doing: null,
  reason: null,
  checks: [],
};

export const isOver = ({ phase }: ControllerStatus): boolean =>
  phase === 'promoted' || phase === 'rolled-back' || phase === 'superseded';

export const isUnderWay = ({ phase }: ControllerStatus): boolean =>
  phase === 'starting' || phase === 'stepping' || phase === 'promoting';
