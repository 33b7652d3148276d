import type { IngressPath, IngressRule } from '../../kube/objects/built-in.ts';
import { annotationPath } from '../../kube/objects/json-patch.ts';
import { annotationsOf, CLASS } from '../../kube/objects/nginx-ingress.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { canonical, isFields, textOf } from '../../util/shape.ts';
import { type Json, ok, problem, type Result } from '../../util/units.ts';
import { specOf } from '../base/ingress.ts';
import type { Place, Tie } from '../base/sibling/dialect.ts';
import { shortened } from '../base/status.ts';

/** Paths and classes come from users, and messages are read by people. */
const LONGEST_TEXT = 80;

/** The class as the copy has it: an API server refuses a new Ingress that has both. */
export const classFields = (
  object: KubeObject,
): { readonly annotations: Record<string, string>; readonly spec: Json } => {
  const name = specOf(object).ingressClassName ?? null;
  const annotation = textOf(annotationsOf(object)[CLASS]);
  if (name !== null) return { annotations: {}, spec: { ingressClassName: name } };
  return { annotations: annotation === null ? {} : { [CLASS]: annotation }, spec: {} };
};

/**
 * The class of the copy is that of the object, and none where it has none: an API server gives a new Ingress without a class
 * the default one, if there is one, and leaves those that are there as they are.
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

/** One path of a rule. */
export interface Path {
  readonly host: string;
  readonly path: string;
  /** As it was read. */
  readonly fields: IngressPath;
  /** The Service that it leads to; null: none. */
  readonly service: string | null;
  readonly port: unknown;
}

export interface Rule {
  readonly fields: IngressRule;
  readonly paths: readonly Path[];
}

const pathOf = (host: string, fields: IngressPath): Path => {
  const { name = null, port } = fields.backend?.service ?? {};
  return { host, path: fields.path ?? '', fields, service: name, port };
};

const isObjectList = (list: unknown): boolean => Array.isArray(list) && list.every(isFields);

/** The rules of an Ingress. https://kubernetes.io/docs/reference/kubernetes-api/service-resources/ingress-v1/ */
export const rulesOf = (object: KubeObject): Result<readonly Rule[], string> => {
  const list = specOf(object).rules ?? [];
  if (!isObjectList(list)) return problem('spec.rules is not a list of rules');
  const rules: Rule[] = [];
  for (const [index, fields] of list.entries()) {
    const paths = fields.http?.paths ?? [];
    if (!isObjectList(paths)) return problem(`spec.rules[${index}].http.paths is not a list of paths`);

    rules.push({ fields, paths: paths.map((path) => pathOf(fields.host ?? '', path)) });
  }
  return ok(rules);
};

/** The default backend's Service, or null. */
export const defaultService = (object: KubeObject): string | null =>
  specOf(object).defaultBackend?.service?.name ?? null;

/** A request is for one host and path; `path` is compared as it is written, with its type. */
export const locationOf = ({ host, path }: Path): string => canonical([host, path === '' ? '/' : path]);

export const quoted = (text: string): string => shortened(text, LONGEST_TEXT);

export const pathText = ({ host, path }: Path): string => quoted(`${host === '' ? '*' : host}${path}`);

export const servicesOf = (object: KubeObject): readonly string[] => {
  const rules = rulesOf(object);
  const ofPaths = rules.ok ? rules.value.flatMap(({ paths }) => paths.map(({ service }) => service)) : [];
  return [...ofPaths, defaultService(object)].filter((name) => name !== null);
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
 * The rules that lead to a Service, with another in its place, and nothing else. A missing path stays missing: ingress-nginx
 * reads it as `/` in both Ingresses (v1.15.0, internal/ingress/controller/store/store.go, syncIngress), and Traefik matches
 * the paths as written (3.7.10, pkg/provider/kubernetes/ingress-nginx/build.go, ingressPathKey).
 */
export const rulesFor = (object: KubeObject, service: string, other: string): Json => {
  const rules = rulesOf(object);
  if (!rules.ok) return [];
  const copies = rules.value.flatMap(({ fields, paths }) => {
    const ours = paths.filter((path) => path.service === service);
    if (ours.length === 0) return [];
    const copied = ours.map((path) => ({
      ...path.fields,
      backend: { service: { ...path.fields.backend.service, name: other } },
    }));
    return [{ ...fields, http: { paths: copied } }];
  });
  return JSON.parse(JSON.stringify(copies));
};
