import { expect, test } from 'vitest';
import type { ObjectRef } from '../../../src/kube/objects/objects.ts';
import { smiRouter } from '../../../src/routers/smi.ts';
import { lineOf } from '../../conformance/router-fixture.ts';
import { seenOf } from '../../conformance/world.ts';
import { objectFor, worldWith } from './lists.ts';
import { targetOf } from './routes.ts';

const ref: ObjectRef = {
  apiVersion: 'split.smi-spec.io/v1alpha4',
  kind: 'TrafficSplit',
  plural: 'trafficsplits',
  namespace: 'shop',
  name: 'checkout',
};
const target = targetOf([ref], { router: 'smi' });
const split = (spec: Readonly<Record<string, unknown>>) =>
  objectFor(ref, { service: 'all', backends: [{ service: 'checkout', weight: 1 }], ...spec });
const found = (spec: Readonly<Record<string, unknown>>) =>
  smiRouter.check(seenOf(worldWith('trafficsplits')(split(spec)), smiRouter.reads(target)), target);

test('every rollout is warned that SMI is archived, with the way out', () => {
  const [finding, ...others] = found({});

  expect(others).toEqual([]);
  expect(finding).toMatchObject({ severity: 'warning', code: 'route-unsupported' });
  expect(lineOf(finding)).toMatch(/router-end-of-life .*2023/);
  expect(finding?.advice).toMatch(/HTTPRoute/);
});

test('a split whose own service is stable is warned of', () => {
  expect(found({ service: 'checkout' }).map(lineOf).join('\n')).toMatch(/smi-root-is-backend .*Service checkout/);
});

test('a split of some requests only is warned of', () => {
  expect(
    found({ matches: [{ kind: 'HTTPRouteGroup', name: 'api' }] })
      .map(lineOf)
      .join('\n'),
  ).toMatch(/route-partial-split .*`matches`/);
});

test('the quantities of v1alpha1 are not among the versions', () => {
  expect(smiRouter.kinds.flatMap(({ versions }) => versions)).toEqual(['v1alpha4', 'v1alpha3', 'v1alpha2']);
});

test('a split of another namespace is somebody else', () => {
  expect(smiRouter.candidates([split({})], { namespace: 'shop', name: 'checkout' })).toHaveLength(1);
  expect(smiRouter.candidates([split({})], { namespace: 'other', name: 'checkout' })).toEqual([]);
});
