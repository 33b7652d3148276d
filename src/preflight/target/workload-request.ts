import { sendStrictDryRun } from '../../base/calls/strict-dry-run.ts';
import { type Finding, hasErrors } from '../../base/findings/finding.ts';
import { asBuiltInKind } from '../../base/kube/built-in.ts';
import { getManifestPodTemplate } from '../../base/kube/manifest.ts';
import type { ObjectCache, WriteRequest } from '../../base/kube/objects.ts';
import { formatObjectRef } from '../../base/kube/refs.ts';
import { findPlaceholders } from '../../base/model/placeholders.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { RequestedVersion, Workload, WorkloadRequest } from '../../base/ports/workload.ts';
import type { Json } from '../../base/util/units.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';

interface WorkloadRequestInput {
  readonly spec: Spec;
  readonly namespace: string;
  readonly rolloutId: string;
  readonly run: RunInfo;
}

/**
 * Converts the user's configuration into a `WorkloadRequest`, which names the Deployment, the Service and the version
 * to release.
 */
export const buildWorkloadRequest = ({ spec, namespace, rolloutId, run }: WorkloadRequestInput): WorkloadRequest => ({
  rolloutId,
  namespace,
  deployment: spec.deployment,
  canaryDeployment: spec.canaryDeployment,
  copiedKinds: spec.clusterOptions.copiedKinds,
  uncopiedObjects: [],
  service: spec.service,
  newVersion: getRequestedVersion(spec),
  ...(spec.retargetedServices && { retargetedServices: spec.retargetedServices }),
  ...(spec.command === 'rollback' && { isRollback: true }),
  ...(spec.skipsAnalysis && { skipsAnalysis: true }),
  ...(spec.preview === undefined ? {} : { preview: spec.preview }),
  ...(usesServicePlaceholder(spec) ? { metricsByService: true } : {}),
  splitUnit: spec.route?.kind === 'replicas' ? 'pods' : 'requests',
  annotations: {
    ...(run.url === null ? {} : { 'canary-rollout.github.io/run': run.url }),
    ...(run.commit === null ? {} : { 'canary-rollout.github.io/commit': run.commit }),
  },
});

const usesServicePlaceholder = ({ metrics }: Spec): boolean =>
  findPlaceholders(JSON.stringify(metrics)).some(({ name }) => name === 'service');

const getRequestedVersion = ({ command, manifest, images }: Spec): RequestedVersion => {
  if (command === 'rollback' && manifest === null) return { kind: 'previous' };
  return manifest === null ? { kind: 'images', images } : { kind: 'manifest', manifest, template: null };
};

interface ManifestDryRunResult {
  readonly request: WorkloadRequest;
  /** Null if the Deployment already exists. */
  readonly createRequest: WriteRequest | null;
  readonly findings: readonly Finding[];
}

/**
 * Dry-runs the manifest to get its pod template as the API server would store it, with defaults and webhook changes.
 * Otherwise the template would never equal the running one. Requests without a manifest are returned unchanged.
 */
export const resolvePodTemplateByDryRun = async (
  {
    cluster,
    workload,
    signal,
  }: { readonly cluster: Cluster; readonly workload: Workload; readonly signal: AbortSignal },
  request: WorkloadRequest,
  cache: ObjectCache,
): Promise<ManifestDryRunResult> => {
  const { newVersion } = request;
  const { write, findings } = workload.planManifestWrite(cache, request);
  if (newVersion.kind !== 'manifest' || write === null) return { request, createRequest: null, findings };
  const createRequest = write.verb === 'create' ? write : null;
  if (hasErrors(findings)) return { request, createRequest, findings };
  const fields = createRequest?.body ?? { spec: { template: getManifestPodTemplate(newVersion.manifest) } };
  const response = await sendStrictDryRun(cluster, write, fields, signal);
  if (response.kind !== 'ok') {
    const { file, positions } = newVersion.manifest;
    const apiFinding = toApiErrorFinding(response, `${file}:${positions.template.line}`, cluster.server);
    const rejection = { ...apiFinding, message: `${formatObjectRef(write.ref)}: ${apiFinding.message}` };
    return { request, createRequest, findings: [...findings, rejection] };
  }
  // The template comes from the API server, so it is valid JSON.
  const template = (asBuiltInKind('Deployment', response.value).spec?.template ?? {}) as Json;
  return { request: { ...request, newVersion: { ...newVersion, template } }, createRequest, findings };
};
