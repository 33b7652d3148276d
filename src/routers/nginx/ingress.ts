import type { IngressPath, IngressRule } from '../../kube/objects/built-in.ts';
import { annotationPath } from '../../kube/objects/json-patch.ts';
import { annotationsOf, CLASS } from '../../kube/objects/nginx-ingress.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { canonical, isFields, textOf } from '../../util/shape.ts';
import { type Json, ok, problem, type Result } from '../../util/units.ts';
import { specOf } from '../base/ingress.ts';
import type { Place, Tie } from '../base/sibling/dialect.ts';
import { shortened } from '../base/status.ts';

/** User-supplied paths and class names are cut to this many characters, to keep messages readable. */
const MAX_QUOTED_LENGTH = 80;

/**
 * Returns either `ingressClassName` or the class annotation for the canary Ingress, because the API server rejects a
 * new Ingress that has both.
 */
export const classFields = (
  object: KubeObject,
): { readonly annotations: Record<string, string>; readonly spec: Json } => {
  const name = specOf(object).ingressClassName ?? null;
  const annotation = textOf(annotationsOf(object)[CLASS]);
  if (name !== null) return { annotations: {}, spec: { ingressClassName: name } };
  return { annotations: annotation === null ? {} : { [CLASS]: annotation }, spec: {} };
};

/**
 * The canary Ingress must have the same class as the user's, or none if that has none. The API server gives the default
 * class to a new Ingress without one, but leaves existing Ingresses unchanged.
 * https://kubernetes.io/docs/concepts/services-networking/ingress/#default-ingress-class
 */
export const classTies = (object: KubeObject): readonly Tie[] => {
  const name = specOf(object).ingressClassName ?? null;
  const annotation = classFields(object).annotations[CLASS] ?? null;
  return [
    { text: 'spec.ingressClassName', pointer: '/spec/ingressClassName', value: name },
    { text: `metadata.annotations[${CLASS}]`, pointer: annotationPath(CLASS), value: annotation },
  ];
};

/** One path of an Ingress rule. */
export interface Path {
  readonly host: string;
  readonly path: string;
  /** The path's raw fields, as they were read from the Ingress. */
  readonly fields: IngressPath;
  /** The name of the path's backend Service, or null if the backend is not a Service. */
  readonly service: string | null;
  readonly port: unknown;
}

export interface Rule {
  readonly fields: IngressRule;
  readonly paths: readonly Path[];
}

const parseIngressPath = (host: string, fields: IngressPath): Path => {
  const { name = null, port } = fields.backend?.service ?? {};
  return { host, path: fields.path ?? '', fields, service: name, port };
};

const isObjectList = (list: unknown): boolean => Array.isArray(list) && list.every(isFields);

/** Parses the rules of an Ingress: https://kubernetes.io/docs/reference/kubernetes-api/service-resources/ingress-v1/ */
export const rulesOf = (object: KubeObject): Result<readonly Rule[], string> => {
  const list = specOf(object).rules ?? [];
  if (!isObjectList(list)) return problem('spec.rules is not a list of rules');
  const rules: Rule[] = [];
  for (const [index, fields] of list.entries()) {
    const paths = fields.http?.paths ?? [];
    if (!isObjectList(paths)) return problem(`spec.rules[${index}].http.paths is not a list of paths`);

    rules.push({ fields, paths: paths.map((path) => parseIngressPath(fields.host ?? '', path)) });
  }
  return ok(rules);
};

/** Returns the name of the Service in the Ingress's default backend, or null if there is none. */
export const defaultService = (object: KubeObject): string | null =>
  specOf(object).defaultBackend?.service?.name ?? null;

/** Builds a key from a path's host and literal path, ignoring `pathType`. An empty path counts as `/`. */
export const locationOf = ({ host, path }: Path): string => canonical([host, path === '' ? '/' : path]);

export const quoted = (text: string): string => shortened(text, MAX_QUOTED_LENGTH);

export const pathText = ({ host, path }: Path): string => quoted(`${host === '' ? '*' : host}${path}`);

export const servicesOf = (object: KubeObject): readonly string[] => {
  const rules = rulesOf(object);
  const pathServices = rules.ok ? rules.value.flatMap(({ paths }) => paths.map(({ service }) => service)) : [];
  return [...pathServices, defaultService(object)].filter((name) => name !== null);
};

export const pathsTo = (object: KubeObject, service: string): readonly Path[] => {
  const rules = rulesOf(object);
  return rules.ok ? rules.value.flatMap(({ paths }) => paths.filter((path) => path.service === service)) : [];
};

export const placesOf = (object: KubeObject, service: string): Result<readonly Place[], string> => {
  const rules = rulesOf(object);
  if (!rules.ok) return rules;
  return ok(
    pathsTo(object, service).map((path) => ({
      text: pathText(path),
      signature: canonical([path.host, path.path, path.fields.pathType ?? null, path.port ?? null]),
    })),
  );
};

/**
 * Copies only the Ingress paths that route to `service`, and points them at another Service.
 *
 * An omitted path stays omitted. Ingress-nginx reads it as `/` in both Ingresses (v1.15.0,
 * internal/ingress/controller/store/store.go, syncIngress), and Traefik compares paths as written (3.7.10,
 * pkg/provider/kubernetes/ingress-nginx/build.go, ingressPathKey).
 */
export const rulesFor = (object: KubeObject, service: string, otherService: string): Json => {
  const rules = rulesOf(object);
  if (!rules.ok) return [];
  const copies = rules.value.flatMap(({ fields, paths }) => {
    const servicePaths = paths.filter((path) => path.service === service);
    if (servicePaths.length === 0) return [];
    const copiedPaths = servicePaths.map((path) => ({
      ...path.fields,
      backend: { service: { ...path.fields.backend.service, name: otherService } },
    }));
    return [{ ...fields, http: { paths: copiedPaths } }];
  });
  return JSON.parse(JSON.stringify(copies));
};
