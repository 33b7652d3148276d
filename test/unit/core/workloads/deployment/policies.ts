import { COPIED_RESOURCE_KINDS } from '../../../../../src/base/kube/copied-kinds.ts';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import type { CopiedKind } from '../../../../../src/base/model/spec.ts';
import { buildShopObject } from './world.ts';

/** Builds a policy object with typical Helm, Argo CD and kubectl metadata, an owner and a finalizer. */
export const buildTrackedPolicy = (kind: CopiedKind, name: string, spec: Record<string, unknown>): KubeObject =>
  buildShopObject(COPIED_RESOURCE_KINDS[kind], name, {
    metadata: {
      labels: { team: 'a', 'argocd.argoproj.io/instance': 'shop', 'app.kubernetes.io/managed-by': 'Helm' },
      annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{}', 'example.com/why': 'audit' },
      ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: 'u' }],
      finalizers: ['example.com/keep'],
    },
    spec,
    status: { observedGeneration: 1 },
  });

export const buildMatchLabelsSelector = (labels: Record<string, string>): object => ({ matchLabels: labels });
export const CHECKOUT_POD_SELECTOR = buildMatchLabelsSelector({ app: 'checkout' });
