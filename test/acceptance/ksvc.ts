import { expect } from 'vitest';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import { LAST_RELEASE } from '../sandbox/last-release.ts';
import type { Inputs, Shop, ShopOptions } from './shop.ts';
import { expectClean, openShop, STABLE } from './shop.ts';

export interface KsvcOptions extends ShopOptions {
  readonly traffic?: readonly object[];
  /** Annotations for the revision template. */
  readonly annotations?: Readonly<Record<string, string>>;
}

const KNATIVE_API_VERSION = 'serving.knative.dev/v1';

export const INPUTS: Inputs = { deployment: 'ksvc/checkout', route: '', weights: '20, 50' };

export const ksvc = (
  { metadata: { name, namespace } }: { metadata: { name: string; namespace: string } },
  spec: object,
) => ({
  apiVersion: KNATIVE_API_VERSION,
  kind: 'Service',
  metadata: { name, namespace },
  spec,
});

const buildCheckoutKsvc = ({ traffic, annotations = {} }: KsvcOptions): object =>
  ksvc(
    { metadata: { name: 'checkout', namespace: 'shop' } },
    {
      template: {
        metadata: { annotations },
        spec: { containers: [{ name: 'user-container', image: STABLE, ports: [{ containerPort: 8080 }] }] },
      },
      ...(traffic !== undefined && { traffic }),
    },
  );

export const serviceIn = ({ cluster }: Pick<Shop, 'cluster'>): KubeObject => {
  const service = cluster.get(KNATIVE_API_VERSION, 'Service', 'shop', 'checkout');
  if (service === null) throw new Error('there is no Service');
  return service;
};

interface Condition {
  readonly type: string;
  readonly status: string;
}

export const isReady = (shop: Pick<Shop, 'cluster'>): boolean => {
  const { observedGeneration, conditions = [] } = (serviceIn(shop).status ?? {}) as {
    observedGeneration?: number;
    conditions?: readonly Condition[];
  };
  const { generation } = serviceIn(shop).metadata;
  return (
    observedGeneration === generation && conditions.some(({ type, status }) => type === 'Ready' && status === 'True')
  );
};

export interface Spec {
  readonly template: { readonly spec: { readonly containers: readonly { readonly image: string }[] } };
  readonly traffic: readonly object[];
}

export const specIn = (shop: Pick<Shop, 'cluster'>): Spec => structuredClone(serviceIn(shop).spec) as never;

export const imageIn = (shop: Pick<Shop, 'cluster'>): string | undefined =>
  specIn(shop).template.spec.containers[0]?.image;

/** Starts a shop in which checkout is a Knative Service, with user traffic unless `rps` is 0. */
export const openKsvc = async (options: KsvcOptions = {}): Promise<Shop> => {
  const { rps = 200, ...shopOptions } = options;
  const shop = await openShop({ ...shopOptions, objects: [buildCheckoutKsvc(options)] });
  await shop.until('the Service', () => isReady(shop));
  if (rps > 0) {
    shop.traffic.start({ rps, target: 'ksvc/checkout' });
    await shop.measured();
  }
  return shop;
};

export const inKsvc =
  (options: KsvcOptions, body: (shop: Shop) => Promise<void>): (() => Promise<void>) =>
  async () => {
    const shop = await openKsvc(options);
    try {
      await body(shop);
    } finally {
      await shop.stop();
    }
  };

/** Asserts that no rollout annotation is left on the Knative Service, and that no request was lost. */
export const expectUnharmed = async (shop: Shop): Promise<void> => {
  const { annotations = {} } = serviceIn(shop).metadata;
  expect(Object.keys(annotations).filter((key) => key.startsWith('canary-rollout') && key !== LAST_RELEASE)).toEqual(
    [],
  );
  expect(shop.traffic.report().lostBy).toEqual({});
  await expectClean(shop);
};
