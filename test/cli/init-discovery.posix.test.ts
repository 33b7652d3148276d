// Tests what `init` discovers. `unit/cli/init.posix` runs it as a process, and runs the workflow that it writes.
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import type { KubeObject } from '../../src/base/kube/objects.ts';
import { formatWorkflowExpression } from '../../src/config/inputs/input-definition.ts';
import { withLastAppliedAnnotation } from '../../src/releases/whole-release/objects/apply.ts';
import { inShop, type Shop, type StepInputs } from '../acceptance/harness/shop.ts';
import {
  buildDeploymentManifest,
  buildManifest,
  buildRoutedService,
  buildServiceManifest,
} from '../sandbox/manifests.ts';
import type { MockProgram } from '../sandbox/virtual/programs.ts';
import { formatManifests, installReadOnlyRelease, openInitRepository } from './init-repository.ts';

const SHA = formatWorkflowExpression('github.sha');
const GOLDEN = 'init/golden';
const WITH_METRICS = { withoutMetrics: false };
const WEB = { deployment: 'web' };
const inEmptyCluster = (body: (shop: Shop) => Promise<void>) => inShop({ objects: [] }, body);

describe('init for a Helm release', () => {
  const CHART = 'name: store\nversion: 1.2.0';
  const VALUES = { redis: { tag: '7' }, image: { tag: '7' }, api: { version: '7' }, host: 'shop.example', zone: 'no' };
  const renderChart = ({ image, api, redis }: typeof VALUES) => [
    ...buildRoutedService('web', image.tag),
    buildDeploymentManifest('api', api.version),
    buildServiceManifest('api'),
    buildDeploymentManifest('worker', image.tag),
    buildDeploymentManifest('redis', redis.tag),
    buildServiceManifest('redis'),
  ];
  const openHelmRepository = (shop: Shop, files: StepInputs, extraValues = {}) =>
    openInitRepository(shop, files, { helm: installReadOnlyRelease(shop, renderChart, { ...VALUES, ...extraValues }) });

  test(
    'init finds the chart, the values, the image keys and each service, and writes no secret',
    inEmptyCluster(async (shop) => {
      const files = {
        'chart/Chart.yaml': CHART,
        'old/Chart.yaml': 'name: store\nversion: 1.0.0',
        'env/live.yaml': 'host: shop.example\nimage: { tag: old }',
        'env/staging.yaml': 'host: staging.example',
      };
      const { init, read } = openHelmRepository(shop, files, { db: { password: 'Zq7' } });

      const { code, output } = await init(WEB, WITH_METRICS);

      expect(code, output).toBe(0);
      expect(parse(read('canary-values.yml'), { version: '1.1' })).toEqual({ redis: { tag: '7' }, zone: 'no' });
      expect(parse(read('canary.yml'))).toMatchObject({
        deployment: 'web, api',
        services: { web: { route: 'httproute/web' }, api: { route: 'replicas' } },
      });
      expect(read('canary-rbac.yml')).not.toMatch(/statefulsets|daemonsets|cronjobs/);
      expect(output).not.toContain('Zq7');
      expect(shop.cluster.writes()).toEqual([]);
      const guesses = /Guessed:.*?\n\n/s.exec(output)?.[0];
      await expect(`${guesses}${read('canary.yml')}\n${read('workflows/release-web.yml')}`).toMatchFileSnapshot(
        `${GOLDEN}/helm.txt`,
      );
    }),
  );

  test.for([
    ['oci://registry.example/store', 'oci://registry.example/store --version 1.2.0'],
    ['https://charts.example', 'store --repo https://charts.example --version 1.2.0'],
    ['acme/store', 'store --repo https://charts.example --version 1.2.0'],
  ])('--chart %s is pinned to the installed version, and no Deployment needs naming', ([chart, words]) =>
    inEmptyCluster(async (shop) => {
      const { init, readSteps } = openHelmRepository(shop, {});

      expect(await init({}, { chart })).toMatchObject({ code: 0 });
      expect(readSteps('api').at(-1)?.with?.['helm']).toContain(`upgrade --install shop ${words}\n`);
    })(),
  );

  test.for<[string, StepInputs, string]>([
    ['no chart', {}, '--chart'],
    ['two charts', { 'a/Chart.yaml': CHART, 'b/Chart.yaml': CHART }, '--chart'],
    [
      'a file that would erase a secret',
      { 'Chart.yaml': CHART, 'live.yaml': 'host: shop.example\ntoken: ""' },
      '--helm',
    ],
  ])('with %s and no terminal, init writes an image release and names the flag to add', ([, files, flag]) =>
    inEmptyCluster(async (shop) => {
      const { init, readSteps } = openHelmRepository(shop, files, { token: 'Zq7' });

      expect(await init(WEB)).toEqual({ code: 0, output: expect.stringContaining(flag) });
      expect(readSteps('web').at(-1)?.with).toMatchObject({ image: `registry.example/web:${SHA}` });
    })(),
  );

  test(
    'with --until verdict, init tests the image instead of a copy of the values',
    inEmptyCluster(async (shop) => {
      const { init, readSteps } = openHelmRepository(shop, { 'Chart.yaml': CHART });

      expect(await init({ ...WEB, until: 'verdict' })).toMatchObject({ code: 0 });
      expect(readSteps('web').at(-2)?.with).toMatchObject({ image: `registry.example/web:${SHA}`, until: 'verdict' });
    }),
  );

  test(
    "init does not adopt another environment's values that match by chance",
    inEmptyCluster(async (shop) => {
      const { init, read } = openHelmRepository(shop, {
        'Chart.yaml': CHART,
        'values-staging.yaml': 'zone: "no"',
        '.github/canary/eu-values.yml': 'host: shop.example',
      });

      await init(WEB);

      expect(read('workflows/release-web.yml').match(/-f \S+/g)).toEqual(['-f .github/canary-values.yml']);
    }),
  );

  test(
    'a file from --values wins over the installed value',
    inEmptyCluster(async (shop) => {
      const { init, read, workspace } = openHelmRepository(shop, {
        'Chart.yaml': CHART,
        'a.yaml': 'host: new.example',
      });

      await init(WEB, { values: [join(workspace, 'a.yaml')] });

      expect(read('workflows/release-web.yml')).toContain('-f a.yaml');
      expect(parse(read('canary-values.yml'))).not.toHaveProperty('host');
    }),
  );

  test(
    'init writes nothing if the values file exists, or if --chart is outside the repository',
    inEmptyCluster(async (shop) => {
      const { init, read, workspace } = openHelmRepository(shop, {
        'Chart.yaml': CHART,
        '.github/canary-values.yml': 'mine',
      });

      expect(await init(WEB)).toMatchObject({ code: 2 });
      expect(await init(WEB, { chart: import.meta.dirname, force: true })).toMatchObject({ code: 2 });
      expect([read('canary-values.yml'), existsSync(join(workspace, '.github/canary.yml'))]).toEqual(['mine', false]);
    }),
  );

  test(
    '--helm with an expression and an unset variable still gets an exact Role',
    inEmptyCluster(async (shop) => {
      const { init, read, readSteps } = openHelmRepository(shop, { 'Chart.yaml': CHART });
      const helm = `upgrade shop . --set-string image.tag=${SHA} --set zone=$ZONE`;

      const { output } = await init({ ...WEB, helm });

      expect(readSteps('web').at(-1)?.with).toMatchObject({ helm });
      expect(read('canary-rbac.yml')).not.toMatch(/statefulsets|daemonsets|cronjobs/);
      expect(output).toMatch(/plan --tag \S+ --as/);
    }),
  );

  test(
    '--image and a release that Flux manages both keep `image`',
    inEmptyCluster(async (shop) => {
      const { init, readSteps } = openHelmRepository(shop, { 'Chart.yaml': CHART });
      await init({ ...WEB, image: 'registry.example/web' });
      const api = shop.object('Deployment', 'api');
      shop.cluster.apply([
        { ...api, metadata: { ...api.metadata, labels: { 'helm.toolkit.fluxcd.io/name': 'shop' } } },
      ]);
      await init({ deployment: 'api' }, { force: true });

      for (const name of ['web', 'api']) expect(readSteps(name).at(1)?.with).toHaveProperty('image');
    }),
  );
});

describe('init for manifests', () => {
  test(
    'a list of Deployments is kept as given, and needs no `services` if their settings agree',
    inEmptyCluster(async (shop) => {
      const objects = ['web', 'api', 'admin'].flatMap((name) => [
        buildDeploymentManifest(name, '1'),
        buildServiceManifest(name),
      ]);
      shop.cluster.apply(objects);
      const { init, rbac, read } = openInitRepository(shop, { 'app.yaml': formatManifests(objects) });

      await init({ deployment: 'web,api', apply: 'app.yaml', weights: '50' });

      expect(parse(read('canary.yml'))).toEqual({
        deployment: 'web, api',
        route: 'replicas',
        weights: 50,
        apply: 'app.yaml',
      });
      expect(await rbac()).toMatchObject({ code: 0 });
    }),
  );

  test(
    "the check for a repository's second app also plans a new tag",
    inEmptyCluster(async (shop) => {
      const [web, cart] = [buildRoutedService('web', '1'), buildRoutedService('cart', '1')];
      shop.cluster.apply([...web, ...cart]);
      const { init } = openInitRepository(shop, {
        'web.yaml': formatManifests(web),
        'cart.yaml': formatManifests(cart),
      });
      await init({ deployment: 'web', apply: 'web.yaml' });

      const { output } = await init({ deployment: 'cart', apply: 'cart.yaml', config: '.github/cart.yml' });

      expect(output).toMatch(/plan --tag \S+ --config \S+cart\.yml/);
    }),
  );

  test(
    'a second environment gets its own workflow, and a worker that the files lack is named',
    inEmptyCluster(async (shop) => {
      const web = buildRoutedService('web', '1');
      shop.cluster.apply([
        ...web,
        buildDeploymentManifest('worker', '1', { container: { image: 'registry.example/web:1' } }),
      ]);
      const staging =
        'jobs: { release: { steps: [{ uses: my-org/canary-rollout@v1, with: { namespace: staging } }] } }';
      const files = { 'web.yaml': formatManifests(web), '.github/workflows/release-web.yml': staging };
      const { init, read, readSteps } = openInitRepository(shop, files);

      const { output } = await init(
        { deployment: 'web', apply: 'web.yaml', config: '.github/prod.yml' },
        { force: true },
      );

      expect(read('workflows/release-web.yml')).toBe(staging);
      expect(readSteps('web-shop').at(-1)?.with).toMatchObject({ namespace: 'shop', config: '.github/prod.yml' });
      expect(output).toMatch(/Warning: .*worker/);
    }),
  );

  const buildApp = (tag: string, replicas: number) => buildRoutedService('web', tag, { spec: { replicas } });

  test(
    'init picks the overlay that was applied, and sets the image under its name there',
    inEmptyCluster(async (shop) => {
      shop.cluster.apply(buildApp('2', 3).map((object) => withLastAppliedAnnotation(object as KubeObject)));
      const namespace = { ...buildManifest('v1', 'Namespace', 'shop', {}), metadata: { name: 'shop' } };
      const kustomize: MockProgram = async ([, folder = '']) => ({
        stdout: formatManifests([namespace, ...buildApp('1', basename(folder) === 'base' ? 1 : 3)]),
      });
      const files = {
        'k8s/base/kustomization.yaml': '',
        'k8s/dev/kustomization.yaml': 'namespace: dev',
        'k8s/live/kustomization.yaml': 'images: [{ name: app, newName: registry.example/web }]',
      };
      const { init, read, readSteps } = openInitRepository(shop, files, { kustomize });

      await init();

      expect(readSteps('web').slice(1)).toMatchObject([
        { 'working-directory': 'k8s/live', run: 'kustomize edit set image "app=registry.example/web:$GITHUB_SHA"' },
        { with: { apply: 'k8s/live' } },
      ]);
      expect(parse(read('canary.yml'))).not.toHaveProperty('apply');
      expect(read('canary-rbac.yml')).toContain('["namespaces"], resourceNames: ["shop"], verbs: [get]');
    }),
  );
});

describe('init chooses metrics', () => {
  test(
    "init keeps both Traefik's metrics and the app's",
    inShop({}, async (shop) => {
      const labels = { service: 'shop-checkout-http-80@kubernetesgateway', protocol: 'http', code: '200' };
      shop.prometheus.set({ __name__: 'traefik_service_requests_total', ...labels }, 100);
      shop.traffic.start({ rps: 100, target: 'httproute/checkout' });
      await shop.measured();
      const { init, read } = openInitRepository(shop, {});

      const { output } = await init({}, WITH_METRICS);

      expect(parse(read('canary.yml')).metrics).toEqual([{ preset: 'auto' }]);
      expect(output).toMatch(/Sources: .*router.*app/);
    }),
  );

  test(
    'without request metrics, init uses the logs unless --load is given',
    inShop({}, async (shop) => {
      const { init, read } = openInitRepository(shop, {});

      await init({}, WITH_METRICS);
      expect(parse(read('canary.yml')).metrics).toEqual([{ preset: 'logs' }]);
      await init({ load: '/' }, { ...WITH_METRICS, force: true });
      expect(parse(read('canary.yml'))).toEqual({ deployment: 'checkout', route: 'httproute/checkout', load: '/' });
    }),
  );
});

test(
  'with OIDC, init and a later rbac bind the Roles to the user, and create no token',
  inShop({}, async (shop) => {
    const { init, rbac, read, readSteps } = openInitRepository(shop, {});

    const { output } = await init({}, { auth: 'eks' });

    expect(output).toContain('--as canary-rollout-shop');
    expect(parse(read('workflows/release-checkout.yml')).permissions).toMatchObject({ 'id-token': 'write' });
    expect(readSteps('checkout').at(-1)?.with).not.toHaveProperty('kubeconfig');
    expect(parseAllDocuments(read('canary-rbac.yml')).map((document) => document.toJS())).toMatchObject([
      { kind: 'Role' },
      { kind: 'RoleBinding', subjects: [{ kind: 'User', name: 'canary-rollout-shop' }] },
      { kind: 'ServiceAccount', metadata: { name: 'canary-watchdog' } },
      { kind: 'Role' },
      { kind: 'RoleBinding', subjects: [{ kind: 'ServiceAccount', name: 'canary-watchdog' }] },
    ]);
    const { permissions, jobs } = parse(read('workflows/control-checkout.yml'));
    expect(permissions).toMatchObject({ 'id-token': 'write' });
    for (const { steps } of [jobs.command, jobs.plan])
      expect(steps.slice(0, 3)).toEqual(readSteps('checkout').slice(0, -1));
    expect(output).toContain('repo:ORG/REPO:pull_request');
    expect((await rbac()).output).toContain(read('canary-rbac.yml').trimEnd());
  }),
);
