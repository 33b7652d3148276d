import { expect, test } from 'vitest';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import { shopObjects } from '../sandbox/shop.ts';
import { expectClean, inShop } from './shop.ts';
import { expectStatus } from './steering.ts';

const PREFIX = 'alb.ingress.kubernetes.io/';
const ACTION = `${PREFIX}actions.checkout`;
const LOGIN = { [`${PREFIX}auth-type`]: 'cognito', [`${PREFIX}auth-idp-cognito`]: '{"userPoolARN":"arn"}' };
/** Each weight has to settle for two minutes. */
const HOUR = 3_600_000;

const INGRESS = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: {
    name: 'checkout',
    namespace: 'shop',
    annotations: {
      [`${PREFIX}target-type`]: 'ip',
      [ACTION]: '{"type":"forward","forwardConfig":{"targetGroups":[{"serviceName":"checkout","servicePort":80}]}}',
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

/** Annotations of the Service count for one target group only (aws-load-balancer-controller at 225f445, pkg/ingress/enhanced_backend_builder.go). */
const groupsAndLogin = (annotations: Readonly<Record<string, string>>): readonly [number, string | undefined] => {
  const groups = JSON.parse(annotations[ACTION] ?? '{}').forwardConfig.targetGroups.length;
  return [groups, { ...annotations, ...(groups === 1 ? LOGIN : {}) }[`${PREFIX}auth-type`]];
};

test(
  'a login that the Service sets holds from the first write to the last, and the Ingress is then what it was',
  inShop({ objects: [] }, async (shop) => {
    const objects = (shopObjects() as readonly KubeObject[])
      .filter(({ kind }) => kind === 'Deployment' || kind === 'Service')
      .map((one) => (one.kind === 'Service' ? { ...one, metadata: { ...one.metadata, annotations: LOGIN } } : one));
    shop.cluster.apply([...objects, INGRESS]);
    await shop.ready('shop', 'checkout');
    const annotations = () =>
      shop.cluster.get(INGRESS.apiVersion, INGRESS.kind, 'shop', 'checkout')?.metadata.annotations ?? {};
    const seen = new Set<string>();
    shop.cluster.faults.push({
      matches: () => {
        seen.add(groupsAndLogin(annotations()).join());
        return false;
      },
      answer: { kind: 'reset' },
    });

    const release = await shop.release({ route: 'alb/checkout', prometheus: '' }, { timeoutMs: HOUR });

    expectStatus(release, 'promoted', 'completed', 0);
    expect([...seen]).toEqual(['1,cognito', '2,cognito']);
    expect(annotations()).toEqual(INGRESS.metadata.annotations);
    await expectClean(shop);
  }),
  180_000,
);
