// Sticky sessions for routers that can set a response header per backend and match on `Cookie`.
//
// Both backends of a weighted rule set the cookie, and two copies of the rule follow it. A cookie for the canary alone would
// not do: every client without one is drawn again on each request, until all are on the canary (fluxcd/flagger#1647).
//
// The copies exist from the canary's first entry to the end, and match a value that nobody has while they are not needed. So
// no index moves, and the watchdog's patch, which is made before the first weight, stays valid.
import type { Finding } from '../../../findings/finding.ts';
import { addAt, type Operation, removeAt } from '../../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import { cookiePattern } from '../../../rollout/model/cohort-text.ts';
import { canonical, type Fields, fieldsOf, listOf } from '../../../util/shape.ts';
import type { Json } from '../../../util/units.ts';
import type { Backend, Dialect, Rule } from '../weighted/dialect.ts';
import { copyOf } from '../weighted/entries.ts';
import { hasStable, ofRole, pairingOf } from '../weighted/rules.ts';
import { cannotStick, type StickyDialect, type StickyRoute, type Version } from './dialect.ts';

/** A rule of the user's that routes to stable. */
export interface SourceRule {
  readonly rule: Rule;
  readonly fields: Fields;
}

/** How one route kind writes such rules. Pure. */
export interface CookieRules {
  readonly kinds: string;
  /** The member of `spec` that lists the rules, and the member of a rule that lists its matches. */
  readonly list: string;
  readonly matches: string;
  /** The member of a backend that holds its response headers. */
  readonly headers: string;
  /** Where the copies go: directly before their rule if the first match wins, or else at the end. */
  readonly position: 'before' | 'end';
  readonly rules: Dialect['rules'];
  /** A copy of the rule that also matches `Cookie` against the pattern, with this backend alone. */
  readonly copy: (route: StickyRoute, rule: Fields, pattern: string, backend: Fields) => Fields;
  /** The backend's `headers` member with this `Set-Cookie`, or with none; undefined: nothing is left in it. */
  readonly withCookie: (headers: unknown, setCookie: string | null) => unknown;
  /** Whether the copies must set the cookie too. */
  readonly repeatsCookie?: (route: StickyRoute) => boolean;
  readonly check: (route: StickyRoute, sources: readonly SourceRule[]) => readonly Finding[];
  /** The copies, as a plan shows them. */
  readonly field: (route: StickyRoute) => string;
  /** A backend of a rule, as a plan shows it. */
  readonly backendField: (rule: Rule, backend: Backend) => string;
}

const VERSIONS: readonly Version[] = ['canary', 'stable'];

const patternOf = ({ cookie }: StickyRoute, version: Version, pins: boolean): string =>
  cookiePattern({ kind: 'cookie', name: cookie.name, value: pins ? version : `${version}-released` });

const setCookieOf = ({ cookie }: StickyRoute, version: Version): string =>
  `${cookie.name}=${version}; Path=/; Max-Age=${cookie.maxAge}; HttpOnly`;

const mentions = (value: unknown, text: string): boolean => JSON.stringify(value ?? null).includes(text);

interface Copy {
  readonly index: number;
  readonly fields: Fields;
  readonly version: Version;
  readonly pins: boolean;
}

const listIn = ({ list }: CookieRules, { object }: StickyRoute): readonly Fields[] =>
  listOf(fieldsOf(object['spec'])[list]).map(fieldsOf);

const copiesIn = (kind: CookieRules, route: StickyRoute): readonly Copy[] =>
  listIn(kind, route).flatMap((fields, index) =>
    VERSIONS.filter((version) => mentions(fields[kind.matches], `${route.cookie.name}=${version}`)).map((version) => ({
      ...{ index, fields, version },
      pins: mentions(fields[kind.matches], patternOf(route, version, true)),
    })),
  );

/** Copies become empty rules, and those at the end are dropped. */
const hide = (kind: CookieRules, route: StickyRoute): KubeObject => {
  const hidden = new Set(copiesIn(kind, route).map(({ index }) => index));
  if (hidden.size === 0) return route.object;
  const all = listOf(fieldsOf(route.object['spec'])[kind.list]);
  const rules = all
    .slice(0, all.findLastIndex((_, index) => !hidden.has(index)) + 1)
    .map((rule, index) => (hidden.has(index) ? {} : rule));
  return { ...route.object, spec: copyOf({ ...fieldsOf(route.object['spec']), [kind.list]: rules }) };
};

const rulesIn = (kind: CookieRules, object: KubeObject, { target }: StickyRoute): readonly Rule[] => {
  const rules = kind.rules(object, target);
  return rules.ok ? rules.value.filter(({ backends }) => backends[0]?.at.startsWith(`/spec/${kind.list}/`)) : [];
};

const sourcesIn = (kind: CookieRules, route: StickyRoute): readonly SourceRule[] =>
  rulesIn(kind, hide(kind, route), route)
    .filter(hasStable)
    .map((rule) => ({ rule, fields: listIn(kind, route)[rule.index] ?? {} }));

type Split = SourceRule & Readonly<Record<Version, Backend>>;

/** A rule that was added during the rollout has no canary backend, and stays on stable. */
const splitsIn = (kind: CookieRules, route: StickyRoute): readonly Split[] =>
  sourcesIn(kind, route).flatMap((source) => {
    const [{ stable = null, canary = null } = {}] = pairingOf(source.rule).pairs;
    return stable === null || canary === null ? [] : [{ ...source, stable, canary }];
  });

const headersOf = (kind: CookieRules, route: StickyRoute, { fields }: Backend, setCookie: string | null): unknown => {
  const now = fields[kind.headers];
  const without = mentions(now, route.cookie.name) ? kind.withCookie(now, null) : now;
  return setCookie === null ? without : kind.withCookie(without, setCookie);
};

const setCookie = (
  kind: CookieRules,
  route: StickyRoute,
  backend: Backend,
  value: string | null,
): readonly Operation[] => {
  const [at, wanted] = [`${backend.at}/${kind.headers}`, headersOf(kind, route, backend, value)];
  if (canonical(wanted ?? null) === canonical(backend.fields[kind.headers] ?? null)) return [];
  return [wanted === undefined ? removeAt(at) : addAt(at, wanted as Json)];
};

const copiesOf = (kind: CookieRules, route: StickyRoute, split: Split, pins: boolean): readonly Json[] =>
  VERSIONS.map((version) => {
    const cookie = pins && kind.repeatsCookie?.(route) === true ? setCookieOf(route, version) : null;
    const backend = { ...split[version].fields, [kind.headers]: headersOf(kind, route, split[version], cookie) };
    return copyOf(kind.copy(route, split.fields, patternOf(route, version, pins), backend));
  });

type Placed = readonly [index: number, rule: Json];

/** The copies with their final indexes, in rising order. */
const placed = (kind: CookieRules, route: StickyRoute, pins: boolean): readonly Placed[] => {
  const present = copiesIn(kind, route);
  const withoutCopies = (index: number): number => index - present.filter((copy) => copy.index < index).length;
  return splitsIn(kind, route).flatMap((split, nth) => {
    const start = withoutCopies(kind.position === 'before' ? split.rule.index : listIn(kind, route).length);
    return copiesOf(kind, route, split, pins).map((rule, at): Placed => [start + VERSIONS.length * nth + at, rule]);
  });
};

const removeCopies = (kind: CookieRules, route: StickyRoute): readonly Operation[] =>
  copiesIn(kind, route)
    .toReversed()
    .map(({ index }) => removeAt(`/spec/${kind.list}/${index}`));

const write = (kind: CookieRules, route: StickyRoute, pins: boolean): readonly Operation[] => {
  const cookies = splitsIn(kind, route).flatMap((split) =>
    VERSIONS.flatMap((version) => setCookie(kind, route, split[version], pins ? setCookieOf(route, version) : null)),
  );
  const wanted = placed(kind, route, pins);
  if (canonical(wanted) === canonical(copiesIn(kind, route).map(({ index, fields }) => [index, fields])))
    return cookies;
  const added = wanted.map(([index, rule]) => addAt(`/spec/${kind.list}/${index}`, rule));
  return [...cookies, ...removeCopies(kind, route), ...added];
};

const remove = (kind: CookieRules, route: StickyRoute): readonly Operation[] => [
  ...rulesIn(kind, hide(kind, route), route).flatMap(({ backends }) =>
    backends.flatMap((backend) => setCookie(kind, route, backend, null)),
  ),
  ...removeCopies(kind, route),
];

/** A released client gets stable's cookie with its next response. */
const release = (kind: CookieRules, route: StickyRoute): readonly Operation[] =>
  copiesIn(kind, route)
    .filter(({ version }) => version === 'canary')
    .flatMap(({ index, fields }) => {
      const at = `/spec/${kind.list}/${index}/${kind.matches}`;
      const backends = rulesIn(kind, route.object, route).find((rule) => rule.index === index)?.backends ?? [];
      const closed = JSON.stringify(fields[kind.matches])
        .split(patternOf(route, 'canary', true))
        .join(patternOf(route, 'canary', false));
      return [...backends.flatMap(({ identity }) => identity), addAt(at, JSON.parse(closed))];
    });

const isPinned = (kind: CookieRules, route: StickyRoute): boolean => {
  const splits = splitsIn(kind, route);
  const isComplete = (version: Version): boolean =>
    copiesIn(kind, route).filter((copy) => copy.pins && copy.version === version).length === splits.length &&
    splits.every((split) => mentions(split[version].fields, setCookieOf(route, version)));
  return splits.length > 0 && VERSIONS.every(isComplete);
};

const ruleFindings = (kind: CookieRules, route: StickyRoute, { rule, fields }: SourceRule): readonly Finding[] => {
  const refuse = (why: string, advice: string): readonly Finding[] => [
    cannotStick(route, `${rule.text} ${why}`, advice),
  ];
  const names = (value: unknown, header: string): boolean =>
    canonical(value ?? null)
      .toLowerCase()
      .includes(`"${header}"`);
  // A backend that sets no cookie would lose its clients to those that do.
  if (ofRole(rule, 'stable').length > 1 || ofRole(rule, 'foreign').some(({ weight }) => weight > 0))
    return refuse('splits traffic between several backends', 'Make stable its only backend, or remove `sticky`.');
  if (names(fields[kind.matches], 'cookie'))
    return refuse('already matches on the Cookie header', 'Remove that match, or remove `sticky`.');
  return names(fields, 'set-cookie')
    ? refuse('already changes the Set-Cookie header', 'Set that cookie in the application, or remove `sticky`.')
    : [];
};

export const cookieRules = (kind: CookieRules): StickyDialect => ({
  kinds: kind.kinds,
  check: (route) => {
    const sources = sourcesIn(kind, route);
    return [...kind.check(route, sources), ...sources.flatMap((source) => ruleFindings(kind, route, source))];
  },
  hide: (route) => hide(kind, route),
  held: (route) => copiesIn(kind, route).flatMap(({ pins, version }) => (pins ? [version] : [])),
  isPinned: (route) => isPinned(kind, route),
  write: (route, pins) => write(kind, route, pins),
  release: (route) => release(kind, route),
  remove: (route) => remove(kind, route),
  fields: (route) => [
    ...sourcesIn(kind, route).flatMap(({ rule }) =>
      ofRole(rule, 'stable').map((backend) => `${kind.backendField(rule, backend)}.${kind.headers}`),
    ),
    kind.field(route),
  ],
});
