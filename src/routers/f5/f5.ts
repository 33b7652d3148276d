import {
  buildAddOperation,
  buildRemoveOperation,
  buildTestOperation,
  type PatchOperation,
} from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { Cohort } from '../../model/traffic.ts';
import type { SupportedRouteKind, TrafficRouter } from '../../ports/traffic-router.ts';
import { asArray, asRecord, asString, isRecord, toCanonicalJson, type UnknownRecord } from '../../util/shape.ts';
import { type Json, ok, problem, type Result } from '../../util/units.ts';
import type { UnsplittableKindAdapter } from '../base/kinds.ts';
import {
  formatPublicAddress,
  type PreviewRule,
  type PreviewRulesAdapter,
  toPreviewServiceNames,
} from '../base/preview/adapter.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import type { Backend, RouteAdapter, RouteRule, ServiceNames } from '../base/weighted/adapter.ts';
import {
  type BackendDescription,
  buildBackendIdentityTests,
  buildInsertAfterOperation,
  cloneJsonWithChanges,
  parseBackendList,
  parseRouteRules,
} from '../base/weighted/entries.ts';
import { createWeightedRouter, toServiceNames } from '../base/weighted/router.ts';
import { listBackendsByRole } from '../base/weighted/rules.ts';
import { checkVirtualServer, verifyVirtualServerStatus } from './check.ts';
import {
  addCanaryUpstreams,
  copyUpstreamForService,
  createUpstreamClassifier,
  findActionUpstream,
  formatUpstreamService,
  getUpstreamName,
  isUpstreamForService,
  listPreviewUpstreamNames,
  listUpstreams,
  removeCanaryUpstreams,
  toCanaryUpstreamName,
  toPreviewUpstreamName,
  type UpstreamClassification,
  withUpstream,
} from './upstreams.ts';

/** VirtualServer matches have no name, so a preview match is recognised by its upstream. */
const isPreviewMatch = (match: unknown, previewUpstreamNames: ReadonlySet<string>): boolean =>
  previewUpstreamNames.has(findActionUpstream(asRecord(asRecord(match)['action']))?.name ?? '');

/**
 * Matches the cookie names that the F5 controller accepts. Any other name takes the host offline
 * (pkg/apis/configuration/validation/virtualserver.go, cookieNameFmt).
 */
const VALID_COOKIE_NAME = /^[_A-Za-z0-9]+$/;

const describeUnsupportedCohort = ({ kind, name }: Cohort): string | null => {
  if (kind === 'cookie')
    return VALID_COOKIE_NAME.test(name) ? null : 'the controller accepts only letters, digits and `_` in cookie names';
  // NGINX ignores headers with underscores by default:
  // https://nginx.org/en/docs/http/ngx_http_core_module.html#underscores_in_headers
  return name.includes('_') ? 'NGINX ignores headers with `_` in their name' : null;
};

const toMatchCondition = ({ kind, name, value }: Cohort): UnknownRecord => ({ [kind]: name, value });

const getRoutesFieldName = ({ kind }: KubeObject): string => (kind === 'VirtualServerRoute' ? 'subroutes' : 'routes');
const listVirtualServerRoutes = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])[getRoutesFieldName(object)]).map(asRecord);

/**
 * Copies the action that routes to stable, and points the copy at the preview upstream. Returns null if the route or
 * match sends stable no traffic.
 */
const buildPreviewAction = (
  routeOrMatch: UnknownRecord,
  classifyUpstream: ReturnType<typeof createUpstreamClassifier>,
): Json => {
  const splits = asArray(routeOrMatch['splits']).map(asRecord);
  const entries = splits.length > 0 ? splits : [{ action: routeOrMatch['action'], weight: 1 }];
  for (const { action, weight } of entries) {
    const upstream = findActionUpstream(asRecord(action));
    if (upstream !== null && weight !== 0 && classifyUpstream(upstream.name).role === 'stable')
      return withUpstream(action, toPreviewUpstreamName(upstream.name));
  }
  return null;
};

/**
 * Adds a preview match ahead of each match that routes to stable. A final one covers the requests that fall through to
 * the route's own action.
 */
const buildPreviewMatchOperations = (
  route: UnknownRecord,
  pointer: string,
  classifyUpstream: ReturnType<typeof createUpstreamClassifier>,
  cohort: Cohort,
) => {
  const matches = asArray(route['matches']).map(asRecord);
  const condition = toMatchCondition(cohort);
  const defaultAction = buildPreviewAction(route, classifyUpstream);
  const insertOperations = matches.flatMap((match, index) => {
    const action = buildPreviewAction(match, classifyUpstream);
    const conditions = [...asArray(match['conditions']), condition];
    return action === null
      ? []
      : [buildAddOperation(`${pointer}/matches/${index}`, cloneJsonWithChanges({ conditions, action }))];
  });
  const defaultMatch = cloneJsonWithChanges({ conditions: [condition], action: defaultAction });
  const appendOperations =
    defaultAction === null
      ? []
      : [
          matches.length === 0
            ? buildAddOperation(`${pointer}/matches`, [defaultMatch])
            : buildAddOperation(`${pointer}/matches/-`, defaultMatch),
        ];
  return [...appendOperations, ...insertOperations.reverse()];
};

const hasCohortCondition = (route: UnknownRecord, { kind, name }: Cohort): boolean =>
  asArray(route['matches'])
    .flatMap((match) => asArray(asRecord(match)['conditions']))
    .some((condition) => asString(asRecord(condition)[kind])?.toLowerCase() === name.toLowerCase());

/**
 * Represents all preview matches of a route as one preview rule, so that cleanup removes the `matches` field if the
 * route did not have one.
 */
const readPreviewMatches = (
  route: UnknownRecord,
  pointer: string,
  previewUpstreamNames: ReadonlySet<string>,
): PreviewRule | null => {
  const matches = asArray(route['matches']).map(asRecord);
  const previewMatches = matches.flatMap((match, index) =>
    isPreviewMatch(match, previewUpstreamNames) ? [{ match, index }] : [],
  );
  if (previewMatches.length === 0) return null;
  const identity = previewMatches.flatMap(({ match, index }) => {
    const upstream = findActionUpstream(asRecord(match['action']));
    return upstream === null ? [] : [buildTestOperation(`${pointer}/matches/${index}${upstream.at}`, upstream.name)];
  });
  const removeOperations = [...previewMatches]
    .reverse()
    .map(({ index }) => buildRemoveOperation(`${pointer}/matches/${index}`));
  const remove =
    previewMatches.length === matches.length ? [buildRemoveOperation(`${pointer}/matches`)] : removeOperations;
  return { service: null, identity, point: () => [], remove };
};

/**
 * Previews are extra matches in the user's route, because the controller rejects a second VirtualServer for the same
 * host. The first match wins, and the route's own action is the fallback: https://github.com/nginx/kubernetes-ingress
 * at v5.5.4 (internal/configs/virtualserver.go, generateMatchesConfig).
 *
 * Preview matches use their own upstreams. Changing those upstreams' Service turns the preview on or off.
 */
const previewRules: PreviewRulesAdapter = {
  open: (object, service, targetService, cohort) => {
    const serviceNames = toPreviewServiceNames(object, service, targetService);
    const [conflictingUpstream] = listPreviewUpstreamNames(object, serviceNames);
    const reason = describeUnsupportedCohort(cohort);
    const routes = listVirtualServerRoutes(object);
    if (reason !== null) return problem(reason);
    if (conflictingUpstream !== undefined) return problem(`spec.upstreams already defines ${conflictingUpstream}`);
    const classifyUpstream = createUpstreamClassifier(object, serviceNames);
    const routesToStable = (route: UnknownRecord): boolean =>
      [route, ...asArray(route['matches']).map(asRecord)].some(
        (routeOrMatch) => buildPreviewAction(routeOrMatch, classifyUpstream) !== null,
      );
    if (routes.some((route) => routesToStable(route) && hasCohortCondition(route, cohort)))
      return problem(`its matches already use the ${cohort.kind} ${cohort.name}`);
    const matches = routes.flatMap((route, index) =>
      buildPreviewMatchOperations(route, `/spec/${getRoutesFieldName(object)}/${index}`, classifyUpstream, cohort),
    );
    if (matches.length === 0) return problem(`no rule routes to Service ${service}`);
    const matchesJson = JSON.stringify(matches);
    const upstreams = listUpstreams(object).flatMap((upstream): readonly PatchOperation[] => {
      const name = toPreviewUpstreamName(getUpstreamName(upstream) ?? '');
      return classifyUpstream(getUpstreamName(upstream) ?? '').role === 'stable' && matchesJson.includes(`"${name}"`)
        ? [buildAddOperation('/spec/upstreams/-', copyUpstreamForService(upstream, name, targetService, 'preview'))]
        : [];
    });
    return ok([...upstreams, ...matches]);
  },
  address: (object, service) => {
    const classifyUpstream = createUpstreamClassifier(object, toPreviewServiceNames(object, service, ''));
    const route = listVirtualServerRoutes(object).find(
      (candidate) => buildPreviewAction(candidate, classifyUpstream) !== null,
    );
    return formatPublicAddress(
      asRecord(object['spec'])['host'],
      (asString(route?.['path']) ?? '').replace(/^=\s*/, ''),
    );
  },
  rules: (object, service, preview) => {
    const serviceNames = toPreviewServiceNames(object, service, preview);
    const previewUpstreamNames = listPreviewUpstreamNames(object, serviceNames);
    const matches = listVirtualServerRoutes(object).flatMap(
      (route, index) =>
        readPreviewMatches(route, `/spec/${getRoutesFieldName(object)}/${index}`, previewUpstreamNames) ?? [],
    );
    const upstreams = listUpstreams(object).flatMap((upstream, index): readonly PreviewRule[] => {
      const name = getUpstreamName(upstream) ?? '';
      const pointer = `/spec/upstreams/${index}`;
      const currentService = [preview, service].find((serviceName) =>
        isUpstreamForService(upstream, serviceNames.namespace, serviceName, serviceNames),
      );
      if (!previewUpstreamNames.has(name)) return [];
      return [
        {
          service: currentService ?? '',
          identity: [buildTestOperation(`${pointer}/name`, name)],
          point: (targetService) => [
            buildAddOperation(`${pointer}/service`, formatUpstreamService(upstream, targetService)),
          ],
          remove: [buildRemoveOperation(pointer)],
        },
      ];
    });
    return [...matches, ...upstreams];
  },
  fields: (object, service) => {
    const classifyUpstream = createUpstreamClassifier(object, toPreviewServiceNames(object, service, ''));
    const names = listUpstreams(object).flatMap((upstream) => getUpstreamName(upstream) ?? []);
    const stable = names.filter((name) => classifyUpstream(name).role === 'stable');
    return [
      `spec.${getRoutesFieldName(object)}[].matches`,
      ...stable.map((name) => `spec.upstreams[${toPreviewUpstreamName(name)}]`),
    ];
  },
};

/** The saved `form` of a rule that has a single action and no splits. */
const ACTION = 'action';
const SPLITS = 'splits';
const TOTAL_WEIGHT = 100;

const createVirtualServerSplitParser =
  (classifyUpstream: (name: string) => UpstreamClassification) =>
  (entry: UnknownRecord): BackendDescription | null => {
    const action = entry['action'];
    if (!isRecord(action)) return null;
    const upstream = findActionUpstream(action);
    if (upstream === null)
      return { role: 'foreign', name: 'a direct response', pair: '', key: toCanonicalJson(action), identity: [] };
    const { role, pair } = classifyUpstream(upstream.name);
    return { role, name: upstream.name, pair, key: upstream.name, identity: [upstream.at] };
  };

/**
 * Parses the backends of a route or match: either its `splits`, or an `action` that gets all traffic. Returns null if
 * they are malformed.
 */
const parseSplitsOrAction = (
  routeOrMatch: UnknownRecord,
  pointer: string,
  classifyUpstream: (name: string) => UpstreamClassification,
): readonly Backend[] | null => {
  const { splits, action } = routeOrMatch;
  if (Array.isArray(splits) && splits.length > 0)
    return parseBackendList(splits, `${pointer}/splits`, createVirtualServerSplitParser(classifyUpstream), {
      weight: 'weight',
      absent: () => 0,
    });
  if (!isRecord(action)) return action === undefined ? [] : null;
  const description = createVirtualServerSplitParser(classifyUpstream)({ action });
  if (description === null) return null;
  const { role, name, pair, key } = description;
  const identity = buildBackendIdentityTests(routeOrMatch, pointer, description.identity);
  return [
    {
      role,
      name,
      pair,
      at: pointer,
      weightAt: `${pointer}/weight`,
      weight: TOTAL_WEIGHT,
      written: null,
      key,
      identity,
      fields: routeOrMatch,
    },
  ];
};

/**
 * Lists a route and its matches, each of which can split traffic. The route's own action or splits apply if no match
 * does.
 */
const listRouteAndMatches = (
  route: UnknownRecord,
  text: string,
  pointer: string,
  previewUpstreamNames: ReadonlySet<string>,
) => [
  { fields: route, text, at: pointer, signature: toCanonicalJson([route['path']]) },
  ...asArray(route['matches']).flatMap((match, index) =>
    isPreviewMatch(match, previewUpstreamNames)
      ? []
      : [
          {
            fields: asRecord(match),
            text: `${text}.matches[${index}]`,
            at: `${pointer}/matches/${index}`,
            signature: toCanonicalJson([route['path'], asRecord(match)['conditions']]),
          },
        ],
  ),
];

const parseVirtualServerRules = (
  object: KubeObject,
  list: 'routes' | 'subroutes',
  serviceNames: ServiceNames,
): Result<readonly RouteRule[], string> => {
  const routes = asRecord(object['spec'])[list] ?? [];
  if (!Array.isArray(routes) || !routes.every(isRecord)) return problem(`spec.${list} is not a list of routes`);
  const classifyUpstream = createUpstreamClassifier(object, serviceNames);
  const previewUpstreamNames = listPreviewUpstreamNames(object, serviceNames);
  const routesAndMatches = routes.flatMap((route, index) =>
    listRouteAndMatches(route, `spec.${list}[${index}]`, `/spec/${list}/${index}`, previewUpstreamNames),
  );
  return parseRouteRules(routesAndMatches, ({ fields, text, at, signature }, index) => {
    const backends = parseSplitsOrAction(fields, at, classifyUpstream);
    if (backends === null) return `${text} has no action and no splits with integer weights`;
    return { index, text, signature, backends, form: Array.isArray(fields['splits']) ? SPLITS : ACTION };
  });
};

const insertCanarySplit: RouteAdapter['insert'] = (rule, stable, weights) => {
  const action = cloneJsonWithChanges(asRecord(stable.fields[ACTION]));
  const entry = { weight: weights.canary, action: withUpstream(action, toCanaryUpstreamName(stable.pair)) };
  if (rule.form === SPLITS) return [buildInsertAfterOperation(stable, entry)];
  return [
    buildRemoveOperation(`${stable.at}/action`),
    buildAddOperation(`${stable.at}/splits`, [{ weight: weights.stable, action }, entry]),
  ];
};

/** Returns the JSON Pointer to the route or match that contains this split. */
const getSplitParentPointer = ({ at }: Backend): string => at.replace(/\/splits\/\d+$/, '');

/**
 * Builds the operations that remove the canary's splits. A single remaining split becomes a plain `action`, because the
 * controller rejects a list of one and takes the host offline.
 */
const removeCanarySplits = (rule: RouteRule): ReturnType<RouteAdapter['remove']> => {
  const canaries = listBackendsByRole(rule, 'canary');
  const [first, ...others] = rule.backends.filter(({ role }) => role !== 'canary');
  const [canary] = canaries;
  if (canary === undefined || first === undefined) return [];
  if (others.length > 0) return [...canaries].reverse().map(({ at }) => buildRemoveOperation(at));
  const parentPointer = getSplitParentPointer(canary);
  return [
    buildRemoveOperation(`${parentPointer}/splits`),
    buildAddOperation(`${parentPointer}/action`, cloneJsonWithChanges(asRecord(first.fields[ACTION]))),
  ];
};

/** Removes the canary's splits and gives stable their weight, so that the total stays 100 despite other edits. */
const restoreStableOnlyRule: NonNullable<RouteAdapter['restoreForm']> = (rule) => {
  const [stable, ...others] = listBackendsByRole(rule, 'stable');
  const foreignBackends = rule.backends.filter(({ role }) => role === 'foreign');
  const canaries = listBackendsByRole(rule, 'canary');
  if (canaries.length === 0) return [];
  if (stable === undefined || others.length + foreignBackends.length === 0) return removeCanarySplits(rule);
  const total = canaries.reduce((sum, { weight }) => sum + weight, stable.weight);
  return [buildAddOperation(stable.weightAt, total), ...removeCanarySplits(rule)];
};

const listWrittenRuleFields: RouteAdapter['fields'] = (rule) =>
  listBackendsByRole(rule, 'stable').flatMap(({ fields, pair }) => {
    const canaryName = toCanaryUpstreamName(pair);
    const upstreamField = findActionUpstream(asRecord(fields[ACTION]))?.at.slice(1).replaceAll('/', '.') ?? '';
    const ruleFields =
      rule.form === ACTION
        ? [`${rule.text}.action`, `${rule.text}.splits`]
        : [
            `${rule.text}.splits[${upstreamField}=${canaryName}]`,
            `${rule.text}.splits[${upstreamField}=${pair}].weight`,
          ];
    return [...ruleFields, `spec.upstreams[${canaryName}]`];
  });

/**
 * Every write must leave at least two splits, with weights from 0 to 100 that add up to 100. Otherwise the F5
 * controller takes the whole host offline.
 * https://docs.nginx.com/nginx-ingress-controller/configuration/virtualserver-and-virtualserverroute-resources/#split
 */
const createSplitsAdapter = (kind: SupportedRouteKind, list: 'routes' | 'subroutes'): RouteAdapter => ({
  kind,
  limits: { sum: { total: TOTAL_WEIGHT, decimals: 0 }, maxBackends: null },
  zeroWeightEntry: true,
  rules: (object, serviceNames) => parseVirtualServerRules(object, list, serviceNames),
  insertSetsStableWeight: ({ form }) => form === ACTION,
  insert: insertCanarySplit,
  remove: (rule, backend) => (backend === listBackendsByRole(rule, 'canary')[0] ? removeCanarySplits(rule) : []),
  restoreForm: restoreStableOnlyRule,
  rename: ({ at, pair, fields }) => {
    const upstream = findActionUpstream(asRecord(fields[ACTION]));
    return upstream === null ? [] : [buildAddOperation(`${at}${upstream.at}`, pair)];
  },
  define: addCanaryUpstreams,
  undefine: removeCanaryUpstreams,
  check: checkVirtualServer,
  status: verifyVirtualServerStatus,
  fields: listWrittenRuleFields,
});

const createF5RouteKind = (kind: string, plural: string): SupportedRouteKind => ({
  apiVersion: 'k8s.nginx.org/v1',
  kind,
  plural,
  aliases: [kind.toLowerCase(), plural],
  versions: ['v1'],
});

/**
 * A TransportServer has a single action and cannot split traffic:
 * https://docs.nginx.com/nginx-ingress-controller/configuration/transportserver-resource/
 */
const transportServer: UnsplittableKindAdapter = {
  kind: {
    apiVersion: 'k8s.nginx.org/v1',
    kind: 'TransportServer',
    plural: 'transportservers',
    versions: ['v1', 'v1alpha1'],
  },
  routesToService: (object, service) => {
    const { pass } = asRecord(asRecord(object['spec'])['action']);
    return (
      typeof pass === 'string' && createUpstreamClassifier(object, toServiceNames(service))(pass).role === 'stable'
    );
  },
};

const f5WeightedRouter = createWeightedRouter({
  name: 'f5',
  title: 'F5 NGINX Ingress Controller: VirtualServer and VirtualServerRoute',
  adapters: [
    createSplitsAdapter(createF5RouteKind('VirtualServer', 'virtualservers'), 'routes'),
    createSplitsAdapter(createF5RouteKind('VirtualServerRoute', 'virtualserverroutes'), 'subroutes'),
  ],
  unsplit: [transportServer],
  // A VirtualServer's `status.state` has no generation, so it cannot confirm a weight.
  rung: 'V0',
  // A weight change reloads NGINX, which takes seconds if there are many hosts. No official figure is published.
  settleMs: 15_000,
  writes: [
    '`spec.routes[].splits[].weight` (`subroutes` in a VirtualServerRoute), also of `matches`; a rule with one action becomes two splits, and back',
    "a copy of stable's entry in `spec.upstreams` for the canary",
  ],
});

/** The router for the F5 NGINX Ingress Controller, which sets weights in VirtualServers and VirtualServerRoutes. */
export const f5Router: TrafficRouter = withPreviewRules(f5WeightedRouter, previewRules);
