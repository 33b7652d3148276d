import { collectFindings, type ReportFinding } from '../../base/findings/finding.ts';
import { formatReasonAndMessage, isConditionTrue } from '../../base/kube/conditions.ts';
import { type FencingGuard, readFencingToken } from '../../base/kube/fencing-tokens.ts';
import { JsonPatch, type PatchOperation } from '../../base/kube/json-patch.ts';
import {
  findConditionOfCurrentGeneration,
  findTrafficEntryIndexes,
  getKnativeTemplate,
  getLatestReadyRevision,
  isSameKnativeTemplate,
  KNATIVE_SERVICE_KIND,
  type KnativeTrafficEntry,
  parseTrafficEntries,
  pinTrafficEntryToRevision,
  readKnativeTraffic,
  type TrafficEntryIndexes,
} from '../../base/kube/knative.ts';
import type { KubeObject, ObjectCache } from '../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef, toCacheKey } from '../../base/kube/refs.ts';
import type { Target } from '../../base/model/target.ts';
import { toTrafficSplit, type Verification } from '../../base/model/traffic.ts';
import type { TrafficRouter } from '../../base/ports/traffic-router.ts';
import { formatWeight } from '../../base/util/format.ts';
import { asRecord, toCanonicalJson } from '../../base/util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints, type Json, ok, problem, type Result } from '../../base/util/units.ts';
import { aboutRoute, checkRouteMetadata, isRouteAnnotatedByThisRollout } from './base/findings.ts';
import { listRouteKindPermissions } from './base/kinds.ts';
import { buildFencingTokenTest } from './base/patches.ts';
import { KNATIVE_DATA_PLANE } from './data-planes/others.ts';

const KNATIVE_ROUTE_KIND: TrafficRouter['kinds'][number] = {
  ...KNATIVE_SERVICE_KIND,
  aliases: ['ksvc', 'kservice'],
  versions: ['v1'],
};
const TRAFFIC_POINTER = '/spec/traffic';
const TOTAL_PERCENT = 100;

interface KnativeTrafficTarget {
  readonly revisionName?: string;
  readonly percent?: number;
}

/** A Knative Service's `spec` and `status` both have a list of traffic targets. */
interface KnativeRouteFields {
  readonly traffic?: readonly KnativeTrafficTarget[];
}

const getKnativeServiceSpec = (object: KubeObject | null): KnativeRouteFields => asRecord(object?.['spec']);

/** Lists the traffic targets that Knative has applied, according to the Service's status. */
const listAppliedTrafficTargets = (object: KubeObject): readonly KnativeTrafficTarget[] => {
  const status: KnativeRouteFields = asRecord(object['status']);
  return status.traffic ?? [];
};

/** A Knative Service with its parsed `spec.traffic` entries. */
interface KnativeRoute extends TrafficEntryIndexes {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly entries: readonly KnativeTrafficEntry[];
  /** The combined traffic percentage of stable and the canary. */
  readonly total: number;
  /** True if stable's traffic entry follows the latest revision, and the latest ready revision is the canary. */
  readonly stableEntryServesCanary: boolean;
}

const findOriginalTrafficTarget = (original: Json | undefined, ref: ObjectRef): KnativeTrafficEntry | null =>
  parseTrafficEntries(asRecord(original)[toCacheKey(ref)] ?? [])?.find(({ percent }) => percent > 0) ?? null;

const readKnativeRoute = (cache: ObjectCache, target: Target, original?: Json): Result<KnativeRoute, string> => {
  const [ref] = target.routes;
  if (ref === undefined) return problem('no Knative Service is specified');
  const object = cache.get(ref);
  if (object === null) return problem(`${formatObjectRef(ref)} does not exist`);
  const entries = readKnativeTraffic(object);
  if (entries === null)
    return problem(`${formatObjectRef(ref)}: spec.traffic is not a list of revisions with integer percentages`);
  const tag = findOriginalTrafficTarget(original, ref)?.tag ?? entries.find(({ percent }) => percent > 0)?.tag ?? '';
  const indexes = findTrafficEntryIndexes(entries, target, tag);
  const rolloutIndexes = [indexes.stable, indexes.canary];
  const otherPercent = entries.reduce(
    (sum, { percent }, index) => sum + (rolloutIndexes.includes(index) ? 0 : percent),
    0,
  );
  const stableFollowsLatest = entries[indexes.stable]?.revision === '';
  const stableEntryServesCanary = stableFollowsLatest && getLatestReadyRevision(object) === target.canaryDeployment;
  return ok({ ref, object, entries, ...indexes, total: TOTAL_PERCENT - otherPercent, stableEntryServesCanary });
};

/** Returns the canary's percentage of traffic according to `spec.traffic`. */
const getCanaryPercent = ({ entries, canary, stableEntryServesCanary, total }: KnativeRoute): number =>
  stableEntryServesCanary ? total : (entries[canary]?.percent ?? 0);

const readCanaryShare = (route: KnativeRoute): Result<BasisPoints, string> => {
  const where = formatObjectRef(route.ref);
  if (route.total < TOTAL_PERCENT)
    return problem(`${where}: another revision has ${TOTAL_PERCENT - route.total}% of the traffic`);
  if (route.stable < 0 && getCanaryPercent(route) < TOTAL_PERCENT)
    return problem(`${where} lost its traffic target for stable`);
  return ok(getCanaryPercent(route) * (ALL_TRAFFIC / TOTAL_PERCENT));
};

const buildTrafficListPatch = (
  { ref, object }: KnativeRoute,
  { holder }: Pick<FencingGuard, 'holder'>,
  list: readonly Json[],
) =>
  JsonPatch.request(ref, [
    JsonPatch.test('/metadata/uid', object.metadata.uid ?? ''),
    JsonPatch.test('/metadata/generation', object.metadata.generation ?? 0),
    buildFencingTokenTest(ref, holder),
    JsonPatch.add(TRAFFIC_POINTER, list),
  ]);

const trafficEntryToJson = ({ rawEntry }: KnativeTrafficEntry): Json => JSON.parse(JSON.stringify(rawEntry));

/** Returns the Knative Service's traffic list with `newEntries` in place of the entries for stable and the canary. */
const replaceStableAndCanaryEntries = (
  { entries, stable, canary }: KnativeRoute,
  newEntries: readonly Json[],
): readonly Json[] => {
  const insertIndex = stable < 0 ? canary : stable;
  const list: Json[] = [];
  for (const [index, entry] of entries.entries()) {
    if (index === insertIndex) list.push(...newEntries);
    else if (index !== canary) list.push(trafficEntryToJson(entry));
  }
  return list;
};

const planKnativeTraffic: TrafficRouter['planTraffic'] = (cache, target, desiredTraffic, guard, original) => {
  const route = readKnativeRoute(cache, target, original);
  if (desiredTraffic.headerRouting !== null || desiredTraffic.mirror > 0)
    return problem('header routing, cookie routing and mirroring cannot be set as weights');
  if (desiredTraffic.canary % 100 !== 0)
    return problem(`Knative does not support a weight of ${formatWeight(desiredTraffic.canary)}`);
  if (!route.ok) return route;
  const { entries, stable, canary, total, stableEntryServesCanary } = route.value;
  const currentEntry = entries[stable];
  if (total < TOTAL_PERCENT || currentEntry === undefined) {
    const share = readCanaryShare(route.value);
    return problem(share.ok ? `${formatObjectRef(route.value.ref)} lost its traffic target for stable` : share.problem);
  }
  const percent = desiredTraffic.canary / 100;
  const isAlreadySet =
    !stableEntryServesCanary &&
    currentEntry.percent === TOTAL_PERCENT - percent &&
    (percent === 0 ? canary < 0 : entries[canary]?.percent === percent && currentEntry.revision !== '');
  if (isAlreadySet) return ok([]);
  // The canary has no entry at 0%, because a revision that is not ready blocks the whole traffic list, whatever its
  // percentage (pkg/reconciler/route/traffic/traffic.go, addRevisionTarget). Stable keeps its entry, so that its
  // revision is not garbage collected.
  const newEntries = [pinTrafficEntryToRevision(currentEntry, target.revisions?.stable ?? '', TOTAL_PERCENT - percent)];
  if (percent !== 0) newEntries.push({ revisionName: target.canaryDeployment, latestRevision: false, percent });
  return ok([buildTrafficListPatch(route.value, guard, replaceStableAndCanaryEntries(route.value, newEntries))]);
};

const buildRevisionNameTest = (index: number, name: string): PatchOperation =>
  JsonPatch.test(`${TRAFFIC_POINTER}/${index}/revisionName`, name);

/**
 * Builds the operations that give stable the canary's traffic and remove the canary's entry, whatever the percentages
 * are when the patch arrives.
 */
const buildRollbackOperations = (route: KnativeRoute, target: Target, canary: number): readonly PatchOperation[] => {
  const { stable, total } = route;
  const { stable: name = '' } = target.revisions ?? {};
  const setStablePercent = JsonPatch.add(`${TRAFFIC_POINTER}/${stable}/percent`, total);
  return [
    buildRevisionNameTest(stable, name),
    buildRevisionNameTest(canary, target.canaryDeployment),
    setStablePercent,
    JsonPatch.remove(`${TRAFFIC_POINTER}/${canary}`),
  ];
};

const planKnativeRollback: TrafficRouter['planRollback'] = (cache, target, guard, original) => {
  const routeResult = readKnativeRoute(cache, target, original);
  if (!routeResult.ok) return [];
  const route = routeResult.value;
  const { entries, stable, canary, total, ref } = route;
  if (canary < 0 && !route.stableEntryServesCanary) return [];
  const rollbackTokenTest = buildFencingTokenTest(ref, guard.rollbackToken);
  const currentEntry = entries[stable < 0 ? canary : stable];
  if (currentEntry === undefined) return [];
  if (stable >= 0 && canary >= 0 && currentEntry.revision !== '')
    return [JsonPatch.request(ref, [rollbackTokenTest, ...buildRollbackOperations(route, target, canary)])];
  // The Knative traffic entries for stable and the canary were edited outside the rollout. The rollback therefore
  // replaces the whole `spec.traffic` list, provided that it has not changed since it was read.
  const list = replaceStableAndCanaryEntries(route, [
    pinTrafficEntryToRevision(currentEntry, target.revisions?.stable ?? '', total),
  ]);
  return [
    JsonPatch.request(ref, [
      rollbackTokenTest,
      JsonPatch.test(TRAFFIC_POINTER, entries.map(trafficEntryToJson)),
      JsonPatch.add(TRAFFIC_POINTER, list),
    ]),
  ];
};

const planDeferredKnativeRollback: TrafficRouter['planDeferredRollback'] = (cache, target, guard) => {
  const route = readKnativeRoute(cache, target);
  if (!route.ok || route.value.stable < 0) return [];
  const { ref, stable, canary } = route.value;
  const canaryIndex = canary < 0 ? stable + 1 : canary;
  return [
    JsonPatch.request(ref, [
      buildFencingTokenTest(ref, guard.rollbackToken),
      ...buildRollbackOperations(route.value, target, canaryIndex),
    ]),
  ];
};

/**
 * Restores a Knative Service's original `spec.traffic`.
 *
 * After a promotion, an entry that named stable's revision names the new revision instead. A promotion is recognised by
 * the absence of the annotation that permits rollbacks, which is removed at the point of no return.
 *
 * After a rollback, an entry that followed the latest revision does so again, unless the latest is the rejected canary.
 */
const planKnativeTrafficRestore: TrafficRouter['restore'] = (cache, target, original, guard) => {
  const routeResult = readKnativeRoute(cache, target, original);
  if (!routeResult.ok) return [];
  const route = routeResult.value;
  const { entries, object, total } = route;
  const currentEntry = entries[route.stable < 0 ? route.canary : route.stable];
  const isPromoted =
    readFencingToken(object, guard.rollbackToken) !== guard.rollbackToken.value && getCanaryPercent(route) > 0;
  const isLatestRejected =
    getLatestReadyRevision(object) === target.canaryDeployment ||
    isSameKnativeTemplate(getKnativeTemplate(object), target.revisions?.newVersion);
  if (currentEntry === undefined || (currentEntry.revision === '' && route.canary < 0)) return [];
  const originalEntry = findOriginalTrafficTarget(original, route.ref);
  const name = isPromoted ? target.canaryDeployment : (target.revisions?.stable ?? '');
  const canUseOriginalEntry =
    originalEntry !== null &&
    (originalEntry.revision === '' ? isPromoted || !isLatestRejected : originalEntry.revision === name);
  const entry = canUseOriginalEntry
    ? { ...originalEntry.rawEntry, percent: total }
    : pinTrafficEntryToRevision(originalEntry ?? currentEntry, name, total);
  const list = replaceStableAndCanaryEntries(route, [entry as Json]);
  if (toCanonicalJson(list) === toCanonicalJson(entries.map(trafficEntryToJson))) return [];
  return [buildTrafficListPatch(route, guard, list)];
};

/** Describes each revision that has traffic according to the Service's status, such as `checkout-00007 30%`. */
const describeServingRevisions = (object: KubeObject): readonly string[] =>
  listAppliedTrafficTargets(object)
    .filter(({ percent }) => (percent ?? 0) > 0)
    .map(({ revisionName, percent }) => `${revisionName ?? ''} ${percent}%`);

const checkTrafficBeforeRollout = (route: KnativeRoute, target: Target, report: ReportFinding): void => {
  const { entries, object } = route;
  const servingEntries = entries.filter(({ percent }) => percent > 0);
  const [first] = servingEntries;
  if (servingEntries.length !== 1 || first?.percent !== TOTAL_PERCENT) {
    const text = ` already splits traffic: ${servingEntries.map(({ revision, percent }) => `${revision || 'the latest revision'} has ${percent}%`).join(', ')}`;
    report('route-already-split', {
      ...aboutRoute(route, text),
      advice: 'Send all traffic to one revision first. Targets at 0% and their tags can stay.',
    });
    return;
  }
  const name = first.revision === '' ? getLatestReadyRevision(object) : first.revision;
  if (name !== target.revisions?.stable) {
    const text = ` now routes to ${name || 'no ready revision'}, but stable was ${target.revisions?.stable} when the run started`;
    report('knative-traffic-moving', { ...aboutRoute(route, text), advice: 'Retry the rollout.' });
    return;
  }
  // Several serving revisions mean that Knative is still shifting traffic by itself. With
  // `serving.knative.dev/rollout-duration`, the status lists each revision of a traffic target until the shift ends
  // (GetRevisionTrafficTargets).
  const servingRevisions = describeServingRevisions(object);
  if (servingRevisions.length > 1) {
    report('knative-traffic-moving', {
      ...aboutRoute(route, `: Knative is still shifting traffic (${servingRevisions.join(', ')})`),
      advice: 'Retry when it has finished.',
    });
    return;
  }
  // Duplicate traffic targets are rejected. Knative merges targets that differ only in their percentage, so
  // `status.traffic` would never match `spec.traffic`.
  if (entries.some((entry) => entry !== first && entry.revision === name && entry.tag === first.tag))
    report('knative-duplicate-target', {
      ...aboutRoute(route, `: spec.traffic lists ${name} twice without a tag`),
      advice: 'Remove the target that has no traffic.',
    });
};

const checkKnativeService = (cache: ObjectCache, target: Target, report: ReportFinding): void => {
  const route = readKnativeRoute(cache, target);
  if (!route.ok) {
    const where = target.routes.map(formatObjectRef).join(', ');
    const exists = target.routes.some((ref) => cache.get(ref) !== null);
    report(exists ? 'route-unreadable' : 'route-missing', { where, message: route.problem });
    return;
  }
  checkRouteMetadata(route.value, report);
  if (!isRouteAnnotatedByThisRollout(route.value, target)) checkTrafficBeforeRollout(route.value, target, report);
};

const createPendingVerification = (waitingFor: string): Verification => ({ kind: 'pending', waitingFor });

/**
 * Knative's `RoutesReady` condition confirms the data plane, because it waits for probes of all gateways
 * (pkg/reconciler/route, knative.dev/networking/pkg/status).
 */
const verifyKnativeTraffic: TrafficRouter['verify'] = (cache, target, desiredTraffic, original) => {
  const route = readKnativeRoute(cache, target, original);
  if (!route.ok) return createPendingVerification(route.problem);
  const share = readCanaryShare(route.value);
  if (!share.ok) return createPendingVerification(share.problem);
  if (share.value !== desiredTraffic.canary)
    return createPendingVerification(
      `the canary weight to reach ${formatWeight(desiredTraffic.canary)} (currently ${formatWeight(share.value)})`,
    );
  const { object, ref } = route.value;
  const routesReady = findConditionOfCurrentGeneration(object, 'RoutesReady');
  if (!isConditionTrue(routesReady)) {
    const details = formatReasonAndMessage(routesReady);
    return createPendingVerification(
      `Knative to apply ${formatObjectRef(ref)}${details === '' ? '' : ` (${details})`}`,
    );
  }
  const reportedPercent = listAppliedTrafficTargets(object)
    .filter(({ revisionName }) => revisionName === target.canaryDeployment)
    .reduce((sum, { percent }) => sum + (percent ?? 0), 0);
  if (reportedPercent * 100 !== desiredTraffic.canary)
    return createPendingVerification(
      `the status of ${formatObjectRef(ref)} to report ${formatWeight(desiredTraffic.canary)} (currently ${reportedPercent}%)`,
    );
  return { kind: 'reached', level: 'V2' };
};

/**
 * The router for a Knative Service, which splits traffic between its own revisions. It cannot be used for other
 * workloads.
 */
export const knativeRouter: TrafficRouter = {
  name: 'knative',
  title: 'Knative Serving: the revisions of a Service',
  dataPlanes: [KNATIVE_DATA_PLANE],
  kinds: [KNATIVE_ROUTE_KIND],
  workloadAdapter: 'knative',
  capabilities: {
    splitUnit: 'requests',
    weightGranularity: 100,
    verificationLevel: 'V2',
    settleMs: 5_000,
    allowsZeroWeight: false,
    supportsAllTraffic: true,
    supportsHeader: false,
    supportsCookie: false,
    supportsMirror: false,
  },
  writtenFields: ['`spec.traffic`', '`spec.template`, with the new images'],
  permissions: listRouteKindPermissions([KNATIVE_ROUTE_KIND]),
  selectRoutes: () => [],
  routesToService: () => null,
  listReads: ({ routes }) => routes,
  check: (cache, target) => collectFindings((report) => checkKnativeService(cache, target, report)),
  recordOriginal: (cache, { routes }) =>
    Object.fromEntries(
      routes.map((ref) => [
        toCacheKey(ref),
        JSON.parse(JSON.stringify(getKnativeServiceSpec(cache.get(ref)).traffic ?? null)),
      ]),
    ),
  readTraffic: (cache, target, original) => {
    const route = readKnativeRoute(cache, target, original);
    if (!route.ok) return route;
    const share = readCanaryShare(route.value);
    return share.ok ? ok(toTrafficSplit(share.value)) : share;
  },
  planTraffic: planKnativeTraffic,
  planRollback: planKnativeRollback,
  planDeferredRollback: planDeferredKnativeRollback,
  restore: planKnativeTrafficRestore,
  verify: verifyKnativeTraffic,
  listWrittenFields: (_cache, { routes }) =>
    Object.fromEntries(
      routes.map((ref) => [toCacheKey(ref), ['spec.traffic', 'spec.template.spec.containers[].image']]),
    ),
};
