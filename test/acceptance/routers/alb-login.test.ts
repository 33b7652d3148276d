import { expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { expectCleanedUp, inShop } from '../harness/shop.ts';

const ALB_PREFIX = 'alb.ingress.kubernetes.io/';
const ACTION_ANNOTATION = `${ALB_PREFIX}actions.checkout`;
const AUTH_ANNOTATIONS = {
  [`${ALB_PREFIX}auth-type`]: 'cognito',
  [`${ALB_PREFIX}auth-idp-cognito`]: '{"userPoolARN":"arn"}',
};
/** The release needs a long timeout, because each ALB weight takes two minutes to settle. */
const HOUR_MS = 3_600_000;

const INGRESS = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: {
    name: 'checkout',
    namespace: 'shop',
    annotations: {
      [`${ALB_PREFIX}target-type`]: 'ip',
      [ACTION_ANNOTATION]:
        '{"type":"forward","forwardConfig":{"targetGroups":[{"serviceName":"checkout","servicePort":80}]}}',
    },
  },
  spec: {
    ingressClassName: 'alb',
    rules: [
      {
        http: {
          paths: [
            {
              path: '/',
              pathType: 'Prefix',
              backend: { service: { name: 'checkout', port: { name: 'use-annotation' } } },
            },
          ],
        },
      },
    ],
  },
};

/**
 * The Service's annotations apply only while there is a single target group (aws-load-balancer-controller at 225f445,
 * pkg/ingress/enhanced_backend_builder.go).
 */
const getGroupCountAndAuthType = (
  annotations: Readonly<Record<string, string>>,
): readonly [number, string | undefined] => {
  const groupCount = JSON.parse(annotations[ACTION_ANNOTATION] ?? '{}').forwardConfig.targetGroups.length;
  return [groupCount, { ...annotations, ...(groupCount === 1 ? AUTH_ANNOTATIONS : {}) }[`${ALB_PREFIX}auth-type`]];
};

test(
  'keeps the ALB authentication set on the Service throughout a release, and restores the Ingress',
  inShop({ objects: [] }, async (shop) => {
    const objects = (buildShopObjects() as readonly KubeObject[])
      .filter(({ kind }) => kind === 'Deployment' || kind === 'Service')
      .map((object) =>
        object.kind === 'Service'
          ? { ...object, metadata: { ...object.metadata, annotations: AUTH_ANNOTATIONS } }
          : object,
      );
    shop.cluster.apply([...objects, INGRESS]);
    await shop.ready('shop', 'checkout');
    const readAnnotations = () =>
      shop.cluster.get(INGRESS.apiVersion, INGRESS.kind, 'shop', 'checkout')?.metadata.annotations ?? {};
    const observedStates = new Set<string>();
    shop.cluster.faults.push({
      matches: () => {
        observedStates.add(getGroupCountAndAuthType(readAnnotations()).join());
        return false;
      },
      answer: { kind: 'reset' },
    });

    const release = await shop.release({ route: 'alb/checkout', prometheus: '' }, { timeoutMs: HOUR_MS });

    expectStatus(release, 'promoted', 'completed', 0);
    expect([...observedStates]).toEqual(['1,cognito', '2,cognito']);
    expect(readAnnotations()).toEqual(INGRESS.metadata.annotations);
    await expectCleanedUp(shop);
  }),
  180_000,
);
