// Types the fields of a VirtualService that the router reads:
// https://istio.io/latest/docs/reference/config/networking/virtual-service/
import type { KubeObject } from '../../../base/kube/objects.ts';
import { asRecord, type UnknownRecord } from '../../../base/util/shape.ts';
import { asObjectList } from '../base/typed-fields.ts';

export interface DestinationFields {
  readonly host?: string;
  readonly subset?: string;
  readonly port?: { readonly number?: number };
}

export interface RouteDestination {
  readonly destination?: DestinationFields;
  readonly weight?: number;
}

interface Percent {
  readonly value?: number;
}

interface HttpMirrorPolicy {
  readonly destination?: DestinationFields;
  readonly percentage?: Percent;
}

export interface StringMatch {
  readonly exact?: string;
  readonly prefix?: string;
  readonly regex?: string;
}

interface HttpMatchRequest {
  readonly uri?: StringMatch;
  readonly headers?: Readonly<Record<string, StringMatch>>;
  readonly withoutHeaders?: Readonly<Record<string, StringMatch>>;
}

/** The `headers` field of a destination, which changes the headers of its requests and responses. */
export interface DestinationHeaders {
  readonly response?: { readonly add?: UnknownRecord };
}

/** A rule in `spec.http`. The rules in `spec.tls` and `spec.tcp` have only `match` and `route`. */
export interface VirtualServiceRule {
  readonly name?: string;
  readonly match?: readonly HttpMatchRequest[];
  readonly route?: readonly RouteDestination[];
  readonly delegate?: { readonly name?: string; readonly namespace?: string };
  readonly fault?: object;
  readonly mirror?: DestinationFields;
  readonly mirrorPercentage?: Percent;
  readonly mirrors?: readonly HttpMirrorPolicy[];
}

interface VirtualServiceSpec {
  readonly hosts?: readonly string[];
  readonly gateways?: readonly string[];
  readonly http?: readonly VirtualServiceRule[];
  readonly tls?: readonly VirtualServiceRule[];
  readonly tcp?: readonly VirtualServiceRule[];
}

/** The fields of a VirtualService's spec that list rules. */
export const RULE_SECTIONS = ['http', 'tls', 'tcp'] as const;

export const getVirtualServiceSpec = (object: KubeObject): VirtualServiceSpec => asRecord(object['spec']);

export const listVirtualServiceRules = (
  object: KubeObject,
  section: (typeof RULE_SECTIONS)[number],
): readonly VirtualServiceRule[] => asObjectList(getVirtualServiceSpec(object)[section]);

/** Copies a rule's matches with one more header condition. A rule without matches selects every request. */
export const addHeaderCondition = (
  { match: matches = [] }: VirtualServiceRule,
  header: string,
  condition: StringMatch,
): readonly HttpMatchRequest[] =>
  (matches.length === 0 ? [{}] : matches).map((match: HttpMatchRequest) => ({
    ...match,
    headers: { ...match.headers, [header]: condition },
  }));
