import type { TrafficRouter } from '../../ports/traffic-router.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { cannotPreview } from '../base/findings.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import { withPreview } from '../base/preview/sibling.ts';
import { weightedRouter } from '../base/weighted/router.ts';
import { skipperIngress } from './ingress.ts';
import { previewGroup } from './preview-group.ts';
import { previewIngress } from './preview-ingress.ts';
import { routeGroup } from './route-group.ts';

const router = weightedRouter({
  name: 'skipper',
  title: 'Skipper: Ingress with backend weights, and RouteGroup',
  dialects: [skipperIngress, routeGroup],
  // Neither an Ingress nor a RouteGroup has a status of what Skipper made of it.
  rung: 'V0',
  // Each instance asks the API server every 3 s (source-poll-timeout) and then builds its routes.
  settleMs: 10_000,
  writes: [
    'Ingress: annotation `zalando.org/backend-weights`, and a path of the canary beside each of stable',
    'RouteGroup: `spec.routes[].backends` and `spec.defaultBackends`, and a definition in `spec.backends` for the canary',
  ],
});

const byIngress = withPreview(router, [previewIngress]);
const byGroup = withPreviewRules(router, previewGroup);

/** No preview is led by both at once. */
const byBoth: TrafficRouter = {
  ...router,
  check: (cache, target, original) => {
    const cohort = original === undefined ? target.preview?.cohort : undefined;
    const why = 'the release has an Ingress and a RouteGroup';
    const refused = cohort === undefined ? [] : target.routes.map((ref) => cannotPreview(ref, why, cohort));
    return [...router.check(cache, target, original), ...refused];
  },
};

const of = ({ routes }: Pick<Target, 'routes'>): TrafficRouter => {
  if (routes.every(({ kind }) => kind === 'Ingress')) return byIngress;
  return routes.every(({ kind }) => kind === 'RouteGroup') ? byGroup : byBoth;
};

/** Skipper, by its Ingress annotation or its own RouteGroup. */
export const skipper: TrafficRouter = {
  ...byIngress,
  ...(byIngress.preview === undefined
    ? {}
    : {
        preview: {
          ...byIngress.preview,
          address: (object, service) =>
            (object.kind === 'Ingress' ? byIngress : byGroup).preview?.address(object, service) ?? null,
        },
      }),
  creates: (target) => of(target).creates?.(target) ?? [],
  reads: (target) => of(target).reads(target),
  check: (cache, target, ...more) => of(target).check(cache, target, ...more),
  current: (cache, target, ...more) => of(target).current(cache, target, ...more),
  plan: (cache, target, ...more) => of(target).plan(cache, target, ...more),
  wayBack: (cache, target, ...more) => of(target).wayBack(cache, target, ...more),
  returns: (cache, target, ...more) => of(target).returns(cache, target, ...more),
  restore: (cache, target, ...more) => of(target).restore(cache, target, ...more),
  verify: (cache, target, ...more) => of(target).verify(cache, target, ...more),
  fields: (cache, target) => of(target).fields(cache, target),
};
