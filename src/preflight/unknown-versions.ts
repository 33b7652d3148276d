import { groupOf } from '../kube/objects/objects.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { RouteKind, TrafficRouter } from '../ports/traffic-router.ts';

const versionOf = (apiVersion: string): string => apiVersion.slice(apiVersion.indexOf('/') + 1);

/**
 * Kinds of routes that the cluster serves, and in no version that a router works with: their objects are not looked at.
 * Best effort: it is only told beside another error.
 */
export const unknownVersions = async (
  cluster: Cluster,
  routers: readonly TrafficRouter[],
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const all = routers.flatMap(({ kinds }) => kinds);
  const kinds = [...new Map(all.map((kind) => [nameOf(kind), kind])).values()];
  const answer = await cluster.discover(kinds, signal);
  if (answer.kind !== 'ok') return [];
  return kinds.flatMap((kind, index) => {
    const served = (answer.value[index] ?? []).map(versionOf);
    if (served.length === 0 || served.some((version) => kind.versions.includes(version))) return [];
    return [
      `${nameOf(kind)} are served in ${served.join(', ')} only, and looked for in ${kind.versions.join(', ')} only`,
    ];
  });
};

const nameOf = (kind: RouteKind): string => `${kind.plural}.${groupOf(kind)}`;
