import { addAt, removeAt } from '../../kube/objects/json-patch.ts';
import type { TrafficRouter, UnsplitKind } from '../../ports/traffic-router.ts';
import { canonical, fieldsOf, isFields, listOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import type { Unsplit } from '../base/kinds.ts';
import { withPreview } from '../base/preview/sibling.ts';
import type { Backend, Dialect, Rule } from '../base/weighted/dialect.ts';
import { readEntries, readRules } from '../base/weighted/entries.ts';
import { sidesOf, weightedRouter } from '../base/weighted/router.ts';
import { ofRole } from '../base/weighted/rules.ts';
import { checkIngressRoute, checkIngressRouteTcp, checkTraefikService } from './check.ts';
import { previewRoute } from './preview.ts';
import { describe, kindOf, leadsIn, NO_LIST, shared } from './services.ts';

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

/** What a TraefikService is in place of a weighted one, with what helps. */
const OTHER_FORMS: Readonly<Record<string, string>> = {
  mirroring:
    'spec.mirroring copies requests and splits none: let its `name` be a weighted TraefikService (`kind: TraefikService`) that leads to the Service, and name that',
  highestRandomWeight:
    'spec.highestRandomWeight sends each client to one service: use spec.weighted for what is released',
  failover:
    'spec.failover splits nothing: let its `service` be a weighted TraefikService (`kind: TraefikService`) that leads to the Service, and name that',
};

/** For whoever looks for a route, and finds none but this. */
const otherForm: NonNullable<TrafficRouter['others']> = ({ kind, spec }) => {
  const [, wayOut] = Object.entries(OTHER_FORMS).find(([name]) => fieldsOf(spec)[name] !== undefined) ?? [];
  return kind === 'TraefikService' && wayOut !== undefined ? { whose: 'names it, but has no weights', wayOut } : null;
};

const serviceRules: Dialect['rules'] = (object, sides) => {
  const spec = fieldsOf(object['spec']);
  const { weighted } = spec;
  if (!isFields(weighted)) {
    const form = Object.keys(OTHER_FORMS).find((name) => spec[name] !== undefined);
    return problem(form === undefined ? 'spec.weighted is not there' : (OTHER_FORMS[form] ?? form));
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

/** Nobody has asked for the weights of UDP; objects of the old group may have nobody who reads them, and no status says so. */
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
  // `providersThrottleDuration`, 2 s unless it is set, may pass before a change is looked at; the change itself was in
  // force within 0.25 s on the stack.
  settleMs: 3000,
  writes: [
    '`spec.routes[].services[].weight` of an IngressRoute or IngressRouteTCP',
    '`spec.weighted.services[].weight` of a TraefikService',
    'an entry for the canary in the same list, while its weight is above 0',
  ],
});

/** Traefik's own kinds. None has a status. */
export const traefik: TrafficRouter = { ...withPreview(router, [previewRoute]), others: otherForm };
