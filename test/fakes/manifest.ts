import type { Manifest } from '../../src/base/model/spec.ts';
import type { Json } from '../../src/base/util/units.ts';

type JsonObject = { readonly [member: string]: Json };

export const MANIFEST_POD_TEMPLATE: JsonObject = {
  metadata: { labels: { app: 'checkout' } },
  spec: { containers: [{ name: 'app', image: 'app:2', env: [{ name: 'LEVEL', value: 'debug' }] }] },
};

/** Builds a parsed manifest of the Deployment `checkout`. `spec` overrides fields of the Deployment's spec. */
export const buildTestManifest = (spec: JsonObject = {}, changes: Partial<Manifest> = {}): Manifest => ({
  file: 'k8s/checkout.yaml',
  deployment: {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'checkout' },
    spec: { selector: { matchLabels: { app: 'checkout' } }, template: MANIFEST_POD_TEMPLATE, ...spec },
  },
  namespace: null,
  positions: {
    deployment: { line: 1, column: 1 },
    namespace: { line: 4, column: 3 },
    selector: { line: 6, column: 3 },
    template: { line: 9, column: 3 },
  },
  otherObjects: [],
  ...changes,
});
