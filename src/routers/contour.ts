import type { Finding } from '../findings/finding.ts';
import { conditionOf } from '../kube/objects/conditions.ts';
import { addAt, removeAt, testOf } from '../kube/objects/json-patch.ts';
import { type KubeObject, refText } from '../kube/objects/objects.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import { cohortService } from '../rollout/model/cohort.ts';
import { cookiePattern } from '../rollout/model/cohort-text.ts';
import type { Cohort, Verification } from '../rollout/model/traffic.ts';
import { canonical, countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../util/shape.ts';
import { type Json, ok, problem } from '../util/units.ts';
import { routeFinding, splitsConnections, stickyFinding } from './base/findings.ts';
import { routeKind } from './base/kinds.ts';
import { firstText, type PreviewRules, publicAddress } from './base/preview/dialect.ts';
import { withPreviewRules } from './base/preview/inline-rules.ts';
import { shortened } from './base/status.ts';
import type { Backend, Dialect, Route, Rule, Sides } from './base/weighted/dialect.ts';
import { addAfter, copyOf, type Described, namedEntries, readEntries, roleOf } from './base/weighted/entries.ts';
import { weightedRouter } from './base/weighted/router.ts';
import { hasStable } from './base/weighted/rules.ts';

/**
 * An entry that can name another Service. Headers may hold the name of the Service that they are for
 * (internal/dag/httpproxy_processor.go at v1.33.8, CONTOUR_SERVICE_NAME): other pods are to get what stable's do, a host above
 * all.
 */
const servedAs = (entry: Fields): Fields =>
  fieldsOf(JSON.parse(JSON.stringify(entry).replaceAll('%CONTOUR_SERVICE_NAME%', String(entry['name']))));

const routesOf = (object: KubeObject): readonly Fields[] => listOf(fieldsOf(object['spec'])['routes']).map(fieldsOf);
const servicesOf = (route: Fields): readonly Fields[] => listOf(route['services']).map(fieldsOf);
const conditionsIn = (route: Fields): readonly Fields[] => listOf(route['conditions']).map(fieldsOf);
const headersIn = (route: Fields): readonly Fields[] =>
  conditionsIn(route).flatMap(({ header }) => (header === undefined ? [] : [fieldsOf(header)]));

/**
 * `regex` is there since Contour 1.26 (changelogs/CHANGELOG-v1.26.0.md): to one before, a condition with nothing else would
 * be none, and lead everybody to the preview.
 */
const conditionsFor = (cohort: Cohort): readonly Fields[] => {
  const { kind, name, value } = cohort;
  return kind === 'header'
    ? [{ header: { name, exact: value } }]
    : [
        { header: { name: 'Cookie', contains: `${name}=${value}` } },
        { header: { name: 'Cookie', regex: cookiePattern(cohort) } },
      ];
};

/**
 * Routes have no name, so ours are identified by their condition and by an entry for their target Service, which stays
 * at weight 0.
 */
const isPreviewRoute = (route: unknown, to: string | null, cohort: Cohort | undefined): boolean => {
  const has = (wanted: Fields): boolean =>
    conditionsIn(fieldsOf(route)).some((one) => canonical(one) === canonical(wanted));
  return (
    cohort !== undefined &&
    servicesOf(fieldsOf(route)).some(({ name }) => name === to) &&
    conditionsFor(cohort).some(has)
  );
};

/** Services without any weight share alike. */
const stableIn = (route: Fields, service: string): Fields | null => {
  const split = servicesOf(route).filter(({ mirror }) => mirror !== true);
  const isEven = split.every(({ weight }) => Number(weight ?? 0) === 0);
  return split.find(({ name, weight }) => name === service && (isEven || Number(weight ?? 0) > 0)) ?? null;
};

const routeFor = (route: Fields, entry: Fields, to: string, cohort: Cohort): Json =>
  copyOf({
    ...route,
    conditions: [...conditionsIn(route), ...conditionsFor(cohort)],
    services: [
      { ...fieldsOf(servedAs(entry)), name: to, weight: 1 },
      { ...entry, weight: 0 },
      ...servicesOf(route).filter(({ mirror }) => mirror === true),
    ],
  });

/** Routes of one path and method: the one with most headers comes first, then that with most query parameters. */
const rankOf = (route: Fields): readonly [place: string, headers: number, parameters: number] => {
  const isMethod = ({ name }: Fields): boolean => name === ':method';
  const paths = conditionsIn(route).flatMap(({ prefix, exact, regex }) =>
    [prefix, exact, regex].some((one) => textOf(one)) ? [[prefix, exact, regex].map((one) => textOf(one) ?? '')] : [],
  );
  const path = paths.length === 0 ? [['/', '', '']] : paths;
  const headers = headersIn(route);
  return [
    canonical([path, headers.some(isMethod)]),
    headers.filter((header) => !isMethod(header)).length,
    conditionsIn(route).filter(({ queryParameter }) => queryParameter !== undefined).length,
  ];
};

/** Whether a route that leads elsewhere comes before this one, and would not come before its copy. */
const isPassed = (other: Fields, route: Fields, more: number): boolean => {
  const [[place, headers, parameters], [own, count, all]] = [rankOf(other), rankOf(route)];
  const isBefore = headers > count || (headers === count && parameters > all);
  const staysBefore = headers > count + more || (headers === count + more && parameters > all);
  return place === own && isBefore && !staysBefore;
};

/**
 * https://github.com/projectcontour/contour at v1.33.6 (internal/sorter/sorter.go, compareRoutesByMethodHeaderQueryParams): no
 * matter where in the list a route stands. A second HTTPProxy with the host would make both invalid.
 */
const previewRules: PreviewRules = {
  // Envoy may get a route before the cluster that it names, and answers 503 meanwhile (e2e/stack/README.md).
  standsClosedFirst: true,
  open: (object, service, to, cohort) => {
    const routes = routesOf(object);
    const found = routes.flatMap((route) => {
      const entry = stableIn(route, service);
      return entry === null ? [] : [{ route, entry }];
    });
    const added = conditionsFor(cohort);
    const header = cohort.kind === 'header' ? cohort.name : 'Cookie';
    const asks = ({ route }: { readonly route: Fields }): boolean =>
      headersIn(route).some(({ name }) => textOf(name)?.toLowerCase() === header.toLowerCase());
    if (found.length === 0) return problem(`no rule routes to Service ${service}`);
    if (found.some(asks)) return problem(`its rules already match on the header ${header}`);
    const passed = routes.findIndex(
      (other) => stableIn(other, service) === null && found.some(({ route }) => isPassed(other, route, added.length)),
    );
    if (passed >= 0)
      return problem(`spec.routes[${passed}] has an overlapping path and would lose requests that match both rules`);
    return ok(found.map(({ route, entry }) => addAt('/spec/routes/-', routeFor(route, entry, to, cohort))));
  },
  address: (object, service) => {
    const route = routesOf(object).find((one) => stableIn(one, service) !== null);
    const paths = conditionsIn(route ?? {}).flatMap((condition) => firstText(condition, 'prefix', 'exact') ?? []);
    return publicAddress(fieldsOf(fieldsOf(object['spec'])['virtualhost'])['fqdn'], paths[0]);
  },
  rules: (object, service, preview, cohort) =>
    routesOf(object).flatMap((route, index) => {
      if (!isPreviewRoute(route, preview, cohort)) return [];
      const at = `/spec/routes/${index}`;
      const entries = [preview, service].flatMap((name) => {
        const place = servicesOf(route).findIndex((one) => one['name'] === name && one['mirror'] !== true);
        return place < 0 ? [] : [{ name, at: `${at}/services/${place}`, weight: servicesOf(route)[place]?.['weight'] }];
      });
      return [
        {
          service: entries.find(({ weight }) => Number(weight ?? 0) > 0)?.name ?? '',
          identity: entries.map((entry) => testOf(`${entry.at}/name`, entry.name)),
          point: (to) => entries.map((entry) => addAt(`${entry.at}/weight`, entry.name === to ? 1 : 0)),
          remove: [removeAt(at)],
        },
      ];
    }),
  fields: () => ['spec.routes[]'],
};

// https://projectcontour.io/docs/1.33/config/api/

const HTTP_PROXY = routeKind('projectcontour.io/v1', 'HTTPProxy', 'httpproxies');

/** An HTTPProxy leads to Services of its own namespace only. */
const describe =
  (namespace: string, sides: Sides) =>
  (entry: Fields): Described | null => {
    const name = textOf(entry['name']);
    const port = countOf(entry['port']);
    if (name === null) return null;
    return {
      role: roleOf({ name, namespace }, sides),
      name,
      pair: canonical([port, entry['protocol'] ?? null]),
      key: canonical([name, port]),
      identity: ['/name', '/port'],
    };
  };

/**
 * A mirror is no part of the split: its weight is how much of the requests it gets a copy of. Where all others have weight
 * 0 or none, each gets as much as the next (internal/envoy/v3/route.go, weightedClusters; listener.go, TCPProxy).
 */
const backendsIn = (list: unknown, at: string, namespace: string, sides: Sides): readonly Backend[] | null => {
  const all = readEntries(list, at, describe(namespace, sides), { weight: 'weight', absent: () => 0 });
  const split = all?.filter(({ fields }) => fields['mirror'] !== true) ?? null;
  const isEven = split?.every(({ weight }) => weight === 0) === true;
  return isEven ? (split?.map((backend) => ({ ...backend, weight: 1 })) ?? null) : split;
};

const OF_CONNECTIONS = 'spec.tcpproxy.services';
const NO_LIST = 'is not a list of services with integer weights';

const rules: Dialect['rules'] = (object, sides) => {
  const { routes = [], tcpproxy } = fieldsOf(object['spec']);
  if (!Array.isArray(routes)) return problem('spec.routes is not a list');
  const namespace = object.metadata.namespace ?? sides.namespace;
  const found: Rule[] = [];
  for (const [index, route] of routes.entries()) {
    if (isPreviewRoute(route, cohortService(sides), sides.preview?.cohort)) continue;
    const text = `spec.routes[${index}].services`;
    const services = isFields(route) ? (route['services'] ?? []) : null;
    const backends = backendsIn(services, `/spec/routes/${index}/services`, namespace, sides);
    if (backends === null) return problem(`${text} ${NO_LIST}`);
    found.push({ index, text, signature: canonical(fieldsOf(route)['conditions'] ?? []), backends, form: null });
  }
  if (!isFields(tcpproxy)) return ok(found);
  const text = OF_CONNECTIONS;
  const backends = backendsIn(tcpproxy['services'] ?? [], '/spec/tcpproxy/services', namespace, sides);
  if (backends === null) return problem(`${text} ${NO_LIST}`);
  return ok([...found, { index: routes.length, text, signature: 'tcpproxy', backends, form: null }]);
};

const validOf = ({ object }: Pick<Route, 'object'>): Fields | null => conditionOf(object['status'], 'Valid');

/** Contour's error details are in a list next to the message. */
const errorsOf = (valid: Fields): string => {
  const errors = listOf(valid['errors']).map((error) => textOf(fieldsOf(error)['message']));
  return shortened([textOf(valid['message']), ...errors].filter((part) => part).join(': '));
};

const isMissingService = (valid: Fields): boolean => {
  const errors = listOf(valid['errors']).map(fieldsOf);
  return errors.length > 0 && errors.every(({ reason }) => reason === 'ServiceUnresolvedReference');
};

/** The condition `Valid` names the generation that it is about (internal/status). */
const status: NonNullable<Dialect['status']> = (route): Verification | null => {
  const valid = validOf(route);
  const name = refText(route.ref);
  if (valid === null || (countOf(valid['observedGeneration']) ?? 0) < (route.object.metadata.generation ?? 0))
    return { kind: 'pending', waitingFor: `Contour to accept ${name}` };
  if (valid['status'] === 'True') return null;
  // The rest of the route is served without the Service that is missing.
  if (isMissingService(valid))
    return {
      kind: 'pending',
      waitingFor: `Contour to resolve the Services of ${name} (${errorsOf(valid)})`,
      taken: true,
    };
  return { kind: 'refused', code: 'route-not-accepted', reason: `Contour rejected ${name}: ${errorsOf(valid)}` };
};

const acceptance = (route: Route, claimed: boolean): readonly Finding[] => {
  const valid = validOf(route);
  if (valid === null)
    return [
      routeFinding(
        'route-not-accepted',
        route,
        ' has no status from Contour. Check that Contour is running and that the ingress class matches',
      ),
    ];
  if (valid['status'] === 'True' || (claimed && isMissingService(valid))) return [];
  return [routeFinding('route-not-accepted', route, ` is not valid: ${errorsOf(valid)}`)];
};

const STICKY = ['Cookie', 'RequestHash'];

/** https://projectcontour.io/docs/1.33/config/request-routing/#load-balancing-strategy */
const stickiness = (route: Route, rule: Rule): readonly Finding[] => {
  const { routes, tcpproxy } = fieldsOf(route.object['spec']);
  const place = rule.signature === 'tcpproxy' ? tcpproxy : listOf(routes)[rule.index];
  const strategy = textOf(fieldsOf(fieldsOf(place)['loadBalancerPolicy'])['strategy']);
  if (strategy === null || !STICKY.includes(strategy)) return [];
  return [stickyFinding(route, `${rule.text}: loadBalancerPolicy ${strategy}`)];
};

const includeNames = (object: Route['object']): readonly string[] => {
  const { includes, tcpproxy } = fieldsOf(object['spec']);
  const all = [...listOf(includes), fieldsOf(tcpproxy)['include'], fieldsOf(tcpproxy)['includes']];
  return all.flatMap((include) => textOf(fieldsOf(include)['name']) ?? []).slice(0, 5);
};

const delegation = (route: Route): readonly Finding[] => {
  const names = includeNames(route.object);
  if (names.length === 0) return [];
  return [
    routeFinding(
      'route-delegates',
      route,
      ' only includes other HTTPProxies and does not route to the Service itself',
      `Set \`route\` to the HTTPProxy that does: ${names.map((name) => `httpproxy/${name}`).join(', ')}.`,
    ),
  ];
};

const check: NonNullable<Dialect['check']> = (route, _sides, claimed) => {
  const ours = route.rules.filter(hasStable);
  return [
    ...acceptance(route, claimed),
    ...(claimed ? [] : ours.flatMap((rule) => stickiness(route, rule))),
    ...(!claimed && ours.some(({ text }) => text === OF_CONNECTIONS) ? [splitsConnections(route)] : []),
    ...(claimed || ours.length > 0 ? [] : delegation(route)),
  ];
};

const insert: Dialect['insert'] = (_rule, stable, { canary }, { canaryService }) => [
  addAfter(stable, copyOf(servedAs(stable.fields), { name: canaryService, weight: canary })),
];

const dialect: Dialect = {
  kind: HTTP_PROXY,
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  noneIfAbsent: true,
  rules,
  ...namedEntries('name', ({ text }) => text),
  insert,
  check,
  status,
};

const router = weightedRouter({
  name: 'contour',
  title: 'Contour: HTTPProxy',
  dialects: [dialect],
  rung: 'V1',
  // From the patch to the first request at the new share: 10 ms on the stack. Envoys that lag behind get a second.
  settleMs: 1000,
  writes: [
    '`spec.routes[].services[].weight` and `spec.tcpproxy.services[].weight`',
    'a canary entry in the same list',
  ],
});

/** Contour's own kind. */
export const contour: TrafficRouter = withPreviewRules(router, previewRules);
