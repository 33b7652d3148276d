import { CUSTOM_KINDS, collectionOf, type Served } from '../../harness/kinds.ts';
import type { Context } from '../../harness/shop.ts';
import { define } from '../../stack/meshes/mesh.ts';

/** The kinds that get a minimal CRD. Istio's kinds use Istio's own CRDs. */
const STUBBED_KINDS = CUSTOM_KINDS.filter(({ apiVersion }) => !apiVersion.includes('.istio.io/'));

const ANY_OBJECT_SCHEMA = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };

/**
 * Builds a minimal CRD. Its group, names and scope are the real ones, and it preserves every field of `spec` and
 * `status`.
 */
const buildMinimalCrd = ({ kind, apiVersion, plural }: Served): object => {
  const [group = '', version = ''] = apiVersion.split('/');
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    // CRDs in Kubernetes' own API groups require this annotation: https://github.com/kubernetes/enhancements/pull/1111
    metadata: { name: `${plural}.${group}`, annotations: { 'api-approved.kubernetes.io': 'unapproved, for tests' } },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural, singular: kind.toLowerCase(), listKind: `${kind}List` },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          subresources: { status: {} },
          schema: {
            openAPIV3Schema: { type: 'object', properties: { spec: ANY_OBJECT_SCHEMA, status: ANY_OBJECT_SCHEMA } },
          },
        },
      ],
    },
  };
};

/** The note that is printed below the results table. */
export const DEFINED_HERE = `real objects of minimal definitions of ours, on which no controller acts: ${STUBBED_KINDS.map(({ kind }) => kind).join(', ')}`;

/** Installs CRDs that clusters commonly have and the stack lacks. Resolves when the API server serves all of them. */
export const defineKinds = async ({ kube, stack }: Context): Promise<void> => {
  const definitions = collectionOf('CustomResourceDefinition', '');
  await Promise.all([
    define(stack, 'istio'),
    ...STUBBED_KINDS.map((kind) => kube.create(definitions, buildMinimalCrd(kind))),
  ]);
  for (const { kind } of CUSTOM_KINDS) {
    await kube.until(
      `${kind} served`,
      async () => (await kube.call('GET', collectionOf(kind, 'default'))).status === 200,
    );
  }
};
