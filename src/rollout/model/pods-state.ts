import type { Evidence } from '../../analysis/evidence.ts';
import type { Arm, Ms } from '../../util/units.ts';
import type { PodHealth } from './pod-health.ts';

/** A pod as it was last seen. */
export interface Watched extends Omit<PodHealth, 'ends'> {
  /** Since it was first seen ready. */
  readonly restarted: number;
  /** It is counted as not ready, and a restart may turn out to be the reason. */
  readonly isDown: boolean;
}

/** What happened to the pods of an arm during the rollout. */
export interface Troubles {
  readonly pods: readonly Watched[];
  readonly restarts: number;
  /** Without a restart: a readiness probe failed. */
  readonly unready: number;
  /** Why the container ended that restarted last. */
  readonly end: string;
}

export interface PodsState extends Readonly<Record<Arm, Troubles>> {
  /** When they were read last, and whether something has happened to them since. */
  readonly at: Ms;
  readonly isDue: boolean;
  readonly evidence: Evidence;
}
