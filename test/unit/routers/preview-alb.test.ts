import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import type { Cohort } from '../../../src/model/traffic.ts';
import { albRouter } from '../../../src/routers/alb/alb.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { objectAt } from '../../conformance/world.ts';
import { ALONE, forward, withAction } from './alb-ingresses.ts';
import { annotated, ingressOf, ingressRef, pathTo } from './ingresses.ts';
import { COOKIE, HEADER, isOpen, openedWorld, refusalOf, returned, withoutAnnotation } from './preview-opening.ts';

const PREFIX = 'alb.ingress.kubernetes.io/';
const NAME = 'canary-rollout-preview-checkout';
const PREVIEW = forward([{ serviceName: 'preview-checkout', servicePort: 80, weight: 1 }]);
const ref = ingressRef();

const opened = (object: KubeObject, cohort: Cohort = HEADER): KubeObject =>
  objectAt(openedWorld({ router: albRouter, ref, object, cohort }), ref);
const asks = (httpHeaderName: string, ...values: readonly string[]) => ({
  field: 'http-header',
  httpHeaderConfig: { httpHeaderName, values },
});
const servicesIn = (object: KubeObject): readonly unknown[] =>
  asArray(asRecord(object['spec'])['rules'])
    .flatMap((rule) => asArray(asRecord(asRecord(rule)['http'])['paths']))
    .map((path) => asRecord(asRecord(asRecord(path)['backend'])['service'])['name']);

describe('paths within an Ingress of the AWS Load Balancer Controller', () => {
  test('stand before those that they are copies of, with their conditions and transforms', () => {
    const method = { field: 'http-request-method', httpRequestMethodConfig: { values: ['GET'] } };
    const transforms = '[{"type":"url-rewrite"}]';
    const search = annotated(
      ingressOf([{ paths: [pathTo('search', '/search'), pathTo('checkout', '/', 'use-annotation')] }]),
      {
        [`${PREFIX}actions.checkout`]: ALONE,
        [`${PREFIX}conditions.checkout`]: JSON.stringify([method]),
        [`${PREFIX}transforms.checkout`]: transforms,
      },
    );

    const object = opened(search);

    expect(servicesIn(object)).toEqual(['search', `${NAME}-0`, 'checkout']);
    expect(object.metadata.annotations).toMatchObject({
      [`${PREFIX}actions.${NAME}-0`]: PREVIEW,
      [`${PREFIX}conditions.${NAME}-0`]: JSON.stringify([method, asks('x-canary', 'always')]),
      [`${PREFIX}transforms.${NAME}-0`]: transforms,
    });
  });

  test('are two for a cookie, since a condition takes three texts', () => {
    const object = opened(withAction(ALONE), COOKIE);

    expect(servicesIn(object)).toEqual([`${NAME}-1`, `${NAME}-0`, 'checkout']);
    expect(object.metadata.annotations).toMatchObject({
      [`${PREFIX}conditions.${NAME}-0`]: JSON.stringify([asks('Cookie', 'canary=always', 'canary=always;*')]),
      [`${PREFIX}conditions.${NAME}-1`]: JSON.stringify([asks('Cookie', '*; canary=always', '*; canary=always;*')]),
    });
  });

  test.each([
    ['asks for that header already', [asks('X-Canary', '1')], /preview-route-unsupported .*already .*x-canary/],
    [
      'has as many conditions as AWS takes',
      [
        {
          field: 'source-ip',
          sourceIpConfig: { values: ['10.0.0.0/16', '10.1.0.0/16', '10.2.0.0/16', '10.3.0.0/16'] },
        },
      ],
      /preview-route-unsupported .*AWS/,
    ],
    ['has conditions that are no list', { field: 'x' }, /preview-route-unsupported .*conditions\.checkout/],
  ])('are refused where the path %s', (_name, conditions, message) => {
    const object = withAction(ALONE, { [`${PREFIX}conditions.checkout`]: JSON.stringify(conditions) });

    expect(refusalOf({ router: albRouter, ref, object, cohort: HEADER })).toMatch(message);
  });

  test('are closed where somebody took their conditions away, and are not opened again', () => {
    const world = openedWorld({ router: albRouter, ref, object: withAction(ALONE), cohort: HEADER });
    const now = withoutAnnotation(world, ref, `${PREFIX}conditions.${NAME}-0`);

    expect(isOpen(albRouter, ref, HEADER, world)).toBe(true);
    expect(isOpen(albRouter, ref, HEADER, now)).toBe(false);
    expect(returned(albRouter, ref, HEADER, now).metadata.annotations).toMatchObject({
      [`${PREFIX}actions.${NAME}-0`]: forward([{ serviceName: 'checkout', servicePort: 80, weight: 1 }]),
    });
  });

  test('are refused for a default backend, which can have no conditions', () => {
    const ingress = annotated(ingressOf([]), { [`${PREFIX}actions.checkout`]: ALONE });
    const service = { name: 'checkout', port: { name: 'use-annotation' } };
    const object = { ...ingress, spec: { ...asRecord(ingress['spec']), defaultBackend: { service } } };

    expect(refusalOf({ router: albRouter, ref, object, cohort: HEADER })).toMatch(
      /preview-route-unsupported .*spec\.defaultBackend/,
    );
  });
});
