import { asString } from '../util/shape.ts';
import { asBuiltInKind } from './built-in.ts';
import { buildAnnotationPointer } from './json-patch.ts';
import type { KubeObject } from './objects.ts';

export const NGINX_ANNOTATION_PREFIX = 'nginx.ingress.kubernetes.io/';
export const INGRESS_CLASS_ANNOTATION = 'kubernetes.io/ingress.class';

export const getIngressAnnotations = ({ metadata }: KubeObject): Readonly<Record<string, string>> =>
  metadata.annotations ?? {};

export const readNginxAnnotation = (object: KubeObject, key: string): string | null => {
  const annotations = getIngressAnnotations(object);
  return Object.hasOwn(annotations, `${NGINX_ANNOTATION_PREFIX}${key}`)
    ? asString(annotations[`${NGINX_ANNOTATION_PREFIX}${key}`])
    : null;
};

/** Accepts the same spellings of `true` as ingress-nginx, which uses Go's strconv.ParseBool. */
export const isNginxAnnotationTrue = (object: KubeObject, key: string): boolean =>
  ['1', 't', 'T', 'TRUE', 'true', 'True'].includes(readNginxAnnotation(object, key) ?? '');

export const isNginxCanaryIngress = (object: KubeObject): boolean => isNginxAnnotationTrue(object, 'canary');

/**
 * `spec.ingressClassName` takes precedence over the annotation (ingress-nginx, store.GetIngressClass). Returns null if
 * the Ingress uses the cluster's default class.
 */
export const readIngressClass = (object: KubeObject): string | null =>
  asString(asBuiltInKind('Ingress', object).spec?.ingressClassName) ??
  asString(getIngressAnnotations(object)[INGRESS_CLASS_ANNOTATION]);

/** Returns the JSON pointer to an ingress-nginx annotation, whose key is given without the prefix. */
export const toNginxAnnotationPointer = (key: string): string =>
  buildAnnotationPointer(`${NGINX_ANNOTATION_PREFIX}${key}`);

/** Lists the names of an Ingress's ingress-nginx annotations, without their prefix. */
export const listNginxAnnotationNames = (object: KubeObject): readonly string[] =>
  Object.keys(getIngressAnnotations(object))
    .filter((key) => key.startsWith(NGINX_ANNOTATION_PREFIX))
    .map((key) => key.slice(NGINX_ANNOTATION_PREFIX.length));
