import { reportTo } from '../../../base/findings/finding.ts';
import type { Target } from '../../../base/model/target.ts';
import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';
import { reportPreviewUnsupported } from '../base/findings.ts';
import type { FindPublicAddress } from '../base/preview/adapter.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import { withPreviewRoutes } from '../base/preview/sibling.ts';
import { createWeightedRouter } from '../base/weighted/router.ts';
import { SKIPPER_DATA_PLANE } from '../data-planes/others.ts';
import { skipperIngressAdapter } from './ingress.ts';
import { skipperIngressPreviewAdapter } from './ingress-preview.ts';
import { routeGroupAdapter } from './route-group.ts';
import { routeGroupPreviewAdapter } from './route-group-preview.ts';

const skipperWeightedRouter = createWeightedRouter({
  name: 'skipper',
  title: 'Skipper: Ingress with backend weights, and RouteGroup',
  dataPlanes: [SKIPPER_DATA_PLANE],
  adapters: [skipperIngressAdapter, routeGroupAdapter],
  // Skipper does not report in the status of an Ingress or a RouteGroup which weights it has applied.
  verificationLevel: 'V0',
  // Each Skipper instance polls the API server every 3s (source-poll-timeout), and then rebuilds its routes.
  settleMs: 10_000,
  writtenFields: [
    'Ingress: the annotation `zalando.org/backend-weights`, and a canary path for each stable path',
    'RouteGroup: `spec.routes[].backends` and `spec.defaultBackends`, and a definition in `spec.backends` for the canary',
  ],
});

const ingressRouter = withPreviewRoutes(skipperWeightedRouter, [skipperIngressPreviewAdapter]);
const routeGroupRouter = withPreviewRules(skipperWeightedRouter, routeGroupPreviewAdapter);

/** The router for a rollout that uses both an Ingress and a RouteGroup. Previews are not supported in that case. */
const mixedKindsRouter: TrafficRouter = {
  ...skipperWeightedRouter,
  check: (cache, target, original) => {
    const findings = [...skipperWeightedRouter.check(cache, target, original)];
    const headerRouting = target.preview?.headerRouting;
    if (headerRouting === undefined || original !== undefined) return findings;
    const reason = 'the rollout uses both an Ingress and a RouteGroup';
    for (const ref of target.routes) reportPreviewUnsupported(ref, reason, headerRouting, reportTo(findings));
    return findings;
  },
};

const selectSkipperRouterByRouteKind = ({ routes }: Pick<Target, 'routes'>): TrafficRouter => {
  if (routes.every(({ kind }) => kind === 'Ingress')) return ingressRouter;
  if (routes.every(({ kind }) => kind === 'RouteGroup')) return routeGroupRouter;
  return mixedKindsRouter;
};

const findSkipperPublicAddress: FindPublicAddress = (object, service) => {
  const router = object.kind === 'Ingress' ? ingressRouter : routeGroupRouter;
  return router.preview?.findPublicAddress(object, service) ?? null;
};

/** The router for Skipper, which sets weights in an Ingress annotation or in a RouteGroup. */
export const skipperRouter: TrafficRouter = {
  ...ingressRouter,
  ...(ingressRouter.preview && { preview: { ...ingressRouter.preview, findPublicAddress: findSkipperPublicAddress } }),
  listCreatedObjects: (target) => selectSkipperRouterByRouteKind(target).listCreatedObjects?.(target) ?? [],
  listReads: (target) => selectSkipperRouterByRouteKind(target).listReads(target),
  check: (cache, target, ...rest) => selectSkipperRouterByRouteKind(target).check(cache, target, ...rest),
  readTraffic: (cache, target, ...rest) => selectSkipperRouterByRouteKind(target).readTraffic(cache, target, ...rest),
  planTraffic: (cache, target, ...rest) => selectSkipperRouterByRouteKind(target).planTraffic(cache, target, ...rest),
  planRollback: (cache, target, ...rest) => selectSkipperRouterByRouteKind(target).planRollback(cache, target, ...rest),
  planDeferredRollback: (cache, target, ...rest) =>
    selectSkipperRouterByRouteKind(target).planDeferredRollback(cache, target, ...rest),
  restore: (cache, target, ...rest) => selectSkipperRouterByRouteKind(target).restore(cache, target, ...rest),
  verify: (cache, target, ...rest) => selectSkipperRouterByRouteKind(target).verify(cache, target, ...rest),
  listWrittenFields: (cache, target) => selectSkipperRouterByRouteKind(target).listWrittenFields(cache, target),
};
