import { MARK_PREFIX } from '../../kube/objects/fencing-tokens.ts';
import { addAt, annotationPath, type Operation, removeAt } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { canonical, fieldsOf, textOf } from '../../util/shape.ts';
import { decodedFrom } from '../base/weighted/annotation.ts';
import type { Route, Sides } from '../base/weighted/dialect.ts';
import { ofRole } from '../base/weighted/rules.ts';
import { ACTIONS, actionRule, memberOf, PREFIX, type Use, usesOf } from './actions.ts';

/**
 * Annotations that the Ingress needs while it has the canary target group, because the controller reads them from the
 * stable Service only for a single target group, or by stable's name. They are written in the same patch as the
 * backend. https://github.com/kubernetes-sigs/aws-load-balancer-controller at 225f445 (3.5), pkg/ingress
 */
export type Annotations = Readonly<Record<string, string>>;

export const annotationsOf = ({ metadata }: KubeObject): Annotations => metadata.annotations ?? {};

/** Annotations of the login, with what the controller takes where one is absent (auth_config_builder.go). */
const AUTH_DEFAULTS: Annotations = {
  'auth-type': 'none',
  'auth-idp-cognito': '',
  'auth-idp-oidc': '',
  'auth-on-unauthenticated-request': 'authenticate',
  'auth-scope': 'openid',
  'auth-session-cookie': 'AWSELBAuthSessionCookie',
  'auth-session-timeout': '604800',
};

/** The effective authentication settings; null if none. The first source with an annotation wins. */
export const authConfigOf = (...sources: readonly Annotations[]): string | null => {
  const values = Object.entries(AUTH_DEFAULTS).map(
    ([name, absent]) => sources.map((one) => one[`${PREFIX}${name}`]).find((value) => value !== undefined) ?? absent,
  );
  return values[0] === AUTH_DEFAULTS['auth-type'] ? null : canonical(values);
};

/** The old way from HTTP to HTTPS: on a listener with logins, the controller leaves such a rule out (rule_optimizer.go). */
const isToHttps = (object: KubeObject, name: string): boolean => {
  const action = decodedFrom(object, `${ACTIONS}${name}`) ?? {};
  const config = fieldsOf(memberOf(action, 'redirectConfig'));
  const changes = ['host', 'path', 'query'].some((member) => memberOf(config, member) !== undefined);
  return memberOf(action, 'type') === 'redirect' && memberOf(config, 'protocol') === 'HTTPS' && !changes;
};

/** Whether annotations on the Ingress that say what stable's Service says change no login of this path. */
const keepsAuth = (object: KubeObject, { isAction, service }: Use, sides: Sides): boolean => {
  if (!isAction) return service === sides.service;
  if (isToHttps(object, service)) return true;
  const rule = actionRule(object, service, 0, sides);
  if (!rule.ok || rule.value === null) return false;
  return ofRole(rule.value, 'stable').length === 1 && ofRole(rule.value, 'foreign').length === 0;
};

/**
 * The Service's annotations of the login that the Ingress lacks. null: it cannot have them, for it has others, or paths that
 * would get the login by it.
 */
export const carriedAuth = (ingress: KubeObject, service: KubeObject, sides: Sides): Annotations | null => {
  const [own, above] = [annotationsOf(ingress), annotationsOf(service)];
  if (authConfigOf(above, own) === authConfigOf(own)) return {};
  const lacking = Object.keys(AUTH_DEFAULTS)
    .map((name) => `${PREFIX}${name}`)
    .flatMap((key) => {
      const value = above[key];
      return value === undefined || value === own[key] ? [] : [[key, value] as const];
    });
  const isFree = lacking.every(([key]) => own[key] === undefined);
  return isFree && usesOf(ingress).every((use) => keepsAuth(ingress, use, sides)) ? Object.fromEntries(lacking) : null;
};

/**
 * The target control port of a sidecar agent is keyed by the Service's name (model_build_target_group.go,
 * buildTargetGroupTargetControlPort).
 */
const carriedPorts = (ingress: KubeObject, service: KubeObject, { canaryService }: Sides): Annotations => {
  const [start, copy] = [service.metadata.name, canaryService].map((name) => `${PREFIX}target-control-port.${name}.`);
  const all = { ...annotationsOf(ingress), ...annotationsOf(service) };
  return Object.fromEntries(
    Object.entries(all).flatMap(([key, value]) => {
      const name = key.startsWith(`${start}`) ? `${copy}${key.slice(`${start}`.length)}` : null;
      return name === null || all[name] !== undefined ? [] : [[name, value]];
    }),
  );
};

/** On the Ingress, for the end: what it says for the canary's sake. Weights that somebody puts back do not take it away. */
const CARRIED = `${MARK_PREFIX}carried`;

const rememberedOn = (object: KubeObject): Annotations | null => {
  const all = decodedFrom(object, CARRIED);
  if (all === null) return null;
  const texts = Object.entries(all).flatMap(([key, value]) => {
    const text = textOf(value);
    return key.startsWith(PREFIX) && text !== null ? [[key, text]] : [];
  });
  return Object.fromEntries(texts);
};

/** The copied annotations that are still unmodified. */
const stillCarried = (object: KubeObject): Annotations => {
  const own = annotationsOf(object);
  return Object.fromEntries(Object.entries(rememberedOn(object) ?? {}).filter(([key, value]) => own[key] === value));
};

/** The annotations that the Ingress has, or will get, for the canary backend. */
export const carriedBy = (ingress: KubeObject, service: KubeObject | null, sides: Sides): Annotations => ({
  ...stillCarried(ingress),
  ...(service === null ? {} : { ...carriedAuth(ingress, service, sides), ...carriedPorts(ingress, service, sides) }),
});

/** For `define`: adds the annotations with the first backend, and re-adds any that were removed. */
export const carry = ({ object, rules }: Route, service: KubeObject | null, sides: Sides): readonly Operation[] => {
  const isIn = rules.some((rule) => ofRole(rule, 'canary').length > 0);
  const all = isIn ? (rememberedOn(object) ?? {}) : carriedBy(object, service, sides);
  const own = annotationsOf(object);
  const missing = Object.entries(all).filter(([key]) => own[key] === undefined);
  if (missing.length === 0) return [];
  return [...missing, [CARRIED, canonical(all)] as const].map(([key, value]) => addAt(annotationPath(key), value));
};

/** For `undefine`: annotations that were edited since are left alone. */
export const removeCarried = ({ object }: Route): readonly Operation[] => {
  if (annotationsOf(object)[CARRIED] === undefined) return [];
  return [...Object.keys(stillCarried(object)), CARRIED].map((key) => removeAt(annotationPath(key)));
};
