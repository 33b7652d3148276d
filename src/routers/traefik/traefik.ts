import type { TrafficRouter, UnsplitKind } from '../../ports/traffic-router.ts';
import type { Unsplit } from '../base/kinds.ts';
import { withPreview } from '../base/preview/sibling.ts';
import { sidesOf } from '../base/weighted/leads.ts';
import { weightedRouter } from '../base/weighted/router.ts';
import { ingressRoute, ingressRouteTcp, leadsByRoutes } from './ingress-routes.ts';
import { previewRoute } from './preview.ts';
import { kindOf } from './services.ts';
import { leadsByService, otherForm, traefikService } from './traefik-service.ts';

/** Traefik 2.10 and 2.11 read both groups. https://doc.traefik.io/traefik/migrate/v2-to-v3-details/ */
const OLD_GROUP = 'traefik.containo.us/v1alpha1';

const unsplitOf = (type: UnsplitKind, leads: typeof leadsByRoutes): Unsplit => ({
  kind: type,
  leads: (object, service) => leads(object, sidesOf(service)) === true,
});

/** Nobody has asked for the weights of UDP; objects of the old group may have nobody who reads them, and no status says so. */
const UNSPLIT: readonly Unsplit[] = [
  unsplitOf(kindOf('IngressRouteUDP', 'ingressrouteudps'), leadsByRoutes),
  ...['IngressRoute', 'IngressRouteTCP', 'IngressRouteUDP'].map((kind) =>
    unsplitOf({ ...kindOf(kind, `${kind.toLowerCase()}s`), apiVersion: OLD_GROUP }, leadsByRoutes),
  ),
  unsplitOf({ ...kindOf('TraefikService', 'traefikservices'), apiVersion: OLD_GROUP }, leadsByService),
];

const router = weightedRouter({
  name: 'traefik',
  title: 'Traefik: IngressRoute, TraefikService and IngressRouteTCP',
  dialects: [ingressRoute, traefikService, ingressRouteTcp],
  unsplit: UNSPLIT,
  rung: 'V0',
  // `providersThrottleDuration`, 2 s unless it is set, may pass before a change is looked at; the change itself was in
  // force within 0.25 s on the stack.
  settleMs: 3000,
  writes: [
    '`spec.routes[].services[].weight` of an IngressRoute or IngressRouteTCP',
    '`spec.weighted.services[].weight` of a TraefikService',
    'an entry for the canary in the same list, while its weight is above 0',
  ],
});

/** Traefik's own kinds. None has a status. */
export const traefik: TrafficRouter = { ...withPreview(router, [previewRoute]), others: otherForm };
