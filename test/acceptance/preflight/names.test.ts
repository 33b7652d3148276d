import { expect, test } from 'vitest';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { expectCleanedUp, inShop } from '../harness/shop.ts';

/** This name has 60 characters. The API server truncates its pod names, and no suffix fits into a label value. */
const LONG_APP_NAME = 'storefront-checkout-payments-and-loyalty-points-eu-central-1';
/** This name has 56 characters, so that `-canary` just fits a Service name's limit of 63. */
const LONG_SERVICE_NAME = 'storefront-checkout-payments-and-loyalty-points-eu-centr';
const IMAGE = 'registry.example/storefront:2.0.0';

interface Template {
  readonly metadata: { readonly labels: object };
}

/** Builds a shop whose Service selects the pods by a label that is not in the Deployment's selector. */
const buildLongNamedObjects = (): object[] => {
  const [deployment, service, route] = buildShopObjects({
    name: LONG_APP_NAME,
    image: 'registry.example/storefront:1.0.0',
  }) as {
    readonly metadata: object;
    readonly spec: { readonly template: Template; readonly rules: readonly object[] };
  }[];
  if (!deployment || !service || !route) throw new Error('a shop has three objects');
  const { template } = deployment.spec;
  const serviceSelector = { 'example.com/serves': 'checkout' };
  const labels = { ...template.metadata.labels, ...serviceSelector };
  const podTemplate = { ...template, metadata: { ...template.metadata, labels } };
  return [
    { ...deployment, spec: { ...deployment.spec, template: podTemplate } },
    {
      ...service,
      metadata: { ...service.metadata, name: LONG_SERVICE_NAME },
      spec: { ...service.spec, selector: serviceSelector },
    },
    { ...route, spec: { ...route.spec, rules: [{ backendRefs: [{ name: LONG_SERVICE_NAME, port: 80 }] }] } },
  ];
};

test(
  'promotes with names near the length limits, and with selectors that share no key',
  inShop({ objects: buildLongNamedObjects() }, async (shop) => {
    await shop.ready('shop', LONG_APP_NAME);
    await shop.until(
      'endpoints',
      () => shop.cluster.dataPlane.endpoints.get(`shop/${LONG_SERVICE_NAME}`)?.length === 3,
    );
    shop.traffic.start({ rps: 50, target: `httproute/${LONG_APP_NAME}` });
    const release = await shop.release({
      deployment: LONG_APP_NAME,
      route: `httproute/${LONG_APP_NAME}`,
      image: IMAGE,
    });

    expectStatus(release, 'promoted', 'completed', 0);
    expect(shop.traffic.report().lostBy).toEqual({});
    expect(shop.object('Deployment', LONG_APP_NAME).spec).toMatchObject({
      template: { spec: { containers: [{ image: IMAGE }] } },
    });
    await expectCleanedUp(shop);
  }),
);
