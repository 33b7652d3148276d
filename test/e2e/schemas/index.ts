import { appMeshVirtualNodeCrd, appMeshVirtualRouterCrd } from './appmesh.ts';
import { consulServiceSplitterCrd } from './consul.ts';
import { glooRouteTableCrd, glooVirtualServiceCrd } from './gloo.ts';
import { kumaMeshHttpRouteCrd, kumaMeshTcpRouteCrd } from './kuma.ts';
import { linkerdHttpRouteCrd } from './linkerd.ts';

/** All CRDs that this project wrote from vendor documentation. */
export const UNOFFICIAL_CRDS: readonly object[] = [
  kumaMeshHttpRouteCrd,
  kumaMeshTcpRouteCrd,
  linkerdHttpRouteCrd,
  glooRouteTableCrd,
  glooVirtualServiceCrd,
  appMeshVirtualRouterCrd,
  appMeshVirtualNodeCrd,
  consulServiceSplitterCrd,
];
