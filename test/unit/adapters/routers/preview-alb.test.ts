import { describe, expect, test } from 'vitest';
import { albRouter } from '../../../../src/adapters/routers/alb/alb.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { HeaderRouting } from '../../../../src/base/model/traffic.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import { getSnapshotObject } from '../../../conformance/world.ts';
import { buildForwardActionJson, buildIngressWithAction, STABLE_ONLY_ACTION } from './alb-ingresses.ts';
import { buildIngressPath, buildIngressRef, buildIngressWithRules, withIngressAnnotations } from './ingresses.ts';
import {
  COOKIE_ROUTING,
  getPreviewErrors,
  HEADER_ROUTING,
  isPreviewOpenInSnapshot,
  openPreviewInSnapshot,
  rollBackPreview,
  withAnnotationRemoved,
} from './preview-helpers.ts';

const PREFIX = 'alb.ingress.kubernetes.io/';
const PREVIEW_ACTION_NAME = 'canary-rollout-preview-checkout';
const PREVIEW_ACTION = buildForwardActionJson([{ serviceName: 'preview-checkout', servicePort: 80, weight: 1 }]);
const ref = buildIngressRef();

const openPreview = (object: KubeObject, headerRouting: HeaderRouting = HEADER_ROUTING): KubeObject =>
  getSnapshotObject(openPreviewInSnapshot({ router: albRouter, ref, object, cohort: headerRouting }), ref);
const buildHeaderCondition = (httpHeaderName: string, ...values: readonly string[]) => ({
  field: 'http-header',
  httpHeaderConfig: { httpHeaderName, values },
});
const listPathServices = (object: KubeObject): readonly unknown[] =>
  asArray(asRecord(object['spec'])['rules'])
    .flatMap((rule) => asArray(asRecord(asRecord(rule)['http'])['paths']))
    .map((path) => asRecord(asRecord(asRecord(path)['backend'])['service'])['name']);

describe('preview paths in an ALB Ingress', () => {
  test('inserts each preview path before its original, with the same conditions and transforms', () => {
    const method = { field: 'http-request-method', httpRequestMethodConfig: { values: ['GET'] } };
    const transforms = '[{"type":"url-rewrite"}]';
    const ingress = withIngressAnnotations(
      buildIngressWithRules([
        { paths: [buildIngressPath('search', '/search'), buildIngressPath('checkout', '/', 'use-annotation')] },
      ]),
      {
        [`${PREFIX}actions.checkout`]: STABLE_ONLY_ACTION,
        [`${PREFIX}conditions.checkout`]: JSON.stringify([method]),
        [`${PREFIX}transforms.checkout`]: transforms,
      },
    );

    const object = openPreview(ingress);

    expect(listPathServices(object)).toEqual(['search', `${PREVIEW_ACTION_NAME}-0`, 'checkout']);
    expect(object.metadata.annotations).toMatchObject({
      [`${PREFIX}actions.${PREVIEW_ACTION_NAME}-0`]: PREVIEW_ACTION,
      [`${PREFIX}conditions.${PREVIEW_ACTION_NAME}-0`]: JSON.stringify([
        method,
        buildHeaderCondition('x-canary', 'always'),
      ]),
      [`${PREFIX}transforms.${PREVIEW_ACTION_NAME}-0`]: transforms,
    });
  });

  test('uses two preview paths for a cookie, because an ALB condition allows only three values', () => {
    const object = openPreview(buildIngressWithAction(STABLE_ONLY_ACTION), COOKIE_ROUTING);

    expect(listPathServices(object)).toEqual([`${PREVIEW_ACTION_NAME}-1`, `${PREVIEW_ACTION_NAME}-0`, 'checkout']);
    expect(object.metadata.annotations).toMatchObject({
      [`${PREFIX}conditions.${PREVIEW_ACTION_NAME}-0`]: JSON.stringify([
        buildHeaderCondition('Cookie', 'canary=always', 'canary=always;*'),
      ]),
      [`${PREFIX}conditions.${PREVIEW_ACTION_NAME}-1`]: JSON.stringify([
        buildHeaderCondition('Cookie', '*; canary=always', '*; canary=always;*'),
      ]),
    });
  });

  test.each([
    [
      'already matches the preview header',
      [buildHeaderCondition('X-Canary', '1')],
      /preview-route-unsupported .*already .*x-canary/,
    ],
    [
      'already has the most conditions that AWS allows',
      [
        {
          field: 'source-ip',
          sourceIpConfig: { values: ['10.0.0.0/16', '10.1.0.0/16', '10.2.0.0/16', '10.3.0.0/16'] },
        },
      ],
      /preview-route-unsupported .*AWS/,
    ],
    ['has conditions that are not a list', { field: 'x' }, /preview-route-unsupported .*conditions\.checkout/],
  ])('rejects a preview if the ALB path %s', (_name, conditions, message) => {
    const object = buildIngressWithAction(STABLE_ONLY_ACTION, {
      [`${PREFIX}conditions.checkout`]: JSON.stringify(conditions),
    });

    expect(getPreviewErrors({ router: albRouter, ref, object, cohort: HEADER_ROUTING })).toMatch(message);
  });

  test('treats a preview path whose conditions were removed as closed, and rolls it back to stable', () => {
    const snapshot = openPreviewInSnapshot({
      router: albRouter,
      ref,
      object: buildIngressWithAction(STABLE_ONLY_ACTION),
      cohort: HEADER_ROUTING,
    });
    const edited = withAnnotationRemoved(snapshot, ref, `${PREFIX}conditions.${PREVIEW_ACTION_NAME}-0`);

    expect(isPreviewOpenInSnapshot(albRouter, ref, HEADER_ROUTING, snapshot)).toBe(true);
    expect(isPreviewOpenInSnapshot(albRouter, ref, HEADER_ROUTING, edited)).toBe(false);
    expect(rollBackPreview(albRouter, ref, HEADER_ROUTING, edited).metadata.annotations).toMatchObject({
      [`${PREFIX}actions.${PREVIEW_ACTION_NAME}-0`]: buildForwardActionJson([
        { serviceName: 'checkout', servicePort: 80, weight: 1 },
      ]),
    });
  });

  test('rejects a preview on a default backend, which cannot have conditions', () => {
    const ingress = withIngressAnnotations(buildIngressWithRules([]), {
      [`${PREFIX}actions.checkout`]: STABLE_ONLY_ACTION,
    });
    const service = { name: 'checkout', port: { name: 'use-annotation' } };
    const object = { ...ingress, spec: { ...asRecord(ingress['spec']), defaultBackend: { service } } };

    expect(getPreviewErrors({ router: albRouter, ref, object, cohort: HEADER_ROUTING })).toMatch(
      /preview-route-unsupported .*spec\.defaultBackend/,
    );
  });
});
