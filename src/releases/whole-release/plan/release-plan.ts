import type { Finding } from '../../../base/findings/finding.ts';
import type { KubeObject, Permission } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import type { PlannedWholeRelease } from '../../../base/model/whole-release.ts';
import type { PlannedObject } from './compare.ts';

export interface NamedDeployment {
  readonly ref: ObjectRef;
  readonly live: KubeObject | null;
  /** The Deployment in the chart or manifests. Unset if its new version comes from `image`. */
  readonly plannedObject: PlannedObject | undefined;
}

export interface PlannedCanary {
  readonly ref: ObjectRef;
  readonly stable: KubeObject;
  /** Stable after the release. Null if the new version comes from `image`. */
  readonly stableAfterRelease: KubeObject | null;
  /** True if only its config changes, so that stable is restarted through an annotation. */
  readonly restartsStable: boolean;
}

export interface WholeReleasePlan {
  readonly plan: PlannedWholeRelease;
  /** Every object of the release, whether or not it changes. */
  readonly items: readonly PlannedObject[];
  /** The hooks that stay in the cluster, such as a ConfigMap or a volume claim. */
  readonly hooks: readonly PlannedObject[];
  /** The Deployments in `deployment`. */
  readonly namedDeployments: readonly NamedDeployment[];
  /** Those of the named Deployments that get a canary. */
  readonly canaries: readonly PlannedCanary[];
  /** False if the cluster already matches the release, so there is nothing to do. */
  readonly hasChanges: boolean;
  /** The findings about the release as a whole. An error among them rejects it, unless `allow` accepts that. */
  readonly warnings: readonly Finding[];
  readonly permissions: readonly Permission[];
}
