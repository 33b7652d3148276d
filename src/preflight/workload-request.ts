import { type Finding, hasErrors } from '../findings/finding.ts';
import { asKind } from '../kube/objects/built-in.ts';
import { type ObjectCache, type Request, refText } from '../kube/objects/objects.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { RequestedVersion, Workload, WorkloadRequest } from '../ports/workload.ts';
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import type { Run } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import type { Json } from '../util/units.ts';

interface Input {
  readonly spec: Spec;
  readonly namespace: string;
  readonly rolloutId: string;
  readonly run: Run;
}

/** What the user asked for, as a workload needs it. */
export const requestOf = ({ spec, namespace, rolloutId, run }: Input): WorkloadRequest => ({
  rolloutId,
  namespace,
  deployment: spec.deployment,
  canaryDeployment: spec.canaryDeployment,
  copy: spec.surroundings.copy,
  left: [],
  service: spec.service,
  version: versionOf(spec),
  ...(spec.preview === undefined ? {} : { preview: spec.preview }),
  ...(selectsByService(spec) ? { metricsByService: true } : {}),
  unit: spec.route?.kind === 'replicas' ? 'pods' : 'requests',
  annotations: {
    ...(run.url === null ? {} : { 'canary-rollout.github.io/run': run.url }),
    ...(run.commit === null ? {} : { 'canary-rollout.github.io/commit': run.commit }),
  },
});

const selectsByService = ({ metrics }: Spec): boolean =>
  placeholdersIn(JSON.stringify(metrics)).some(({ name }) => name === 'service');

const versionOf = ({ command, manifest, images, skipsAnalysis }: Spec): RequestedVersion => {
  if (command === 'rollback' && manifest === null)
    return { kind: 'previous', ...(skipsAnalysis && { isUrgent: true }) };
  return manifest === null ? { kind: 'images', images } : { kind: 'manifest', manifest, template: null };
};

interface Completed {
  readonly request: WorkloadRequest;
  /** There is no such Deployment yet, and this makes it; null: there is one. */
  readonly creation: Request | null;
  readonly findings: readonly Finding[];
}

/**
 * The version of a manifest as the API server would have it: what it leaves out is filled in, and webhooks have had their
 * say. Without that, a template could never be seen to be the one that runs. A version of another kind stays as it is.
 */
export const completeManifest = async (
  {
    cluster,
    workload,
    signal,
  }: { readonly cluster: Cluster; readonly workload: Workload; readonly signal: AbortSignal },
  request: WorkloadRequest,
  cache: ObjectCache,
): Promise<Completed> => {
  const { version } = request;
  const { write, findings } = workload.offer(cache, request);
  if (version.kind !== 'manifest' || write === null) return { request, creation: null, findings };
  const creation = write.verb === 'create' ? write : null;
  if (hasErrors(findings)) return { request, creation, findings };
  const answer = await cluster.send(write, { dryRun: true, signal });
  if (answer.kind !== 'ok') {
    const { file, places } = version.manifest;
    const found = problemFinding(answer, `${file}:${places.template.line}`, cluster.server);
    const refused = { ...found, message: `${refText(write.ref)}: ${found.message}` };
    return { request, creation, findings: [...findings, refused] };
  }
  // It comes from the API server, so it is JSON.
  const template = (asKind('Deployment', answer.value).spec?.template ?? {}) as Json;
  return { request: { ...request, version: { ...version, template } }, creation, findings };
};
