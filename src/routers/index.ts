import type { RouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import { alb } from './alb/alb.ts';
import { apisix } from './apisix.ts';
import { appmesh } from './appmesh.ts';
import { consul } from './consul.ts';
import { contour } from './contour.ts';
import { emissary } from './emissary.ts';
import { f5 } from './f5/f5.ts';
import { gatewayApi } from './gateway-api/gateway-api.ts';
import { gloo } from './gloo.ts';
import { istio } from './istio/istio.ts';
import { knative } from './knative.ts';
import { kuma } from './kuma.ts';
import { nginx } from './nginx/nginx.ts';
import { openshift } from './openshift.ts';
import { replicas } from './replicas.ts';
import { selector } from './selector.ts';
import { skipper } from './skipper/skipper.ts';
import { smi } from './smi.ts';
import { traefik } from './traefik/traefik.ts';

/** All supported routers. To add a router, write its file and add one line here. */
export const routers: readonly TrafficRouter[] = [
  gatewayApi,
  istio,
  replicas,
  selector,
  alb,
  nginx,
  traefik,
  openshift,
  f5,
  contour,
  skipper,
  kuma,
  consul,
  apisix,
  emissary,
  gloo,
  knative,
  smi,
  appmesh,
];

/** The kinds that the `route` input accepts, each with its router, for parsing the configuration and for messages. */
export const routeKinds: readonly { readonly router: string; readonly kind: RouteKind }[] = routers.flatMap(
  ({ name, kinds }) => kinds.map((kind) => ({ router: name, kind })),
);
