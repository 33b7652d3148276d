// Under a moving tag such as `latest`, the files of two releases name the same image. So each release records which
// builds it replaces, and a rollback releases those by digest.

import type { Finding } from '../../../base/findings/finding.ts';
import { createFinding } from '../../../base/findings/finding.ts';
import { findRegistryDigest } from '../../../base/kube/objects/image-id.ts';
import { hasMovingTag, withoutImageDigest } from '../../../base/kube/objects/image-name.ts';
import type { KubeObject } from '../../../base/kube/objects/objects.ts';
import { createListRef, POD } from '../../../base/kube/objects/objects.ts';
import type { ImagePin, PlannedApplication } from '../../../base/model/application.ts';
import { mapInBatches } from '../../../base/util/batches.ts';
import { asRecord, asString } from '../../../base/util/shape.ts';
import { asRecordArray } from '../../../core/workloads/deployment/read/shape.ts';
import { readRecordToUndo, readReleaseRecord } from '../objects/record.ts';
import {
  formatPodLabelSelector,
  getAppImage,
  isRollingWorkloadKind,
  listWorkloadImages,
} from '../objects/workloads.ts';
import type { ApplicationPlan, PlannedCanary } from './application-plan.ts';
import type { PlanningContext } from './planning.ts';

export interface MovingTagPlan {
  readonly fields: Pick<PlannedApplication, 'previousBuilds' | 'pins'>;
  readonly findings: readonly Finding[];
}

const OWN_TAG_ADVICE = 'Give each build its own tag, such as the commit, or use its digest';

const listMovingTags = (workloads: readonly (KubeObject | null)[]): readonly string[] => [
  ...new Set(
    workloads
      .flatMap(listWorkloadImages)
      .map(({ image }) => withoutImageDigest(image))
      .filter(hasMovingTag),
  ),
];

const listUnpinnedMovingTags = (workload: KubeObject | null): readonly string[] =>
  listWorkloadImages(workload)
    .map(({ image }) => image)
    .filter(hasMovingTag);

/** Returns the build that the oldest pod runs under a tag. A younger pod may already have pulled the new one. */
const findRunningBuild = (image: string, pods: readonly KubeObject[]): ImagePin | null => {
  const getCreationTime = ({ metadata }: KubeObject): number => Date.parse(metadata.creationTimestamp ?? '');
  for (const pod of pods.toSorted((a, b) => getCreationTime(a) - getCreationTime(b))) {
    const containers = listWorkloadImages({ ...pod, spec: { template: pod } });
    const container = containers.find((entry) => withoutImageDigest(entry.image) === image)?.container;
    const { containerStatuses, initContainerStatuses } = asRecord(pod['status']);
    const status = [containerStatuses, initContainerStatuses]
      .flatMap(asRecordArray)
      .find(({ name }) => name === container);
    const digest = findRegistryDigest(asString(status?.['imageID']) ?? '');
    if (digest !== null) return { image, digest };
  }
  return null;
};

const readRunningBuilds = async (
  { application, namespace, signal }: PlanningContext,
  workloads: readonly KubeObject[],
): Promise<readonly ImagePin[]> => {
  const builds = await mapInBatches(workloads, async (workload) => {
    const images = listMovingTags([workload]);
    if (images.length === 0) return [];
    const pods = await application.cluster.list(
      createListRef(POD, namespace, formatPodLabelSelector(workload)),
      signal,
    );
    const livePods = pods.kind === 'ok' ? pods.value.filter(({ metadata }) => !metadata.deletionTimestamp) : [];
    return images.flatMap((image) => findRunningBuild(image, livePods) ?? []);
  });
  return builds.flat();
};

const checkReleasedTags = ({ named, canaries }: Pick<ApplicationPlan, 'named' | 'canaries'>): readonly Finding[] =>
  named.flatMap(({ ref, item }) =>
    listUnpinnedMovingTags(item?.next ?? null).map((image) => {
      const message = canaries.some((canary) => canary.ref === ref)
        ? `${image} is a moving tag. A stable pod that restarts may pull the new build, even after a failed canary`
        : `If ${image} was pushed again, that build was not released`;
      return createFinding('image-mutable-tag', { where: 'image', message, advice: OWN_TAG_ADVICE });
    }),
  );

/** Only the app's own container counts, because a sidecar's tag is rarely what a release changed. */
const checkBuildIsKnown = ({ stable, next }: PlannedCanary, pins: readonly ImagePin[]): readonly Finding[] => {
  const image = getAppImage(stable);
  if (!hasMovingTag(image) || getAppImage(next ?? stable) !== image || pins.some((pin) => pin.image === image))
    return [];
  const message = `The earlier build of ${image} is not on record, so the rollback would start the current one again`;
  const advice = 'Release the earlier build by its digest';
  return [
    createFinding('rollback-build-unknown', { where: 'command', message, advice, allow: 'rollback-build-unknown' }),
  ];
};

const buildHelmRollbackTagFinding = ({ image }: ImagePin): Finding => {
  const message = `\`helm rollback\` writes ${image} without its digest. The digest is added at once, but a pod of the current build may start in between`;
  return createFinding('image-mutable-tag', { where: 'image', message, advice: OWN_TAG_ADVICE });
};

export const planMovingTags = async (
  planning: PlanningContext,
  { plan, items, named, canaries }: ApplicationPlan,
): Promise<MovingTagPlan> => {
  if (plan.via === 'followers' || plan.isFirst) return { fields: {}, findings: [] };
  const changedWorkloads = items
    .filter(({ ref }) => isRollingWorkloadKind(ref) && ref.namespace === planning.namespace)
    .filter(({ ref }) => plan.changes.some((change) => change.ref === ref))
    .flatMap(({ live }) => live ?? []);
  const record = readReleaseRecord(planning.stable);
  // A re-run that only completes a release finds the new builds running.
  const previousBuilds =
    record?.digest === plan.digest && canaries.length === 0
      ? (record.previousBuilds ?? [])
      : await readRunningBuilds(planning, [...canaries.map(({ stable }) => stable), ...changedWorkloads]);
  const fields = previousBuilds.length > 0 ? { previousBuilds } : {};
  if (planning.spec.command !== 'rollback') return { fields, findings: checkReleasedTags({ named, canaries }) };

  const pins = (readRecordToUndo(planning.stable) ?? record)?.previousBuilds ?? [];
  const findings = canaries.flatMap((canary) => {
    const next = named.find(({ ref }) => ref === canary.ref)?.item?.next ?? null;
    return checkBuildIsKnown({ ...canary, next }, pins);
  });
  if (plan.via === 'helm') findings.push(...pins.map(buildHelmRollbackTagFinding));
  return { fields: { ...fields, ...(pins.length > 0 && { pins }) }, findings };
};
