// The context for planning a release of several objects, such as a Helm chart or a folder of manifests.
import type { KubeObject } from '../../../base/kube/objects.ts';
import { createListRef, type ObjectRef, type ResourceKind } from '../../../base/kube/refs.ts';
import type { Spec } from '../../../base/model/spec.ts';
import type { PlannedWholeRelease } from '../../../base/model/whole-release.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { toApiErrorFinding } from '../../../preflight/rules/cluster/api-errors.ts';
import type { HelmRelease } from '../helm/release.ts';
import type { WholeRelease } from '../run/session.ts';
import type { ReleaseSource, ResultOrFindings } from '../source/manifests.ts';

export interface PlanningContext {
  readonly wholeRelease: WholeRelease;
  readonly spec: Spec;
  readonly namespace: string;
  readonly rolloutId: string;
  /** The first Deployment in `deployment` that has been released, or else that exists. Null if none exists yet. */
  readonly stable: KubeObject | null;
  /** The live Deployments of the namespace. */
  readonly deployments: readonly KubeObject[];
  /** The live Services of the namespace. */
  readonly services: readonly KubeObject[];
  readonly signal: AbortSignal;
}

export interface DesiredRelease
  extends ReleaseSource,
    Pick<PlannedWholeRelease, 'via' | 'undoneDigest' | 'haltMessage' | 'helm' | 'isFirst'> {
  /** Merges a desired object into the live one. The result does not have the API server's defaults yet. */
  readonly merge: (desired: KubeObject, live: KubeObject) => KubeObject;
  /** The objects of the current Helm revision. */
  readonly installedObjects?: readonly KubeObject[];
  /** Helm deletes those of these objects that the new revision lacks. They are the installed ones, or a failed install's. */
  readonly replacedObjects?: readonly KubeObject[];
  /** The objects of the Helm upgrades that have failed since the current revision. */
  readonly failedUpgradeObjects?: readonly KubeObject[];
  /** In a rollback without Helm, the objects that the undone release created. */
  readonly createdByUndoneRelease?: readonly ObjectRef[];
  /** In a Helm rollback, the objects that existed before the undone release took them into its chart. */
  readonly adoptedByUndoneRelease?: readonly ObjectRef[];
  /** The rendered chart, or the revision that a rollback restores. */
  readonly renderedRelease?: HelmRelease;
  /** The ConfigMaps and Secrets that are Helm hooks, and that the app may read. */
  readonly configHooks?: readonly KubeObject[];
  /** In a Helm rollback, the hooks that only the undone revision has. Helm would leave them. */
  readonly undoneRevisionHooks?: readonly KubeObject[];
  readonly wasServerSide?: boolean;
  /** Returns true if a release that was rolled back created this object. */
  readonly isLeftOver?: (live: KubeObject) => boolean;
  /** True if the release must run even if no object changes. */
  readonly mustRun?: boolean;
}

/** Lists the objects of a kind. Without permission the list is empty, and the pre-flight checks report that. */
export const listLiveObjects = async (
  { wholeRelease: { cluster }, namespace, signal }: Pick<PlanningContext, 'wholeRelease' | 'namespace' | 'signal'>,
  kind: ResourceKind,
): Promise<ResultOrFindings<readonly KubeObject[]>> => {
  const result = await cluster.list(createListRef(kind, namespace), signal);
  if (result.kind === 'ok') return ok(result.value);
  if (result.kind === 'missing' || result.kind === 'forbidden') return ok([]);
  return problem([toApiErrorFinding(result, `${kind.plural} in ${namespace}`, cluster.server)]);
};
