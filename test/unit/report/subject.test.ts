import { describe, expect, test } from 'vitest';
import { routeKinds } from '../../../src/adapters/routers/index.ts';
import { createObjectRef } from '../../../src/base/kube/refs.ts';
import { collectConfigChanges } from '../../../src/base/model/config-changes.ts';
import { listRouteDisplayNames } from '../../../src/report/subject.ts';
import { describeReleasedVersion, isStableOnNewVersion } from '../../../src/report/versions.ts';
import { buildTestObservation, buildTestPlan, buildTestRollout } from '../../fakes/rollout.ts';

const { target } = buildTestPlan();
const ingress = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses', namespace: 'shop' };

describe('route names in a report', () => {
  test('names a route as in the `route` input, and an Ingress by its controller', () => {
    expect(listRouteDisplayNames(target)).toEqual(['httproute/checkout']);
    expect(listRouteDisplayNames({ ...target, router: 'alb', routes: [{ ...ingress, name: 'shop' }] })).toEqual([
      'alb/shop',
    ]);
    expect(listRouteDisplayNames({ ...target, router: 'replicas', routes: [] })).toEqual(['replicas']);
  });

  test('uses a name that `route` accepts, for every kind of every router', () => {
    const names = routeKinds.map(({ router, kind }) =>
      listRouteDisplayNames({ ...target, router, routes: [createObjectRef(kind, 'shop', 'checkout')] }),
    );

    expect(names).toEqual(routeKinds.map(({ kind }) => [`${kind.aliases[0]}/checkout`]));
  });
});

describe('isStableOnNewVersion', () => {
  const isStableUpdatedWithImage = (image: string): boolean => {
    const plan = buildTestPlan();
    const observation = buildTestObservation();
    if (observation.stable === null) throw new Error('the fake has no stable');
    const stable = { ...observation.stable, rolledOut: true, images: [{ container: 'app', image }] };
    const images = [{ container: 'app', image: 'acme/checkout:2' }];
    return isStableOnNewVersion(
      buildTestRollout({
        plan: { ...plan, target: { ...plan.target, images } },
        observation: { ...observation, stable },
      }),
    );
  };

  test('recognises the new image on stable even if the deploy step adds the registry name', () => {
    expect(isStableUpdatedWithImage('docker.io/acme/checkout:2')).toBe(true);
    expect(isStableUpdatedWithImage('docker.io/acme/checkout:1')).toBe(false);
  });
});

describe('describeReleasedVersion', () => {
  const buildChanges = (keys: readonly string[]) => collectConfigChanges(keys.map((key) => ({ location: '', key })));

  test('names a release with a new image by its tag alone', () => {
    expect(describeReleasedVersion(buildTestPlan({ configChanges: buildChanges(['LEVEL']) }))).toBe('1.4.2');
  });

  test('tells the rollback of a config change from that change', () => {
    const plan = buildTestPlan({ fromImages: target.images, configChanges: buildChanges(['LEVEL']) });

    expect(describeReleasedVersion({ ...plan, target: { ...target, template: {} } })).toBe(
      '1.4.2 (restored config: LEVEL)',
    );
  });

  test('names the running tag with a digest by the tag and the start of the digest', () => {
    const images = target.images.map((entry) => ({ ...entry, image: `${entry.image}@sha256:${'ab'.repeat(32)}` }));
    const plan = buildTestPlan({ fromImages: target.images, target: { ...target, images } });

    expect(describeReleasedVersion(plan)).toBe('1.4.2@abababababab');
  });

  test.each([
    ['1.4.2 (config: LOG_LEVEL, timeout)', ['LOG_LEVEL', 'timeout', 'timeout', 'annotations[checksum/config]']],
    ['1.4.2 (config: annotations[checksum/config])', ['annotations[checksum/config]']],
    ['1.4.2 (config: FEATURE_FLAG_0, FEATURE_FLAG_1 +48)', Array.from({ length: 50 }, (_, n) => `FEATURE_FLAG_${n}`)],
    ['1.4.2 (changed config)', []],
  ])('names a release of the same image "%s"', (label, keys) => {
    const plan = buildTestPlan({ fromImages: target.images, configChanges: buildChanges(keys) });

    expect(describeReleasedVersion(plan)).toBe(label);
  });
});
