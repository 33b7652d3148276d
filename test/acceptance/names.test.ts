import { expect, test } from 'vitest';
import { shopObjects } from '../sandbox/shop.ts';
import { expectClean, inShop } from './shop.ts';
import { expectStatus } from './steering.ts';

/** 60 characters: with what a ReplicaSet adds, pod names are cut by the API server, and no suffix fits a label value. */
const APP = 'storefront-checkout-payments-and-loyalty-points-eu-central-1';
/** 56 characters: `-canary` just fits the 63 of a Service. */
const SERVICE = 'storefront-checkout-payments-and-loyalty-points-eu-centr';
const IMAGE = 'registry.example/storefront:2.0.0';

interface Template {
  readonly metadata: { readonly labels: object };
}

/** The Service finds the pods by a label that the Deployment's selector does not know. */
const objects = (): object[] => {
  const [deployment, service, route] = shopObjects({ name: APP, image: 'registry.example/storefront:1.0.0' }) as {
    readonly metadata: object;
    readonly spec: { readonly template: Template; readonly rules: readonly object[] };
  }[];
  if (!deployment || !service || !route) throw new Error('a shop has three objects');
  const { template } = deployment.spec;
  const serving = { 'example.com/serves': 'checkout' };
  const labels = { ...template.metadata.labels, ...serving };
  const pods = { ...template, metadata: { ...template.metadata, labels } };
  return [
    { ...deployment, spec: { ...deployment.spec, template: pods } },
    { ...service, metadata: { ...service.metadata, name: SERVICE }, spec: { ...service.spec, selector: serving } },
    { ...route, spec: { ...route.spec, rules: [{ backendRefs: [{ name: SERVICE, port: 80 }] }] } },
  ];
};

test(
  'names near the limits, and selectors without a common key, are no obstacle',
  inShop({ objects: objects() }, async (shop) => {
    await shop.ready('shop', APP);
    await shop.until('endpoints', () => shop.cluster.dataPlane.endpoints.get(`shop/${SERVICE}`)?.length === 3);
    shop.traffic.start({ rps: 50, target: `httproute/${APP}` });
    const release = await shop.release({ deployment: APP, route: `httproute/${APP}`, image: IMAGE });

    expectStatus(release, 'promoted', 'completed', 0);
    expect(shop.traffic.report().lostBy).toEqual({});
    expect(shop.object('Deployment', APP).spec).toMatchObject({
      template: { spec: { containers: [{ image: IMAGE }] } },
    });
    await expectClean(shop);
  }),
);
