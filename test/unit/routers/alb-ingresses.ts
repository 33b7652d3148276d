import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { annotated, ingressOf, pathTo } from './ingresses.ts';
import { place } from './lists.ts';

// An Ingress whose path has an action, beside its Service.

export const ACTION = 'alb.ingress.kubernetes.io/actions.checkout';

export const worldWith = (
  ingress: KubeObject,
  service: Readonly<Record<string, unknown>> = {},
  annotations = {},
): World =>
  worldOf([
    place(ingress, 'ingresses'),
    place(
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'checkout', namespace: 'shop', annotations },
        spec: service,
      },
      'services',
    ),
  ]);
export const withAction = (text: string, annotations: Readonly<Record<string, string>> = {}): KubeObject =>
  annotated(ingressOf([{ paths: [pathTo('checkout', '/', 'use-annotation')] }]), { [ACTION]: text, ...annotations });
export const forward = (groups: unknown, more: Readonly<Record<string, unknown>> = {}): string =>
  JSON.stringify({ type: 'forward', forwardConfig: { targetGroups: groups, ...more } });
export const ALONE = forward([{ serviceName: 'checkout', servicePort: 80 }]);
