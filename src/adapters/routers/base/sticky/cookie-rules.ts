// Implements sticky sessions for routers that can set a response header per backend and match on `Cookie`.
//
// Both backends of a weighted rule set the cookie, and two copies of the rule (the cookie rules) route by it. A cookie
// for the canary alone is not enough: clients without one would be reassigned on each request, until all are on the
// canary (fluxcd/flagger#1647).
//
// The rules that match the sticky session cookie stay in the route from the first canary backend to the end of the
// rollout. While they are not needed, they match a value that no client has. Rule indexes therefore never move, which
// keeps the rollback patch valid that was prepared in advance for the watchdog.
import type { ReportFinding } from '../../../../base/findings/finding.ts';
import { JsonPatch, type PatchOperation } from '../../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import { buildCookieHeaderRegex } from '../../../../base/model/header-routing.ts';
import { asArray, asRecord, toCanonicalJson, type UnknownRecord } from '../../../../base/util/shape.ts';
import type { Json } from '../../../../base/util/units.ts';
import type { Backend, RouteAdapter, RouteRule } from '../weighted/adapter.ts';
import { hasStableBackend, listBackendsByRole, pairStableAndCanaryBackends } from '../weighted/rules.ts';
import { cloneWith } from '../weighted/write-backends.ts';
import {
  getStickyRoundSuffix,
  reportStickyUnsupported,
  type StickyAdapter,
  type StickyRoute,
  type StickyVersion,
} from './adapter.ts';

/** A rule in the user's route that has stable as a backend. */
export interface SourceRule {
  readonly rule: RouteRule;
  readonly rawRule: UnknownRecord;
}

/** Describes how one route kind writes the rules that route by the sticky session cookie. Its functions are pure. */
export interface CookieRuleFormat {
  readonly kindsDescription: string;
  /**
   * `rulesField` names the field of `spec` that holds the route's rules. `matchesField` names the field of a rule that
   * holds its match conditions.
   */
  readonly rulesField: string;
  readonly matchesField: string;
  readonly responseHeadersField: string;
  /**
   * Where the rules that match the sticky session cookie are inserted. If the router uses the first matching rule, they
   * go directly before the rule that they copy. Otherwise they go at the end.
   */
  readonly insertPosition: 'before' | 'end';
  readonly parseRules: RouteAdapter['parseRules'];
  /** Builds a copy of the rule that also matches the `Cookie` header against the pattern, and has only this backend. */
  readonly copy: (route: StickyRoute, rule: UnknownRecord, pattern: string, backend: UnknownRecord) => UnknownRecord;
  /**
   * Returns the backend's response headers with this `Set-Cookie` value, or without one if it is null. Returns
   * undefined if the field would be empty.
   */
  readonly withSetCookieHeader: (headers: unknown, setCookie: string | null) => unknown;
  /**
   * Returns true if the rules that match the sticky session cookie must also set it in their responses, as Traefik
   * requires.
   */
  readonly mustResendCookie?: (route: StickyRoute) => boolean;
  readonly check: (route: StickyRoute, sources: readonly SourceRule[], report: ReportFinding) => void;
  /** Returns the field path of the rules that match the sticky session cookie, for display in a plan. */
  readonly formatFieldPath: (route: StickyRoute) => string;
  /** Returns the field path of a rule's backend, for display in a plan. */
  readonly backendField: (rule: RouteRule, backend: Backend) => string;
}

const VERSIONS: readonly StickyVersion[] = ['canary', 'stable'];

/** The canary's value is the same in every round, so that its clients stay, and the rollback patch stays valid. */
const getCookieValue = (route: StickyRoute, version: StickyVersion): string =>
  version === 'stable' ? `${version}${getStickyRoundSuffix(route)}` : version;

const buildVersionCookiePattern = (route: StickyRoute, version: StickyVersion, shouldPin: boolean): string => {
  const value = shouldPin ? getCookieValue(route, version) : `${version}-released`;
  return buildCookieHeaderRegex({ kind: 'cookie', name: route.cookie.name, value });
};

const formatSetCookieHeader = (route: StickyRoute, version: StickyVersion): string =>
  `${route.cookie.name}=${getCookieValue(route, version)}; Path=/; Max-Age=${route.cookie.maxAge}; HttpOnly`;

/** Returns the route with the round that one of its cookie rules matches. */
const withRoundOfCookieRule = (route: StickyRoute, rule: UnknownRecord | undefined): StickyRoute => {
  const [, suffix] = JSON.stringify(rule ?? null).split(`${route.cookie.name}=stable-r`);
  const round = Number.parseInt(suffix ?? '', 10);
  return { ...route, cookieGeneration: Number.isNaN(round) ? undefined : round };
};

const jsonContainsText = (value: unknown, text: string): boolean => JSON.stringify(value ?? null).includes(text);

interface CookieRule {
  readonly index: number;
  readonly rawRule: UnknownRecord;
  readonly version: StickyVersion;
  readonly pinsClient: boolean;
}

const listSpecRules = ({ rulesField }: CookieRuleFormat, { object }: StickyRoute): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])[rulesField]).map(asRecord);

const listCookieRules = (format: CookieRuleFormat, route: StickyRoute): readonly CookieRule[] => {
  const cookieRules: CookieRule[] = [];
  for (const [index, rawRule] of listSpecRules(format, route).entries()) {
    const matches = rawRule[format.matchesField];
    for (const version of VERSIONS) {
      if (!jsonContainsText(matches, `${route.cookie.name}=${version}`)) continue;
      const pattern = buildVersionCookiePattern(withRoundOfCookieRule(route, rawRule), version, true);
      const pinsClient = jsonContainsText(matches, pattern);
      cookieRules.push({ index, rawRule, version, pinsClient });
    }
  }
  return cookieRules;
};

/**
 * Replaces the rules that match the sticky session cookie with empty rules, so that other rules keep their indexes.
 * Cookie rules at the end of the list are dropped instead.
 */
const withoutCookieRules = (format: CookieRuleFormat, route: StickyRoute): KubeObject => {
  const cookieRuleIndexes = new Set(listCookieRules(format, route).map(({ index }) => index));
  if (cookieRuleIndexes.size === 0) return route.object;
  const spec = asRecord(route.object['spec']);
  const specRules = asArray(spec[format.rulesField]);
  const rules = specRules
    .slice(0, specRules.findLastIndex((_, index) => !cookieRuleIndexes.has(index)) + 1)
    .map((rule, index) => (cookieRuleIndexes.has(index) ? {} : rule));
  return { ...route.object, spec: cloneWith({ ...spec, [format.rulesField]: rules }) };
};

const readWeightedRules = (
  format: CookieRuleFormat,
  object: KubeObject,
  { target }: StickyRoute,
): readonly RouteRule[] => {
  const rules = format.parseRules(object, target);
  return rules.ok
    ? rules.value.filter(({ backends }) => backends[0]?.pointer.startsWith(`/spec/${format.rulesField}/`))
    : [];
};

const listUserRulesWithStableBackend = (format: CookieRuleFormat, route: StickyRoute): readonly SourceRule[] =>
  readWeightedRules(format, withoutCookieRules(format, route), route)
    .filter(hasStableBackend)
    .map((rule) => ({ rule, rawRule: listSpecRules(format, route)[rule.index] ?? {} }));

type SplitRule = SourceRule & Readonly<Record<StickyVersion, Backend>>;

/**
 * Lists the rules that have both a stable and a canary backend. A rule that was added during the rollout has no canary
 * backend, and stays on stable.
 */
const listRulesWithStableAndCanary = (format: CookieRuleFormat, route: StickyRoute): readonly SplitRule[] => {
  const splitRules: SplitRule[] = [];
  for (const source of listUserRulesWithStableBackend(format, route)) {
    const [pair] = pairStableAndCanaryBackends(source.rule).pairs;
    if (pair?.canary) splitRules.push({ ...source, stable: pair.stable, canary: pair.canary });
  }
  return splitRules;
};

const buildBackendHeaders = (
  format: CookieRuleFormat,
  route: StickyRoute,
  { fields }: Backend,
  setCookie: string | null,
): unknown => {
  const headers = fields[format.responseHeadersField];
  const headersWithoutCookie = jsonContainsText(headers, route.cookie.name)
    ? format.withSetCookieHeader(headers, null)
    : headers;
  return setCookie === null ? headersWithoutCookie : format.withSetCookieHeader(headersWithoutCookie, setCookie);
};

const buildSetCookieOperations = (
  format: CookieRuleFormat,
  route: StickyRoute,
  backend: Backend,
  value: string | null,
): readonly PatchOperation[] => {
  const pointer = `${backend.pointer}/${format.responseHeadersField}`;
  const desiredHeaders = buildBackendHeaders(format, route, backend, value);
  if (toCanonicalJson(desiredHeaders ?? null) === toCanonicalJson(backend.fields[format.responseHeadersField] ?? null))
    return [];
  return [desiredHeaders === undefined ? JsonPatch.remove(pointer) : JsonPatch.add(pointer, desiredHeaders as Json)];
};

const buildCookieRules = (
  format: CookieRuleFormat,
  route: StickyRoute,
  split: SplitRule,
  shouldPin: boolean,
): readonly Json[] =>
  VERSIONS.map((version) => {
    const cookie =
      shouldPin && format.mustResendCookie?.(route) === true ? formatSetCookieHeader(route, version) : null;
    const backend = {
      ...split[version].fields,
      [format.responseHeadersField]: buildBackendHeaders(format, route, split[version], cookie),
    };
    return cloneWith(format.copy(route, split.rawRule, buildVersionCookiePattern(route, version, shouldPin), backend));
  });

type IndexedRule = readonly [index: number, rule: Json];

/**
 * Builds the rules that match the sticky session cookie, each with the index that it will have in the route, in
 * ascending order.
 */
const buildCookieRulesWithIndexes = (
  format: CookieRuleFormat,
  route: StickyRoute,
  shouldPin: boolean,
): readonly IndexedRule[] => {
  const existingRules = listCookieRules(format, route);
  const toIndexWithoutCookieRules = (index: number): number =>
    index - existingRules.filter((copy) => copy.index < index).length;
  return listRulesWithStableAndCanary(format, route).flatMap((split, splitIndex) => {
    const start = toIndexWithoutCookieRules(
      format.insertPosition === 'before' ? split.rule.index : listSpecRules(format, route).length,
    );
    return buildCookieRules(format, route, split, shouldPin).map(
      (rule, offset): IndexedRule => [start + VERSIONS.length * splitIndex + offset, rule],
    );
  });
};

const buildRemoveCookieRulesOperations = (format: CookieRuleFormat, route: StickyRoute): readonly PatchOperation[] =>
  listCookieRules(format, route)
    .toReversed()
    .map(({ index }) => JsonPatch.remove(`/spec/${format.rulesField}/${index}`));

const buildStickySessionOperations = (
  format: CookieRuleFormat,
  route: StickyRoute,
  shouldPin: boolean,
): readonly PatchOperation[] => {
  const cookieOperations = listRulesWithStableAndCanary(format, route).flatMap((split) =>
    VERSIONS.flatMap((version) =>
      buildSetCookieOperations(format, route, split[version], shouldPin ? formatSetCookieHeader(route, version) : null),
    ),
  );
  const desiredRules = buildCookieRulesWithIndexes(format, route, shouldPin);
  const existingRules = listCookieRules(format, route).map(({ index, rawRule }) => [index, rawRule]);
  if (toCanonicalJson(desiredRules) === toCanonicalJson(existingRules)) return cookieOperations;
  const addOperations = desiredRules.map(([index, rule]) => JsonPatch.add(`/spec/${format.rulesField}/${index}`, rule));
  return [...cookieOperations, ...buildRemoveCookieRulesOperations(format, route), ...addOperations];
};

const buildRemoveStickinessOperations = (format: CookieRuleFormat, route: StickyRoute): readonly PatchOperation[] => [
  ...readWeightedRules(format, withoutCookieRules(format, route), route).flatMap(({ backends }) =>
    backends.flatMap((backend) => buildSetCookieOperations(format, route, backend, null)),
  ),
  ...buildRemoveCookieRulesOperations(format, route),
];

/** Stops routing by the canary's cookie. An affected client gets stable's cookie with its next response. */
const buildUnpinCanaryOperations = (format: CookieRuleFormat, route: StickyRoute): readonly PatchOperation[] =>
  listCookieRules(format, route)
    .filter(({ version }) => version === 'canary')
    .flatMap(({ index, rawRule }) => {
      const pointer = `/spec/${format.rulesField}/${index}/${format.matchesField}`;
      const backends =
        readWeightedRules(format, route.object, route).find((rule) => rule.index === index)?.backends ?? [];
      const disabledMatches = JSON.stringify(rawRule[format.matchesField])
        .split(buildVersionCookiePattern(route, 'canary', true))
        .join(buildVersionCookiePattern(route, 'canary', false));
      return [
        ...backends.flatMap(({ identityPreconditions }) => identityPreconditions),
        JsonPatch.add(pointer, JSON.parse(disabledMatches)),
      ];
    });

const hasStickySessionsOnAllRules = (format: CookieRuleFormat, route: StickyRoute): boolean => {
  const splits = listRulesWithStableAndCanary(format, route);
  const cookieRules = listCookieRules(format, route);
  const current = withRoundOfCookieRule(route, cookieRules.find(({ version }) => version === 'stable')?.rawRule);
  const isVersionPinned = (version: StickyVersion): boolean =>
    cookieRules.filter((copy) => copy.pinsClient && copy.version === version).length === splits.length &&
    splits.every((split) => jsonContainsText(split[version].fields, formatSetCookieHeader(current, version)));
  return splits.length > 0 && VERSIONS.every(isVersionPinned);
};

const checkRuleSupportsStickiness = (
  format: CookieRuleFormat,
  route: StickyRoute,
  { rule, rawRule }: SourceRule,
  report: ReportFinding,
): void => {
  const rejectRule = (reason: string, advice: string): void =>
    reportStickyUnsupported(route, `${rule.fieldPath} ${reason}`, advice, report);
  const mentionsHeader = (value: unknown, header: string): boolean =>
    toCanonicalJson(value ?? null)
      .toLowerCase()
      .includes(`"${header}"`);
  // Sticky sessions need stable to be the rule's only active backend. Any other backend would set no cookie, so its
  // clients would be reassigned on each request until stable or the canary pinned them.
  if (
    listBackendsByRole(rule, 'stable').length > 1 ||
    listBackendsByRole(rule, 'foreign').some(({ weight }) => weight > 0)
  ) {
    rejectRule('splits traffic between several backends', 'Make stable its only backend, or remove `sticky`.');
  } else if (mentionsHeader(rawRule[format.matchesField], 'cookie')) {
    rejectRule('already matches on the Cookie header', 'Remove that match, or remove `sticky`.');
  } else if (mentionsHeader(rawRule, 'set-cookie')) {
    rejectRule('already changes the Set-Cookie header', 'Set that cookie in the application, or remove `sticky`.');
  }
};

export const createCookieRulesAdapter = (format: CookieRuleFormat): StickyAdapter => ({
  kindsDescription: format.kindsDescription,
  check: (route, report) => {
    const sources = listUserRulesWithStableBackend(format, route);
    format.check(route, sources, report);
    for (const source of sources) checkRuleSupportsStickiness(format, route, source, report);
  },
  withoutCookieRules: (route) => withoutCookieRules(format, route),
  listPinnedVersions: (route) =>
    listCookieRules(format, route)
      .filter(({ pinsClient }) => pinsClient)
      .map(({ version }) => version),
  isPinned: (route) => hasStickySessionsOnAllRules(format, route),
  buildPinningPatch: (route, shouldPin) => buildStickySessionOperations(format, route, shouldPin),
  unpinClients: (route) => buildUnpinCanaryOperations(format, route),
  remove: (route) => buildRemoveStickinessOperations(format, route),
  listWrittenFields: (route) => [
    ...listUserRulesWithStableBackend(format, route).flatMap(({ rule }) =>
      listBackendsByRole(rule, 'stable').map(
        (backend) => `${format.backendField(rule, backend)}.${format.responseHeadersField}`,
      ),
    ),
    format.formatFieldPath(route),
  ],
});
