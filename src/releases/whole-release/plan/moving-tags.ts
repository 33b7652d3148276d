// Under a moving tag such as `latest`, the files of two releases name the same image. So each release records which
// builds it replaces, and a rollback releases those by digest.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { findRegistryDigest } from '../../../base/kube/image-id.ts';
import { hasMovingTag, withoutImageDigest } from '../../../base/kube/image-name.ts';
import { type KubeObject, POD } from '../../../base/kube/objects.ts';
import { createListRef } from '../../../base/kube/refs.ts';
import {
  formatPodLabelSelector,
  getAppImage,
  isRollingWorkloadKind,
  listWorkloadImages,
} from '../../../base/kube/workloads.ts';
import type { ImagePin, PlannedWholeRelease } from '../../../base/model/whole-release.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { asRecord, asRecordArray, asString } from '../../../base/util/shape.ts';
import { readRecordToUndo, readReleaseRecord } from '../objects/record.ts';
import type { PlanningContext } from './planning.ts';
import type { NamedDeployment, PlannedCanary, WholeReleasePlan } from './release-plan.ts';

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
  { wholeRelease, namespace, signal }: PlanningContext,
  workloads: readonly KubeObject[],
): Promise<readonly ImagePin[]> => {
  const builds = await mapConcurrently(workloads, async (workload) => {
    const images = listMovingTags([workload]);
    if (images.length === 0) return [];
    const pods = await wholeRelease.cluster.list(
      createListRef(POD, namespace, formatPodLabelSelector(workload)),
      signal,
    );
    const livePods = pods.kind === 'ok' ? pods.value.filter(({ metadata }) => !metadata.deletionTimestamp) : [];
    return images.flatMap((image) => findRunningBuild(image, livePods) ?? []);
  });
  return builds.flat();
};

const checkReleasedTag = (
  { ref, plannedObject }: NamedDeployment,
  canaries: readonly PlannedCanary[],
  report: ReportFinding,
): void => {
  for (const image of listUnpinnedMovingTags(plannedObject?.afterRelease ?? null)) {
    const message = canaries.some((canary) => canary.ref === ref)
      ? `${image} is a moving tag. A stable pod that restarts may pull the new build, even after a failed canary`
      : `If ${image} was pushed again, that build was not released`;
    report('image-mutable-tag', { where: 'image', message, advice: OWN_TAG_ADVICE });
  }
};

/** Only the app's own container counts, because a sidecar's tag is rarely what a release changed. */
const checkBuildIsKnown = (
  stable: KubeObject,
  next: KubeObject,
  pins: readonly ImagePin[],
  report: ReportFinding,
): void => {
  const image = getAppImage(stable);
  if (!hasMovingTag(image) || getAppImage(next) !== image || pins.some((pin) => pin.image === image)) return;
  const message = `The earlier build of ${image} is not on record, so the rollback would start the current one again`;
  const advice = 'Release the earlier build by its digest';
  report('rollback-build-unknown', { where: 'command', message, advice, allow: 'rollback-build-unknown' });
};

export const planMovingTags = async (
  planning: PlanningContext,
  { plan, items, namedDeployments, canaries }: Omit<WholeReleasePlan, 'warnings'>,
  report: ReportFinding,
): Promise<Pick<PlannedWholeRelease, 'previousBuilds' | 'imagePins'>> => {
  if (plan.via === 'followers' || plan.isFirst) return {};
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
  if (planning.spec.command !== 'rollback') {
    for (const deployment of namedDeployments) checkReleasedTag(deployment, canaries, report);
    return fields;
  }

  const imagePins = (readRecordToUndo(planning.stable) ?? record)?.previousBuilds ?? [];
  for (const { ref, stable } of canaries) {
    const next = namedDeployments.find((deployment) => deployment.ref === ref)?.plannedObject?.afterRelease ?? stable;
    checkBuildIsKnown(stable, next, imagePins, report);
  }
  for (const { image } of plan.via === 'helm' ? imagePins : []) {
    const message = `\`helm rollback\` writes ${image} without its digest. The digest is added at once, but a pod of the current build may start in between`;
    report('image-mutable-tag', { where: 'image', message, advice: OWN_TAG_ADVICE });
  }
  return { ...fields, ...(imagePins.length > 0 && { imagePins }) };
};
