import type { Finding } from '../../findings/finding.ts';
import { addAt, type Operation, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { canonical, type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { problem, type Result } from '../../util/units.ts';
import { routeFinding, stickyFinding } from '../base/findings.ts';
import { routeKind } from '../base/kinds.ts';
import type { Dialect, Route, Rule, Sides } from '../base/weighted/dialect.ts';
import { copyOf, type Described, type Listing, readEntries, readRules, removeEntry } from '../base/weighted/entries.ts';
import { hasStable, ofRole } from '../base/weighted/rules.ts';
import { canaryOf, type Definition, definitionsOf, isPreviewRoute, previewNames } from './definitions.ts';
import { addFirst, CONSISTENT_HASH, hasTraffic } from './predicates.ts';
import { outrankedInGroup } from './route-priority.ts';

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
    // Where somebody took the definition away, the entry is still ours, and gets it back.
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
    if (backends === null) return `${text} is not a list of backends with whole weights`;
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
      `: spec.backends defines ${taken.name} already, which the rollout would add for Service ${sides.canaryService}`,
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
        `: spec.routes[${index}] splits its requests by a Traffic() predicate, which does not go together with weights`,
        'Write the split as weights of its backends.',
      ),
    ];
  });

const stickyFindings = (route: Route, sides: Sides): readonly Finding[] =>
  definitionsOf(route.object, sides)
    .filter(({ role, fields }) => role === 'stable' && fields['algorithm'] === CONSISTENT_HASH)
    .map(({ name }) => stickyFinding(route, `the algorithm ${CONSISTENT_HASH} of backend ${name}`));

/** https://opensource.zalando.com/skipper/kubernetes/routegroups/ */
export const routeGroup: Dialect = {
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
