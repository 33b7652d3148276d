import { type Finding, finding } from '../findings/finding.ts';
import { asKind } from '../kube/objects/built-in.ts';
import { COPIED, copyPermissions, MONITOR_KINDS } from '../kube/objects/copied-kinds.ts';
import { guardOf } from '../kube/objects/fencing-tokens.ts';
import {
  type KubeObject,
  listIn,
  listRef,
  type ObjectCache,
  RESOURCE_QUOTA,
  refText,
  SERVICE,
} from '../kube/objects/objects.ts';
import { quantityOf } from '../kube/objects/quantity.ts';
import type { CallResult, Cluster } from '../ports/cluster.ts';
import type { Workload, WorkloadRequest } from '../ports/workload.ts';
import type { CopiedResource, Target } from '../rollout/model/plan.ts';
import { COPIED_KINDS, type CopiedKind, type Spec } from '../rollout/model/spec.ts';
import { mergeCaches, readAll } from '../rollout/reconciler/observe.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { DRY_TOKEN } from './dry-run.ts';
import { missingPermissions } from './rbac.ts';

interface CopiesInput {
  readonly spec: Pick<Spec, 'metrics'>;
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
}

/** Listing these is optional. Unreadable kinds are omitted, and the rules report that. */
const withMonitorsAndQuotas = async (
  { cluster, signal }: CopiesInput,
  discovered: ObjectCache,
  namespace: string,
): Promise<ObjectCache> => {
  const refs = [...MONITOR_KINDS.map((kind) => COPIED[kind]), RESOURCE_QUOTA].map((type) => listRef(type, namespace));
  const read = await Promise.all(refs.map((ref) => readAll(cluster, [ref], signal)));
  return read.reduce((all, one) => (one.kind === 'read' ? mergeCaches(one.seen, all) : all), discovered);
};

const roomIn = (quota: KubeObject, existing: number): number => {
  const { spec, status } = asKind('ResourceQuota', quota);
  const limits = status?.hard ?? spec?.hard;
  const left = (name: string): number =>
    (quantityOf(limits?.[name]) ?? Number.POSITIVE_INFINITY) -
    Math.max(quantityOf(status?.used?.[name]) ?? 0, existing);
  return Math.min(left('services'), left('count/services'));
};

/** Each dry run is counted by itself: with room for one more Service, both the canary's and the copy would pass it. */
const withoutRoom = (cache: ObjectCache, target: Target, copies: readonly CopiedResource[]): string | null => {
  const { namespace, canaryService, preview } = target;
  const others = [canaryService, preview?.own ?? null].filter((one) => one !== null).length;
  const needed = others + copies.filter(({ ref }) => ref.kind === SERVICE.kind).length;
  const existing = listIn(cache, listRef(SERVICE, namespace)).length;
  const full = listIn(cache, listRef(RESOURCE_QUOTA, namespace)).find((quota) => roomIn(quota, existing) < needed);
  return full === undefined ? null : `ResourceQuota ${full.metadata.name} does not allow ${needed} more Services`;
};

/** No answer is no refusal: the dry run of the whole plan asks again, more than once. */
const isRefusal = ({ kind }: CallResult<unknown>): boolean => kind !== 'unreachable' && kind !== 'throttled';

const refusalOf = async (
  { cluster, workload, signal }: CopiesInput,
  cache: ObjectCache,
  target: Target,
  companions: readonly CopiedResource[],
): Promise<string | null> => {
  const guard = guardOf(target.namespace, target.deployment, DRY_TOKEN, target.rolloutId);
  const planned = workload.plan(cache, { ...target, companions }, { kind: 'companions' }, guard);
  if (!planned.ok) return planned.problem;
  const answers = await Promise.all(planned.value.map((request) => cluster.send(request, { dryRun: true, signal })));
  const [refused] = answers.flatMap((answer) => (answer.kind !== 'ok' && isRefusal(answer) ? [answer] : []));
  return refused === undefined ? null : problemFinding(refused, '', cluster.server).message;
};

/**
 * Adds the copies that get the canary scraped like stable. A release that uses router metrics does not need them, so a
 * copy that cannot be created only causes a warning.
 */
export const withScrapedCopies = async (
  input: CopiesInput,
  request: WorkloadRequest,
  discovered: ObjectCache,
  target: Target,
): Promise<{ readonly target: Target; readonly findings: readonly Finding[] }> => {
  const { spec, workload } = input;
  const hasSecond = workload.services(discovered, request).some((name) => name !== target.service);
  if (spec.metrics.length === 0 || !hasSecond) return { target, findings: [] };
  const cache = await withMonitorsAndQuotas(input, discovered, target.namespace);
  const copies = workload.scrapedCopies?.(cache, request, target) ?? [];
  if (copies.length === 0) return { target, findings: [] };
  const why = withoutRoom(cache, target, copies) ?? (await refusalOf(input, cache, target, copies));
  if (why === null) return { target: { ...target, companions: [...target.companions, ...copies] }, findings: [] };
  const where = copies.map(({ ref }) => refText(ref)).join(', ');
  const message = `Cannot create ${where}, which is needed to scrape the canary: ${why}`;
  return { target, findings: [finding('scrape-copy-refused', where, message)] };
};

// Chooses the policies to copy for the canary when `copy` does not list them.

/** Only one router reads this kind, so other users should not need the permission to list it. */
const ON_REQUEST_ONLY: readonly CopiedKind[] = ['ApisixUpstream'];

/** Whether there is anything to copy, and RBAC allows creating and deleting copies. */
const mayCopy = async (
  cluster: Cluster,
  kind: CopiedKind,
  namespace: string,
  signal: AbortSignal,
): Promise<boolean> => {
  const listed = await cluster.list(listRef(COPIED[kind], namespace), signal);
  if (listed.kind !== 'ok' || listed.value.length === 0) return false;
  const missing = await missingPermissions(cluster, copyPermissions([kind]), namespace, signal);
  return 'denied' in missing && missing.denied.length === 0;
};

/**
 * Adds the kinds that are copied by default, since a stable-only policy would otherwise reject the release. Objects in
 * `allow` are not copied, and kinds without permissions are left to the rules.
 */
export const withDefaultCopies = async (
  cluster: Cluster,
  request: WorkloadRequest,
  allow: readonly string[],
  signal: AbortSignal,
): Promise<WorkloadRequest> => {
  const kinds = copiedByDefault(request);
  const may = await Promise.all(kinds.map((kind) => mayCopy(cluster, kind, request.namespace, signal)));
  return withCopies(
    request,
    kinds.filter((_, index) => may[index]),
    allow,
  );
};

export const copiedByDefault = ({ copy }: WorkloadRequest): readonly CopiedKind[] =>
  COPIED_KINDS.filter((kind) => !copy.includes(kind) && !ON_REQUEST_ONLY.includes(kind));

export const withCopies = (
  request: WorkloadRequest,
  kinds: readonly CopiedKind[],
  allow: readonly string[],
): WorkloadRequest => {
  const left = allow.filter((entry) => kinds.some((kind) => entry.startsWith(`${COPIED[kind].kind}/`)));
  return { ...request, copy: [...request.copy, ...kinds], left };
};
