import type { Finding } from '../findings/finding.ts';
import { finding } from '../findings/finding.ts';
import { isTrue } from '../kube/objects/conditions.ts';
import { type Guard, markOn } from '../kube/objects/fencing-tokens.ts';
import { addAt, jsonPatch, type Operation, removeAt, testOf } from '../kube/objects/json-patch.ts';
import {
  conditionNow,
  type Entry,
  entriesOf,
  isSameTemplate,
  KNATIVE,
  latestReady,
  type Places,
  pinned,
  placesIn,
  templateOf,
  trafficOf,
} from '../kube/objects/knative.ts';
import {
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  refKey,
  refText,
} from '../kube/objects/objects.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Target } from '../rollout/model/plan.ts';
import { type Verification, weightOnly } from '../rollout/model/traffic.ts';
import { formatWeight } from '../util/format.ts';
import { canonical, fieldsOf, listOf, textOf } from '../util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints, type Json, ok, problem, type Result } from '../util/units.ts';
import { isClaimed, objectFindings, routeFinding } from './base/findings.ts';
import { kindPermissions } from './base/kinds.ts';
import { tokenTest } from './base/patches.ts';

const KIND: TrafficRouter['kinds'][number] = { ...KNATIVE, aliases: ['ksvc', 'kservice'], versions: ['v1'] };
const LIST = '/spec/traffic';
const WHOLE = 100;

/** The Service as this router reads it. */
interface Route extends Places {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly entries: readonly Entry[];
  /** The combined percentage of stable and canary. */
  readonly total: number;
  /** Stable's entry follows the latest revision, and that is the canary. */
  readonly isOverrun: boolean;
}

const foundAt = (original: Json | undefined, ref: ObjectRef): Entry | null =>
  entriesOf(fieldsOf(original)[refKey(ref)] ?? [])?.find(({ percent }) => percent > 0) ?? null;

const routeOf = (cache: ObjectCache, target: Target, original?: Json): Result<Route, string> => {
  const [ref] = target.routes;
  if (ref === undefined) return problem('no Knative Service is specified');
  const object = objectIn(cache, ref);
  if (object === null) return problem(`${refText(ref)} does not exist`);
  const entries = trafficOf(object);
  if (entries === null)
    return problem(`${refText(ref)}: spec.traffic is not a list of revisions with integer percentages`);
  const tag = foundAt(original, ref)?.tag ?? entries.find(({ percent }) => percent > 0)?.tag ?? '';
  const places = placesIn(entries, target, tag);
  const own = [places.stable, places.canary];
  const others = entries.reduce((sum, { percent }, index) => sum + (own.includes(index) ? 0 : percent), 0);
  const isLatest = entries[places.stable]?.revision === '';
  const isOverrun = isLatest && latestReady(object) === target.canaryDeployment;
  return ok({ ref, object, entries, ...places, total: WHOLE - others, isOverrun });
};

/** The percent that the canary has by the list. */
const canaryPercent = ({ entries, canary, isOverrun, total }: Route): number =>
  isOverrun ? total : (entries[canary]?.percent ?? 0);

const shareOf = (route: Route): Result<BasisPoints, string> => {
  const where = refText(route.ref);
  if (route.total < WHOLE) return problem(`${where}: another revision has ${WHOLE - route.total}% of the traffic`);
  if (route.stable < 0 && canaryPercent(route) < WHOLE) return problem(`${where} lost its traffic target for stable`);
  return ok(canaryPercent(route) * (ALL_TRAFFIC / WHOLE));
};

const forward = ({ ref, object }: Route, { holder }: Pick<Guard, 'holder'>, list: readonly Json[]) =>
  jsonPatch(ref, [
    testOf('/metadata/uid', object.metadata.uid ?? ''),
    testOf('/metadata/generation', object.metadata.generation ?? 0),
    tokenTest(ref, holder),
    addAt(LIST, list),
  ]);

const jsonOf = ({ fields }: Entry): Json => JSON.parse(JSON.stringify(fields));

/** The list with these entries in place of stable's and the canary's. */
const withOwn = ({ entries, stable, canary }: Route, own: readonly Json[]): readonly Json[] => {
  const first = stable < 0 ? canary : stable;
  return entries.flatMap((entry, index) => (index === first ? own : index === canary ? [] : [jsonOf(entry)]));
};

const plan: TrafficRouter['plan'] = (cache, target, want, guard, original) => {
  const route = routeOf(cache, target, original);
  if (want.cohort !== null || want.mirror > 0)
    return problem('header routing, cookie routing and mirroring cannot be set as weights');
  if (want.canary % 100 !== 0) return problem(`Knative does not support a weight of ${formatWeight(want.canary)}`);
  if (!route.ok) return route;
  const { entries, stable, canary, total, isOverrun } = route.value;
  const before = entries[stable];
  if (total < WHOLE || before === undefined) {
    const share = shareOf(route.value);
    return problem(share.ok ? `${refText(route.value.ref)} lost its traffic target for stable` : share.problem);
  }
  const percent = want.canary / 100;
  const isSo =
    !isOverrun &&
    before.percent === WHOLE - percent &&
    (percent === 0 ? canary < 0 : entries[canary]?.percent === percent && before.revision !== '');
  if (isSo) return ok([]);
  const { stable: name = '' } = target.succeeds ?? {};
  const entry = { revisionName: target.canaryDeployment, latestRevision: false, percent };
  // A revision that is not ready keeps the whole list from its effect, whatever its percent (pkg/reconciler/route/traffic/
  // traffic.go, addRevisionTarget): without traffic the canary has no entry. Stable's stays, so that it is not collected.
  const own = [pinned(before, name, WHOLE - percent), ...(percent === 0 ? [] : [entry])];
  return ok([forward(route.value, guard, withOwn(route.value, own))]);
};

const nameTest = (index: number, name: string): Operation => testOf(`${LIST}/${index}/revisionName`, name);

/** Gives stable the combined percentage, whatever the weights are when the patch arrives. */
const backward = (route: Route, target: Target, canary: number): readonly Operation[] => {
  const { stable, total } = route;
  const { stable: name = '' } = target.succeeds ?? {};
  const all = addAt(`${LIST}/${stable}/percent`, total);
  return [nameTest(stable, name), nameTest(canary, target.canaryDeployment), all, removeAt(`${LIST}/${canary}`)];
};

const wayBack: TrafficRouter['wayBack'] = (cache, target, guard, original) => {
  const found = routeOf(cache, target, original);
  if (!found.ok) return [];
  const route = found.value;
  const { entries, stable, canary, total, ref } = route;
  if (canary < 0 && !route.isOverrun) return [];
  const token = tokenTest(ref, guard.wayBack);
  const before = entries[stable < 0 ? canary : stable];
  if (before === undefined) return [];
  if (stable >= 0 && canary >= 0 && before.revision !== '')
    return [jsonPatch(ref, [token, ...backward(route, target, canary)])];
  // Somebody has changed the entries: the list is written anew, if it is still the one that was read.
  const list = withOwn(route, [pinned(before, target.succeeds?.stable ?? '', total)]);
  return [jsonPatch(ref, [token, testOf(LIST, entries.map(jsonOf)), addAt(LIST, list)])];
};

const returns: TrafficRouter['returns'] = (cache, target, guard) => {
  const route = routeOf(cache, target);
  if (!route.ok || route.value.stable < 0) return [];
  const { ref, stable, canary } = route.value;
  const place = canary < 0 ? stable + 1 : canary;
  return [jsonPatch(ref, [tokenTest(ref, guard.wayBack), ...backward(route.value, target, place)])];
};

/**
 * The list as it was found. Past the point of no return, where the way-back mark is gone, an entry that named stable's revision
 * names the new one. Otherwise an entry may follow the latest revision again only when that is not the refused one.
 */
const restore: TrafficRouter['restore'] = (cache, target, original, guard) => {
  const found = routeOf(cache, target, original);
  if (!found.ok) return [];
  const route = found.value;
  const { entries, object, total } = route;
  const before = entries[route.stable < 0 ? route.canary : route.stable];
  const isPromoted = markOn(object, guard.wayBack) !== guard.wayBack.value && canaryPercent(route) > 0;
  const isRefused =
    latestReady(object) === target.canaryDeployment || isSameTemplate(templateOf(object), target.succeeds?.released);
  if (before === undefined || (before.revision === '' && route.canary < 0)) return [];
  const first = foundAt(original, route.ref);
  const name = isPromoted ? target.canaryDeployment : (target.succeeds?.stable ?? '');
  const isAsFound = first !== null && (first.revision === '' ? isPromoted || !isRefused : first.revision === name);
  const entry = isAsFound ? { ...first.fields, percent: total } : pinned(first ?? before, name, total);
  const list = withOwn(route, [entry as Json]);
  return canonical(list) === canonical(entries.map(jsonOf)) ? [] : [forward(route, guard, list)];
};

/** `checkout-00007 30 %`, by the status. */
const servingIn = (object: KubeObject): readonly string[] =>
  listOf(fieldsOf(object['status'])['traffic'])
    .map(fieldsOf)
    .filter(({ percent }) => typeof percent === 'number' && percent > 0)
    .map(({ revisionName, percent }) => `${textOf(revisionName) ?? ''} ${String(percent)}%`);

const startFindings = (route: Route, target: Target): readonly Finding[] => {
  const { entries, object } = route;
  const serving = entries.filter(({ percent }) => percent > 0);
  const [first] = serving;
  if (serving.length !== 1 || first?.percent !== WHOLE)
    return [
      routeFinding(
        'route-already-split',
        route,
        ` already splits traffic: ${serving.map(({ revision, percent }) => `${revision || 'the latest revision'} has ${percent}%`).join(', ')}`,
        'Send all traffic to one revision first. Targets at 0% and their tags can stay.',
      ),
    ];
  const name = first.revision === '' ? latestReady(object) : first.revision;
  if (name !== target.succeeds?.stable)
    return [
      routeFinding(
        'knative-traffic-moving',
        route,
        ` now routes to ${name || 'no ready revision'}, but stable was ${target.succeeds?.stable} when the run started`,
        'Retry the rollout.',
      ),
    ];
  // With `serving.knative.dev/rollout-duration`, the status lists each revision of a target
  // (GetRevisionTrafficTargets).
  const moving = servingIn(object);
  if (moving.length > 1)
    return [
      routeFinding(
        'knative-traffic-moving',
        route,
        `: Knative is still shifting traffic (${moving.join(', ')})`,
        'Retry when it has finished.',
      ),
    ];
  // Knative merges targets that differ only in their percent, so the status never matches such a list.
  if (entries.some((entry) => entry !== first && entry.revision === name && entry.tag === first.tag))
    return [
      routeFinding(
        'knative-duplicate-target',
        route,
        `: spec.traffic lists ${name} twice without a tag`,
        'Remove the target that has no traffic.',
      ),
    ];
  return [];
};

const check: TrafficRouter['check'] = (cache, target) => {
  const route = routeOf(cache, target);
  if (route.ok) {
    if (isClaimed(route.value, target)) return objectFindings(route.value);
    return [...objectFindings(route.value), ...startFindings(route.value, target)];
  }
  const where = target.routes.map(refText).join(', ');
  const exists = target.routes.some((ref) => objectIn(cache, ref) !== null);
  return [finding(exists ? 'route-unreadable' : 'route-missing', where, route.problem)];
};

/** `RoutesReady` follows the probes of all gateways (pkg/reconciler/route, knative.dev/networking/pkg/status). */
const verify: TrafficRouter['verify'] = (cache, target, want, original) => {
  const route = routeOf(cache, target, original);
  const share = route.ok ? shareOf(route.value) : route;
  const pending = (waitingFor: string): Verification => ({ kind: 'pending', waitingFor });
  if (!route.ok || !share.ok) return pending(share.ok ? 'the Service' : share.problem);
  if (share.value !== want.canary)
    return pending(`the canary weight to reach ${formatWeight(want.canary)} (currently ${formatWeight(share.value)})`);
  const { object, ref } = route.value;
  const routes = conditionNow(object, 'RoutesReady');
  if (!isTrue(routes)) {
    const why = [routes?.['reason'], routes?.['message']].map(textOf).filter((text) => text !== null && text !== '');
    return pending(`Knative to apply ${refText(ref)}${why.length === 0 ? '' : ` (${why.join(': ')})`}`);
  }
  const reported = listOf(fieldsOf(object['status'])['traffic'])
    .map(fieldsOf)
    .filter(({ revisionName }) => revisionName === target.canaryDeployment)
    .reduce((sum, { percent }) => sum + (typeof percent === 'number' ? percent : 0), 0);
  return reported * 100 === want.canary
    ? { kind: 'reached', rung: 'V2' }
    : pending(`the status of ${refText(ref)} to report ${formatWeight(want.canary)} (currently ${reported}%)`);
};

/** A Service of Knative, which splits between its revisions itself. Nothing else is released behind it. */
export const knative: TrafficRouter = {
  name: 'knative',
  title: 'Knative Serving: the revisions of a Service',
  kinds: [KIND],
  workload: 'knative',
  abilities: {
    unit: 'requests',
    granularity: 100,
    rung: 'V2',
    settleMs: 5_000,
    zeroWeightEntry: false,
    allTraffic: true,
    header: false,
    cookie: false,
    mirror: false,
  },
  writes: ['`spec.traffic`', '`spec.template`, with the new images'],
  permissions: kindPermissions([KIND]),
  candidates: () => [],
  leadsTo: () => null,
  reads: ({ routes }) => routes,
  check,
  original: (cache, { routes }) =>
    Object.fromEntries(
      routes.map((ref) => [
        refKey(ref),
        JSON.parse(JSON.stringify(fieldsOf(objectIn(cache, ref)?.['spec'])['traffic'] ?? null)),
      ]),
    ),
  current: (cache, target, original) => {
    const route = routeOf(cache, target, original);
    const share = route.ok ? shareOf(route.value) : route;
    return share.ok ? ok(weightOnly(share.value)) : share;
  },
  plan,
  wayBack,
  returns,
  restore,
  verify,
  fields: (_cache, { routes }) =>
    Object.fromEntries(routes.map((ref) => [refKey(ref), ['spec.traffic', 'spec.template.spec.containers[].image']])),
};
