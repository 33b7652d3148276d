import { truncateNameWithHash } from '../../../base/kube/fencing-tokens.ts';
import { buildAnnotationPointer, JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { HeaderRouting } from '../../../base/model/traffic.ts';
import { asArray, asRecord, asString, isRecord, type UnknownRecord } from '../../../base/util/shape.ts';
import { type Json, ok, problem, type Result } from '../../../base/util/units.ts';
import { type IngressPathEntry, listIngressPaths } from '../base/ingress.ts';
import {
  formatPublicAddress,
  type PreviewRule,
  type PreviewRulesAdapter,
  toPreviewServiceNames,
} from '../base/preview/adapter.ts';
import { parseAnnotationList, parseAnnotationObject } from '../base/weighted/annotation.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import {
  ALB_ACTIONS_PREFIX,
  ALB_ANNOTATION_PREFIX,
  getFieldIgnoringCase,
  listAlbActionNames,
  listAlbIngressBackends,
  PREVIEW_ACTION_PREFIX,
  parseAlbActionRule,
} from './actions.ts';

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
const buildAlbPathPatterns = ({ path: text = '', pathType }: IngressPathEntry['rawPath']): readonly string[] => {
  if (text === '') return [];
  if (pathType !== 'Prefix') return [text];
  const trimmedPath = text.replace(/\/$/, '');
  return trimmedPath === '' ? ['/*'] : [trimmedPath, `${trimmedPath}/*`];
};

const listAlbConditionValues = (condition: UnknownRecord): readonly string[] =>
  Object.values(condition)
    .filter(isRecord)
    .flatMap((config) => Object.values(config))
    .flatMap(asArray)
    .map((value) => asString(value) ?? JSON.stringify(asRecord(value)));

/** Counts a listener rule's match values and its wildcards, and returns the larger count. */
const countAlbRuleMatchEvaluations = (
  { host, rawPath }: IngressPathEntry,
  conditions: readonly UnknownRecord[],
): number => {
  const matchValues = [...buildAlbPathPatterns(rawPath), ...conditions.flatMap(listAlbConditionValues)];
  if (host) matchValues.push(host);
  return Math.max(matchValues.length, matchValues.join('').replace(/[^*?]/g, '').length);
};

const CONDITIONS_PREFIX = `${ALB_ANNOTATION_PREFIX}conditions.`;
const TRANSFORMS_PREFIX = `${ALB_ANNOTATION_PREFIX}transforms.`;

/**
 * Limits the length of a preview's ALB action name. The name becomes part of annotation names such as
 * `conditions.NAME`, which may have at most 63 characters.
 */
const MAX_ACTION_NAME_LENGTH = 48;

const buildPreviewAlbActionBaseName = (service: string): string =>
  truncateNameWithHash(`${PREVIEW_ACTION_PREFIX}${service}`, MAX_ACTION_NAME_LENGTH);
const isPreviewAlbActionName = (name: string, service: string): boolean =>
  name.startsWith(`${buildPreviewAlbActionBaseName(service)}-`) &&
  /^\d+$/.test(name.slice(buildPreviewAlbActionBaseName(service).length + 1));

const getRoutingHeaderName = ({ kind, name }: HeaderRouting): string => (kind === 'header' ? name : 'Cookie');

/**
 * Builds the ALB conditions that match the header or cookie of a preview, with `*` as a wildcard. A cookie takes four
 * patterns, depending on its position in the header. A condition allows only three values, so a cookie needs two
 * conditions.
 */
const buildHeaderConditions = (headerRouting: HeaderRouting): readonly UnknownRecord[] => {
  const buildCondition = (...values: readonly string[]): UnknownRecord => ({
    field: 'http-header',
    httpHeaderConfig: { httpHeaderName: getRoutingHeaderName(headerRouting), values },
  });
  if (headerRouting.pattern?.type === 'prefix') return [buildCondition(`${headerRouting.pattern.text}*`)];
  if (headerRouting.kind === 'header') return [buildCondition(headerRouting.value)];
  const cookie = `${headerRouting.name}=${headerRouting.value}`;
  return [buildCondition(cookie, `${cookie};*`), buildCondition(`*; ${cookie}`, `*; ${cookie};*`)];
};

const readAlbActionConditions = (object: KubeObject, name: string): readonly UnknownRecord[] | null =>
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

/** Returns the port on which an ALB action forwards to stable, or null if the action sends stable no traffic. */
const findStablePortInAlbAction = (object: KubeObject, name: string, service: string): unknown => {
  const rule = parseAlbActionRule(object, name, 0, toPreviewServiceNames(object, service, ''));
  if (!rule.ok || rule.value === null) return null;
  const stable = rule.value.backends.find(({ role, weight }) => role === 'stable' && weight > 0);
  if (stable === undefined) return null;
  return getFieldIgnoringCase(stable.fields, 'servicePort') ?? null;
};

interface StablePath {
  readonly actionName: string;
  readonly path: IngressPathEntry;
  readonly port: unknown;
  readonly conditions: readonly UnknownRecord[];
}

/**
 * Lists the Ingress paths whose ALB action forwards to stable. Fails if the preview's header or cookie condition cannot
 * be added to one of them.
 */
const listPathsForPreview = (
  object: KubeObject,
  service: string,
  headerRouting: HeaderRouting,
): Result<readonly StablePath[], string> => {
  const stablePaths: StablePath[] = [];
  for (const backend of listAlbIngressBackends(object)) {
    const port = backend.isAction ? findStablePortInAlbAction(object, backend.service, service) : null;
    if (port === null) continue;
    const { path } = backend;
    const conditions = readAlbActionConditions(object, backend.service);
    if (path === undefined) return problem(`${backend.fieldPath} cannot have conditions. Use a path instead`);
    if (conditions === null) return problem(`the annotation ${CONDITIONS_PREFIX}${backend.service} is not a list`);
    const name = getRoutingHeaderName(headerRouting);
    if (hasHeaderCondition(conditions, name))
      return problem(`${backend.fieldPath} already matches on the header ${name}`);
    const evaluationCounts = buildHeaderConditions(headerRouting).map((condition) =>
      countAlbRuleMatchEvaluations(path, [...conditions, condition]),
    );
    if (evaluationCounts.some((count) => count > MAX_MATCH_EVALUATIONS))
      return problem(
        `${backend.fieldPath} is at the AWS limit for conditions. One more would block all further changes`,
      );
    stablePaths.push({ actionName: backend.service, path, port, conditions });
  }
  return stablePaths.length === 0 ? problem(`no action forwards to Service ${service}`) : ok(stablePaths);
};

const buildPreviewAnnotationOperations = (
  object: KubeObject,
  stablePath: StablePath,
  name: string,
  targetService: string,
  header: UnknownRecord,
): readonly PatchOperation[] => {
  const addAnnotation = (prefix: string, text: string): PatchOperation =>
    JsonPatch.add(buildAnnotationPointer(`${prefix}${name}`), text);
  const operations = [
    addAnnotation(ALB_ACTIONS_PREFIX, buildForwardActionJson(targetService, stablePath.port)),
    addAnnotation(CONDITIONS_PREFIX, JSON.stringify([...stablePath.conditions, header])),
  ];
  const transforms = object.metadata.annotations?.[`${TRANSFORMS_PREFIX}${stablePath.actionName}`];
  if (transforms !== undefined) operations.push(addAnnotation(TRANSFORMS_PREFIX, transforms));
  return operations;
};

const withAlbActionAsBackend = (path: UnknownRecord, name: string): Json =>
  cloneWith({ ...path, backend: { service: { name, port: { name: 'use-annotation' } } } });

/**
 * Groups all paths that the preview added to the Ingress into one `PreviewRule`. Cleanup removes them from last to
 * first, so that the remaining indexes stay valid.
 */
const readPreviewIngressPaths = (object: KubeObject, service: string): readonly PreviewRule[] => {
  const previewPaths = listIngressPaths(object).filter((path) => isPreviewAlbActionName(path.service ?? '', service));
  if (previewPaths.length === 0) return [];
  const identityPreconditions = previewPaths.map((path) =>
    JsonPatch.test(`${path.pointer}/backend/service/name`, path.service ?? ''),
  );
  return [
    {
      service: null,
      identityPreconditions,
      pointAtService: () => [],
      removeOperations: [...previewPaths].reverse().map(({ pointer }) => JsonPatch.remove(pointer)),
    },
  ];
};

/** The JSON of a forward action. The API server does not validate an annotation's content. */
interface ForwardAction {
  readonly forwardConfig?: { readonly targetGroups?: unknown };
}

interface ForwardTargetGroup {
  readonly serviceName?: unknown;
  readonly servicePort?: unknown;
  readonly weight?: unknown;
}

/**
 * Reads a preview's ALB action annotation, together with its `conditions` and `transforms` annotations, as one
 * `PreviewRule`.
 */
const readPreviewAlbAction = (object: KubeObject, name: string, service: string): PreviewRule => {
  const keys = Object.keys(object.metadata.annotations ?? {});
  const actionKey = `${ALB_ACTIONS_PREFIX}${name}`;
  const action: ForwardAction = asRecord(parseAnnotationObject(object, actionKey));
  const targetGroups: readonly ForwardTargetGroup[] = asArray(action.forwardConfig?.targetGroups).map(asRecord);
  const targetGroup = targetGroups.find(({ weight }) => weight !== 0);
  // If the preview's ALB `conditions` annotation is missing, its path matches every user's requests. The path is then
  // never pointed at the new version, only at stable.
  const hasConditions = keys.includes(`${CONDITIONS_PREFIX}${name}`);
  return {
    service: hasConditions ? (asString(targetGroup?.serviceName) ?? '') : '',
    identityPreconditions: [],
    pointAtService: (targetService) => {
      if (!hasConditions && targetService !== service) return [];
      const actionJson = buildForwardActionJson(targetService, targetGroup?.servicePort);
      return [JsonPatch.add(buildAnnotationPointer(actionKey), actionJson)];
    },
    removeOperations: [ALB_ACTIONS_PREFIX, CONDITIONS_PREFIX, TRANSFORMS_PREFIX]
      .map((prefix) => `${prefix}${name}`)
      .filter((key) => keys.includes(key))
      .map((key) => JsonPatch.remove(buildAnnotationPointer(key))),
  };
};

const insertPreviewPaths: PreviewRulesAdapter['addRules'] = (object, service, targetService, headerRouting) => {
  const stablePaths = listPathsForPreview(object, service, headerRouting);
  if (!stablePaths.ok) return stablePaths;
  const headers = buildHeaderConditions(headerRouting);
  const stableActions = [...new Set(stablePaths.value.map(({ actionName }) => actionName))];
  const buildPreviewActionName = ({ actionName }: StablePath, conditionIndex: number): string =>
    `${buildPreviewAlbActionBaseName(service)}-${stableActions.indexOf(actionName) * headers.length + conditionIndex}`;

  const operations: PatchOperation[] = [];
  for (const stablePath of stablePaths.value) {
    for (const [conditionIndex, header] of headers.entries()) {
      const name = buildPreviewActionName(stablePath, conditionIndex);
      operations.push(...buildPreviewAnnotationOperations(object, stablePath, name, targetService, header));
    }
  }
  // Paths are inserted starting from the last, so that no index moves before it is used.
  for (const stablePath of stablePaths.value.toReversed()) {
    for (const conditionIndex of headers.keys()) {
      const name = buildPreviewActionName(stablePath, conditionIndex);
      operations.push(JsonPatch.add(stablePath.path.pointer, withAlbActionAsBackend(stablePath.path.rawPath, name)));
    }
  }
  return ok(operations);
};

/**
 * Previews are extra paths in the user's Ingress. Paths of the same type and length keep their order, and the load
 * balancer uses the first rule that matches: https://github.com/kubernetes-sigs/aws-load-balancer-controller at v3.5.0
 * (pkg/ingress/model_build_listener_rules.go, sortIngressPaths). A separate Ingress would have to be in the same
 * IngressGroup, and be ordered before all others in it.
 */
export const albPreviewAdapter: PreviewRulesAdapter = {
  // A prefix uses the wildcard `*`, and ignores case like every ALB value. `regexValues` is not used, because a regex
  // that AWS rejects would block all changes to the load balancer, and a dry run cannot detect that:
  // https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_HttpHeaderConditionConfig.html
  supportedPatternTypes: ['prefix'],
  addRules: insertPreviewPaths,
  findAddress: (object, service) => {
    const backend = listAlbIngressBackends(object).find(
      (candidate) => candidate.isAction && findStablePortInAlbAction(object, candidate.service, service) !== null,
    );
    return backend?.path === undefined ? null : formatPublicAddress(backend.path.host, backend.path.rawPath.path);
  },
  listRules: (object, service) => {
    const previewActions = Object.keys(object.metadata.annotations ?? {})
      .filter((key) => key.startsWith(ALB_ACTIONS_PREFIX))
      .map((key) => key.slice(ALB_ACTIONS_PREFIX.length))
      .filter((name) => isPreviewAlbActionName(name, service));
    return [
      ...readPreviewIngressPaths(object, service),
      ...previewActions.map((name) => readPreviewAlbAction(object, name, service)),
    ];
  },
  listWrittenFields: (object, service) => {
    const names = listAlbActionNames(object).filter(
      (name) => findStablePortInAlbAction(object, name, service) !== null,
    );
    return [
      'spec.rules[].http.paths[]',
      ...names.map(
        (_name, index) =>
          `metadata.annotations[${ALB_ACTIONS_PREFIX}${buildPreviewAlbActionBaseName(service)}-${index}]`,
      ),
    ];
  },
};
