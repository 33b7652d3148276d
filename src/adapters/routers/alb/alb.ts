import type { ReportFinding } from '../../../base/findings/finding.ts';
import { JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import { type KubeObject, type ObjectCache, SERVICE } from '../../../base/kube/objects.ts';
import { createObjectRef, formatObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import type { Target } from '../../../base/model/target.ts';
import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import { isRouteAnnotatedByThisRollout } from '../base/findings.ts';
import { createIngressKind, hasIngressClass } from '../base/ingress.ts';
import { listExistingRoutes } from '../base/kinds.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import type { RouteAdapter, RouteRule, ServiceNames, WeightedRoute } from '../base/weighted/adapter.ts';
import {
  buildOriginalWeightOperations,
  buildRestoreAnnotationOperations,
  DECODED_POINTER_PREFIX,
  encodeAnnotationOperations,
} from '../base/weighted/annotation.ts';
import { createWeightedRouter } from '../base/weighted/router.ts';
import { buildBackendRemoval, cloneWith, insertAfterBackend } from '../base/weighted/write-backends.ts';
import { ALB_DATA_PLANE } from '../data-planes/others.ts';
import {
  ALB_ACTIONS_PREFIX,
  type AlbIngressBackend,
  buildAlbActionJsonPointer,
  findKeyIgnoringCase,
  listAlbActionNames,
  listAlbIngressBackends,
  parseAlbActionRule,
  parseSavedAlbActionAnnotation,
} from './actions.ts';
import {
  checkAlbActionsWithOneTargetGroup,
  checkAlbForwardActionPorts,
  checkAlbIngress,
  checkAlbTargetType,
  listAlbRulesLosingAuthWithCanary,
} from './check.ts';
import { albPreviewAdapter } from './preview.ts';
import { collectAnnotationsForCanary, copyAnnotations, removeCopiedAnnotations } from './service-annotations.ts';

/**
 * Builds the route rule for an Ingress path that routes directly to stable, without an ALB action annotation. That path
 * cannot hold a weight, so pre-flight rejects it.
 */
const toDirectBackendRule = ({ fieldPath, matchKey, service }: AlbIngressBackend, index: number): RouteRule => ({
  index,
  fieldPath,
  matchKey,
  backends: [
    {
      role: 'stable',
      name: service,
      pointer: `${DECODED_POINTER_PREFIX}/path`,
      weightPointer: `${DECODED_POINTER_PREFIX}/path`,
      weight: 1,
      explicitWeight: null,
      key: fieldPath,
      pairKey: 'path',
      identityPreconditions: [],
      fields: {},
    },
  ],
  form: null,
});

const parseAlbIngressRules = (object: KubeObject, serviceNames: ServiceNames): Result<readonly RouteRule[], string> => {
  const actionRules: RouteRule[] = [];
  const backends = listAlbIngressBackends(object);
  for (const name of listAlbActionNames(object)) {
    const rule = parseAlbActionRule(object, name, actionRules.length, serviceNames);
    if (!rule.ok) return rule;
    if (rule.value !== null) actionRules.push(rule.value);
  }
  const inNamespace = (object.metadata.namespace ?? serviceNames.namespace) === serviceNames.namespace;
  const directBackends = backends.filter(
    ({ isAction, service }) => !isAction && inNamespace && service === serviceNames.service,
  );
  return ok([
    ...actionRules,
    ...directBackends.map((backend, index) => toDirectBackendRule(backend, actionRules.length + index)),
  ]);
};

const isAlbIngress = (object: KubeObject): boolean =>
  hasIngressClass(object, 'alb') ||
  Object.keys(object.metadata.annotations ?? {}).some((key) => key.startsWith(ALB_ACTIONS_PREFIX));

/**
 * Restores an ALB action annotation to its exact original text. Returns null if it differs from the original in more
 * than the canary backends and the weights.
 */
const restoreAlbActionAnnotation: NonNullable<RouteAdapter['restoreForm']> = (rule, record, object) => {
  const currentAnnotation = parseSavedAlbActionAnnotation(rule.form);
  const originalAnnotation = parseSavedAlbActionAnnotation(record.form);
  if (currentAnnotation === null || originalAnnotation?.key !== currentAnnotation.key) return null;
  const stables = rule.backends.filter(({ role }) => role === 'stable');
  const changes: PatchOperation[] = [];
  for (const backend of rule.backends) {
    const originalWeight =
      backend.role === 'stable'
        ? record.stable[stables.indexOf(backend)]
        : record.foreign.find(({ key }) => key === backend.key);
    if (originalWeight !== undefined) changes.push(...buildOriginalWeightOperations(backend, originalWeight));
  }
  const canaries = rule.backends.filter(({ role }) => role === 'canary');
  for (const { pointer } of canaries.toReversed()) changes.push(JsonPatch.remove(pointer));
  return buildRestoreAnnotationOperations(
    object,
    {
      key: currentAnnotation.key,
      root: buildAlbActionJsonPointer(currentAnnotation.key),
      before: originalAnnotation.value,
    },
    changes,
  );
};

/**
 * Turns patch operations on the parsed JSON of ALB actions into operations that replace the text of each action's
 * annotation.
 */
const encodeAlbActionPatchOperations = (
  { object, rules: actionRules }: WeightedRoute,
  operations: readonly PatchOperation[],
  shouldTestOldText: boolean,
): readonly PatchOperation[] => {
  const encodedOperations = operations.filter(({ path }) => !path.startsWith(`${DECODED_POINTER_PREFIX}/`));
  for (const { form } of actionRules) {
    const key = parseSavedAlbActionAnnotation(form)?.key;
    if (key === undefined) continue;
    const actionPointer = `${buildAlbActionJsonPointer(key)}/`;
    const actionOperations = operations
      .filter(({ path }) => path.startsWith(actionPointer))
      .map((operation) => ({
        ...operation,
        path: `${DECODED_POINTER_PREFIX}/${operation.path.slice(actionPointer.length)}`,
      }));
    encodedOperations.push(...encodeAnnotationOperations(object, key, actionOperations, shouldTestOldText));
  }
  return encodedOperations;
};

/** Creates the route adapter for ALB Ingresses. `service` is stable's Service, or null if it was not read. */
const createAlbRouteAdapter = (service: KubeObject | null): RouteAdapter => ({
  kind: createIngressKind('alb'),
  // ALB weights range from 0 to 999, so only whole percentages are possible. Tenths of a percent would need a total of
  // 1000.
  // https://docs.aws.amazon.com/elasticloadbalancing/latest/application/rule-action-types.html#forward-actions
  weightLimits: { relative: { maxWeight: 999, weightTotal: 100 }, maxBackends: 5 },
  allowsZeroWeight: true,
  missingWeightIsZero: true,
  parseRules: parseAlbIngressRules,
  handlesObject: isAlbIngress,
  insertCanaryBackend: (_rule, stable, { canary }, { canaryService }) => {
    const name = findKeyIgnoringCase(stable.fields, 'serviceName');
    if (name === null) return [];
    const weight = findKeyIgnoringCase(stable.fields, 'weight') ?? 'weight';
    return [insertAfterBackend(stable, cloneWith(stable.fields, { [name]: canaryService, [weight]: canary }))];
  },
  removeBackend: buildBackendRemoval,
  restoreForm: restoreAlbActionAnnotation,
  pointBackendAtStable: ({ pointer, fields }, { service }) => {
    const name = findKeyIgnoringCase(fields, 'serviceName');
    return service === null || name === null ? [] : [JsonPatch.add(`${pointer}/${name}`, service)];
  },
  addDefinitions: (route, serviceNames) => copyAnnotations(route, service, serviceNames),
  removeDefinitions: removeCopiedAnnotations,
  translatePatch: encodeAlbActionPatchOperations,
  check: checkAlbIngress,
  listWrittenFields: ({ form }: RouteRule) => {
    const key = parseSavedAlbActionAnnotation(form)?.key;
    return key === undefined ? [] : [`metadata.annotations[${key}]`];
  },
});

const findStableService = (cache: ObjectCache, { namespace, service }: Target): KubeObject | null =>
  service === null ? null : cache.get(createObjectRef(SERVICE, namespace, service));

/**
 * Before the first write, checks the settings that the AWS Load Balancer Controller also reads from stable's Service.
 */
const checkAlbSettingsOfStableService = (cache: ObjectCache, target: Target, report: ReportFinding): void => {
  const service = findStableService(cache, target);
  if (service === null) return;
  const unclaimedRoutes = listExistingRoutes(cache, target).filter(
    (route) => !isRouteAnnotatedByThisRollout(route, target),
  );
  for (const route of unclaimedRoutes) checkAlbTargetType(route, service, report);
  for (const { ref, object } of unclaimedRoutes) {
    const rules = parseAlbIngressRules(object, target);
    if (rules.ok) checkAlbForwardActionPorts({ ref, rules: rules.value }, service, report);
  }
  for (const route of unclaimedRoutes) checkAlbActionsWithOneTargetGroup(route, service, target, report);
};

const createAlbWeightedRouter = (service: KubeObject | null): TrafficRouter =>
  createWeightedRouter({
    name: 'alb',
    title: 'AWS Load Balancer Controller: Ingress with an action annotation',
    dataPlanes: [ALB_DATA_PLANE],
    adapters: [createAlbRouteAdapter(service)],
    // A weight can only be confirmed as written to the Ingress. An Ingress has no status for its rules, and the ALB
    // controller's Events do not say which generation they refer to.
    verificationLevel: 'V0',
    // The controller calls AWS, which then programs every node of the load balancer. Users report delays of up to
    // several minutes.
    // https://github.com/kubernetes-sigs/aws-load-balancer-controller/issues/3588
    settleMs: 120_000,
    listRelatedReads: ({ namespace, service: name }) =>
      name === null ? [] : [createObjectRef(SERVICE, namespace, name)],
    checkRelated: checkAlbSettingsOfStableService,
    writtenFields: [
      'the JSON of the annotations `alb.ingress.kubernetes.io/actions.<name>` that forward to the Service',
      'during the rollout, the `auth-…` and `target-control-port.…` annotations that apply only to the stable Service',
    ],
  });

const albWeightedRouter: TrafficRouter = {
  ...createAlbWeightedRouter(null),
  planTraffic: (cache, target, ...rest) => {
    const service = findStableService(cache, target);
    // Repeats the check that a canary target group would not change the ALB's authentication, because auth annotations
    // may have been added to the Service since pre-flight.
    const routeLosingAuth = listExistingRoutes(cache, target).find(
      ({ object }) => service !== null && listAlbRulesLosingAuthWithCanary(object, service, target).length > 0,
    );
    if (routeLosingAuth !== undefined)
      return problem(
        `${formatObjectRef(routeLosingAuth.ref)}: a second target group would change the authentication configured on Service ${target.service}`,
      );
    return createAlbWeightedRouter(service).planTraffic(cache, target, ...rest);
  },
  listWrittenFields: (cache, target) => {
    const service = findStableService(cache, target);
    const fieldsByRoute = { ...createAlbWeightedRouter(service).listWrittenFields(cache, target) };
    for (const ref of target.routes) {
      const object = cache.get(ref);
      const keys = object === null ? [] : Object.keys(collectAnnotationsForCanary(object, service, target));
      const weightFields = fieldsByRoute[toCacheKey(ref)] ?? [];
      fieldsByRoute[toCacheKey(ref)] = [...weightFields, ...keys.map((key) => `metadata.annotations[${key}]`)];
    }
    return fieldsByRoute;
  },
};

/** The router for the AWS Load Balancer Controller. It sets weights in the JSON of an Ingress's action annotations. */
export const albRouter: TrafficRouter = withPreviewRules(albWeightedRouter, albPreviewAdapter);
