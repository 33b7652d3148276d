// Compares the traffic paths of today with those after a change.

import { asBuiltInKind } from '../kube/built-in.ts';
import { toObjectKey } from '../kube/identity.ts';
import type { KubeObject } from '../kube/objects.ts';
import { declaresContainerPort } from '../kube/service-ports.ts';
import type { ExpectedPod } from './endpoints.ts';
import {
  describeUnmentionedTargetPort,
  followTrafficPaths,
  isPathWorking,
  isRoutedPath,
  mentionsPort,
  type TrafficObjects,
  type TrafficPath,
  toPathId,
} from './paths.ts';

export interface PathChange {
  readonly path: TrafficPath;
  /** The path that the same requests take today. It is undefined for a new rule, port or Service. */
  readonly predecessor: TrafficPath | undefined;
}

const hasSameId = (a: TrafficPath, b: TrafficPath): boolean => toPathId(a) === toPathId(b);

const hasSameEntry = (a: TrafficPath, b: TrafficPath): boolean => toObjectKey(a.entry) === toObjectKey(b.entry);

const listWorkloadKeys = ({ pods }: TrafficPath): readonly string[] => pods.map(({ owner }) => toObjectKey(owner));

const reachSameWorkload = (a: TrafficPath, b: TrafficPath): boolean =>
  listWorkloadKeys(a).some((key) => listWorkloadKeys(b).includes(key));

const findPredecessor = (
  path: TrafficPath,
  today: readonly TrafficPath[],
  after: readonly TrafficPath[],
  objectKeys: ReadonlySet<string>,
): TrafficPath | undefined => {
  const { name, matchKey } = path.backend;
  const isAlike = (other: TrafficPath): boolean => isRoutedPath(other) === isRoutedPath(path);
  const ofSameRule = today.filter(
    (old) => matchKey !== undefined && old.backend.matchKey === matchKey && hasSameEntry(old, path),
  );
  const match =
    ofSameRule.find((old) => hasSameId(old, path)) ??
    ofSameRule.find(isPathWorking) ??
    today.find((old) => hasSameId(old, path));
  if (match !== undefined) return match;

  // A port, a match or a whole object was renamed if an old one ends at the same time.
  const ended = today.filter((old) => isAlike(old) && !after.some((other) => hasSameId(old, other)));
  const leavesWorkloadBehind = (old: TrafficPath): boolean =>
    (hasSameEntry(old, path) || !objectKeys.has(toObjectKey(old.entry))) &&
    listWorkloadKeys(old).some((key) => objectKeys.has(key)) &&
    !after.some((other) => other !== path && isAlike(other) && reachSameWorkload(old, other));
  return (
    ended.find((old) => old.backend.name === name || reachSameWorkload(old, path)) ??
    (path.fault === null ? undefined : ended.find(leavesWorkloadBehind))
  );
};

/**
 * A container need not declare its ports. So a port number that nothing mentions counts as a fault only if the path
 * leaves a declared port, for another one of the same pods or for other pods.
 */
const withUnusedPortAsFault = ({ path, predecessor }: PathChange, config: unknown): TrafficPath => {
  const { targetPort, pods } = path;
  const oldPort = predecessor?.targetPort;
  if (typeof targetPort !== 'number' || predecessor === undefined || oldPort === undefined) return path;
  if (mentionsPort([config, pods.map(({ spec }) => spec)], targetPort)) return path;
  const declaresOldPort = ({ spec }: ExpectedPod): boolean => declaresContainerPort(spec, oldPort);
  const leavesDeclaredPort = reachSameWorkload(predecessor, path)
    ? pods.every(declaresOldPort)
    : predecessor.backend.name === path.backend.name && predecessor.pods.every(declaresOldPort);
  return leavesDeclaredPort ? { ...path, fault: describeUnmentionedTargetPort(path) } : path;
};

/** Only the Ingress's class, or a path that already works this way, shows that its controller is ingress-nginx. */
const withRenamedPortAsFault = (path: TrafficPath, predecessor: TrafficPath | undefined): TrafficPath => {
  const { entry, backend, needsIngressNginx } = path;
  if (!needsIngressNginx || predecessor === undefined || predecessor.needsIngressNginx) return path;
  const className =
    asBuiltInKind('Ingress', entry).spec?.ingressClassName ??
    entry.metadata.annotations?.['kubernetes.io/ingress.class'];
  return className?.includes('nginx')
    ? path
    : { ...path, fault: `Service ${backend.name} has no port ${backend.port}` };
};

/** Follows every path through `objects`. `config` is the content of the ConfigMaps that come with them. */
export const listPathChanges = (
  live: TrafficObjects,
  objects: readonly KubeObject[],
  config: unknown,
): readonly PathChange[] => {
  const today = followTrafficPaths(live);
  const after = followTrafficPaths(live, objects);
  const objectKeys = new Set(objects.map(toObjectKey));
  return after.map((path) => {
    const predecessor = findPredecessor(path, today, after, objectKeys);
    return {
      predecessor,
      path: withRenamedPortAsFault(withUnusedPortAsFault({ path, predecessor }, config), predecessor),
    };
  });
};

export const breaksWorkingPath = ({ path, predecessor }: PathChange): boolean =>
  path.fault !== null && predecessor !== undefined && isPathWorking(predecessor);
