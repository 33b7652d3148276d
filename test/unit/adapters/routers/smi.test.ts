import { expect, test } from 'vitest';
import { smiRouter } from '../../../../src/adapters/routers/smi.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import { readSnapshotIntoCache } from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';
import { buildObjectForRef, createSnapshotBuilder } from './weighted-backends.ts';

const ref: ObjectRef = {
  apiVersion: 'split.smi-spec.io/v1alpha4',
  kind: 'TrafficSplit',
  plural: 'trafficsplits',
  namespace: 'shop',
  name: 'checkout',
};
const target = buildRouterTarget([ref], { router: 'smi' });
const buildTrafficSplit = (spec: Readonly<Record<string, unknown>>) =>
  buildObjectForRef(ref, { service: 'all', backends: [{ service: 'checkout', weight: 1 }], ...spec });
const runCheck = (spec: Readonly<Record<string, unknown>>) =>
  smiRouter.check(
    readSnapshotIntoCache(createSnapshotBuilder('trafficsplits')(buildTrafficSplit(spec)), smiRouter.listReads(target)),
    target,
  );

test('warns that SMI is archived, and suggests an HTTPRoute', () => {
  const [finding, ...others] = runCheck({});

  expect(others).toEqual([]);
  expect(finding).toMatchObject({ severity: 'warning', code: 'route-unsupported' });
  expect(formatRouteFindingLine(finding)).toMatch(/router-end-of-life .*2023/);
  expect(finding?.advice).toMatch(/HTTPRoute/);
});

test('reports a TrafficSplit whose root Service is stable itself', () => {
  expect(runCheck({ service: 'checkout' }).map(formatRouteFindingLine).join('\n')).toMatch(
    /smi-root-is-backend .*Service checkout/,
  );
});

test('warns that a TrafficSplit with `matches` splits only some requests', () => {
  expect(
    runCheck({ matches: [{ kind: 'HTTPRouteGroup', name: 'api' }] })
      .map(formatRouteFindingLine)
      .join('\n'),
  ).toMatch(/route-partial-split .*`matches`/);
});

test('supports TrafficSplit v1alpha2 to v1alpha4, but not v1alpha1, whose weights are quantities', () => {
  expect(smiRouter.kinds.flatMap(({ versions }) => versions)).toEqual(['v1alpha4', 'v1alpha3', 'v1alpha2']);
});

test('does not auto-detect a TrafficSplit in another namespace', () => {
  expect(smiRouter.selectRoutes([buildTrafficSplit({})], { namespace: 'shop', name: 'checkout' })).toHaveLength(1);
  expect(smiRouter.selectRoutes([buildTrafficSplit({})], { namespace: 'other', name: 'checkout' })).toEqual([]);
});
