import type { IngressBackend } from '../../../base/kube/built-in.ts';
import { escapePointerSegment } from '../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { asRecord, asString, isRecord, toCanonicalJson, type UnknownRecord } from '../../../base/util/shape.ts';
import { type Json, ok, problem, type Result } from '../../../base/util/units.ts';
import { getIngressSpec, type IngressPathEntry, listIngressPaths } from '../base/ingress.ts';
import type { Backend, RouteRule, ServiceNames } from '../base/weighted/adapter.ts';
import { DECODED_POINTER_PREFIX, parseAnnotationObject } from '../base/weighted/annotation.ts';
import {
  type BackendDescription,
  classifyBackend,
  DEFAULT_WEIGHT_ZERO_UNLESS_ALONE,
  parseBackendList,
} from '../base/weighted/entries.ts';

/**
 * The annotation prefix of the AWS Load Balancer Controller. The controller is written in Go, so it reads JSON keys
 * case-insensitively.
 * https://kubernetes-sigs.github.io/aws-load-balancer-controller/latest/guide/ingress/annotations/#actions
 * https://github.com/kubernetes-sigs/aws-load-balancer-controller/blob/main/pkg/ingress/config_types.go
 */
export const ALB_ANNOTATION_PREFIX = 'alb.ingress.kubernetes.io/';
export const ALB_ACTIONS_PREFIX = `${ALB_ANNOTATION_PREFIX}actions.`;
const USE_ANNOTATION = 'use-annotation';
/**
 * Limits the size of an action annotation, because its text is saved in the rollout state. Five target groups need less
 * than a tenth of this.
 */
const MAX_ACTION_LENGTH = 10_000;
const MAX_QUOTED_LENGTH = 100;

/** The backend of an Ingress path, or the Ingress's default backend. */
export interface AlbIngressBackend {
  /** The backend's location for messages, such as `spec.rules[0].http.paths[1]`. */
  readonly fieldPath: string;
  readonly service: string;
  /** The port name or number as it is written in the Ingress, or null if it has neither. */
  readonly port: number | string | null;
  /** True if the port is `use-annotation`, which means that the Service name refers to an action annotation. */
  readonly isAction: boolean;
  readonly matchKey: string;
  /** The Ingress path of this backend. Undefined for the default backend. */
  readonly path: IngressPathEntry | undefined;
}

const parseIngressBackend = (
  fieldPath: string,
  backend: IngressBackend | undefined,
  match: readonly unknown[],
  path?: IngressPathEntry,
): readonly AlbIngressBackend[] => {
  if (backend?.service === undefined) return [];
  const { name: service, port: { name, number } = {} } = backend.service;
  const matchKey = toCanonicalJson([...match, service]);
  return [{ fieldPath, service, port: name ?? number ?? null, isAction: name === USE_ANNOTATION, matchKey, path }];
};

/** The name prefix of the ALB actions that route preview requests. */
export const PREVIEW_ACTION_PREFIX = 'canary-rollout-preview-';

/** Lists the backends of an Ingress in order, except those that the rollout added for previews. */
export const listAlbIngressBackends = (object: KubeObject): readonly AlbIngressBackend[] =>
  [
    ...listIngressPaths(object).flatMap((path) =>
      parseIngressBackend(
        path.fieldPath,
        path.rawPath.backend,
        [path.host, path.rawPath.path, path.rawPath.pathType],
        path,
      ),
    ),
    ...parseIngressBackend('spec.defaultBackend', getIngressSpec(object).defaultBackend, []),
  ].filter(({ service }) => !service.startsWith(PREVIEW_ACTION_PREFIX));

/** Lists the names of the ALB actions that the Ingress uses, without duplicates. */
export const listAlbActionNames = (object: KubeObject): readonly string[] => {
  const actionBackends = listAlbIngressBackends(object).filter(({ isAction }) => isAction);
  return [...new Set(actionBackends.map(({ service }) => service))];
};

/** Returns the key as it is spelled in the object, ignoring case. Returns null if there is no such key. */
export const findKeyIgnoringCase = (fields: UnknownRecord, name: string): string | null =>
  Object.keys(fields).find((key) => key.toLowerCase() === name.toLowerCase()) ?? null;

export const getFieldIgnoringCase = (fields: UnknownRecord, name: string): unknown => {
  const key = findKeyIgnoringCase(fields, name);
  return key === null ? undefined : fields[key];
};

/**
 * Detects JSON keys that differ only in case. Go keeps the last of them for some fields, and merges them for others.
 */
const hasCaseInsensitiveDuplicateKey = (value: unknown): boolean => {
  if (Array.isArray(value)) return value.some(hasCaseInsensitiveDuplicateKey);
  if (!isRecord(value)) return false;
  const keys = Object.keys(value).map((key) => key.toLowerCase());
  return new Set(keys).size < keys.length || Object.values(value).some(hasCaseInsensitiveDuplicateKey);
};

const TARGET_GROUP_FIELDS = ['serviceName', 'servicePort', 'targetGroupARN', 'targetGroupName', 'weight'] as const;

/** A target group of a forward action, after its keys were normalised. The API server does not validate the values. */
type TargetGroup = Partial<Record<(typeof TARGET_GROUP_FIELDS)[number], unknown>>;

const normaliseTargetGroupKeys = (entry: unknown): unknown => {
  if (!isRecord(entry)) return entry;
  const targetGroup: TargetGroup = {};
  for (const name of TARGET_GROUP_FIELDS) {
    const value = getFieldIgnoringCase(entry, name);
    if (value !== undefined) targetGroup[name] = value;
  }
  return targetGroup;
};

/**
 * Extracts the target group's name from its ARN, such as `app` from
 * `arn:aws:elasticloadbalancing:…:targetgroup/app/73e2d6bc24d8a067`.
 */
const parseTargetGroupName = (arn: string): string =>
  arn.split('/')[1]?.slice(0, MAX_QUOTED_LENGTH) ?? 'a target group';

const createTargetGroupParser =
  (namespace: string, serviceNames: ServiceNames) =>
  ({ serviceName, servicePort, targetGroupARN, targetGroupName }: TargetGroup): BackendDescription | null => {
    const service = asString(serviceName);
    const group = asString(targetGroupARN) ?? asString(targetGroupName);
    if (service === null && group === null) return null;
    return {
      role: classifyBackend(service === null ? null : { name: service, namespace }, serviceNames),
      name: service ?? parseTargetGroupName(group ?? ''),
      // The port is compared as a string, because `80` and `"80"` are the same port.
      pairKey: String(servicePort),
      key: toCanonicalJson([service, group, servicePort === undefined ? null : String(servicePort)]),
      // The JSON Patch need not test that this target group is still at its index, because it already tests the whole
      // text of the action annotation.
      identityPointers: [],
    };
  };

/** Returns the JSON Pointer prefix for operations on a parsed action annotation, before it is serialised again. */
export const buildAlbActionJsonPointer = (key: string): string =>
  `${DECODED_POINTER_PREFIX}/${escapePointerSegment(key)}`;

const parseTargetGroups = (
  forwardConfig: UnknownRecord,
  pointer: string,
  describeEntry: (entry: UnknownRecord) => BackendDescription | null,
): readonly Backend[] | null => {
  const name = findKeyIgnoringCase(forwardConfig, 'targetGroups');
  const list = name === null ? null : forwardConfig[name];
  if (name === null || !Array.isArray(list)) return null;
  const backends = parseBackendList(
    list.map(normaliseTargetGroupKeys),
    `${pointer}/${escapePointerSegment(name)}`,
    describeEntry,
    DEFAULT_WEIGHT_ZERO_UNLESS_ALONE,
  );
  if (backends === null) return null;
  return backends.map((backend, index) => {
    const fields = asRecord(list[index]);
    const weightKey = findKeyIgnoringCase(fields, 'weight') ?? 'weight';
    return { ...backend, fields, weightPointer: `${backend.pointer}/${escapePointerSegment(weightKey)}` };
  });
};

/** The key and original text of an ALB action annotation, which are saved to restore it. */
export interface ActionAnnotation {
  readonly key: string;
  readonly value: string;
}

export const parseSavedAlbActionAnnotation = (form: Json): ActionAnnotation | null => {
  const { key, text } = asRecord(form);
  return typeof key === 'string' && typeof text === 'string' ? { key, value: text } : null;
};

/**
 * Parses an ALB action annotation into a route rule. The rule is null if the action does not forward to a list of
 * target groups. Error messages name the annotation.
 */
export const parseAlbActionRule = (
  object: KubeObject,
  name: string,
  index: number,
  serviceNames: ServiceNames,
): Result<RouteRule | null, string> => {
  const key = `${ALB_ACTIONS_PREFIX}${name}`;
  const text = object.metadata.annotations?.[key];
  // If the action annotation is missing, the controller returns 503 for that path, and the other paths still work.
  if (text === undefined) return ok(null);
  const title = `annotation actions.${name.slice(0, MAX_QUOTED_LENGTH)}`;
  if (text.length > MAX_ACTION_LENGTH) return problem(`${title} is longer than ${MAX_ACTION_LENGTH} characters`);
  const action = parseAnnotationObject(object, key);
  if (action === null) return problem(`${title} is not a JSON object`);
  if (hasCaseInsensitiveDuplicateKey(action)) return problem(`${title} has a duplicate key that differs only in case`);
  const forwardKey = findKeyIgnoringCase(action, 'forwardConfig');
  if (getFieldIgnoringCase(action, 'type') !== 'forward' || forwardKey === null) return ok(null);
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const pointer = `${buildAlbActionJsonPointer(key)}/${escapePointerSegment(forwardKey)}`;
  const backends = parseTargetGroups(
    asRecord(action[forwardKey]),
    pointer,
    createTargetGroupParser(namespace, serviceNames),
  );
  if (backends === null)
    return problem(`${title}: forwardConfig.targetGroups is not a list of target groups with integer weights`);
  return ok({ index, fieldPath: title, matchKey: toCanonicalJson(['action', name]), backends, form: { key, text } });
};
