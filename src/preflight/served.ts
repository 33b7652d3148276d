import { groupOf, type ResourceKind } from '../kube/objects/objects.ts';
import type { Cluster } from '../ports/cluster.ts';

const keyOf = (type: Pick<ResourceKind, 'apiVersion' | 'plural'>): string => `${type.plural}.${groupOf(type)}`;

/** The cluster, asked once about each kind: several checks want to know what it serves. */
export const rememberServed = (cluster: Cluster): Cluster => {
  const known = new Map<string, readonly string[]>();
  return {
    ...cluster,
    discover: async (types, signal) => {
      const unknown = types.filter((type) => !known.has(keyOf(type)));
      if (unknown.length > 0) {
        const answer = await cluster.discover(unknown, signal);
        if (answer.kind !== 'ok') return answer;
        for (const [index, type] of unknown.entries()) known.set(keyOf(type), answer.value[index] ?? []);
      }
      return { kind: 'ok', value: types.map((type) => known.get(keyOf(type)) ?? []) };
    },
  };
};
