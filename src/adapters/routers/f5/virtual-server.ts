// Types the fields of F5's custom resources that the router reads:
// https://docs.nginx.com/nginx-ingress-controller/configuration/virtualserver-and-virtualserverroute-resources/
import type { KubeObject } from '../../../base/kube/objects.ts';
import { asRecord } from '../../../base/util/shape.ts';
import type { Backend } from '../base/weighted/adapter.ts';

export interface VirtualServerAction {
  readonly pass?: string;
  readonly proxy?: { readonly upstream?: string; readonly rewritePath?: string };
}

export interface VirtualServerSplit {
  readonly action?: VirtualServerAction | undefined;
  readonly weight?: number;
}

/**
 * The fields that a VirtualServer route and its `matches` have in common. Either one action gets all requests, or
 * splits share them.
 */
export interface ActionOrSplits {
  readonly action?: VirtualServerAction;
  readonly splits?: readonly VirtualServerSplit[];
}

export interface VirtualServerCondition {
  readonly header?: string;
  readonly cookie?: string;
  readonly value?: string;
}

export interface VirtualServerMatch extends ActionOrSplits {
  readonly conditions?: readonly VirtualServerCondition[];
}

export interface VirtualServerRouteEntry extends ActionOrSplits {
  readonly path?: string;
  readonly matches?: readonly VirtualServerMatch[];
  /** The VirtualServerRoute to which the path is delegated, as `NAME` or `NAMESPACE/NAME`. */
  readonly route?: string;
  readonly 'location-snippets'?: string;
}

export interface VirtualServerUpstream {
  readonly name?: string;
  readonly service?: string;
  readonly type?: string;
  readonly subselector?: Readonly<Record<string, string>>;
  readonly sessionCookie?: { readonly enable?: boolean; readonly name?: string };
  readonly 'client-max-body-size'?: string;
  readonly 'lb-method'?: string;
}

/** The spec of a VirtualServer, a VirtualServerRoute or a TransportServer. They define upstreams alike. */
interface VirtualServerSpec {
  readonly host?: string;
  readonly upstreams?: readonly VirtualServerUpstream[];
  readonly routes?: readonly VirtualServerRouteEntry[];
  /** A VirtualServerRoute has this list in place of `routes`. */
  readonly subroutes?: readonly VirtualServerRouteEntry[];
  /** A TransportServer has this single action in place of `routes`. */
  readonly action?: VirtualServerAction;
  readonly 'server-snippets'?: string;
}

export interface VirtualServerStatus {
  readonly state?: string;
  readonly reason?: string;
}

export const getVirtualServerSpec = (object: KubeObject): VirtualServerSpec => asRecord(object['spec']);

export const getRoutesFieldName = ({ kind }: KubeObject): 'routes' | 'subroutes' =>
  kind === 'VirtualServerRoute' ? 'subroutes' : 'routes';

export const listVirtualServerRoutes = (object: KubeObject): readonly VirtualServerRouteEntry[] =>
  getVirtualServerSpec(object)[getRoutesFieldName(object)] ?? [];

/** Formats a route's field path for messages, such as `spec.routes[0]`. */
export const formatRouteFieldPath = (object: KubeObject, index: number): string =>
  `spec.${getRoutesFieldName(object)}[${index}]`;

export const buildRoutePointer = (object: KubeObject, index: number): string =>
  `/spec/${getRoutesFieldName(object)}/${index}`;

/**
 * Returns the `action` of a VirtualServer backend. The backend is an entry in `splits`, or a route or match that has no
 * splits.
 */
export const getBackendAction = ({ fields }: Backend): VirtualServerAction => {
  const split: VirtualServerSplit = fields;
  return split.action ?? {};
};
