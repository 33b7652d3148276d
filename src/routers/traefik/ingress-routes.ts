import { addAt, removeAt } from '../../kube/objects/json-patch.ts';
import { canonical, fieldsOf, isFields, listOf } from '../../util/shape.ts';
import { problem } from '../../util/units.ts';
import type { Backend, Dialect, Rule } from '../base/weighted/dialect.ts';
import { readEntries, readRules } from '../base/weighted/entries.ts';
import { ofRole } from '../base/weighted/rules.ts';
import { checkIngressRoute, checkIngressRouteTcp } from './check.ts';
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

const rules: Dialect['rules'] = (object, sides) => {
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
export const leadsByRoutes: NonNullable<Dialect['leads']> = (object, sides) =>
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
export const ingressRoute: Dialect = {
  ...shared,
  kind: { ...kindOf('IngressRoute', 'ingressroutes'), yields: true },
  rules,
  close,
  leads: leadsByRoutes,
  check: checkIngressRoute,
};

export const ingressRouteTcp: Dialect = {
  ...shared,
  kind: kindOf('IngressRouteTCP', 'ingressroutetcps'),
  rules,
  close,
  leads: leadsByRoutes,
  check: checkIngressRouteTcp,
};
