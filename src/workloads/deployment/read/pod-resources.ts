import type { Container, PodSpec } from '../../../kube/objects/built-in.ts';
import { entriesOf } from '../../../kube/objects/pods.ts';
import { quantityOf } from '../../../kube/objects/quantity.ts';
import { fieldsOf } from '../../../util/shape.ts';

/** By resource name: cores of `cpu`, bytes of `memory`, pieces of what else there is. */
export type Amounts = ReadonlyMap<string, number>;

export interface PodResources {
  readonly requests: Amounts;
  readonly limits: Amounts;
}

type Part = keyof PodResources;

const amountsOf = (value: unknown): Amounts =>
  new Map(
    Object.entries(fieldsOf(value)).flatMap(([name, written]) => {
      const amount = quantityOf(written);
      return amount === null ? [] : [[name, amount] as const];
    }),
  );

/** Names of both, each with what `combine` makes of the two amounts; what one does not name is 0 there. */
const joined = (one: Amounts, other: Amounts, combine: (a: number, b: number) => number): Amounts =>
  new Map(
    [...new Set([...one.keys(), ...other.keys()])].map((name) => [
      name,
      combine(one.get(name) ?? 0, other.get(name) ?? 0),
    ]),
  );

export const sumOf = (one: Amounts, other: Amounts): Amounts => joined(one, other, (a, b) => a + b);
export const largerOf = (one: Amounts, other: Amounts): Amounts => joined(one, other, Math.max);
export const times = (amounts: Amounts, count: number): Amounts =>
  new Map([...amounts].map(([name, amount]) => [name, amount * count]));

/** A limit without a request is the request too. */
const wanted = ({ resources }: Pick<Container, 'resources'>, part: Part): Amounts => {
  const limits = amountsOf(resources?.limits);
  return part === 'limits' ? limits : new Map([...limits, ...amountsOf(resources?.requests)]);
};

const NONE: Amounts = new Map();

/**
 * What the scheduler and quotas count for one pod: containers and sidecars run together, each init container beside the
 * sidecars that were started before it; the larger counts, and the runtime's overhead comes on top. Amounts of the pod
 * as a whole stand for those of its containers.
 * https://kubernetes.io/docs/concepts/workloads/pods/init-containers/#resource-sharing-within-containers
 */
export const podResources = (podSpec: Partial<PodSpec>): PodResources => ({
  requests: partOf(podSpec, 'requests'),
  limits: partOf(podSpec, 'limits'),
});

const partOf = (podSpec: Partial<PodSpec>, part: Part): Amounts => {
  const running = entriesOf(podSpec.containers).reduce((sum, one) => sumOf(sum, wanted(one, part)), NONE);
  let [sidecars, starting] = [NONE, NONE];
  for (const one of entriesOf(podSpec.initContainers)) {
    const together = sumOf(sidecars, wanted(one, part));
    starting = largerOf(starting, together);
    if (one.restartPolicy === 'Always') sidecars = together;
  }
  const ofContainers = largerOf(sumOf(running, sidecars), starting);
  const overhead = amountsOf(podSpec.overhead);
  // Overhead is added to limits only where there is one.
  const known = part === 'requests' ? overhead : new Map([...overhead].filter(([name]) => ofContainers.has(name)));
  return sumOf(new Map([...ofContainers, ...wanted(podSpec, part)]), known);
};
