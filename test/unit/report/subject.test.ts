import { describe, expect, test } from 'vitest';
import { createObjectRef } from '../../../src/kube/objects/objects.ts';
import { isStableOnNewVersion, listRouteDisplayNames } from '../../../src/report/subject.ts';
import { routeKinds } from '../../../src/routers/index.ts';
import { anObservation, aPlan, aRollout } from '../../fakes/rollout.ts';

const { target } = aPlan();
const ingress = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses', namespace: 'shop' };

describe('routes in a report', () => {
  test('are named as the user names them, an Ingress by its controller', () => {
    expect(listRouteDisplayNames(target)).toEqual(['httproute/checkout']);
    expect(listRouteDisplayNames({ ...target, router: 'alb', routes: [{ ...ingress, name: 'shop' }] })).toEqual([
      'alb/shop',
    ]);
    expect(listRouteDisplayNames({ ...target, router: 'replicas', routes: [] })).toEqual(['replicas']);
  });

  test('is what may be written in `route`, for every kind of every router', () => {
    const names = routeKinds.map(({ router, kind }) =>
      listRouteDisplayNames({ ...target, router, routes: [createObjectRef(kind, 'shop', 'checkout')] }),
    );

    expect(names).toEqual(routeKinds.map(({ kind }) => [`${kind.aliases[0]}/checkout`]));
  });
});

describe('stable in a report', () => {
  const runs = (image: string): boolean => {
    const plan = aPlan();
    const observation = anObservation();
    if (observation.stable === null) throw new Error('the fake has no stable');
    const stable = { ...observation.stable, rolledOut: true, images: [{ container: 'app', image }] };
    const images = [{ container: 'app', image: 'acme/checkout:2' }];
    return isStableOnNewVersion(
      aRollout({ plan: { ...plan, target: { ...plan.target, images } }, observation: { ...observation, stable } }),
    );
  };

  test('runs the judged image however its deploy step spells it', () => {
    expect(runs('docker.io/acme/checkout:2')).toBe(true);
    expect(runs('docker.io/acme/checkout:1')).toBe(false);
  });
});
