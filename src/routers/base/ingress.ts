import { asKind, type IngressPath } from '../../kube/objects/built-in.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { RouteKind } from '../../ports/traffic-router.ts';
import { routeKind } from './kinds.ts';

/**
 * Several routers use Ingresses, so `ingress` would be ambiguous in the `route` input. Each router has its own alias
 * instead.
 */
export const ingressKind = (alias: string): RouteKind =>
  routeKind('networking.k8s.io/v1', 'Ingress', 'ingresses', [alias]);

export const specOf = (ingress: KubeObject) => asKind('Ingress', ingress).spec ?? {};

export const hasClass = (ingress: KubeObject, name: string): boolean =>
  [specOf(ingress).ingressClassName, ingress.metadata.annotations?.['kubernetes.io/ingress.class']].includes(name);

export interface PathEntry {
  /** The index of the Ingress rule that contains this path. */
  readonly rule: number;
  /** The JSON Pointer to this path in the Ingress. */
  readonly at: string;
  /** The path's location for messages, such as `spec.rules[0].http.paths[1]`. */
  readonly text: string;
  readonly host: string | undefined;
  readonly service: string | undefined;
  readonly fields: IngressPath;
}

/** Lists the paths of all rules of an Ingress, in order. */
export const pathsOf = (ingress: KubeObject): readonly PathEntry[] =>
  (specOf(ingress).rules ?? []).flatMap(({ host, http }, rule) =>
    (http?.paths ?? []).map((fields, index) => {
      const [at, text] = [`/spec/rules/${rule}/http/paths/${index}`, `spec.rules[${rule}].http.paths[${index}]`];
      return { rule, at, text, host, service: fields.backend.service?.name, fields };
    }),
  );
