import type { IngressPath, IngressRule } from '../../../base/kube/built-in.ts';
import { buildAnnotationPointer } from '../../../base/kube/json-patch.ts';
import {
  getIngressAnnotations,
  INGRESS_CLASS_ANNOTATION,
  isNginxCanaryIngress,
  readIngressClass,
} from '../../../base/kube/nginx-ingress.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';
import { asString, isRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import { type Json, ok, problem, type Result } from '../../../base/util/units.ts';
import { getIngressSpec } from '../base/ingress.ts';
import type { RouteLocation, SharedRouteField, TargetWithServices, UserRoute } from '../base/sibling/adapter.ts';
import { truncateQuotedText } from '../base/status.ts';

/** User-supplied paths and class names are cut to this many characters, to keep messages readable. */
const MAX_QUOTED_LENGTH = 80;

/**
 * Returns either `ingressClassName` or the class annotation for the canary Ingress, because the API server rejects a
 * new Ingress that has both.
 */
export const getIngressClassFieldsForCopy = (
  object: KubeObject,
): { readonly annotations: Record<string, string>; readonly spec: Json } => {
  const name = getIngressSpec(object).ingressClassName ?? null;
  const annotation = asString(getIngressAnnotations(object)[INGRESS_CLASS_ANNOTATION]);
  if (name !== null) return { annotations: {}, spec: { ingressClassName: name } };
  return { annotations: annotation === null ? {} : { [INGRESS_CLASS_ANNOTATION]: annotation }, spec: {} };
};

/**
 * The canary Ingress must have the same class as the user's, or none if that has none. The API server gives the default
 * class to a new Ingress without one, but leaves existing Ingresses unchanged.
 * https://kubernetes.io/docs/concepts/services-networking/ingress/#default-ingress-class
 */
export const listClassFieldsForCanaryIngress = (object: KubeObject): readonly SharedRouteField[] => {
  const name = getIngressSpec(object).ingressClassName ?? null;
  const annotation = getIngressClassFieldsForCopy(object).annotations[INGRESS_CLASS_ANNOTATION] ?? null;
  return [
    { fieldPath: 'spec.ingressClassName', pointer: '/spec/ingressClassName', value: name },
    {
      fieldPath: `metadata.annotations[${INGRESS_CLASS_ANNOTATION}]`,
      pointer: buildAnnotationPointer(INGRESS_CLASS_ANNOTATION),
      value: annotation,
    },
  ];
};

/** One path of an Ingress rule. */
export interface NginxIngressPath {
  readonly host: string;
  readonly path: string;
  /** The path's raw fields, as they were read from the Ingress. */
  readonly rawPath: IngressPath;
  /** The name of the path's backend Service, or null if the backend is not a Service. */
  readonly service: string | null;
  readonly port: unknown;
}

interface NginxIngressRule {
  readonly rawRule: IngressRule;
  readonly paths: readonly NginxIngressPath[];
}

const parseIngressPath = (host: string, rawPath: IngressPath): NginxIngressPath => {
  const { name = null, port } = rawPath.backend?.service ?? {};
  return { host, path: rawPath.path ?? '', rawPath, service: name, port };
};

const isObjectList = (list: unknown): boolean => Array.isArray(list) && list.every(isRecord);

/** Parses the rules of an Ingress: https://kubernetes.io/docs/reference/kubernetes-api/service-resources/ingress-v1/ */
const parseIngressRules = (object: KubeObject): Result<readonly NginxIngressRule[], string> => {
  const list = getIngressSpec(object).rules ?? [];
  if (!isObjectList(list)) return problem('spec.rules is not a list of rules');
  const rules: NginxIngressRule[] = [];
  for (const [index, rawRule] of list.entries()) {
    const paths = rawRule.http?.paths ?? [];
    if (!isObjectList(paths)) return problem(`spec.rules[${index}].http.paths is not a list of paths`);

    rules.push({ rawRule, paths: paths.map((path) => parseIngressPath(rawRule.host ?? '', path)) });
  }
  return ok(rules);
};

/** Returns the name of the Service in the Ingress's default backend, or null if there is none. */
export const getDefaultBackendService = (object: KubeObject): string | null =>
  getIngressSpec(object).defaultBackend?.service?.name ?? null;

/** Builds a key from a path's host and literal path, ignoring `pathType`. An empty path counts as `/`. */
export const toHostAndPathKey = ({ host, path }: NginxIngressPath): string =>
  toCanonicalJson([host, path === '' ? '/' : path]);

export const truncateIngressText = (text: string): string => truncateQuotedText(text, MAX_QUOTED_LENGTH);

export const formatHostAndPath = ({ host, path }: NginxIngressPath): string =>
  truncateIngressText(`${host === '' ? '*' : host}${path}`);

/** Lists the paths of all rules of an Ingress. The list is empty if its rules cannot be parsed. */
export const listNginxIngressPaths = (object: KubeObject): readonly NginxIngressPath[] => {
  const rules = parseIngressRules(object);
  return rules.ok ? rules.value.flatMap(({ paths }) => paths) : [];
};

export const listIngressServiceNames = (object: KubeObject): readonly string[] => {
  const pathServices = listNginxIngressPaths(object).map(({ service }) => service);
  return [...pathServices, getDefaultBackendService(object)].filter((name) => name !== null);
};

export const listIngressPathsToService = (object: KubeObject, service: string): readonly NginxIngressPath[] =>
  listNginxIngressPaths(object).filter((path) => path.service === service);

export const listStableIngressPathSignatures = (
  object: KubeObject,
  service: string,
): Result<readonly RouteLocation[], string> => {
  const rules = parseIngressRules(object);
  if (!rules.ok) return rules;
  return ok(
    listIngressPathsToService(object, service).map((path) => ({
      displayName: formatHostAndPath(path),
      matchKey: toCanonicalJson([path.host, path.path, path.rawPath.pathType ?? null, path.port ?? null]),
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
export const copyIngressRulesForService = (object: KubeObject, service: string, otherService: string): Json => {
  const rules = parseIngressRules(object);
  if (!rules.ok) return [];
  const copies: IngressRule[] = [];
  for (const { rawRule, paths } of rules.value) {
    const servicePaths = paths.filter((path) => path.service === service);
    if (servicePaths.length === 0) continue;
    const copiedPaths = servicePaths.map((path) => ({
      ...path.rawPath,
      backend: { service: { ...path.rawPath.backend.service, name: otherService } },
    }));
    copies.push({ ...rawRule, http: { paths: copiedPaths } });
  }
  return JSON.parse(JSON.stringify(copies));
};

/**
 * Lists all Ingresses that route to the Service. They share one upstream and its settings (controller.go,
 * createUpstreams).
 */
export const listIngressesForService = (
  { object, otherRoutes }: UserRoute,
  { service }: TargetWithServices,
): readonly KubeObject[] => [
  object,
  ...otherRoutes.filter(
    (ingress) => !isNginxCanaryIngress(ingress) && listIngressPathsToService(ingress, service).length > 0,
  ),
];

const listIngressPortsForService = (object: KubeObject, service: string): readonly string[] =>
  listIngressPathsToService(object, service).map(({ port }) => toCanonicalJson(port));

/**
 * Returns true if the canary weight also applies to another Ingress. All Ingress rules for the same Service port share
 * one NGINX upstream, to which the canary attaches (ingress-nginx, controller.go, `mergeAlternativeBackends`; Traefik,
 * pkg/provider/kubernetes/ingress-nginx/build.go).
 */
export const sharesNginxUpstream: NonNullable<TrafficRouter['sharesSplit']> = (object, otherIngress, { name }) => {
  const ports = listIngressPortsForService(object, name);
  const otherPorts = listIngressPortsForService(otherIngress, name);
  // `otherPorts` is empty if the other Ingress reaches the same pods through a different Service. The canary weight
  // then does not apply to that Ingress.
  return (
    readIngressClass(object) === readIngressClass(otherIngress) &&
    otherPorts.length > 0 &&
    otherPorts.every((port) => ports.includes(port))
  );
};
