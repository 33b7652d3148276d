import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from './json.ts';
import { getCollectionPath } from './kinds.ts';
import type { E2eKubeClient } from './kube.ts';

/**
 * A period in which a route rule had one canary weight. Times are in epoch ms, and `to` is Infinity for the last span.
 */
export interface WeightSpan {
  /** The canary's share of traffic, from 0 to 1. */
  readonly weight: number;
  readonly from: number;
  readonly to: number;
}

export interface WeightWatch {
  /** Returns every canary weight that the route has had, in order. */
  held(): readonly WeightSpan[];
  stop(): void;
}

/** Returns a backend's share of a route rule's total weight, or 0 if the rule does not have that backend. */
const getBackendShare = (route: KubeObject, rule: number, backend: string): number => {
  const entries = getArrayAtPath(route, 'spec', 'rules', rule, 'backendRefs').map((entry) => ({
    name: getStringAtPath(entry, 'name'),
    weight: Number.isNaN(getNumberAtPath(entry, 'weight')) ? 1 : getNumberAtPath(entry, 'weight'),
  }));
  const total = entries.reduce((sum, { weight }) => sum + weight, 0);
  const backendWeight = entries.filter(({ name }) => name === backend).reduce((sum, { weight }) => sum + weight, 0);
  return total === 0 ? 0 : backendWeight / total;
};

/** Records a route's weights with a watch, independently of the weights that the action reports. */
export const watchWeights = async (
  kube: E2eKubeClient,
  route: KubeObject,
  backend: string,
  rule = 0,
): Promise<WeightWatch> => {
  const changes: { weight: number; from: number }[] = [];
  const collection = getCollectionPath(route.kind, route.metadata.namespace ?? '');
  const stop = await kube.watch(collection, route.metadata.name, (updatedRoute) => {
    const weight = getBackendShare(updatedRoute, rule, backend);
    if (changes.at(-1)?.weight !== weight) changes.push({ weight, from: Date.now() });
  });
  return {
    held: () =>
      changes.map((change, index) => ({ ...change, to: changes[index + 1]?.from ?? Number.POSITIVE_INFINITY })),
    stop,
  };
};
