// `sticky: true` on a TraefikService, with Traefik's own cookie for weighted services. Traefik ignores a cookie for a service
// that is missing or has weight 0, and replaces it. So the rollback needs nothing but its weights (v3.7.1,
// pkg/server/service/loadbalancer/wrr/wrr.go, ServeHTTP and Add).
import { addAt, type Operation, removeAt, valueAt } from '../../kube/objects/json-patch.ts';
import { canonical, fieldsOf, textOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { cannotStick, type StickyDialect, type StickyRoute, type Version } from '../base/sticky/dialect.ts';
import type { Backend, Dialect } from '../base/weighted/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';

const STICKY = '/spec/weighted/sticky';

const stickyIn = ({ object }: StickyRoute): Json => (valueAt(object, STICKY) ?? null) as Json;

const isOurs = (route: StickyRoute): boolean =>
  textOf(valueAt(route.object, `${STICKY}/cookie/name`))?.startsWith(route.cookie.name) === true;

const remove = (route: StickyRoute): readonly Operation[] => {
  if (!isOurs(route)) return [];
  return [route.original === null ? removeAt(STICKY) : addAt(STICKY, route.original)];
};

/**
 * The value is a hash of namespace, Service and port (sticky.go, AddHandler), which is the same in every rollout. So the
 * user's own cookie is renamed too. TraefikServices for different ports would overwrite each other's value.
 */
const pin = (route: StickyRoute, stable: Backend | undefined): readonly Operation[] => {
  const { name, maxAge } = route.cookie;
  const own = fieldsOf(fieldsOf(route.original)['cookie']);
  const wanted = copyOf({ cookie: { httpOnly: true, ...own, name: `${name}-${stable?.fields['port']}`, maxAge } });
  return canonical(wanted) === canonical(stickyIn(route)) ? [] : [addAt(STICKY, wanted)];
};

export const stickyTraefikService = (rules: Dialect['rules']): StickyDialect => {
  const backendsIn = ({ object, target }: StickyRoute): readonly Backend[] => {
    const found = rules(object, target);
    return found.ok ? found.value.flatMap(({ backends }) => backends) : [];
  };
  const held = (route: StickyRoute): readonly Version[] =>
    backendsIn(route).flatMap(({ role, weight }) => (isOurs(route) && role !== 'foreign' && weight > 0 ? [role] : []));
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
    original: stickyIn,
    held,
    isPinned: (route) => new Set(held(route)).size === 2,
    write: (route, pins) =>
      pins
        ? pin(
            route,
            backendsIn(route).find(({ role }) => role === 'stable'),
          )
        : remove(route),
    release: () => [],
    remove,
    fields: () => ['spec.weighted.sticky'],
  };
};
