import type { SupportedRouteKind, TrafficRouter } from '../../base/ports/traffic-router.ts';
import { albRouter } from './alb/alb.ts';
import { apisixRouter } from './apisix/apisix.ts';
import { appMeshRouter } from './appmesh.ts';
import { consulRouter } from './consul.ts';
import { contourRouter } from './contour.ts';
import { emissaryRouter } from './emissary.ts';
import { f5Router } from './f5/f5.ts';
import { gatewayApiRouter } from './gateway-api/gateway-api.ts';
import { glooRouter } from './gloo/gloo.ts';
import { istioRouter } from './istio/istio.ts';
import { knativeRouter } from './knative.ts';
import { kumaRouter } from './kuma.ts';
import { nginxRouter } from './nginx/nginx.ts';
import { openshiftRouter } from './openshift.ts';
import { replicasRouter } from './replicas.ts';
import { selectorRouter } from './selector.ts';
import { skipperRouter } from './skipper/skipper.ts';
import { smiRouter } from './smi.ts';
import { traefikRouter } from './traefik/traefik.ts';

/** All supported routers. To add a router, write its file and add one line here. */
export const routers: readonly TrafficRouter[] = [
  gatewayApiRouter,
  istioRouter,
  replicasRouter,
  selectorRouter,
  albRouter,
  nginxRouter,
  traefikRouter,
  openshiftRouter,
  f5Router,
  contourRouter,
  skipperRouter,
  kumaRouter,
  consulRouter,
  apisixRouter,
  emissaryRouter,
  glooRouter,
  knativeRouter,
  smiRouter,
  appMeshRouter,
];

/** The kinds that the `route` input accepts, each with its router, for parsing the configuration and for messages. */
export const routeKinds: readonly { readonly router: string; readonly kind: SupportedRouteKind }[] = routers.flatMap(
  ({ name, kinds }) => kinds.map((kind) => ({ router: name, kind })),
);
