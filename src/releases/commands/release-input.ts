import type { Finding } from '../../base/findings/finding.ts';
import type { Permission } from '../../base/kube/objects.ts';
import type { PastRelease } from '../../base/model/failed-version.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { StateStore } from '../../base/ports/state-store.ts';
import type { UnknownRecord } from '../../base/util/shape.ts';
import type { JobDependencies } from '../../core/rollout/run.ts';
import type { PreflightInput } from '../../preflight/context.ts';
import type { WholeReleasePlan } from '../whole-release/plan.ts';
import type { WholeRelease } from '../whole-release/run.ts';
import type { TurnInput } from './turns.ts';

/** The spec and the dependencies that one release needs. */
export interface ReleaseInput extends JobDependencies, Pick<TurnInput, 'openStateStore'> {
  readonly spec: Spec;
  readonly run: RunInfo;
  readonly rolloutId: string;
  /** The RBAC permissions that the metrics providers need in the cluster. */
  readonly providerPermissions: readonly Permission[];
  /** Notices about the metrics providers, which only `command: plan` shows. */
  readonly providerNotes: readonly Finding[];
  readonly store: StateStore;
  /** Provides the Helm chart or the manifests of a release with the `helm` or `apply` input. */
  readonly files: WholeRelease;
  /** True if the CLI runs in a pod, where a deploy tool may repeat it unattended. */
  readonly isUnattended?: boolean;
  /** Why an earlier attempt of this run could not place its canary. */
  readonly canaryObstacle?: Finding;
  readonly listPastReleases?: (namespace: string, deployment: string) => Promise<readonly PastRelease[]>;
}

/** Returns the input for pre-flight checks that start now, and that stop if the run is cancelled. */
export const toPreflightInput = (input: ReleaseInput, namespace: string): ReleaseInput & PreflightInput => ({
  ...input,
  namespace,
  now: input.clock.now(),
  signal: input.cancelSignal,
});

/** The plan for a release without a canary: a first install, unchanged pods, or a canary that cannot be placed. */
export interface DirectReleasePlan {
  readonly kind: 'direct';
  readonly planned: WholeReleasePlan;
  /** Set if stable's pods change. It is the error that rules out their canary. */
  readonly obstacle?: Finding;
  /** Set if only stable's pod template is released, as with `image`. */
  readonly podTemplate?: UnknownRecord;
}
