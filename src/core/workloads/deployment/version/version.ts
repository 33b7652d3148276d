import type { ReportFinding } from '../../../../base/findings/finding.ts';
import { asBuiltInKind } from '../../../../base/kube/built-in.ts';
import { listChangedPaths } from '../../../../base/kube/changed-paths.ts';
import { type Deployment, getReplicaSetRevision, hasReadyReplicas } from '../../../../base/kube/deployment.ts';
import { parseLastReleaseAnnotation } from '../../../../base/kube/last-release.ts';
import { hashManifestTemplate } from '../../../../base/kube/manifest.ts';
import { type KubeObject, type ObjectCache, withSpecFields } from '../../../../base/kube/objects.ts';
import { getControllerUid } from '../../../../base/kube/owned.ts';
import {
  areTemplatesSameVersion,
  readReplicaSetTemplate,
  withPodTemplate,
} from '../../../../base/kube/pod-template.ts';
import { withoutConfigVersion, withoutRestartMarkers } from '../../../../base/kube/restarts.ts';
import { matchesLabelSelector, serviceSelectsLabels } from '../../../../base/kube/selecting.ts';
import { getWorkloadPodTemplate, withWorkloadImages } from '../../../../base/kube/workloads.ts';
import type { ContainerImage } from '../../../../base/model/plan.ts';
import type { WorkloadRequest } from '../../../../base/ports/workload.ts';
import { asRecord, toJson } from '../../../../base/util/shape.ts';
import type { Json } from '../../../../base/util/units.ts';
import { formatLabelPairs, listMissingSelectorLabels } from '../find-service.ts';
import { type Discovery, readNamespaceObjectsFromCache } from '../read/discovery.ts';
import { checkReleasedImages } from './image-warnings.ts';
import { assignImagesToContainers, checkContainersMissingReleasedImage } from './images.ts';
import { type ManifestVersion, resolveManifestTemplate } from './manifest.ts';

/** The version to release: either new images for stable's pod template, or a whole pod template. */
export interface ReleasedVersion {
  /** Stable with the released pod template, or unchanged if only images are released. */
  readonly releasedStable: Deployment;
  readonly images: readonly ContainerImage[];
  /** The whole pod template to release. Null if only images are released. */
  readonly template: Json | null;
  /** The hash of the manifest that the template came from. Unset if there is no manifest. */
  readonly manifestHash?: string;
}

const formatStableDeploymentName = ({ request }: Discovery): string =>
  `Deployment ${request.namespace}/${request.deployment}`;

const reportNoPreviousRevision = (discovery: Discovery, stable: Deployment, report: ReportFinding): void => {
  const where = formatStableDeploymentName(discovery);
  const keepsNoHistory = asBuiltInKind('Deployment', stable.object).spec?.revisionHistoryLimit === 0;
  const baseAdvice = 'Release the previous image with the `run` command';
  const message = keepsNoHistory
    ? `${where} has revisionHistoryLimit: 0, so there is no ReplicaSet of a previous version.`
    : `${where} has no earlier ReplicaSet with a different pod template.`;
  const advice = keepsNoHistory
    ? `${baseAdvice}, and set revisionHistoryLimit to 1 or more for future rollbacks.`
    : `${baseAdvice}.`;
  report('rollback-no-revision', { where, message, advice });
};

/**
 * Finds stable's newest ReplicaSet whose version differs from the current one. ReplicaSets of a promotion that was
 * undone are skipped. After several stuck updates, it is the one that still serves.
 */
export const findPreviousReplicaSet = (stable: KubeObject, replicaSets: readonly KubeObject[]): KubeObject | null => {
  const { abandoned = [] } = parseLastReleaseAnnotation(stable);
  const own = replicaSets.filter((replicaSet) => getControllerUid(replicaSet) === stable.metadata.uid);
  // An edit of a paused Deployment reaches no pod, so the version to undo is the one that runs.
  const [running, ...others] = own.filter(({ spec }) => asRecord(spec)['replicas'] !== 0);
  const isHeldBack = asRecord(stable['spec'])['paused'] === true && running !== undefined && others.length === 0;
  const template = isHeldBack ? readReplicaSetTemplate(running) : getWorkloadPodTemplate(stable);
  const [newest] = own
    .filter(({ metadata }) => !abandoned.includes(metadata.name))
    .filter((replicaSet) => !areTemplatesSameVersion(readReplicaSetTemplate(replicaSet), template))
    .sort(
      (a, b) =>
        Number(hasReadyReplicas(b)) - Number(hasReadyReplicas(a)) ||
        getReplicaSetRevision(b) - getReplicaSetRevision(a),
    );
  return newest ?? null;
};

/** Returns the phrase by which messages refer to the new pod template. */
const describePodTemplateSource = ({ request }: Discovery): string =>
  request.newVersion.kind === 'manifest' ? 'the manifest' : 'the previous version';

const reportLabelsChanged = (discovery: Discovery, message: string, report: ReportFinding): void =>
  report('template-labels-changed', {
    where: formatStableDeploymentName(discovery),
    message,
    advice:
      discovery.request.newVersion.kind === 'manifest'
        ? 'Keep this pod template label at its current value in the cluster.'
        : 'Release the previous image with the `run` command, which keeps the current labels.',
  });

/**
 * Checks that stable's selector and Services still match the new template's labels. Otherwise promotion would drop the
 * pods from those selectors.
 */
const checkNewLabelsMatchSelectors = (
  discovery: Discovery,
  stable: Deployment,
  releasedStable: Deployment,
  report: ReportFinding,
): void => {
  if (!matchesLabelSelector(stable.selector, releasedStable.labels)) {
    const message = `${formatStableDeploymentName(discovery)} does not select the pods of ${describePodTemplateSource(discovery)}.`;
    reportLabelsChanged(discovery, message, report);
  }
  for (const service of discovery.services) {
    if (!serviceSelectsLabels(service, stable.labels) || serviceSelectsLabels(service, releasedStable.labels)) continue;
    const message = `Service ${service.metadata.name} selects the current pods, but not those of ${describePodTemplateSource(discovery)}, which lack ${formatLabelPairs(listMissingSelectorLabels(service, releasedStable))}.`;
    reportLabelsChanged(discovery, message, report);
  }
};

const MAX_LISTED_PATHS = 10;

/** A rollback restores the old configuration along with the image, which the user may not expect. */
const checkRollbackChangesConfig = (
  discovery: Discovery,
  stable: Deployment,
  releasedStable: Deployment,
  revision: number,
  report: ReportFinding,
): void => {
  const currentTemplate = withoutConfigVersion(withoutRestartMarkers(stable.template));
  const previousTemplate = withoutConfigVersion(withoutRestartMarkers(releasedStable.template));
  const paths = listChangedPaths(currentTemplate, previousTemplate, 'template').filter(
    (path) => !path.endsWith('.image'),
  );
  if (paths.length === 0) return;
  const overflowText = paths.length > MAX_LISTED_PATHS ? `, and ${paths.length - MAX_LISTED_PATHS} more` : '';
  const message = `Revision ${revision} of ${formatStableDeploymentName(discovery)} differs from the current version in more than images: ${paths.slice(0, MAX_LISTED_PATHS).join(', ')}${overflowText}.`;
  report('rollback-changes-config', { where: formatStableDeploymentName(discovery), message });
};

const toContainerImages = (containers: Deployment['containers']): readonly ContainerImage[] =>
  containers.map(({ name, image }) => ({ container: name, image }));

const listChangedImages = (stable: Deployment, releasedStable: Deployment): readonly ContainerImage[] =>
  toContainerImages(
    releasedStable.containers.filter(
      ({ name, image }) => !stable.containers.some((container) => container.name === name && container.image === image),
    ),
  );

const listReleasedImages = (stable: Deployment, releasedStable: Deployment): readonly ContainerImage[] => {
  const changedImages = listChangedImages(stable, releasedStable);
  // If no image changes, as in a release of only configuration, the images of all app containers are returned to
  // identify the release.
  return changedImages.length > 0
    ? changedImages
    : toContainerImages(releasedStable.containers.filter(({ podSpecField }) => podSpecField === 'containers'));
};

const resolvePreviousVersion = (
  discovery: Discovery,
  stable: Deployment,
  report: ReportFinding,
): ReleasedVersion | null => {
  const replicaSet = findPreviousReplicaSet(stable.object, discovery.replicaSets);
  if (replicaSet === null) {
    reportNoPreviousRevision(discovery, stable, report);
    return null;
  }
  const template = readReplicaSetTemplate(replicaSet);
  const releasedStable = withPodTemplate(stable, template);
  checkNewLabelsMatchSelectors(discovery, stable, releasedStable, report);
  checkRollbackChangesConfig(discovery, stable, releasedStable, getReplicaSetRevision(replicaSet), report);
  return { releasedStable, images: listReleasedImages(stable, releasedStable), template: toJson(template) };
};

const resolveManifestVersion = (
  discovery: Discovery,
  stable: Deployment,
  requestedVersion: ManifestVersion,
  report: ReportFinding,
): ReleasedVersion => {
  const template = resolveManifestTemplate(requestedVersion);
  const releasedStable = withPodTemplate(stable, template);
  checkNewLabelsMatchSelectors(discovery, stable, releasedStable, report);
  checkContainersMissingReleasedImage(stable, releasedStable.containers, report);
  return {
    releasedStable,
    images: listReleasedImages(stable, releasedStable),
    template: toJson(template),
    manifestHash: hashManifestTemplate(requestedVersion.manifest),
  };
};

/**
 * Determines the images or pod template to release, from the request and stable's ReplicaSets. Returns null if
 * `command: rollback` finds no previous version.
 */
export const resolveReleasedVersion = (
  discovery: Discovery,
  stable: Deployment,
  report: ReportFinding,
): ReleasedVersion | null => {
  const { newVersion } = discovery.request;
  if (newVersion.kind === 'previous') return resolvePreviousVersion(discovery, stable, report);
  if (newVersion.kind === 'manifest') return resolveManifestVersion(discovery, stable, newVersion, report);
  const images = assignImagesToContainers(stable, newVersion.images, report);
  checkReleasedImages(discovery, stable, images, report);
  return { releasedStable: stable, images, template: null };
};

/**
 * Checks that the new pod template keeps stable's value for each label that distinguishes stable from the canary.
 * Stable's pods are listed by that value, so its new pods would be missed during the promotion if the value changed.
 */
export const checkDistinguishingLabelsUnchanged = (
  discovery: Discovery,
  stable: Deployment,
  releasedStable: Deployment,
  relabel: Readonly<Record<string, string>>,
  report: ReportFinding,
): void => {
  for (const key of Object.keys(relabel)) {
    if (stable.labels[key] === releasedStable.labels[key]) continue;
    const message = `Label ${key} has a different value in ${describePodTemplateSource(discovery)}.`;
    reportLabelsChanged(discovery, message, report);
  }
};

/** Returns stable with the requested version, or null if there is none. Pre-flight has already reported any problem. */
export const findReleasedStable = (cache: ObjectCache, request: WorkloadRequest): KubeObject | null => {
  const discovery = readNamespaceObjectsFromCache(cache, request);
  const { stable } = discovery;
  const version = stable && resolveReleasedVersion(discovery, stable, () => undefined);
  if (stable === null || version === null) return null;
  const { template, images } = version;
  return template === null ? withWorkloadImages(stable.object, images) : withSpecFields(stable.object, { template });
};
