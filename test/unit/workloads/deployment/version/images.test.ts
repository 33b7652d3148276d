import { expect, test } from 'vitest';
import { parseDeployment } from '../../../../../src/workloads/deployment/read/shape.ts';
import { checkContainersLeftBehind } from '../../../../../src/workloads/deployment/version/images.ts';
import { deployment, naming, ofRule, resolveIn, service } from '../world.ts';

const HTTP = service('checkout', { app: 'checkout' });

const warnings = (image: string, initImage: string) => {
  const spec = { initContainers: [{ name: 'migrate', image: initImage }] };
  const { findings, target } = resolveIn([deployment({ podSpec: spec }), HTTP], {
    images: [{ container: null, image }],
  });
  expect(target).not.toBeNull();
  return findings;
};

test('a container that would stay with the old image of what is released is told with the lines to write', () => {
  expect(warnings('app:2', 'docker.io/library/app:1')).toMatchObject([
    {
      ...ofRule('image-container-left-behind', 'migrate', 'docker.io/library/app:1'),
      advice: expect.stringMatching(/\nimage: \|\n {2}app=IMAGE\n {2}migrate=IMAGE$/),
    },
  ]);
  expect(warnings('app:2', 'app:2')).toEqual([]);
  expect(warnings('app:2', 'app-tools:1')).toEqual([]);
});

test('a worker of the same build is told with what releases it, and what serves users is not', () => {
  const worker = deployment({ name: 'worker', podSpec: { containers: [{ name: 'jobs', image: 'app:1' }] } });
  const tenant = { name: 'other-tenant', labels: { app: 'other-tenant' } };
  const served = [deployment(tenant), service('other-tenant', tenant.labels)];
  const { findings } = resolveIn([deployment(), HTTP, worker, ...served]);

  expect(findings).toMatchObject([
    {
      severity: 'warning',
      advice: expect.stringContaining(
        `kubectl -n shop set image deployment/worker jobs="$(kubectl -n shop get deployment/checkout -o jsonpath='{.spec.template.spec.containers[?(@.name=="app")].image}')"`,
      ),
    },
  ]);
});

test('many workers share one warning, which says how many have no command in it', () => {
  const many = Array.from({ length: 12 }, (_, index) =>
    deployment({ name: `worker-${index}`, labels: { app: `worker-${index}` } }),
  );
  const [found, ...others] = resolveIn([deployment(), HTTP, ...many]).findings;

  expect(others).toEqual([]);
  expect(found).toMatchObject(ofRule('image-worker-left-behind', 12));
  expect(found?.advice?.match(/^kubectl /gm)).toHaveLength(10);
  expect(found?.advice).toMatch(/^# \D*2\D*$/m);
});

test('a worker that only tells its metrics is told too: no Service leads to it', () => {
  const { findings } = resolveIn([deployment(), HTTP, deployment({ name: 'worker', labels: { app: 'worker' } })]);

  expect(findings).toMatchObject([{ rule: 'image-worker-left-behind', message: naming('shop/worker') }]);
});

test.each(['app', 'app:latest', 'ghcr.io:443/acme/app:main'])('%s says of no build which it is', (image) => {
  expect(warnings(image, 'tools:1')).toMatchObject([ofRule('image-mutable-tag', image)]);
});

test('a digest does, whatever tag stands before it', () => {
  expect(warnings(`app:latest@sha256:${'0'.repeat(64)}`, 'tools:1')).toEqual([]);
});

const running = (app: string, migrate: string) =>
  parseDeployment(
    deployment({
      podSpec: { containers: [{ name: 'app', image: app }], initContainers: [{ name: 'migrate', image: migrate }] },
    }),
  );

test.each([
  ['app:2', 'app:latest', '"migrate"', 'app:latest'],
  ['app:1', 'app:latest', '"migrate"', 'app:latest'],
  ['app:2', 'app:0', '"migrate"', 'app:0'],
  ['app:1', 'app:2', '"app"', 'app:1'],
])('a manifest with %s and the init container %s warns of the one that differs', (app, migrate, name, image) => {
  expect(checkContainersLeftBehind(running('app:1', 'app:1'), running(app, migrate).containers)).toMatchObject([
    ofRule('image-container-left-behind', name, image),
  ]);
});

test('a manifest that gives both containers the same image has no warning', () => {
  expect(checkContainersLeftBehind(running('app:1', 'app:1'), running('app:2', 'app:2').containers)).toEqual([]);
});
