// Implements `sticky: true` for TraefikServices with Traefik's own cookie for weighted services. Traefik ignores and
// replaces a cookie for a service that is missing or has weight 0, so a rollback only has to set the weights (v3.7.1,
// pkg/server/service/loadbalancer/wrr/wrr.go, ServeHTTP and Add).
import {
  buildAddOperation,
  buildRemoveOperation,
  getValueAtPointer,
  type PatchOperation,
} from '../../kube/objects/json-patch.ts';
import { asRecord, asString, toCanonicalJson } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import {
  buildStickyUnsupportedFinding,
  type StickyAdapter,
  type StickyRoute,
  type StickyVersion,
} from '../base/sticky/adapter.ts';
import type { Backend, RouteAdapter } from '../base/weighted/adapter.ts';
import { cloneJsonWithChanges } from '../base/weighted/entries.ts';

const STICKY_POINTER = '/spec/weighted/sticky';

const readStickyConfig = ({ object }: StickyRoute): Json => (getValueAtPointer(object, STICKY_POINTER) ?? null) as Json;

const hasRolloutCookie = (route: StickyRoute): boolean =>
  asString(getValueAtPointer(route.object, `${STICKY_POINTER}/cookie/name`))?.startsWith(route.cookie.name) === true;

const restoreStickyConfig = (route: StickyRoute): readonly PatchOperation[] => {
  if (!hasRolloutCookie(route)) return [];
  return [
    route.original === null ? buildRemoveOperation(STICKY_POINTER) : buildAddOperation(STICKY_POINTER, route.original),
  ];
};

/**
 * Traefik's cookie value is a hash of namespace, Service and port (sticky.go, AddHandler), so it is the same in every
 * rollout. The rollout therefore uses its own cookie name, even if the user has one. The name includes the port, so
 * that TraefikServices for different ports do not overwrite each other's cookie.
 */
const buildStickyCookieOperations = (route: StickyRoute, stable: Backend | undefined): readonly PatchOperation[] => {
  const { name, maxAge } = route.cookie;
  const originalCookie = asRecord(asRecord(route.original)['cookie']);
  const desiredConfig = cloneJsonWithChanges({
    cookie: { httpOnly: true, ...originalCookie, name: `${name}-${stable?.fields['port']}`, maxAge },
  });
  return toCanonicalJson(desiredConfig) === toCanonicalJson(readStickyConfig(route))
    ? []
    : [buildAddOperation(STICKY_POINTER, desiredConfig)];
};

export const createTraefikStickyAdapter = (parseRules: RouteAdapter['rules']): StickyAdapter => {
  const listRouteBackends = ({ object, target }: StickyRoute): readonly Backend[] => {
    const rules = parseRules(object, target);
    return rules.ok ? rules.value.flatMap(({ backends }) => backends) : [];
  };
  const listPinnedVersions = (route: StickyRoute): readonly StickyVersion[] =>
    listRouteBackends(route).flatMap(({ role, weight }) =>
      hasRolloutCookie(route) && role !== 'foreign' && weight > 0 ? [role] : [],
    );
  return {
    kinds: 'TraefikService',
    check: (route) =>
      route.ref.kind === 'TraefikService'
        ? []
        : [
            buildStickyUnsupportedFinding(
              route,
              'Traefik has a cookie for the version only on a weighted TraefikService',
              'Point an IngressRoute at a weighted TraefikService, and set `route` to that (docs/routers/traefik.md#sticky-sessions).',
            ),
          ],
    original: readStickyConfig,
    listPinnedVersions,
    isPinned: (route) => new Set(listPinnedVersions(route)).size === 2,
    write: (route, shouldPin) =>
      shouldPin
        ? buildStickyCookieOperations(
            route,
            listRouteBackends(route).find(({ role }) => role === 'stable'),
          )
        : restoreStickyConfig(route),
    release: () => [],
    remove: restoreStickyConfig,
    fields: () => ['spec.weighted.sticky'],
  };
};
