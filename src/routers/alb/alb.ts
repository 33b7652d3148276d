import type { Finding } from '../../findings/finding.ts';
import { truncateNameWithHash } from '../../kube/objects/fencing-tokens.ts';
import {
  buildAddOperation,
  buildAnnotationPointer,
  buildRemoveOperation,
  buildTestOperation,
  type PatchOperation,
} from '../../kube/objects/json-patch.ts';
import {
  createObjectRef,
  formatObjectRef,
  getCachedObject,
  type KubeObject,
  type ObjectCache,
  SERVICE,
  toCacheKey,
} from '../../kube/objects/objects.ts';
import type { Target } from '../../model/plan.ts';
import type { Cohort } from '../../model/traffic.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import { asArray, asRecord, asString, isRecord, type UnknownRecord } from '../../util/shape.ts';
import { type Json, ok, problem, type Result } from '../../util/units.ts';
import { isClaimedByRollout } from '../base/findings.ts';
import { createIngressKind, hasIngressClass, type IngressPathEntry, listIngressPaths } from '../base/ingress.ts';
import { listExistingRoutes } from '../base/kinds.ts';
import {
  formatPublicAddress,
  type PreviewRule,
  type PreviewRulesAdapter,
  toPreviewServiceNames,
} from '../base/preview/adapter.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import type { RouteAdapter, RouteRule, ServiceNames, WeightedRoute } from '../base/weighted/adapter.ts';
import {
  buildOriginalWeightOperations,
  buildRestoreAnnotationOperations,
  DECODED_POINTER_PREFIX,
  encodeAnnotationOperations,
  parseAnnotationList,
  parseAnnotationObject,
} from '../base/weighted/annotation.ts';
import {
  buildInsertAfterOperation,
  buildRemoveBackendOperations,
  cloneJsonWithChanges,
} from '../base/weighted/entries.ts';
import { createWeightedRouter } from '../base/weighted/router.ts';
import {
  ALB_ACTIONS_PREFIX,
  ALB_ANNOTATION_PREFIX,
  type AlbIngressBackend,
  buildAlbActionJsonPointer,
  findKeyIgnoringCase,
  getFieldIgnoringCase,
  listAlbActionNames,
  listAlbIngressBackends,
  PREVIEW_ACTION_PREFIX,
  parseActionAnnotationForm,
  parseAlbActionRule,
} from './actions.ts';
import {
  checkActionServicePorts,
  checkAlbIngress,
  checkAlbTargetType,
  checkSingleTargetGroupActions,
  listRulesLosingAuth,
} from './check.ts';
import {
  collectAnnotationsForCanary,
  copyServiceAnnotationsToIngress,
  removeCopiedAnnotations,
} from './service-annotations.ts';

/**
 * The AWS limit on both the match values and the wildcards (`*` and `?`) in one listener rule. If a rule exceeds it,
 * the controller stops updating the whole load balancer:
 * https://docs.aws.amazon.com/elasticloadbalancing/latest/application/load-balancer-limits.html
 */
const MAX_MATCH_EVALUATIONS = 5;

/**
 * Builds the path patterns that the AWS Load Balancer Controller derives from an Ingress path
 * (model_build_listener_rules.go, buildPathPatterns).
 */
const buildAlbPathPatterns = ({ path: text = '', pathType }: IngressPathEntry['fields']): readonly string[] => {
  if (text === '') return [];
  if (pathType !== 'Prefix') return [text];
  const trimmedPath = text.replace(/\/$/, '');
  return trimmedPath === '' ? ['/*'] : [trimmedPath, `${trimmedPath}/*`];
};

const listConditionValues = (condition: UnknownRecord): readonly string[] =>
  Object.values(condition)
    .filter(isRecord)
    .flatMap((config) => Object.values(config))
    .flatMap(asArray)
    .map((value) => asString(value) ?? JSON.stringify(asRecord(value)));

/** Counts a listener rule's match values and its wildcards, and returns the larger count. */
const countMatchEvaluations = ({ host, fields }: IngressPathEntry, conditions: readonly UnknownRecord[]): number => {
  const matchValues = [
    ...(host ? [host] : []),
    ...buildAlbPathPatterns(fields),
    ...conditions.flatMap(listConditionValues),
  ];
  return Math.max(matchValues.length, matchValues.join('').replace(/[^*?]/g, '').length);
};

const CONDITIONS_PREFIX = `${ALB_ANNOTATION_PREFIX}conditions.`;
const TRANSFORMS_PREFIX = `${ALB_ANNOTATION_PREFIX}transforms.`;

/**
 * Limits the length of an action's name, so that an annotation name with the longest prefix stays within 63 characters.
 */
const MAX_ACTION_NAME_LENGTH = 48;

const buildPreviewActionBaseName = (service: string): string =>
  truncateNameWithHash(`${PREVIEW_ACTION_PREFIX}${service}`, MAX_ACTION_NAME_LENGTH);
const isPreviewActionName = (name: string, service: string): boolean =>
  name.startsWith(`${buildPreviewActionBaseName(service)}-`) &&
  /^\d+$/.test(name.slice(buildPreviewActionBaseName(service).length + 1));

/**
 * Builds the ALB header conditions that match a cohort, with `*` as a wildcard. A cookie takes four patterns, depending
 * on its position in the header. A condition allows only three values, so a cookie needs two conditions.
 */
const buildCohortHeaderConditions = ({ kind, name, value }: Cohort): readonly UnknownRecord[] => {
  const [header, matchValues] =
    kind === 'header'
      ? [name, [[value]]]
      : [
          'Cookie',
          [
            [`${name}=${value}`, `${name}=${value};*`],
            [`*; ${name}=${value}`, `*; ${name}=${value};*`],
          ],
        ];
  return matchValues.map((values) => ({ field: 'http-header', httpHeaderConfig: { httpHeaderName: header, values } }));
};

const readActionConditions = (object: KubeObject, name: string): readonly UnknownRecord[] | null =>
  parseAnnotationList(object, `${CONDITIONS_PREFIX}${name}`)?.map(asRecord) ?? null;

const hasHeaderCondition = (conditions: readonly UnknownRecord[], header: string): boolean =>
  conditions.some((condition) => {
    const name = asString(
      getFieldIgnoringCase(asRecord(getFieldIgnoringCase(condition, 'httpHeaderConfig')), 'httpHeaderName'),
    );
    return name?.toLowerCase() === header.toLowerCase();
  });

const buildForwardActionJson = (serviceName: string, servicePort: unknown): string =>
  JSON.stringify({ type: 'forward', forwardConfig: { targetGroups: [{ serviceName, servicePort, weight: 1 }] } });

/** Returns the port on which the action forwards to stable, or null if the action sends stable no traffic. */
const findStablePortInAction = (object: KubeObject, name: string, service: string): unknown => {
  const rule = parseAlbActionRule(object, name, 0, toPreviewServiceNames(object, service, ''));
  const entry = rule.ok ? rule.value?.backends.find(({ role, weight }) => role === 'stable' && weight > 0) : undefined;
  return entry === undefined ? null : (getFieldIgnoringCase(entry.fields, 'servicePort') ?? null);
};

interface StablePath {
  readonly use: AlbIngressBackend;
  readonly path: IngressPathEntry;
  readonly port: unknown;
  readonly conditions: readonly UnknownRecord[];
}

/**
 * Lists the Ingress paths whose action forwards to stable. Fails if one of them cannot take the preview's extra
 * condition.
 */
const listPathsForPreview = (
  object: KubeObject,
  service: string,
  cohort: Cohort,
): Result<readonly StablePath[], string> => {
  const stablePaths: StablePath[] = [];
  for (const backend of listAlbIngressBackends(object)) {
    const port = backend.isAction ? findStablePortInAction(object, backend.service, service) : null;
    if (port === null) continue;
    const { path } = backend;
    const conditions = readActionConditions(object, backend.service);
    if (path === undefined) return problem(`${backend.text} cannot have conditions. Use a path instead`);
    if (conditions === null) return problem(`the annotation ${CONDITIONS_PREFIX}${backend.service} is not a list`);
    const [header] = buildCohortHeaderConditions(cohort);
    const name = String(asRecord(header?.['httpHeaderConfig'])['httpHeaderName']);
    if (hasHeaderCondition(conditions, name)) return problem(`${backend.text} already matches on the header ${name}`);
    const evaluationCounts = buildCohortHeaderConditions(cohort).map((condition) =>
      countMatchEvaluations(path, [...conditions, condition]),
    );
    if (evaluationCounts.some((count) => count > MAX_MATCH_EVALUATIONS))
      return problem(`${backend.text} is at the AWS limit for conditions. One more would block all further changes`);
    stablePaths.push({ use: backend, path, port, conditions });
  }
  return stablePaths.length === 0 ? problem(`no action forwards to Service ${service}`) : ok(stablePaths);
};

const buildPreviewAnnotationOperations = (
  object: KubeObject,
  stablePath: StablePath,
  name: string,
  targetService: string,
  header: UnknownRecord,
) => {
  const transforms = object.metadata.annotations?.[`${TRANSFORMS_PREFIX}${stablePath.use.service}`];
  return [
    buildAddOperation(
      buildAnnotationPointer(`${ALB_ACTIONS_PREFIX}${name}`),
      buildForwardActionJson(targetService, stablePath.port),
    ),
    buildAddOperation(
      buildAnnotationPointer(`${CONDITIONS_PREFIX}${name}`),
      JSON.stringify([...stablePath.conditions, header]),
    ),
    ...(transforms === undefined
      ? []
      : [buildAddOperation(buildAnnotationPointer(`${TRANSFORMS_PREFIX}${name}`), transforms)]),
  ];
};

const withUseAnnotationBackend = (path: UnknownRecord, name: string): Json =>
  cloneJsonWithChanges({ ...path, backend: { service: { name, port: { name: 'use-annotation' } } } });

/**
 * Represents all preview paths of the Ingress as one preview rule. They are removed starting from the last, so that the
 * indexes stay valid.
 */
const readPreviewIngressPaths = (object: KubeObject, service: string): readonly PreviewRule[] => {
  const previewPaths = listIngressPaths(object).filter((path) => isPreviewActionName(path.service ?? '', service));
  if (previewPaths.length === 0) return [];
  const identity = previewPaths.map((path) =>
    buildTestOperation(`${path.at}/backend/service/name`, path.service ?? ''),
  );
  return [
    {
      service: null,
      identity,
      point: () => [],
      remove: [...previewPaths].reverse().map(({ at }) => buildRemoveOperation(at)),
    },
  ];
};

/**
 * Previews are extra paths in the user's Ingress. Paths of the same type and length keep their order, and the load
 * balancer uses the first rule that matches: https://github.com/kubernetes-sigs/aws-load-balancer-controller at v3.5.0
 * (pkg/ingress/model_build_listener_rules.go, sortIngressPaths). A separate Ingress would have to be in the same
 * IngressGroup, and be ordered before all others in it.
 */
const previewRules: PreviewRulesAdapter = {
  open: (object, service, targetService, cohort) => {
    const stablePaths = listPathsForPreview(object, service, cohort);
    if (!stablePaths.ok) return stablePaths;
    const headers = buildCohortHeaderConditions(cohort);
    const names = [...new Set(stablePaths.value.map(({ use }) => use.service))];
    const buildPreviewActionName = ({ use }: StablePath, conditionIndex: number): string =>
      `${buildPreviewActionBaseName(service)}-${names.indexOf(use.service) * headers.length + conditionIndex}`;
    const annotations = stablePaths.value.flatMap((stablePath) =>
      headers.flatMap((header, conditionIndex) =>
        buildPreviewAnnotationOperations(
          object,
          stablePath,
          buildPreviewActionName(stablePath, conditionIndex),
          targetService,
          header,
        ),
      ),
    );
    // Paths are inserted starting from the last, so that no index moves before it is used.
    const paths = [...stablePaths.value]
      .reverse()
      .flatMap((stablePath) =>
        headers.map((_header, conditionIndex) =>
          buildAddOperation(
            stablePath.path.at,
            withUseAnnotationBackend(stablePath.path.fields, buildPreviewActionName(stablePath, conditionIndex)),
          ),
        ),
      );
    return ok([...annotations, ...paths]);
  },
  address: (object, service) => {
    const backend = listAlbIngressBackends(object).find(
      (candidate) => candidate.isAction && findStablePortInAction(object, candidate.service, service) !== null,
    );
    return backend?.path === undefined ? null : formatPublicAddress(backend.path.host, backend.path.fields.path);
  },
  rules: (object, service) => {
    const keys = Object.keys(object.metadata.annotations ?? {});
    const actions = keys.filter(
      (key) => key.startsWith(ALB_ACTIONS_PREFIX) && isPreviewActionName(key.slice(ALB_ACTIONS_PREFIX.length), service),
    );
    return [
      ...readPreviewIngressPaths(object, service),
      ...actions.map((key): PreviewRule => {
        const name = key.slice(ALB_ACTIONS_PREFIX.length);
        const config = asRecord(parseAnnotationObject(object, key)?.['forwardConfig']);
        const entry = asArray(config['targetGroups'])
          .map(asRecord)
          .find(({ weight }) => weight !== 0);
        const annotationKeys = [ALB_ACTIONS_PREFIX, CONDITIONS_PREFIX, TRANSFORMS_PREFIX].map(
          (prefix) => `${prefix}${name}`,
        );
        // Without its conditions annotation, the preview path would match all requests, so it may then only be pointed
        // at stable.
        const hasConditions = keys.includes(`${CONDITIONS_PREFIX}${name}`);
        return {
          service: hasConditions ? (asString(entry?.['serviceName']) ?? '') : '',
          identity: [],
          point: (targetService) =>
            hasConditions || targetService === service
              ? [
                  buildAddOperation(
                    buildAnnotationPointer(key),
                    buildForwardActionJson(targetService, entry?.['servicePort']),
                  ),
                ]
              : [],
          remove: annotationKeys
            .filter((annotationKey) => keys.includes(annotationKey))
            .map((annotationKey) => buildRemoveOperation(buildAnnotationPointer(annotationKey))),
        };
      }),
    ];
  },
  fields: (object, service) => {
    const names = listAlbActionNames(object).filter((name) => findStablePortInAction(object, name, service) !== null);
    return [
      'spec.rules[].http.paths[]',
      ...names.map(
        (_name, index) => `metadata.annotations[${ALB_ACTIONS_PREFIX}${buildPreviewActionBaseName(service)}-${index}]`,
      ),
    ];
  },
};

/**
 * Represents a path that routes directly to stable, without an action annotation. Such a path cannot hold a weight, so
 * the pre-flight check rejects it.
 */
const toDirectBackendRule = ({ text, signature, service }: AlbIngressBackend, index: number): RouteRule => ({
  index,
  text,
  signature,
  backends: [
    {
      role: 'stable',
      name: service,
      at: `${DECODED_POINTER_PREFIX}/path`,
      weightAt: `${DECODED_POINTER_PREFIX}/path`,
      weight: 1,
      written: null,
      key: text,
      pair: 'path',
      identity: [],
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

/** Restores the action annotation's exact original text, if it differs only in the canary backends and the weights. */
const restoreActionAnnotation: NonNullable<RouteAdapter['restoreForm']> = (rule, record, object) => {
  const currentAnnotation = parseActionAnnotationForm(rule.form);
  const originalAnnotation = parseActionAnnotationForm(record.form);
  if (currentAnnotation === null || originalAnnotation?.key !== currentAnnotation.key) return null;
  const stables = rule.backends.filter(({ role }) => role === 'stable');
  const weights = rule.backends.flatMap((backend) => {
    const originalWeight =
      backend.role === 'stable'
        ? record.stable[stables.indexOf(backend)]
        : record.foreign.find(({ key }) => key === backend.key);
    return originalWeight === undefined ? [] : buildOriginalWeightOperations(backend, originalWeight);
  });
  const canaries = rule.backends.filter(({ role }) => role === 'canary');
  const changes = [...weights, ...[...canaries].reverse().map(({ at }) => buildRemoveOperation(at))];
  return buildRestoreAnnotationOperations(
    object,
    {
      key: currentAnnotation.key,
      root: buildAlbActionJsonPointer(currentAnnotation.key),
      before: originalAnnotation.text,
    },
    changes,
  );
};

/** Writes the operations for each ALB action back into the text of that action's own annotation. */
const encodeActionOperations = (
  { object, rules: actionRules }: WeightedRoute,
  operations: readonly PatchOperation[],
  shouldTestOldText: boolean,
): readonly PatchOperation[] => {
  const objectOperations = operations.filter(({ path }) => !path.startsWith(`${DECODED_POINTER_PREFIX}/`));
  const annotationOperations = actionRules.flatMap(({ form }) => {
    const key = parseActionAnnotationForm(form)?.key;
    if (key === undefined) return [];
    const actionPointer = `${buildAlbActionJsonPointer(key)}/`;
    const actionOperations = operations
      .filter(({ path }) => path.startsWith(actionPointer))
      .map((operation) => ({
        ...operation,
        path: `${DECODED_POINTER_PREFIX}/${operation.path.slice(actionPointer.length)}`,
      }));
    return encodeAnnotationOperations(object, key, actionOperations, shouldTestOldText);
  });
  return [...objectOperations, ...annotationOperations];
};

/** Creates the route adapter for ALB Ingresses. `service` is stable's Service, or null if it was not read. */
const createAlbRouteAdapter = (service: KubeObject | null): RouteAdapter => ({
  kind: createIngressKind('alb'),
  // ALB weights range from 0 to 999, so only whole percentages are possible. Tenths of a percent would need a total of
  // 1000.
  // https://docs.aws.amazon.com/elasticloadbalancing/latest/application/rule-action-types.html#forward-actions
  limits: { relative: { largest: 999, parts: 100 }, maxBackends: 5 },
  zeroWeightEntry: true,
  noneIfAbsent: true,
  rules: parseAlbIngressRules,
  handlesObject: isAlbIngress,
  insert: (_rule, stable, { canary }, { canaryService }) => {
    const name = findKeyIgnoringCase(stable.fields, 'serviceName');
    if (name === null) return [];
    const weight = findKeyIgnoringCase(stable.fields, 'weight') ?? 'weight';
    return [
      buildInsertAfterOperation(
        stable,
        cloneJsonWithChanges(stable.fields, { [name]: canaryService, [weight]: canary }),
      ),
    ];
  },
  remove: buildRemoveBackendOperations,
  restoreForm: restoreActionAnnotation,
  rename: ({ at, fields }, { service }) => {
    const name = findKeyIgnoringCase(fields, 'serviceName');
    return service === null || name === null ? [] : [buildAddOperation(`${at}/${name}`, service)];
  },
  define: (route, serviceNames) => copyServiceAnnotationsToIngress(route, service, serviceNames),
  undefine: removeCopiedAnnotations,
  encode: encodeActionOperations,
  check: checkAlbIngress,
  fields: ({ form }: RouteRule) => {
    const key = parseActionAnnotationForm(form)?.key;
    return key === undefined ? [] : [`metadata.annotations[${key}]`];
  },
});

const findStableService = (cache: ObjectCache, { namespace, service }: Target): KubeObject | null =>
  service === null ? null : getCachedObject(cache, createObjectRef(SERVICE, namespace, service));

/**
 * Before the first write, checks the settings that the AWS Load Balancer Controller also reads from stable's Service.
 */
const checkIngressAgainstService = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const service = findStableService(cache, target);
  if (service === null) return [];
  const unclaimedRoutes = listExistingRoutes(cache, target).filter((route) => !isClaimedByRollout(route, target));
  return [
    ...unclaimedRoutes.flatMap((route) => checkAlbTargetType(route, service)),
    ...unclaimedRoutes.flatMap(({ ref, object }) => {
      const parsedRules = createAlbRouteAdapter(service).rules(object, target);
      return parsedRules.ok ? checkActionServicePorts({ ref, rules: parsedRules.value }, service) : [];
    }),
    ...unclaimedRoutes.flatMap((route) => checkSingleTargetGroupActions(route, service, target)),
  ];
};

const createAlbWeightedRouter = (service: KubeObject | null): TrafficRouter =>
  createWeightedRouter({
    name: 'alb',
    title: 'AWS Load Balancer Controller: Ingress with an action annotation',
    adapters: [createAlbRouteAdapter(service)],
    // An Ingress has no status for its rules, and the controller's Events do not name a generation.
    rung: 'V0',
    // The controller calls AWS, which then programs every node of the load balancer. Users report delays of up to
    // several minutes.
    // https://github.com/kubernetes-sigs/aws-load-balancer-controller/issues/3588
    settleMs: 120_000,
    reads: ({ namespace, service: name }) => (name === null ? [] : [createObjectRef(SERVICE, namespace, name)]),
    checkRelated: checkIngressAgainstService,
    writes: [
      'the JSON of the annotations `alb.ingress.kubernetes.io/actions.<name>` that forward to the Service',
      'during the rollout, the `auth-…` and `target-control-port.…` annotations that apply only to the stable Service',
    ],
  });

const albWeightedRouter: TrafficRouter = {
  ...createAlbWeightedRouter(null),
  plan: (cache, target, ...rest) => {
    const service = findStableService(cache, target);
    // Authentication annotations may have been added to the Service since the pre-flight check.
    const routeLosingAuth = listExistingRoutes(cache, target).find(
      ({ object }) => service !== null && listRulesLosingAuth(object, service, target).length > 0,
    );
    if (routeLosingAuth !== undefined)
      return problem(
        `${formatObjectRef(routeLosingAuth.ref)}: a second target group would change the authentication configured on Service ${target.service}`,
      );
    return createAlbWeightedRouter(service).plan(cache, target, ...rest);
  },
  fields: (cache, target) => {
    const service = findStableService(cache, target);
    const weightFields = createAlbWeightedRouter(service).fields(cache, target);
    const fieldsByRoute = target.routes.flatMap((ref) => {
      const object = getCachedObject(cache, ref);
      const keys = object === null ? [] : Object.keys(collectAnnotationsForCanary(object, service, target));
      return [
        [
          toCacheKey(ref),
          [...(weightFields[toCacheKey(ref)] ?? []), ...keys.map((key) => `metadata.annotations[${key}]`)],
        ] as const,
      ];
    });
    return { ...weightFields, ...Object.fromEntries(fieldsByRoute) };
  },
};

/** The router for the AWS Load Balancer Controller. It sets weights in the JSON of an Ingress's action annotations. */
export const albRouter: TrafficRouter = withPreviewRules(albWeightedRouter, previewRules);
