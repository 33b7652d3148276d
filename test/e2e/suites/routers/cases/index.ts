import type { RouterCase } from '../case.ts';
import { albRouterCases } from './alb.ts';
import { apisixRouterCases } from './apisix.ts';
import { appMeshRouterCases } from './appmesh.ts';
import { consulRouterCases } from './consul.ts';
import { contourRouterCases } from './contour.ts';
import { emissaryRouterCases } from './emissary.ts';
import { f5RouterCases } from './f5.ts';
import { gatewayApiRouterCases } from './gateway-api.ts';
import { glooRouterCases } from './gloo.ts';
import { istioRouterCases } from './istio.ts';
import { knativeRouterCases } from './knative.ts';
import { kumaRouterCases } from './kuma.ts';
import { nginxRouterCases } from './nginx.ts';
import { openShiftRouterCases } from './openshift.ts';
import { replicasRouterCases } from './replicas.ts';
import { skipperRouterCases } from './skipper.ts';
import { smiRouterCases } from './smi.ts';
import { traefikRouterCases } from './traefik.ts';

/** To add a router, add its file and one line here. The slowest cases come first. */
export const ALL_ROUTER_CASES: readonly RouterCase[] = [
  ...albRouterCases,
  ...nginxRouterCases,
  ...istioRouterCases,
  ...f5RouterCases,
  ...kumaRouterCases,
  ...openShiftRouterCases,
  ...traefikRouterCases,
  ...skipperRouterCases,
  ...glooRouterCases,
  ...emissaryRouterCases,
  ...knativeRouterCases,
  ...smiRouterCases,
  ...appMeshRouterCases,
  ...consulRouterCases,
  ...gatewayApiRouterCases,
  ...replicasRouterCases,
  ...contourRouterCases,
  ...apisixRouterCases,
];
