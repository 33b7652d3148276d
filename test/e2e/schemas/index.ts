import { virtualNode, virtualRouter } from './appmesh.ts';
import { serviceSplitter } from './consul.ts';
import { glooRouteTable, glooVirtualService } from './gloo.ts';
import { meshHttpRoute, meshTcpRoute } from './kuma.ts';
import { linkerdHttpRoute } from './linkerd.ts';

/** Every definition of our own. */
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
