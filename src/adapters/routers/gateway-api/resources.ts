// Types the fields of Gateway API routes that the router reads: https://gateway-api.sigs.k8s.io/reference/spec/
import type { KubeObject } from '../../../base/kube/objects.ts';
import { asRecord } from '../../../base/util/shape.ts';
import type { RouteCondition } from '../base/status.ts';
import { asObjectList } from '../base/typed-fields.ts';

interface ObjectReference {
  readonly group?: string;
  readonly kind?: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly port?: number;
}

export interface ParentReference extends ObjectReference {
  readonly sectionName?: string;
}

export interface HttpBackendRef extends ObjectReference {
  readonly weight?: number;
  readonly filters?: readonly HttpRouteFilter[];
}

interface HttpHeader {
  readonly name: string;
  readonly value: string;
}

export interface HttpRouteFilter {
  readonly type?: string;
  readonly requestMirror?: { readonly backendRef?: ObjectReference; readonly percent?: number };
  readonly responseHeaderModifier?: { readonly add?: readonly HttpHeader[] };
}

export interface HttpHeaderMatch extends HttpHeader {
  readonly type?: string;
}

interface HttpRouteMatch {
  readonly path?: { readonly value?: string };
  readonly headers?: readonly HttpHeaderMatch[];
}

/** A rule of an HTTPRoute. The rules of the other route kinds have a subset of these fields. */
export interface HttpRouteRule {
  readonly name?: string;
  readonly matches?: readonly HttpRouteMatch[];
  readonly filters?: readonly HttpRouteFilter[];
  readonly backendRefs?: readonly HttpBackendRef[];
  readonly sessionPersistence?: object;
}

interface GatewayRouteSpec {
  readonly parentRefs?: readonly ParentReference[];
  readonly hostnames?: readonly string[];
  readonly rules?: readonly HttpRouteRule[];
}

export interface RouteParentStatus {
  readonly parentRef?: ParentReference;
  readonly controllerName?: string;
  readonly conditions?: readonly (RouteCondition & { readonly type?: string })[];
}

interface GatewayRouteStatus {
  readonly parents?: readonly RouteParentStatus[];
}

export const getGatewayRouteSpec = (object: KubeObject): GatewayRouteSpec => asRecord(object['spec']);

export const listGatewayRouteRules = (object: KubeObject): readonly HttpRouteRule[] =>
  asObjectList(getGatewayRouteSpec(object).rules);

export const listBackendRefs = (rule: HttpRouteRule): readonly HttpBackendRef[] => asObjectList(rule.backendRefs);

export const listParentStatuses = (object: KubeObject): readonly RouteParentStatus[] => {
  const status: GatewayRouteStatus = asRecord(object['status']);
  return status.parents ?? [];
};

export const findParentCondition = ({ conditions }: RouteParentStatus, type: string): RouteCondition | null =>
  conditions?.find((condition) => condition.type === type) ?? null;

export const isServiceBackendRef = ({ group = '', kind = 'Service' }: HttpBackendRef): boolean =>
  (group === '' || group === 'core') && kind === 'Service';

/** Lists a rule's backendRefs for the Service, except those with weight 0. */
export const listActiveBackendRefs = (rule: HttpRouteRule, service: string): readonly HttpBackendRef[] =>
  listBackendRefs(rule).filter((ref) => isServiceBackendRef(ref) && ref.name === service && ref.weight !== 0);

/** Copies a rule's matches with one more header match in front. A rule without matches selects every request. */
export const addHeaderToMatches = (
  { matches = [] }: HttpRouteRule,
  header: HttpHeaderMatch,
): readonly HttpRouteMatch[] =>
  (matches.length === 0 ? [{}] : matches).map((match: HttpRouteMatch) => ({
    ...match,
    headers: [header, ...(match.headers ?? [])],
  }));
