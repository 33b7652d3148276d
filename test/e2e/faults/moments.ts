import type { ProxiedRequest } from '../harness/fault-proxy.ts';

/**
 * The rollout phases in which faults are injected. `committed` is the part of `promoting` after the point of no return.
 */
export const FAULT_PHASES = ['preparing', 'progressing', 'promoting', 'committed', 'rolling-back'] as const;
/** The extra phase `checking` begins when the process starts, before anything is written. */
export type FaultPhase = (typeof FAULT_PHASES)[number] | 'checking';

export interface PhaseTracker {
  /** The request callback for the proxy in front of the API server. */
  readonly see: (request: ProxiedRequest) => void;
  /** The time at which each phase was entered, in epoch ms. */
  readonly entered: ReadonlyMap<FaultPhase, number>;
}

const isFaultPhase = (text: string): text is FaultPhase => (FAULT_PHASES as readonly string[]).includes(text);

/**
 * Reads the phase from a request that saves the rollout state, which is JSON nested in JSON. Returns null for other
 * requests.
 */
const parseSavedPhase = ({ method, path, body }: ProxiedRequest): FaultPhase | null => {
  if (method === 'GET' || !path.includes('/configmaps')) return null;
  const [, phase = ''] = /\\"phase\\":\\"([a-z-]+)\\"/.exec(body) ?? [];
  if (phase === 'promoting' && /\\"committedAt\\":\d/.test(body)) return 'committed';
  return isFaultPhase(phase) ? phase : null;
};

/** Tracks a rollout's phase by watching its state writes. A rollout saves a phase before it acts on it. */
export const createPhaseTracker = (onEntered: (phase: FaultPhase) => void): PhaseTracker => {
  const entered = new Map<FaultPhase, number>();
  return {
    entered,
    see: (request) => {
      const phase = parseSavedPhase(request);
      if (phase === null || entered.has(phase)) return;
      entered.set(phase, request.at);
      onEntered(phase);
    },
  };
};
