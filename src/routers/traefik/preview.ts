import { copiedLabels } from '../../kube/objects/tracking.ts';
import { cookiePattern } from '../../rollout/model/cohort-text.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { countOf, type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import type { PreviewRoute } from '../base/preview/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { isService } from './services.ts';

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

/** Whether one request may be for both, as far as hosts and paths tell. */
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
export const previewRoute: PreviewRoute = {
  isOf: ({ kind }) => kind === 'IngressRoute',
  copy: (object, service, cohort) => {
    const all = routesOf(object);
    const routes = all.filter((route) => servicesTo(route, service).length > 0);
    if (routes.length === 0) return problem(`no route leads to Service ${service}`);
    const equal = equalTo(all, routes);
    if (equal >= 0)
      return problem(
        `spec.routes[${equal}] would have the same priority, and could lose the requests that meet both: write a higher \`priority\` into it`,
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
