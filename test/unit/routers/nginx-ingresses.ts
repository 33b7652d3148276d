import { ANNOTATION_PREFIX } from '../../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { type World, worldOf } from '../../conformance/world.ts';

// Ingresses as ingress-nginx reads them, for tests. Nothing here asks the adapter anything.

export const NGINX = 'nginx.ingress.kubernetes.io/';

export const ingress = (name = 'checkout'): ObjectRef => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  plural: 'ingresses',
  namespace: 'shop',
  name,
});

export const path = (service: string, value = '/', port: unknown = { number: 80 }, pathType = 'Prefix') => ({
  path: value,
  pathType,
  backend: { service: { name: service, port } },
});
export const rule = (host: string | null, ...paths: readonly unknown[]) => ({
  ...(host === null ? {} : { host }),
  http: { paths },
});

export const ingressOf = (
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

export const ingressWorld = (...objects: readonly KubeObject[]): World =>
  worldOf(objects.map((object) => ({ ref: ingress(object.metadata.name), object })));

/** Everything but our marks and the counters of the API server. */
export const untouched = ({ metadata, ...content }: KubeObject): unknown => ({
  ...content,
  name: metadata.name,
  labels: metadata.labels ?? {},
  annotations: Object.fromEntries(
    Object.entries(metadata.annotations ?? {}).filter(([key]) => !key.startsWith(ANNOTATION_PREFIX)),
  ),
});

interface Location {
  readonly key: string;
  readonly service: unknown;
}

const locationsOf = (object: KubeObject): readonly Location[] =>
  asArray(asRecord(object['spec'])['rules']).flatMap((one) =>
    asArray(asRecord(asRecord(one)['http'])['paths']).map((entry) => {
      const { path: value, pathType, backend } = asRecord(entry);
      return {
        key: JSON.stringify([asRecord(one)['host'] ?? '', value, pathType]),
        service: asRecord(asRecord(backend)['service'])['name'],
      };
    }),
  );

const annotation = (object: KubeObject, key: string): string | undefined =>
  object.metadata.annotations?.[`${NGINX}${key}`];

/** What it refuses, or takes for no weight: kubernetes/ingress-nginx, internal/ingress/annotations/canary/main.go (Parse). */
export const faultsIn = (object: KubeObject): readonly string[] => {
  const weight = annotation(object, 'canary-weight');
  const texts = [weight, annotation(object, 'canary-weight-total')].filter((text) => text !== undefined);
  return [
    ...texts.filter((text) => !/^\d+$/.test(text)).map((text) => `${text} is no whole number`),
    ...(weight !== undefined && annotation(object, 'canary') !== 'true' ? ['a weight without `canary: "true"`'] : []),
  ];
};

/** What ingress-nginx would do at each location of stable: a total below 100 counts as 100 (balancer.lua). */
export const splitsOf = (world: World): readonly { stable: number; canary: number }[] => {
  const all = [...world.values()].filter(({ kind }) => kind === 'Ingress');
  const canaries = all.filter((object) => annotation(object, 'canary') === 'true');
  const mains = all.filter((object) => !canaries.includes(object));
  return mains.flatMap(locationsOf).flatMap(({ key, service }) => {
    if (service !== 'checkout') return [];
    const ours = canaries.find((object) => locationsOf(object).some((one) => one.key === key));
    const total = Math.max(100, Number((ours && annotation(ours, 'canary-weight-total')) ?? 100));
    const canary = ours === undefined ? 0 : Math.min(total, Number(annotation(ours, 'canary-weight')));
    return [{ stable: total - canary, canary }];
  });
};
