import type { ReportFinding } from '../../../base/findings/finding.ts';
import type { IngressPath } from '../../../base/kube/built-in.ts';
import {
  buildAnnotationPointer,
  escapePointerSegment,
  JsonPatch,
  type PatchOperation,
} from '../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { asCount, asRecord, asString, toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import { aboutRoute, reportPodAffinity } from '../base/findings.ts';
import { createIngressKind, getIngressSpec, hasIngressClass, listIngressPaths } from '../base/ingress.ts';
import type {
  Backend,
  BackendRole,
  RouteAdapter,
  RouteRule,
  ServiceNames,
  WeightedRoute,
} from '../base/weighted/adapter.ts';
import {
  buildOriginalWeightOperations,
  buildRestoreAnnotationOperations,
  DECODED_POINTER_PREFIX,
  encodeAnnotationOperations,
  parseAnnotationObject,
} from '../base/weighted/annotation.ts';
import { listBackendsByRole } from '../base/weighted/rules.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import { CONSISTENT_HASH, hasTrafficPredicate } from './predicates.ts';
import { checkAnnotationRoutePriorities, SKIPPER_PREDICATE_ANNOTATION } from './route-priority.ts';

/** One path of an Ingress rule, with all backends that are listed for it. */
interface PathGroup {
  /** The path's location for messages, such as `spec.rules[0].http.paths[/]`. */
  readonly fieldPath: string;
  readonly matchKey: string;
  readonly backends: readonly { readonly service: string; readonly at: string; readonly fields: IngressPath }[];
  /** A Service that is listed more than once for this path, or null. Only one of its entries would get the weight. */
  readonly duplicateService: string | null;
}

const MAX_QUOTED_LENGTH = 100;

/**
 * Skipper treats identical paths within one Ingress rule as a traffic split, whatever their `pathType` is.
 * https://github.com/zalando/skipper/blob/master/dataclients/kubernetes/ingressv1.go (computeBackendWeightsV1)
 */
export const groupIngressBackendsByPath = (object: KubeObject): readonly PathGroup[] => {
  const groups = new Map<string, Omit<PathGroup, 'duplicateService'>>();
  for (const { ruleIndex, host, service, pointer, rawPath } of listIngressPaths(object)) {
    if (service === undefined) continue;
    const { path = '' } = rawPath;
    const earlierBackends = groups.get(`${ruleIndex} ${path}`)?.backends ?? [];
    const backends = [...earlierBackends, { service, at: pointer, fields: rawPath }];
    const fieldPath = `spec.rules[${ruleIndex}].http.paths[${path.slice(0, MAX_QUOTED_LENGTH)}]`;
    groups.set(`${ruleIndex} ${path}`, { fieldPath, matchKey: toCanonicalJson([host, path]), backends });
  }
  return [...groups.values()].map((group) => {
    const names = group.backends.map(({ service }) => service);
    return { ...group, duplicateService: names.find((name, index) => names.indexOf(name) !== index) ?? null };
  });
};

/**
 * Finds stable, the canary and every Service that shares a path with them, directly or transitively. Their weights are
 * linked, because one weight for each Service applies to all paths.
 */
const findServicesSharingWeights = (
  groups: readonly PathGroup[],
  stable: string,
  canary: string | null,
): ReadonlySet<string> => {
  const services = new Set([stable]);
  if (canary !== null) services.add(canary);
  for (let previousSize = 0; previousSize < services.size;) {
    previousSize = services.size;
    for (const { backends } of groups)
      if (backends.some(({ service }) => services.has(service)))
        for (const { service } of backends) services.add(service);
  }
  return services;
};

const PATH_ENTRY_POINTER = /^\/spec\/rules\/(\d+)\/http\/paths\/(\d+)$/;

/**
 * Sorts JSON Patch operations on an Ingress's paths, highest index first, so that the indexes stay valid. At the same
 * index, a removal comes before an insertion.
 */
const sortOperationsLastIndexFirst = (operations: readonly PatchOperation[]): readonly PatchOperation[] => {
  const toOperationSortKey = ({ path, op }: PatchOperation): readonly [number, number, number] => {
    const [, rule, entry] = PATH_ENTRY_POINTER.exec(path) ?? [];
    return [Number(rule), Number(entry), op === 'remove' ? 1 : 0];
  };
  return [...operations].sort((operation, otherOperation) => {
    const [a, b] = [toOperationSortKey(operation), toOperationSortKey(otherOperation)];
    return b[0] - a[0] || b[1] - a[1] || b[2] - a[2];
  });
};

const dedupeOperations = (operations: readonly PatchOperation[]): readonly PatchOperation[] => [
  ...new Map(operations.map((operation) => [toCanonicalJson(operation), operation])).values(),
];

/**
 * Merges the changes for all paths of a Skipper Ingress into one patch, because the paths share lists and one weights
 * annotation. If an operation replaces the annotation's whole text, changes to single weights in it are dropped.
 */
const mergeSkipperIngressOperations = (
  object: KubeObject,
  key: string,
  operations: readonly PatchOperation[],
  shouldTestOldText: boolean,
): readonly PatchOperation[] => {
  const changesPathList = ({ path, op }: PatchOperation): boolean => op !== 'test' && PATH_ENTRY_POINTER.test(path);
  const replacesAnnotation = ({ path, op }: PatchOperation): boolean =>
    op !== 'test' && path === buildAnnotationPointer(key);
  const changesWeight = ({ path }: PatchOperation): boolean => path.startsWith(`${DECODED_POINTER_PREFIX}/`);
  const pathOperations = sortOperationsLastIndexFirst(dedupeOperations(operations.filter(changesPathList)));
  const annotationOperations = dedupeOperations(operations.filter(replacesAnnotation));
  const weightOperations = annotationOperations.length > 0 ? [] : operations.filter(changesWeight);
  const otherOperations = dedupeOperations(
    operations.filter(
      (operation) => !changesPathList(operation) && !replacesAnnotation(operation) && !changesWeight(operation),
    ),
  );
  return [
    ...encodeAnnotationOperations(object, key, [...otherOperations, ...weightOperations], shouldTestOldText),
    ...pathOperations,
    ...annotationOperations,
  ];
};

/**
 * The annotation that holds Skipper's weight for each Service of an Ingress:
 * https://opensource.zalando.com/skipper/kubernetes/ingress-usage/#blue-green-deployments
 */
export const BACKEND_WEIGHTS_ANNOTATION = 'zalando.org/backend-weights';
const LOAD_BALANCER_ANNOTATION = 'zalando.org/skipper-loadbalancer';
/** Limits the size of the weights annotation, because its text is saved in the rollout state once for each path. */
const MAX_ANNOTATION_LENGTH = 4000;

const buildServiceWeightPointer = (service: string): string =>
  `${DECODED_POINTER_PREFIX}/${escapePointerSegment(service)}`;

/**
 * The weight of each Service in the `zalando.org/backend-weights` annotation. A weight applies to all paths of the
 * Ingress.
 */
type ServiceWeights = ReadonlyMap<string, number>;

const parseBackendWeightsAnnotation = (
  object: KubeObject,
  names: ReadonlySet<string>,
): Result<ServiceWeights, string> => {
  const text = object.metadata.annotations?.[BACKEND_WEIGHTS_ANNOTATION];
  if (text === undefined) return ok(new Map());
  if (text.length > MAX_ANNOTATION_LENGTH)
    return problem(`annotation ${BACKEND_WEIGHTS_ANNOTATION} is longer than ${MAX_ANNOTATION_LENGTH} characters`);
  const parsedWeights = parseAnnotationObject(object, BACKEND_WEIGHTS_ANNOTATION);
  if (parsedWeights === null) return problem(`annotation ${BACKEND_WEIGHTS_ANNOTATION} is not a JSON object`);
  const weights = new Map<string, number>();
  for (const name of names) {
    if (!Object.hasOwn(parsedWeights, name)) continue;
    const weight = asCount(parsedWeights[name]);
    if (weight === null)
      return problem(`annotation ${BACKEND_WEIGHTS_ANNOTATION}: the weight of ${name} is not an integer`);
    weights.set(name, weight);
  }
  return ok(weights);
};

/** Skipper treats an omitted weight as 0. If all weights of a path are 0, it splits traffic evenly. */
const createEffectiveWeightLookup = (weights: ServiceWeights) => {
  const isEvenSplit = [...weights.values()].every((weight) => weight === 0);
  return (service: string): number => (isEvenSplit ? 1 : (weights.get(service) ?? 0));
};

const buildWeightedBackend = (service: string, role: BackendRole, weights: ServiceWeights) => ({
  role,
  name: service,
  weightPointer: buildServiceWeightPointer(service),
  weight: createEffectiveWeightLookup(weights)(service),
  explicitWeight: weights.get(service) ?? null,
  key: service,
  pairKey: '',
});

/**
 * Lists the stable and canary backends of a Skipper Ingress path. It also lists every other Service that shares a path
 * with them, directly or transitively, because their weights are linked.
 */
const listIngressPathBackends = (
  group: PathGroup,
  sharingServices: ReadonlySet<string>,
  weights: ServiceWeights,
  serviceNames: ServiceNames,
): readonly Backend[] => {
  const rolloutBackends = group.backends
    .filter(({ service }) => service === serviceNames.service || service === serviceNames.canaryService)
    .map(({ service, at, fields }) => ({
      ...buildWeightedBackend(service, service === serviceNames.service ? 'stable' : 'canary', weights),
      pointer: at,
      identityPreconditions: [JsonPatch.test(`${at}/backend/service/name`, service)],
      fields,
    }));
  const otherServices = [...sharingServices].filter(
    (service) => service !== serviceNames.service && service !== serviceNames.canaryService,
  );
  return [
    ...rolloutBackends,
    ...otherServices.map((service) => ({
      ...buildWeightedBackend(service, 'foreign', weights),
      pointer: buildServiceWeightPointer(service),
      identityPreconditions: [],
      fields: {},
    })),
  ];
};

const parseSkipperIngressRules = (
  object: KubeObject,
  serviceNames: ServiceNames,
): Result<readonly RouteRule[], string> => {
  const inNamespace = (object.metadata.namespace ?? serviceNames.namespace) === serviceNames.namespace;
  if (!inNamespace || serviceNames.service === null) return ok([]);
  const groups = groupIngressBackendsByPath(object);
  const sharingServices = findServicesSharingWeights(groups, serviceNames.service, serviceNames.canaryService);
  const weights = parseBackendWeightsAnnotation(object, sharingServices);
  if (!weights.ok) return weights;
  const duplicateGroup = groups.find(
    ({ duplicateService: service }) => service !== null && sharingServices.has(service),
  );
  if (duplicateGroup !== undefined)
    return problem(`${duplicateGroup.fieldPath} lists Service ${duplicateGroup.duplicateService} more than once`);
  const rolloutGroups = groups.filter(({ backends }) =>
    backends.some(({ service }) => service === serviceNames.service || service === serviceNames.canaryService),
  );
  const text = object.metadata.annotations?.[BACKEND_WEIGHTS_ANNOTATION] ?? null;
  return ok(
    rolloutGroups.map((group, index) => ({
      index,
      fieldPath: group.fieldPath,
      matchKey: group.matchKey,
      backends: listIngressPathBackends(group, sharingServices, weights.value, serviceNames),
      form: { text },
    })),
  );
};

const removeIngressPathAndWeight = ({ pointer, weightPointer }: Backend): readonly PatchOperation[] => [
  JsonPatch.remove(pointer),
  JsonPatch.remove(weightPointer),
];

/**
 * Restores the weights annotation to its exact original text, or removes it if it was absent. Returns null if it was
 * also edited outside the rollout.
 */
const restoreWeightsAnnotation: NonNullable<RouteAdapter['restoreForm']> = (rule, record, object) => {
  const canaries = listBackendsByRole(rule, 'canary');
  const weightOperations: PatchOperation[] = [];
  for (const backend of rule.backends) {
    if (backend.role === 'canary') {
      weightOperations.push(JsonPatch.remove(backend.weightPointer));
      continue;
    }
    const originalWeight =
      backend.role === 'stable' ? record.stable[0] : record.foreign.find(({ key }) => key === backend.key);
    if (originalWeight !== undefined) weightOperations.push(...buildOriginalWeightOperations(backend, originalWeight));
  }
  const originalText = asString(asRecord(record.form)['text']);
  const restoreOperations = buildRestoreAnnotationOperations(
    object,
    { key: BACKEND_WEIGHTS_ANNOTATION, root: DECODED_POINTER_PREFIX, before: originalText },
    weightOperations,
  );
  if (restoreOperations === null) return null;
  return [...canaries.map(({ pointer }) => JsonPatch.remove(pointer)), ...restoreOperations];
};

const isStableDefaultBackend = (object: KubeObject, { service }: ServiceNames): boolean =>
  getIngressSpec(object).defaultBackend?.service?.name === service;

const checkDefaultBackend = (route: WeightedRoute, serviceNames: ServiceNames, report: ReportFinding): void => {
  const { service } = serviceNames;
  if (!isStableDefaultBackend(route.object, serviceNames)) return;
  report('route-default-backend', {
    ...aboutRoute(route, `: spec.defaultBackend routes to Service ${service}, but only paths can be split`),
    advice: 'Replace it with a rule for the path `/`.',
  });
};

const checkTrafficPredicateAnnotation = (route: WeightedRoute, report: ReportFinding): void => {
  if (!hasTrafficPredicate(route.object.metadata.annotations?.[SKIPPER_PREDICATE_ANNOTATION] ?? '')) return;
  const text = `: annotation ${SKIPPER_PREDICATE_ANNOTATION} has a Traffic() predicate, which cannot be combined with weights`;
  report('skipper-traffic-predicate', {
    ...aboutRoute(route, text),
    advice: `Use weights in ${BACKEND_WEIGHTS_ANNOTATION} instead.`,
  });
};

const checkConsistentHashAnnotation = (route: WeightedRoute, report: ReportFinding): void => {
  if (route.object.metadata.annotations?.[LOAD_BALANCER_ANNOTATION] !== CONSISTENT_HASH) return;
  reportPodAffinity(route, `${CONSISTENT_HASH} in annotation ${LOAD_BALANCER_ANNOTATION}`, report);
};

/** Creates a function that counts the backends which share a rule's Ingress path. */
const createPathBackendCounter = (object: KubeObject) => {
  const groups = groupIngressBackendsByPath(object);
  return ({ matchKey }: RouteRule): number => groups.find((group) => group.matchKey === matchKey)?.backends.length ?? 1;
};

const isSkipperIngress = (object: KubeObject): boolean =>
  hasIngressClass(object, 'skipper') || object.metadata.annotations?.[BACKEND_WEIGHTS_ANNOTATION] !== undefined;

/**
 * The adapter for Skipper Ingresses. An annotation gives each Service a weight, which applies to every path that has
 * several Services.
 */
export const skipperIngressAdapter: RouteAdapter = {
  kind: createIngressKind('skipper'),
  // Skipper's weights are relative numbers. The rollout writes integers, because they are exact.
  weightLimits: { relative: { maxWeight: 1_000_000, weightTotal: 1000 }, maxBackends: null },
  allowsZeroWeight: true,
  missingWeightIsZero: true,
  parseRules: parseSkipperIngressRules,
  handlesObject: isSkipperIngress,
  routesOutsideRules: (object, serviceNames) => isStableDefaultBackend(object, serviceNames) || null,
  insertCanaryBackend: (_rule, stable, { canary }, { canaryService }, object) => {
    if (canaryService === null) return [];
    const entries = groupIngressBackendsByPath(object).find((group) =>
      group.backends.some(({ at }) => at === stable.pointer),
    )?.backends;
    const { backend }: Partial<IngressPath> = stable.fields;
    const canaryBackend = { ...backend, service: { ...backend?.service, name: canaryService } };
    return [
      // The canary is inserted ahead of its path's other entries, so that only its route gains Skipper predicates (see
      // `buildInsertFirstOperation`).
      JsonPatch.add(entries?.[0]?.at ?? stable.pointer, cloneWith({ ...stable.fields, backend: canaryBackend })),
      JsonPatch.add(buildServiceWeightPointer(canaryService), canary),
    ];
  },
  removeBackend: (_rule, backend) => removeIngressPathAndWeight(backend),
  restoreForm: restoreWeightsAnnotation,
  pointBackendAtStable: ({ pointer }, { service }) =>
    service === null ? [] : [JsonPatch.add(`${pointer}/backend/service/name`, service)],
  removeDefinitions: ({ object }, { canaryService }) => {
    const weights = parseAnnotationObject(object, BACKEND_WEIGHTS_ANNOTATION) ?? {};
    if (canaryService === null || !Object.hasOwn(weights, canaryService)) return [];
    return [JsonPatch.remove(buildServiceWeightPointer(canaryService))];
  },
  translatePatch: ({ object }, operations, shouldTestOldText) =>
    mergeSkipperIngressOperations(object, BACKEND_WEIGHTS_ANNOTATION, operations, shouldTestOldText),
  check: (route, serviceNames, isRolloutStarted, report) => {
    if (isRolloutStarted) return;
    checkDefaultBackend(route, serviceNames, report);
    checkTrafficPredicateAnnotation(route, report);
    checkAnnotationRoutePriorities(route, createPathBackendCounter(route.object), report);
    checkConsistentHashAnnotation(route, report);
  },
  listWrittenFields: ({ fieldPath }, { canaryService }) => [
    `${fieldPath}[${canaryService}]`,
    `metadata.annotations[${BACKEND_WEIGHTS_ANNOTATION}]`,
  ],
};
