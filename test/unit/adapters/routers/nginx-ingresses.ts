import { ANNOTATION_PREFIX } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';

// Builds Ingresses, and reads them as ingress-nginx does, independently of the adapter under test.

export const NGINX_PREFIX = 'nginx.ingress.kubernetes.io/';

export const buildNginxIngressRef = (name = 'checkout'): ObjectRef => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  plural: 'ingresses',
  namespace: 'shop',
  name,
});

export const buildNginxPath = (service: string, value = '/', port: unknown = { number: 80 }, pathType = 'Prefix') => ({
  path: value,
  pathType,
  backend: { service: { name: service, port } },
});
export const buildNginxRule = (host: string | null, ...paths: readonly unknown[]) => ({
  ...(host === null ? {} : { host }),
  http: { paths },
});

export const buildNginxIngress = (
  ref: ObjectRef,
  rules: readonly unknown[],
  {
    annotations,
    labels,
    spec = {},
  }: { annotations?: Record<string, string>; labels?: Record<string, string>; spec?: object } = {},
): KubeObject => ({
  apiVersion: ref.apiVersion,
  kind: ref.kind,
  metadata: {
    name: ref.name,
    namespace: ref.namespace,
    uid: `uid-${ref.name}`,
    generation: 2,
    resourceVersion: '10',
    ...(annotations === undefined ? {} : { annotations }),
    ...(labels === undefined ? {} : { labels }),
  },
  spec: { ingressClassName: 'nginx', rules, ...spec },
});

export const buildNginxSnapshot = (...objects: readonly KubeObject[]): ClusterSnapshot =>
  createClusterSnapshot(objects.map((object) => ({ ref: buildNginxIngressRef(object.metadata.name), object })));

/** Returns the Ingress without the rollout's annotations and the metadata that the API server maintains. */
export const readIngressUserFields = ({ metadata, ...content }: KubeObject): unknown => ({
  ...content,
  name: metadata.name,
  labels: metadata.labels ?? {},
  annotations: Object.fromEntries(
    Object.entries(metadata.annotations ?? {}).filter(([key]) => !key.startsWith(ANNOTATION_PREFIX)),
  ),
});

interface NginxLocation {
  readonly key: string;
  readonly service: unknown;
}

const listLocations = (object: KubeObject): readonly NginxLocation[] =>
  asArray(asRecord(object['spec'])['rules']).flatMap((ingressRule) =>
    asArray(asRecord(asRecord(ingressRule)['http'])['paths']).map((entry) => {
      const { path: value, pathType, backend } = asRecord(entry);
      return {
        key: JSON.stringify([asRecord(ingressRule)['host'] ?? '', value, pathType]),
        service: asRecord(asRecord(backend)['service'])['name'],
      };
    }),
  );

const getNginxAnnotation = (object: KubeObject, key: string): string | undefined =>
  object.metadata.annotations?.[`${NGINX_PREFIX}${key}`];

/**
 * Lists the canary annotations that ingress-nginx would reject or ignore: kubernetes/ingress-nginx,
 * internal/ingress/annotations/canary/main.go (Parse).
 */
export const listNginxCanaryErrors = (object: KubeObject): readonly string[] => {
  const weight = getNginxAnnotation(object, 'canary-weight');
  const texts = [weight, getNginxAnnotation(object, 'canary-weight-total')].filter((text) => text !== undefined);
  return [
    ...texts.filter((text) => !/^\d+$/.test(text)).map((text) => `${text} is no whole number`),
    ...(weight !== undefined && getNginxAnnotation(object, 'canary') !== 'true'
      ? ['a weight without `canary: "true"`']
      : []),
  ];
};

/**
 * Computes ingress-nginx's traffic split at each location that routes to stable. A weight total below 100 counts as 100
 * (balancer.lua).
 */
export const readNginxSplits = (snapshot: ClusterSnapshot): readonly { stable: number; canary: number }[] => {
  const ingresses = [...snapshot.values()].filter(({ kind }) => kind === 'Ingress');
  const canaries = ingresses.filter((object) => getNginxAnnotation(object, 'canary') === 'true');
  const mainIngresses = ingresses.filter((object) => !canaries.includes(object));
  return mainIngresses.flatMap(listLocations).flatMap(({ key, service }) => {
    if (service !== 'checkout') return [];
    const canaryIngress = canaries.find((object) => listLocations(object).some((location) => location.key === key));
    const total = Math.max(
      100,
      Number((canaryIngress && getNginxAnnotation(canaryIngress, 'canary-weight-total')) ?? 100),
    );
    const canary =
      canaryIngress === undefined ? 0 : Math.min(total, Number(getNginxAnnotation(canaryIngress, 'canary-weight')));
    return [{ stable: total - canary, canary }];
  });
};
