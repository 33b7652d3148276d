import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import { buildIngressPath, buildIngressWithRules, withIngressAnnotations } from './ingresses.ts';
import { toSnapshotEntry } from './weighted-backends.ts';

// Fixtures for an ALB Ingress whose path uses an action annotation, and for its Service.

export const ALB_ACTION_ANNOTATION = 'alb.ingress.kubernetes.io/actions.checkout';

export const buildAlbSnapshot = (
  ingress: KubeObject,
  serviceSpec: Readonly<Record<string, unknown>> = {},
  serviceAnnotations = {},
): ClusterSnapshot =>
  createClusterSnapshot([
    toSnapshotEntry(ingress, 'ingresses'),
    toSnapshotEntry(
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'checkout', namespace: 'shop', annotations: serviceAnnotations },
        spec: serviceSpec,
      },
      'services',
    ),
  ]);
export const buildIngressWithAction = (text: string, annotations: Readonly<Record<string, string>> = {}): KubeObject =>
  withIngressAnnotations(buildIngressWithRules([{ paths: [buildIngressPath('checkout', '/', 'use-annotation')] }]), {
    [ALB_ACTION_ANNOTATION]: text,
    ...annotations,
  });
export const buildForwardActionJson = (groups: unknown, extraConfig: Readonly<Record<string, unknown>> = {}): string =>
  JSON.stringify({ type: 'forward', forwardConfig: { targetGroups: groups, ...extraConfig } });
export const STABLE_ONLY_ACTION = buildForwardActionJson([{ serviceName: 'checkout', servicePort: 80 }]);
