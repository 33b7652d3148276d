import { textOf } from '../../util/shape.ts';
import { asKind } from './built-in.ts';
import type { KubeObject } from './objects.ts';

export const PREFIX = 'nginx.ingress.kubernetes.io/';
export const CLASS = 'kubernetes.io/ingress.class';

export const annotationsOf = ({ metadata }: KubeObject): Readonly<Record<string, string>> => metadata.annotations ?? {};

export const nginxValue = (object: KubeObject, key: string): string | null => {
  const annotations = annotationsOf(object);
  return Object.hasOwn(annotations, `${PREFIX}${key}`) ? textOf(annotations[`${PREFIX}${key}`]) : null;
};

/** Accepts the same spellings of `true` as ingress-nginx, which uses Go's strconv.ParseBool. */
export const isOn = (object: KubeObject, key: string): boolean =>
  ['1', 't', 'T', 'TRUE', 'true', 'True'].includes(nginxValue(object, key) ?? '');

export const isCanary = (object: KubeObject): boolean => isOn(object, 'canary');

/**
 * `spec.ingressClassName` takes precedence over the annotation (ingress-nginx, store.GetIngressClass). Returns null if
 * the Ingress uses the cluster's default class.
 */
export const classOf = (object: KubeObject): string | null =>
  textOf(asKind('Ingress', object).spec?.ingressClassName) ?? textOf(annotationsOf(object)[CLASS]);
