import type { LoadResponse, PlannedLoad, Unsent } from '../rollout/model/load.ts';
import type { Cohort } from '../rollout/model/traffic.ts';

export type LoadTarget =
  | { readonly kind: 'pod'; readonly namespace: string; readonly name: string; readonly port: number }
  /** The users' address. `cohort`: the preview header or cookie that selects the new version. */
  | { readonly kind: 'url'; readonly cohort: Cohort | null };

/** Sends the requests of `load`, with this job's own URL, headers and bodies. */
export interface LoadSender {
  /** The inputs that this job lacks for this plan, in words; null: none. */
  lacks(load: PlannedLoad): string | null;
  /** Sends one request once. `request`: its index in the plan. Never rejects. */
  send(load: PlannedLoad, request: number, to: LoadTarget, signal: AbortSignal): Promise<LoadResponse | Unsent>;
}
