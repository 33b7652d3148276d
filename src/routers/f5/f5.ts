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

/** Matches have no name, so ours are identified by their upstream. */
const isPreviewMatch = (match: unknown, previews: ReadonlySet<string>): boolean =>
  previews.has(upstreamAt(fieldsOf(fieldsOf(match)['action']))?.name ?? '');

/** pkg/apis/configuration/validation/virtualserver.go (cookieNameFmt): the controller takes the host off otherwise. */
const COOKIE = /^[_A-Za-z0-9]+$/;

const cannotMatch = ({ kind, name }: Cohort): string | null => {
  if (kind === 'cookie')
    return COOKIE.test(name) ? null : 'the controller accepts only letters, digits and `_` in cookie names';
  // https://nginx.org/en/docs/http/ngx_http_core_module.html#underscores_in_headers
  return name.includes('_') ? 'NGINX ignores headers with `_` in their name' : null;
};

const conditionOf = ({ kind, name, value }: Cohort): Fields => ({ [kind]: name, value });

const listIn = ({ kind }: KubeObject): string => (kind === 'VirtualServerRoute' ? 'subroutes' : 'routes');
const routesOf = (object: KubeObject): readonly Fields[] =>
  listOf(fieldsOf(object['spec'])[listIn(object)]).map(fieldsOf);

/** The action that leads requests of this place to stable, at the upstream of the preview; null: none does. */
const previewAction = (place: Fields, sort: ReturnType<typeof sorting>): Json => {
  const splits = listOf(place['splits']).map(fieldsOf);
  const entries = splits.length > 0 ? splits : [{ action: place['action'], weight: 1 }];
  for (const { action, weight } of entries) {
    const upstream = upstreamAt(fieldsOf(action));
    if (upstream !== null && weight !== 0 && sort(upstream.name).role === 'stable')
      return withUpstream(action, previewUpstream(upstream.name));
  }
  return null;
};

/** One before each match that leads to stable, and one after all for what none of them takes. */
const matchesFor = (route: Fields, at: string, sort: ReturnType<typeof sorting>, cohort: Cohort) => {
  const matches = listOf(route['matches']).map(fieldsOf);
  const condition = conditionOf(cohort);
  const rest = previewAction(route, sort);
  const before = matches.flatMap((match, index) => {
    const action = previewAction(match, sort);
    const conditions = [...listOf(match['conditions']), condition];
    return action === null ? [] : [addAt(`${at}/matches/${index}`, copyOf({ conditions, action }))];
  });
  const last = copyOf({ conditions: [condition], action: rest });
  const end =
    rest === null ? [] : [matches.length === 0 ? addAt(`${at}/matches`, [last]) : addAt(`${at}/matches/-`, last)];
  return [...end, ...before.reverse()];
};

const alreadyMatches = (route: Fields, { kind, name }: Cohort): boolean =>
  listOf(route['matches'])
    .flatMap((match) => listOf(fieldsOf(match)['conditions']))
    .some((condition) => textOf(fieldsOf(condition)[kind])?.toLowerCase() === name.toLowerCase());

/** Treats one route's matches as a unit, so that a route that had none has none afterwards. */
const ruleOf = (route: Fields, at: string, previews: ReadonlySet<string>): PreviewRule | null => {
  const matches = listOf(route['matches']).map(fieldsOf);
  const ours = matches.flatMap((match, index) => (isPreviewMatch(match, previews) ? [{ match, index }] : []));
  if (ours.length === 0) return null;
  const identity = ours.flatMap(({ match, index }) => {
    const upstream = upstreamAt(fieldsOf(match['action']));
    return upstream === null ? [] : [testOf(`${at}/matches/${index}${upstream.at}`, upstream.name)];
  });
  const each = [...ours].reverse().map(({ index }) => removeAt(`${at}/matches/${index}`));
  const remove = ours.length === matches.length ? [removeAt(`${at}/matches`)] : each;
  return { service: null, identity, point: () => [], remove };
};

/**
 * The first match counts, and then what the route says itself: https://github.com/nginx/kubernetes-ingress at v5.5.4
 * (internal/configs/virtualserver.go, generateMatchesConfig). A second VirtualServer with the host is refused. All matches of
 * ours lead to upstreams of their own, whose Service opens and closes them.
 */
const previewRules: PreviewRules = {
  open: (object, service, to, cohort) => {
    const sides = previewSides(object, service, to);
    const [taken] = previewUpstreams(object, sides);
    const why = cannotMatch(cohort);
    const routes = routesOf(object);
    if (why !== null) return problem(why);
    if (taken !== undefined) return problem(`spec.upstreams already defines ${taken}`);
    const sort = sorting(object, sides);
    const leads = (route: Fields): boolean =>
      [route, ...listOf(route['matches']).map(fieldsOf)].some((place) => previewAction(place, sort) !== null);
    if (routes.some((route) => leads(route) && alreadyMatches(route, cohort)))
      return problem(`its matches already use the ${cohort.kind} ${cohort.name}`);
    const matches = routes.flatMap((route, index) =>
      matchesFor(route, `/spec/${listIn(object)}/${index}`, sort, cohort),
    );
    if (matches.length === 0) return problem(`no rule routes to Service ${service}`);
    const used = JSON.stringify(matches);
    const upstreams = upstreamsOf(object).flatMap((upstream): readonly Operation[] => {
      const name = previewUpstream(nameOf(upstream) ?? '');
      return sort(nameOf(upstream) ?? '').role === 'stable' && used.includes(`"${name}"`)
        ? [addAt('/spec/upstreams/-', copied(upstream, name, to, 'preview'))]
        : [];
    });
    return ok([...upstreams, ...matches]);
  },
  address: (object, service) => {
    const sort = sorting(object, previewSides(object, service, ''));
    const route = routesOf(object).find((one) => previewAction(one, sort) !== null);
    return publicAddress(fieldsOf(object['spec'])['host'], (textOf(route?.['path']) ?? '').replace(/^=\s*/, ''));
  },
  rules: (object, service, preview) => {
    const sides = previewSides(object, service, preview);
    const previews = previewUpstreams(object, sides);
    const matches = routesOf(object).flatMap(
      (route, index) => ruleOf(route, `/spec/${listIn(object)}/${index}`, previews) ?? [],
    );
    const upstreams = upstreamsOf(object).flatMap((upstream, index): readonly PreviewRule[] => {
      const name = nameOf(upstream) ?? '';
      const at = `/spec/upstreams/${index}`;
      const now = [preview, service].find((one) => leadsTo(upstream, sides.namespace, one, sides));
      if (!previews.has(name)) return [];
      return [
        {
          service: now ?? '',
          identity: [testOf(`${at}/name`, name)],
          point: (to) => [addAt(`${at}/service`, serviceFor(upstream, to))],
          remove: [removeAt(at)],
        },
      ];
    });
    return [...matches, ...upstreams];
  },
  fields: (object, service) => {
    const sort = sorting(object, previewSides(object, service, ''));
    const names = upstreamsOf(object).flatMap((one) => nameOf(one) ?? []);
    const stable = names.filter((name) => sort(name).role === 'stable');
    return [`spec.${listIn(object)}[].matches`, ...stable.map((name) => `spec.upstreams[${previewUpstream(name)}]`)];
  },
};

/** The saved form of a rule with one action and no splits. */
const ACTION = 'action';
const SPLITS = 'splits';
const ALL = 100;

const describe =
  (sort: (name: string) => Sorted) =>
  (entry: Fields): Described | null => {
    const action = entry['action'];
    if (!isFields(action)) return null;
    const upstream = upstreamAt(action);
    if (upstream === null)
      return { role: 'foreign', name: 'a direct response', pair: '', key: canonical(action), identity: [] };
    const { role, pair } = sort(upstream.name);
    return { role, name: upstream.name, pair, key: upstream.name, identity: [upstream.at] };
  };

/** One place: `splits` with at least two entries, or an `action` that has it all. null: neither can be read. */
const backendsAt = (place: Fields, at: string, sort: (name: string) => Sorted): readonly Backend[] | null => {
  const { splits, action } = place;
  if (Array.isArray(splits) && splits.length > 0)
    return readEntries(splits, `${at}/splits`, describe(sort), { weight: 'weight', absent: () => 0 });
  if (!isFields(action)) return action === undefined ? [] : null;
  const described = describe(sort)({ action });
  if (described === null) return null;
  const { role, name, pair, key } = described;
  const identity = identityTests(place, at, described.identity);
  return [{ role, name, pair, at, weightAt: `${at}/weight`, weight: ALL, written: null, key, identity, fields: place }];
};

/** A route and its matches: where no match holds, the route's own action or splits count. */
const placesOf = (route: Fields, text: string, at: string, previews: ReadonlySet<string>) => [
  { fields: route, text, at, signature: canonical([route['path']]) },
  ...listOf(route['matches']).flatMap((match, index) =>
    isPreviewMatch(match, previews)
      ? []
      : [
          {
            fields: fieldsOf(match),
            text: `${text}.matches[${index}]`,
            at: `${at}/matches/${index}`,
            signature: canonical([route['path'], fieldsOf(match)['conditions']]),
          },
        ],
  ),
];

const rulesIn = (object: KubeObject, list: 'routes' | 'subroutes', sides: Sides): Result<readonly Rule[], string> => {
  const routes = fieldsOf(object['spec'])[list] ?? [];
  if (!Array.isArray(routes) || !routes.every(isFields)) return problem(`spec.${list} is not a list of routes`);
  const sort = sorting(object, sides);
  const previews = previewUpstreams(object, sides);
  const places = routes.flatMap((route, index) =>
    placesOf(route, `spec.${list}[${index}]`, `/spec/${list}/${index}`, previews),
  );
  return readRules(places, ({ fields, text, at, signature }, index) => {
    const backends = backendsAt(fields, at, sort);
    if (backends === null) return `${text} has no action and no splits with integer weights`;
    return { index, text, signature, backends, form: Array.isArray(fields['splits']) ? SPLITS : ACTION };
  });
};

const insert: Dialect['insert'] = (rule, stable, weights) => {
  const action = copyOf(fieldsOf(stable.fields[ACTION]));
  const entry = { weight: weights.canary, action: withUpstream(action, canaryUpstream(stable.pair)) };
  if (rule.form === SPLITS) return [addAfter(stable, entry)];
  return [removeAt(`${stable.at}/action`), addAt(`${stable.at}/splits`, [{ weight: weights.stable, action }, entry])];
};

/** The place of a rule, from one of its splits. */
const placeOf = ({ at }: Backend): string => at.replace(/\/splits\/\d+$/, '');

/**
 * Takes the canary's splits out. A list of one is refused by the controller, which takes the host off then: what is left
 * alone becomes the action.
 */
const withoutCanary = (rule: Rule): ReturnType<Dialect['remove']> => {
  const canaries = ofRole(rule, 'canary');
  const [first, ...others] = rule.backends.filter(({ role }) => role !== 'canary');
  const [canary] = canaries;
  if (canary === undefined || first === undefined) return [];
  if (others.length > 0) return [...canaries].reverse().map(({ at }) => removeAt(at));
  const place = placeOf(canary);
  return [removeAt(`${place}/splits`), addAt(`${place}/action`, copyOf(fieldsOf(first.fields[ACTION])))];
};

/** Stable gets the combined weight of stable and canary, so the sum stays 100 despite other edits. */
const close: NonNullable<Dialect['close']> = (rule) => {
  const [stable, ...others] = ofRole(rule, 'stable');
  const rest = rule.backends.filter(({ role }) => role === 'foreign');
  const canaries = ofRole(rule, 'canary');
  if (canaries.length === 0) return [];
  if (stable === undefined || others.length + rest.length === 0) return withoutCanary(rule);
  const total = canaries.reduce((sum, { weight }) => sum + weight, stable.weight);
  return [addAt(stable.weightAt, total), ...withoutCanary(rule)];
};

const fieldsIn: Dialect['fields'] = (rule) =>
  ofRole(rule, 'stable').flatMap(({ fields, pair }) => {
    const copy = canaryUpstream(pair);
    const member = upstreamAt(fieldsOf(fields[ACTION]))?.at.slice(1).replaceAll('/', '.') ?? '';
    const written =
      rule.form === ACTION
        ? [`${rule.text}.action`, `${rule.text}.splits`]
        : [`${rule.text}.splits[${member}=${copy}]`, `${rule.text}.splits[${member}=${pair}].weight`];
    return [...written, `spec.upstreams[${copy}]`];
  });

/**
 * Weights are 0 to 100 and add up to 100 in every write, in at least two splits; the controller takes the whole host off
 * otherwise. https://docs.nginx.com/nginx-ingress-controller/configuration/virtualserver-and-virtualserverroute-resources/#split
 */
const splitsDialect = (kind: RouteKind, list: 'routes' | 'subroutes'): Dialect => ({
  kind,
  limits: { sum: { total: ALL, decimals: 0 }, maxBackends: null },
  zeroWeightEntry: true,
  rules: (object, sides) => rulesIn(object, list, sides),
  opens: ({ form }) => form === ACTION,
  insert,
  remove: (rule, backend) => (backend === ofRole(rule, 'canary')[0] ? withoutCanary(rule) : []),
  close,
  rename: ({ at, pair, fields }) => {
    const upstream = upstreamAt(fieldsOf(fields[ACTION]));
    return upstream === null ? [] : [addAt(`${at}${upstream.at}`, pair)];
  },
  define,
  undefine,
  check,
  status,
  fields: fieldsIn,
});

const kindOf = (kind: string, plural: string): RouteKind => ({
  apiVersion: 'k8s.nginx.org/v1',
  kind,
  plural,
  aliases: [kind.toLowerCase(), plural],
  versions: ['v1'],
});

/** https://docs.nginx.com/nginx-ingress-controller/configuration/transportserver-resource/ (one action, without splits) */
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

const router = weightedRouter({
  name: 'f5',
  title: 'F5 NGINX Ingress Controller: VirtualServer and VirtualServerRoute',
  dialects: [
    splitsDialect(kindOf('VirtualServer', 'virtualservers'), 'routes'),
    splitsDialect(kindOf('VirtualServerRoute', 'virtualserverroutes'), 'subroutes'),
  ],
  unsplit: [transportServer],
  // `status.state` names no generation.
  rung: 'V0',
  // NGINX is reloaded, which takes seconds where there are many hosts; no figure is published.
  settleMs: 15_000,
  writes: [
    '`spec.routes[].splits[].weight` (`subroutes` in a VirtualServerRoute), also of `matches`; a rule with one action becomes two splits, and back',
    "a copy of stable's entry in `spec.upstreams` for the canary",
  ],
});

/** NGINX Ingress Controller of F5, by its own kinds. */
export const f5: TrafficRouter = withPreviewRules(router, previewRules);
