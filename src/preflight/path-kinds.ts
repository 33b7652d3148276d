// API discovery: the kinds of route that the cluster serves.
import { groupOf, type Permission, type ResourceKind } from '../kube/objects/objects.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { PathKind } from '../ports/rule.ts';
import type { RouteKind, TrafficRouter, UnsplitKind } from '../ports/traffic-router.ts';

interface Known {
  readonly router: TrafficRouter;
  readonly kind: UnsplitKind;
  readonly word: string | null;
}

const wordOf = ({ aliases, kind }: RouteKind): string => aliases[0] ?? kind.toLowerCase();

const knownBy = (router: TrafficRouter): readonly Known[] => [
  ...router.kinds.map((kind) => ({ router, kind, word: wordOf(kind) })),
  ...(router.unsplit ?? []).map((kind) => ({ router, kind, word: null })),
];

const pathKind = ({ router, kind, word }: Known, apiVersion: string): PathKind => ({
  type: { apiVersion, kind: kind.kind, plural: kind.plural },
  router: router.name,
  word,
  leadsTo: (object, service) => router.leadsTo(object, service),
  ...(router.joined === undefined ? {} : { joined: router.joined }),
  splits: (object, service) => router.candidates([object], service).length > 0,
});

/**
 * Every route kind of these routers, in a supported version or else the served one. `served`: each kind's versions from
 * discovery; null if discovery failed, in which case the lists decide.
 */
export const pathsIn = (
  routers: readonly TrafficRouter[],
  served: readonly (readonly string[])[] | null,
): readonly PathKind[] =>
  routers.flatMap(knownBy).flatMap((known, index) => {
    if (served === null) return [pathKind(known, known.kind.apiVersion)];
    const there = served[index] ?? [];
    const wanted = known.kind.versions.map((version) => `${groupOf(known.kind)}/${version}`);
    const apiVersion = wanted.find((version) => there.includes(version)) ?? there[0];
    return apiVersion === undefined ? [] : [pathKind(known, apiVersion)];
  });

/** One question for all kinds: only those that the cluster serves are listed. */
export const pathKinds = async (
  cluster: Cluster,
  routers: readonly TrafficRouter[],
  signal: AbortSignal,
): Promise<readonly PathKind[]> => {
  const kinds = routers.flatMap(knownBy).map(({ kind }) => kind);
  const answer = await cluster.discover(kinds, signal);
  return pathsIn(routers, answer.kind === 'ok' ? answer.value : null);
};

/** Only served kinds, to keep the printed Role short. */
export const pathPermissions = (paths: readonly PathKind[]): readonly Permission[] =>
  paths.map(({ type }) => ({
    group: groupOf(type),
    resource: type.plural,
    verbs: [],
    optional: ['list'],
    why: 'detect routes that bypass the traffic split',
  }));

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
