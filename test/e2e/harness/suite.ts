import type { Context } from './shop.ts';

export interface Suite {
  readonly name: string;
  /** What it shows, in one line. */
  readonly title: string;
  /** Measures times, or fills the machine, and has it to itself; `full`: only in its full form. */
  readonly alone: boolean | 'full';
  /** How many releases it has under way at a time, where it is not alone: for the room that it needs. 1 otherwise. */
  readonly releases?: number;
  /** What `build.sh` has to build for it beside tier 1. */
  readonly components?: readonly string[];
  /** Runs Helm 3 and 4, which `real-node/build.sh` installs. */
  readonly needsHelm?: true;
  /** Needs a larger machine than the nightly run has: it is no part of the full form. */
  readonly isOnlyByName?: true;
  run(context: Context): Promise<void>;
}
