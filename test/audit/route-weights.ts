// Looks up in the record which share of the traffic the routes gave to a canary.
import { getCanaryName, getPodTemplate, hasAllLabels } from './cluster-state.ts';
import type { RouteVersion, WorldRecord } from './record.ts';

type Selector = Readonly<Record<string, string>>;

interface ServiceSpec {
  readonly selector?: Selector;
}

type BackendTest = (backend: RouteVersion['rules'][number][number]) => boolean;

interface BackendTests {
  readonly isCanary: BackendTest;
  /** True for a Service or subset that selects the pods of another Deployment, such as a second version. */
  readonly isOther: BackendTest;
}

/** A backend is the canary's if its Service or its subset selects the canary's pods, and not stable's. */
const createBackendTests = (record: WorldRecord, deployment: string): BackendTests => {
  const objects = record.objects.map(({ object }) => object);
  const listPodLabels = (name: string) =>
    objects
      .filter(({ kind, metadata }) => kind === 'Deployment' && metadata.name === name)
      .map((object) => getPodTemplate(object)?.metadata?.labels);
  const [canary, stable] = [listPodLabels(getCanaryName(record, deployment)), listPodLabels(deployment)];
  const selects = (pods: typeof canary, selector: Selector): boolean =>
    pods.some((labels) => hasAllLabels(labels, selector));
  const createTest = (isMatch: (selector: Selector) => boolean): BackendTest => {
    const services = new Set(
      objects
        .filter(({ kind, spec }) => kind === 'Service' && isMatch((spec as ServiceSpec | undefined)?.selector ?? {}))
        .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`),
    );
    return ({ service, subset }) => services.has(service) || (subset != null && isMatch(subset));
  };
  return {
    isCanary: createTest((selector) => selects(canary, selector) && !selects(stable, selector)),
    isOther: createTest((selector) => !selects(canary, selector) && !selects(stable, selector)),
  };
};

/** Lists the canary's weight in each rule that names it, in percent of the traffic that stable had. */
const listRuleWeights = ({ rules }: RouteVersion, { isCanary, isOther }: BackendTests): readonly number[] =>
  rules.flatMap((backends) => {
    const canaryBackend = backends.find(isCanary);
    const ownBackends = backends.filter((backend) => backend === canaryBackend || !isOther(backend));
    const total = ownBackends.reduce((sum, { weight }) => sum + weight, 0);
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
  deployment: string,
  from: number,
  to: number,
): readonly number[] | null => {
  const tests = createBackendTests(record, deployment);
  // A rule that has only the canary may serve a header, or be split by annotations that the record does not read.
  const isSplit = ({ rules }: RouteVersion): boolean =>
    rules.some((backends) => backends.length > 1 && backends.some(tests.isCanary));
  const routes = new Set(record.routes.filter(isSplit).map(({ route }) => route));
  if (routes.size === 0) return null;
  return listRouteVersions(record, from, to)
    .filter(({ route }) => routes.has(route))
    .flatMap((version) => {
      const weights = listRuleWeights(version, tests);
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
  const tests = createBackendTests(record, deployment);
  const hasWeight = (version: RouteVersion): boolean =>
    listRuleWeights(version, tests).some((actual) => Math.abs(actual - weight) < 0.5);
  const first = listRouteVersions(record, from, to).find(hasWeight);
  if (first === undefined) return null;
  const next = record.routes.find(
    (version) => version.route === first.route && version.at > first.at && !hasWeight(version),
  );
  return [Math.max(from, first.at), Math.min(to, next?.at ?? to)];
};
