import type { Finding } from '../../findings/finding.ts';
import { addAt, annotationPath, type Operation, pointerPart, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { canonical, countOf, type Fields, fieldsOf, textOf } from '../../util/shape.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { routeFinding, stickyFinding } from '../base/findings.ts';
import { hasClass, ingressKind, pathsOf, specOf } from '../base/ingress.ts';
import { DECODED, decodedFrom, encodeAnnotation, textBack, weightBack } from '../base/weighted/annotation.ts';
import type { Backend, Dialect, Role, Route, Rule, Sides } from '../base/weighted/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { ofRole } from '../base/weighted/rules.ts';
import { CONSISTENT_HASH, hasTraffic } from './predicates.ts';
import { outrankedByExtra } from './route-priority.ts';

/** One path of a rule, with every backend that is written for it. */
interface Group {
  /** `spec.rules[0].http.paths[/]` */
  readonly text: string;
  readonly signature: string;
  readonly entries: readonly { readonly service: string; readonly at: string; readonly fields: Fields }[];
  /** A Service that is there more than once: only one of them would get its weight. */
  readonly twice: string | null;
}

const QUOTED_LIMIT = 100;

/**
 * Paths of the same text in one rule are a split, whatever their types are.
 * https://github.com/zalando/skipper/blob/master/dataclients/kubernetes/ingressv1.go (computeBackendWeightsV1)
 */
export const groupsOf = (object: KubeObject): readonly Group[] => {
  const groups = new Map<string, Omit<Group, 'twice'>>();
  for (const { rule, host, service, at, fields } of pathsOf(object)) {
    if (service === undefined) continue;
    const { path = '' } = fields;
    const entries = [...(groups.get(`${rule} ${path}`)?.entries ?? []), { service, at, fields }];
    const text = `spec.rules[${rule}].http.paths[${path.slice(0, QUOTED_LIMIT)}]`;
    groups.set(`${rule} ${path}`, { text, signature: canonical([host, path]), entries });
  }
  return [...groups.values()].map((group) => {
    const names = group.entries.map(({ service }) => service);
    return { ...group, twice: names.find((name, at) => names.indexOf(name) !== at) ?? null };
  });
};

/** Stable, the canary and each Service that shares a path with stable, or with one that does: one weight counts for all. */
const sharing = (groups: readonly Group[], stable: string, canary: string | null): ReadonlySet<string> => {
  const found = new Set([stable, ...(canary === null ? [] : [canary])]);
  for (let before = 0; before < found.size; ) {
    before = found.size;
    for (const { entries } of groups)
      if (entries.some(({ service }) => found.has(service))) for (const { service } of entries) found.add(service);
  }
  return found;
};

const ENTRY = /^\/spec\/rules\/(\d+)\/http\/paths\/(\d+)$/;

/** From the end of each list on, so that places are still those that were read; what goes goes before what comes. */
const lastFirst = (operations: readonly Operation[]): readonly Operation[] => {
  const rank = ({ path, op }: Operation): readonly [number, number, number] => {
    const [, rule, entry] = ENTRY.exec(path) ?? [];
    return [Number(rule), Number(entry), op === 'remove' ? 1 : 0];
  };
  return [...operations].sort((one, other) => {
    const [a, b] = [rank(one), rank(other)];
    return b[0] - a[0] || b[1] - a[1] || b[2] - a[2];
  });
};

const distinct = (operations: readonly Operation[]): readonly Operation[] => [
  ...new Map(operations.map((operation) => [canonical(operation), operation])).values(),
];

/**
 * The changes of all paths as one patch: paths of one list share its places, and all share the annotation. A text that is
 * put back outranks changes of single weights.
 */
const encodeWeights = (
  object: KubeObject,
  key: string,
  operations: readonly Operation[],
  exact: boolean,
): readonly Operation[] => {
  const isMove = ({ path, op }: Operation): boolean => op !== 'test' && ENTRY.test(path);
  const isText = ({ path, op }: Operation): boolean => op !== 'test' && path === annotationPath(key);
  const isWeight = ({ path }: Operation): boolean => path.startsWith(`${DECODED}/`);
  const moves = lastFirst(distinct(operations.filter(isMove)));
  const texts = distinct(operations.filter(isText));
  const weights = texts.length > 0 ? [] : operations.filter(isWeight);
  const others = distinct(operations.filter((one) => !isMove(one) && !isText(one) && !isWeight(one)));
  return [...encodeAnnotation(object, key, [...others, ...weights], exact), ...moves, ...texts];
};

/** https://opensource.zalando.com/skipper/kubernetes/ingress-usage/#blue-green-deployments */
export const WEIGHTS = 'zalando.org/backend-weights';
const ALGORITHM = 'zalando.org/skipper-loadbalancer';
const PREDICATE = 'zalando.org/skipper-predicate';
/** The text is saved with each path in the state of the rollout. */
const TEXT_LIMIT = 4000;

const weightAtOf = (service: string): string => `${DECODED}/${pointerPart(service)}`;

/** The weights of the annotation by Service; one for the whole Ingress. */
type Weights = ReadonlyMap<string, number>;

const weightsOf = (object: KubeObject, names: ReadonlySet<string>): Result<Weights, string> => {
  const text = object.metadata.annotations?.[WEIGHTS];
  if (text === undefined) return ok(new Map());
  if (text.length > TEXT_LIMIT) return problem(`annotation ${WEIGHTS} is longer than ${TEXT_LIMIT} characters`);
  const decoded = decodedFrom(object, WEIGHTS);
  if (decoded === null) return problem(`annotation ${WEIGHTS} is not a JSON object`);
  const found = new Map<string, number>();
  for (const name of names) {
    if (!Object.hasOwn(decoded, name)) continue;
    const weight = countOf(decoded[name]);
    if (weight === null) return problem(`annotation ${WEIGHTS}: the weight of ${name} is not an integer`);
    found.set(name, weight);
  }
  return ok(found);
};

/** An absent weight is 0, and where all of a path are 0 each gets the same. */
const countsIn = (weights: Weights) => {
  const isEven = [...weights.values()].every((weight) => weight === 0);
  return (service: string): number => (isEven ? 1 : (weights.get(service) ?? 0));
};

const backendOf = (service: string, role: Role, weights: Weights) => ({
  role,
  name: service,
  weightAt: weightAtOf(service),
  weight: countsIn(weights)(service),
  written: weights.get(service) ?? null,
  key: service,
  pair: '',
});

/** A path's backends, and all backends whose weights are proportional to theirs. */
const backendsOf = (group: Group, shared: ReadonlySet<string>, weights: Weights, sides: Sides): readonly Backend[] => {
  const own = group.entries
    .filter(({ service }) => service === sides.service || service === sides.canaryService)
    .map(({ service, at, fields }) => ({
      ...backendOf(service, service === sides.service ? 'stable' : 'canary', weights),
      at,
      identity: [testOf(`${at}/backend/service/name`, service)],
      fields,
    }));
  const others = [...shared].filter((service) => service !== sides.service && service !== sides.canaryService);
  return [
    ...own,
    ...others.map((service) => ({
      ...backendOf(service, 'foreign', weights),
      at: weightAtOf(service),
      identity: [],
      fields: {},
    })),
  ];
};

const rules = (object: KubeObject, sides: Sides): Result<readonly Rule[], string> => {
  const inNamespace = (object.metadata.namespace ?? sides.namespace) === sides.namespace;
  if (!inNamespace || sides.service === null) return ok([]);
  const groups = groupsOf(object);
  const shared = sharing(groups, sides.service, sides.canaryService);
  const weights = weightsOf(object, shared);
  if (!weights.ok) return weights;
  const twice = groups.find(({ twice: service }) => service !== null && shared.has(service));
  if (twice !== undefined) return problem(`${twice.text} lists Service ${twice.twice} more than once`);
  const ours = groups.filter(({ entries }) =>
    entries.some(({ service }) => service === sides.service || service === sides.canaryService),
  );
  const text = object.metadata.annotations?.[WEIGHTS] ?? null;
  return ok(
    ours.map((group, index) => ({
      index,
      text: group.text,
      signature: group.signature,
      backends: backendsOf(group, shared, weights.value, sides),
      form: { text },
    })),
  );
};

const removeOf = ({ at, weightAt }: Backend): readonly Operation[] => [removeAt(at), removeAt(weightAt)];

/** The annotation as it was, absent or in the same text, if it is that but for the weights of the rollout. */
const close: NonNullable<Dialect['close']> = (rule, record, object) => {
  const canaries = ofRole(rule, 'canary');
  const weights = rule.backends.flatMap((backend) => {
    if (backend.role === 'canary') return [removeAt(backend.weightAt)];
    const known = backend.role === 'stable' ? record.stable[0] : record.foreign.find(({ key }) => key === backend.key);
    return known === undefined ? [] : weightBack(backend, known);
  });
  const before = textOf(fieldsOf(record.form)['text']);
  const text = textBack(object, { key: WEIGHTS, root: DECODED, before }, weights);
  return text === null ? null : [...canaries.map(({ at }) => removeAt(at)), ...text];
};

const isDefault = (object: KubeObject, { service }: Sides): boolean =>
  specOf(object).defaultBackend?.service?.name === service;

const defaultFindings = (route: Route, sides: Sides): readonly Finding[] => {
  const { service } = sides;
  if (!isDefault(route.object, sides)) return [];
  return [
    routeFinding(
      'route-default-backend',
      route,
      `: spec.defaultBackend routes to Service ${service}, but only paths can be split`,
      'Replace it with a rule for the path `/`.',
    ),
  ];
};

const predicateFindings = (route: Route): readonly Finding[] =>
  hasTraffic(route.object.metadata.annotations?.[PREDICATE] ?? '')
    ? [
        routeFinding(
          'skipper-traffic-predicate',
          route,
          `: annotation ${PREDICATE} has a Traffic() predicate, which cannot be combined with weights`,
          `Use weights in ${WEIGHTS} instead.`,
        ),
      ]
    : [];

const stickyFindings = (route: Route): readonly Finding[] =>
  route.object.metadata.annotations?.[ALGORITHM] === CONSISTENT_HASH
    ? [stickyFinding(route, `${CONSISTENT_HASH} in annotation ${ALGORITHM}`)]
    : [];

/** How many backends share the path of a rule. */
const countOfPath = (object: KubeObject) => {
  const groups = groupsOf(object);
  return ({ signature }: Rule): number => groups.find((one) => one.signature === signature)?.entries.length ?? 1;
};

const isOf = (object: KubeObject): boolean =>
  hasClass(object, 'skipper') || object.metadata.annotations?.[WEIGHTS] !== undefined;

/** Skipper's Ingress: weights by Service in an annotation, for all paths that have several of them. */
export const skipperIngress: Dialect = {
  kind: ingressKind('skipper'),
  // Weights are relative numbers; whole ones are exact.
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  noneIfAbsent: true,
  rules,
  isOf,
  leads: (object, sides) => isDefault(object, sides) || null,
  insert: (_rule, stable, { canary }, { canaryService }, object) => {
    if (canaryService === null) return [];
    const first = groupsOf(object).find(({ entries }) => entries.some(({ at }) => at === stable.at))?.entries[0];
    const backend = fieldsOf(stable.fields['backend']);
    const service = copyOf(fieldsOf(backend['service']), { name: canaryService });
    return [
      // As `addFirst`, among the entries of its path.
      addAt(first?.at ?? stable.at, copyOf(stable.fields, { backend: copyOf(backend, { service }) })),
      addAt(weightAtOf(canaryService), canary),
    ];
  },
  remove: (_rule, backend) => removeOf(backend),
  close,
  rename: ({ at }, { service }) => (service === null ? [] : [addAt(`${at}/backend/service/name`, service)]),
  undefine: ({ object }, { canaryService }) =>
    canaryService !== null && Object.hasOwn(decodedFrom(object, WEIGHTS) ?? {}, canaryService)
      ? [removeAt(weightAtOf(canaryService))]
      : [],
  encode: ({ object }, operations, exact) => encodeWeights(object, WEIGHTS, operations, exact),
  check: (route, sides, claimed) =>
    claimed
      ? []
      : [
          ...defaultFindings(route, sides),
          ...predicateFindings(route),
          ...outrankedByExtra(route, countOfPath(route.object)),
          ...stickyFindings(route),
        ],
  fields: ({ text }, { canaryService }) => [`${text}[${canaryService}]`, `metadata.annotations[${WEIGHTS}]`],
};
