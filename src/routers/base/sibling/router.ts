import type { Finding } from '../../../findings/finding.ts';
import { MANAGED_BY, MANAGER, unmakeRequest } from '../../../kube/objects/managed.ts';
import {
  groupOf,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  type Permission,
  refKey,
  refText,
} from '../../../kube/objects/objects.ts';
import { namesService } from '../../../kube/objects/service-host.ts';
import type { TrafficRouter } from '../../../ports/traffic-router.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import { type Capabilities, type Traffic, weightOnly } from '../../../rollout/model/traffic.ts';
import { formatWeight } from '../../../util/format.ts';
import { type BasisPoints, type Json, ok, problem, type Result } from '../../../util/units.ts';
import { isClaimed, leadsElsewhere, objectFindings, routeFinding } from '../findings.ts';
import { isOfKind, kindPermissions, refIn, type Unsplit } from '../kinds.ts';
import {
  addedPlaces,
  backward,
  foreignEdit,
  forward,
  madeRefsOf,
  mainOf,
  named,
  otherReader,
  ownPairs,
  type Pair,
  pairsIn,
  recordOf,
  shareOf,
  siblingsRef,
} from './copies.ts';
import type { Named, SiblingDialect } from './dialect.ts';

/** Downgrades pre-flight errors that appeared during the rollout to warnings. */
export const cameLater = (findings: readonly Finding[]): readonly Finding[] =>
  findings.map((one) => ({ ...one, rule: 'route-changed', severity: 'warning', code: 'route-changed' }));

const startFindings = (
  pair: Pair & { readonly main: NonNullable<Pair['main']> },
  target: Named,
  dialect: SiblingDialect,
): readonly Finding[] => {
  const places = dialect.places(pair.main, target.namespace, target.service);
  if (!places.ok) return [routeFinding('route-unreadable', pair, `: ${places.problem}`)];
  return places.value.length > 0 ? [] : [leadsElsewhere(pair, target.service, dialect.backends(pair.main))];
};

const laterFindings = (
  pair: Pair,
  target: Named,
  dialect: SiblingDialect,
  original: Json | undefined,
): readonly Finding[] =>
  (original === undefined ? [] : addedPlaces(pair, target, dialect, original)).map(({ text }) =>
    routeFinding(
      'route-changed',
      pair,
      `: ${text} was added during the rollout and is not in ${refText(pair.madeRef)}; its traffic may stay on stable`,
    ),
  );

/** Whether every route of the target can be worked with. */
const checkPairs = (
  cache: ObjectCache,
  target: Target,
  dialect: SiblingDialect,
  original: Json | undefined,
): readonly Finding[] => {
  const known = named(target);
  if (known === null)
    return target.routes.map((ref) =>
      routeFinding('route-needs-service', { ref }, ' needs a Service that selects the stable pods'),
    );
  return pairsIn(cache, target, dialect).flatMap((pair) => {
    const { ref, main } = pair;
    if (main === null) return [routeFinding('route-missing', pair, ' does not exist')];
    const claimed = isClaimed({ object: main }, target);
    return [
      ...objectFindings({ ref, object: main }),
      ...dialect.check(mainOf(cache, ref, main), known, claimed),
      ...(claimed ? laterFindings(pair, known, dialect, original) : startFindings({ ...pair, main }, known, dialect)),
    ];
  });
};

/** Defines a router whose weight is in a second object of the route's kind. */
export interface SiblingRouter {
  readonly name: string;
  readonly title: string;
  readonly dialect: SiblingDialect;
  readonly unsplit?: readonly Unsplit[];
  readonly settleMs: Capabilities['settleMs'];
  readonly writes: TrafficRouter['writes'];
}

const permissionsOf = ({ kind, readsSiblings }: SiblingDialect): readonly Permission[] => [
  ...kindPermissions([kind]),
  {
    group: groupOf(kind),
    resource: kind.plural,
    verbs: [...(readsSiblings ? ['list'] : []), 'create', 'delete'],
    why: `create and delete the canary ${kind.kind}`,
  },
];

const capabilitiesOf = ({ dialect, settleMs }: SiblingRouter): Capabilities => ({
  unit: 'requests',
  granularity: 10_000 / dialect.parts,
  // No status says that a data plane has taken a weight.
  rung: 'V0',
  settleMs,
  zeroWeightEntry: true,
  allTraffic: true,
  header: false,
  cookie: false,
  mirror: false,
});

const candidatesOf =
  (dialect: SiblingDialect): TrafficRouter['candidates'] =>
  (objects, { namespace, name }) =>
    objects
      .filter((object) => isCandidate(object, dialect, namespace, name))
      .map((object) => refIn(object, dialect.kind, namespace));

const leadsToOf =
  (dialect: SiblingDialect, unsplit: readonly Unsplit[]): TrafficRouter['leadsTo'] =>
  (object, service) => {
    const other = unsplit.find(({ kind }) => isOfKind(object, kind));
    if (other !== undefined) return other.leads(object, service);
    if (!isOfKind(object, dialect.kind)) return null;
    const known = dialect.leads(object, service);
    if (known !== null || dialect.isOf?.(object) === false) return known;
    const places = dialect.places(object, service.namespace, service.name);
    return places.ok ? places.value.length > 0 : namesService(object, service);
  };

const isCandidate = (object: KubeObject, dialect: SiblingDialect, namespace: string, service: string): boolean => {
  if (
    !isOfKind(object, dialect.kind) ||
    object.metadata.labels?.[MANAGED_BY] === MANAGER ||
    dialect.isOf?.(object) === false
  )
    return false;
  const places = dialect.places(object, namespace, service);
  return places.ok && places.value.length > 0;
};

const unsupported = ({ canary, cohort, mirror }: Traffic, { parts }: SiblingDialect): string | null => {
  if (cohort !== null || mirror > 0) return 'header routing, cookie routing and mirroring cannot be set as weights';
  const isWhole = Number.isInteger((canary * parts) / 10_000) && canary >= 0 && canary <= 10_000;
  return isWhole ? null : `a weight of ${canary / 100}% is not supported`;
};

const NO_SERVICE = 'it needs a Service that selects the stable pods';

/** The canary share of all copies. The problem names two that disagree. */
const shareIn = (pairs: readonly Pair[], dialect: SiblingDialect): Result<BasisPoints, string> => {
  let first: { readonly share: BasisPoints; readonly where: string } | null = null;
  for (const pair of pairs) {
    const share = shareOf(pair, dialect);
    if (!share.ok) return share;
    const where = refText(pair.madeRef);
    if (first !== null && first.share !== share.value)
      return problem(
        `${first.where} gives the canary ${formatWeight(first.share)}, ${where} ${formatWeight(share.value)}`,
      );
    first ??= { share: share.value, where };
  }
  return first === null ? problem('there is no route') : ok(first.share);
};

const currentOf =
  (dialect: SiblingDialect): TrafficRouter['current'] =>
  (cache, target, original) => {
    const known = named(target);
    if (known === null) return problem(NO_SERVICE);
    const pairs = pairsIn(cache, target, dialect);
    for (const pair of pairs) {
      const edit = foreignEdit(pair, known, dialect, original);
      if (edit !== null) return problem(edit);
    }
    const share = shareIn(pairs, dialect);
    return share.ok ? ok(weightOnly(share.value)) : share;
  };

const planOf =
  (dialect: SiblingDialect): TrafficRouter['plan'] =>
  (cache, target, want, guard, original) => {
    const known = named(target);
    const wrong = known === null ? NO_SERVICE : unsupported(want, dialect);
    if (known === null || wrong !== null) return problem(wrong ?? NO_SERVICE);
    const requests = [];
    for (const pair of pairsIn(cache, target, dialect)) {
      // Without traffic for the canary nothing relies on what the objects say.
      const edit = want.canary === 0 ? null : foreignEdit(pair, known, dialect, original);
      if (edit !== null) return problem(edit);
      const planned = forward(pair, known, dialect, want.canary, guard);
      if (!planned.ok) return planned;
      requests.push(...planned.value);
    }
    return ok(requests);
  };

const verifyOf =
  (dialect: SiblingDialect): TrafficRouter['verify'] =>
  (cache, target, want) => {
    const pairs = pairsIn(cache, target, dialect);
    const share = shareIn(pairs, dialect);
    const other = pairs.map((pair) => otherReader(pair, dialect)).find((one) => one !== null);
    if (other != null) return { kind: 'refused', code: 'route-changed', reason: other };
    if (!share.ok) return { kind: 'pending', waitingFor: share.problem };
    return share.value === want.canary
      ? { kind: 'reached', rung: 'V0' }
      : {
          kind: 'pending',
          waitingFor: `the canary weight to reach ${formatWeight(want.canary)} (currently ${formatWeight(share.value)})`,
        };
  };

const originalOf =
  (dialect: SiblingDialect): TrafficRouter['original'] =>
  (cache, target) =>
    Object.fromEntries(
      pairsIn(cache, target, dialect).map(({ ref, main }) => {
        const places = main === null ? null : dialect.places(main, target.namespace, target.service ?? '');
        return [refKey(ref), recordOf(places?.ok === true ? places.value : [])];
      }),
    );

/**
 * A router that leaves the user's object as it is, and makes a copy of it that leads to the canary and holds the weight. The
 * copy is removed at the end.
 */
export const siblingRouter = (definition: SiblingRouter): TrafficRouter => {
  const { name, title, dialect, unsplit = [], writes } = definition;
  const creates = (target: Target): readonly ObjectRef[] => madeRefsOf(target, dialect);
  return {
    name,
    title,
    kinds: [dialect.kind],
    unsplit: unsplit.map(({ kind }) => kind),
    writes,
    abilities: capabilitiesOf(definition),
    permissions: permissionsOf(dialect),
    creates,
    candidates: candidatesOf(dialect),
    leadsTo: leadsToOf(dialect, unsplit),
    reads: (target) => [
      ...target.routes,
      ...creates(target),
      ...(dialect.readsSiblings ? target.routes.slice(0, 1).map(siblingsRef) : []),
    ],
    check: (cache, target, original) => checkPairs(cache, target, dialect, original),
    original: originalOf(dialect),
    current: currentOf(dialect),
    plan: planOf(dialect),
    wayBack: (cache, target, guard) =>
      ownPairs(cache, target, dialect, guard)
        .filter(({ made }) => dialect.read(made) !== 0)
        .map((pair) => backward(pair, dialect, guard)),
    returns: (cache, target, guard) =>
      ownPairs(cache, target, dialect, guard).map((pair) => backward(pair, dialect, guard)),
    restore: (cache, target, _original, guard) =>
      creates(target).flatMap((ref) => unmakeRequest(cache, ref, guard) ?? []),
    verify: verifyOf(dialect),
    fields: (_cache, target) => Object.fromEntries(creates(target).map((ref) => [refKey(ref), [dialect.field]])),
  };
};
