// Looks up in the record which share of the traffic the routes gave to a canary.
import type { RouteVersion, WorldRecord } from './record.ts';

const isCanaryBackend = ({ service, subset }: RouteVersion['rules'][number][number], canary: string): boolean =>
  service.endsWith(`/${canary}`) || Object.values(subset ?? {}).some((value) => value.includes('canary'));

/** Lists the canary's weight in percent in each rule that names it. */
const listRuleWeights = ({ rules }: RouteVersion, canary: string): readonly number[] =>
  rules.flatMap((backends) => {
    const canaryBackend = backends.find((backend) => isCanaryBackend(backend, canary));
    const total = backends.reduce((sum, { weight }) => sum + weight, 0);
    return canaryBackend === undefined || total === 0 ? [] : [(100 * canaryBackend.weight) / total];
  });

/** Lists the versions of all routes that were in effect between two times. */
export const listRouteVersions = ({ routes }: WorldRecord, from: number, to: number): readonly RouteVersion[] => {
  const atStart = new Map(routes.filter(({ at }) => at <= from).map((version) => [version.route, version]));
  return [...atStart.values(), ...routes.filter(({ at }) => at > from && at <= to)];
};

/** Lists the weights that the canary had between two times. Returns null if no recorded route ever split its traffic. */
export const listCanaryWeights = (
  record: WorldRecord,
  canary: string,
  from: number,
  to: number,
): readonly number[] | null => {
  // A rule that has only the canary may serve a header, or be split by annotations that the record does not read.
  const isSplit = ({ rules }: RouteVersion): boolean =>
    rules.some((backends) => backends.length > 1 && backends.some((backend) => isCanaryBackend(backend, canary)));
  const routes = new Set(record.routes.filter(isSplit).map(({ route }) => route));
  if (routes.size === 0) return null;
  return listRouteVersions(record, from, to)
    .filter(({ route }) => routes.has(route))
    .flatMap((version) => {
      const weights = listRuleWeights(version, canary);
      return weights.length === 0 ? [0] : weights;
    });
};

/** Returns when the canary first had this weight between two times, and when it lost it again. */
export const findWeightPeriod = (
  record: WorldRecord,
  canary: string,
  weight: number,
  from: number,
  to: number,
): readonly [from: number, to: number] | null => {
  const hasWeight = (version: RouteVersion): boolean =>
    listRuleWeights(version, canary).some((actual) => Math.abs(actual - weight) < 0.5);
  const first = listRouteVersions(record, from, to).find(hasWeight);
  if (first === undefined) return null;
  const next = record.routes.find(
    (version) => version.route === first.route && version.at > first.at && !hasWeight(version),
  );
  return [Math.max(from, first.at), Math.min(to, next?.at ?? to)];
};
