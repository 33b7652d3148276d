// Sends every write of a rollout with `dryRun=All`.

import { readObjects } from '../base/calls/read-objects.ts';
import { type Finding, type ReportFinding, reportTo } from '../base/findings/finding.ts';
import { listChangedPaths } from '../base/kube/changed-paths.ts';
import { createFencingGuard, type FencingGuard } from '../base/kube/fencing-tokens.ts';
import { JsonPatch } from '../base/kube/json-patch.ts';
import { type KubeObject, ObjectCache, type WriteRequest } from '../base/kube/objects.ts';
import { formatObjectRef, toCacheKey } from '../base/kube/refs.ts';
import { listWorkloadImages } from '../base/kube/workloads.ts';
import type { Plan } from '../base/model/plan.ts';
import type { WorkloadStage } from '../base/model/rollout.ts';
import type { Target } from '../base/model/target.ts';
import { toTrafficSplit } from '../base/model/traffic.ts';
import { endsAtVerdict } from '../base/model/until-verdict.ts';
import { getWorkloadKind } from '../base/model/workload-kind.ts';
import type { CallResult, Cluster } from '../base/ports/cluster.ts';
import type { TrafficRouter } from '../base/ports/traffic-router.ts';
import type { Watchdog } from '../base/ports/watchdog.ts';
import type { Workload } from '../base/ports/workload.ts';
import { isRecord, toCanonicalJson, type UnknownRecord } from '../base/util/shape.ts';
import {
  buildTakeOwnershipPatch,
  buildWatchdogDryRun,
  listRouterCreatedRefs,
  selectDryRunnableRequests,
  withoutFencingTokenTests,
} from '../core/rollout/rehearsal.ts';
import type { PreflightInput } from './context.ts';
import { toApiErrorFinding } from './rules/cluster/api-errors.ts';
import { withManifestLocationAdvice } from './target/validate-references.ts';

/** The value that dry runs use in place of the lock holder's token, because they hold no lock. */
export const DRY_RUN_TOKEN = 'dry-run';

export interface DryRunInput {
  readonly cluster: Cluster;
  readonly router: TrafficRouter;
  readonly workload: Workload;
  readonly watchdog: Watchdog | null;
  readonly guard: FencingGuard;
  readonly cache: ObjectCache;
  readonly plan: Plan;
}

const listWorkloadOperationsToDryRun = ({ target, capabilities, steps, policy }: Plan): readonly WorkloadStage[] => {
  const { updatesStable } = getWorkloadKind(target);
  const stages: WorkloadStage[] = [];
  if (target.autoscaler !== null) stages.push({ kind: 'hold-autoscaler' });
  if (target.canaryService !== null) stages.push({ kind: 'canary-service' });
  if (target.copiedResources.length > 0) stages.push({ kind: 'copies' });
  if (!updatesStable) stages.push({ kind: 'pin' });
  if (target.preview?.pod != null) stages.push({ kind: 'preview' });
  stages.push({ kind: 'canary', replicas: capabilities.splitUnit === 'pods' ? 0 : (steps[0]?.canaryReplicas ?? 1) });
  if (updatesStable && !endsAtVerdict({ policy })) stages.push({ kind: 'update-stable' });
  return stages;
};

/**
 * Builds every kind of write that a rollout makes, from the current cluster state: ownership annotations, new objects,
 * weights and stable's update.
 */
export const buildPlannedWrites = ({
  router,
  workload,
  watchdog,
  guard,
  cache,
  plan,
}: DryRunInput): { readonly requests: readonly WriteRequest[]; readonly findings: readonly Finding[] } => {
  const { target, originalRoutes, steps } = plan;
  const results = listWorkloadOperationsToDryRun(plan).map((stage) => workload.planStage(cache, target, stage, guard));
  // With `route: selector`, which switches the Service's selector, nothing is written at weight 0. The dry run
  // therefore uses the last step instead of the first.
  const step = target.selectors === undefined ? steps[0] : steps.at(-1);
  // If traffic is split by pod count, no weight is dry-run. Setting one would scale the canary Deployment, which does
  // not exist yet.
  if (plan.capabilities.splitUnit !== 'pods' && step !== undefined) {
    const traffic = { ...toTrafficSplit(step.weight), headerRouting: target.preview?.headerRouting ?? null };
    results.push(router.planTraffic(cache, target, traffic, guard, originalRoutes));
  }
  const writes: WriteRequest[] = [];
  const findings: Finding[] = [];
  const report = reportTo(findings);
  for (const result of results) {
    if (result.ok) writes.push(...result.value);
    else report('route-write-impossible', { where: 'plan', message: result.problem });
  }
  const claims = [...target.routes, ...workload.listFencedObjects(target)]
    .map((ref) => buildTakeOwnershipPatch(cache, ref, [guard.holder, guard.rollbackToken]))
    .filter((request) => request !== null);
  const requests = [
    ...claims,
    ...selectDryRunnableRequests(writes, cache, target),
    ...buildWatchdogDryRun({ router, watchdog, workload, guard }, plan, cache),
  ];
  return { requests, findings };
};

/** Dry-runs the plan's writes. If a rejection names an object that the manifest defines, the advice gives its line. */
export const checkWritesAreAdmitted = async (
  { spec, cluster, workload, watchdog, signal }: PreflightInput,
  router: TrafficRouter,
  plan: Plan,
  cache: ObjectCache,
): Promise<readonly Finding[]> => {
  const { namespace, deployment, rolloutId } = plan.target;
  const guard = createFencingGuard(namespace, deployment, DRY_RUN_TOKEN, rolloutId);
  const findings = await dryRunPlannedWrites({ cluster, router, workload, watchdog, guard, cache, plan }, signal);
  return findings.map((finding) => withManifestLocationAdvice(finding, spec.manifest));
};

/** A dry run can fail on a concurrent write or a broken connection. It changes nothing, so it is safe to retry. */
const MAX_DRY_RUN_ATTEMPTS = 3;

/**
 * Sends all planned writes with `dryRun=All`, so that admission control, quotas and webhooks reject them before the
 * rollout starts.
 */
export const dryRunPlannedWrites = async (input: DryRunInput, signal: AbortSignal): Promise<readonly Finding[]> => {
  const { cluster, router, workload, plan } = input;
  let { cache } = input;
  for (let attempt = 1; ; attempt += 1) {
    const { findings, isTransient } = await sendDryRunRequests({ ...input, cache }, signal);
    if (!isTransient || attempt === MAX_DRY_RUN_ATTEMPTS || signal.aborted) return findings;
    const refs = [
      ...router.listReads(plan.target),
      ...listRouterCreatedRefs(plan.target),
      ...workload.listReads(plan.target, true),
    ];
    const reread = await readObjects(cluster, refs, signal);
    if (reread.kind === 'read') cache = cache.merge(reread.cache);
  }
};

/** Makes one dry-run attempt. `isTransient` is true if a retry may succeed after the objects are read again. */
const sendDryRunRequests = async (
  input: DryRunInput,
  signal: AbortSignal,
): Promise<{ findings: readonly Finding[]; isTransient: boolean }> => {
  const { requests, findings: planFindings } = buildPlannedWrites(input);
  const pod = input.workload.samplePod(input.cache, input.plan.target);
  // Pre-flight may already have dry-run a sample canary pod, to see what admission control changes in it. If the pod
  // was admitted then, it is not sent again.
  const isPodAdmitted = input.cache.get(pod.ref) !== null;
  const sentRequests = requests.map((request) =>
    withEmptyAnnotationsAddedFirst(withoutFencingTokenTests(request, input), input.cache),
  );
  if (!isPodAdmitted) sentRequests.push(pod);
  const responses = await Promise.all(
    sentRequests.map((request) => input.cluster.send(request, { dryRun: true, signal })),
  );
  const findings = [...planFindings];
  for (const [index, response] of responses.entries()) {
    const request = sentRequests[index];
    if (request === undefined || response.kind === 'ok' || isWatchdogNameConflict(request, response)) continue;
    const where = `${request.verb} ${formatObjectRef(request.ref)} (dry run)`;
    const finding = toApiErrorFinding(response, where, input.cluster.server);
    const didOnlySomeFail = response.kind === 'unreachable' && responses.some(({ kind }) => kind === 'ok');
    const webhookAdvice = `The API server answered other writes. Check that the admission webhooks for ${request.ref.plural} respond.`;
    findings.push(didOnlySomeFail ? { ...finding, advice: webhookAdvice } : finding);
  }
  const isTransient = responses.some(
    ({ kind }) => kind === 'conflict' || kind === 'unreachable' || kind === 'throttled',
  );
  checkAdmissionRewritesTemplate(input, requests, responses, reportTo(findings));
  checkAdmissionRewritesRoute(input, sentRequests, responses, reportTo(findings));
  return { findings, isTransient };
};

/**
 * Makes a dry-run patch create `metadata.annotations` first, if it adds an annotation to an object that has none. A
 * real rollout does not need this, because it has already written its ownership annotations.
 */
const withEmptyAnnotationsAddedFirst = (request: WriteRequest, cache: ObjectCache): WriteRequest => {
  const annotationsPath = '/metadata/annotations';
  const object = cache.get(request.ref);
  if (!Array.isArray(request.body) || object === null || object.metadata.annotations !== undefined) return request;
  const paths = request.body.map((operation) => (isRecord(operation) ? String(operation['path']) : ''));
  if (paths.includes(annotationsPath) || !paths.some((path) => path.startsWith(`${annotationsPath}/`))) return request;
  return { ...request, body: [JsonPatch.add(annotationsPath, {}), ...request.body] };
};

/**
 * True if the previous rollout's watchdog Job still exists. This is not an error, because the new watchdog replaces it.
 */
const isWatchdogNameConflict = (request: WriteRequest, response: CallResult<unknown>): boolean =>
  request.verb === 'create' && request.ref.kind === 'Job' && response.kind === 'conflict';

/**
 * Reports an admission webhook that changes the released pod template, for example by rewriting images to a registry
 * mirror. The stored template would never equal the requested one, so stable would never appear to run the new version.
 */
const checkAdmissionRewritesTemplate = (
  { cache, plan, workload, guard }: DryRunInput,
  requests: readonly WriteRequest[],
  responses: readonly CallResult<KubeObject>[],
  report: ReportFinding,
): void => {
  // If the canary itself becomes stable, as a Knative revision does, the canary's template is checked instead.
  const stage: WorkloadStage = getWorkloadKind(plan.target).updatesStable
    ? { kind: 'update-stable' }
    : { kind: 'canary', replicas: 1 };
  const update = workload.planStage(cache, plan.target, stage, guard);
  const [request] = update.ok ? update.value : [];
  const response =
    responses[requests.findIndex((candidate) => toCanonicalJson(candidate) === toCanonicalJson(request))];
  if (request === undefined || response?.kind !== 'ok') return;
  const cacheAfterWrite = cache.merge(
    new ObjectCache({ objects: new Map([[toCacheKey(request.ref), response.value]]), lists: new Map() }),
  );
  const remainingWrites = workload.planStage(cacheAfterWrite, plan.target, stage, guard);
  if (!remainingWrites.ok || remainingWrites.value.length === 0) return;
  const { images, template } = plan.target;
  const admittedImages = listWorkloadImages(response.value).filter(({ container }) =>
    images.some((image) => image.container === container),
  );
  report('admission-rewrites-template', {
    ...(template === null && admittedImages.length > 0 && { admittedImages }),
    where: formatObjectRef(request.ref),
    message: `The API server modifies the pod template that promotion would write to ${formatObjectRef(request.ref)}.`,
    advice:
      'An admission webhook rewrites images or pod templates. Release an image or template that it leaves as it is.',
  });
};

/**
 * Reports admission changes to the extra routes that the router creates for the canary. A default IngressClass or a
 * webhook can assign those routes to a different controller than the user's route.
 */
const checkAdmissionRewritesRoute = (
  { cache, plan, router }: DryRunInput,
  sentRequests: readonly WriteRequest[],
  responses: readonly CallResult<KubeObject>[],
  report: ReportFinding,
): void => {
  const createdKeys = listRouterCreatedRefs(plan.target).map(toCacheKey);
  const createdObjects = new Map<string, KubeObject>();
  for (const [index, { verb, ref }] of sentRequests.entries()) {
    const response = responses[index];
    const isCreated = verb === 'create' && createdKeys.includes(toCacheKey(ref)) && response?.kind === 'ok';
    if (isCreated) createdObjects.set(toCacheKey(ref), response.value);
  }
  if (createdObjects.size === 0) return;
  const cacheAfterWrite = cache.merge(new ObjectCache({ objects: createdObjects, lists: new Map() }));
  const currentTraffic = router.readTraffic(cacheAfterWrite, plan.target, plan.originalRoutes);
  if (currentTraffic.ok) return;
  report('admission-rewrites-route', {
    where: plan.target.routes.map(formatObjectRef).join(', '),
    message: `The API server modifies the canary's part of the route: ${currentTraffic.problem}`,
    advice:
      'A cluster default or an admission webhook causes this. If the same controller serves both, add the same values to your own route object.',
  });
};

/**
 * Lists the fields that a request writes, for the plan report: the paths of a patch, or the `spec` fields of a new
 * object.
 */
export const listWrittenFields = (request: WriteRequest): readonly string[] => {
  if (Array.isArray(request.body)) {
    const operations = request.body.filter(isRecord);
    return [
      ...new Set(
        operations
          .filter((operation) => !isPatchOperationHiddenFromPlan(operation))
          .flatMap((operation) => listPatchedPaths(operation, operations)),
      ),
    ];
  }
  return isRecord(request.body) && isRecord(request.body['spec'])
    ? Object.keys(request.body['spec']).map((field) => `spec.${field}`)
    : [];
};

const MAX_LISTED_FIELDS = 20;

/**
 * Lists the paths that a JSON Patch operation writes. If it replaces a whole object after a `test` of the old value,
 * lists only the fields that change.
 */
const listPatchedPaths = (operation: UnknownRecord, operations: readonly UnknownRecord[]): readonly string[] => {
  const path = formatJsonPointer(String(operation['path']));
  const testOperation = operations.find((other) => other['op'] === 'test' && other['path'] === operation['path']);
  if (!isRecord(testOperation?.['value']) || !isRecord(operation['value'])) return [path];
  const paths = listChangedPaths(testOperation['value'], operation['value'], path);
  const omittedCount = paths.length - MAX_LISTED_FIELDS;
  return omittedCount > 0 ? [...paths.slice(0, MAX_LISTED_FIELDS), `${path} (${omittedCount} more fields)`] : paths;
};

/**
 * True for JSON Patch operations that the plan does not report: `test` operations, and empty annotation or label maps
 * that exist only to hold later keys.
 */
const isPatchOperationHiddenFromPlan = (operation: Readonly<Record<string, unknown>>): boolean =>
  operation['op'] === 'test' || /^\/metadata\/(annotations|labels)$/.test(String(operation['path']));

/** Formats the JSON Pointer `/spec/containers/0/image` as `spec.containers[0].image`. */
const formatJsonPointer = (pointer: string): string => {
  let path = '';
  for (const escapedPart of pointer.split('/').slice(1)) {
    const part = escapedPart.replaceAll('~1', '/').replaceAll('~0', '~');
    if (/^\d+$|^-$|[./]/.test(part)) path += `[${part}]`;
    else path += path === '' ? part : `.${part}`;
  }
  return path;
};

interface SamplePodInput {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
}

/**
 * Dry-runs a sample canary pod, and adds the pod that the API server returns to the cache. A rejection is ignored here,
 * because the later dry run of all writes sends the pod again and reports the error.
 */
export const addDryRunCanaryPodToCache = async (
  { cluster, workload, signal }: SamplePodInput,
  target: Target,
  cache: ObjectCache,
): Promise<ObjectCache> => {
  const request = workload.samplePod(cache, target);
  const response = await cluster.send(request, { dryRun: true, signal });
  return response.kind === 'ok'
    ? cache.merge(new ObjectCache({ objects: new Map([[toCacheKey(request.ref), response.value]]), lists: new Map() }))
    : cache;
};
