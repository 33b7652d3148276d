import { expect } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { runAndStopSandbox } from '../../sandbox/index.ts';
import { LAST_RELEASE_KEY } from '../../sandbox/last-release.ts';
import type { Shop, ShopOptions, StepInputs } from './shop.ts';
import { expectCleanedUp, openShop, STABLE_IMAGE } from './shop.ts';

export interface KsvcOptions extends ShopOptions {
  readonly traffic?: readonly object[];
  /** Annotations for the revision template. */
  readonly annotations?: Readonly<Record<string, string>>;
}

const KNATIVE_API_VERSION = 'serving.knative.dev/v1';

export const KSVC_INPUTS: StepInputs = { deployment: 'ksvc/checkout', route: '', weights: '20, 50' };

export const buildKsvc = (
  { metadata: { name, namespace } }: { metadata: { name: string; namespace: string } },
  spec: object,
) => ({
  apiVersion: KNATIVE_API_VERSION,
  kind: 'Service',
  metadata: { name, namespace },
  spec,
});

const buildCheckoutKsvc = ({ traffic, annotations = {} }: KsvcOptions): object =>
  buildKsvc(
    { metadata: { name: 'checkout', namespace: 'shop' } },
    {
      template: {
        metadata: { annotations },
        spec: { containers: [{ name: 'user-container', image: STABLE_IMAGE, ports: [{ containerPort: 8080 }] }] },
      },
      ...(traffic !== undefined && { traffic }),
    },
  );

export const readCheckoutKsvc = ({ cluster }: Pick<Shop, 'cluster'>): KubeObject => {
  const service = cluster.get(KNATIVE_API_VERSION, 'Service', 'shop', 'checkout');
  if (service === null) throw new Error('there is no Service');
  return service;
};

interface Condition {
  readonly type: string;
  readonly status: string;
}

export const isKsvcReady = (shop: Pick<Shop, 'cluster'>): boolean => {
  const { observedGeneration, conditions = [] } = (readCheckoutKsvc(shop).status ?? {}) as {
    observedGeneration?: number;
    conditions?: readonly Condition[];
  };
  const { generation } = readCheckoutKsvc(shop).metadata;
  return (
    observedGeneration === generation && conditions.some(({ type, status }) => type === 'Ready' && status === 'True')
  );
};

export interface KsvcSpec {
  readonly template: { readonly spec: { readonly containers: readonly { readonly image: string }[] } };
  readonly traffic: readonly object[];
}

export const readKsvcSpec = (shop: Pick<Shop, 'cluster'>): KsvcSpec =>
  structuredClone(readCheckoutKsvc(shop).spec) as never;

export const readKsvcImage = (shop: Pick<Shop, 'cluster'>): string | undefined =>
  readKsvcSpec(shop).template.spec.containers[0]?.image;

/** Starts a shop in which checkout is a Knative Service, with user traffic unless `rps` is 0. */
export const openKnativeShop = async (options: KsvcOptions = {}): Promise<Shop> => {
  const { rps = 200, ...shopOptions } = options;
  const shop = await openShop({ ...shopOptions, objects: [buildCheckoutKsvc(options)] });
  await shop.until('the Service', () => isKsvcReady(shop));
  if (rps > 0) {
    shop.traffic.start({ rps, target: 'ksvc/checkout' });
    await shop.measured();
  }
  return shop;
};

export const inKnativeShop =
  (options: KsvcOptions, body: (shop: Shop) => Promise<void>): (() => Promise<void>) =>
  async () => {
    const shop = await openKnativeShop(options);
    await runAndStopSandbox(shop, () => body(shop));
  };

/** Asserts that no rollout annotation is left on the Knative Service, and that no request was lost. */
export const expectKsvcCleanedUp = async (shop: Shop): Promise<void> => {
  const { annotations = {} } = readCheckoutKsvc(shop).metadata;
  expect(
    Object.keys(annotations).filter((key) => key.startsWith('canary-rollout') && key !== LAST_RELEASE_KEY),
  ).toEqual([]);
  expect(shop.traffic.report().lostBy).toEqual({});
  await expectCleanedUp(shop);
};
