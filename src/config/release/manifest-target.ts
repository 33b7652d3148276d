// Finds the Deployment to release among the objects of `manifest`, or explains why there is none.

import { type ConfigFinding, createConfigFinding } from '../../base/findings/position.ts';
import { getImageRepository } from '../../base/kube/image-name.ts';
import { getApiGroup } from '../../base/kube/objects.ts';
import { findNonDeploymentWorkloadKind, formatNotDeploymentMessage } from '../../base/kube/other-workloads.ts';
import type { ImageChange } from '../../base/model/spec.ts';
import { asArray, asRecord, asString, isRecord } from '../../base/util/shape.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import type { ConfigReader } from '../reader/fields.ts';
import { isDnsSubdomain } from '../text/names.ts';
import type { SourcePosition } from '../text/tree.ts';
import { describeUnexpandedVariable, findClosestName, quoteUserValue } from '../text/words.ts';
import type { LocatedManifestObject } from './manifest-documents.ts';
import { type ManifestFile, readManifestFileObjects } from './manifest-file.ts';

const MAX_LISTED_NAMES = 10;

/** The Deployment to select from the manifest, and the images to set in it. */
export interface ManifestTarget {
  readonly deployment: string;
  /** The target namespace, or null if it is not known until the kubeconfig is loaded. */
  readonly namespace: string | null;
  readonly images: readonly ImageChange[];
  readonly imagePosition: SourcePosition;
}

const isRolloutWithOwnTemplate = ({ kind, content }: LocatedManifestObject): boolean =>
  kind === 'Rollout' && asRecord(content['spec'])['workloadRef'] == null;

const buildDeploymentNotFoundFinding = (at: SourcePosition, message: string): ConfigFinding =>
  createConfigFinding('manifest-deployment-not-found', at, message);

/**
 * Returns the manifest's target Deployment, or a finding that explains why it was not found. If an external controller
 * runs the release, an Argo Rollout with its own pod template is accepted too.
 */
export const selectTargetDeployment = (
  file: ManifestFile,
  { deployment, namespace }: ManifestTarget,
  hasExternalController: boolean,
): Result<LocatedManifestObject, ConfigFinding> => {
  const deployments = file.objects.filter(
    (object) => object.kind === 'Deployment' || (hasExternalController && isRolloutWithOwnTemplate(object)),
  );
  const sameNamed = deployments.filter(({ name }) => name === deployment);
  const candidates = sameNamed.filter(
    (object) => namespace === null || object.namespace === null || object.namespace === namespace,
  );
  const [first, second] = candidates;
  if (first !== undefined && second !== undefined)
    return problem(buildDeploymentNotFoundFinding(second.locate([]), describeDuplicateDeployment(first, second)));
  if (first !== undefined) return ok(first);
  const [inOtherNamespace] = sameNamed;
  if (inOtherNamespace !== undefined)
    return problem(
      buildDeploymentNotFoundFinding(
        inOtherNamespace.locate(['metadata', 'namespace']),
        `Deployment ${quoteUserValue(deployment)} is in namespace ${quoteUserValue(inOtherNamespace.namespace ?? '')}, but the release targets ${quoteUserValue(namespace ?? '')}. Change one of them`,
      ),
    );
  return problem(explainMissingDeployment(file, deployments, deployment));
};

const describeDuplicateDeployment = (first: LocatedManifestObject, second: LocatedManifestObject): string => {
  const { line } = first.locate([]);
  const advice = first.namespace === second.namespace ? 'Remove one of them' : 'Set `namespace` to choose between them';
  return `Deployment ${quoteUserValue(second.name)} is already defined on line ${line}. ${advice}`;
};

const explainMissingDeployment = (
  { path, objects }: ManifestFile,
  deployments: readonly LocatedManifestObject[],
  deployment: string,
): ConfigFinding => {
  const sameName = objects.find(
    ({ kind, name, content }) =>
      name === deployment && isRecord(asRecord(content['spec'])['template']) && kind !== 'Deployment',
  );
  if (sameName !== undefined)
    return buildDeploymentNotFoundFinding(sameName.locate(['kind']), describeUnsupportedWorkload(sameName));
  const names = deployments.map(({ name }) => name);
  const closestName = findClosestName(deployment, names);
  const closestDeployment = deployments.find(({ name }) => name === closestName);
  if (closestDeployment !== undefined)
    return buildDeploymentNotFoundFinding(
      closestDeployment.locate(['metadata', 'name']),
      `The manifest has no Deployment ${quoteUserValue(deployment)}. Did you mean ${quoteUserValue(closestDeployment.name)}?`,
    );
  const contents = describeManifestContents(objects, deployments);
  const isTemplate = names.some((name) => describeUnexpandedVariable(name) !== null);
  const placeholderHint = isTemplate
    ? '. A name contains an unsubstituted placeholder. Run `envsubst` on the file first'
    : '';
  return buildDeploymentNotFoundFinding(
    { file: path, line: 1, column: 1, path: '' },
    `The manifest has no Deployment ${quoteUserValue(deployment)}. ${contents}${placeholderHint}`,
  );
};

const describeUnsupportedWorkload = ({ name, kind, content }: LocatedManifestObject): string => {
  const group = getApiGroup({ apiVersion: asString(content['apiVersion']) ?? '' });
  const workloadKind = findNonDeploymentWorkloadKind(`${kind}.${group}`);
  return workloadKind === null
    ? `${quoteUserValue(name)} is a ${kind}. Only Deployments support canary releases from a manifest`
    : `${formatNotDeploymentMessage(quoteUserValue(name), workloadKind)}. ${workloadKind.advice}`;
};

const withoutConfigErrorReporting = (reader: ConfigReader): ConfigReader => ({
  ...reader,
  report: () => undefined,
  warn: () => undefined,
});

/**
 * If `deployment` is unset, returns the name of the only Deployment in `manifest`. It reports nothing, because
 * `readManifestInput` reports the errors.
 */
export const inferDeploymentFromManifest = (reader: ConfigReader, images: readonly ImageChange[]): string | null => {
  if (reader.getInput('deployment') !== null || reader.isPossiblyUnread('deployment')) return null;
  const objects = readManifestFileObjects(withoutConfigErrorReporting(reader))?.objects ?? [];
  const [onlyMatch, ...otherDeployments] = objects.filter(({ kind }) => kind === 'Deployment');
  if (onlyMatch === undefined || otherDeployments.length > 0 || findOtherWorkloadRunningImage(objects, images) !== null)
    return null;
  return isDnsSubdomain(onlyMatch.name) ? onlyMatch.name : null;
};

/**
 * Finds a workload other than a Deployment or Job, such as a StatefulSet, that runs the released image. Returns null if
 * a Deployment runs it too. If one is found, the manifest's only Deployment may be the app's database, which must not
 * get the app's image.
 */
const findOtherWorkloadRunningImage = (
  objects: readonly LocatedManifestObject[],
  images: readonly ImageChange[],
): LocatedManifestObject | null => {
  const repositories = images.map(({ image }) => getImageRepository(image));
  const workloadsWithImage = objects.filter(({ content }) => {
    const pod = asRecord(asRecord(asRecord(content['spec'])['template'])['spec']);
    return asArray(pod['containers']).some((container) =>
      repositories.includes(getImageRepository(asString(asRecord(container)['image']) ?? '')),
    );
  });
  // Jobs are ignored, because a Job with the app's image is usually its database migration.
  return workloadsWithImage.some(({ kind }) => kind === 'Deployment')
    ? null
    : (workloadsWithImage.find(({ kind }) => kind !== 'Job') ?? null);
};

/** Explains why `deployment` cannot be inferred from `manifest`. Returns null if the manifest could not be read. */
export const explainUninferableDeployment = (reader: ConfigReader, images: readonly ImageChange[]): string | null => {
  const file = readManifestFileObjects(withoutConfigErrorReporting(reader));
  if (file === null) return null;
  const deployments = file.objects.filter(({ kind }) => kind === 'Deployment');
  const imageOwner = deployments.length === 1 ? findOtherWorkloadRunningImage(file.objects, images) : null;
  const reason =
    imageOwner === null
      ? describeManifestContents(file.objects, deployments)
      : `\`image\` belongs to ${quoteUserValue(imageOwner.name)}, not to the Deployment ${quoteUserValue(deployments[0]?.name ?? '')}. ${describeUnsupportedWorkload(imageOwner)}`;
  return `. It cannot be inferred from ${quoteUserValue(file.path)}. ${reason}`;
};

const describeManifestContents = (
  objects: readonly LocatedManifestObject[],
  deployments: readonly LocatedManifestObject[],
): string => {
  const formatNames = (names: readonly string[]): string =>
    `${names.slice(0, MAX_LISTED_NAMES).map(quoteUserValue).join(', ')}${names.length > MAX_LISTED_NAMES ? ', …' : ''}`;
  if (deployments.length > 0) return `Deployments in the manifest: ${formatNames(deployments.map(({ name }) => name))}`;
  const kinds = [...new Set(objects.map(({ kind }) => kind))];
  const otherKindsText =
    kinds.length === 0 ? '' : `, only ${formatNames(kinds)}. Apply other kinds with \`kubectl apply\``;
  return `It contains no Deployments${otherKindsText}`;
};
