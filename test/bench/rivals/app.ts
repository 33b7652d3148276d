// The app that every tool releases, and its versions.

import type { KubeObject } from '../../e2e/harness/json.ts';
import { buildAppDeployment, buildImageRef } from '../../e2e/harness/objects.ts';
import type { SuiteContext } from '../../e2e/harness/shop.ts';
import { ISTIO_GATEWAY, ISTIO_NAMESPACE } from '../../e2e/stack/meshes/istio-objects.ts';

export const APP_NAME = 'checkout';
export const GATEWAY = `${ISTIO_NAMESPACE}/${ISTIO_GATEWAY}`;

/** A version that the benchmark releases. A fake pod takes its latency and its failures from its image tag. */
export interface AppVersion {
  readonly key: 'fails' | 'five' | 'hangs' | 'slow' | 'equal';
  readonly title: string;
  readonly tag: string;
}

export const STABLE_TAG = '1.0-slow150';

export const APP_VERSIONS: readonly AppVersion[] = [
  { key: 'fails', title: 'All fail', tag: '2.0-slow150-bad100' },
  { key: 'five', title: '5% fail', tag: '2.0-slow150-bad5' },
  { key: 'hangs', title: 'All hang', tag: '2.0-hang' },
  { key: 'slow', title: 'Twice as slow', tag: '2.0-slow300' },
  { key: 'equal', title: 'Equal', tag: '2.0-slow150' },
];

export const getAppHost = (namespace: string): string => `${namespace}.example`;

/** The pods have no scrape annotation, so that the action reads the same Prometheus as its rivals. */
export const buildStableDeployment = (namespace: string): KubeObject =>
  buildAppDeployment({
    namespace,
    name: APP_NAME,
    version: STABLE_TAG,
    podAnnotations: { 'farm/error-rate': '0.001' },
  });

/** Builds a VirtualService that gives these Services these weights. */
export const buildVirtualService = (namespace: string, weights: Readonly<Record<string, number>>): KubeObject => ({
  apiVersion: 'networking.istio.io/v1',
  kind: 'VirtualService',
  metadata: { name: APP_NAME, namespace },
  spec: {
    hosts: [getAppHost(namespace)],
    gateways: [GATEWAY],
    http: [{ route: Object.entries(weights).map(([host, weight]) => ({ destination: { host }, weight })) }],
  },
});

/** Sets the image of the Deployment or Rollout at this API path. */
export const setImageTag = async ({ kube }: SuiteContext, path: string, tag: string): Promise<void> => {
  const patch = [
    { op: 'replace', path: '/spec/template/spec/containers/0/image', value: buildImageRef(APP_NAME, tag) },
  ];
  const { status } = await kube.call('PATCH', path, patch, 'application/json-patch+json');
  if (status !== 200) throw new Error(`${path}: the image was not changed (${status})`);
};
