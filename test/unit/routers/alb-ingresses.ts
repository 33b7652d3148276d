import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { annotated, ingressOf, pathTo } from './ingresses.ts';
import { place } from './lists.ts';

// Fixtures for an ALB Ingress whose path uses an action annotation, and for its Service.

export const ACTION = 'alb.ingress.kubernetes.io/actions.checkout';

export const worldWith = (
  ingress: KubeObject,
  serviceSpec: Readonly<Record<string, unknown>> = {},
  serviceAnnotations = {},
): World =>
  worldOf([
    place(ingress, 'ingresses'),
    place(
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'checkout', namespace: 'shop', annotations: serviceAnnotations },
        spec: serviceSpec,
      },
      'services',
    ),
  ]);
export const withAction = (text: string, annotations: Readonly<Record<string, string>> = {}): KubeObject =>
  annotated(ingressOf([{ paths: [pathTo('checkout', '/', 'use-annotation')] }]), { [ACTION]: text, ...annotations });
export const forward = (groups: unknown, extraConfig: Readonly<Record<string, unknown>> = {}): string =>
  JSON.stringify({ type: 'forward', forwardConfig: { targetGroups: groups, ...extraConfig } });
export const ALONE = forward([{ serviceName: 'checkout', servicePort: 80 }]);
