// Reads the new version from a manifest, and reports fields that conflict with the cluster or are not released.
import { collectFindings, type ReportFinding } from '../../../../base/findings/finding.ts';
import type { Deployment } from '../../../../base/kube/deployment.ts';
import { JsonPatch } from '../../../../base/kube/json-patch.ts';
import { getManifestPodTemplate } from '../../../../base/kube/manifest.ts';
import { DEPLOYMENT, type ObjectCache, type WriteRequest } from '../../../../base/kube/objects.ts';
import { POD_FIELDS_BY_PARENT } from '../../../../base/kube/pod-fields.ts';
import { createObjectRef } from '../../../../base/kube/refs.ts';
import { withLiveRestartMarkers } from '../../../../base/kube/restarts.ts';
import { asStringMap } from '../../../../base/kube/selecting.ts';
import { listPathsDifferingFromManifest } from '../../../../base/kube/written-paths.ts';
import { CHART_VERSION_LABELS } from '../../../../base/model/config-changes.ts';
import type { FilePosition, Manifest } from '../../../../base/model/spec.ts';
import type { RequestedVersion, Workload, WorkloadRequest } from '../../../../base/ports/workload.ts';
import { asRecord, omitKeys, toCanonicalJson, toJson, type UnknownRecord } from '../../../../base/util/shape.ts';
import type { Json } from '../../../../base/util/units.ts';
import { readNamespaceObjectsFromCache } from '../read/discovery.ts';

type ManifestWrite = ReturnType<Workload['planManifestWrite']>;

export type ManifestVersion = Extract<RequestedVersion, { readonly kind: 'manifest' }>;

const MAX_LISTED_PATHS = 10;

const formatManifestPosition = ({ file }: Manifest, { line, column }: FilePosition): string =>
  `${file}:${line}:${column}`;

const checkManifestNamespace = (
  manifest: Manifest,
  namespace: string,
  deployment: string,
  report: ReportFinding,
): void => {
  if (manifest.namespace === null || manifest.namespace === namespace) return;
  const where = formatManifestPosition(manifest, manifest.positions.namespace);
  const message = `The manifest puts Deployment ${deployment} in namespace ${manifest.namespace}, but the release targets ${namespace}.`;
  const advice = `Set \`namespace\` to \`${manifest.namespace}\`, or change the manifest.`;
  report('manifest-namespace-mismatch', { where, message, advice });
};

const formatMatchLabels = (selector: unknown): string =>
  Object.entries(asStringMap(asRecord(selector)['matchLabels']))
    .map(([key, value]) => `${key}=${value}`)
    .join(', ');

/** The API server omits an empty `matchLabels` or `matchExpressions`, so missing and empty are treated as equal. */
const toCanonicalSelector = (spec: unknown): string => {
  const { matchLabels, matchExpressions } = asRecord(asRecord(spec)['selector']);
  return toCanonicalJson([matchLabels ?? {}, matchExpressions ?? []]);
};

const checkManifestSelectorUnchanged = (manifest: Manifest, stable: Deployment, report: ReportFinding): void => {
  const [liveSpec, manifestSpec] = [stable.object['spec'], manifest.deployment['spec']];
  if (toCanonicalSelector(liveSpec) === toCanonicalSelector(manifestSpec)) return;
  const [liveSelector, manifestSelector] = [asRecord(liveSpec)['selector'], asRecord(manifestSpec)['selector']].map(
    formatMatchLabels,
  );
  const where = formatManifestPosition(manifest, manifest.positions.selector);
  const message = `The selector of Deployment ${stable.name} is ${liveSelector} in the cluster and ${manifestSelector} in the manifest, but selectors are immutable.`;
  const advice = 'Use the existing selector, or release under a different name.';
  report('manifest-selector-changed', { where, message, advice });
};

const UNCOMPARED_SPEC_FIELDS = new Set(['selector', 'template', ...POD_FIELDS_BY_PARENT.flatMap(([, keys]) => keys)]);

/**
 * Reports a pod field that is placed directly under the Deployment's `spec`, where it has no effect. This is not an
 * error, because the pod template is valid without the field, and may have been released that way for a long time.
 */
const checkMisplacedPodFields = ({ file, positions, deployment }: Manifest, report: ReportFinding): void => {
  const where = `${file}:${positions.deployment.line}`;
  for (const [parentPath, keys] of POD_FIELDS_BY_PARENT) {
    for (const key of keys) {
      if (asRecord(deployment['spec'])[key] == null) continue;
      const message = `\`spec.${key}\` is not a field of a ${String(deployment['kind'])}, so it does not reach the pods.`;
      report('manifest-misplaced-field', { where, message, advice: `Move it under \`${parentPath}\`.` });
    }
  }
};

/** Only the manifest's pod template is released, so its other differences from the cluster are reported. */
const checkUnreleasedManifestFields = (manifest: Manifest, stable: Deployment, report: ReportFinding): void => {
  const { labels, annotations } = asRecord(manifest.deployment['metadata']);
  const spec = omitKeys(asRecord(manifest.deployment['spec']), UNCOMPARED_SPEC_FIELDS);
  const metadata = { labels: labels == null ? labels : omitKeys(asRecord(labels), CHART_VERSION_LABELS), annotations };
  const paths = [
    ...listPathsDifferingFromManifest(stable.object.metadata, metadata, 'metadata'),
    ...listPathsDifferingFromManifest(stable.object['spec'], spec, 'spec'),
  ];
  const switchesToRecreate = asRecord(spec['strategy'])['type'] === 'Recreate' && paths.includes('spec.strategy.type');
  if (paths.length === 0) return;
  const overflowText = paths.length > MAX_LISTED_PATHS ? `, and ${paths.length - MAX_LISTED_PATHS} more` : '';
  const message = `Only the pod template of ${String(manifest.deployment['kind'])} ${stable.name} is released. These fields differ from the cluster and are not applied: ${paths.slice(0, MAX_LISTED_PATHS).join(', ')}${overflowText}.`;
  const advice = switchesToRecreate
    ? 'Remove the Recreate strategy from the file before you apply it, or the next release will be rejected.'
    : 'Apply them in your own deploy step, after promotion. The file also contains the new pod template.';
  report('manifest-unreleased-fields', {
    where: `${manifest.file}:${manifest.positions.deployment.line}`,
    message,
    advice,
  });
};

/** Reports manifest fields that conflict with the live Deployment, or that the release does not apply. */
export const checkManifestAgainstCluster = (
  manifest: Manifest,
  live: Deployment,
  namespace: string,
  report: ReportFinding,
): void => {
  checkManifestNamespace(manifest, namespace, live.name, report);
  checkManifestSelectorUnchanged(manifest, live, report);
  checkMisplacedPodFields(manifest, report);
  checkUnreleasedManifestFields(manifest, live, report);
};

/**
 * Copies the markers that `kubectl rollout restart` and Reloader added to stable's pod template into the manifest's
 * template. Otherwise, after every restart, an unchanged manifest would differ from stable and be released again.
 */
export const withStableRestartMarkers = (template: UnknownRecord, stable: Deployment): UnknownRecord =>
  withLiveRestartMarkers(template, stable.template);

const buildDeploymentCreateRequest = (manifest: Manifest, { namespace, deployment }: WorkloadRequest): WriteRequest => {
  const { status: _status, ...rest } = manifest.deployment;
  const metadata = { ...asRecord(rest['metadata']), name: deployment, namespace };
  return {
    verb: 'create',
    ref: createObjectRef(DEPLOYMENT, namespace, deployment),
    contentType: 'application/json',
    body: toJson({ ...rest, metadata }),
  };
};

const checkManifestHasReplicas = (manifest: Manifest, report: ReportFinding): void => {
  if (asRecord(manifest.deployment['spec'])['replicas'] !== 0) return;
  const where = formatManifestPosition(manifest, manifest.positions.deployment);
  const message = 'With `replicas: 0`, no pods would run.';
  report('manifest-zero-replicas', { where, message, advice: 'Set `replicas` to 1 or more.' });
};

/**
 * Builds the patch that replaces stable's pod template with the manifest's, or the create request if the Deployment
 * does not exist. Also reports manifest fields that conflict with the cluster or are not released.
 */
export const planManifestWrite = (cache: ObjectCache, request: WorkloadRequest): ManifestWrite => {
  const { newVersion } = request;
  if (newVersion.kind !== 'manifest') return { write: null, findings: [] };
  const { manifest } = newVersion;
  const { stable } = readNamespaceObjectsFromCache(cache, request);
  if (stable === null) {
    const findings = collectFindings((report) => {
      checkManifestNamespace(manifest, request.namespace, request.deployment, report);
      checkManifestHasReplicas(manifest, report);
    });
    return { write: buildDeploymentCreateRequest(manifest, request), findings };
  }
  const findings = collectFindings((report) =>
    checkManifestAgainstCluster(manifest, stable, request.namespace, report),
  );
  const template: Json = toJson(withStableRestartMarkers(getManifestPodTemplate(manifest), stable));
  const write = JsonPatch.request(createObjectRef(DEPLOYMENT, request.namespace, request.deployment), [
    JsonPatch.test('/metadata/uid', stable.uid),
    JsonPatch.test('/spec/template', toJson(stable.template)),
    JsonPatch.add('/spec/template', template),
  ]);
  return { write, findings };
};

/** Returns the manifest's pod template with the API server's defaults, or as written if no dry run has been made. */
export const resolveManifestTemplate = ({ manifest, template }: ManifestVersion): UnknownRecord =>
  template === null ? getManifestPodTemplate(manifest) : asRecord(template);
