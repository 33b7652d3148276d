// Runs the workflows that `init` writes, with only the permissions of its RBAC file.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { formatManifests, openInitRepository, WORKFLOW_VARIABLES } from '../../cli/init-repository.ts';
import { ALL_ROUTER_CASES } from '../../e2e/suites/routers/cases/index.ts';
import { listGrantedRules, readYamlObjects } from '../../sandbox/examples/folder.ts';
import { runWorkflow } from '../../sandbox/examples/jobs.ts';
import { buildPullRequestEvent, buildPushEvent } from '../../sandbox/github/events.ts';
import { buildRoutedService } from '../../sandbox/manifests.ts';
import type { RunEvent } from '../../sandbox/runner/index.ts';
import { readRouteWeights, readShopStableImage } from '../harness/rollout-control.ts';
import {
  ACTION_FILE,
  BUNDLE_PATH,
  expectCleanedUp,
  inShop,
  type Shop,
  STABLE_IMAGE,
  type StepInputs,
} from '../harness/shop.ts';

const SHA = 'f3a91c2b7d4e5f60718293a4b5c6d7e8f9012345';
const PUSH = buildPushEvent(SHA);
const PULL_REQUEST = buildPullRequestEvent({ number: 7, headSha: SHA });
const WITH_PULL = { github: { pulls: [{ number: 7, headSha: SHA }] } };
const buildDispatch = (command: string): RunEvent => ({ name: 'workflow_dispatch', payload: { inputs: { command } } });

/** Runs `init` and its printed steps. `trigger` returns the status of each of the action's steps, then each script. */
const setUpRepository = async (shop: Shop, flags: StepInputs = {}, files: StepInputs = {}, options = {}) => {
  const repository = openInitRepository(shop, files);
  const { workspace, init, read } = repository;
  const { code, output } = await init({ weights: '50', interval: '20s', drain: '1s', ...flags }, options);
  expect(code, output).toBe(0);
  const rbac = readYamlObjects(join(workspace, '.github/canary-rbac.yml'));
  shop.cluster.apply(rbac.filter(({ kind }) => kind === 'ServiceAccount'));
  const secrets = { KUBECONFIG: shop.cluster.kubeconfig(shop.cluster.token('canary-rollout', listGrantedRules(rbac))) };
  const vars = { ...WORKFLOW_VARIABLES };
  const summaries: string[] = [];
  const trigger = async (name: string, event: RunEvent): Promise<readonly string[]> => {
    const github = { sha: SHA, repository: 'acme/checkout', event_name: event.name, event: event.payload };
    const contexts = { secrets, github, vars, inputs: Object(event.payload).inputs };
    const steps: string[] = [];
    await runWorkflow(parse(read(`workflows/${name}.yml`)), contexts, {
      review: async () => true,
      shell: (script) => {
        steps.push(script.trim().split('\n').at(-1) ?? '');
        return { code: 0, stdout: '', outputs: {} };
      },
      action: async (inputs) => {
        const env = {
          KUBECONFIG: '',
          GITHUB_WORKFLOW_REF: `acme/checkout/.github/workflows/${name}.yml@refs/heads/main`,
        };
        const run = await shop.run({
          bundle: BUNDLE_PATH,
          actionFile: ACTION_FILE,
          inputs,
          event,
          env,
          workspace,
          timeoutMs: 600_000,
        });
        rmSync(run.temp, { recursive: true, force: true });
        steps.push(run.outputs['status'] ?? '');
        summaries.push(run.summary);
        return run;
      },
    });
    return steps;
  };
  const expectSteps = async (name: string, event: RunEvent, steps: readonly unknown[]): Promise<void> =>
    expect(await trigger(name, event), summaries.at(-1)).toEqual(steps);
  return { ...repository, output, summaries, vars, expectSteps };
};

describe('`require-analysis`', () => {
  const WITH_METRICS = { withoutMetrics: false };
  const FLAGGER = {
    ownerReferences: [{ apiVersion: 'flagger.app/v1beta1', kind: 'Canary', name: 'checkout', uid: '1' }],
  };

  test(
    'binds the release and its plan if metrics were found, but not the rollback',
    inShop({ ...WITH_PULL, rps: 100 }, async (shop) => {
      const { read, expectSteps } = await setUpRepository(shop, { interval: '1s' }, {}, WITH_METRICS);

      expect(read('canary.yml')).not.toContain('require-analysis');
      for (const path of ['workflows/release-checkout.yml', 'workflows/control-checkout.yml'])
        await expect(read(path)).toMatchFileSnapshot(`../../cli/init/golden/${path}`);
      await expectSteps('release-checkout', PUSH, ['promoted']);
    }),
  );

  test.for([
    ['for the logs fallback', {}, {}, {}, 'logs'],
    ['for a dry-run analysis', { rps: 100 }, { mode: 'dry-run' }, {}, 'auto'],
    ['under Flagger', { rps: 100 }, {}, FLAGGER, 'auto'],
  ] as const)('is left out %s', ([, options, flags, metadata, preset]) =>
    inShop(options, async (shop) => {
      const stable = shop.object('Deployment', 'checkout');
      shop.cluster.apply([{ ...stable, metadata: { ...stable.metadata, ...metadata } }]);
      const { read } = await setUpRepository(shop, flags, {}, WITH_METRICS);

      expect(parse(read('canary.yml')).metrics).toEqual([{ preset }]);
      expect(read('canary.yml') + read('workflows/release-checkout.yml')).not.toContain('require-analysis');
    })(),
  );

  test(
    'binds only the service with metrics, if another has none',
    inShop({ ...WITH_PULL, rps: 100 }, async (shop) => {
      shop.cluster.apply(buildRoutedService('api', '1'));
      await shop.ready('shop', 'api');
      const checkout = { ...shop.object('Deployment', 'checkout'), metadata: { name: 'checkout' } };
      const files = { 'app.yaml': formatManifests([checkout, ...buildRoutedService('api', '2')]) };
      const flags = { deployment: 'checkout,api', apply: 'app.yaml' };
      const { read, expectSteps } = await setUpRepository(shop, flags, files, WITH_METRICS);

      const { services } = parse(read('canary.yml'));
      expect([services.checkout['require-analysis'], services.api['require-analysis']]).toEqual([true, undefined]);
      await expectSteps('control-checkout', PULL_REQUEST, expect.arrayContaining(['planned']));
    }),
  );
});

describe('the control workflow', () => {
  test(
    'its fast rollback skips the analysis',
    inShop(WITH_PULL, async (shop) => {
      const { expectSteps, summaries } = await setUpRepository(shop);
      const payload = { inputs: { command: 'rollback', 'skip-analysis': true } };
      await expectSteps('release-checkout', PUSH, ['promoted']);

      await expectSteps('control-checkout', { name: 'workflow_dispatch', payload }, ['promoted']);

      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      expect(summaries.at(-1)).toContain('`skip-analysis` is set');
    }),
  );

  test(
    'it plans a pull request, and rolls back a promoted release',
    inShop(WITH_PULL, async (shop) => {
      const { expectSteps } = await setUpRepository(shop);

      await expectSteps('control-checkout', PULL_REQUEST, ['planned']);
      await expectSteps('release-checkout', PUSH, ['promoted']);
      await expectSteps('control-checkout', buildDispatch('rollback'), ['promoted']);

      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      expect(
        shop.cluster.writes().filter(({ verb, resource }) => verb === 'create' && resource === 'jobs'),
      ).toHaveLength(2);
    }),
  );

  test(
    'during a release, a pull request stays green and an abort stops the release',
    inShop(WITH_PULL, async (shop) => {
      const { expectSteps, read } = await setUpRepository(shop);
      const release = expectSteps('release-checkout', PUSH, ['aborted']);
      await shop.until('the first weight', () => readRouteWeights(shop)[1] === 50);

      await expectSteps('control-checkout', PULL_REQUEST, ['rejected']);
      await expectSteps('control-checkout', buildDispatch('abort'), ['accepted']);

      await release;
      await expectCleanedUp(shop);
      expect(read('workflows/control-checkout.yml')).not.toContain('concurrency:');
    }),
  );

  test(
    'a broken config fails the pull request, and forks and Dependabot run nothing',
    inShop(WITH_PULL, async (shop) => {
      const { expectSteps, workspace } = await setUpRepository(shop);
      const openedBy = (login: string, repository: string): RunEvent => ({
        name: 'pull_request',
        payload: { pull_request: { user: { login }, head: { repo: { full_name: repository } } } },
      });
      rmSync(join(workspace, '.github/canary.yml'));

      await expectSteps('control-checkout', PULL_REQUEST, ['rejected', 'exit 1']);
      expect(shop.github.statuses).toEqual([]);
      await expectSteps('control-checkout', openedBy('mona', 'mona/checkout'), []);
      await expectSteps('control-checkout', openedBy('dependabot[bot]', 'acme/checkout'), []);
    }),
  );

  const buildServices = (tag: string) => ['web', 'api'].flatMap((name) => buildRoutedService(name, tag));

  test(
    'it rolls back a release of two services from manifests',
    inShop({ objects: buildServices('1') }, async (shop) => {
      for (const name of ['web', 'api']) await shop.ready('shop', name);
      const files = { 'app.yaml': formatManifests(buildServices('2')) };
      const { expectSteps } = await setUpRepository(shop, { deployment: 'web,api', apply: 'app.yaml' }, files);

      await expectSteps('release-web', PUSH, [
        expect.stringContaining('api:$GITHUB_SHA'),
        expect.stringContaining('web:$GITHUB_SHA'),
        'promoted',
      ]);
      await expectSteps('control-web', buildDispatch('rollback'), ['promoted']);

      for (const name of ['web', 'api'])
        expect(JSON.stringify(shop.object('Deployment', name).spec)).toContain(`${name}:1"`);
    }),
  );
});

describe('the watchdog', () => {
  test.for(ALL_ROUTER_CASES.filter(({ name }) => ['nginx', 'skipper', 'servicesplitter'].includes(name)))(
    'with $name, init writes the Role that the plan asks for',
    ({ objects, route, mockStatus, watched }) => {
      const withStatus = objects('shop').map((object) =>
        mockStatus && watched.includes(object.kind) ? { ...object, status: mockStatus(object) } : object,
      );
      return inShop({ ...WITH_PULL, objects: withStatus }, async (shop) => {
        await shop.ready('shop', 'checkout');
        const { expectSteps, summaries, read } = await setUpRepository(shop, { deployment: 'checkout', route });

        await expectSteps('control-checkout', PULL_REQUEST, ['planned']);

        const [, role = 'no Role'] =
          /permissions of the watchdog.*?```yaml\n(.*?)\n*```/s.exec(summaries.join('')) ?? [];
        expect(read('canary-rbac.yml')).toContain(role);
      })();
    },
  );

  test(
    "without its image's variable, an abort works and a release is rejected",
    inShop(WITH_PULL, async (shop) => {
      const { expectSteps, vars } = await setUpRepository(shop, { weights: '20, 50', until: '20' });
      await expectSteps('release-checkout', PUSH, ['paused']);
      vars.CANARY_WATCHDOG_IMAGE = '';

      await expectSteps('control-checkout', buildDispatch('abort'), ['aborted']);
      await expectSteps('release-checkout', PUSH, ['rejected']);
    }),
  );
});

test.for([
  ['Argo CD', { 'argocd.argoproj.io/instance': 'shop' }],
  ['a Flux Kustomization', { 'kustomize.toolkit.fluxcd.io/name': 'shop' }],
  [
    'a Flux HelmRelease',
    { 'helm.toolkit.fluxcd.io/name': 'shop', 'helm.toolkit.fluxcd.io/driftDetection': 'disabled' },
  ],
] as const)("under %s, the workflow ends at the verdict, and fails until it has the team's deploy step", ([, labels]) =>
  inShop(WITH_PULL, async (shop) => {
    const stable = shop.object('Deployment', 'checkout');
    shop.cluster.apply([{ ...stable, metadata: { ...stable.metadata, labels } }]);
    const { expectSteps, read, output } = await setUpRepository(shop);

    await expectSteps('control-checkout', PULL_REQUEST, ['planned']);
    await expectSteps('release-checkout', PUSH, ['passed', 'exit 1']);

    expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
    expect(output).toContain('ignores the weights');
    for (const name of ['release', 'control'])
      await expect(read(`workflows/${name}-checkout.yml`)).toMatchFileSnapshot(
        `../../cli/init/golden/workflows/${name}-gitops.yml`,
      );
  })(),
);
