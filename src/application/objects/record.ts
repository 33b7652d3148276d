// The release record is an annotation on stable that lists the objects of the last application release. It contains
// only their names, and outlives the rollout.
import { MARK_PREFIX, shortHash } from '../../kube/objects/fencing-tokens.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { withoutRestartMarkers } from '../../kube/objects/restarts.ts';
import { type ReleaseRecord, releaseRecordSchema } from '../../rollout/model/application.ts';
import { canonical, parseJson } from '../../util/shape.ts';
import { annotationOf } from './apply.ts';
import { podTemplateOf } from './workloads.ts';

export const RECORD = `${MARK_PREFIX}application`;
/**
 * This annotation holds the Helm revision that a run was about to create. If that revision is still pending, the run
 * was killed.
 */
export const HELM_REVISION = `${MARK_PREFIX}helm-revision`;
/** This pod template annotation restarts the pods when only their ConfigMaps or Secrets change. */
export const CONFIG_VERSION = `${MARK_PREFIX}config-version`;

export const templateDigest = (workload: KubeObject | null): string =>
  shortHash(canonical(withoutRestartMarkers(podTemplateOf(workload))));

/** Returns null if stable has no release record, or has since been deployed by other means. */
export const recordOf = (stable: KubeObject | null): ReleaseRecord | null => {
  const { data } = releaseRecordSchema.safeParse(parseJson(annotationOf(stable, RECORD) ?? ''));
  return data !== undefined && (data.template === undefined || data.template === templateDigest(stable)) ? data : null;
};
