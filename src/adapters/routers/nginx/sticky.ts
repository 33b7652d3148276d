// Keeps clients on one version with ingress-nginx's cookie affinity. The cookie is configured on the user's Ingress, by
// the user or by `sticky: true`. The canary Ingress only decides whether the canary sets and honours it too.
// Source: ingress-nginx 1.11.0, controller.go (mergeAlternativeBackend) and lua/balancer.lua.

import type { FencingGuard } from '../../../base/kube/fencing-tokens.ts';
import { listFieldManagers } from '../../../base/kube/field-managers.ts';
import { JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import {
  getIngressAnnotations,
  listNginxAnnotationNames,
  NGINX_ANNOTATION_PREFIX,
  readNginxAnnotation,
  toNginxAnnotationPointer,
} from '../../../base/kube/nginx-ingress.ts';
import { LAST_APPLIED_ANNOTATION, type ObjectCache, type WriteRequest } from '../../../base/kube/objects.ts';
import { formatObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import type { Target } from '../../../base/model/target.ts';
import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';
import { type BasisPoints, ok, problem } from '../../../base/util/units.ts';
import { listExistingRoutes } from '../base/kinds.ts';
import { buildFencingTokenTest } from '../base/patches.ts';
import type { RouteFieldValue } from '../base/sibling/adapter.ts';
import { getStickyRoundSuffix, type StickyRoute } from '../base/sticky/adapter.ts';
import { hasCookieAffinity } from './affinity-check.ts';

/** With `sticky`, a client with the canary's cookie stays there at any weight. `legacy` ignores that cookie. */
export const buildCanaryAffinityField = (weight: BasisPoints, target: Target): RouteFieldValue => [
  toNginxAnnotationPointer('affinity-canary-behavior'),
  weight > 0 && hasStickySessions(target) ? 'sticky' : 'legacy',
];

export const listAffinityRollbackFields = (target: Target): readonly RouteFieldValue[] =>
  hasStickySessions(target) ? [buildCanaryAffinityField(0, target)] : [];

type StickyIngress = Pick<StickyRoute, 'ref' | 'object' | 'cookie'>;
/** Annotations by their name without the prefix. Null means that the annotation is absent. */
type NginxAnnotations = Readonly<Record<string, string | null>>;

const COOKIE_NAME = 'session-cookie-name';
const COOKIE_ANNOTATIONS = ['affinity', COOKIE_NAME, 'session-cookie-path', 'session-cookie-max-age'];

const listStickyIngresses = (cache: ObjectCache, target: Target): readonly StickyIngress[] => {
  const { sticky: cookie } = target;
  return cookie === undefined ? [] : listExistingRoutes(cache, target).map((route) => ({ ...route, cookie }));
};

const hasRolloutCookieName = ({ object, cookie }: StickyIngress): boolean =>
  readNginxAnnotation(object, COOKIE_NAME)?.startsWith(cookie.name) === true;

const setsRolloutCookie = (ingress: StickyIngress): boolean =>
  hasRolloutCookieName(ingress) && hasCookieAffinity(ingress.object);

const buildCookieSettings = ({ cookie }: StickyIngress, cookieGeneration?: number): NginxAnnotations => ({
  [COOKIE_NAME]: `${cookie.name}${getStickyRoundSuffix({ cookieGeneration })}`,
  'session-cookie-path': '/',
  'session-cookie-max-age': String(cookie.maxAge),
});

/** Applying a value that the rollout has already written changes only kubectl's record or the field's managers. */
const isAppliedByUser = ({ object }: StickyIngress, name: string): boolean => {
  const key = `${NGINX_ANNOTATION_PREFIX}${name}`;
  const managers = listFieldManagers(object).filter(({ owns }) => owns(['f:metadata', 'f:annotations', `f:${key}`]));
  return managers.length > 1 || getIngressAnnotations(object)[LAST_APPLIED_ANNOTATION]?.includes(`"${key}"`) === true;
};

/** Lists the cookie annotations that the user has set during the rollout. They are never overwritten or removed. */
const listUserCookieAnnotations = (ingress: StickyIngress): readonly string[] => {
  const settings = buildCookieSettings(ingress);
  const names = listNginxAnnotationNames(ingress.object).filter((name) => {
    if (!name.startsWith('session-cookie-')) return false;
    if (name === COOKIE_NAME) return !hasRolloutCookieName(ingress);
    return readNginxAnnotation(ingress.object, name) !== settings[name] || isAppliedByUser(ingress, name);
  });
  // A user who sets anything about the cookie also wants the affinity.
  const wantsAffinity = names.length > 0 || !hasRolloutCookieName(ingress) || isAppliedByUser(ingress, 'affinity');
  return hasCookieAffinity(ingress.object) && wantsAffinity ? [...names, 'affinity'] : names;
};

/** Each annotation's old value is tested, because a change of annotations does not raise the Ingress's generation. */
const planAnnotations = (
  { ref, object }: StickyIngress,
  annotations: NginxAnnotations,
  guard: FencingGuard,
): readonly WriteRequest[] => {
  const operations: PatchOperation[] = [];
  for (const [name, value] of Object.entries(annotations)) {
    const currentValue = readNginxAnnotation(object, name);
    if (currentValue === value) continue;
    const pointer = toNginxAnnotationPointer(name);
    operations.push(
      currentValue === null ? JsonPatch.testAbsent(pointer) : JsonPatch.test(pointer, currentValue),
      value === null ? JsonPatch.remove(pointer) : JsonPatch.add(pointer, value),
    );
  }
  if (operations.length === 0) return [];
  return [JsonPatch.request(ref, [buildFencingTokenTest(ref, guard.holder), ...operations])];
};

const planCookieRemoval = (ingresses: readonly StickyIngress[], guard: FencingGuard): readonly WriteRequest[] =>
  ingresses.flatMap((ingress) => {
    const userNames = listUserCookieAnnotations(ingress);
    const ownNames = COOKIE_ANNOTATIONS.filter((name) => !userNames.includes(name));
    // `/` is a common path, so it is known to be the rollout's only beside the rollout's cookie name.
    const names = hasRolloutCookieName(ingress)
      ? ownNames
      : ownNames.filter((name) => name === 'session-cookie-max-age');
    return planAnnotations(ingress, Object.fromEntries(names.map((name) => [name, null])), guard);
  });

/**
 * Plans the cookie together with a weight. A new cookie must not take effect before the weight, or all active clients
 * would be pinned to stable. It should not take effect later either, but the two are in different objects.
 *
 * So the cookie's settings, which do nothing without `affinity`, are written first. The controller then pauses for 3.3s
 * (--sync-rate-limit), and normally reads the weight and `affinity` in the same sync.
 */
const planCookieAroundWeight = (
  ingresses: readonly StickyIngress[],
  weightRequests: readonly WriteRequest[],
  round: number | undefined,
  guard: FencingGuard,
): readonly WriteRequest[] => {
  const requestsBefore: WriteRequest[] = [];
  const requestsAfter: WriteRequest[] = [];
  for (const ingress of ingresses) {
    const settings = buildCookieSettings(ingress, round);
    if (setsRolloutCookie(ingress)) {
      requestsAfter.push(...planAnnotations(ingress, settings, guard));
      continue;
    }
    requestsBefore.push(...planAnnotations(ingress, settings, guard));
    requestsAfter.push(...planAnnotations(ingress, { affinity: 'cookie' }, guard));
  }
  return [...requestsBefore, ...weightRequests, ...requestsAfter];
};

const areClientsPinned = (cache: ObjectCache, target: Target, weight: BasisPoints): boolean =>
  weight > 0 && target.sticky !== undefined && listStickyIngresses(cache, target).every(setsRolloutCookie);

/** Adds `sticky: true`. A rollback needs only the canary Ingress, because cookies for stable do no harm. */
export const withStickyIngressCookie = (router: TrafficRouter): TrafficRouter => ({
  ...router,
  stickyKindsText: 'Ingress',
  keepsRouteAffinity: true,
  readTraffic: (cache, target, original) => {
    const traffic = router.readTraffic(cache, target, original);
    const isSticky = traffic.ok && areClientsPinned(cache, target, traffic.value.canary);
    return isSticky ? ok({ ...traffic.value, sticky: true }) : traffic;
  },
  planTraffic: (cache, target, desiredTraffic, guard, original) => {
    const weightRequests = router.planTraffic(cache, target, desiredTraffic, guard, original);
    if (!weightRequests.ok) return weightRequests;
    const ingresses = listStickyIngresses(cache, target);
    // Settings without `affinity` stay until the end. Otherwise a write that stopped halfway would match neither split,
    // and be reported as another client's change.
    if (desiredTraffic.sticky !== true)
      return ok([...weightRequests.value, ...planCookieRemoval(ingresses.filter(setsRolloutCookie), guard)]);
    const editedIngress = ingresses.find((ingress) => listUserCookieAnnotations(ingress).length > 0);
    if (editedIngress !== undefined)
      return problem(`${formatObjectRef(editedIngress.ref)}: its sticky session settings were changed`);
    return ok(planCookieAroundWeight(ingresses, weightRequests.value, desiredTraffic.cookieGeneration, guard));
  },
  restore: (cache, target, original, guard) => [
    ...router.restore(cache, target, original, guard),
    ...planCookieRemoval(listStickyIngresses(cache, target), guard),
  ],
  verify: (cache, target, desiredTraffic, original) => {
    const verification = router.verify(cache, target, desiredTraffic, original);
    const shouldPin = desiredTraffic.sticky === true;
    if (verification.kind !== 'reached' || areClientsPinned(cache, target, desiredTraffic.canary) === shouldPin)
      return verification;
    return { kind: 'pending', waitingFor: `sticky sessions to ${shouldPin ? 'start' : 'end'}` };
  },
  listWrittenFields: (cache, target) => {
    const fields = COOKIE_ANNOTATIONS.map((name) => `metadata.annotations[${NGINX_ANNOTATION_PREFIX}${name}]`);
    const fieldsByIngress = listStickyIngresses(cache, target).map(({ ref }) => [toCacheKey(ref), fields]);
    return { ...router.listWrittenFields(cache, target), ...Object.fromEntries(fieldsByIngress) };
  },
});
