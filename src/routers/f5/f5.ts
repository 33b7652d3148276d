import { addAt, removeAt } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { RouteKind, TrafficRouter } from '../../ports/traffic-router.ts';
import { canonical, type Fields, fieldsOf, isFields, listOf } from '../../util/shape.ts';
import { problem, type Result } from '../../util/units.ts';
import type { Unsplit } from '../base/kinds.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import type { Backend, Dialect, Rule, Sides } from '../base/weighted/dialect.ts';
import { addAfter, copyOf, type Described, identityTests, readEntries, readRules } from '../base/weighted/entries.ts';
import { sidesOf, weightedRouter } from '../base/weighted/router.ts';
import { ofRole } from '../base/weighted/rules.ts';
import { check, status } from './check.ts';
import { isPreviewMatch, previewRules } from './preview.ts';
import {
  canaryUpstream,
  define,
  previewUpstreams,
  type Sorted,
  sorting,
  undefine,
  upstreamAt,
  withUpstream,
} from './upstreams.ts';

/** How a rule without splits is remembered: it has one action and no place for a weight. */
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
      return { role: 'foreign', name: 'an answer', pair: '', key: canonical(action), identity: [] };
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
    if (backends === null) return `${text} has no action and no splits with whole weights`;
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

/** What stable and canary have together is stable's: the sum stays 100, whatever somebody changed since. */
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
