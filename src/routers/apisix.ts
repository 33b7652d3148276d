import { type Finding, finding } from '../findings/finding.ts';
import { conditionOf } from '../kube/objects/conditions.ts';
import {
  type KubeObject,
  type ObjectRef,
  objectIn,
  objectRef,
  type ResourceKind,
  refKey,
  refText,
} from '../kube/objects/objects.ts';
import { copiedLabels } from '../kube/objects/tracking.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { Cohort, Verification } from '../rollout/model/traffic.ts';
import { canonical, countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../util/shape.ts';
import { type Json, ok, problem } from '../util/units.ts';
import { routeFinding, stickyFinding } from './base/findings.ts';
import { routeKind } from './base/kinds.ts';
import { type PreviewRoute, publicAddress } from './base/preview/dialect.ts';
import { withPreview } from './base/preview/sibling.ts';
import { complaint } from './base/status.ts';
import type { Dialect, Route, Rule, Sides } from './base/weighted/dialect.ts';
import { copyOf, type Described, namedEntries, readEntries, readRules, roleOf } from './base/weighted/entries.ts';
import { type WeightedRouter, weightedRouter } from './base/weighted/router.ts';
import { hasStable, ofRole } from './base/weighted/rules.ts';

/**
 * The condition is named `Accepted` since version 2 of the APISIX controller, and `ResourcesAvailable` in earlier
 * versions.
 */
const findAcceptedCondition = ({ object }: { readonly object: KubeObject }): Fields | null =>
  conditionOf(object['status'], 'Accepted') ?? conditionOf(object['status'], 'ResourcesAvailable');

const verifyApisixRouteStatus = (route: {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
}): Verification | null => {
  const condition = findAcceptedCondition(route);
  const name = refText(route.ref);
  // The APISIX controller's status updates can be disabled. The weight is then only known to be written.
  if (condition === null) return { kind: 'reached', rung: 'V0' };
  if ((countOf(condition['observedGeneration']) ?? 0) < (route.object.metadata.generation ?? 0))
    return { kind: 'pending', waitingFor: `the APISIX controller to accept ${name}` };
  if (condition['status'] === 'True') return null;
  return {
    kind: 'refused',
    code: 'route-not-accepted',
    reason: `the APISIX controller rejected ${name}: ${complaint(condition)}`,
  };
};

const listHttpRules = (object: KubeObject): readonly Fields[] => listOf(fieldsOf(object['spec'])['http']).map(fieldsOf);

const listBackendsForService = (rule: Fields, service: string): readonly Fields[] =>
  listOf(rule['backends'])
    .map(fieldsOf)
    .filter(({ serviceName, weight }) => serviceName === service && weight !== 0);

const getRulePriority = ({ priority }: Fields): number => (typeof priority === 'number' ? priority : 0);

/** APISIX parses cookies itself, so the match needs no regular expression (apisix/core/ctx.lua). */
const buildCohortMatchExpression = ({ kind, name, value }: Cohort): Fields => ({
  subject: { scope: kind === 'header' ? 'Header' : 'Cookie', name },
  op: 'Equal',
  value,
});

const buildPreviewRule = (rule: Fields, service: string, cohort: Cohort): Fields => {
  const { upstreams: _others, ...rest } = rule;
  const match = fieldsOf(rule['match']);
  return {
    ...rest,
    priority: getRulePriority(rule) + 1,
    match: { ...match, exprs: [...listOf(match['exprs']), buildCohortMatchExpression(cohort)] },
    backends: listBackendsForService(rule, service).map(({ weight: _weight, ...entry }) => entry),
  };
};

const listMatchValues = (match: Fields, field: string): readonly string[] =>
  listOf(match[field]).flatMap((value) => textOf(value) ?? []);

/** Returns the part of a path that APISIX uses to look up routes. Everything after the first `*` is matched later. */
const toPathLookupKey = (path: string): string => path.replace(/\*.*$/s, '*');

const mayMatchValuesOverlap = (values: readonly string[], otherValues: readonly string[]): boolean =>
  values.length === 0 ||
  otherValues.length === 0 ||
  values.some((text) => otherValues.includes(text)) ||
  [...values, ...otherValues].some((text) => text.startsWith('*'));

const mayMatchSameRequests = (rule: Fields, otherRule: Fields): boolean => {
  const [a, b] = [fieldsOf(rule['match']), fieldsOf(otherRule['match'])];
  const lookupKeys = listMatchValues(b, 'paths').map(toPathLookupKey);
  return (
    listMatchValues(a, 'paths').some((path) => lookupKeys.includes(toPathLookupKey(path))) &&
    mayMatchValuesOverlap(listMatchValues(a, 'hosts'), listMatchValues(b, 'hosts')) &&
    mayMatchValuesOverlap(listMatchValues(a, 'methods'), listMatchValues(b, 'methods'))
  );
};

/**
 * Finds a rule for another backend that the preview rule could outrank. Requests that match both rules would go to the
 * preview. Returns -1 if there is none.
 */
const findConflictingRuleIndex = (rules: readonly Fields[], service: string): number =>
  rules.findIndex(
    (otherRule) =>
      listBackendsForService(otherRule, service).length === 0 &&
      rules.some(
        (rule) =>
          listBackendsForService(rule, service).length > 0 &&
          [0, 1].includes(getRulePriority(otherRule) - getRulePriority(rule)) &&
          mayMatchSameRequests(rule, otherRule),
      ),
  );

/**
 * The preview rule gets a higher priority than its source. APISIX tries the longest path first, and then the highest
 * priority: https://apisix.apache.org/docs/ingress-controller/reference/api-reference/#apisixroutehttp and
 * lua-resty-radixtree 2.9.2 (lib/resty/radixtree.lua, sort_route), which github.com/apache/apisix at f519a0f uses.
 */
const previewRoute: PreviewRoute = {
  isOf: ({ kind }) => kind === 'ApisixRoute',
  copy: (object, service, cohort) => {
    const rules = listHttpRules(object);
    const stableRules = rules.filter((rule) => listBackendsForService(rule, service).length > 0);
    if (stableRules.length === 0) return problem(`no rule in spec.http routes to Service ${service}`);
    const conflictIndex = findConflictingRuleIndex(rules, service);
    if (conflictIndex >= 0)
      return problem(
        `spec.http[${conflictIndex}] has an overlapping path and would lose requests that match both rules. Raise its \`priority\` by 2`,
      );
    const { stream: _stream, ...spec } = fieldsOf(object['spec']);
    const copy = copyOf({ ...spec, http: stableRules.map((rule) => buildPreviewRule(rule, service, cohort)) });
    return ok({ labels: copiedLabels(object), fields: { spec: copy } });
  },
  address: (object, service) => {
    const rule = listHttpRules(object).find((candidate) => listBackendsForService(candidate, service).length > 0);
    const match = fieldsOf(rule?.['match']);
    return publicAddress(listOf(match['hosts'])[0], listOf(match['paths'])[0]);
  },
  names: (copy) =>
    listHttpRules(copy).flatMap((rule, ruleIndex) =>
      listOf(rule['backends']).map(
        (entry, index) =>
          [
            `/spec/http/${ruleIndex}/backends/${index}/serviceName`,
            textOf(fieldsOf(entry)['serviceName']) ?? '',
          ] as const,
      ),
    ),
  status: verifyApisixRouteStatus,
};

// The ApisixRoute API reference: https://apisix.apache.org/docs/ingress-controller/reference/api-reference/#apisixroute

const GROUP = 'apisix.apache.org';
const API_VERSION = `${GROUP}/v2`;

const APISIX_ROUTE = routeKind(API_VERSION, 'ApisixRoute', 'apisixroutes');
/**
 * An ApisixUpstream configures the scheme, timeouts, retries, health checks and subsets of the Service with the same
 * name.
 */
const APISIX_UPSTREAM: ResourceKind = { apiVersion: API_VERSION, kind: 'ApisixUpstream', plural: 'apisixupstreams' };

/** An APISIX backend without a weight has weight 100 (`DefaultWeight` in api/v2/shared_types.go). */
const BACKEND_LIST_FORMAT = { weight: 'weight', absent: () => 100 };

const getBackendServicePort = (entry: Fields): Json => countOf(entry['servicePort']) ?? textOf(entry['servicePort']);

/** An ApisixRoute's backend is always a Service in the route's own namespace. */
const createApisixBackendParser =
  (namespace: string, serviceNames: Sides) =>
  (entry: Fields): Described | null => {
    const name = textOf(entry['serviceName']);
    const port = getBackendServicePort(entry);
    if (name === null) return null;
    return {
      role: roleOf({ name, namespace }, serviceNames),
      name,
      pair: canonical([port, entry['subset'] ?? null, entry['resolveGranularity'] ?? null]),
      key: canonical(['Service', name, port, entry['subset'] ?? null]),
      identity: ['/serviceName', '/servicePort'],
    };
  };

/** An entry in a rule's `upstreams` gets a share of the traffic just like its `backends`. */
const parseUpstreamBackend = (entry: Fields): Described | null => {
  const name = textOf(entry['name']);
  return name === null
    ? null
    : { role: 'foreign', name, pair: '', key: canonical(['ApisixUpstream', name]), identity: ['/name'] };
};

const parseHttpRule = (fields: Fields, index: number, namespace: string, serviceNames: Sides): Rule | string => {
  const text = `spec.http[${index}]`;
  const pointer = `/spec/http/${index}`;
  if (fields['backends'] === undefined && isFields(fields['backend']))
    return `${text}.backend is a legacy field without weights. Use the list \`backends\``;
  const backends = readEntries(
    fields['backends'] ?? [],
    `${pointer}/backends`,
    createApisixBackendParser(namespace, serviceNames),
    BACKEND_LIST_FORMAT,
  );
  const upstreams = readEntries(
    fields['upstreams'] ?? [],
    `${pointer}/upstreams`,
    parseUpstreamBackend,
    BACKEND_LIST_FORMAT,
  );
  if (backends === null) return `${text}.backends is not a list of Services with integer weights`;
  if (upstreams === null) return `${text}.upstreams is not a list of names with integer weights`;
  const signature = canonical([fields['name'], fields['match']]);
  return { index, text: `${text}.backends`, signature, backends: [...backends, ...upstreams], form: null };
};

const parseApisixRouteRules: Dialect['rules'] = (object, serviceNames) => {
  const list = fieldsOf(object['spec'])['http'] ?? [];
  if (!Array.isArray(list)) return problem('spec.http is not a list');
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  return readRules(list, (fields, index) =>
    isFields(fields) ? parseHttpRule(fields, index, namespace, serviceNames) : `spec.http[${index}] is not a rule`,
  );
};

/**
 * Returns true if a rule in `spec.stream` routes to the Service. Like HTTP backends, stream backends are in the route's
 * own namespace.
 */
const hasStreamRuleForService = ({ metadata, ...object }: KubeObject, { namespace, service }: Sides): boolean =>
  (metadata.namespace ?? namespace) === namespace &&
  listOf(fieldsOf(object['spec'])['stream']).some(
    (stream) => fieldsOf(fieldsOf(stream)['backend'])['serviceName'] === service,
  );

const checkStreamRules = (route: Route, serviceNames: Sides): readonly Finding[] => {
  if (!hasStreamRuleForService(route.object, serviceNames)) return [];
  return [
    routeFinding(
      'route-partial-split',
      route,
      ': spec.stream also routes to the Service. Stream rules cannot be split, so their connections stay on stable',
    ),
  ];
};

/**
 * Rejects a backend that uses a subset. A subset selects stable's pods by label, and the equivalent canary pods cannot
 * be determined.
 */
const checkBackendSubsets = (route: Route): readonly Finding[] =>
  route.rules.flatMap((rule) =>
    ofRole(rule, 'stable').flatMap(({ fields }) =>
      textOf(fields['subset'])
        ? [
            routeFinding(
              'apisix-subset',
              route,
              `: ${rule.text} uses a subset of the Service`,
              'Route to the whole Service. The canary gets its own Service.',
            ),
          ]
        : [],
    ),
  );

/**
 * The controller implements weights with the `traffic-split` plugin on an APISIX service, and a route's own plugin of
 * that name overrides it: https://github.com/apache/apisix-ingress-controller at d510f66
 * (internal/adc/translator/apisixroute.go) and https://github.com/apache/apisix at f519a0f (apisix/plugin.lua,
 * merge_service_route).
 */
const checkTrafficSplitPlugin = (route: Route): readonly Finding[] =>
  route.rules
    .filter(hasStable)
    .filter(({ index }) =>
      listOf(fieldsOf(listOf(fieldsOf(route.object['spec'])['http'])[index])['plugins'])
        .map(fieldsOf)
        .some(({ name, enable }) => name === 'traffic-split' && enable === true),
    )
    .map(({ index }) =>
      routeFinding(
        'apisix-traffic-split-plugin',
        route,
        `: spec.http[${index}].plugins has traffic-split, which overrides all weights. The canary would get no traffic`,
        'Replace the plugin with rules that use `match` and `backends`, or use `route: replicas`.',
      ),
    );

/**
 * Through the Admin API, the APISIX service references the canary's upstream before that upstream is created. Until
 * then, APISIX returns 500 for all of the service's requests: https://github.com/api7/adc at 1c37ce4
 * (libs/differ/src/differv3.ts, order) and https://github.com/apache/apisix at f519a0f
 * (apisix/plugins/traffic-split.lua, access).
 */
const buildTransientErrorsFinding = (route: Route): Finding =>
  routeFinding(
    'apisix-transient-errors',
    route,
    ": APISIX can return 500 for a few milliseconds when the canary backend is added, for stable's requests too",
    "The ingress controller's `apisix-standalone` provider is not affected.",
  );

const checkApisixRoute: NonNullable<Dialect['check']> = (route, serviceNames, isRolloutStarted) => {
  const condition = findAcceptedCondition(route);
  const isRejected = condition !== null && condition['status'] === 'False';
  return [
    ...(isRejected ? [routeFinding('route-not-accepted', route, ` is not accepted: ${complaint(condition)}`)] : []),
    ...(isRolloutStarted
      ? []
      : [
          buildTransientErrorsFinding(route),
          ...checkStreamRules(route, serviceNames),
          ...checkBackendSubsets(route),
          ...checkTrafficSplitPlugin(route),
        ]),
  ];
};

const listApisixUpstreamRefs = ({ namespace }: Target, service: string | null | undefined): readonly ObjectRef[] =>
  service == null ? [] : [objectRef(APISIX_UPSTREAM, namespace, service)];

const getSpec = (object: KubeObject): Fields => fieldsOf(object['spec']);

/** Lists the names of the top-level spec fields that differ between two objects. */
const listDifferingSpecFields = (upstream: KubeObject, otherUpstream: KubeObject): readonly string[] =>
  [...new Set([...Object.keys(getSpec(upstream)), ...Object.keys(getSpec(otherUpstream))])].filter(
    (key) => canonical(getSpec(upstream)[key] ?? null) !== canonical(getSpec(otherUpstream)[key] ?? null),
  );

/**
 * Consistent hashing does not pin users to a version, because APISIX chooses the upstream by weight alone:
 * https://github.com/apache/apisix at f519a0f (apisix/plugins/traffic-split.lua).
 */
const usesConsistentHashing = (upstream: KubeObject): boolean =>
  [getSpec(upstream), ...listOf(getSpec(upstream)['portLevelSettings']).map(fieldsOf)].some(
    ({ loadbalancer }) => fieldsOf(loadbalancer)['type'] === 'chash',
  );

/**
 * Checks that the canary Service has the same ApisixUpstream settings as stable. Otherwise APISIX would connect to the
 * two versions differently.
 */
const checkCanaryApisixUpstream: NonNullable<WeightedRouter['checkRelated']> = (cache, target) => {
  const [stable] = listApisixUpstreamRefs(target, target.service);
  const [canary] = listApisixUpstreamRefs(target, target.canaryService);
  const [stableUpstream, canaryUpstream] = [stable, canary].map((ref) =>
    ref === undefined ? null : objectIn(cache, ref),
  );
  if (stable === undefined || canary === undefined || stableUpstream == null) return [];

  const affinityFindings = usesConsistentHashing(stableUpstream)
    ? [stickyFinding({ ref: stable }, 'loadbalancer chash')]
    : [];
  if (target.companions.some(({ ref }) => refKey(ref) === refKey(canary))) return affinityFindings;
  if (canaryUpstream == null)
    return [
      finding(
        'apisix-upstream-mismatch',
        refText(stable),
        `${refText(stable)} configures connections to the stable Service, but the canary Service has no ApisixUpstream`,
        `Set \`copy: ${stable.kind}\` to copy it for the rollout, or create a permanent ${refText(canary)} with the same spec.`,
        { allow: `${stable.kind}/${stable.name}` },
      ),
      ...affinityFindings,
    ];
  const fields = listDifferingSpecFields(stableUpstream, canaryUpstream);
  if (fields.length === 0) return affinityFindings;
  const message = `${refText(canary)} differs from ${refText(stable)} in ${fields.slice(0, 5).join(', ')}`;
  const advice = `Give it the same spec, or delete it and set \`copy: ${stable.kind}\`.`;
  return [
    finding('apisix-upstream-mismatch', refText(stable), message, advice, { severity: 'warning' }),
    ...affinityFindings,
  ];
};

/** The preview pod has its own Service, which also needs an ApisixUpstream if stable has one. */
const checkPreviewApisixUpstream: NonNullable<WeightedRouter['checkRelated']> = (cache, target) => {
  const [stable] = listApisixUpstreamRefs(target, target.service);
  const [preview] = listApisixUpstreamRefs(target, target.preview?.own?.service);
  if (stable === undefined || preview === undefined || objectIn(cache, stable) === null) return [];
  if (objectIn(cache, preview) !== null) return [];
  return [
    finding(
      'apisix-upstream-mismatch',
      refText(stable),
      `${refText(stable)} configures connections to the stable Service, but the \`preview\` Service has no ApisixUpstream`,
      `Create a permanent ${refText(preview)} with the same spec, or remove \`preview\`.`,
      { allow: `${stable.kind}/${stable.name}` },
    ),
  ];
};

const apisixRouteAdapter: Dialect = {
  kind: APISIX_ROUTE,
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  rules: parseApisixRouteRules,
  leads: (object, serviceNames) => hasStreamRuleForService(object, serviceNames) || null,
  ...namedEntries('serviceName', ({ text }) => text),
  check: checkApisixRoute,
  status: verifyApisixRouteStatus,
};

const apisixWeightedRouter = weightedRouter({
  name: 'apisix',
  title: 'Apache APISIX: ApisixRoute',
  dialects: [apisixRouteAdapter],
  rung: 'V1',
  // The APISIX controller applies changes within a few seconds. No official figure is published.
  settleMs: 10_000,
  permissions: [
    {
      group: GROUP,
      resource: APISIX_UPSTREAM.plural,
      verbs: ['get'],
      why: 'check whether the canary Service needs an ApisixUpstream',
    },
  ],
  reads: (target) =>
    [target.service, target.canaryService, target.preview?.own?.service].flatMap((name) =>
      listApisixUpstreamRefs(target, name),
    ),
  checkRelated: (cache, target) => [
    ...checkCanaryApisixUpstream(cache, target),
    ...checkPreviewApisixUpstream(cache, target),
  ],
  writes: ['`spec.http[].backends[].weight`', 'an entry of `spec.http[].backends` for the canary'],
});

/** The router for Apache APISIX, which sets weights in the ingress controller's ApisixRoutes. */
export const apisix: TrafficRouter = withPreview(apisixWeightedRouter, [previewRoute]);
