import { addAt, type Operation, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { RouteKind, TrafficRouter } from '../../ports/traffic-router.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { canonical, type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { type Json, ok, problem, type Result } from '../../util/units.ts';
import type { Unsplit } from '../base/kinds.ts';
import { type PreviewRule, type PreviewRules, previewSides, publicAddress } from '../base/preview/dialect.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import type { Backend, Dialect, Rule, Sides } from '../base/weighted/dialect.ts';
import { addAfter, copyOf, type Described, identityTests, readEntries, readRules } from '../base/weighted/entries.ts';
import { sidesOf, weightedRouter } from '../base/weighted/router.ts';
import { ofRole } from '../base/weighted/rules.ts';
import { check, status } from './check.ts';
import {
  canaryUpstream,
  copied,
  define,
  leadsTo,
  nameOf,
  previewUpstream,
  previewUpstreams,
  type Sorted,
  serviceFor,
  sorting,
  undefine,
  upstreamAt,
  upstreamsOf,
  withUpstream,
} from './upstreams.ts';

/** VirtualServer matches have no name, so a preview match is recognised by its upstream. */
const isPreviewMatch = (match: unknown, previewUpstreamNames: ReadonlySet<string>): boolean =>
  previewUpstreamNames.has(upstreamAt(fieldsOf(fieldsOf(match)['action']))?.name ?? '');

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

const toMatchCondition = ({ kind, name, value }: Cohort): Fields => ({ [kind]: name, value });

const getRoutesFieldName = ({ kind }: KubeObject): string => (kind === 'VirtualServerRoute' ? 'subroutes' : 'routes');
const listVirtualServerRoutes = (object: KubeObject): readonly Fields[] =>
  listOf(fieldsOf(object['spec'])[getRoutesFieldName(object)]).map(fieldsOf);

/**
 * Copies the action that routes to stable, and points the copy at the preview upstream. Returns null if the route or
 * match sends stable no traffic.
 */
const buildPreviewAction = (routeOrMatch: Fields, classifyUpstream: ReturnType<typeof sorting>): Json => {
  const splits = listOf(routeOrMatch['splits']).map(fieldsOf);
  const entries = splits.length > 0 ? splits : [{ action: routeOrMatch['action'], weight: 1 }];
  for (const { action, weight } of entries) {
    const upstream = upstreamAt(fieldsOf(action));
    if (upstream !== null && weight !== 0 && classifyUpstream(upstream.name).role === 'stable')
      return withUpstream(action, previewUpstream(upstream.name));
  }
  return null;
};

/**
 * Adds a preview match ahead of each match that routes to stable. A final one covers the requests that fall through to
 * the route's own action.
 */
const buildPreviewMatchOperations = (
  route: Fields,
  pointer: string,
  classifyUpstream: ReturnType<typeof sorting>,
  cohort: Cohort,
) => {
  const matches = listOf(route['matches']).map(fieldsOf);
  const condition = toMatchCondition(cohort);
  const defaultAction = buildPreviewAction(route, classifyUpstream);
  const insertOperations = matches.flatMap((match, index) => {
    const action = buildPreviewAction(match, classifyUpstream);
    const conditions = [...listOf(match['conditions']), condition];
    return action === null ? [] : [addAt(`${pointer}/matches/${index}`, copyOf({ conditions, action }))];
  });
  const defaultMatch = copyOf({ conditions: [condition], action: defaultAction });
  const appendOperations =
    defaultAction === null
      ? []
      : [
          matches.length === 0
            ? addAt(`${pointer}/matches`, [defaultMatch])
            : addAt(`${pointer}/matches/-`, defaultMatch),
        ];
  return [...appendOperations, ...insertOperations.reverse()];
};

const hasCohortCondition = (route: Fields, { kind, name }: Cohort): boolean =>
  listOf(route['matches'])
    .flatMap((match) => listOf(fieldsOf(match)['conditions']))
    .some((condition) => textOf(fieldsOf(condition)[kind])?.toLowerCase() === name.toLowerCase());

/**
 * Represents all preview matches of a route as one preview rule, so that cleanup removes the `matches` field if the
 * route did not have one.
 */
const readPreviewMatches = (
  route: Fields,
  pointer: string,
  previewUpstreamNames: ReadonlySet<string>,
): PreviewRule | null => {
  const matches = listOf(route['matches']).map(fieldsOf);
  const previewMatches = matches.flatMap((match, index) =>
    isPreviewMatch(match, previewUpstreamNames) ? [{ match, index }] : [],
  );
  if (previewMatches.length === 0) return null;
  const identity = previewMatches.flatMap(({ match, index }) => {
    const upstream = upstreamAt(fieldsOf(match['action']));
    return upstream === null ? [] : [testOf(`${pointer}/matches/${index}${upstream.at}`, upstream.name)];
  });
  const removeOperations = [...previewMatches].reverse().map(({ index }) => removeAt(`${pointer}/matches/${index}`));
  const remove = previewMatches.length === matches.length ? [removeAt(`${pointer}/matches`)] : removeOperations;
  return { service: null, identity, point: () => [], remove };
};

/**
 * Previews are extra matches in the user's route, because the controller rejects a second VirtualServer for the same
 * host. The first match wins, and the route's own action is the fallback: https://github.com/nginx/kubernetes-ingress
 * at v5.5.4 (internal/configs/virtualserver.go, generateMatchesConfig).
 *
 * Preview matches use their own upstreams. Changing those upstreams' Service turns the preview on or off.
 */
const previewRules: PreviewRules = {
  open: (object, service, targetService, cohort) => {
    const serviceNames = previewSides(object, service, targetService);
    const [conflictingUpstream] = previewUpstreams(object, serviceNames);
    const reason = describeUnsupportedCohort(cohort);
    const routes = listVirtualServerRoutes(object);
    if (reason !== null) return problem(reason);
    if (conflictingUpstream !== undefined) return problem(`spec.upstreams already defines ${conflictingUpstream}`);
    const classifyUpstream = sorting(object, serviceNames);
    const routesToStable = (route: Fields): boolean =>
      [route, ...listOf(route['matches']).map(fieldsOf)].some(
        (routeOrMatch) => buildPreviewAction(routeOrMatch, classifyUpstream) !== null,
      );
    if (routes.some((route) => routesToStable(route) && hasCohortCondition(route, cohort)))
      return problem(`its matches already use the ${cohort.kind} ${cohort.name}`);
    const matches = routes.flatMap((route, index) =>
      buildPreviewMatchOperations(route, `/spec/${getRoutesFieldName(object)}/${index}`, classifyUpstream, cohort),
    );
    if (matches.length === 0) return problem(`no rule routes to Service ${service}`);
    const matchesJson = JSON.stringify(matches);
    const upstreams = upstreamsOf(object).flatMap((upstream): readonly Operation[] => {
      const name = previewUpstream(nameOf(upstream) ?? '');
      return classifyUpstream(nameOf(upstream) ?? '').role === 'stable' && matchesJson.includes(`"${name}"`)
        ? [addAt('/spec/upstreams/-', copied(upstream, name, targetService, 'preview'))]
        : [];
    });
    return ok([...upstreams, ...matches]);
  },
  address: (object, service) => {
    const classifyUpstream = sorting(object, previewSides(object, service, ''));
    const route = listVirtualServerRoutes(object).find(
      (candidate) => buildPreviewAction(candidate, classifyUpstream) !== null,
    );
    return publicAddress(fieldsOf(object['spec'])['host'], (textOf(route?.['path']) ?? '').replace(/^=\s*/, ''));
  },
  rules: (object, service, preview) => {
    const serviceNames = previewSides(object, service, preview);
    const previewUpstreamNames = previewUpstreams(object, serviceNames);
    const matches = listVirtualServerRoutes(object).flatMap(
      (route, index) =>
        readPreviewMatches(route, `/spec/${getRoutesFieldName(object)}/${index}`, previewUpstreamNames) ?? [],
    );
    const upstreams = upstreamsOf(object).flatMap((upstream, index): readonly PreviewRule[] => {
      const name = nameOf(upstream) ?? '';
      const pointer = `/spec/upstreams/${index}`;
      const currentService = [preview, service].find((serviceName) =>
        leadsTo(upstream, serviceNames.namespace, serviceName, serviceNames),
      );
      if (!previewUpstreamNames.has(name)) return [];
      return [
        {
          service: currentService ?? '',
          identity: [testOf(`${pointer}/name`, name)],
          point: (targetService) => [addAt(`${pointer}/service`, serviceFor(upstream, targetService))],
          remove: [removeAt(pointer)],
        },
      ];
    });
    return [...matches, ...upstreams];
  },
  fields: (object, service) => {
    const classifyUpstream = sorting(object, previewSides(object, service, ''));
    const names = upstreamsOf(object).flatMap((upstream) => nameOf(upstream) ?? []);
    const stable = names.filter((name) => classifyUpstream(name).role === 'stable');
    return [
      `spec.${getRoutesFieldName(object)}[].matches`,
      ...stable.map((name) => `spec.upstreams[${previewUpstream(name)}]`),
    ];
  },
};

/** The saved `form` of a rule that has a single action and no splits. */
const ACTION = 'action';
const SPLITS = 'splits';
const TOTAL_WEIGHT = 100;

const createVirtualServerSplitParser =
  (classifyUpstream: (name: string) => Sorted) =>
  (entry: Fields): Described | null => {
    const action = entry['action'];
    if (!isFields(action)) return null;
    const upstream = upstreamAt(action);
    if (upstream === null)
      return { role: 'foreign', name: 'a direct response', pair: '', key: canonical(action), identity: [] };
    const { role, pair } = classifyUpstream(upstream.name);
    return { role, name: upstream.name, pair, key: upstream.name, identity: [upstream.at] };
  };

/**
 * Parses the backends of a route or match: either its `splits`, or an `action` that gets all traffic. Returns null if
 * they are malformed.
 */
const parseSplitsOrAction = (
  routeOrMatch: Fields,
  pointer: string,
  classifyUpstream: (name: string) => Sorted,
): readonly Backend[] | null => {
  const { splits, action } = routeOrMatch;
  if (Array.isArray(splits) && splits.length > 0)
    return readEntries(splits, `${pointer}/splits`, createVirtualServerSplitParser(classifyUpstream), {
      weight: 'weight',
      absent: () => 0,
    });
  if (!isFields(action)) return action === undefined ? [] : null;
  const description = createVirtualServerSplitParser(classifyUpstream)({ action });
  if (description === null) return null;
  const { role, name, pair, key } = description;
  const identity = identityTests(routeOrMatch, pointer, description.identity);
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
  route: Fields,
  text: string,
  pointer: string,
  previewUpstreamNames: ReadonlySet<string>,
) => [
  { fields: route, text, at: pointer, signature: canonical([route['path']]) },
  ...listOf(route['matches']).flatMap((match, index) =>
    isPreviewMatch(match, previewUpstreamNames)
      ? []
      : [
          {
            fields: fieldsOf(match),
            text: `${text}.matches[${index}]`,
            at: `${pointer}/matches/${index}`,
            signature: canonical([route['path'], fieldsOf(match)['conditions']]),
          },
        ],
  ),
];

const parseVirtualServerRules = (
  object: KubeObject,
  list: 'routes' | 'subroutes',
  serviceNames: Sides,
): Result<readonly Rule[], string> => {
  const routes = fieldsOf(object['spec'])[list] ?? [];
  if (!Array.isArray(routes) || !routes.every(isFields)) return problem(`spec.${list} is not a list of routes`);
  const classifyUpstream = sorting(object, serviceNames);
  const previewUpstreamNames = previewUpstreams(object, serviceNames);
  const routesAndMatches = routes.flatMap((route, index) =>
    listRouteAndMatches(route, `spec.${list}[${index}]`, `/spec/${list}/${index}`, previewUpstreamNames),
  );
  return readRules(routesAndMatches, ({ fields, text, at, signature }, index) => {
    const backends = parseSplitsOrAction(fields, at, classifyUpstream);
    if (backends === null) return `${text} has no action and no splits with integer weights`;
    return { index, text, signature, backends, form: Array.isArray(fields['splits']) ? SPLITS : ACTION };
  });
};

const insertCanarySplit: Dialect['insert'] = (rule, stable, weights) => {
  const action = copyOf(fieldsOf(stable.fields[ACTION]));
  const entry = { weight: weights.canary, action: withUpstream(action, canaryUpstream(stable.pair)) };
  if (rule.form === SPLITS) return [addAfter(stable, entry)];
  return [removeAt(`${stable.at}/action`), addAt(`${stable.at}/splits`, [{ weight: weights.stable, action }, entry])];
};

/** Returns the JSON Pointer to the route or match that contains this split. */
const getSplitParentPointer = ({ at }: Backend): string => at.replace(/\/splits\/\d+$/, '');

/**
 * Builds the operations that remove the canary's splits. A single remaining split becomes a plain `action`, because the
 * controller rejects a list of one and takes the host offline.
 */
const removeCanarySplits = (rule: Rule): ReturnType<Dialect['remove']> => {
  const canaries = ofRole(rule, 'canary');
  const [first, ...others] = rule.backends.filter(({ role }) => role !== 'canary');
  const [canary] = canaries;
  if (canary === undefined || first === undefined) return [];
  if (others.length > 0) return [...canaries].reverse().map(({ at }) => removeAt(at));
  const parentPointer = getSplitParentPointer(canary);
  return [
    removeAt(`${parentPointer}/splits`),
    addAt(`${parentPointer}/action`, copyOf(fieldsOf(first.fields[ACTION]))),
  ];
};

/** Removes the canary's splits and gives stable their weight, so that the total stays 100 despite other edits. */
const restoreStableOnlyRule: NonNullable<Dialect['close']> = (rule) => {
  const [stable, ...others] = ofRole(rule, 'stable');
  const foreignBackends = rule.backends.filter(({ role }) => role === 'foreign');
  const canaries = ofRole(rule, 'canary');
  if (canaries.length === 0) return [];
  if (stable === undefined || others.length + foreignBackends.length === 0) return removeCanarySplits(rule);
  const total = canaries.reduce((sum, { weight }) => sum + weight, stable.weight);
  return [addAt(stable.weightAt, total), ...removeCanarySplits(rule)];
};

const listWrittenRuleFields: Dialect['fields'] = (rule) =>
  ofRole(rule, 'stable').flatMap(({ fields, pair }) => {
    const canaryName = canaryUpstream(pair);
    const upstreamField = upstreamAt(fieldsOf(fields[ACTION]))?.at.slice(1).replaceAll('/', '.') ?? '';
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
const createSplitsAdapter = (kind: RouteKind, list: 'routes' | 'subroutes'): Dialect => ({
  kind,
  limits: { sum: { total: TOTAL_WEIGHT, decimals: 0 }, maxBackends: null },
  zeroWeightEntry: true,
  rules: (object, serviceNames) => parseVirtualServerRules(object, list, serviceNames),
  opens: ({ form }) => form === ACTION,
  insert: insertCanarySplit,
  remove: (rule, backend) => (backend === ofRole(rule, 'canary')[0] ? removeCanarySplits(rule) : []),
  close: restoreStableOnlyRule,
  rename: ({ at, pair, fields }) => {
    const upstream = upstreamAt(fieldsOf(fields[ACTION]));
    return upstream === null ? [] : [addAt(`${at}${upstream.at}`, pair)];
  },
  define,
  undefine,
  check,
  status,
  fields: listWrittenRuleFields,
});

const createF5RouteKind = (kind: string, plural: string): RouteKind => ({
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
const transportServer: Unsplit = {
  kind: {
    apiVersion: 'k8s.nginx.org/v1',
    kind: 'TransportServer',
    plural: 'transportservers',
    versions: ['v1', 'v1alpha1'],
  },
  leads: (object, service) => {
    const { pass } = fieldsOf(fieldsOf(object['spec'])['action']);
    return typeof pass === 'string' && sorting(object, sidesOf(service))(pass).role === 'stable';
  },
};

const f5WeightedRouter = weightedRouter({
  name: 'f5',
  title: 'F5 NGINX Ingress Controller: VirtualServer and VirtualServerRoute',
  dialects: [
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
export const f5: TrafficRouter = withPreviewRules(f5WeightedRouter, previewRules);
