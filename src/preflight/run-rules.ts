import { type Finding, type ReportFinding, reportTo } from '../base/findings/finding.ts';
import { type KubeObject, ObjectCache, type Permission } from '../base/kube/objects.ts';
import { type ListRef, toCacheKey } from '../base/kube/refs.ts';
import type { CallResult, Cluster } from '../base/ports/cluster.ts';
import type { ClusterCheck, RuleContext } from '../base/ports/rule.ts';
import type { TrafficRouter } from '../base/ports/traffic-router.ts';

type ListResponse = CallResult<readonly KubeObject[]>;

/**
 * Runs every cluster check on the cached objects, after listing the additional resource kinds that each check needs.
 * Kinds that cannot be listed are reported as not checked.
 */
export const runClusterChecks = async (
  cluster: Cluster,
  checks: readonly ClusterCheck[],
  context: RuleContext,
  cache: ObjectCache,
  signal: AbortSignal,
): Promise<readonly Finding[]> => {
  const requiredKeys = new Set(checks.flatMap(({ listReads }) => listReads(context, cache)).map(toCacheKey));
  const allRefs = checks.flatMap(({ listReads, listOptionalReads }) => [
    ...listReads(context, cache),
    ...(listOptionalReads?.(context, cache) ?? []),
  ]);
  const uniqueRefs = [...new Map(allRefs.map((ref) => [toCacheKey(ref), ref])).values()];
  const uncachedRefs = uniqueRefs.filter((ref) => !cache.lists.has(toCacheKey(ref)));
  const responses = await Promise.all(
    uncachedRefs.map(async (ref) => ({ ref, response: await listServedObjects(cluster, ref, signal) })),
  );
  const lists = new Map<string, readonly KubeObject[]>();
  const unreadableLists: typeof responses = [];
  for (const { ref, response } of responses) {
    const key = toCacheKey(ref);
    if (response.kind === 'ok') lists.set(key, response.value);
    // A kind that the cluster does not serve has no objects.
    else if (response.kind === 'missing') lists.set(key, []);
    else if (requiredKeys.has(key)) unreadableLists.push({ ref, response });
  }
  const mergedCache = cache.merge(new ObjectCache({ objects: new Map(), lists }));
  const findings = checks.flatMap((check) => check.findProblems(context, mergedCache));
  reportUnreadableKinds(unreadableLists, reportTo(findings));
  return findings;
};

/**
 * Lists a kind, retrying in another API version if the cluster serves only that. Without RBAC permissions, even a kind
 * that is not served returns 403, so API discovery decides whether it exists.
 */
const listServedObjects = async (cluster: Cluster, ref: ListRef, signal: AbortSignal): Promise<ListResponse> => {
  const response = await cluster.list(ref, signal);
  if (response.kind !== 'missing' && response.kind !== 'forbidden') return response;
  const discovery = await cluster.discover([ref], signal);
  if (discovery.kind !== 'ok') return response;
  const [servedVersions = []] = discovery.value;
  const [servedVersion] = servedVersions;
  if (servedVersion === undefined) return { kind: 'missing', message: `${ref.plural} are not served` };
  const needsOtherVersion = response.kind === 'missing' && !servedVersions.includes(ref.apiVersion);
  return needsOtherVersion ? cluster.list({ ...ref, apiVersion: servedVersion }, signal) : response;
};

/**
 * Raises one finding for all unreadable kinds. It is a note if the Role just omits an optional permission. It is a
 * warning if a read failed for another reason, or if the canary could run outside stable's network policies.
 */
const reportUnreadableKinds = (
  unreadableLists: readonly { readonly ref: ListRef; readonly response: ListResponse }[],
  report: ReportFinding,
): void => {
  if (unreadableLists.length === 0) return;
  const kinds = [...new Set(unreadableLists.map(({ ref }) => ref.kind))].sort().join(', ');
  const reasons = [...new Set(unreadableLists.map(({ response }) => response.kind))].sort().join(', ');
  const isNote = unreadableLists.every(
    ({ ref, response }) => response.kind === 'forbidden' && !ref.kind.endsWith('NetworkPolicy'),
  );
  const advice = unreadableLists.some(({ response }) => response.kind === 'forbidden')
    ? 'To run these checks, grant `list` on those kinds. The `plan` command prints the full Role.'
    : 'To run these checks, try again when the API server answers.';
  const message = `Skipped pre-flight checks for kinds that cannot be listed (${reasons}): ${kinds}.`;
  report('rbac-unreadable', { where: 'cluster', message, advice, ...(isNote ? { severity: 'note' } : {}) });
};

export const listClusterCheckPermissions = (checks: readonly ClusterCheck[]): readonly Permission[] =>
  checks.flatMap(({ permissions }) => permissions);

/** Adds the router's own check of other routes, if it has one. */
export const withNeighbourCheck = (
  checks: readonly ClusterCheck[],
  { name, neighbourCheck }: TrafficRouter,
): readonly ClusterCheck[] => {
  if (neighbourCheck === undefined) return checks;
  const routerCheck: ClusterCheck = {
    name,
    permissions: [],
    listReads: () => [],
    listOptionalReads: ({ target }) => neighbourCheck.listReads(target),
    findProblems: ({ target }, cache) => neighbourCheck.check(cache, target),
  };
  return [...checks, routerCheck];
};
