import { addAt, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { cookiePattern } from '../../rollout/model/cohort-text.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { canonical, type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { type Json, ok, problem } from '../../util/units.ts';
import { firstText, type PreviewRules, publicAddress } from '../base/preview/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';

/**
 * An entry that can name another Service. Headers may hold the name of the Service that they are for
 * (internal/dag/httpproxy_processor.go at v1.33.8, CONTOUR_SERVICE_NAME): other pods are to get what stable's do, a host above
 * all.
 */
export const servedAs = (entry: Fields): Fields =>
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
 * A route has no name, so that ours are told by their condition, and by an entry of the Service that they lead to, which stays
 * in them with weight 0.
 */
export const isPreviewRoute = (route: unknown, to: string | null, cohort: Cohort | undefined): boolean => {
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
export const previewRules: PreviewRules = {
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
    if (found.length === 0) return problem(`no route leads to Service ${service}`);
    if (found.some(asks)) return problem(`its routes ask for the header ${header} already`);
    const passed = routes.findIndex(
      (other) => stableIn(other, service) === null && found.some(({ route }) => isPassed(other, route, added.length)),
    );
    if (passed >= 0)
      return problem(
        `spec.routes[${passed}] has a path of the Service too, and would lose the requests that meet both`,
      );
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
