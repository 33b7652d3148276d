import type { ConfigFinding } from '../findings/position.ts';
import type { Ms } from '../util/units.ts';

/** The parts of the user's configuration that concern external controllers, such as Flagger and Argo Rollouts. */
export interface FollowedSpec {
  /**
   * `none` disables the detection of Flagger and Argo Rollouts. If unset and one of them manages the workload, the
   * action lets it run the release.
   */
  readonly engine?: 'none';
  /** Set if the inputs were parsed for a release that Flagger or Argo Rollouts runs. */
  readonly followed?: {
    /** Findings for inputs whose settings Flagger or Argo Rollouts decides itself. */
    readonly foreign: readonly ConfigFinding[];
    /**
     * True if the `deployment` input or the manifest names the kind, such as an Argo Rollout. The object with that name
     * is then used even if a Deployment has the same name.
     */
    readonly isKindNamed: boolean;
    /** The configuration errors to report if neither Flagger nor Argo Rollouts manages the workload. */
    readonly otherwise: readonly ConfigFinding[];
  };
}

export interface FollowedControlSpec extends Pick<FollowedSpec, 'engine'> {
  /**
   * Set if the inputs were parsed for a release that Flagger or Argo Rollouts runs. `timeoutMs` limits how long this
   * workflow job watches the release.
   */
  readonly followed?: { readonly isKindNamed: boolean; readonly timeoutMs: Ms };
}
