import type { ConfigFinding } from '../../findings/position.ts';
import type { Ms } from '../../util/units.ts';

/** What a specification says about controllers that release by themselves. */
export interface FollowedSpec {
  /** Absent: one that has the workload is followed. */
  readonly engine?: 'none';
  /** Present where the inputs were read for such a release. */
  readonly followed?: {
    /** Inputs that are the engine's. */
    readonly foreign: readonly ConfigFinding[];
    /** The engine's object is meant, whatever else has its name. */
    readonly isKindNamed: boolean;
    /** What is wrong with the inputs if no engine has the workload. */
    readonly otherwise: readonly ConfigFinding[];
  };
}

export interface FollowedControlSpec extends Pick<FollowedSpec, 'engine'> {
  /** Present where the inputs were read for such a release. `timeoutMs`: how long this job may follow it. */
  readonly followed?: { readonly isKindNamed: boolean; readonly timeoutMs: Ms };
}
