import type { RuleId } from '../../findings/catalog/index.ts';
import type { Finding } from '../../findings/finding.ts';
import { addAt, removeAt } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { ServiceHost } from '../../kube/objects/service-host.ts';
import { copiedLabels } from '../../kube/objects/tracking.ts';
import { APART, differingSettings, isSamePort } from '../../kube/objects/traefik-balancers.ts';
import type { RouteKind, TrafficRouter, UnsplitKind } from '../../ports/traffic-router.ts';
import { cookiePattern } from '../../rollout/model/cohort-text.ts';
import type { Cohort, StableRequirement } from '../../rollout/model/traffic.ts';
import { canonical, countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { type Json, ok, problem } from '../../util/units.ts';
import { routeFinding, splitsConnections } from '../base/findings.ts';
import type { Unsplit } from '../base/kinds.ts';
import type { PreviewRoute } from '../base/preview/dialect.ts';
import { withPreview } from '../base/preview/sibling.ts';
import { withSticky } from '../base/sticky/router.ts';
import type { Backend, Dialect, Route, Rule, Sides } from '../base/weighted/dialect.ts';
import { copyOf, type Described, namedEntries, readEntries, readRules, roleOf } from '../base/weighted/entries.ts';
import { sidesOf, weightedRouter } from '../base/weighted/router.ts';
import { ofRole } from '../base/weighted/rules.ts';
import { stickyTraefikService } from './sticky.ts';

// https://doc.traefik.io/traefik/reference/routing-configuration/kubernetes/crd/http/traefikservice/

const kindOf = (kind: string, plural: string): RouteKind => ({
  apiVersion: 'traefik.io/v1alpha1',
  kind,
  plural,
  aliases: [kind.toLowerCase(), plural],
  versions: ['v1alpha1'],
});

/** A name with an `@` is a service of another provider. */
const isService = (entry: Fields): boolean =>
  ['Service', '', null].includes(textOf(entry['kind'])) && !String(entry['name']).includes('@');

/** The Service that an entry leads to. */
const serviceOf = (entry: Fields, namespace: string): ServiceHost | null =>
  isService(entry) ? { name: textOf(entry['name']) ?? '', namespace: textOf(entry['namespace']) || namespace } : null;

/** A port is a number or a name; an entry for a TraefikService has none. */
const portOf = (entry: Fields): Json => countOf(entry['port']) ?? textOf(entry['port']);

const describe = (object: KubeObject, sides: Sides): ((entry: Fields) => Described | null) => {
  const namespace = object.metadata.namespace ?? sides.namespace;
  return (entry) => {
    const name = textOf(entry['name']);
    const port = portOf(entry);
    if (name === null) return null;
    return {
      role: roleOf(serviceOf(entry, namespace), sides),
      name,
      pair: canonical([port, entry['scheme'] ?? null]),
      key: canonical([isService(entry) ? 'Service' : entry['kind'], entry['namespace'] ?? namespace, name, port]),
      identity: ['/name', '/port'],
    };
  };
};

/** All kinds have a list of weighted services. The default weight is 1. */
const shared: Pick<Dialect, 'limits' | 'zeroWeightEntry' | 'insert' | 'remove' | 'rename' | 'fields'> = {
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  // A route with a Service without ready endpoints fails entirely, at any weight, unless Traefik runs with
  // `allowEmptyServices` (pkg/provider/kubernetes/crd/kubernetes_http.go, "no servers found"). So a possibly broken
  // canary must not stay in the list at weight 0.
  zeroWeightEntry: false,
  ...namedEntries('name', ({ text }) => text),
};

const NO_LIST = 'is not a list of services with integer weights';

/** Whether requests reach stable by one of these entries. */
const leadsIn = (list: readonly unknown[], object: KubeObject, sides: Sides): boolean =>
  list
    .map(fieldsOf)
    .some(
      (entry) =>
        entry['weight'] !== 0 &&
        roleOf(serviceOf(entry, object.metadata.namespace ?? sides.namespace), sides) === 'stable',
    );

// Facts without a link are from github.com/traefik/traefik at v3.7.10, pkg/provider/kubernetes/crd/kubernetes_http.go.

const PAGE = 'docs/routers/traefik.md';

type Report = (rule: RuleId, text: string, advice: string) => Finding;

const warner =
  (route: Route): Report =>
  (rule, text, advice) =>
    routeFinding(rule, route, `: ${text}`, advice, { severity: 'warning' });

/** Reports a side effect on stable's traffic as an error that `allow` can downgrade. */
const refuser =
  (route: Route): Report =>
  (rule, text, advice) =>
    routeFinding(rule, route, `: ${text}`, advice, { allow: `${route.ref.kind}/${route.ref.name}` });

/**
 * Measured on 3.7.10, at every weight. With `nativeLB` the only server is the Service's own address. The option is in
 * Traefik's static configuration, in an unknown namespace.
 */
const emptiness = (stables: readonly Backend[], warn: Report): readonly Finding[] =>
  stables.every(({ fields }) => fields['nativeLB'] === true)
    ? []
    : [
        warn(
          'traefik-empty-services',
          'Traefik returns 404 for all requests while no canary pod is ready, unless `providers.kubernetesCRD.allowEmptyServices` is enabled. Pre-flight cannot read that setting',
          `Check that it is enabled. The Helm chart enables it, but Traefik's own default is off (${PAGE}).`,
        ),
      ];

/** The setting that pins a client to a pod within one service. */
const holdOf = ({ sticky, strategy }: Fields): string | null => {
  if (fieldsOf(sticky)['cookie'] !== undefined) return 'sticky.cookie';
  return strategy === 'hrw' ? 'strategy hrw' : null;
};

/**
 * Only `weighted.sticky` pins a version. Below it, an unnamed cookie is named after the service, and a named one is
 * overwritten by whichever version responds (pkg/server/cookie, pkg/server/service/loadbalancer/sticky.go).
 */
const scattered = ({ text }: Rule, stables: readonly Backend[], report: Report): readonly Finding[] => {
  const hold = stables.map(({ fields }) => holdOf(fields)).find((one) => one !== null) ?? null;
  return hold === null
    ? []
    : [
        report(
          'traefik-pod-affinity',
          `${text} pins users to a pod with ${hold}, but not to a version. A user's requests can go to either version, and may return to a different pod`,
          `Use a TraefikService with \`weighted.sticky.cookie\`. See ${PAGE} for an example.`,
        ),
      ];
};

/** The canary's Service has no node ports: Traefik calls its pods by their own addresses then. */
const outside = ({ text }: Rule, stables: readonly Backend[], report: Report): readonly Finding[] =>
  stables.some(({ fields }) => fields['nodePortLB'] === true)
    ? [
        report(
          'traefik-node-port',
          `${text} has nodePortLB, but the canary Service has no node ports. Traefik could not reach it from outside the cluster`,
          'Run Traefik where it can reach pod IPs, or use another route.',
        ),
      ]
    : [];

/** https://doc.traefik.io/traefik/reference/routing-configuration/http/load-balancing/service/#sticky-sessions */
const held = (canaryService: string, warn: Report): Finding =>
  warn(
    'route-version-affinity',
    'spec.weighted.sticky.cookie pins users to the version that served them first, so weight changes affect only new users',
    `A rollback removes the backend ${canaryService} immediately, which returns its users to stable.`,
  );

/** Only warnings, because released versions accepted these settings. */
const checkTraefikService: NonNullable<Dialect['check']> = (route, { canaryService, sticky: cookie }, claimed) => {
  const warn = warner(route);
  const { sticky } = fieldsOf(fieldsOf(route.object['spec'])['weighted']);
  const isHeld = fieldsOf(sticky)['cookie'] !== undefined;
  if (claimed || canaryService === null) return [];
  return route.rules.flatMap((rule) => {
    const stables = ofRole(rule, 'stable');
    if (stables.length === 0) return [];
    return [
      ...emptiness(stables, warn),
      ...(cookie !== undefined ? [] : isHeld ? [held(canaryService, warn)] : scattered(rule, stables, warn)),
      ...outside(rule, stables, warn),
    ];
  });
};

// --- an IngressRoute's one service that becomes several --------------------------------

interface Reached {
  readonly rule: Rule;
  readonly backend: Backend;
}

/**
 * A service that is alone in its route is called after the route; one beside others after Service and port, however many
 * routes have it, and the last one's settings are those of all (fullServiceName).
 */
const merged = (route: Route, report: Report): readonly Finding[] => {
  const reached: readonly Reached[] = route.rules.flatMap((rule) =>
    ofRole(rule, 'stable').map((backend) => ({ rule, backend })),
  );
  return reached.flatMap((one, index) => {
    const before = reached.slice(0, index).find(({ backend }) => isSamePort(backend.fields, one.backend.fields));
    const isNew = [one, before].some((each) => each?.rule.backends.length === 1);
    const fields = before === undefined ? [] : differingSettings(before.backend.fields, one.backend.fields);
    if (before === undefined || !isNew || fields.length === 0) return [];
    return [
      report(
        'traefik-conflicting-settings',
        `${before.rule.text} and ${one.rule.text} route to Service ${one.backend.name} with different ${fields.join(', ')}. During the rollout, Traefik would apply one rule's settings to both`,
        APART,
      ),
    ];
  });
};

/** New to releases: what users on stable would notice is refused. */
const checkIngressRoute: NonNullable<Dialect['check']> = (route, { canaryService }, claimed) => {
  const refuse = refuser(route);
  const all = route.rules.flatMap((rule) => ofRole(rule, 'stable'));
  if (claimed || canaryService === null || all.length === 0) return [];
  return [
    ...emptiness(all, warner(route)),
    ...route.rules.flatMap((rule) => {
      const stables = ofRole(rule, 'stable');
      return [...scattered(rule, stables, refuse), ...outside(rule, stables, refuse)];
    }),
    ...merged(route, refuse),
  ];
};

const checkIngressRouteTcp: NonNullable<Dialect['check']> = (route, _sides, claimed) =>
  claimed
    ? []
    : [
        ...route.rules.flatMap((rule) => outside(rule, ofRole(rule, 'stable'), refuser(route))),
        splitsConnections(route),
      ];

/** Rules of version 2 have other names for the same: https://doc.traefik.io/traefik/v3.6/migrate/v2-to-v3-details/ */
const conditionOf = ({ kind, name, value }: Cohort, syntax: unknown): string => {
  const [whole, pattern] = syntax === 'v2' ? ['Headers', 'HeadersRegexp'] : ['Header', 'HeaderRegexp'];
  return kind === 'header'
    ? `${whole}(\`${name}\`, \`${value}\`)`
    : `${pattern}(\`Cookie\`, \`${cookiePattern({ kind, name, value })}\`)`;
};

const routesOf = (object: unknown): readonly Fields[] =>
  listOf(fieldsOf(fieldsOf(object)['spec'])['routes']).map(fieldsOf);

const leadsTo =
  (service: string, isAlone: boolean) =>
  (entry: Fields): boolean =>
    isService(entry) && entry['name'] === service && (isAlone || entry['weight'] !== 0);

const servicesTo = (route: Fields, service: string): readonly Fields[] => {
  const services = listOf(route['services']).map(fieldsOf);
  return services.filter(leadsTo(service, services.length === 1));
};

/** A rule without a priority has the length of its text (pkg/muxer/http, GetRulePriority). */
const priorityOf = ({ match, priority }: Fields): number => countOf(priority) || Buffer.byteLength(textOf(match) ?? '');

/** Rules come from the cluster, and looking for their end may need the square of their length. */
const LONGEST = 10_000;

const textsIn = (match: string, matcher: RegExp): readonly string[] =>
  [...match.slice(0, LONGEST).matchAll(matcher)].flatMap(([, texts = '']) =>
    [...texts.matchAll(/[`"]([^`"]*)[`"]/g)].map(([, text = '']) => text),
  );

/** Whether one request could match both, by host and path. */
const mayMeet = (one: string, other: string): boolean => {
  const isApart = (matcher: RegExp, meet: (a: string, b: string) => boolean): boolean => {
    const [all, others] = [textsIn(one, matcher), textsIn(other, matcher)];
    return all.length > 0 && others.length > 0 && !all.some((a) => others.some((b) => meet(a, b)));
  };
  if (/!/.test(one + other)) return true;
  return !(
    isApart(/\bHost\(([^)]*)\)/g, (a, b) => a === b) ||
    isApart(/\bPath(?:Prefix)?\(([^)]*)\)/g, (a, b) => a.startsWith(b) || b.startsWith(a))
  );
};

/** A route for another Service that would have the priority of one of ours: of the two Traefik takes any (pkg/muxer/http, Less). */
const equalTo = (all: readonly Fields[], own: readonly Fields[]): number =>
  all.findIndex(
    (other) =>
      !own.includes(other) &&
      own.some(
        (route) =>
          priorityOf(other) === priorityOf(route) + 1 &&
          mayMeet(textOf(other['match']) ?? '', textOf(route['match']) ?? ''),
      ),
  );

const routeFor = (route: Fields, service: string, cohort: Cohort): Fields => ({
  ...route,
  match: `(${textOf(route['match']) ?? ''}) && ${conditionOf(cohort, route['syntax'])}`,
  // With the length of its text it would outrank longer paths that lead elsewhere.
  priority: priorityOf(route) + 1,
  services: servicesTo(route, service).map(({ weight: _weight, sticky: _sticky, ...entry }) => entry),
});

/** https://doc.traefik.io/traefik/reference/routing-configuration/kubernetes/crd/http/ingressroute/ */
const previewRoute: PreviewRoute = {
  isOf: ({ kind }) => kind === 'IngressRoute',
  copy: (object, service, cohort) => {
    const all = routesOf(object);
    const routes = all.filter((route) => servicesTo(route, service).length > 0);
    if (routes.length === 0) return problem(`no rule routes to Service ${service}`);
    const equal = equalTo(all, routes);
    if (equal >= 0)
      return problem(
        `spec.routes[${equal}] would have the same priority and could lose requests that match both rules. Raise its \`priority\``,
      );
    const spec = copyOf({
      ...fieldsOf(object['spec']),
      routes: routes.map((route) => routeFor(route, service, cohort)),
    });
    return ok({ labels: copiedLabels(object), fields: { spec } });
  },
  address: (object, service) => {
    const [route] = routesOf(object).filter((one) => servicesTo(one, service).length > 0);
    const match = textOf(route?.['match']) ?? '';
    const [, host] = /\bHost\(`([^`]+)`/.exec(match) ?? [];
    const [, path = '/'] = /\bPath(?:Prefix)?\(`([^`]+)`/.exec(match) ?? [];
    return host === undefined ? null : `${host}${path}`;
  },
  names: (copy) =>
    routesOf(copy).flatMap((route, at) =>
      listOf(route['services']).map(
        (entry, index) => [`/spec/routes/${at}/services/${index}/name`, textOf(fieldsOf(entry)['name']) ?? ''] as const,
      ),
    ),
};

/** The form of a rule whose only service has the weight 0, to put that back. */
const ALONE_WITH_ZERO = 'alone with a weight of 0';

/**
 * Nobody reads the weight of a service that is alone: it is no balancer then, but the service itself
 * (github.com/traefik/traefik v3.7.10, pkg/provider/kubernetes/crd: kubernetes_http.go, kubernetes_tcp.go,
 * `len(route.Services)`). A 0 counts as if it were not there.
 */
const counted = (backends: readonly Backend[]): Pick<Rule, 'backends' | 'form'> => {
  const [only, ...others] = backends;
  return only === undefined || others.length > 0 || only.weight > 0
    ? { backends, form: null }
    : { backends: [{ ...only, weight: 1, written: null }], form: ALONE_WITH_ZERO };
};

/** Only if the service will be alone again: beside what somebody has added since, a 0 would count. */
const close: NonNullable<Dialect['close']> = (rule) => {
  const [only, ...others] = ofRole(rule, 'stable');
  if (only === undefined || others.length > 0 || ofRole(rule, 'foreign').length > 0) return null;
  return [addAt(only.weightAt, 0), ...[...ofRole(rule, 'canary')].reverse().map(({ at }) => removeAt(at))];
};

const routeRules: Dialect['rules'] = (object, sides) => {
  const list = fieldsOf(object['spec'])['routes'] ?? [];
  if (!Array.isArray(list)) return problem('spec.routes is not a list');
  return readRules(list, (route, index) => {
    const text = `spec.routes[${index}].services`;
    const services = isFields(route) ? (route['services'] ?? []) : null;
    const backends = readEntries(services, `/spec/routes/${index}/services`, describe(object, sides));
    if (backends === null) return `${text} ${NO_LIST}`;
    const { match, priority } = fieldsOf(route);
    return { index, text, signature: canonical([match, priority]), ...counted(backends) };
  });
};

/** Also where the list cannot be read as one of weights. */
const leadsByRoutes: NonNullable<Dialect['leads']> = (object, sides) =>
  listOf(fieldsOf(object['spec'])['routes'])
    .map((route) => listOf(fieldsOf(route)['services']))
    .some((services) => {
      const [only, ...others] = services;
      return leadsIn(others.length > 0 ? services : [{ ...fieldsOf(only), weight: 1 }], object, sides);
    });

/**
 * The documents have `weight` for TraefikServices only. Traefik makes the same balancer of an IngressRoute's services as of a
 * TraefikService's, from 2.10 on, which is the first to read this group (kubernetes_http.go, buildServicesLB).
 */
const ingressRoute: Dialect = {
  ...shared,
  kind: { ...kindOf('IngressRoute', 'ingressroutes'), yields: true },
  rules: routeRules,
  close,
  leads: leadsByRoutes,
  check: checkIngressRoute,
};

const ingressRouteTcp: Dialect = {
  ...shared,
  kind: kindOf('IngressRouteTCP', 'ingressroutetcps'),
  rules: routeRules,
  close,
  leads: leadsByRoutes,
  check: checkIngressRouteTcp,
};

/** Advice for each unweighted form of TraefikService. */
const OTHER_FORMS: Readonly<Record<string, string>> = {
  mirroring:
    'spec.mirroring does not split traffic. Point its `name` at a weighted TraefikService (`kind: TraefikService`) for the Service, and set `route` to that',
  highestRandomWeight: 'spec.highestRandomWeight pins each client to one service. Use spec.weighted instead',
  failover:
    'spec.failover does not split traffic. Point its `service` at a weighted TraefikService (`kind: TraefikService`) for the Service, and set `route` to that',
};

/** Explains an unusable TraefikService when auto-detection finds no route. */
const otherForm: NonNullable<TrafficRouter['others']> = ({ kind, spec }) => {
  const [, wayOut] = Object.entries(OTHER_FORMS).find(([name]) => fieldsOf(spec)[name] !== undefined) ?? [];
  return kind === 'TraefikService' && wayOut !== undefined
    ? { whose: 'references it, but has no weights', wayOut }
    : null;
};

const serviceRules: Dialect['rules'] = (object, sides) => {
  const spec = fieldsOf(object['spec']);
  const { weighted } = spec;
  if (!isFields(weighted)) {
    const form = Object.keys(OTHER_FORMS).find((name) => spec[name] !== undefined);
    return problem(form === undefined ? 'spec.weighted is missing' : (OTHER_FORMS[form] ?? form));
  }
  const backends = readEntries(weighted['services'] ?? [], '/spec/weighted/services', describe(object, sides));
  const text = 'spec.weighted.services';
  return backends === null
    ? problem(`${text} ${NO_LIST}`)
    : ok([{ index: 0, text, signature: 'weighted', backends, form: null }]);
};

/** Whatever form it has: what copies of requests go to (`mirroring.mirrors`) answers nobody. */
const leadsByService: NonNullable<Dialect['leads']> = (object, sides) => {
  const { weighted, highestRandomWeight, mirroring, failover } = fieldsOf(object['spec']);
  const { service, fallback } = fieldsOf(failover);
  const lists = [weighted, highestRandomWeight].flatMap((form) => listOf(fieldsOf(form)['services']));
  return leadsIn([...lists, mirroring, service, fallback], object, sides);
};

const traefikService: Dialect = {
  ...shared,
  kind: kindOf('TraefikService', 'traefikservices'),
  rules: serviceRules,
  leads: leadsByService,
  check: checkTraefikService,
};

/** Traefik 2.10 and 2.11 read both groups. https://doc.traefik.io/traefik/migrate/v2-to-v3-details/ */
const OLD_GROUP = 'traefik.containo.us/v1alpha1';

const unsplitOf = (type: UnsplitKind, leads: typeof leadsByRoutes): Unsplit => ({
  kind: type,
  leads: (object, service) => leads(object, sidesOf(service)) === true,
});

/** UDP weights are not supported. Objects of the legacy group may have no controller, and no status shows it. */
const UNSPLIT: readonly Unsplit[] = [
  unsplitOf(kindOf('IngressRouteUDP', 'ingressrouteudps'), leadsByRoutes),
  ...['IngressRoute', 'IngressRouteTCP', 'IngressRouteUDP'].map((kind) =>
    unsplitOf({ ...kindOf(kind, `${kind.toLowerCase()}s`), apiVersion: OLD_GROUP }, leadsByRoutes),
  ),
  unsplitOf({ ...kindOf('TraefikService', 'traefikservices'), apiVersion: OLD_GROUP }, leadsByService),
];

const router = weightedRouter({
  name: 'traefik',
  title: 'Traefik: IngressRoute, TraefikService and IngressRouteTCP',
  dialects: [ingressRoute, traefikService, ingressRouteTcp],
  unsplit: UNSPLIT,
  rung: 'V0',
  // `providersThrottleDuration` (default 2s) can delay a change. On the e2e stack, the change itself took under 0.25s.
  settleMs: 3000,
  writes: [
    '`spec.routes[].services[].weight` of an IngressRoute or IngressRouteTCP',
    '`spec.weighted.services[].weight` of a TraefikService',
    'a canary entry in the same list, while its weight is above 0',
  ],
});

/** Stable stays in the list at weight 0 (pkg/provider/kubernetes/crd/kubernetes_http.go, "no servers found"). */
const NEEDS_READY_STABLE: StableRequirement = {
  controller: 'Traefik',
  status: 404,
  unless: '`providers.kubernetesCRD.allowEmptyServices` is enabled',
};

const fullRouter = withSticky(withPreview(router, [previewRoute]), stickyTraefikService(serviceRules));

/** Traefik's own kinds. None has a status. */
export const traefik: TrafficRouter = {
  ...fullRouter,
  abilities: { ...fullRouter.abilities, needsReadyStable: NEEDS_READY_STABLE },
  others: otherForm,
};
