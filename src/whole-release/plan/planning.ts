// Types for planning a release of several objects, such as a Helm chart or a folder of manifests.
import type { Finding } from '../../findings/finding.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { PlannedApplication } from '../../model/application.ts';
import type { Spec } from '../../model/spec.ts';
import type { Application } from '../application.ts';
import type { HelmRelease } from '../helm/release.ts';
import type { ReleaseSource } from '../source.ts';

export interface PlanningContext {
  readonly application: Application;
  readonly spec: Spec;
  readonly namespace: string;
  readonly rolloutId: string;
  /** The live stable Deployment, or null if it does not exist yet. */
  readonly stable: KubeObject | null;
  readonly signal: AbortSignal;
}

export interface DesiredRelease extends ReleaseSource, Pick<PlannedApplication, 'via' | 'undoes' | 'helm' | 'isFirst'> {
  /** Merges a desired object into the live one. The result does not have the API server's defaults yet. */
  readonly merge: (desired: KubeObject, live: KubeObject) => KubeObject;
  /** The objects of the current Helm revision. Helm deletes those that the new revision lacks. */
  readonly installed?: readonly KubeObject[];
  /** The rendered chart, or the revision that a rollback restores. */
  readonly rendered?: HelmRelease;
  readonly wasServerSide?: boolean;
  /** Returns true if a release that was rolled back created this object. */
  readonly isLeftOver?: (live: KubeObject) => boolean;
  /** True if the release must run even if no object changes. */
  readonly isDue?: boolean;
  readonly warnings?: readonly Finding[];
}
