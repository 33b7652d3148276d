import { expect, test } from 'vitest';
import { collectFindings } from '../../../../../../src/base/findings/finding.ts';
import { parseDeployment } from '../../../../../../src/base/kube/deployment.ts';
import { checkContainersMissingReleasedImage } from '../../../../../../src/core/workloads/deployment/version/images.ts';
import {
  buildClusterIpService,
  buildHealthyDeployment,
  buildRuleMatcher,
  resolveWorkloadFromObjects,
  stringWithWordsInOrder,
} from '../world.ts';

const STABLE_SERVICE = buildClusterIpService('checkout', { app: 'checkout' });

const listImageFindings = (image: string, initImage: string) => {
  const spec = { initContainers: [{ name: 'migrate', image: initImage }] };
  const { findings, target } = resolveWorkloadFromObjects([buildHealthyDeployment({ podSpec: spec }), STABLE_SERVICE], {
    images: [{ container: null, image }],
  });
  expect(target).not.toBeNull();
  return findings;
};

test("warns about a container left on the released repository's old image, and shows the `image` input", () => {
  expect(listImageFindings('app:2', 'docker.io/library/app:1')).toMatchObject([
    {
      ...buildRuleMatcher('image-container-left-behind', 'migrate', 'docker.io/library/app:1'),
      snippet: { text: 'image: |\n  app=IMAGE\n  migrate=IMAGE' },
    },
  ]);
  expect(listImageFindings('app:2', 'app:2')).toEqual([]);
  expect(listImageFindings('app:2', 'app-tools:1')).toEqual([]);
});

test('suggests `kubectl set image` for a worker on the same image, but not for one behind a Service', () => {
  const worker = buildHealthyDeployment({
    name: 'worker',
    podSpec: { containers: [{ name: 'jobs', image: 'app:1' }] },
  });
  const tenant = { name: 'other-tenant', labels: { app: 'other-tenant' } };
  const tenantObjects = [buildHealthyDeployment(tenant), buildClusterIpService('other-tenant', tenant.labels)];
  const { findings } = resolveWorkloadFromObjects([buildHealthyDeployment(), STABLE_SERVICE, worker, ...tenantObjects]);

  expect(findings).toMatchObject([
    {
      severity: 'warning',
      snippet: {
        text: `kubectl -n shop set image deployment/worker jobs="$(kubectl -n shop get deployment/checkout -o jsonpath='{.spec.template.spec.containers[?(@.name=="app")].image}')"`,
      },
    },
  ]);
});

test('reports many workers in one warning, with ten commands and a count of the rest', () => {
  const workers = Array.from({ length: 12 }, (_, index) =>
    buildHealthyDeployment({ name: `worker-${index}`, labels: { app: `worker-${index}` } }),
  );
  const [finding, ...others] = resolveWorkloadFromObjects([
    buildHealthyDeployment(),
    STABLE_SERVICE,
    ...workers,
  ]).findings;

  expect(others).toEqual([]);
  expect(finding).toMatchObject(buildRuleMatcher('image-worker-left-behind', 12));
  expect(finding?.snippet?.text.match(/^kubectl /gm)).toHaveLength(10);
  expect(finding?.snippet?.text).toMatch(/^# \D*2\D*$/m);
});

test('warns about a worker that has a port but no Service', () => {
  const { findings } = resolveWorkloadFromObjects([
    buildHealthyDeployment(),
    STABLE_SERVICE,
    buildHealthyDeployment({ name: 'worker', labels: { app: 'worker' } }),
  ]);

  expect(findings).toMatchObject([
    { rule: 'image-worker-left-behind', message: stringWithWordsInOrder('shop/worker') },
  ]);
});

test.each(['app', 'app:latest', 'ghcr.io:443/acme/app:main'])('warns that the tag of %s is mutable', (image) => {
  expect(listImageFindings(image, 'tools:1')).toMatchObject([buildRuleMatcher('image-mutable-tag', image)]);
});

test('does not warn about a mutable tag if the image has a digest', () => {
  expect(listImageFindings(`app:latest@sha256:${'0'.repeat(64)}`, 'tools:1')).toEqual([]);
});

const buildDeploymentWithImages = (app: string, migrate: string) =>
  parseDeployment(
    buildHealthyDeployment({
      podSpec: { containers: [{ name: 'app', image: app }], initContainers: [{ name: 'migrate', image: migrate }] },
    }),
  );

test.each([
  ['app:2', 'app:latest', '"migrate"', 'app:latest'],
  ['app:1', 'app:latest', '"migrate"', 'app:latest'],
  ['app:2', 'app:0', '"migrate"', 'app:0'],
  ['app:1', 'app:2', '"app"', 'app:1'],
])(
  'warns about the container left behind in a manifest with %s and the init container %s',
  (app, migrate, name, image) => {
    expect(
      collectFindings((report) =>
        checkContainersMissingReleasedImage(
          buildDeploymentWithImages('app:1', 'app:1'),
          buildDeploymentWithImages(app, migrate).containers,
          report,
        ),
      ),
    ).toMatchObject([buildRuleMatcher('image-container-left-behind', name, image)]);
  },
);

test('does not warn if a manifest gives both containers the same image', () => {
  expect(
    collectFindings((report) =>
      checkContainersMissingReleasedImage(
        buildDeploymentWithImages('app:1', 'app:1'),
        buildDeploymentWithImages('app:2', 'app:2').containers,
        report,
      ),
    ),
  ).toEqual([]);
});
