import { asKind, type IngressPath } from '../../kube/objects/built-in.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { RouteKind } from '../../ports/traffic-router.ts';
import { routeKind } from './kinds.ts';

/** Several routers work on Ingresses, so that `ingress` alone says nothing: each has a word of its own. */
export const ingressKind = (word: string): RouteKind =>
  routeKind('networking.k8s.io/v1', 'Ingress', 'ingresses', [word]);

export const specOf = (ingress: KubeObject) => asKind('Ingress', ingress).spec ?? {};

export const hasClass = (ingress: KubeObject, name: string): boolean =>
  [specOf(ingress).ingressClassName, ingress.metadata.annotations?.['kubernetes.io/ingress.class']].includes(name);

export interface PathEntry {
  /** The index of its rule. */
  readonly rule: number;
  /** JSON Pointer. */
  readonly at: string;
  /** `spec.rules[0].http.paths[1]` */
  readonly text: string;
  readonly host: string | undefined;
  readonly service: string | undefined;
  readonly fields: IngressPath;
}

/** The paths of all rules, in order. */
export const pathsOf = (ingress: KubeObject): readonly PathEntry[] =>
  (specOf(ingress).rules ?? []).flatMap(({ host, http }, rule) =>
    (http?.paths ?? []).map((fields, index) => {
      const [at, text] = [`/spec/rules/${rule}/http/paths/${index}`, `spec.rules[${rule}].http.paths[${index}]`];
      return { rule, at, text, host, service: fields.backend.service?.name, fields };
    }),
  );
