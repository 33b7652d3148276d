import { addAt, type Operation, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { canonical, type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import type { PreviewRule, PreviewRules } from '../base/preview/dialect.ts';
import { firstText, previewSides, publicAddress } from '../base/preview/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { backendsOf, definitionsOf, isPreviewRoute, previewNames, previewOf } from './definitions.ts';
import { alreadyMatches, predicatesFor } from './predicates.ts';
import { isOutranked, rivalIn } from './route-priority.ts';

const specOf = (object: KubeObject): Fields => fieldsOf(object['spec']);
const routesOf = (object: KubeObject): readonly Fields[] => listOf(specOf(object)['routes']).map(fieldsOf);

/** What a group without routes means, which has to be written once ours are there. Nobody else writes it so. */
const EVERYTHING = { filters: [], methods: [], predicates: [] } as const;
const isEverything = (route: Fields): boolean => canonical(route) === canonical(EVERYTHING);

interface Led {
  readonly route: Fields;
  readonly index: number;
  /** The definition of stable that it leads to, and among how many; null: to none. */
  readonly backend: string | null;
  readonly backends: number;
}

/** Entries without any weight share alike. */
const ledIn = (object: KubeObject, stable: ReadonlySet<string>): readonly Led[] => {
  const routes = routesOf(object);
  return (routes.length === 0 ? [fieldsOf(EVERYTHING)] : routes).map((route, index) => {
    const own = listOf(route['backends']);
    const entries = (own.length === 0 ? listOf(specOf(object)['defaultBackends']) : own).map(fieldsOf);
    const isEven = entries.every(({ weight }) => Number(weight ?? 0) === 0);
    const found = entries.find(
      ({ backendName, weight }) => stable.has(textOf(backendName) ?? '') && (isEven || Number(weight ?? 0) > 0),
    );
    return { route, index, backend: textOf(found?.['backendName']), backends: entries.length };
  });
};

const predicatesIn = (route: Fields): readonly string[] =>
  listOf(route['predicates']).flatMap((one) => textOf(one) ?? []);

const routeFor = ({ route, backend, backends }: Led, cohort: Cohort): Fields => ({
  ...route,
  predicates: [...predicatesIn(route), ...predicatesFor(cohort, backends)],
  backends: [{ backendName: previewOf(backend ?? '') }],
});

/** A route for another Service that comes before this one, and would not before ours. */
const passedBy = (all: readonly Led[], { route, index, backends }: Led): Led | undefined => {
  const own = rivalIn(route, index);
  return all.find((other) => {
    const rival = rivalIn(other.route, other.index);
    return other.backend === null && rival.path === own.path && isOutranked(own, rival, backends + 1);
  });
};

/** All routes of ours in one piece: what had none has none again. */
const routesRule = (object: KubeObject, previews: ReadonlySet<string>): readonly PreviewRule[] => {
  const routes = routesOf(object);
  const ours = routes.flatMap((route, index) =>
    isPreviewRoute(route, previews) || isEverything(route) ? [{ route, at: `/spec/routes/${index}` }] : [],
  );
  if (ours.length === 0) return [];
  const identity = ours.flatMap(({ route, at }) =>
    isEverything(route)
      ? [testOf(at, EVERYTHING)]
      : listOf(route['backends']).map((entry, index) =>
          testOf(`${at}/backends/${index}/backendName`, textOf(fieldsOf(entry)['backendName'])),
        ),
  );
  const remove =
    ours.length === routes.length ? [removeAt('/spec/routes')] : [...ours].reverse().map(({ at }) => removeAt(at));
  return [{ service: null, identity, point: () => [], remove }];
};

/**
 * The route with most predicates is taken, wherever it stands. A second RouteGroup for the host would get a route of its own
 * that answers 404, and could come before a user's that has no more than the host: https://github.com/zalando/skipper at
 * v0.27.65 (dataclients/kubernetes/hosts.go, hostCatchAllRoutes).
 */
export const previewGroup: PreviewRules = {
  open: (object, service, to, cohort) => {
    const sides = previewSides(object, service, to);
    const [taken] = previewNames(object, sides);
    const stable = definitionsOf(object, sides).filter(({ role }) => role === 'stable');
    const all = ledIn(object, new Set(stable.map(({ name }) => name)));
    const led = all.filter(({ backend }) => backend !== null);
    if (taken !== undefined) return problem(`spec.backends defines ${taken} already`);
    if (led.length === 0) return problem(`no route leads to Service ${service}`);
    if (led.some(({ route }) => predicatesIn(route).some((text) => alreadyMatches(text, cohort))))
      return problem(`its routes ask for the header ${cohort.name} already`);
    const passed = led.flatMap((one) => passedBy(all, one) ?? []).at(0);
    if (passed !== undefined)
      return problem(
        `spec.routes[${passed.index}] has a path of the Service too and hardly more predicates, and would lose the requests that meet both: add \`Weight(${passed.backends + 1})\` to it`,
      );
    const used = new Set(led.map(({ backend }) => backend));
    const definitions = stable
      .filter(({ name }) => used.has(name))
      .map(({ name, fields }) => addAt('/spec/backends/-', copyOf(fields, { name: previewOf(name), serviceName: to })));
    const routes = led.map((one) => copyOf(routeFor(one, cohort)));
    const added: readonly Operation[] =
      routesOf(object).length === 0
        ? [addAt('/spec/routes', [copyOf(EVERYTHING), ...routes])]
        : routes.map((route) => addAt('/spec/routes/-', route));
    return ok([...definitions, ...added]);
  },
  address: (object, service) => {
    const stable = definitionsOf(object, previewSides(object, service, '')).filter(({ role }) => role === 'stable');
    const led = ledIn(object, new Set(stable.map(({ name }) => name))).find(({ backend }) => backend !== null);
    return publicAddress(listOf(specOf(object)['hosts'])[0], firstText(led?.route ?? {}, 'path', 'pathSubtree'));
  },
  rules: (object, service, preview) => {
    const previews = previewNames(object, previewSides(object, service, preview));
    const definitions = backendsOf(object).flatMap((fields, index): readonly PreviewRule[] => {
      const name = textOf(fields['name']) ?? '';
      const at = `/spec/backends/${index}`;
      if (!previews.has(name)) return [];
      return [
        {
          service: textOf(fields['serviceName']) ?? '',
          identity: [testOf(`${at}/name`, name)],
          point: (to) => [addAt(`${at}/serviceName`, to)],
          remove: [removeAt(at)],
        },
      ];
    });
    return [...routesRule(object, previews), ...definitions];
  },
  fields: (object, service) => [
    'spec.routes[]',
    ...definitionsOf(object, previewSides(object, service, ''))
      .filter(({ role }) => role === 'stable')
      .map(({ name }) => `spec.backends[${previewOf(name)}]`),
  ],
};
