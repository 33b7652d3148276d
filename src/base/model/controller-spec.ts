import type { ConfigFinding } from '../findings/position.ts';
import type { Ms } from '../util/units.ts';

/** The parts of the user's configuration that concern external controllers, such as Flagger and Argo Rollouts. */
export interface ControllerSpec {
  /**
   * `none` disables the detection of Flagger and Argo Rollouts. If unset and one of them manages the workload, the
   * action lets it run the release.
   */
  readonly controller?: 'none';
  /** Set if the inputs were parsed for a release that Flagger or Argo Rollouts runs. */
  readonly controllerSettings?: {
    /** Findings for inputs whose settings Flagger or Argo Rollouts decides itself. */
    readonly overriddenInputs: readonly ConfigFinding[];
    /**
     * True if the `deployment` input or the manifest names the kind, such as an Argo Rollout. The object with that name
     * is then used even if a Deployment has the same name.
     */
    readonly hasExplicitKind: boolean;
    /** The configuration errors to report if neither Flagger nor Argo Rollouts manages the workload. */
    readonly errorsWithoutController: readonly ConfigFinding[];
  };
}

export interface ControllerCommandSpec extends Pick<ControllerSpec, 'controller'> {
  /**
   * Set if the inputs were parsed for a release that Flagger or Argo Rollouts runs. `timeoutMs` limits how long this
   * workflow job watches the release.
   */
  readonly controllerSettings?: { readonly hasExplicitKind: boolean; readonly timeoutMs: Ms };
}
