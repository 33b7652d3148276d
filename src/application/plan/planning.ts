// What planning a whole release starts from, and the objects that the release wants.
import type { Finding } from '../../findings/finding.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { PlannedApplication } from '../../rollout/model/application.ts';
import type { Spec } from '../../rollout/model/spec.ts';
import type { Application } from '../application.ts';
import type { HelmRelease } from '../helm/release.ts';
import type { Source } from '../source.ts';

export interface Planning {
  readonly application: Application;
  readonly spec: Spec;
  readonly namespace: string;
  readonly rolloutId: string;
  /** null: it does not exist. */
  readonly stable: KubeObject | null;
  readonly signal: AbortSignal;
}

export interface Wanted extends Source, Pick<PlannedApplication, 'via' | 'undoes' | 'helm' | 'isFirst'> {
  /** The object as it will be, before the API server fills in defaults. */
  readonly merge: (desired: KubeObject, live: KubeObject) => KubeObject;
  /** The objects of the current Helm revision. Helm deletes those that the new one lacks. */
  readonly installed?: readonly KubeObject[];
  /** The rendered chart, or the revision that a rollback restores. */
  readonly rendered?: HelmRelease;
  readonly wasServerSide?: boolean;
  /** Whether a release that was rolled back created this object. */
  readonly isLeftOver?: (live: KubeObject) => boolean;
  /** It is a release even if no object changes. */
  readonly isDue?: boolean;
  readonly warnings?: readonly Finding[];
}
