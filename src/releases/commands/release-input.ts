import type { Finding } from '../../base/findings/finding.ts';
import type { Permission } from '../../base/kube/objects.ts';
import type { FailedVersion } from '../../base/model/failed-version.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { StateStore } from '../../base/ports/state-store.ts';
import type { JobDependencies } from '../../core/rollout/run.ts';
import type { PreflightInput } from '../../preflight/context.ts';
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
  /** Set if the CLI runs in a pod, where a deploy tool may repeat it unattended. */
  readonly listFailedVersions?: (namespace: string, deployment: string) => Promise<readonly FailedVersion[]>;
}

/** Returns the input for pre-flight checks that start now, and that stop if the run is cancelled. */
export const toPreflightInput = (input: ReleaseInput, namespace: string): ReleaseInput & PreflightInput => ({
  ...input,
  namespace,
  now: input.clock.now(),
  signal: input.cancelSignal,
});
