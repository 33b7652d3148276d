// Checks how adding a canary would change the behaviour of an ingress-nginx upstream. Source paths refer to
// ingress-nginx v1.15.1.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import {
  isNginxAnnotationTrue,
  isNginxCanaryIngress,
  readIngressClass,
  readNginxAnnotation,
} from '../../../base/kube/nginx-ingress.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { aboutRoute } from '../base/findings.ts';
import type { TargetWithServices, UserRoute } from '../base/sibling/adapter.ts';
import { checkCookieAffinity, hasCookieAffinity } from './affinity-check.ts';
import {
  formatHostAndPath,
  listIngressesForService,
  listIngressPathsToService,
  listNginxIngressPaths,
  type NginxIngressPath,
} from './ingress.ts';
import { isServedByTraefik } from './version.ts';

/**
 * Ingress-nginx orders Ingresses oldest first, and those of the same age by name in reverse (store/store.go,
 * sortIngressSlice).
 */
const hasIngressPrecedence = (ingress: KubeObject, otherIngress: KubeObject): boolean => {
  const createdAt = ingress.metadata.creationTimestamp ?? '';
  const otherCreatedAt = otherIngress.metadata.creationTimestamp ?? '';
  return createdAt === otherCreatedAt ? ingress.metadata.name > otherIngress.metadata.name : createdAt < otherCreatedAt;
};

const describeIngressWithAnnotation = ({ object }: UserRoute, ingress: KubeObject): string =>
  ingress === object ? '' : ` of Ingress ${ingress.metadata.name}, which also routes to the Service,`;

/**
 * Reports the effects of `upstream-hash-by` on a canary. Among the Ingresses for a Service, the oldest one's annotation
 * applies, unless any of them enables cookie affinity (lua/balancer.lua, get_implementation). With
 * `upstream-hash-by-subset`, the upstream ignores canaries and weights that are set after its creation
 * (lua/balancer/chashsubset.lua, sync).
 */
const checkUpstreamHashing = (userRoute: UserRoute, ingresses: readonly KubeObject[], report: ReportFinding): void => {
  const oldestIngress = ingresses.reduce((oldest, ingress) =>
    hasIngressPrecedence(ingress, oldest) ? ingress : oldest,
  );
  const isSticky = ingresses.some(hasCookieAffinity);
  if (isSticky || (readNginxAnnotation(oldestIngress, 'upstream-hash-by') ?? '') === '') return;
  if (!isNginxAnnotationTrue(oldestIngress, 'upstream-hash-by-subset') || isServedByTraefik(userRoute.object)) {
    const text = `: the annotation upstream-hash-by${describeIngressWithAnnotation(userRoute, oldestIngress)} pins a client to a stable pod, but some of each client's requests will go to the canary`;
    report('route-pod-affinity', {
      ...aboutRoute(userRoute, text),
      advice: 'If pods hold session state, set `nginx.ingress.kubernetes.io/affinity: cookie` before the rollout.',
    });
  } else {
    const text = `: the annotation upstream-hash-by-subset${describeIngressWithAnnotation(userRoute, oldestIngress)} makes nginx ignore the canary until its next reload`;
    report('nginx-hash-by-subset', {
      ...aboutRoute(userRoute, text),
      advice: 'Remove it for the rollout. With only upstream-hash-by, weights take effect immediately.',
      allow: 'hash-by-subset',
    });
  }
};

/**
 * Requests for custom error pages are split too, because their upstream is a copy of stable's, including its canary
 * (controller.go, getBackendServers: custom-default-backend).
 */
const checkCustomErrorPages = (userRoute: UserRoute, ingresses: readonly KubeObject[], report: ReportFinding): void => {
  const errorPageIngress = ingresses.find((ingress) =>
    ['custom-http-errors', 'default-backend'].every((key) => readNginxAnnotation(ingress, key) !== null),
  );
  if (errorPageIngress === undefined || isServedByTraefik(userRoute.object)) return;
  const text = `: the annotation default-backend${describeIngressWithAnnotation(userRoute, errorPageIngress)} serves error pages, and those requests are split too. The canary would answer its share with its page for /`;
  report('nginx-error-pages', {
    ...aboutRoute(userRoute, text),
    advice:
      "Serve the pages with the controller's --default-backend-service instead, or remove both default-backend and custom-http-errors. With custom-http-errors alone, the built-in backend turns each error into a 404.",
  });
};

/**
 * Reports annotations that put stable's Service name into a request header. Istio and Linkerd's ingress mode route by
 * that header, so the canary would get no traffic. NGINX's `$service_name` holds stable's name even in requests to the
 * canary (nginx.tmpl).
 */
const checkMeshDestinationHeaders = (
  userRoute: UserRoute,
  { namespace, service }: TargetWithServices,
  report: ReportFinding,
): void => {
  const host = readNginxAnnotation(userRoute.object, 'upstream-vhost') ?? '';
  const hostNamesService = host.includes('$service_name') || host.startsWith(`${service}.${namespace}`);
  const hasLinkerdOverride = (readNginxAnnotation(userRoute.object, 'configuration-snippet') ?? '').includes(
    'l5d-dst-override',
  );
  if (!hostNamesService && !hasLinkerdOverride) return;
  const text = `: an annotation adds the name of Service ${service} to each request. If a mesh proxy routes by it, the canary gets no traffic`;
  report('mesh-destination-header', {
    ...aboutRoute(userRoute, text),
    advice: "In a mesh, set `route` to the mesh's route instead of the Ingress (docs/routers/README.md).",
  });
};

const toHostPathTypeKey = ({ host, path, rawPath }: NginxIngressPath): string =>
  toCanonicalJson([host, path === '' ? '/' : path, rawPath.pathType ?? null]);

/**
 * Reports an older Ingress that routes the same path to another Service. The older Ingress wins, so the canary would
 * attach to its Service (controller.go, mergeAlternativeBackends). The admission webhook, if installed, rejects such
 * duplicate paths.
 */
const checkOlderIngressConflicts = (
  userRoute: UserRoute,
  { service }: TargetWithServices,
  report: ReportFinding,
): void => {
  const { object, otherRoutes } = userRoute;
  const stablePathKeys = new Set(listIngressPathsToService(object, service).map(toHostPathTypeKey));
  const olderIngresses = otherRoutes.filter(
    (ingress) =>
      !isNginxCanaryIngress(ingress) &&
      readIngressClass(ingress) === readIngressClass(object) &&
      hasIngressPrecedence(ingress, object),
  );
  for (const otherIngress of olderIngresses) {
    const conflictingPath = listNginxIngressPaths(otherIngress).find(
      (path) => path.service !== null && path.service !== service && stablePathKeys.has(toHostPathTypeKey(path)),
    );
    if (conflictingPath === undefined) continue;
    const text = `: the older Ingress ${otherIngress.metadata.name} routes ${formatHostAndPath(conflictingPath)} to Service ${conflictingPath.service}. The canary would get that Service's requests`;
    report('nginx-path-conflict', {
      ...aboutRoute(userRoute, text),
      advice: 'Remove the path from one of the two Ingresses.',
    });
  }
};

/**
 * Checks for side effects of a canary Ingress on stable's traffic, and for settings that would keep the canary from
 * getting its share.
 */
export const checkSideEffects = (userRoute: UserRoute, target: TargetWithServices, report: ReportFinding): void => {
  const ingresses = listIngressesForService(userRoute, target);
  checkOlderIngressConflicts(userRoute, target, report);
  checkCookieAffinity(userRoute, target, report);
  checkUpstreamHashing(userRoute, ingresses, report);
  checkCustomErrorPages(userRoute, ingresses, report);
  checkMeshDestinationHeaders(userRoute, target, report);
};
