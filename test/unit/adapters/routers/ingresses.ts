import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import { withAnnotations } from './weighted-backends.ts';

// Builders and readers of Ingresses, for the tests of routers that are configured by annotations.

export const buildIngressRef = (name = 'checkout'): ObjectRef => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  plural: 'ingresses',
  namespace: 'shop',
  name,
});

export const buildIngressBackend = (name: string, port: number | string = 80) => ({
  service: { name, port: typeof port === 'number' ? { number: port } : { name: port } },
});

export const buildIngressPath = (name: string, path = '/', port: number | string = 80) => ({
  path,
  pathType: 'Prefix',
  backend: buildIngressBackend(name, port),
});

export const buildIngressWithRules = (
  rules: readonly { readonly host?: string; readonly paths: readonly unknown[] }[],
  spec: Readonly<Record<string, unknown>> = {},
  name = 'checkout',
): KubeObject => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name, namespace: 'shop', uid: `uid-${name}`, generation: 1, resourceVersion: '10' },
  spec: {
    rules: rules.map(({ host, paths }) => ({ ...(host === undefined ? {} : { host }), http: { paths } })),
    ...spec,
  },
});

export const withIngressAnnotations = (object: KubeObject, annotations: Readonly<Record<string, string>>): KubeObject =>
  withAnnotations(object, annotations);

export const getIngressRulePaths = (rule: unknown): readonly unknown[] =>
  asArray(asRecord(asRecord(rule)['http'])['paths']);
export const getIngressRules = (object: KubeObject): readonly unknown[] => asArray(asRecord(object['spec'])['rules']);
export const getPathServiceName = (path: unknown): string =>
  String(asRecord(asRecord(asRecord(path)['backend'])['service'])['name']);

/** Parses JSON. Invalid JSON becomes an object with a key that no controller accepts. */
export const parseJsonLeniently = (text: string): Readonly<Record<string, unknown>> => {
  try {
    return JSON.parse(text);
  } catch {
    return { 'no JSON': text };
  }
};

/** Parses an annotation as JSON. Returns an empty object if the annotation is missing. */
export const readJsonAnnotation = (object: KubeObject, key: string): Readonly<Record<string, unknown>> =>
  JSON.parse(object.metadata.annotations?.[key] ?? '{}');
