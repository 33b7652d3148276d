// Finds out whether any request can reach a Deployment.

import type { FindingDetails } from '../findings/finding.ts';
import { parseDeployment } from '../kube/deployment.ts';
import { isSameKind } from '../kube/identity.ts';
import { DEPLOYMENT, type KubeObject } from '../kube/objects.ts';
import { getServiceSelector, matchesLabelSelector } from '../kube/selecting.ts';
import { listNamedDeployments } from '../model/group.ts';
import type { Spec } from '../model/spec.ts';
import { formatPathEntry, isRoutedPath, reachesDeployment, type TrafficPath } from './paths.ts';

/** A Service that selects no pod is taken for the Deployment's if it has its name or its selector labels. */
const isMeantForDeployment = (service: KubeObject, deployment: KubeObject): boolean =>
  service.metadata.name === deployment.metadata.name ||
  matchesLabelSelector(parseDeployment(deployment).selector, getServiceSelector(service)?.matchLabels ?? {});

/** Returns the paths that are meant to lead to the Deployment if all of them are broken, and otherwise none. */
export const listPathsInOutage = (
  paths: readonly TrafficPath[],
  deployment: KubeObject,
  { route, service }: Pick<Spec, 'route' | 'service'>,
): readonly TrafficPath[] => {
  const { name } = deployment.metadata;
  const isOwnService = (path: TrafficPath): boolean => {
    if (service !== null) return path.backend.name === service;
    return path.fault === null ? reachesDeployment(path, name) : isMeantForDeployment(path.entry, deployment);
  };
  const direct = paths.filter((path) => !isRoutedPath(path) && isOwnService(path));
  const names = [name, ...direct.map(({ backend }) => backend.name)];
  const isOwnRoute = ({ entry, backend }: TrafficPath): boolean => {
    if (route === null) return names.includes(backend.name) || names.includes(entry.metadata.name);
    return route.kind === 'objects' && route.routes.some((named) => named.name === entry.metadata.name);
  };
  const routed = paths.filter((path) => isRoutedPath(path) && isOwnRoute(path));
  // A route can serve other apps too, and their backends say nothing about this one.
  const toOwnService = routed.filter((path) => names.includes(path.backend.name) || reachesDeployment(path, name));
  // If no backend leads to the Deployment, a broken one is taken for its misspelt Service.
  const broken = routed.filter(({ fault }) => fault !== null);
  const own = [toOwnService, broken, routed, direct].find(({ length }) => length > 0) ?? [];
  return own.every(({ fault }) => fault !== null) ? own : [];
};

/** Each of several Deployments has its own `route` and `service`, so those of the first say nothing about the others. */
export const listNamedOutages = (
  paths: readonly TrafficPath[],
  objects: readonly KubeObject[],
  spec: Spec,
): readonly TrafficPath[] =>
  objects
    .filter((object) => isSameKind(object, DEPLOYMENT) && listNamedDeployments(spec).includes(object.metadata.name))
    .flatMap((deployment) =>
      listPathsInOutage(
        paths,
        deployment,
        deployment.metadata.name === spec.deployment ? spec : { route: null, service: null },
      ),
    );

export const describePathFault = (path: TrafficPath, verb = 'fail'): string =>
  `Requests to ${formatPathEntry(path)} ${verb}, because ${path.fault}`;

export const aboutBrokenPath = (path: TrafficPath, verb?: string): FindingDetails => ({
  where: formatPathEntry(path),
  message: `${describePathFault(path, verb)}.`,
  advice: "Make the route's backend, the Service's ports and selector, and the pod template agree.",
  allow: `Service/${path.backend.name}`,
});
