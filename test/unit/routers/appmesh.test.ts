import { describe, expect, test } from 'vitest';
import { createObjectRef, type KubeObject } from '../../../src/kube/objects/objects.ts';
import { appMeshRouter } from '../../../src/routers/appmesh.ts';
import { lineOf } from '../../conformance/router-fixture.ts';
import { seenOf, worldOf } from '../../conformance/world.ts';
import { targetOf } from './routes.ts';

const type = { apiVersion: 'appmesh.k8s.aws/v1beta2', kind: 'VirtualRouter', plural: 'virtualrouters' };
const ref = createObjectRef(type, 'shop', 'checkout');
const target = targetOf([ref], { router: 'appmesh' });

const ACTIVE = { observedGeneration: 2, conditions: [{ type: 'VirtualRouterActive', status: 'True' }] };
const seenWith = (weightedTargets: readonly object[], status: object = ACTIVE, protocol = 'httpRoute') => {
  const object = {
    apiVersion: type.apiVersion,
    kind: type.kind,
    metadata: { name: 'checkout', namespace: 'shop', generation: 2 },
    spec: { routes: [{ [protocol]: { action: { weightedTargets } } }] },
    status,
  } as KubeObject;
  return seenOf(worldOf([{ ref, object }]), appMeshRouter.reads(target));
};
const checked = (weightedTargets: readonly object[], status?: object) =>
  appMeshRouter.check(seenWith(weightedTargets, status), target);

describe('App Mesh', () => {
  test('says that the service has ended, and where to go', () => {
    const [warning] = checked([{ virtualNodeRef: { name: 'checkout' }, weight: 1 }]).filter(
      ({ severity }) => severity === 'warning',
    );

    expect(lineOf(warning)).toMatch(/router-end-of-life .*2026-09-30/);
    expect(warning?.advice).toMatch(/Gateway API/);
  });

  test.each([
    ['says nothing', {}],
    ['is about an older generation', { ...ACTIVE, observedGeneration: 1 }],
    ['says no', { ...ACTIVE, conditions: [{ type: 'VirtualRouterActive', status: 'False' }] }],
  ])('is refused before the first write where the status %s', (_name, status) => {
    const stable = [{ virtualNodeRef: { name: 'checkout' }, weight: 1 }];
    const codes = (findings: ReturnType<typeof checked>) => findings.map(({ code }) => code);

    expect(codes(checked(stable, status))).toContain('route-not-accepted');
    expect(codes(checked(stable))).not.toContain('route-not-accepted');
  });

  test.each([
    ['tcpRoute', true],
    ['httpRoute', false],
  ])('says of a %s whether open connections stay', (protocol, isSaid) => {
    const seen = seenWith([{ virtualNodeRef: { name: 'checkout' }, weight: 1 }], ACTIVE, protocol);

    expect(appMeshRouter.check(seen, target).some(({ rule }) => rule === 'route-splits-connections')).toBe(isSaid);
  });

  test('tells what the node of the canary has otherwise than that of stable', () => {
    const node = (name: string, spec: object) => {
      const at = { ...ref, kind: 'VirtualNode', plural: 'virtualnodes', name };
      return { ref: at, object: { ...at, metadata: { name, namespace: 'shop' }, spec } as unknown as KubeObject };
    };
    const tls = { listeners: [{ tls: { mode: 'STRICT' } }] };
    const found = (canary: object) => {
      const nodes = worldOf([node('checkout', { ...tls, podSelector: {} }), node('checkout-canary', canary)]);
      const seen = seenWith([{ virtualNodeRef: { name: 'checkout' }, weight: 1 }]);
      const findings = appMeshRouter.check({ ...seen, objects: new Map([...seen.objects, ...nodes]) }, target);
      return findings.filter(({ code }) => code === 'policy-mismatch').map(lineOf);
    };

    expect(found({ backends: [] })).toEqual([
      expect.stringMatching(
        /warning appmesh-node-mismatch .*VirtualNode shop\/checkout-canary.*VirtualNode checkout.*listeners/,
      ),
    ]);
    expect(found(tls)).toEqual([]);
  });

  test('tells its entries by the names of their nodes', () => {
    const seen = seenWith([{ virtualNodeRef: { name: 'checkout' }, weight: 1 }]);

    expect(Object.values(appMeshRouter.fields(seen, target))).toEqual([
      [
        'spec.routes[0].httpRoute.action.weightedTargets[virtualNodeRef.name=checkout-canary]',
        'spec.routes[0].httpRoute.action.weightedTargets[virtualNodeRef.name=checkout].weight',
      ],
    ]);
  });

  test('does not take a node of the same name in another namespace, or one by its ARN, for stable', () => {
    const findings = checked([
      { virtualNodeRef: { name: 'checkout', namespace: 'other' }, weight: 1 },
      { virtualNodeARN: 'arn:aws:appmesh:::checkout', weight: 1 },
    ]);

    expect(findings.map(({ code }) => code)).toContain('route-not-found');
  });
});
