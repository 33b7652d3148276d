import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import { listExistingRoutes } from '../base/kinds.ts';
import { listRouteGatewayProfiles } from './profiles.ts';

/**
 * Leaves and reaches weight 0 through the smallest weight, if a version has an Envoy cluster only above weight 0. Envoy
 * applies routes and clusters separately, and would fail the version's whole share while they disagree.
 */
export const withBackendPriming = (router: TrafficRouter): TrafficRouter => ({
  ...router,
  listPrimingTraffic: (cache, target, desiredTraffic, original) => {
    const profiles = listExistingRoutes(cache, target).flatMap(({ object }) => listRouteGatewayProfiles(object));
    if (!profiles.some(({ skipsZeroWeightBackend }) => skipsZeroWeightBackend === true)) return [];
    const current = router.readTraffic(cache, target, original);
    // The cookie of `sticky` replaces both clusters at any weight, and would pin nearly all clients to one version.
    if (!current.ok || current.value.sticky === true || desiredTraffic.sticky === true) return [];
    const [from, to] = [current.value.canary, desiredTraffic.canary];
    const { weightGranularity } = router.capabilities;
    const weightsOnTheWay = [weightGranularity, ALL_TRAFFIC - weightGranularity].filter(
      (weight) => Math.min(from, to) < weight && weight < Math.max(from, to),
    );
    return (from < to ? weightsOnTheWay : weightsOnTheWay.toReversed()).map((canary) => ({
      ...desiredTraffic,
      canary,
    }));
  },
});
