import { ANNOTATION_PREFIX } from '../../../base/kube/fencing-tokens.ts';
import { buildAnnotationPointer, JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { asRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import type { ServiceNames, WeightedRoute } from '../base/weighted/adapter.ts';
import { parseAnnotationObject } from '../base/weighted/annotation.ts';
import { listBackendsByRole } from '../base/weighted/rules.ts';
import {
  ALB_ACTIONS_PREFIX,
  ALB_ANNOTATION_PREFIX,
  type AlbIngressBackend,
  getFieldIgnoringCase,
  listAlbIngressBackends,
  parseAlbActionRule,
} from './actions.ts';

/**
 * The ALB annotations of an Ingress or Service. Some must be copied to the Ingress, in the same patch that adds the
 * canary's target group. Without the copies, settings would be lost. The controller reads some from stable's Service
 * only while an action has one target group, and looks up others by that Service's name.
 * https://github.com/kubernetes-sigs/aws-load-balancer-controller at 225f445 (3.5), pkg/ingress
 */
export type AlbAnnotations = Readonly<Record<string, string>>;

export const getAlbAnnotations = ({ metadata }: KubeObject): AlbAnnotations => metadata.annotations ?? {};

/** The ALB authentication annotations, each with the controller's default value (auth_config_builder.go). */
const AUTH_DEFAULTS: AlbAnnotations = {
  'auth-type': 'none',
  'auth-idp-cognito': '',
  'auth-idp-oidc': '',
  'auth-on-unauthenticated-request': 'authenticate',
  'auth-scope': 'openid',
  'auth-session-cookie': 'AWSELBAuthSessionCookie',
  'auth-session-timeout': '604800',
};

/**
 * Returns the effective ALB authentication settings, or null if authentication is off. The first source that has an
 * annotation wins.
 */
export const resolveAlbAuthConfig = (...sources: readonly AlbAnnotations[]): string | null => {
  const values = Object.entries(AUTH_DEFAULTS).map(
    ([name, defaultValue]) =>
      sources
        .map((annotations) => annotations[`${ALB_ANNOTATION_PREFIX}${name}`])
        .find((value) => value !== undefined) ?? defaultValue,
  );
  return values[0] === AUTH_DEFAULTS['auth-type'] ? null : toCanonicalJson(values);
};

/**
 * Detects the legacy HTTP-to-HTTPS redirect action. On a listener with authentication, the controller omits such a rule
 * (rule_optimizer.go).
 */
const isHttpsRedirectAction = (object: KubeObject, name: string): boolean => {
  const action = parseAnnotationObject(object, `${ALB_ACTIONS_PREFIX}${name}`) ?? {};
  const config = asRecord(getFieldIgnoringCase(action, 'redirectConfig'));
  const changesUrl = ['host', 'path', 'query'].some((member) => getFieldIgnoringCase(config, member) !== undefined);
  return (
    getFieldIgnoringCase(action, 'type') === 'redirect' &&
    getFieldIgnoringCase(config, 'protocol') === 'HTTPS' &&
    !changesUrl
  );
};

/**
 * Returns true if copying the stable Service's auth annotations to the Ingress would not change this path's
 * authentication.
 */
const isPathAuthUnchangedByCopiedAnnotations = (
  object: KubeObject,
  { isAction, service }: AlbIngressBackend,
  serviceNames: ServiceNames,
): boolean => {
  if (!isAction) return service === serviceNames.service;
  if (isHttpsRedirectAction(object, service)) return true;
  const rule = parseAlbActionRule(object, service, 0, serviceNames);
  if (!rule.ok || rule.value === null) return false;
  return (
    listBackendsByRole(rule.value, 'stable').length === 1 && listBackendsByRole(rule.value, 'foreign').length === 0
  );
};

/**
 * Returns the Service's auth annotations that the Ingress lacks. Returns null if they cannot be copied, because the
 * Ingress has different values or they would change the authentication of other paths.
 */
export const findAuthAnnotationsToCopy = (
  ingress: KubeObject,
  service: KubeObject,
  serviceNames: ServiceNames,
): AlbAnnotations | null => {
  const [ingressAnnotations, serviceAnnotations] = [getAlbAnnotations(ingress), getAlbAnnotations(service)];
  if (resolveAlbAuthConfig(serviceAnnotations, ingressAnnotations) === resolveAlbAuthConfig(ingressAnnotations))
    return {};
  const missingAnnotations: Record<string, string> = {};
  for (const name of Object.keys(AUTH_DEFAULTS)) {
    const key = `${ALB_ANNOTATION_PREFIX}${name}`;
    const value = serviceAnnotations[key];
    if (value === undefined || value === ingressAnnotations[key]) continue;
    if (ingressAnnotations[key] !== undefined) return null;
    missingAnnotations[key] = value;
  }
  const backends = listAlbIngressBackends(ingress);
  return backends.every((backend) => isPathAuthUnchangedByCopiedAnnotations(ingress, backend, serviceNames))
    ? missingAnnotations
    : null;
};

/**
 * Copies stable's ALB `target-control-port` annotations for the canary. They give the port of a sidecar agent, and
 * their keys contain the Service's name, so stable's do not apply to the canary Service (model_build_target_group.go,
 * buildTargetGroupTargetControlPort).
 */
const buildCanaryTargetControlPortAnnotations = (
  ingress: KubeObject,
  service: KubeObject,
  { canaryService }: ServiceNames,
): AlbAnnotations => {
  const stablePrefix = `${ALB_ANNOTATION_PREFIX}target-control-port.${service.metadata.name}.`;
  const canaryPrefix = `${ALB_ANNOTATION_PREFIX}target-control-port.${canaryService}.`;
  const mergedAnnotations = { ...getAlbAnnotations(ingress), ...getAlbAnnotations(service) };
  const canaryAnnotations: Record<string, string> = {};
  for (const [key, value] of Object.entries(mergedAnnotations)) {
    if (!key.startsWith(stablePrefix)) continue;
    const canaryKey = `${canaryPrefix}${key.slice(stablePrefix.length)}`;
    if (mergedAnnotations[canaryKey] === undefined) canaryAnnotations[canaryKey] = value;
  }
  return canaryAnnotations;
};

/**
 * An Ingress annotation that records which annotations were copied for the canary, so that cleanup can remove them. It
 * survives an outside edit that resets the weights.
 */
const COPIED_ANNOTATIONS_KEY = `${ANNOTATION_PREFIX}carried`;

const readCopiedAnnotationsRecord = (object: KubeObject): AlbAnnotations | null => {
  const record = parseAnnotationObject(object, COPIED_ANNOTATIONS_KEY);
  if (record === null) return null;
  const annotations: Record<string, string> = {};
  for (const [key, value] of Object.entries(record)) {
    if (key.startsWith(ALB_ANNOTATION_PREFIX) && typeof value === 'string') annotations[key] = value;
  }
  return annotations;
};

/** Returns the annotations that were copied to the Ingress and have not been edited since. */
const listUnmodifiedCopiedAnnotations = (object: KubeObject): AlbAnnotations => {
  const ingressAnnotations = getAlbAnnotations(object);
  return Object.fromEntries(
    Object.entries(readCopiedAnnotationsRecord(object) ?? {}).filter(
      ([key, value]) => ingressAnnotations[key] === value,
    ),
  );
};

/** Returns the annotations that the Ingress has, or will get, for the canary backend. */
export const collectAnnotationsForCanary = (
  ingress: KubeObject,
  service: KubeObject | null,
  serviceNames: ServiceNames,
): AlbAnnotations => {
  const copiedAnnotations = listUnmodifiedCopiedAnnotations(ingress);
  if (service === null) return copiedAnnotations;
  return {
    ...copiedAnnotations,
    ...findAuthAnnotationsToCopy(ingress, service, serviceNames),
    ...buildCanaryTargetControlPortAnnotations(ingress, service, serviceNames),
  };
};

/**
 * Builds the operations that add the canary's annotations together with its first backend, and that re-add any that
 * were removed since.
 */
export const copyAnnotations = (
  { object, rules }: WeightedRoute,
  service: KubeObject | null,
  serviceNames: ServiceNames,
): readonly PatchOperation[] => {
  const hasCanaryBackend = rules.some((rule) => listBackendsByRole(rule, 'canary').length > 0);
  const requiredAnnotations = hasCanaryBackend
    ? (readCopiedAnnotationsRecord(object) ?? {})
    : collectAnnotationsForCanary(object, service, serviceNames);
  const ingressAnnotations = getAlbAnnotations(object);
  const missingAnnotations = Object.entries(requiredAnnotations).filter(
    ([key]) => ingressAnnotations[key] === undefined,
  );
  if (missingAnnotations.length === 0) return [];
  return [...missingAnnotations, [COPIED_ANNOTATIONS_KEY, toCanonicalJson(requiredAnnotations)] as const].map(
    ([key, value]) => JsonPatch.add(buildAnnotationPointer(key), value),
  );
};

/**
 * Builds the operations that remove the copied annotations from the Ingress. Annotations that were edited since are
 * left alone.
 */
export const removeCopiedAnnotations = ({ object }: WeightedRoute): readonly PatchOperation[] => {
  if (getAlbAnnotations(object)[COPIED_ANNOTATIONS_KEY] === undefined) return [];
  return [...Object.keys(listUnmodifiedCopiedAnnotations(object)), COPIED_ANNOTATIONS_KEY].map((key) =>
    JsonPatch.remove(buildAnnotationPointer(key)),
  );
};
