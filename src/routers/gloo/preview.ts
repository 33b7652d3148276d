import { addAt, type Operation, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { cookiePattern } from '../../rollout/model/cohort-text.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { type Json, ok, problem, type Result } from '../../util/units.ts';
import type { PreviewRules } from '../base/preview/dialect.ts';
import { firstText, publicAddress } from '../base/preview/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { LONGEST_NAME } from './check.ts';
import { namedBy, routesIn, type Shape, UNDER } from './destinations.ts';

/** Of the names of our routes: the Service follows, for objects that several rollouts share. */
const NAME = 'canary-rollout-preview-';

export const isPreviewRoute = (route: unknown): boolean => textOf(fieldsOf(route)['name'])?.startsWith(NAME) === true;

/** Where the one destination of our routes is. */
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

/** How one of our routes names its Service, whichever that is. */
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
 * The first route that matches is used, and where Gloo orders those of several RouteTables, it does by paths and methods
 * alone: each of ours stands before the one that it is a copy of. https://github.com/solo-io/gloo at v1.22.1
 * (projects/gateway/pkg/translator/converter.go, visit; projects/gloo/pkg/utils/sort_routes.go)
 */
export const previewRulesOf = (shapes: readonly Shape[]): PreviewRules => {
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
    if (found.length === 0) return problem(`no route leads to Service ${names.service}`);
    if (found.some(({ route }) => alreadyMatches(route, name)))
      return problem(`its routes ask for the header ${name} already`);
    if (!found.every(({ entry }) => hasKnownName(pointed(fieldsOf(entry['destination']), names))))
      return problem('it names an Upstream, and that of the preview has a name too long to know');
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
