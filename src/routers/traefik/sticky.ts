// Implements `sticky: true` for TraefikServices with Traefik's own cookie for weighted services. Traefik ignores and
// replaces a cookie for a service that is missing or has weight 0, so a rollback only has to set the weights (v3.7.1,
// pkg/server/service/loadbalancer/wrr/wrr.go, ServeHTTP and Add).
import { addAt, type Operation, removeAt, valueAt } from '../../kube/objects/json-patch.ts';
import { canonical, fieldsOf, textOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { cannotStick, type StickyDialect, type StickyRoute, type Version } from '../base/sticky/dialect.ts';
import type { Backend, Dialect } from '../base/weighted/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';

const STICKY_POINTER = '/spec/weighted/sticky';

const readStickyConfig = ({ object }: StickyRoute): Json => (valueAt(object, STICKY_POINTER) ?? null) as Json;

const hasRolloutCookie = (route: StickyRoute): boolean =>
  textOf(valueAt(route.object, `${STICKY_POINTER}/cookie/name`))?.startsWith(route.cookie.name) === true;

const restoreStickyConfig = (route: StickyRoute): readonly Operation[] => {
  if (!hasRolloutCookie(route)) return [];
  return [route.original === null ? removeAt(STICKY_POINTER) : addAt(STICKY_POINTER, route.original)];
};

/**
 * Traefik's cookie value is a hash of namespace, Service and port (sticky.go, AddHandler), so it is the same in every
 * rollout. The rollout therefore uses its own cookie name, even if the user has one. The name includes the port, so
 * that TraefikServices for different ports do not overwrite each other's cookie.
 */
const buildStickyCookieOperations = (route: StickyRoute, stable: Backend | undefined): readonly Operation[] => {
  const { name, maxAge } = route.cookie;
  const originalCookie = fieldsOf(fieldsOf(route.original)['cookie']);
  const desiredConfig = copyOf({
    cookie: { httpOnly: true, ...originalCookie, name: `${name}-${stable?.fields['port']}`, maxAge },
  });
  return canonical(desiredConfig) === canonical(readStickyConfig(route)) ? [] : [addAt(STICKY_POINTER, desiredConfig)];
};

export const stickyTraefikService = (parseRules: Dialect['rules']): StickyDialect => {
  const listRouteBackends = ({ object, target }: StickyRoute): readonly Backend[] => {
    const rules = parseRules(object, target);
    return rules.ok ? rules.value.flatMap(({ backends }) => backends) : [];
  };
  const listPinnedVersions = (route: StickyRoute): readonly Version[] =>
    listRouteBackends(route).flatMap(({ role, weight }) =>
      hasRolloutCookie(route) && role !== 'foreign' && weight > 0 ? [role] : [],
    );
  return {
    kinds: 'TraefikService',
    check: (route) =>
      route.ref.kind === 'TraefikService'
        ? []
        : [
            cannotStick(
              route,
              'Traefik has a cookie for the version only on a weighted TraefikService',
              'Point an IngressRoute at a weighted TraefikService, and set `route` to that (docs/routers/traefik.md#sticky-sessions).',
            ),
          ],
    original: readStickyConfig,
    held: listPinnedVersions,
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
