import { asRecord } from '../util/shape.ts';
import type { Container, PodSpec } from './built-in.ts';
import { listObjectItems } from './pods.ts';
import { parseResourceQuantity } from './quantity.ts';

/** Resource quantities by resource name: cores for `cpu`, bytes for `memory`, and a plain count for other resources. */
export type ResourceAmounts = ReadonlyMap<string, number>;

export interface PodResources {
  readonly requests: ResourceAmounts;
  readonly limits: ResourceAmounts;
}

type RequestsOrLimits = keyof PodResources;

const parseResourceAmounts = (value: unknown): ResourceAmounts => {
  const amounts = new Map<string, number>();
  for (const [name, quantity] of Object.entries(asRecord(value))) {
    const amount = parseResourceQuantity(quantity);
    if (amount !== null) amounts.set(name, amount);
  }
  return amounts;
};

/** Combines two sets of amounts, resource by resource. A resource that is missing from one set counts as 0 there. */
const combineResourceAmounts = (
  first: ResourceAmounts,
  second: ResourceAmounts,
  combine: (a: number, b: number) => number,
): ResourceAmounts =>
  new Map(
    [...new Set([...first.keys(), ...second.keys()])].map((name) => [
      name,
      combine(first.get(name) ?? 0, second.get(name) ?? 0),
    ]),
  );

export const addResourceAmounts = (first: ResourceAmounts, second: ResourceAmounts): ResourceAmounts =>
  combineResourceAmounts(first, second, (a, b) => a + b);
export const maxResourceAmounts = (first: ResourceAmounts, second: ResourceAmounts): ResourceAmounts =>
  combineResourceAmounts(first, second, Math.max);
export const multiplyResourceAmounts = (amounts: ResourceAmounts, count: number): ResourceAmounts =>
  new Map([...amounts].map(([name, amount]) => [name, amount * count]));

/** If a resource has a limit but no request, Kubernetes uses the limit as the request. */
const readRequestsOrLimits = ({ resources }: Pick<Container, 'resources'>, part: RequestsOrLimits): ResourceAmounts => {
  const limits = parseResourceAmounts(resources?.limits);
  return part === 'limits' ? limits : new Map([...limits, ...parseResourceAmounts(resources?.requests)]);
};

const NO_RESOURCES: ResourceAmounts = new Map();

/**
 * Computes a pod's effective requests and limits, as the scheduler and quotas count them. App containers and sidecars
 * run together. Each init container runs with the sidecars that started before it. The larger total counts, plus the
 * runtime's overhead. Pod-level resources replace the containers' total.
 * https://kubernetes.io/docs/concepts/workloads/pods/init-containers/#resource-sharing-within-containers
 */
export const computePodResources = (podSpec: Partial<PodSpec>): PodResources => ({
  requests: computePodRequestsOrLimits(podSpec, 'requests'),
  limits: computePodRequestsOrLimits(podSpec, 'limits'),
});

const computePodRequestsOrLimits = (podSpec: Partial<PodSpec>, part: RequestsOrLimits): ResourceAmounts => {
  let appContainers = NO_RESOURCES;
  for (const container of listObjectItems(podSpec.containers)) {
    appContainers = addResourceAmounts(appContainers, readRequestsOrLimits(container, part));
  }
  let sidecars = NO_RESOURCES;
  let initPeak = NO_RESOURCES;
  for (const container of listObjectItems(podSpec.initContainers)) {
    const withSidecars = addResourceAmounts(sidecars, readRequestsOrLimits(container, part));
    initPeak = maxResourceAmounts(initPeak, withSidecars);
    if (container.restartPolicy === 'Always') sidecars = withSidecars;
  }
  const containerTotal = maxResourceAmounts(addResourceAmounts(appContainers, sidecars), initPeak);
  const overhead = parseResourceAmounts(podSpec.overhead);
  // Pod overhead is added to a limit only if the containers set a limit for that resource.
  const applicableOverhead =
    part === 'requests' ? overhead : new Map([...overhead].filter(([name]) => containerTotal.has(name)));
  return addResourceAmounts(new Map([...containerTotal, ...readRequestsOrLimits(podSpec, part)]), applicableOverhead);
};
