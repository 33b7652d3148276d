// This annotation on stable lists the objects of the last release that was made from a Helm chart, manifests or the
// `followers` input. It holds their names but not their content, and remains after the rollout ends.
import { ANNOTATION_PREFIX, computeShortHash } from '../../kube/objects/fencing-tokens.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { withoutRestartMarkers } from '../../kube/objects/restarts.ts';
import { type ReleaseRecord, releaseRecordSchema } from '../../model/application.ts';
import { parseJson, toCanonicalJson } from '../../util/shape.ts';
import { getObjectAnnotation } from './apply.ts';
import { getWorkloadPodTemplate } from './workloads.ts';

export const RELEASE_RECORD_ANNOTATION = `${ANNOTATION_PREFIX}application`;
/**
 * This annotation holds the Helm revision that a run was about to create. If that revision is still pending, the run
 * was killed.
 */
export const HELM_REVISION_ANNOTATION = `${ANNOTATION_PREFIX}helm-revision`;

export const computePodTemplateDigest = (workload: KubeObject | null): string =>
  computeShortHash(toCanonicalJson(withoutRestartMarkers(getWorkloadPodTemplate(workload))));

/**
 * Reads the annotation on stable that lists the objects of the last release. Returns null if stable has no such
 * annotation, or has since been deployed by other means.
 */
export const readReleaseRecord = (stable: KubeObject | null): ReleaseRecord | null => {
  const { data } = releaseRecordSchema.safeParse(
    parseJson(getObjectAnnotation(stable, RELEASE_RECORD_ANNOTATION) ?? ''),
  );
  if (data === undefined) return null;
  return data.template === undefined || data.template === computePodTemplateDigest(stable) ? data : null;
};

/** True if stable does not exist yet, or if its first release did not complete. */
export const isFirstReleaseDue = (stable: KubeObject | null): boolean => {
  const record = readReleaseRecord(stable);
  return stable === null || (record?.isFirst === true && record.isComplete !== true);
};
