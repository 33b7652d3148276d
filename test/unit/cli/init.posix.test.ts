// `init`, `rbac` and `kubeconfig` as real processes against the sandbox.

import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import type { Shop } from '../../acceptance/shop.ts';
import { isAllowed } from '../../sandbox/cluster/access.ts';
import { grantedRules, objectsIn } from '../../sandbox/examples/folder.ts';
import { runWorkflow } from '../../sandbox/examples/jobs.ts';
import { serveApp } from '../../sandbox/pod-app.ts';
import { shopObjects } from '../../sandbox/shop.ts';
import { CHECKOUT, type Finished, type Laptop, onLaptop, withCluster } from './laptop.ts';
import { CTRL_C } from './pty.ts';

const BIN = join(CHECKOUT, 'bin/canary-rollout.cjs');
const [WORKFLOW, CONFIG, RBAC] = [
  '.github/workflows/release-checkout.yml',
  '.github/canary.yml',
  '.github/canary-rbac.yml',
] as const;

const service = (namespace: string, name: string): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace },
  spec: { ports: [{ name: 'web', port: 9090 }] },
});

/** The laptop's repository. */
const repositoryOf = (laptop: Laptop) => {
  const cwd = laptop.folder;
  const cli = (args: string, stdin = ''): Promise<Finished> =>
    laptop.exec(['sh', '-c', 'printf %s "$STDIN" | "$@"', 'sh', process.execPath, BIN, ...args.split(' ')], {
      STDIN: stdin,
    }).done;
  const read = (path: string): string => readFileSync(join(cwd, path), 'utf8');
  return { cwd, cli, read, isEmpty: () => !existsSync(join(cwd, '.github')) };
};

type Repository = ReturnType<typeof repositoryOf>;

/** Applies the RBAC file, stores the kubeconfig, and pushes the commit `1.4.2`. */
const playWorkflow = async (shop: Shop, { cwd, cli, read }: Repository): Promise<readonly (string | undefined)[]> => {
  const token = shop.cluster.token('canary-rollout', grantedRules(objectsIn(join(cwd, RBAC))));
  const secrets = { KUBECONFIG: (await cli('kubeconfig -n shop', token)).stdout };
  const runs = await runWorkflow(
    parse(read(WORKFLOW)),
    { secrets, github: { sha: '1.4.2' } },
    {
      review: async () => true,
      shell: () => expect.unreachable('The workflow has no run step'),
      action: (inputs, isCheckedOut) =>
        shop.run({
          ...{
            bundle: join(CHECKOUT, 'dist/index.js'),
            actionFile: join(import.meta.dirname, '../../../action.yml'),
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
    'finds Gateway API, Prometheus and the preset, only reads, and its workflow promotes on the first run',
    withCluster({ rps: 100 }, async (laptop, shop) => {
      shop.cluster.apply([service('monitoring', 'prometheus-node-exporter'), service('shop', 'prometheus')]);
      const repository = repositoryOf(laptop);

      const { code, stdout, stderr } = await repository.cli('init --weights 50 --interval 1s --drain 1s');

      expect(code, stderr).toBe(0);
      expect(shop.cluster.calls.filter(({ verb }) => verb !== 'get' && verb !== 'list')).toEqual([]);
      await expect(`${stderr.replace(/:\d{4,5}(?=,)/, ':PORT')}${stdout}`).toMatchFileSnapshot(
        'init/golden/output.txt',
      );
      for (const path of [WORKFLOW, CONFIG, RBAC])
        await expect(repository.read(path)).toMatchFileSnapshot(path.replace('.github', 'init/golden'));
      expect(await playWorkflow(shop, repository)).toEqual(['promoted']);
    }),
  );

  test(
    'without a router or request metrics, warns, picks weights that the pods can give, and its workflow promotes on the first run',
    withCluster({ objects: shopObjects({ route: null }), namespace: 'default' }, async (laptop, shop) => {
      await shop.ready('shop', 'checkout');
      const repository = repositoryOf(laptop);

      expect((await repository.cli('init')).stderr).toContain('--without-metrics');
      const { code, stderr } = await repository.cli('init --force --without-metrics --interval 1s --drain 1s');

      expect(code, stderr).toBe(0);
      expect(parse(repository.read(CONFIG))).toEqual({
        ...{ deployment: 'checkout', route: 'replicas', weights: '25, 50', interval: '1s', drain: '1s' },
      });
      expect(await playWorkflow(shop, repository)).toEqual(['promoted']);
    }),
  );

  test(
    'writes references for credentials, and the plan that it prints passes with them in the environment',
    withCluster({ rps: 100 }, async (laptop, shop) => {
      const served = serveApp(shop);
      const { cli, read } = repositoryOf(laptop);
      const secrets = { PROMETHEUS_CREDENTIALS: 'reader:Zq7password', LOAD_API_KEY: 'Zq7key' };
      const prometheus = shop.prometheus.url.replace('//', `//${secrets.PROMETHEUS_CREDENTIALS}@`);

      const { code, stdout, stderr } = await cli(`init --prometheus ${prometheus} --load /api/a?api_key=Zq7key`);

      expect(code, stderr).toBe(0);
      expect([stdout, stderr, read(WORKFLOW), read(CONFIG), read(RBAC)].join('')).not.toContain('Zq7');
      expect([...stdout.matchAll(/^ {2}gh secret set (\w+)/gm)].map(([, name]) => name)).toEqual(Object.keys(secrets));
      const [, flags] = /canary-rollout (plan .*) --as /.exec(stdout) ?? [];
      const plan = await laptop.exec(['sh', '-c', `"$@" ${flags}`, 'sh', process.execPath, BIN], secrets).done;
      expect(plan.code, plan.stderr).toBe(0);
      expect(served.map(({ path }) => path)).toEqual(['/api/a?api_key=Zq7key']);
    }),
  );

  const SEVERAL = [...shopObjects(), ...shopObjects({ name: 'cart' }), ...shopObjects({ route: 'internal' }).slice(2)];

  test(
    'without a terminal, lists the flags for each choice and writes nothing',
    withCluster({ objects: SEVERAL }, async (laptop) => {
      const { cli, isEmpty, read } = repositoryOf(laptop);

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
      expect(parse(read(CONFIG))).toMatchObject({ route: 'httproute/checkout, httproute/internal' });
    }),
  );

  test(
    'in a terminal, asks where there are several, and Ctrl-C writes nothing',
    withCluster({ objects: SEVERAL }, async (laptop) => {
      const repository = repositoryOf(laptop);
      const DOWN = '\x1b[B';
      const cancelled = laptop.terminal(['init']);
      await cancelled.shows(/shop\/checkout/);
      cancelled.type(CTRL_C);
      expect([await cancelled.exited, repository.isEmpty()]).toEqual([130, true]);

      const pty = laptop.terminal(['init']);
      await pty.shows(/shop\/cart[\s\S]*shop\/checkout/);
      pty.type(`${DOWN}\r`);
      await pty.shows(/Which route[\s\S]*httproute\/internal/);
      pty.type(`${DOWN}${DOWN}\r`);

      expect(await pty.exited, pty.text()).toBe(0);
      expect(parse(repository.read(CONFIG))).toMatchObject({ deployment: 'checkout', route: 'httproute/internal' });
    }),
  );

  test(
    'overwrites no file without --force, and keeps secrets out of the files',
    withCluster({}, async (laptop) => {
      const { cli, cwd, read } = repositoryOf(laptop);
      mkdirSync(join(cwd, '.github/workflows'), { recursive: true });
      writeFileSync(join(cwd, WORKFLOW), 'mine');
      writeFileSync(join(cwd, 'token'), 'xoxb-0123456789-secret');

      expect(await cli('init')).toMatchObject({ code: 2, stderr: expect.stringContaining(WORKFLOW) });
      expect([read(WORKFLOW), existsSync(join(cwd, CONFIG))]).toEqual(['mine', false]);
      const forced = await cli(
        'init --force --slack-token-file token --slack-channel C0123456789 --config .github/canary/web.yml',
      );

      expect(forced.code, forced.stderr).toBe(0);
      expect(parse(read(WORKFLOW)).jobs.release.steps[1].with).toMatchObject({
        config: '.github/canary/web.yml',
        'slack-token': expect.stringContaining('secrets.SLACK_TOKEN'),
      });
      expect([WORKFLOW, '.github/canary/web.yml', '.github/canary/web-rbac.yml'].map(read).join('')).not.toContain(
        'xoxb',
      );
    }),
  );
});

const allows = (yaml: string, verb: string, group: string, resource: string): boolean => {
  const rules = grantedRules(parseAllDocuments(yaml).map((one) => one.toJS()));
  return isAllowed({ user: '', rules }, { verb, group, resource, name: '', namespace: 'shop' });
};

describe('rbac', () => {
  test(
    'reads the config file, and grants writes only on the kinds that the release has',
    withCluster({}, async (laptop, shop) => {
      const { cli, cwd } = repositoryOf(laptop);
      mkdirSync(join(cwd, '.github'));
      writeFileSync(join(cwd, CONFIG), 'deployment: checkout\nchecks: [/healthz]\n');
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
        route: allows(stdout, 'patch', 'gateway.networking.k8s.io', 'httproutes'),
        checks: allows(stdout, 'get', '', 'pods/proxy'),
        copy: allows(stdout, 'create', 'policy', 'poddisruptionbudgets'),
        listPolicies: allows(stdout, 'list', 'networking.k8s.io', 'networkpolicies'),
        createPolicies: allows(stdout, 'create', 'networking.k8s.io', 'networkpolicies'),
        otherRoute: allows(stdout, 'patch', 'networking.k8s.io', 'ingresses'),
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

  test("--offline needs no cluster, and covers Istio's policies for an Istio route", () =>
    onLaptop({}, async (laptop) => {
      const { cli } = repositoryOf(laptop);

      const { code, stdout, stderr } = await cli('rbac checkout -n shop --route virtualservice/checkout --offline');

      expect(code, stderr).toBe(0);
      await expect(stdout).toMatchFileSnapshot('init/golden/offline-istio.yml');
      for (const resource of ['authorizationpolicies', 'peerauthentications'])
        expect(allows(stdout, 'list', 'security.istio.io', resource)).toBe(true);
      expect(await cli('rbac checkout -n shop --offline')).toMatchObject({ code: 2, stdout: '' });
    }));
});

test(
  "kubeconfig has the piped token and not the user's own, and prints nothing without one",
  withCluster({}, async (laptop) => {
    const { cli } = repositoryOf(laptop);

    expect(parse((await cli('kubeconfig', 'a.b.c\n')).stdout).users).toEqual([
      { name: 'canary-rollout', user: { token: 'a.b.c' } },
    ]);
    expect(await cli('kubeconfig')).toMatchObject({ code: 2, stdout: '' });
  }),
);
