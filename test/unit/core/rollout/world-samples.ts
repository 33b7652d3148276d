import type { Plan } from '../../../../src/base/model/plan.ts';
import type { Sample } from '../../../../src/base/model/sample.ts';
import type { Ms, VersionRole } from '../../../../src/base/util/units.ts';
import {
  getSimulatedPodName,
  hasReachedOffset,
  SIMULATION_START,
  type SimulatedCounters,
  type SimulatedFaults,
  type SimulatedWorld,
} from './world.ts';

/** Returns the sample that a metrics provider would give for one version in the simulated cluster. */
export const querySimulatedMetric = (
  world: SimulatedWorld,
  plan: Plan,
  metric: string,
  version: VersionRole,
  from: Ms,
  faults: SimulatedFaults,
): Sample => {
  const isEmpty =
    !hasReachedOffset(faults.dataFrom, world) || (version === 'canary' && (world.canary?.ready ?? 0) === 0);
  if (isEmpty) return { metric, version: version, kind: 'no-data', why: 'empty' };
  const spec = plan.metrics.find(({ name }) => name === metric);
  if (spec?.kind === 'measured') {
    const isNew = version === 'canary' || world.stableImage === 'new';
    return { metric, version: version, kind: 'value', value: isNew ? faults.latency : 0.1, at: world.now };
  }
  const points = listScrapedPoints(world, version, from, faults);
  const buildSeries = (value: (point: SimulatedCounters['points'][number]) => number) => ({
    id: getSimulatedPodName(world, version),
    pod: getSimulatedPodName(world, version),
    points: points.map((point) => [point.at, value(point)] as const),
  });
  const requests = buildSeries((point) => point.requests);
  if (spec?.kind !== 'latency')
    return {
      metric,
      version: version,
      kind: 'counters',
      requests: [requests],
      failures: [buildSeries(({ failures }) => failures)],
    };
  const { latencyBounds = [] } = plan.analysis.calibrations[metric] ?? {};
  const fast = buildSeries((point) => point.requests - point.slow);
  return {
    metric,
    version: version,
    kind: 'buckets',
    buckets: [...latencyBounds.map((bound) => ({ ...fast, bound })), { ...requests, bound: Number.POSITIVE_INFINITY }],
  };
};

const REPLICA_LAG_MS: Ms = 3_000;

/**
 * Returns a version's scraped points. From `lagsAt` on, every other query reaches a replica whose values are three
 * seconds old.
 */
const listScrapedPoints = (
  world: SimulatedWorld,
  version: VersionRole,
  from: Ms,
  { lagsAt }: SimulatedFaults,
): SimulatedCounters['points'] => {
  const { points } = world.counters[version];
  const isLagging =
    lagsAt !== null && world.now - SIMULATION_START >= lagsAt && Math.floor(world.now / 5_000) % 2 === 0;
  return (isLagging ? points.map((point) => ({ ...point, at: point.at + REPLICA_LAG_MS })) : points).filter(
    ({ at }) => at >= from && at <= world.now,
  );
};
