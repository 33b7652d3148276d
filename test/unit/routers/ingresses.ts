import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { withAnnotations } from './lists.ts';

// Builders and readers of Ingresses, for the tests of routers that are configured by annotations.

export const ingressRef = (name = 'checkout'): ObjectRef => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  plural: 'ingresses',
  namespace: 'shop',
  name,
});

export const backendOf = (name: string, port: number | string = 80) => ({
  service: { name, port: typeof port === 'number' ? { number: port } : { name: port } },
});

export const pathTo = (name: string, path = '/', port: number | string = 80) => ({
  path,
  pathType: 'Prefix',
  backend: backendOf(name, port),
});

export const ingressOf = (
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

export const annotated = (object: KubeObject, annotations: Readonly<Record<string, string>>): KubeObject =>
  withAnnotations(object, annotations);

export const pathsOf = (rule: unknown): readonly unknown[] => asArray(asRecord(asRecord(rule)['http'])['paths']);
export const ingressRules = (object: KubeObject): readonly unknown[] => asArray(asRecord(object['spec'])['rules']);
export const serviceOf = (path: unknown): string =>
  String(asRecord(asRecord(asRecord(path)['backend'])['service'])['name']);

/** Parses JSON. Invalid JSON becomes an object with a key that no controller accepts. */
export const parsed = (text: string): Readonly<Record<string, unknown>> => {
  try {
    return JSON.parse(text);
  } catch {
    return { 'no JSON': text };
  }
};

/** Parses an annotation as JSON. Returns an empty object if the annotation is missing. */
export const jsonIn = (object: KubeObject, key: string): Readonly<Record<string, unknown>> =>
  JSON.parse(object.metadata.annotations?.[key] ?? '{}');
