// Skipper counts requests by route id, and each backend of a split has a route of its own.
// Source: Skipper 0.22.104, metrics/prometheus.go (MeasureServe) and dataclients/kubernetes.
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { Target } from '../../../base/model/target.ts';
import type { Preset, PresetSelectors, PresetVariant } from '../../../base/ports/preset.ts';
import { HTTP_ERROR_PATTERN } from '../../../base/promql/statuses.ts';
import type { VersionRole } from '../../../base/util/units.ts';

const toRouteIdPart = (name: string | null): string => (name ?? '').replace(/\W/g, '_');

/** An Ingress's route id is `kube_NAMESPACE__INGRESS__HOST__PATH__SERVICE` (ingress.go, routeID). */
const buildIngressRouteIdPattern = ({ namespace, service, canaryService }: Target, version: VersionRole): string =>
  `kube(ew)?_${toRouteIdPart(namespace)}__.+__${toRouteIdPart(version === 'stable' ? service : canaryService)}`;

/**
 * A RouteGroup has no variant. Its route ids name a backend by its index (routegroup.go, rgRouteID), and the canary
 * must come first in the list, so it continues the series that was stable's.
 */
const listSkipperVariants = (routes: readonly KubeObject[], target: Target): readonly PresetVariant[] => {
  if (target.router !== 'skipper' || routes.some(({ kind }) => kind !== 'Ingress')) return [];
  const buildSelectors = (counter: string, version: VersionRole): PresetSelectors => {
    const matcher = `route=~"${buildIngressRouteIdPattern(target, version)}"`;
    return {
      requests: `${counter}{${matcher}}`,
      failures: `${counter}{${matcher}, code=~"${HTTP_ERROR_PATTERN}"}`,
      histogram: `skipper_serve_route_duration_seconds_bucket{${matcher}}`,
    };
  };
  return ['skipper_serve_route_duration_seconds_count', 'skipper_serve_route_count'].map((counter) => ({
    protocol: 'http',
    ...buildSelectors(counter, 'stable'),
    canary: buildSelectors(counter, 'canary'),
    unansweredStatus: '499',
    latencyUnit: 's',
  }));
};

export const skipperPreset: Preset = {
  name: 'skipper',
  title: 'Skipper',
  kind: 'router',
  variants: [],
  listRouteVariants: listSkipperVariants,
  bothVersionsSeries: null,
  advice:
    'Prometheus must scrape Skipper, which needs the flags `-metrics-flavour=prometheus` and `-serve-route-metrics`.',
};
