// Copies stable's metrics Services and Prometheus monitors for the canary, so that it is scraped too. Nothing is copied
// unless the cluster accepts the copies.

import { readObjects } from '../../base/calls/read-objects.ts';
import type { ReportFinding } from '../../base/findings/finding.ts';
import { asBuiltInKind } from '../../base/kube/built-in.ts';
import { COPIED_RESOURCE_KINDS, MONITOR_KINDS } from '../../base/kube/copied-kinds.ts';
import { createFencingGuard } from '../../base/kube/fencing-tokens.ts';
import { type KubeObject, type ObjectCache, RESOURCE_QUOTA, SERVICE } from '../../base/kube/objects.ts';
import { parseResourceQuantity } from '../../base/kube/quantity.ts';
import { createListRef, formatObjectRef } from '../../base/kube/refs.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { CopiedResource, Target } from '../../base/model/target.ts';
import type { CallResult, Cluster } from '../../base/ports/cluster.ts';
import type { Workload, WorkloadRequest } from '../../base/ports/workload.ts';
import { DRY_RUN_TOKEN } from '../dry-run.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';

interface CopiesInput {
  readonly spec: Pick<Spec, 'metrics' | 'providers' | 'skipsAnalysis'>;
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
}

/**
 * Adds ResourceQuotas and Prometheus monitors, such as PodMonitors, to the cache. The RBAC permission to list them is
 * optional, so a kind that cannot be read is left out. The cluster checks report such kinds later.
 */
const withMonitorsAndQuotas = async (
  { cluster, signal }: CopiesInput,
  discoveryCache: ObjectCache,
  namespace: string,
): Promise<ObjectCache> => {
  const refs = [...MONITOR_KINDS.map((kind) => COPIED_RESOURCE_KINDS[kind]), RESOURCE_QUOTA].map((type) =>
    createListRef(type, namespace),
  );
  const readResults = await Promise.all(refs.map((ref) => readObjects(cluster, [ref], signal)));
  let cache = discoveryCache;
  for (const readResult of readResults) {
    if (readResult.kind === 'read') cache = readResult.cache.merge(cache);
  }
  return cache;
};

const countRemainingServiceQuota = (quota: KubeObject, existingCount: number): number => {
  const { spec, status } = asBuiltInKind('ResourceQuota', quota);
  const limits = status?.hard ?? spec?.hard;
  const countRemaining = (name: string): number =>
    (parseResourceQuantity(limits?.[name]) ?? Number.POSITIVE_INFINITY) -
    Math.max(parseResourceQuantity(status?.used?.[name]) ?? 0, existingCount);
  return Math.min(countRemaining('services'), countRemaining('count/services'));
};

/**
 * Explains which ResourceQuota has no room for all the Services that the rollout creates, or returns null. Dry runs
 * miss this, because each request is checked alone. With room for one more Service, two separate dry-run creations
 * would both pass.
 */
const explainServiceQuotaShortage = (
  cache: ObjectCache,
  target: Target,
  copies: readonly CopiedResource[],
): string | null => {
  const { namespace, canaryService, preview } = target;
  const otherServiceCount = [canaryService, preview?.pod ?? null].filter((service) => service !== null).length;
  const neededCount = otherServiceCount + copies.filter(({ ref }) => ref.kind === SERVICE.kind).length;
  const existingCount = cache.list(createListRef(SERVICE, namespace)).length;
  const exhaustedQuota = cache
    .list(createListRef(RESOURCE_QUOTA, namespace))
    .find((quota) => countRemainingServiceQuota(quota, existingCount) < neededCount);
  return exhaustedQuota === undefined
    ? null
    : `ResourceQuota ${exhaustedQuota.metadata.name} does not allow ${neededCount} more Services`;
};

/**
 * True unless a dry run timed out or was throttled. Those failures do not mean that the cluster rejects the object, and
 * the later dry run of the whole plan sends it again.
 */
const isDefiniteRejection = ({ kind }: CallResult<unknown>): boolean => kind !== 'unreachable' && kind !== 'throttled';

const dryRunCopiedMonitorsAndServices = async (
  { cluster, workload, signal }: CopiesInput,
  cache: ObjectCache,
  target: Target,
  copiedResources: readonly CopiedResource[],
): Promise<string | null> => {
  const guard = createFencingGuard(target.namespace, target.deployment, DRY_RUN_TOKEN, target.rolloutId);
  const writes = workload.planStage(cache, { ...target, copiedResources }, { kind: 'copies' }, guard);
  if (!writes.ok) return writes.problem;
  const responses = await Promise.all(writes.value.map((request) => cluster.send(request, { dryRun: true, signal })));
  const rejection = responses.filter((response) => response.kind !== 'ok').find(isDefiniteRejection);
  return rejection === undefined ? null : toApiErrorFinding(rejection, '', cluster.server).message;
};

/**
 * Adds copies of stable's metrics Services and Prometheus monitors, so that the canary is scraped like stable. A copy
 * that cannot be created only causes a warning, because a release that uses router metrics does not need it.
 */
export const withScrapedCopies = async (
  input: CopiesInput,
  request: WorkloadRequest,
  discoveryCache: ObjectCache,
  target: Target,
  report: ReportFinding,
): Promise<Target> => {
  const { spec, workload } = input;
  const hasSecondService = workload.listServices(discoveryCache, request).some((name) => name !== target.service);
  const mayReadPrometheus = spec.metrics.length > 0 || (spec.providers.prometheus !== null && !spec.skipsAnalysis);
  if (!mayReadPrometheus || !hasSecondService) return target;
  const cache = await withMonitorsAndQuotas(input, discoveryCache, target.namespace);
  const copies = workload.scrapedCopies?.(cache, request, target) ?? [];
  if (copies.length === 0) return target;
  let reason = explainServiceQuotaShortage(cache, target, copies);
  if (reason === null) reason = await dryRunCopiedMonitorsAndServices(input, cache, target, copies);
  if (reason === null) return { ...target, copiedResources: [...target.copiedResources, ...copies] };
  const where = copies.map(({ ref }) => formatObjectRef(ref)).join(', ');
  const message = `Cannot create ${where}, which is needed to scrape the canary: ${reason}`;
  report('scrape-copy-refused', { where, message });
  return target;
};
