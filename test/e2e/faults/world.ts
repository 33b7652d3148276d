import type { FaultProxyOptions } from '../harness/fault-proxy.ts';

/** The outcome of a run of the action. */
export interface FaultRunOutcome {
  /** Empty if the run was killed before it wrote its status. */
  readonly status: string;
  readonly reasonCode: string;
  readonly reason: string;
  readonly finalWeight: string;
  readonly log: string;
  readonly startedAt: number;
  readonly endedAt: number;
}

export interface FaultRunHandle {
  readonly done: Promise<FaultRunOutcome>;
  kill(): void;
}

export interface FaultRunRequest {
  readonly image: string;
  readonly kubeconfig: string;
  /** The Prometheus URL. */
  readonly prometheus: string;
  readonly gitHubIsDead: boolean;
}

export interface StableStatus {
  readonly image: string;
  readonly ready: boolean;
}

/** The example app under user traffic, with functions to observe it from outside. */
export interface FaultEnvironment {
  /** The upstream settings of the fault proxy in front of the API server. */
  readonly api: Omit<FaultProxyOptions, 'onRequest'>;
  readonly metrics: Omit<FaultProxyOptions, 'onRequest'>;
  /** Returns a kubeconfig that points to an API server at this URL. */
  kubeconfig(url: string): string;
  imageOf(tag: string): string;
  start(request: FaultRunRequest): FaultRunHandle;
  /**
   * Counts the user requests sent since that time, and the lost ones. Errors from the deliberately failing version do
   * not count as lost.
   */
  users(since: number, failingVersion: string): { readonly sent: number; readonly lost: number; readonly text: string };
  /** Returns the canary's weight in the route, from 0 to 1, and the time at which it was set. */
  weight(): { readonly weight: number; readonly since: number };
  stable(): Promise<StableStatus>;
  /** Describes the objects that rollouts left behind, after waiting for garbage collection. */
  leftovers(): Promise<readonly string[]>;
}
