import type { ConfigFinding } from '../findings/position.ts';
import type { Ms } from '../util/units.ts';

/** The parts of the user's configuration that concern external controllers, such as Flagger and Argo Rollouts. */
export interface FollowedSpec {
  /**
   * `none` disables the detection of external controllers. If unset, the action follows a controller that manages the
   * workload.
   */
  readonly engine?: 'none';
  /** Set if the inputs were parsed for a release that an external controller runs. */
  readonly followed?: {
    /** Findings for inputs that configure something which the external controller decides itself. */
    readonly foreign: readonly ConfigFinding[];
    /**
     * True if the `deployment` input or the manifest names the kind, such as an Argo Rollout. The object with that name
     * is then used even if a Deployment has the same name.
     */
    readonly isKindNamed: boolean;
    /** The configuration errors to report if no external controller manages the workload. */
    readonly otherwise: readonly ConfigFinding[];
  };
}

export interface FollowedControlSpec extends Pick<FollowedSpec, 'engine'> {
  /**
   * Set if the inputs were parsed for a release that an external controller runs. `timeoutMs` limits how long this job
   * follows the release.
   */
  readonly followed?: { readonly isKindNamed: boolean; readonly timeoutMs: Ms };
}
