// Implements `sticky: true` for TraefikServices with Traefik's own cookie for weighted services. Traefik ignores and
// replaces a cookie for a service that is missing or has weight 0. A rollback therefore only has to set the weights
// (v3.7.1, pkg/server/service/loadbalancer/wrr/wrr.go, ServeHTTP and Add).
import { getValueAtPointer, JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import { asRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import type { Json } from '../../../base/util/units.ts';
import {
  getStickyRoundSuffix,
  reportStickyUnsupported,
  type StickyAdapter,
  type StickyRoute,
  type StickyVersion,
} from '../base/sticky/adapter.ts';
import type { Backend, RouteAdapter } from '../base/weighted/adapter.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import { getTraefikServiceEntry, getTraefikServiceSpec } from './resources.ts';

const STICKY_POINTER = '/spec/weighted/sticky';

const readStickyConfig = ({ object }: StickyRoute): Json => (getValueAtPointer(object, STICKY_POINTER) ?? null) as Json;

const hasRolloutStickyCookie = (route: StickyRoute): boolean =>
  getTraefikServiceSpec(route.object).weighted?.sticky?.cookie?.name?.startsWith(route.cookie.name) === true;

const restoreStickyConfig = (route: StickyRoute): readonly PatchOperation[] => {
  if (!hasRolloutStickyCookie(route)) return [];
  return [route.original === null ? JsonPatch.remove(STICKY_POINTER) : JsonPatch.add(STICKY_POINTER, route.original)];
};

/**
 * Builds the operations that set a TraefikService's sticky cookie. Each rollout uses its own cookie name, even if the
 * user has one. Under a fixed name, a cookie from an earlier rollout would stay valid, because its value only hashes
 * namespace, Service and port (sticky.go, AddHandler). The name includes the port, so that TraefikServices for
 * different ports do not overwrite each other's cookie. A new round needs a new name too.
 */
const buildStickyCookieOperations = (route: StickyRoute, stable: Backend | undefined): readonly PatchOperation[] => {
  const { name, maxAge } = route.cookie;
  const originalCookie = asRecord(asRecord(route.original)['cookie']);
  const port = stable && getTraefikServiceEntry(stable).port;
  const desiredConfig = cloneWith({
    cookie: { httpOnly: true, ...originalCookie, name: `${name}-${port}${getStickyRoundSuffix(route)}`, maxAge },
  });
  return toCanonicalJson(desiredConfig) === toCanonicalJson(readStickyConfig(route))
    ? []
    : [JsonPatch.add(STICKY_POINTER, desiredConfig)];
};

export const createTraefikStickyAdapter = (parseRules: RouteAdapter['parseRules']): StickyAdapter => {
  const listRouteBackends = ({ object, target }: StickyRoute): readonly Backend[] => {
    const rules = parseRules(object, target);
    return rules.ok ? rules.value.flatMap(({ backends }) => backends) : [];
  };
  const listPinnedVersions = (route: StickyRoute): readonly StickyVersion[] => {
    if (!hasRolloutStickyCookie(route)) return [];
    return listRouteBackends(route)
      .filter(({ weight }) => weight > 0)
      .map(({ role }) => role)
      .filter((role) => role !== 'foreign');
  };
  return {
    kindsDescription: 'TraefikService',
    check: (route, report) => {
      if (route.ref.kind === 'TraefikService') return;
      reportStickyUnsupported(
        route,
        'Traefik has a cookie for the version only on a weighted TraefikService',
        'Point an IngressRoute at a weighted TraefikService, and set `route` to that (docs/routers/traefik.md#sticky-sessions).',
        report,
      );
    },
    recordOriginal: readStickyConfig,
    listPinnedVersions,
    isPinned: (route) => new Set(listPinnedVersions(route)).size === 2,
    buildPinningPatch: (route, shouldPin) => {
      if (!shouldPin) return restoreStickyConfig(route);
      const stable = listRouteBackends(route).find(({ role }) => role === 'stable');
      return buildStickyCookieOperations(route, stable);
    },
    unpinClients: () => [],
    remove: restoreStickyConfig,
    listWrittenFields: () => ['spec.weighted.sticky'],
  };
};
