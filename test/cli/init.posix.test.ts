// Tests the `init`, `rbac` and `kubeconfig` subcommands as real processes against the sandbox.

import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import type { Shop } from '../acceptance/harness/shop.ts';
import { isAllowedByRbac } from '../sandbox/cluster/access.ts';
import { listGrantedRules, readYamlObjects } from '../sandbox/examples/folder.ts';
import { runWorkflow } from '../sandbox/examples/jobs.ts';
import { buildRoutedService } from '../sandbox/manifests.ts';
import { servePodApp } from '../sandbox/pod-app.ts';
import { buildShopObjects } from '../sandbox/shop.ts';
import { WORKFLOW_VARIABLES } from './init-repository.ts';
import { CLI_CHECKOUT_PATH, type FinishedProcess, type Laptop, runOnLaptop, withLaptopAndCluster } from './laptop.ts';
import { CTRL_C } from './pty.ts';

const CLI_PATH = join(CLI_CHECKOUT_PATH, 'bin/canary-rollout.cjs');
const CONTROL_PATH = '.github/workflows/control-checkout.yml';
const [WORKFLOW_PATH, CONFIG_PATH, RBAC_PATH] = [
  '.github/workflows/release-checkout.yml',
  '.github/canary.yml',
  '.github/canary-rbac.yml',
] as const;

const buildService = (namespace: string, name: string): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace },
  spec: { ports: [{ name: 'web', port: 9090 }] },
});

/** Returns helpers that run the CLI and read files in the simulated user's repository. */
const openRepository = (laptop: Laptop) => {
  const cwd = laptop.folder;
  const cli = (args: string, stdin = ''): Promise<FinishedProcess> =>
    laptop.exec(['sh', '-c', 'printf %s "$STDIN" | "$@"', 'sh', process.execPath, CLI_PATH, ...args.split(' ')], {
      STDIN: stdin,
    }).done;
  const read = (path: string): string => readFileSync(join(cwd, path), 'utf8');
  return { cwd, cli, read, isEmpty: () => !existsSync(join(cwd, '.github')) };
};

type Repository = ReturnType<typeof openRepository>;

/** Applies the RBAC file, stores the kubeconfig, and pushes the commit `1.4.2`. */
const runGeneratedWorkflow = async (
  shop: Shop,
  { cwd, cli, read }: Repository,
): Promise<readonly (string | undefined)[]> => {
  const rbac = readYamlObjects(join(cwd, RBAC_PATH));
  shop.cluster.apply(rbac.filter(({ kind }) => kind === 'ServiceAccount'));
  const token = shop.cluster.token('canary-rollout', listGrantedRules(rbac));
  const secrets = { KUBECONFIG: (await cli('kubeconfig -n shop', token)).stdout };
  const runs = await runWorkflow(
    parse(read(WORKFLOW_PATH)),
    { secrets, vars: WORKFLOW_VARIABLES, github: { sha: '1.4.2' } },
    {
      review: async () => true,
      shell: () => expect.unreachable('The workflow has no run step'),
      action: (inputs, isCheckedOut) =>
        shop.run({
          ...{
            bundle: join(CLI_CHECKOUT_PATH, 'dist/index.js'),
            actionFile: join(import.meta.dirname, '../../action.yml'),
            inputs,
            env: { KUBECONFIG: '' },
            timeoutMs: 100_000,
          },
          ...(isCheckedOut && { workspace: cwd }),
        }),
    },
  );
  for (const { temp } of runs) rmSync(temp, { recursive: true, force: true });
  return runs.map(({ outputs, stdout }) => (outputs['status'] === 'promoted' ? 'promoted' : stdout));
};

describe('init', () => {
  test(
    'init detects Gateway API, Prometheus and the preset read-only, and its workflow promotes',
    withLaptopAndCluster({ rps: 100 }, async (laptop, shop) => {
      shop.cluster.apply([buildService('monitoring', 'prometheus-node-exporter'), buildService('shop', 'prometheus')]);
      const repository = openRepository(laptop);

      const { code, stdout, stderr } = await repository.cli(
        'init --weights 50 --interval 1s --drain 1s --action my-org/canary-rollout@v1',
      );

      expect(code, stderr).toBe(0);
      expect(shop.cluster.calls.filter(({ verb }) => verb !== 'get' && verb !== 'list')).toEqual([]);
      await expect(`${stderr.replace(/:\d{4,5}(?=,)/, ':PORT')}${stdout}`).toMatchFileSnapshot(
        'init/golden/output.txt',
      );
      for (const path of [WORKFLOW_PATH, CONTROL_PATH, CONFIG_PATH, RBAC_PATH])
        await expect(repository.read(path)).toMatchFileSnapshot(path.replace('.github', 'init/golden'));
      expect(await runGeneratedWorkflow(shop, repository)).toEqual(['promoted']);
    }),
  );

  test(
    'init warns without request metrics, falls back to `route: replicas`, and its workflow promotes',
    withLaptopAndCluster({ objects: buildShopObjects({ route: null }), namespace: 'default' }, async (laptop, shop) => {
      await shop.ready('shop', 'checkout');
      const repository = openRepository(laptop);

      expect((await repository.cli('init')).stderr).toContain('--without-metrics');
      const { code, stderr } = await repository.cli('init --force --without-metrics --interval 1s --drain 1s');

      expect(code, stderr).toBe(0);
      expect(parse(repository.read(CONFIG_PATH))).toEqual({
        ...{ deployment: 'checkout', route: 'replicas', weights: '25, 50', interval: '1s', drain: '1s' },
      });
      expect(await runGeneratedWorkflow(shop, repository)).toEqual(['promoted']);
    }),
  );

  test(
    'init selects `preset: logs` for a Deployment without a Service, and its Role can read logs',
    withLaptopAndCluster({ objects: buildShopObjects().slice(0, 1), namespace: 'default' }, async (laptop, shop) => {
      await shop.ready('shop', 'checkout');
      const repository = openRepository(laptop);

      const { code, stderr } = await repository.cli('init --pod-logs off');

      expect(code, stderr).toBe(0);
      expect(parse(repository.read(CONFIG_PATH))).toMatchObject({ route: 'replicas', metrics: [{ preset: 'logs' }] });
      expect(repository.read(RBAC_PATH)).toContain('pods/log');
    }),
  );

  test(
    'init replaces credentials with secret references, and the `plan` command that it prints works',
    withLaptopAndCluster({ rps: 100 }, async (laptop, shop) => {
      const requests = servePodApp(shop);
      const { cli, read } = openRepository(laptop);
      const secrets = { PROMETHEUS_CREDENTIALS: 'reader:Zq7password', LOAD_API_KEY: 'Zq7key' };
      const prometheus = shop.prometheus.url.replace('//', `//${secrets.PROMETHEUS_CREDENTIALS}@`);

      const { code, stdout, stderr } = await cli(`init --prometheus ${prometheus} --load /api/a?api_key=Zq7key`);

      expect(code, stderr).toBe(0);
      expect(
        [stdout, stderr, read(WORKFLOW_PATH), read(CONTROL_PATH), read(CONFIG_PATH), read(RBAC_PATH)].join(''),
      ).not.toContain('Zq7');
      expect([...stdout.matchAll(/^ {2}gh secret set (\w+)/gm)].map(([, name]) => name)).toEqual(Object.keys(secrets));
      const [, flags] = /canary-rollout (plan .*) --as /.exec(stdout) ?? [];
      const plan = await laptop.exec(['sh', '-c', `"$@" ${flags}`, 'sh', process.execPath, CLI_PATH], secrets).done;
      expect(plan.code, plan.stderr).toBe(0);
      expect(requests.map(({ path }) => path)).toEqual(['/api/a?api_key=Zq7key']);
    }),
  );

  test(
    'init --apply sets the image in a step, and its printed check plans a canary without -n',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const kubeconfig = parse(readFileSync(shop.kubeconfigPath, 'utf8'));
      kubeconfig.contexts[0].context.namespace = 'default';
      writeFileSync(shop.kubeconfigPath, JSON.stringify(kubeconfig));
      const { cli, read } = openRepository(laptop);
      const manifest = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: buildShopObjects() });
      laptop.write('k8s/app.json', manifest);

      const { stdout } = await cli('init -n shop --apply k8s --without-metrics');
      const plan = await cli(`${/canary-rollout (plan --tag \S+) --as /.exec(stdout)?.[1]} -o json`);

      expect(JSON.parse(plan.stdout), plan.stdout).toMatchObject({ status: 'planned' });
      expect(stdout).toContain('--tag 1.4.1@sha256:');
      expect(read('k8s/app.json')).toBe(manifest);
      // The step is for GNU sed, whose `-i` differs from that of macOS.
      const script = parse(read(WORKFLOW_PATH)).jobs.release.steps[1].run.replace(' -i ', ' ');
      const edited = await laptop.exec(['bash', '-c', script], { GITHUB_SHA: 'abc' }).done;
      expect(edited.stdout.trim()).toBe(manifest.replace('checkout:1.4.1', 'checkout:abc'));
    }),
  );

  test(
    'after init, `run --tag` releases without the RBAC file and without a watchdog image',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const { cli } = openRepository(laptop);
      await cli('init --without-metrics --weights 50 --interval 1s --drain 1s --watchdog-after 45s');

      const { stdout, stderr } = await cli('run --tag 1.4.2 --yes -o json');

      expect(JSON.parse(stdout), stderr).toMatchObject({ status: 'promoted' });
      expect(stderr).toContain('no watchdog');
      expect(shop.cluster.calls.filter(({ resource }) => resource === 'jobs')).toEqual([]);
    }),
  );

  test(
    'rbac prints the files that init wrote, for a release of two services and for a second app',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const { cli, read } = openRepository(laptop);
      const items = ['web', 'api'].flatMap((name) => buildRoutedService(name, '1'));
      shop.cluster.apply(items);
      laptop.write('app.json', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
      await cli('init web,api --apply app.json --without-metrics');
      await cli('init checkout --config .github/canary/checkout.yml --without-metrics');

      expect((await cli('rbac')).stdout).toBe(read(RBAC_PATH));
      expect((await cli('rbac checkout')).stdout).toBe(read('.github/canary/checkout-rbac.yml'));
      const objects = parseAllDocuments(read(RBAC_PATH)).map((document) => document.toJS());
      expect(objects.filter(({ metadata }) => metadata.name === 'canary-watchdog')).toHaveLength(1);
      // The release has one Lease, which is named after its first Deployment.
      expect(objects.find(({ metadata }) => metadata.name === 'api-canary-watchdog').rules).toContainEqual(
        expect.objectContaining({ resources: ['leases'], resourceNames: ['canary-rollout-web'] }),
      );
    }),
  );

  const SEVERAL_DEPLOYMENTS_AND_ROUTES = [
    ...buildShopObjects(),
    ...buildShopObjects({ name: 'cart' }),
    ...buildShopObjects({ route: 'internal' }).slice(2),
  ];

  test(
    'init without a terminal lists the flags for an ambiguous choice, and writes nothing',
    withLaptopAndCluster({ objects: SEVERAL_DEPLOYMENTS_AND_ROUTES }, async (laptop) => {
      const { cli, isEmpty, read } = openRepository(laptop);

      expect(await cli('init')).toMatchObject({ code: 2, stderr: expect.stringContaining('--deployment cart') });
      expect(await cli('init checkout')).toMatchObject({
        code: 2,
        stderr: expect.stringContaining('--route httproute/internal'),
      });
      expect(await cli('init chekout')).toMatchObject({ code: 2, stderr: expect.stringContaining('checkout') });
      expect(await cli('init cart --weights 500')).toMatchObject({
        code: 2,
        stderr: expect.stringContaining('weights'),
      });
      expect(isEmpty()).toBe(true);
      expect(await cli('init checkout --route httproute/checkout,httproute/internal')).toMatchObject({ code: 0 });
      expect(parse(read(CONFIG_PATH))).toMatchObject({ route: 'httproute/checkout, httproute/internal' });
    }),
  );

  test(
    'init in a terminal prompts for the Deployment, route and load, and writes nothing on Ctrl-C',
    withLaptopAndCluster({ objects: SEVERAL_DEPLOYMENTS_AND_ROUTES }, async (laptop) => {
      const repository = openRepository(laptop);
      const ARROW_DOWN = '\x1b[B';
      const cancelledPty = laptop.terminal(['init']);
      await cancelledPty.shows(/shop\/checkout/);
      cancelledPty.type(CTRL_C);
      expect([await cancelledPty.exited, repository.isEmpty()]).toEqual([130, true]);

      const pty = laptop.terminal(['init']);
      await pty.shows(/shop\/cart[\s\S]*shop\/checkout/);
      pty.type(`${ARROW_DOWN}\r`);
      await pty.shows(/Which route[\s\S]*httproute\/internal/);
      pty.type(`${ARROW_DOWN}${ARROW_DOWN}\r`);
      await pty.shows(/Which analysis/);
      pty.type(`${ARROW_DOWN}\r`);
      await pty.shows(/Which path/);
      pty.type('cart\r');

      expect(await pty.exited, pty.text()).toBe(0);
      expect(parse(repository.read(CONFIG_PATH))).toMatchObject({
        deployment: 'checkout',
        route: 'httproute/internal',
        load: '/cart',
      });
    }),
  );

  test(
    'init overwrites files only with --force, and keeps secrets out of them',
    withLaptopAndCluster({}, async (laptop) => {
      const { cli, cwd, read } = openRepository(laptop);
      mkdirSync(join(cwd, '.github/workflows'), { recursive: true });
      writeFileSync(join(cwd, WORKFLOW_PATH), 'mine');
      writeFileSync(join(cwd, 'token'), 'xoxb-0123456789-secret');

      expect(await cli('init')).toMatchObject({ code: 2, stderr: expect.stringContaining(WORKFLOW_PATH) });
      expect([read(WORKFLOW_PATH), existsSync(join(cwd, CONFIG_PATH))]).toEqual(['mine', false]);
      const forcedRun = await cli(
        'init --force --slack-token-file token --slack-channel C0123456789 --config .github/canary/web.yml',
      );

      expect(forcedRun.code, forcedRun.stderr).toBe(0);
      expect(parse(read(WORKFLOW_PATH)).jobs.release.steps[1].with).toMatchObject({
        config: '.github/canary/web.yml',
        'slack-token': expect.stringContaining('secrets.SLACK_TOKEN'),
      });
      const { command, plan } = parse(read(CONTROL_PATH)).jobs;
      expect([command, plan].map(({ steps }) => 'slack-token' in steps[1].with)).toEqual([true, false]);
      expect(
        [WORKFLOW_PATH, CONTROL_PATH, '.github/canary/web.yml', '.github/canary/web-rbac.yml'].map(read).join(''),
      ).not.toContain('xoxb');
    }),
  );
});

const isGrantedByRbacYaml = (yaml: string, verb: string, group: string, resource: string): boolean => {
  const rules = listGrantedRules(parseAllDocuments(yaml).map((document) => document.toJS()));
  return isAllowedByRbac({ user: '', rules }, { verb, group, resource, name: '', namespace: 'shop' });
};

describe('rbac', () => {
  test(
    'rbac reads the config file, and grants write access only to the kinds that the release uses',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const { cli, cwd } = openRepository(laptop);
      mkdirSync(join(cwd, '.github'));
      writeFileSync(join(cwd, CONFIG_PATH), 'deployment: checkout\nchecks: [/healthz]\n');
      const spec = { selector: { matchLabels: { app: 'checkout' } }, minAvailable: 1 };
      shop.cluster.apply([
        {
          apiVersion: 'policy/v1',
          kind: 'PodDisruptionBudget',
          metadata: { name: 'checkout', namespace: 'shop' },
          spec,
        },
      ]);

      const { code, stdout, stderr } = await cli('rbac');

      expect(code, stderr).toBe(0);
      expect({
        route: isGrantedByRbacYaml(stdout, 'patch', 'gateway.networking.k8s.io', 'httproutes'),
        checks: isGrantedByRbacYaml(stdout, 'get', '', 'pods/proxy'),
        copy: isGrantedByRbacYaml(stdout, 'create', 'policy', 'poddisruptionbudgets'),
        listPolicies: isGrantedByRbacYaml(stdout, 'list', 'networking.k8s.io', 'networkpolicies'),
        createPolicies: isGrantedByRbacYaml(stdout, 'create', 'networking.k8s.io', 'networkpolicies'),
        otherRoute: isGrantedByRbacYaml(stdout, 'patch', 'networking.k8s.io', 'ingresses'),
      }).toEqual({
        route: true,
        checks: true,
        copy: true,
        listPolicies: true,
        createPolicies: false,
        otherRoute: false,
      });
    }),
  );

  test(
    'rbac covers the route of each of several Deployments',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const { cli, cwd } = openRepository(laptop);
      const items = ['web', 'api'].flatMap((name) => buildRoutedService(name, '1'));
      shop.cluster.apply(items);
      writeFileSync(join(cwd, 'app.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));

      const { code, stdout, stderr } = await cli('rbac web,api -n shop --apply app.json');

      expect(code, stderr).toBe(0);
      expect(isGrantedByRbacYaml(stdout, 'patch', 'gateway.networking.k8s.io', 'httproutes')).toBe(true);
    }),
  );

  test("rbac --offline needs no cluster, and covers Istio's policies for an Istio route", () =>
    runOnLaptop({}, async (laptop) => {
      const { cli } = openRepository(laptop);

      const { code, stdout, stderr } = await cli('rbac checkout -n shop --route virtualservice/checkout --offline');

      expect(code, stderr).toBe(0);
      await expect(stdout).toMatchFileSnapshot('init/golden/offline-istio.yml');
      for (const resource of ['authorizationpolicies', 'peerauthentications'])
        expect(isGrantedByRbacYaml(stdout, 'list', 'security.istio.io', resource)).toBe(true);
      expect(await cli('rbac checkout -n shop --offline')).toMatchObject({ code: 2, stdout: '' });
    }));
});

test(
  "kubeconfig uses the piped token instead of the user's own, and fails without one",
  withLaptopAndCluster({}, async (laptop) => {
    const { cli } = openRepository(laptop);

    expect(parse((await cli('kubeconfig', 'a.b.c\n')).stdout).users).toEqual([
      { name: 'canary-rollout', user: { token: 'a.b.c' } },
    ]);
    expect(await cli('kubeconfig')).toMatchObject({ code: 2, stdout: '' });
  }),
);
