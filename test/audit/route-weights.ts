// Looks up in the record which share of the traffic the routes gave to a canary.
import { getCanaryName, getPodTemplate, hasAllLabels } from './cluster-state.ts';
import type { RouteVersion, WorldRecord } from './record.ts';

interface ServiceSpec {
  readonly selector?: Readonly<Record<string, string>>;
}

type BackendTest = (backend: RouteVersion['rules'][number][number]) => boolean;

/** A backend is the canary's if its Service or its subset selects the canary's pods, and not stable's. */
const createCanaryBackendTest = (record: WorldRecord, deployment: string): BackendTest => {
  const objects = record.objects.map(({ object }) => object);
  const listPodLabels = (name: string) =>
    objects
      .filter(({ kind, metadata }) => kind === 'Deployment' && metadata.name === name)
      .map((object) => getPodTemplate(object)?.metadata?.labels);
  const [canary, stable] = [listPodLabels(getCanaryName(record, deployment)), listPodLabels(deployment)];
  const selectsCanary = (selector: Readonly<Record<string, string>> = {}): boolean =>
    canary.some((labels) => hasAllLabels(labels, selector)) && !stable.some((labels) => hasAllLabels(labels, selector));
  const services = new Set(
    objects
      .filter(({ kind, spec }) => kind === 'Service' && selectsCanary((spec as ServiceSpec | undefined)?.selector))
      .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`),
  );
  return ({ service, subset }) => services.has(service) || (subset != null && selectsCanary(subset));
};

/**
 * Lists the canary's weight in percent in each rule that names it. A weight is a share of stable's traffic, so in a rule
 * with further backends, there is one entry for each backend that could be stable's.
 */
const listRuleWeights = ({ rules }: RouteVersion, isCanary: BackendTest): readonly number[] =>
  rules.flatMap((backends) => {
    const canary = backends.find(isCanary);
    if (canary === undefined) return [];
    const otherWeights = backends.filter((backend) => backend !== canary).map(({ weight }) => weight);
    return (otherWeights.length === 0 ? [0] : otherWeights)
      .filter((weight) => canary.weight + weight > 0)
      .map((weight) => (100 * canary.weight) / (canary.weight + weight));
  });

/** Lists the versions of all routes that were in effect between two times. */
export const listRouteVersions = ({ routes }: WorldRecord, from: number, to: number): readonly RouteVersion[] => {
  const atStart = new Map(routes.filter(({ at }) => at <= from).map((version) => [version.route, version]));
  return [...atStart.values(), ...routes.filter(({ at }) => at > from && at <= to)];
};

/** Lists the weights that the canary had between two times. Returns null if no recorded route ever split its traffic. */
export const listCanaryWeights = (
  record: WorldRecord,
  deployment: string,
  from: number,
  to: number,
): readonly number[] | null => {
  const isCanary = createCanaryBackendTest(record, deployment);
  // A rule that has only the canary may serve a header, or be split by annotations that the record does not read.
  const isSplit = ({ rules }: RouteVersion): boolean =>
    rules.some((backends) => backends.length > 1 && backends.some(isCanary));
  const routes = new Set(record.routes.filter(isSplit).map(({ route }) => route));
  if (routes.size === 0) return null;
  return listRouteVersions(record, from, to)
    .filter(({ route }) => routes.has(route))
    .flatMap((version) => {
      const weights = listRuleWeights(version, isCanary);
      return weights.length === 0 ? [0] : weights;
    });
};

/** Returns when the canary first had this weight between two times, and when it lost it again. */
export const findWeightPeriod = (
  record: WorldRecord,
  deployment: string,
  weight: number,
  from: number,
  to: number,
): readonly [from: number, to: number] | null => {
  const isCanary = createCanaryBackendTest(record, deployment);
  const hasWeight = (version: RouteVersion): boolean =>
    listRuleWeights(version, isCanary).some((actual) => Math.abs(actual - weight) < 0.5);
  const first = listRouteVersions(record, from, to).find(hasWeight);
  if (first === undefined) return null;
  const next = record.routes.find(
    (version) => version.route === first.route && version.at > first.at && !hasWeight(version),
  );
  return [Math.max(from, first.at), Math.min(to, next?.at ?? to)];
};
