// Tests a step that releases several Deployments with one verdict.
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { viewSpec } from '../../sandbox/cluster/objects.ts';
import {
  buildConfigMapManifest,
  buildDeploymentManifest,
  buildManifest,
  buildRoutedService,
  buildRouteManifest,
  buildServiceManifest,
} from '../../sandbox/manifests.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import {
  buildGroupRelease,
  expectGroupOnVersion,
  GROUP_SERVICES,
  inGroupShop,
  readGroupCanaryWeights,
} from '../harness/group-shop.ts';
import { waitMs } from '../harness/lifecycle.ts';
import { expectStatus, startShopRelease } from '../harness/rollout-control.ts';
import { cloneSpec, expectRejected } from '../harness/shop.ts';
import { expectTeamCleanedUp, inTeam } from '../harness/team.ts';

const ANALYSED = { metrics: ERRORS_METRIC, weights: '20, 50', interval: '15s' };

test('migrates once, promotes all, and rolls all back on request', () =>
  inGroupShop('apply', async (team) => {
    const release = await team.deploy(buildGroupRelease('2'), ANALYSED);

    expectStatus(release, 'promoted', 'completed', 0);
    expect(release.result.services?.map(({ steps }) => steps.length)).toEqual([2, 2, 2]);
    expect(team.jobs).toEqual(['registry.example/migrate:2']);
    expectGroupOnVersion(team, '2');
    expectStatus(await team.deploy(buildGroupRelease('2')), 'unchanged', 'already-running', 0);

    const rollback = await team.deploy(buildGroupRelease('2'), {
      command: 'rollback',
      deployment: 'admin, api, web',
    });
    expectStatus(rollback, 'promoted', 'completed', 0);
    expect(rollback.result.services).toHaveLength(3);
    expectGroupOnVersion(team, '1');
  }));

test('keeps all on the old version if one service of a chart fails its analysis', () =>
  inGroupShop('helm', async (team) => {
    const release = await team.deploy(buildGroupRelease('2', { api: '2-bad50' }), ANALYSED);

    expectStatus(release, 'rolled-back', 'metric-failed', 1);
    expectGroupOnVersion(team, '1');
  }));

test('gives a canary only to the Deployments that change', () =>
  inGroupShop('helm', async (team) => {
    const release = await team.deploy(buildGroupRelease('1', { api: '2' }));

    expect(release.result.services, release.stdout).toMatchObject([
      { status: 'promoted', rollout: { deployment: 'api' } },
    ]);
    expect(team.readTags(...GROUP_SERVICES)).toEqual(['1', '2', '1']);
    expectTeamCleanedUp(team);
  }));

test('starts a new service between the migration and the canaries, and releases it after a failed attempt', () =>
  inGroupShop('helm', async (team) => {
    const container = { image: 'registry.example/web:2', envFrom: [{ configMapRef: { name: 'settings' } }] };
    const deploy = (api: string) =>
      team.deploy([...buildGroupRelease('2', { api }), ...buildRoutedService('search', '2', { container })], {
        deployment: 'search, web, api, admin',
      });

    expectStatus(await deploy('2-crash'), 'rolled-back', 'canary-not-ready', 1);
    const created = team.cluster.calls.filter(
      ({ verb, resource, dryRun }) => verb === 'create' && !dryRun && ['jobs', 'deployments'].includes(resource),
    );
    expect(created.slice(0, 2)).toMatchObject(['migrate', 'search'].map((name) => ({ body: { metadata: { name } } })));

    expectStatus(await deploy('2'), 'promoted', 'completed', 0);
    expect(team.readModes('search')).toEqual(['2']);
    expectGroupOnVersion(team, '2');
  }));

test('warns of a service that is not named, and fails a later step for it', () =>
  inGroupShop('apply', async (team) => {
    const objects = buildGroupRelease('2');
    const first = await team.deploy(objects, { deployment: 'web' });
    expectFinding(first, 'service-without-canary', 'warning', 'api, admin');
    expect(first.summary).toContain('deployment: web, api, admin');

    const second = await team.deploy(objects, { deployment: 'api' });
    expect(second.code).toBe(1);
    expectFinding(second, 'released-without-canary', 'error');
    expect((await team.deploy(objects, { deployment: 'api', allow: 'released-without-canary' })).code).toBe(0);

    const merged = await team.deploy(objects);
    expectStatus(merged, 'unchanged', 'already-running', 0);
    expectFinding(merged, 'released-without-canary', 'warning', 'Deployment api');
  }));

test('no weight rises until the slowest service has passed its step', () =>
  inGroupShop('apply', async (team) => {
    team.writeConfigFile({
      interval: '2s',
      weights: '20, 50',
      services: { api: { interval: '2m' }, admin: { route: 'replicas' } },
    });
    const running = startShopRelease(team, { ...team.toInputs(buildGroupRelease('2')), interval: '', weights: '' });
    await waitMs(100_000);
    expect(readGroupCanaryWeights(team)).toEqual([20, 20, 0]);

    expectStatus(await running.ended, 'promoted', 'completed', 0);
    expectGroupOnVersion(team, '2');
  }));

test("analyses each service with its own metrics, and reports under the first one's name", () =>
  inGroupShop('apply', async (team) => {
    team.writeConfigFile({ services: { api: { metrics: parse(ERRORS_METRIC) } } });
    const inputs = { interval: '30s', 'commit-status': 'true' };
    const release = await team.deploy(buildGroupRelease('2', { api: '2-bad50' }), inputs);

    expectStatus(release, 'rolled-back', 'metric-failed', 1);
    expect(release.result.services?.map(({ steps }) => steps[0]?.metrics.map(({ name }) => name))).toEqual([
      ['http: failures', 'http: latency'],
      ['errors'],
      ['http: failures', 'http: latency'],
    ]);
    expect(release.result.reason).toMatch(/^api: /);
    expect(new Set(team.github.statuses.map(({ context }) => context))).toEqual(new Set(['canary-rollout/shop/web']));
    for (const name of GROUP_SERVICES) expect(release.summary).toContain(`| \`${name}\` |`);
    expect(release.result.services?.map(({ steps }) => steps[0]?.verdict === 'failed')).toEqual([false, true, false]);
  }));

test("a service's error rate says when requests during a pause were not counted", () =>
  inGroupShop('apply', async (team) => {
    await team.deploy(buildGroupRelease('2'), { ...ANALYSED, until: '20' });
    await waitMs(120_000);

    const abort = await team.release({ command: 'abort', prometheus: '' });

    expect(abort.result.harm?.isLowerBound).toBe(true);
    expect(abort.summary).toMatch(/\| `api` \|.* of those counted \|/);
  }));

test('releases services that share one route', () => {
  const names = ['web', 'api', 'admin', 'cart', 'search', 'mail'];
  const rules = names.map((name) => ({
    matches: [{ path: { type: 'PathPrefix', value: name === 'web' ? '/' : `/${name}` } }],
    backendRefs: [{ name, port: 80 }],
  }));
  const route = buildRouteManifest('web');
  const others = [{ ...route, spec: { ...(route.spec as object), rules } }];
  const build = (tag: string) =>
    names.flatMap((name) => [buildDeploymentManifest(name, tag), buildServiceManifest(name)]);
  return inTeam({ tool: 'apply', installed: build('1'), others }, async (team) => {
    const before = cloneSpec(team.object('HTTPRoute', 'web'));

    expectStatus(await team.deploy(build('2'), { deployment: names.join('\n') }), 'promoted', 'completed', 0);
    expect(team.object('HTTPRoute', 'web').spec).toEqual(before);
    expectTeamCleanedUp(team);
  });
});

test('lets the canaries call each other through the copies of a NetworkPolicy', () =>
  inGroupShop('apply', async (team) => {
    const from = ['web', 'admin'].map((app) => ({ podSelector: { matchLabels: { app } } }));
    const spec = { podSelector: { matchLabels: { app: 'api' } }, ingress: [{ from }] };
    team.cluster.apply([buildManifest('networking.k8s.io/v1', 'NetworkPolicy', 'api', { spec })]);
    expectStatus(await team.deploy(buildGroupRelease('2'), { until: '50' }), 'paused', 'paused', 0);

    const allowed = team.cluster.list('networking.k8s.io/v1', 'NetworkPolicy', 'shop').flatMap((policy) => {
      const { podSelector, ingress } = viewSpec<typeof spec>(policy);
      return ingress.flatMap((rule) =>
        rule.from.map((peer) => `${peer.podSelector.matchLabels.app}>${podSelector.matchLabels.app}`),
      );
    });
    const clients = ['web', 'web-canary', 'admin', 'admin-canary'];
    expect(new Set(allowed)).toEqual(new Set(clients.flatMap((client) => [`${client}>api`, `${client}>api-canary`])));
  }));

test('rejects all if one fails its pre-flight checks, and a plan writes nothing', () =>
  inGroupShop('apply', async (team) => {
    const plan = await team.deploy(buildGroupRelease('2'), { command: 'plan' });
    expect(plan.result.services?.map(({ status }) => status)).toEqual(['planned', 'planned', 'planned']);

    team.writeConfigFile({ services: { admin: { route: 'httproute/missing' } } });
    expectRejected(team, await team.deploy(buildGroupRelease('2')), 'route-not-found');
  }));

test('rejects a release-wide key that differs, and warns of an override that an input hides', () =>
  inGroupShop('apply', async (team) => {
    team.writeConfigFile({ services: { admin: { namespace: 'other', 'on-cancel': 'keep' } } });
    const release = await team.deploy(buildGroupRelease('2'));

    expectRejected(team, release, 'invalid-config');
    expectFinding(release, 'conflicting-inputs', 'error', 'on-cancel');
    expectFinding(release, 'service-override-hidden', 'warning', 'services.admin.namespace');
  }));

test('names another reader of shared config, whose own step then tests it', () => {
  const build = (name: string, MODE: string) => [
    buildConfigMapManifest('shared', { MODE }),
    ...buildRoutedService(name, '1', { container: { envFrom: [{ configMapRef: { name: 'shared' } }] } }),
  ];
  return inTeam(
    { tool: 'apply', installed: [...build('web', 'old'), ...build('cart', 'old').slice(1)] },
    async (team) => {
      expectFinding(
        await team.deploy(build('web', 'new'), { deployment: 'web' }),
        'config-reader-not-restarted',
        'warning',
        'cart',
      );

      expect((await team.deploy(build('cart', 'new'), { deployment: 'cart' })).result.steps).toHaveLength(1);
      expect(team.readModes('cart')).toEqual(['new']);
      expectStatus(await team.deploy(build('cart', 'new'), { deployment: 'cart' }), 'unchanged', 'already-running', 0);
    },
  );
});

test('rejects two Deployments that are Istio subsets of one Service', () => {
  const buildDeployment = (name: string, tag: string) => {
    const labels = { app: 'web', zone: name };
    const { template } = viewSpec<{ template: object }>(buildDeploymentManifest(name, tag));
    const spec = { selector: { matchLabels: labels }, template: { ...template, metadata: { labels } } };
    return buildDeploymentManifest(name, tag, { spec });
  };
  const build = (tag: string) => [
    buildDeployment('web', tag),
    buildDeployment('west', tag),
    buildServiceManifest('web'),
  ];
  const subsets = ['web', 'west'].map((name) => ({ name, labels: { zone: name } }));
  const http = subsets.map(({ name }) => ({
    match: [{ uri: { prefix: `/${name}` } }],
    route: [{ destination: { host: 'web', subset: name } }],
  }));
  const others = [
    buildManifest('networking.istio.io/v1', 'DestinationRule', 'web', { spec: { host: 'web', subsets } }),
    buildManifest('networking.istio.io/v1', 'VirtualService', 'web', { spec: { hosts: ['web'], http } }),
    ...buildRoutedService('api', '1'),
  ];
  return inTeam({ tool: 'apply', installed: build('1'), others }, async (team) => {
    const release = await team.deploy(build('2'), { deployment: 'web, west', route: 'virtualservice/web' });

    expectFinding(release, 'deployments-share-service', 'error');
    expect(team.readTags('web', 'west')).toEqual(['1', '1']);
  });
});

test('a rollback does not overwrite a later hotfix of another service', () =>
  inGroupShop('apply', async (team) => {
    await team.deploy(buildGroupRelease('2'));
    await team.release({ deployment: 'api', image: 'registry.example/api:3' });

    expectFinding(
      await team.release({ command: 'rollback', deployment: 'web' }),
      'rollback-released-apart',
      'error',
      'api',
    );
    expect(team.readTags(...GROUP_SERVICES)).toEqual(['2', '3', '2']);
  }));

test('a rollback gives a canary to a named Deployment that the release had updated without one', () =>
  inGroupShop('apply', async (team) => {
    await team.deploy(buildGroupRelease('2'), { deployment: 'web' });
    const rollback = await team.release({ command: 'rollback' });

    expectStatus(rollback, 'promoted', 'completed', 0);
    expect(rollback.result.services).toHaveLength(3);
    expectGroupOnVersion(team, '1');
  }));

test('keeps all on the old version if the migration fails, and blames no service', () =>
  inGroupShop('apply', async (team) => {
    const release = await team.deploy(buildGroupRelease('2', { migrate: 'broken-migration' }));

    expectStatus(release, 'rolled-back', 'migration-failed', 1);
    expect(release.outputs['reason']).not.toMatch(/^web: /);
    expect(release.summary).not.toContain('because of');
    expectGroupOnVersion(team, '1');
  }));

test("the plan's Role can list the kinds that `prune` searches", () =>
  inGroupShop('apply', async (team) => {
    const plan = await team.deploy(buildGroupRelease('2'), { command: 'plan', prune: 'part=shop' });

    expect(plan.summary).toContain('resources: ["statefulsets"], verbs: [list]');
  }));
