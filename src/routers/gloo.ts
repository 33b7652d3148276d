import { type Finding, finding } from '../findings/finding.ts';
import { addAt, type Operation, removeAt, testOf } from '../kube/objects/json-patch.ts';
import { type KubeObject, refText } from '../kube/objects/objects.ts';
import type { RouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import { cookiePattern } from '../rollout/model/cohort-text.ts';
import type { Cohort, Verification } from '../rollout/model/traffic.ts';
import { canonical, countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../util/shape.ts';
import { type Json, ok, problem, type Result } from '../util/units.ts';
import { routeFinding, stickyFinding } from './base/findings.ts';
import { routeKind } from './base/kinds.ts';
import { firstText, type PreviewRules, publicAddress } from './base/preview/dialect.ts';
import { withPreviewRules } from './base/preview/inline-rules.ts';
import { shortened } from './base/status.ts';
import type { Backend, Dialect, Route, Sides } from './base/weighted/dialect.ts';
import {
  addAfter,
  copyOf,
  type Described,
  identityTests,
  type Listing,
  readEntries,
  readRules,
  removeEntry,
  roleOf,
} from './base/weighted/entries.ts';
import { weightedRouter } from './base/weighted/router.ts';

/** The differences between the two kinds. */
interface Shape {
  readonly kind: RouteKind;
  /** Members of `spec` that lead to the list of routes. */
  readonly path: readonly string[];
}

/** Not yet known to be a list. */
const routesIn = ({ path }: Shape, object: KubeObject): unknown =>
  path.reduce<unknown>((value, member) => fieldsOf(value)[member], object['spec']) ?? [];

/** A destination without a weight gets nothing (projects/gloo/pkg/translator/route_config.go, setWeightedClusters). */
const ZERO_IF_ABSENT: Listing = { weight: 'weight', absent: () => 0 };

/** How a destination names a Service. */
interface Named {
  readonly service: string;
  readonly renamed: (service: string) => Json;
  /** From the destination on. */
  readonly identity: Described['identity'];
}

const PORT = /^[0-9]{1,5}$/;

/**
 * A Service of the rollout's namespace: by itself, or by the Upstream that discovery makes of it, `shop-checkout-80`
 * (projects/gloo/pkg/plugins/kubernetes/uds_convert.go). null: anything else.
 */
const namedBy = (destination: Fields, { namespace, service, canaryService }: Sides): Named | null => {
  const kube = fieldsOf(destination['kube']);
  const ref = fieldsOf(kube['ref']);
  const name = textOf(ref['name']);
  if (name !== null) {
    const renamed = (other: string) =>
      copyOf(destination, { kube: copyOf(kube, { ref: copyOf(ref, { name: other }) }) });
    return ref['namespace'] === namespace ? { service: name, renamed, identity: ['/kube/ref/name'] } : null;
  }
  const upstream = fieldsOf(destination['upstream']);
  const discovered = textOf(upstream['name']) ?? '';
  for (const one of [service, canaryService]) {
    const prefix = `${namespace}-${one}-`;
    const port = discovered.slice(prefix.length);
    if (one === null || !discovered.startsWith(prefix) || !PORT.test(port)) continue;
    const renamed = (other: string) =>
      copyOf(destination, { upstream: copyOf(upstream, { name: `${namespace}-${other}-${port}` }) });
    return { service: one, renamed, identity: ['/upstream/name'] };
  }
  return null;
};

const describeIn =
  (sides: Sides, under: string) =>
  (destination: Fields): Described => {
    const named = namedBy(destination, sides);
    const upstream = fieldsOf(destination['upstream']);
    const { kube, upstream: _upstream, ...rest } = destination;
    return {
      role: roleOf(named === null ? null : { name: named.service, namespace: sides.namespace }, sides),
      name: named?.service ?? textOf(upstream['name']) ?? textOf(fieldsOf(fieldsOf(kube)['ref'])['name']) ?? '?',
      pair: canonical([
        isFields(kube) ? ['kube', fieldsOf(kube)['port'] ?? null] : ['upstream', upstream['namespace'] ?? null],
        /-([0-9]+)$/.exec(textOf(upstream['name']) ?? '')?.[1] ?? null,
        rest,
      ]),
      key: canonical(destination),
      identity: (named?.identity ?? []).map((pointer) => `${under}${pointer}`),
    };
  };

/** The path, within a `multi` entry, of the equivalent of `single`. */
const UNDER = '/destination';

/** The only destination of a route: it gets everything, and has no place for a weight. */
const singleBackend = (single: Fields, at: string, sides: Sides): Backend => {
  const { role, name, pair, key, identity: members } = describeIn(sides, '')(single);
  const identity = identityTests(single, at, members);
  const fields = { destination: single };
  return { role, name, pair, key, at, weightAt: `${at}/weight`, weight: 1, written: 1, identity, fields };
};

/** One route's backends; [] if it has none of its own. null: unknown format. */
const backendsIn = (action: Fields, at: string, sides: Sides): readonly Backend[] | null => {
  const { single, multi } = action;
  if (isFields(single)) return [singleBackend(single, `${at}/single`, sides)];
  if (multi === undefined) return [];
  const describe = (entry: Fields): Described => describeIn(sides, UNDER)(fieldsOf(entry['destination']));
  return readEntries(fieldsOf(multi)['destinations'], `${at}/multi/destinations`, describe, ZERO_IF_ABSENT);
};

/** In words, or as the numbers of older versions (projects/gloo/api/v1, Status.State). */
const STATES: readonly string[] = ['Pending', 'Accepted', 'Rejected', 'Warning'];

/** Names of discovered Upstreams that are longer are cut and hashed (solo-kit, SanitizeNameV2). */
const LONGEST_NAME = 63;

interface Reported {
  readonly state: string;
  readonly text: string;
}

/** One for each Gloo that reports, by its namespace. They carry no generation. */
const reportsOf = ({ object }: Pick<Route, 'object'>): readonly Reported[] =>
  Object.values(fieldsOf(fieldsOf(object['status'])['statuses'])).map((one) => {
    const { state, reason } = fieldsOf(one);
    const text = shortened(textOf(reason) ?? '');
    return { state: textOf(state) ?? STATES[countOf(state) ?? 0] ?? '?', text };
  });

const refusal = (route: Route, { state, text }: Reported): string =>
  `Gloo ${state === 'Rejected' ? 'rejected' : 'reports a warning for'} ${refText(route.ref)}: ${text}`;

/** An existing warning would be indistinguishable from one caused by the canary. */
const complaintFinding = (route: Route, reported: Reported): Finding =>
  finding(
    'route-not-accepted',
    refText(route.ref),
    refusal(route, reported),
    'Fix the problem that Gloo reports, then retry.',
  );

/** A warning is mostly an Upstream that discovery has not made yet. */
const status = (route: Route): Verification | null => {
  const reports = reportsOf(route);
  const rejected = reports.find(({ state }) => state === 'Rejected');
  const warned = reports.find(({ state }) => state === 'Warning');
  if (rejected !== undefined) return { kind: 'refused', code: 'route-not-accepted', reason: refusal(route, rejected) };
  return warned === undefined
    ? null
    : { kind: 'pending', waitingFor: `Gloo to accept ${refText(route.ref)} (${warned.text})`, taken: true };
};

const ended = finding(
  'router-end-of-life',
  'route',
  'Open source Gloo Gateway reaches end of life on 2026-12-31 and gets no fixes after that',
  'Move the route to the Gateway API with kgateway: docs/routers/gateway-api.md.',
);

const upstreamsOf = (action: Fields): readonly string[] =>
  [action['single'], ...listOf(fieldsOf(action['multi'])['destinations']).map((one) => fieldsOf(one)['destination'])]
    .map((destination) => textOf(fieldsOf(fieldsOf(destination)['upstream'])['name']))
    .filter((name) => name !== null);

/** Routes that may lead to stable by another object: that is the one to name, or none that is written. */
const elsewhere = (shape: Shape, { object }: Route): readonly string[] =>
  listOf(routesIn(shape, object)).flatMap((route, index) => {
    const { delegateAction, routeAction } = fieldsOf(route);
    const text = `spec.${shape.path.join('.')}[${index}]`;
    if (isFields(delegateAction)) return [`${text} delegates to another RouteTable`];
    if (isFields(fieldsOf(routeAction)['upstreamGroup'])) return [`${text} routes to an UpstreamGroup`];
    return upstreamsOf(fieldsOf(routeAction)).map(
      (name) => `${text} routes to Upstream ${name.slice(0, LONGEST_NAME)}`,
    );
  });

const nameFindings = (route: Route, sides: Sides): readonly Finding[] =>
  route.rules.flatMap(({ text, backends }) =>
    backends
      .filter(({ role }) => role === 'stable')
      .flatMap(({ fields }) => {
        const upstream = fieldsOf(fieldsOf(fields['destination'])['upstream']);
        const port = /-([0-9]+)$/.exec(textOf(upstream['name']) ?? '')?.[1];
        const name = `${sides.namespace}-${sides.canaryService}-${port}`;
        if (port === undefined || name.length <= LONGEST_NAME) return [];
        const message = `: ${text} uses an Upstream. The discovered Upstream of Service ${sides.canaryService} would get a truncated name that cannot be predicted`;
        const advice = 'Reference the Service directly with `kube: { ref: { name, namespace }, port }`.';
        return [routeFinding('gloo-upstream-name', route, message, advice)];
      }),
  );

const optionsOf = (shape: Shape, { object }: Route, index: number): Fields =>
  fieldsOf(fieldsOf(listOf(routesIn(shape, object))[index])['options']);

/** Side effects of adding a second destination. */
const servingFindings = (shape: Shape, route: Route): readonly Finding[] =>
  route.rules.flatMap(({ index, text, backends }) => {
    const stables = backends.filter(({ role }) => role === 'stable');
    const subset = stables.find(({ fields }) => isFields(fieldsOf(fields['destination'])['subset']));
    return [
      ...(stables.length > 0 && isFields(optionsOf(shape, route, index)['lbHash'])
        ? [stickyFinding(route, `${text}.options.lbHash`)]
        : []),
      // translator/route_config.go, checkThatSubsetMatchesUpstream: else Gloo refuses the route.
      ...(subset === undefined
        ? []
        : [
            routeFinding(
              'gloo-subset',
              route,
              `: ${text} routes to a subset of the Service. The canary's Upstream has subsets only if Service annotations define them`,
              'Route to the whole Service. The canary gets its own Service.',
            ),
          ]),
    ];
  });

const checkOf =
  (shape: Shape): NonNullable<Dialect['check']> =>
  (route, sides, claimed) => {
    const complaint = reportsOf(route).find(({ state }) => state === 'Rejected' || (state === 'Warning' && !claimed));
    const refused = complaint === undefined ? [] : [complaintFinding(route, complaint)];
    if (claimed) return refused;
    const leads = route.rules.some(({ backends }) => backends.some(({ role }) => role === 'stable'));
    const away = leads ? [] : elsewhere(shape, route).slice(0, 3);
    const advice = `Set \`route\` to the RouteTable that routes directly to Service ${sides.service}. UpstreamGroups and static Upstreams are not supported; use \`kube\` destinations.`;
    return [
      ended,
      ...refused,
      ...nameFindings(route, sides),
      ...servingFindings(shape, route),
      ...away.map((text) => routeFinding('gloo-indirect-destination', route, `: ${text}`, advice)),
    ];
  };

/** The name prefix of our rules. The Service name follows, because rollouts can share a route. */
const NAME = 'canary-rollout-preview-';

const isPreviewRoute = (route: unknown): boolean => textOf(fieldsOf(route)['name'])?.startsWith(NAME) === true;

/** The pointer to the only destination of our routes. */
const DESTINATION = `/routeAction/multi/destinations/0${UNDER}`;

const conditionOf = (cohort: Cohort): Fields =>
  cohort.kind === 'header'
    ? { name: cohort.name, value: cohort.value }
    : { name: 'Cookie', value: cookiePattern(cohort), regex: true };

interface Names {
  readonly namespace: string;
  readonly service: string;
  readonly to: string;
}

/** The destination at another Service. Subsets are those of stable's Upstream. null: it leads to none of the two. */
const pointed = (destination: Fields, { namespace, service, to }: Names): Json => {
  const { subset: _subset, ...whole } = destination;
  return namedBy(whole, { namespace, service, canaryService: to, companions: [] })?.renamed(to) ?? null;
};

/** Stable's entry of a route that sends it requests; null: there is none. */
const stableIn = (route: Fields, { namespace, service }: Omit<Names, 'to'>): Fields | null => {
  const { single, multi } = fieldsOf(route['routeAction']);
  const entries = isFields(single)
    ? [{ destination: single, weight: 1 }]
    : listOf(fieldsOf(multi)['destinations']).map(fieldsOf);
  const sides = { namespace, service, canaryService: null, companions: [] };
  const isStable = (entry: Fields): boolean =>
    Number(entry['weight'] ?? 0) > 0 && namedBy(fieldsOf(entry['destination']), sides)?.service === service;
  return entries.find(isStable) ?? null;
};

const hasKnownName = (destination: unknown): boolean =>
  (textOf(fieldsOf(fieldsOf(destination)['upstream'])['name']) ?? '').length <= LONGEST_NAME;

/** The Service that one of our routes currently references. */
const nowIn = (route: Fields, namespace: string): ReturnType<typeof namedBy> => {
  const [entry] = listOf(fieldsOf(fieldsOf(route['routeAction'])['multi'])['destinations']);
  const destination = fieldsOf(fieldsOf(entry)['destination']);
  const discovered = textOf(fieldsOf(destination['upstream'])['name']) ?? '';
  const service = discovered.slice(namespace.length + 1).replace(/-\d+$/, '');
  return namedBy(destination, { namespace, service, canaryService: null, companions: [] });
};

/** A route without matchers has the prefix `/` (projects/gateway/pkg/defaults/matchers.go). */
const routeFor = (route: Fields, entry: Fields, names: Names, cohort: Cohort): Json => {
  const matchers = listOf(route['matchers']).map(fieldsOf);
  const destination = pointed(fieldsOf(entry['destination']), names);
  return copyOf({
    ...route,
    name: `${NAME}${names.service}`,
    matchers: (matchers.length === 0 ? [{ prefix: '/' }] : matchers).map((matcher) => ({
      ...matcher,
      headers: [...listOf(matcher['headers']), conditionOf(cohort)],
    })),
    routeAction: { multi: { destinations: [{ ...entry, destination, weight: 1 }] } },
  });
};

const alreadyMatches = (route: Fields, name: unknown): boolean =>
  listOf(route['matchers'])
    .flatMap((matcher) => listOf(fieldsOf(matcher)['headers']))
    .some((header) => textOf(fieldsOf(header)['name'])?.toLowerCase() === String(name).toLowerCase());

/**
 * The first route that matches is used, and where Gloo orders those of several RouteTables, it does by paths and
 * methods alone: each of ours goes before the one that it copies. https://github.com/solo-io/gloo at v1.22.1
 * (projects/gateway/pkg/translator/converter.go, visit; projects/gloo/pkg/utils/sort_routes.go)
 */
const previewRulesOf = (shapes: readonly Shape[]): PreviewRules => {
  const placeOf = (object: KubeObject): { readonly path: readonly string[]; readonly routes: readonly Fields[] } => {
    const shape = shapes.find(({ kind }) => kind.kind === object.kind);
    return shape === undefined
      ? { path: [], routes: [] }
      : { path: ['spec', ...shape.path], routes: listOf(routesIn(shape, object)).map(fieldsOf) };
  };
  const open = (object: KubeObject, names: Names, cohort: Cohort): Result<readonly Operation[], string> => {
    const { path, routes } = placeOf(object);
    const found = routes.flatMap((route, index) => {
      const entry = isPreviewRoute(route) ? null : stableIn(route, names);
      return entry === null ? [] : [{ route, index, entry }];
    });
    const { name } = conditionOf(cohort);
    if (found.length === 0) return problem(`no rule routes to Service ${names.service}`);
    if (found.some(({ route }) => alreadyMatches(route, name)))
      return problem(`its rules already match on the header ${name}`);
    if (!found.every(({ entry }) => hasKnownName(pointed(fieldsOf(entry['destination']), names))))
      return problem(
        'it uses an Upstream, and the preview Upstream would get a truncated name that cannot be predicted',
      );
    // From the last on, so that no index moves before it is used.
    return ok(
      [...found]
        .reverse()
        .map(({ route, index, entry }) => addAt(`/${path.join('/')}/${index}`, routeFor(route, entry, names, cohort))),
    );
  };
  return {
    open: (object, service, to, cohort) =>
      open(object, { namespace: object.metadata.namespace ?? '', service, to }, cohort),
    address: (object, service) => {
      const { domains } = fieldsOf(fieldsOf(object['spec'])['virtualHost']);
      const names = { namespace: object.metadata.namespace ?? '', service };
      const route = placeOf(object).routes.find((one) => !isPreviewRoute(one) && stableIn(one, names) !== null);
      const matcher = fieldsOf(listOf(route?.['matchers'])[0]);
      return publicAddress(listOf(domains)[0], firstText(matcher, 'prefix', 'exact'));
    },
    rules: (object, service) => {
      const { path, routes } = placeOf(object);
      return routes.flatMap((route, index) => {
        if (route['name'] !== `${NAME}${service}`) return [];
        const at = `/${path.join('/')}/${index}`;
        const now = nowIn(route, object.metadata.namespace ?? '');
        return [
          {
            service: now?.service ?? '',
            identity: [testOf(`${at}/name`, `${NAME}${service}`)],
            point: (to) => (now === null ? [] : [addAt(`${at}${DESTINATION}`, now.renamed(to))]),
            remove: [removeAt(at)],
          },
        ];
      });
    },
    fields: (object, service) => [`${placeOf(object).path.join('.')}[${NAME}${service}]`],
  };
};

const rulesOf =
  (shape: Shape): Dialect['rules'] =>
  (object, sides) => {
    const where = ['spec', ...shape.path];
    const routes = routesIn(shape, object);
    if (!Array.isArray(routes)) return problem(`${where.join('.')} is not a list`);
    return readRules(routes, (route, index) => {
      if (isPreviewRoute(route)) return null;
      const text = `${where.join('.')}[${index}]`;
      const { routeAction, matchers, name } = fieldsOf(route);
      const action = fieldsOf(routeAction);
      const backends = backendsIn(action, `/${where.join('/')}/${index}/routeAction`, sides);
      if (backends === null)
        return `${text}.routeAction.multi.destinations is not a list of destinations with integer weights`;
      const form = isFields(action['single']) ? 'single' : null;
      return { index, text, signature: canonical([name, matchers]), backends, form };
    });
  };

const entryOf = (destination: Json, weight: number): Json => ({ destination, weight });

/** `multi` in place of `single`, or one more entry. */
const insert: Dialect['insert'] = (rule, stable, weights, sides) => {
  const destination = fieldsOf(stable.fields['destination']);
  const copied = namedBy(destination, sides)?.renamed(sides.canaryService ?? '') ?? {};
  if (rule.form === null)
    return [addAfter(stable, copyOf(stable.fields, { destination: copied, weight: weights.canary }))];
  const action = stable.at.slice(0, stable.at.lastIndexOf('/'));
  const destinations = [entryOf(copyOf(destination), weights.stable), entryOf(copied, weights.canary)];
  return [removeAt(stable.at), addAt(`${action}/multi`, { destinations })];
};

/** Back to `single`; where somebody has added a destination or options, the list stays, with the weights of both at stable. */
const close: NonNullable<Dialect['close']> = ({ backends }) => {
  const canaries = backends.filter(({ role }) => role === 'canary');
  const [stable, ...others] = backends.filter(({ role }) => role !== 'canary');
  if (stable?.role === 'stable' && others.length === 0 && stable.fields['options'] === undefined) {
    const action = stable.at.slice(0, stable.at.indexOf('/multi/'));
    return [removeAt(`${action}/multi`), addAt(`${action}/single`, copyOf(fieldsOf(stable.fields['destination'])))];
  }
  const [first] = backends.filter(({ role }) => role === 'stable');
  if (first === undefined) return null;
  const returned = canaries.reduce((sum, { weight }) => sum + weight, first.weight);
  return [
    ...(returned === first.weight ? [] : [addAt(first.weightAt, returned)]),
    ...[...canaries].reverse().map(({ at }) => removeAt(at)),
  ];
};

const rename: Dialect['rename'] = ({ at, fields }, sides) => {
  const renamed =
    sides.service === null ? null : namedBy(fieldsOf(fields['destination']), sides)?.renamed(sides.service);
  return renamed == null ? [] : [addAt(`${at}${UNDER}`, renamed)];
};

/** https://docs.solo.io/gloo-edge/latest/reference/api/ (WeightedDestination.weight: uint32; all of a route at 0 break the listener) */
const dialectOf = (shape: Shape): Dialect => ({
  kind: shape.kind,
  // Envoy refuses a route whose weights add up to more than 4294967295: dozens of these do not.
  limits: { relative: { largest: 100_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  rules: rulesOf(shape),
  insert,
  opens: ({ form }) => form !== null,
  remove: removeEntry,
  close,
  rename,
  check: checkOf(shape),
  status,
  fields: ({ text, form }, { service, canaryService }, multiplied) => {
    if (form !== null) return [`${text}.routeAction.single`, `${text}.routeAction.multi`];
    const list = `${text}.routeAction.multi.destinations`;
    return [`${list}[${canaryService}]`, multiplied ? `${list}[].weight` : `${list}[${service}].weight`];
  },
});

const API_VERSION = 'gateway.solo.io/v1';
const SHAPES: readonly Shape[] = [
  { kind: routeKind(API_VERSION, 'RouteTable', 'routetables'), path: ['routes'] },
  {
    kind: routeKind(API_VERSION, 'VirtualService', 'virtualservices', ['gloovirtualservice', 'gloovirtualservices']),
    path: ['virtualHost', 'routes'],
  },
];

const router = weightedRouter({
  name: 'gloo',
  title: 'Gloo Edge: RouteTable and VirtualService of gateway.solo.io',
  dialects: SHAPES.map(dialectOf),
  // Its status names no generation, so an acceptance may be that of the version before.
  rung: 'V0',
  settleMs: 10_000,
  writes: [
    '`routeAction.multi.destinations[].weight`',
    'an entry of `routeAction.multi.destinations` for the canary; `multi` in place of `single`, and back',
  ],
});

/** Gloo Edge: the weights of destinations in its own kinds. */
export const gloo: TrafficRouter = withPreviewRules(router, previewRulesOf(SHAPES));
