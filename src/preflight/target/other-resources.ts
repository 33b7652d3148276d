// Warns about objects in a manifest that are not released.

import { type Finding, type ReportFinding, reportTo } from '../../base/findings/finding.ts';
import { getManifestPodTemplate } from '../../base/kube/manifest.ts';
import { listRequiredConfigReferences } from '../../base/kube/references.ts';
import { createObjectRef } from '../../base/kube/refs.ts';
import { listPathsDifferingFromManifest } from '../../base/kube/written-paths.ts';
import type { Manifest, ManifestObject } from '../../base/model/spec.ts';
import type { Cluster } from '../../base/ports/cluster.ts';

const MAX_COMPARED_OBJECTS = 50;
const MAX_NAMED_OBJECTS = 10;

type ObjectComparison = {
  readonly object: ManifestObject;
  readonly outcome: 'same' | 'differs' | 'missing' | 'unknown';
};

/**
 * Warns about manifest objects that are not released: those that differ from the cluster, then those that could not be
 * compared.
 */
export const checkUnreleasedManifestObjects = async (
  cluster: Cluster,
  namespace: string,
  manifest: Manifest,
  signal: AbortSignal,
  report: ReportFinding,
): Promise<void> => {
  const { file, otherObjects } = manifest;
  const comparisons = await Promise.all(
    otherObjects.map((object, index) =>
      compareWithLiveObject(cluster, namespace, object, index < MAX_COMPARED_OBJECTS, signal),
    ),
  );
  const podReferences = listRequiredConfigReferences(getManifestPodTemplate(manifest));
  const staleConfigs = comparisons.filter(
    ({ object, outcome }) =>
      outcome === 'differs' && podReferences.some(({ kind, name }) => kind === object.kind && name === object.name),
  );
  const otherComparisons = comparisons.filter((comparison) => !staleConfigs.includes(comparison));
  reportStaleConfigs(file, staleConfigs, report);
  reportUnreleasedObjects(file, otherComparisons, report);
};

/**
 * Reports ConfigMaps that the pods reference, and that differ between the manifest and the cluster. The `manifest`
 * input releases only the pod template. A changed checksum in that template starts a release, but the new pods still
 * read the old configuration.
 */
const reportStaleConfigs = (file: string, staleConfigs: readonly ObjectComparison[], report: ReportFinding): void => {
  if (staleConfigs.length === 0) return;
  const message = `${formatTruncatedList(staleConfigs.map(formatManifestObjectWithLine))} in ${file} differs from the cluster. The pods read the old content, so the new content is neither analysed nor released.`;
  const advice =
    'Use `apply` instead of `manifest`, which gives the canary its own copy of the new content (docs/guides/apply.md).';
  report('manifest-stale-config', { where: file, message, advice });
};

const reportUnreleasedObjects = (
  file: string,
  comparisons: readonly ObjectComparison[],
  report: ReportFinding,
): void => {
  const listNamesByOutcome = (...outcomes: readonly ObjectComparison['outcome'][]): readonly string[] =>
    comparisons.filter(({ outcome }) => outcomes.includes(outcome)).map(formatManifestObjectWithLine);
  const changedNames = listNamesByOutcome('differs', 'missing');
  const uncomparedNames = listNamesByOutcome('unknown');
  if (changedNames.length + uncomparedNames.length === 0) return;
  const parts: string[] = [];
  if (changedNames.length > 0)
    parts.push(`Different from the cluster and not applied: ${formatTruncatedList(changedNames)}.`);
  if (uncomparedNames.length > 0) parts.push(`Not compared: ${formatTruncatedList(uncomparedNames)}.`);
  report(changedNames.length > 0 ? 'manifest-unreleased-objects' : 'manifest-uncompared-objects', {
    where: file,
    message: `Only the Deployment in ${file} is released. ${parts.join(' ')}`,
    advice: 'To release the whole file, use `apply` instead of `manifest` (docs/guides/apply.md).',
  });
};

/**
 * Reports only the manifest objects that are known to differ from the cluster. This is used if the pod template is
 * unchanged: nothing is released then, although the user may have meant to release those objects.
 */
export const checkChangedObjects = async (
  cluster: Cluster,
  namespace: string,
  manifest: Manifest | null,
  signal: AbortSignal,
): Promise<readonly Finding[]> => {
  if (manifest === null) return [];
  const findings: Finding[] = [];
  await checkUnreleasedManifestObjects(cluster, namespace, manifest, signal, reportTo(findings));
  return findings.filter(({ rule }) => rule !== 'manifest-uncompared-objects');
};

const compareWithLiveObject = async (
  cluster: Cluster,
  namespace: string,
  object: ManifestObject,
  shouldRead: boolean,
  signal: AbortSignal,
): Promise<ObjectComparison> => {
  if (object.content === null || !shouldRead) return { object, outcome: 'unknown' };
  // The resource's plural can be derived from its kind here, because the manifest parser keeps `content` only for kinds
  // with a regular plural.
  const { apiVersion, kind } = object;
  const type = { apiVersion, kind, plural: `${kind.toLowerCase()}${kind.endsWith('s') ? 'es' : 's'}` };
  const live = await cluster.read(createObjectRef(type, object.namespace ?? namespace, object.name), signal);
  if (live.kind === 'missing') return { object, outcome: 'missing' };
  if (live.kind !== 'ok') return { object, outcome: 'unknown' };
  const { content } = object;
  // A ConfigMap also counts as changed if the cluster has keys that the manifest lacks, because applying the manifest
  // would remove them.
  const members = object.kind === 'ConfigMap' ? ['data', 'binaryData'] : ['spec'];
  const isSame = members.every((member) =>
    object.kind === 'ConfigMap'
      ? hasSameConfigMapData(live.value[member], content[member])
      : listPathsDifferingFromManifest(live.value[member], content[member] ?? {}, member).length === 0,
  );
  return { object, outcome: isSame ? 'same' : 'differs' };
};

const hasSameConfigMapData = (live: unknown, desired: unknown): boolean =>
  listPathsDifferingFromManifest(live ?? {}, desired ?? {}, '').length === 0 &&
  listPathsDifferingFromManifest(desired ?? {}, live ?? {}, '').length === 0;

const formatManifestObjectWithLine = ({ object: { kind, name, line }, outcome }: ObjectComparison): string =>
  `${kind} ${name} (line ${line}${outcome === 'missing' ? ', does not exist' : ''})`;

const formatTruncatedList = (names: readonly string[]): string =>
  names.length <= MAX_NAMED_OBJECTS
    ? names.join(', ')
    : `${names.slice(0, MAX_NAMED_OBJECTS).join(', ')}, and ${names.length - MAX_NAMED_OBJECTS} more`;
