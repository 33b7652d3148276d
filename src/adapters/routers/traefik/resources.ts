// Types the fields of Traefik's custom resources that the router reads:
// https://doc.traefik.io/traefik/reference/routing-configuration/kubernetes/crd/http/traefikservice/
import type { KubeObject } from '../../../base/kube/objects.ts';
import { asRecord } from '../../../base/util/shape.ts';
import { asObjectList } from '../base/typed-fields.ts';
import type { Backend } from '../base/weighted/adapter.ts';

interface StickyConfig {
  readonly cookie?: { readonly name?: string };
}

/** An entry in a list of `services`, which references a Kubernetes Service or a TraefikService. */
export interface TraefikServiceEntry {
  readonly name?: string;
  readonly kind?: string;
  readonly namespace?: string;
  /** The port's number or name. An entry that references a TraefikService has no port. */
  readonly port?: number | string;
  readonly scheme?: string;
  readonly weight?: number;
  readonly strategy?: string;
  readonly sticky?: StickyConfig;
  readonly nativeLB?: boolean;
  readonly nodePortLB?: boolean;
}

/** An entry in `spec.routes` of an IngressRoute, IngressRouteTCP or IngressRouteUDP. */
export interface IngressRouteRule {
  readonly match?: string;
  readonly priority?: number;
  readonly syntax?: string;
  readonly services?: readonly TraefikServiceEntry[];
}

interface IngressRouteSpec {
  readonly routes?: readonly IngressRouteRule[];
}

export interface TraefikServiceSpec {
  readonly weighted?: { readonly services?: readonly TraefikServiceEntry[]; readonly sticky?: StickyConfig };
  readonly highestRandomWeight?: { readonly services?: readonly TraefikServiceEntry[] };
  readonly mirroring?: TraefikServiceEntry;
  readonly failover?: { readonly service?: TraefikServiceEntry; readonly fallback?: TraefikServiceEntry };
}

export const getIngressRouteSpec = (object: KubeObject): IngressRouteSpec => asRecord(object['spec']);

export const getTraefikServiceSpec = (object: KubeObject): TraefikServiceSpec => asRecord(object['spec']);

export const listIngressRouteRules = (object: KubeObject): readonly IngressRouteRule[] =>
  asObjectList(getIngressRouteSpec(object).routes);

export const getTraefikServiceEntry = ({ fields }: Backend): TraefikServiceEntry => fields;

/** In Traefik, a name that contains `@` refers to a service of another provider, not to a Kubernetes Service. */
export const isKubernetesServiceEntry = ({ kind = '', name = '' }: TraefikServiceEntry): boolean =>
  (kind === 'Service' || kind === '') && !name.includes('@');
