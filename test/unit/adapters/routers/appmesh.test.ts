import { describe, expect, test } from 'vitest';
import { appMeshRouter } from '../../../../src/adapters/routers/appmesh.ts';
import { type KubeObject, ObjectCache } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import { formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import { createClusterSnapshot, readSnapshotIntoCache } from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';

const virtualRouterKind = { apiVersion: 'appmesh.k8s.aws/v1beta2', kind: 'VirtualRouter', plural: 'virtualrouters' };
const ref = createObjectRef(virtualRouterKind, 'shop', 'checkout');
const target = buildRouterTarget([ref], { router: 'appmesh' });

const ACTIVE_STATUS = { observedGeneration: 2, conditions: [{ type: 'VirtualRouterActive', status: 'True' }] };
const buildCache = (weightedTargets: readonly object[], status: object = ACTIVE_STATUS, protocol = 'httpRoute') => {
  const object = {
    apiVersion: virtualRouterKind.apiVersion,
    kind: virtualRouterKind.kind,
    metadata: { name: 'checkout', namespace: 'shop', generation: 2 },
    spec: { routes: [{ [protocol]: { action: { weightedTargets } } }] },
    status,
  } as KubeObject;
  return readSnapshotIntoCache(createClusterSnapshot([{ ref, object }]), appMeshRouter.listReads(target));
};
const runCheck = (weightedTargets: readonly object[], status?: object) =>
  appMeshRouter.check(buildCache(weightedTargets, status), target);

describe('App Mesh', () => {
  test("warns about App Mesh's end of life, and suggests the Gateway API", () => {
    const [warning] = runCheck([{ virtualNodeRef: { name: 'checkout' }, weight: 1 }]).filter(
      ({ severity }) => severity === 'warning',
    );

    expect(formatRouteFindingLine(warning)).toMatch(/router-end-of-life .*2026-09-30/);
    expect(warning?.advice).toMatch(/Gateway API/);
  });

  test.each([
    ['is empty', {}],
    ['is about an older generation', { ...ACTIVE_STATUS, observedGeneration: 1 }],
    ['is not active', { ...ACTIVE_STATUS, conditions: [{ type: 'VirtualRouterActive', status: 'False' }] }],
  ])('rejects a VirtualRouter before the first write if its status %s', (_name, status) => {
    const stable = [{ virtualNodeRef: { name: 'checkout' }, weight: 1 }];
    const listCodes = (findings: ReturnType<typeof runCheck>) => findings.map(({ code }) => code);

    expect(listCodes(runCheck(stable, status))).toContain('route-not-accepted');
    expect(listCodes(runCheck(stable))).not.toContain('route-not-accepted');
  });

  test.each([
    ['tcpRoute', true],
    ['httpRoute', false],
  ])('reports that open connections keep their version only for a TCP route: %s', (protocol, isReported) => {
    const cache = buildCache([{ virtualNodeRef: { name: 'checkout' }, weight: 1 }], ACTIVE_STATUS, protocol);

    expect(appMeshRouter.check(cache, target).some(({ rule }) => rule === 'route-splits-connections')).toBe(isReported);
  });

  test("warns if the canary's VirtualNode has different listeners from stable's", () => {
    const buildPlacedNode = (name: string, spec: object) => {
      const nodeRef = { ...ref, kind: 'VirtualNode', plural: 'virtualnodes', name };
      return {
        ref: nodeRef,
        object: { ...nodeRef, metadata: { name, namespace: 'shop' }, spec } as unknown as KubeObject,
      };
    };
    const tls = { listeners: [{ tls: { mode: 'STRICT' } }] };
    const listMismatches = (canary: object) => {
      const nodes = createClusterSnapshot([
        buildPlacedNode('checkout', { ...tls, podSelector: {} }),
        buildPlacedNode('checkout-canary', canary),
      ]);
      const cache = buildCache([{ virtualNodeRef: { name: 'checkout' }, weight: 1 }]);
      const findings = appMeshRouter.check(
        new ObjectCache({ ...cache, objects: new Map([...cache.objects, ...nodes]) }),
        target,
      );
      return findings.filter(({ code }) => code === 'policy-mismatch').map(formatRouteFindingLine);
    };

    expect(listMismatches({ backends: [] })).toEqual([
      expect.stringMatching(
        /warning appmesh-node-mismatch .*VirtualNode shop\/checkout-canary.*VirtualNode checkout.*listeners/,
      ),
    ]);
    expect(listMismatches(tls)).toEqual([]);
  });

  test('identifies the written weighted targets by their VirtualNode names', () => {
    const cache = buildCache([{ virtualNodeRef: { name: 'checkout' }, weight: 1 }]);

    expect(Object.values(appMeshRouter.listWrittenFields(cache, target))).toEqual([
      [
        'spec.routes[0].httpRoute.action.weightedTargets[virtualNodeRef.name=checkout-canary]',
        'spec.routes[0].httpRoute.action.weightedTargets[virtualNodeRef.name=checkout].weight',
      ],
    ]);
  });

  test('does not mistake a VirtualNode in another namespace, or one given by ARN, for stable', () => {
    const findings = runCheck([
      { virtualNodeRef: { name: 'checkout', namespace: 'other' }, weight: 1 },
      { virtualNodeARN: 'arn:aws:appmesh:::checkout', weight: 1 },
    ]);

    expect(findings.map(({ code }) => code)).toContain('route-not-found');
  });
});
