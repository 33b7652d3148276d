import type { ProxiedRequest } from '../harness/fault-proxy.ts';

/**
 * The rollout phases in which faults are injected. `committed` is the part of `promoting` after the point of no return.
 */
export const MOMENTS = ['preparing', 'progressing', 'promoting', 'committed', 'rolling-back'] as const;
/** The extra phase `checking` begins when the process starts, before anything is written. */
export type Moment = (typeof MOMENTS)[number] | 'checking';

export interface Moments {
  /** The request callback for the proxy in front of the API server. */
  readonly see: (request: ProxiedRequest) => void;
  /** The time at which each phase was entered, in epoch ms. */
  readonly entered: ReadonlyMap<Moment, number>;
}

const isFaultPhase = (text: string): text is Moment => (MOMENTS as readonly string[]).includes(text);

/**
 * Reads the phase from a request that saves the rollout state, which is JSON nested in JSON. Returns null for other
 * requests.
 */
const parseSavedPhase = ({ method, path, body }: ProxiedRequest): Moment | null => {
  if (method === 'GET' || !path.includes('/configmaps')) return null;
  const [, phase = ''] = /\\"phase\\":\\"([a-z-]+)\\"/.exec(body) ?? [];
  if (phase === 'promoting' && /\\"committedAt\\":\d/.test(body)) return 'committed';
  return isFaultPhase(phase) ? phase : null;
};

/** Tracks a rollout's phase by watching its state writes. A rollout saves a phase before it acts on it. */
export const followMoments = (onEntered: (phase: Moment) => void): Moments => {
  const entered = new Map<Moment, number>();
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
