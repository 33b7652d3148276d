import type { Finding } from '../../findings/finding.ts';
import { conditionOf } from '../../kube/objects/conditions.ts';
import { refText } from '../../kube/objects/objects.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import { cohortService } from '../../rollout/model/cohort.ts';
import type { Verification } from '../../rollout/model/traffic.ts';
import { canonical, countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { routeFinding, splitsConnections, stickyFinding } from '../base/findings.ts';
import { routeKind } from '../base/kinds.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import { shortened } from '../base/status.ts';
import type { Backend, Dialect, Route, Rule, Sides } from '../base/weighted/dialect.ts';
import { addAfter, copyOf, type Described, namedEntries, readEntries, roleOf } from '../base/weighted/entries.ts';
import { weightedRouter } from '../base/weighted/router.ts';
import { hasStable } from '../base/weighted/rules.ts';
import { isPreviewRoute, previewRules, servedAs } from './preview.ts';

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
const NO_LIST = 'is not a list of services with whole weights';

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

/** What Contour finds wrong is in a list beside the message. */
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
    return { kind: 'pending', waitingFor: `Contour to take ${name}` };
  if (valid['status'] === 'True') return null;
  // The rest of the route is served without the Service that is missing.
  if (isMissingService(valid))
    return {
      kind: 'pending',
      waitingFor: `Contour to find the Services of ${name} (${errorsOf(valid)})`,
      taken: true,
    };
  return { kind: 'refused', code: 'route-not-accepted', reason: `Contour refuses ${name}: ${errorsOf(valid)}` };
};

const acceptance = (route: Route, claimed: boolean): readonly Finding[] => {
  const valid = validOf(route);
  if (valid === null)
    return [
      routeFinding('route-not-accepted', route, ' has no status from Contour: does it run, and does the class fit?'),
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
      ` includes others, and its own routes do not lead to the Service`,
      `Name the HTTPProxy that does: ${names.map((name) => `httpproxy/${name}`).join(', ')}.`,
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
    'an entry for the canary in the same list',
  ],
});

/** Contour's own kind. */
export const contour: TrafficRouter = withPreviewRules(router, previewRules);
