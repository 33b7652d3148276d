import { virtualNode, virtualRouter } from './appmesh.ts';
import { serviceSplitter } from './consul.ts';
import { glooRouteTable, glooVirtualService } from './gloo.ts';
import { meshHttpRoute, meshTcpRoute } from './kuma.ts';
import { linkerdHttpRoute } from './linkerd.ts';

/** All CRDs that this project wrote from vendor documentation. */
export const OWN_DEFINITIONS: readonly object[] = [
  meshHttpRoute,
  meshTcpRoute,
  linkerdHttpRoute,
  glooRouteTable,
  glooVirtualService,
  virtualRouter,
  virtualNode,
  serviceSplitter,
];
