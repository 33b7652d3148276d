import type { LoadResponse, PlannedLoad, UnsentLoadRequest } from '../model/load.ts';
import type { HeaderRouting } from '../model/traffic.ts';

export type LoadTarget =
  | { readonly kind: 'pod'; readonly namespace: string; readonly name: string; readonly port: number }
  /**
   * Sends the request to the application's public URL. `headerRouting` is the preview header or cookie that selects the
   * new version.
   */
  | { readonly kind: 'url'; readonly headerRouting: HeaderRouting | null };

/** Sends the generated requests of the `load` input, with the URL, headers and bodies that this job was given. */
export interface LoadSender {
  /** Describes the inputs that this job is missing to send the planned load. Returns null if none are missing. */
  describeMissingInputs(load: PlannedLoad): string | null;
  /** Sends one request, without retries. `request` is its index in the planned load. The promise never rejects. */
  send(
    load: PlannedLoad,
    request: number,
    target: LoadTarget,
    signal: AbortSignal,
  ): Promise<LoadResponse | UnsentLoadRequest>;
}
