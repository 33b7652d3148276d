import type { RouterCase } from '../case.ts';
import { cases as alb } from './alb.ts';
import { cases as apisix } from './apisix.ts';
import { cases as appmesh } from './appmesh.ts';
import { cases as consul } from './consul.ts';
import { cases as contour } from './contour.ts';
import { cases as emissary } from './emissary.ts';
import { cases as f5 } from './f5.ts';
import { cases as gatewayApi } from './gateway-api.ts';
import { cases as gloo } from './gloo.ts';
import { cases as istio } from './istio.ts';
import { cases as knative } from './knative.ts';
import { cases as kuma } from './kuma.ts';
import { cases as nginx } from './nginx.ts';
import { cases as openshift } from './openshift.ts';
import { cases as replicas } from './replicas.ts';
import { cases as skipper } from './skipper.ts';
import { cases as smi } from './smi.ts';
import { cases as traefik } from './traefik.ts';

/** To add a router, add its file and one line here. The slowest cases come first. */
export const CASES: readonly RouterCase[] = [
  ...alb,
  ...nginx,
  ...istio,
  ...f5,
  ...kuma,
  ...openshift,
  ...traefik,
  ...skipper,
  ...gloo,
  ...emissary,
  ...knative,
  ...smi,
  ...appmesh,
  ...consul,
  ...gatewayApi,
  ...replicas,
  ...contour,
  ...apisix,
];
