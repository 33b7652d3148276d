import { asBuiltInKind, type IngressPath } from '../../../base/kube/built-in.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { SupportedRouteKind } from '../../../base/ports/traffic-router.ts';
import { createRouteKind } from './kinds.ts';

/**
 * Several routers use Ingresses, so `ingress` would be ambiguous in the `route` input. Each router has its own alias
 * instead.
 */
export const createIngressKind = (alias: string): SupportedRouteKind =>
  createRouteKind('networking.k8s.io/v1', 'Ingress', 'ingresses', [alias]);

export const getIngressSpec = (ingress: KubeObject) => asBuiltInKind('Ingress', ingress).spec ?? {};

export const hasIngressClass = (ingress: KubeObject, name: string): boolean =>
  [getIngressSpec(ingress).ingressClassName, ingress.metadata.annotations?.['kubernetes.io/ingress.class']].includes(
    name,
  );

export interface IngressPathEntry {
  readonly ruleIndex: number;
  readonly pointer: string;
  /** The path's location for messages, such as `spec.rules[0].http.paths[1]`. */
  readonly fieldPath: string;
  readonly host: string | undefined;
  readonly service: string | undefined;
  readonly rawPath: IngressPath;
}

/** Lists the paths of all rules of an Ingress, in order. */
export const listIngressPaths = (ingress: KubeObject): readonly IngressPathEntry[] =>
  (getIngressSpec(ingress).rules ?? []).flatMap(({ host, http }, ruleIndex) =>
    (http?.paths ?? []).map((rawPath, index) => ({
      ruleIndex,
      pointer: `/spec/rules/${ruleIndex}/http/paths/${index}`,
      fieldPath: `spec.rules[${ruleIndex}].http.paths[${index}]`,
      host,
      service: rawPath.backend.service?.name,
      rawPath,
    })),
  );
