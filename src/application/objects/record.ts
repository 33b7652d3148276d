// The annotation on stable that lists the last whole release. It has names only, and outlives the rollout.
import { MARK_PREFIX, shortHash } from '../../kube/objects/fencing-tokens.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { withoutRestartMarkers } from '../../kube/objects/restarts.ts';
import { type ReleaseRecord, releaseRecordSchema } from '../../rollout/model/application.ts';
import { canonical, parseJson } from '../../util/shape.ts';
import { annotationOf } from './apply.ts';
import { podTemplateOf } from './workloads.ts';

export const RECORD = `${MARK_PREFIX}application`;
/** The Helm revision that a run was about to create. If it is still pending, that run was killed. */
export const HELM_REVISION = `${MARK_PREFIX}helm-revision`;
/** On a pod template: restarts the pods when only their config changes. */
export const CONFIG_VERSION = `${MARK_PREFIX}config-version`;

export const templateDigest = (workload: KubeObject | null): string =>
  shortHash(canonical(withoutRestartMarkers(podTemplateOf(workload))));

/** null: there is none, or stable has been deployed in another way since. */
export const recordOf = (stable: KubeObject | null): ReleaseRecord | null => {
  const { data } = releaseRecordSchema.safeParse(parseJson(annotationOf(stable, RECORD) ?? ''));
  return data !== undefined && (data.template === undefined || data.template === templateDigest(stable)) ? data : null;
};
