import type { Finding } from '../../findings/finding.ts';
import { addAt, type Operation, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { copiedAnnotations, copiedLabels } from '../../kube/objects/tracking.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import type { Target } from '../../rollout/model/plan.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { canonical, type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { cannotPreview, routeFinding, stickyFinding } from '../base/findings.ts';
import { pathsOf, specOf } from '../base/ingress.ts';
import { routeKind } from '../base/kinds.ts';
import {
  firstText,
  type PreviewRoute,
  type PreviewRule,
  type PreviewRules,
  previewSides,
  publicAddress,
} from '../base/preview/dialect.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import { withPreview } from '../base/preview/sibling.ts';
import type { Dialect, Role, Route, Rule, Sides } from '../base/weighted/dialect.ts';
import {
  copyOf,
  type Described,
  type Listing,
  readEntries,
  readRules,
  removeEntry,
  roleOf,
} from '../base/weighted/entries.ts';
import { weightedRouter } from '../base/weighted/router.ts';
import { hasStable, ofRole } from '../base/weighted/rules.ts';
import { groupsOf, skipperIngress, WEIGHTS } from './ingress.ts';
import { addFirst, alreadyMatches, CONSISTENT_HASH, hasTraffic, predicatesFor } from './predicates.ts';
import { EXTRA, isExtraOutranked, isOutranked, OWN, outrankedInGroup, rivalIn } from './route-priority.ts';

const backendsOf = (object: KubeObject): readonly Fields[] =>
  listOf(fieldsOf(object['spec'])['backends']).map(fieldsOf);

/** The preview backend. It routes to stable while the preview is closed. */
const previewOf = (name: string): string => `${name}-preview`;

/** The names of those of this Service; none where there is no preview. */
const previewNames = (
  object: KubeObject,
  { preview, service }: Pick<Sides, 'preview' | 'service'>,
): ReadonlySet<string> => {
  const all = preview === undefined ? [] : backendsOf(object);
  const known = new Set(all.map(({ name }) => name));
  const stable = all.filter(({ serviceName }) => service !== null && serviceName === service);
  return new Set(stable.map(({ name }) => previewOf(textOf(name) ?? '')).filter((name) => known.has(name)));
};

/** Whether a route leads to the preview, open or closed. */
const isPreviewRoute = (route: unknown, previews: ReadonlySet<string>): boolean =>
  listOf(fieldsOf(route)['backends']).some((entry) => previews.has(textOf(fieldsOf(entry)['backendName']) ?? ''));

/** Routes name backends that the group defines; the canary's is a copy of stable's. */
const canaryOf = (name: string): string => `${name}-canary`;

interface Definition {
  readonly name: string;
  readonly at: string;
  readonly role: Role;
  readonly fields: Fields;
}

const definitionsOf = (object: KubeObject, sides: Sides): readonly Definition[] => {
  const namespace = object.metadata.namespace ?? sides.namespace;
  const previews = previewNames(object, sides);
  return backendsOf(object).flatMap((fields, index) => {
    const name = textOf(fields['name']);
    if (name === null || previews.has(name)) return [];
    const isService = ['service', '', null].includes(textOf(fields['type']));
    const service = textOf(fields['serviceName']);
    const role = roleOf(isService && service !== null ? { name: service, namespace } : null, sides);
    return [{ name, at: `/spec/backends/${index}`, role, fields }];
  });
};

const KIND = routeKind('zalando.org/v1', 'RouteGroup', 'routegroups');

/**
 * An absent weight is 0, and where all are 0 each gets the same.
 * https://github.com/zalando/skipper/blob/master/dataclients/kubernetes/traffic.go
 */
const EVEN_IF_ALL_ABSENT: Listing = {
  weight: 'weight',
  absent: (written) => (written.every((weight) => (weight ?? 0) === 0) ? 1 : 0),
};

const describe = (definitions: readonly Definition[]) => {
  const stables = definitions.filter(({ role }) => role === 'stable').map(({ name }) => name);
  return (entry: Fields): Described | null => {
    const name = textOf(entry['backendName']);
    if (name === null) return null;
    const defined = definitions.find((one) => one.name === name);
    const original = stables.find((stable) => canaryOf(stable) === name) ?? null;
    // If the definition was removed, the entry is still ours and the definition is restored.
    const role = defined?.role ?? (original === null ? 'foreign' : 'canary');
    const pair = role === 'canary' ? (original ?? name) : name;
    return { role, name, pair, key: name, identity: ['/backendName'] };
  };
};

/** Every list of backends with what it matches, and its text and pointer. */
const listsOf = (
  object: KubeObject,
  previews: ReadonlySet<string>,
): readonly (readonly [text: string, list: unknown, matches: unknown])[] => {
  const { defaultBackends, routes } = fieldsOf(object['spec']);
  const ofRoutes = listOf(routes).flatMap((route, index) => {
    const { backends, path, pathSubtree, pathRegexp, methods, predicates } = fieldsOf(route);
    if (backends === undefined || (Array.isArray(backends) && backends.length === 0)) return [];
    if (isPreviewRoute(route, previews)) return [];
    return [
      [`spec.routes[${index}].backends`, backends, [path, pathSubtree, pathRegexp, methods, predicates]] as const,
    ];
  });
  return [
    ...(defaultBackends === undefined ? [] : [['spec.defaultBackends', defaultBackends, null] as const]),
    ...ofRoutes,
  ];
};

const pointerOf = (text: string): string => `/${text.replaceAll('[', '/').replaceAll(']', '').replaceAll('.', '/')}`;

const rules = (object: KubeObject, sides: Sides): Result<readonly Rule[], string> => {
  const { backends: defined, routes } = fieldsOf(object['spec']);
  if (!Array.isArray(defined) || !defined.every(isFields)) return problem('spec.backends is not a list of backends');
  if (routes !== undefined && !Array.isArray(routes)) return problem('spec.routes is not a list');
  const describeEntry = describe(definitionsOf(object, sides));
  return readRules(listsOf(object, previewNames(object, sides)), ([text, list, matches], index) => {
    const backends = readEntries(list, pointerOf(text), describeEntry, EVEN_IF_ALL_ABSENT);
    if (backends === null) return `${text} is not a list of backends with integer weights`;
    return { index, text, signature: canonical(matches), backends, form: null };
  });
};

const define = ({ object, rules: all }: Route, sides: Sides): readonly Operation[] => {
  const definitions = definitionsOf(object, sides);
  const used = new Set(all.flatMap((rule) => ofRole(rule, 'stable').map(({ name }) => name)));
  return definitions
    .filter(({ name, role }) => role === 'stable' && used.has(name))
    .filter(({ name }) => !definitions.some((one) => one.name === canaryOf(name)))
    .map(({ name, fields }) =>
      addAt('/spec/backends/-', copyOf(fields, { name: canaryOf(name), serviceName: sides.canaryService })),
    );
};

const undefine = ({ object }: Route, sides: Sides): readonly Operation[] => {
  const definitions = definitionsOf(object, sides).filter(({ role }) => role === 'canary');
  return [
    ...definitions.flatMap(({ at, name }) => [
      testOf(`${at}/name`, name),
      testOf(`${at}/serviceName`, sides.canaryService),
    ]),
    ...[...definitions].reverse().map(({ at }) => removeAt(at)),
  ];
};

const nameFindings = (route: Route, sides: Sides): readonly Finding[] => {
  const definitions = definitionsOf(route.object, sides);
  const taken = definitions.find(
    ({ name, role }) =>
      role === 'canary' || definitions.some((one) => one.role === 'stable' && canaryOf(one.name) === name),
  );
  if (taken === undefined) return [];
  return [
    routeFinding(
      'route-name-conflict',
      route,
      `: spec.backends already defines ${taken.name}, the backend name needed for Service ${sides.canaryService}`,
      'Remove or rename it.',
    ),
  ];
};

const trafficFindings = (route: Route): readonly Finding[] =>
  listOf(fieldsOf(route.object['spec'])['routes']).flatMap((value, index) => {
    const predicates = listOf(fieldsOf(value)['predicates']).map(textOf);
    const isOurs = route.rules.some((rule) => hasStable(rule) && rule.text === `spec.routes[${index}].backends`);
    const isDefault =
      listOf(fieldsOf(value)['backends']).length === 0 &&
      route.rules.some((rule) => hasStable(rule) && rule.text === 'spec.defaultBackends');
    if (!(isOurs || isDefault) || !predicates.some((text) => hasTraffic(text ?? ''))) return [];
    return [
      routeFinding(
        'skipper-traffic-predicate',
        route,
        `: spec.routes[${index}] splits its requests by a Traffic() predicate, which cannot be combined with weights`,
        'Use backend weights instead.',
      ),
    ];
  });

const stickyFindings = (route: Route, sides: Sides): readonly Finding[] =>
  definitionsOf(route.object, sides)
    .filter(({ role, fields }) => role === 'stable' && fields['algorithm'] === CONSISTENT_HASH)
    .map(({ name }) => stickyFinding(route, `the algorithm ${CONSISTENT_HASH} of backend ${name}`));

/** https://opensource.zalando.com/skipper/kubernetes/routegroups/ */
const routeGroup: Dialect = {
  kind: KIND,
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  noneIfAbsent: true,
  rules,
  insert: (_rule, stable, { canary }) => [
    addFirst(stable, copyOf(stable.fields, { backendName: canaryOf(stable.name), weight: canary })),
  ],
  remove: removeEntry,
  rename: ({ at, pair }) => [addAt(`${at}/backendName`, pair)],
  define,
  undefine,
  check: (route, sides, claimed) =>
    claimed
      ? []
      : [
          ...nameFindings(route, sides),
          ...trafficFindings(route),
          ...outrankedInGroup(route),
          ...stickyFindings(route, sides),
        ],
  fields: (rule, _sides, multiplied) => [
    ...ofRole(rule, 'stable').map(({ name }) => `spec.backends[${canaryOf(name)}]`),
    ...ofRole(rule, 'stable').map(({ name }) => `${rule.text}[${canaryOf(name)}]`),
    multiplied ? `${rule.text}[].weight` : `${rule.text}[${ofRole(rule, 'stable')[0]?.name ?? ''}].weight`,
  ],
};

const groupSpecOf = (object: KubeObject): Fields => fieldsOf(object['spec']);
const routesOf = (object: KubeObject): readonly Fields[] => listOf(groupSpecOf(object)['routes']).map(fieldsOf);

/** The implicit route of a group without routes, made explicit once ours are added. The empty lists identify it as ours. */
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
    const entries = (own.length === 0 ? listOf(groupSpecOf(object)['defaultBackends']) : own).map(fieldsOf);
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
const previewGroup: PreviewRules = {
  open: (object, service, to, cohort) => {
    const sides = previewSides(object, service, to);
    const [taken] = previewNames(object, sides);
    const stable = definitionsOf(object, sides).filter(({ role }) => role === 'stable');
    const all = ledIn(object, new Set(stable.map(({ name }) => name)));
    const led = all.filter(({ backend }) => backend !== null);
    if (taken !== undefined) return problem(`spec.backends already defines ${taken}`);
    if (led.length === 0) return problem(`no rule routes to Service ${service}`);
    if (led.some(({ route }) => predicatesIn(route).some((text) => alreadyMatches(text, cohort))))
      return problem(`its rules already match on the header ${cohort.name}`);
    const passed = led.flatMap((one) => passedBy(all, one) ?? []).at(0);
    if (passed !== undefined)
      return problem(
        `spec.routes[${passed.index}] has an overlapping path and would lose requests that match both rules. Add \`Weight(${passed.backends + 1})\` to it`,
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
    return publicAddress(listOf(groupSpecOf(object)['hosts'])[0], firstText(led?.route ?? {}, 'path', 'pathSubtree'));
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

/** Routes of the Ingress itself, its weights, and what makes certificates of its own for each Ingress. */
const NOT_COPIED = /^(acme\.)?cert-manager\.io\/|^kubernetes\.io\/tls-acme$/;

/**
 * Predicates in the annotation are for all paths of an Ingress, and Skipper takes the route with most of them, whichever
 * object it is from: https://github.com/zalando/skipper at v0.27.65 (dataclients/kubernetes/ingress.go,
 * applyAnnotationPredicates; routing/matcher.go, leafWeight).
 */
const previewIngress: PreviewRoute = {
  isOf: ({ kind }) => kind === 'Ingress',
  boundBy: OWN,
  copy: (object, service, cohort) => {
    const { tls: _tls, defaultBackend: _default, ...spec } = specOf(object);
    const groups = groupsOf(object).filter(({ entries }) => entries.some((entry) => entry.service === service));
    const own = object.metadata.annotations?.[OWN] ?? '';
    const most = Math.max(0, ...groups.map(({ entries }) => entries.length));
    if (groups.length === 0) return problem(`no path routes to Service ${service}`);
    if (alreadyMatches(own, cohort)) return problem(`annotation ${OWN} already matches on the header ${cohort.name}`);
    if (isExtraOutranked(object, most + 1))
      return problem(
        `a route in annotation ${EXTRA} would lose requests that match both routes. Add \`Weight(${most + 1})\` to it`,
      );
    const annotations = Object.entries(copiedAnnotations(object)).filter(
      ([key]) => ![WEIGHTS, EXTRA].includes(key) && !NOT_COPIED.test(key),
    );
    const rules = (spec.rules ?? []).flatMap((rule) => {
      const paths = (rule.http?.paths ?? []).filter(({ backend }) => backend.service?.name === service);
      return paths.length === 0 ? [] : [{ ...rule, http: { ...rule.http, paths } }];
    });
    const predicates = [...(own === '' ? [] : [own]), ...predicatesFor(cohort, most)].join(' && ');
    return ok({
      labels: copiedLabels(object),
      annotations: { ...Object.fromEntries(annotations), [OWN]: predicates },
      fields: { spec: copyOf({ ...spec, rules }) },
    });
  },
  address: (object, service) => {
    const path = pathsOf(object).find((one) => one.service === service);
    return publicAddress(path?.host, path?.fields.path);
  },
  names: (copy) => pathsOf(copy).map(({ at, service = '' }) => [`${at}/backend/service/name`, service] as const),
};

const router = weightedRouter({
  name: 'skipper',
  title: 'Skipper: Ingress with backend weights, and RouteGroup',
  dialects: [skipperIngress, routeGroup],
  // Neither an Ingress nor a RouteGroup has a status of what Skipper made of it.
  rung: 'V0',
  // Each instance asks the API server every 3 s (source-poll-timeout) and then builds its routes.
  settleMs: 10_000,
  writes: [
    'Ingress: the annotation `zalando.org/backend-weights`, and a canary path for each stable path',
    'RouteGroup: `spec.routes[].backends` and `spec.defaultBackends`, and a definition in `spec.backends` for the canary',
  ],
});

const byIngress = withPreview(router, [previewIngress]);
const byGroup = withPreviewRules(router, previewGroup);

/** No preview is led by both at once. */
const byBoth: TrafficRouter = {
  ...router,
  check: (cache, target, original) => {
    const cohort = original === undefined ? target.preview?.cohort : undefined;
    const why = 'the rollout uses both an Ingress and a RouteGroup';
    const refused = cohort === undefined ? [] : target.routes.map((ref) => cannotPreview(ref, why, cohort));
    return [...router.check(cache, target, original), ...refused];
  },
};

const of = ({ routes }: Pick<Target, 'routes'>): TrafficRouter => {
  if (routes.every(({ kind }) => kind === 'Ingress')) return byIngress;
  return routes.every(({ kind }) => kind === 'RouteGroup') ? byGroup : byBoth;
};

/** Skipper, by its Ingress annotation or its own RouteGroup. */
export const skipper: TrafficRouter = {
  ...byIngress,
  ...(byIngress.preview === undefined
    ? {}
    : {
        preview: {
          ...byIngress.preview,
          address: (object, service) =>
            (object.kind === 'Ingress' ? byIngress : byGroup).preview?.address(object, service) ?? null,
        },
      }),
  creates: (target) => of(target).creates?.(target) ?? [],
  reads: (target) => of(target).reads(target),
  check: (cache, target, ...more) => of(target).check(cache, target, ...more),
  current: (cache, target, ...more) => of(target).current(cache, target, ...more),
  plan: (cache, target, ...more) => of(target).plan(cache, target, ...more),
  wayBack: (cache, target, ...more) => of(target).wayBack(cache, target, ...more),
  returns: (cache, target, ...more) => of(target).returns(cache, target, ...more),
  restore: (cache, target, ...more) => of(target).restore(cache, target, ...more),
  verify: (cache, target, ...more) => of(target).verify(cache, target, ...more),
  fields: (cache, target) => of(target).fields(cache, target),
};
