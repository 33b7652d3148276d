// Runs `init` for a worker, a gRPC service, a hand-made pair and a stock image, and then the config that it writes.
import { describe, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { formatManifests, openInitRepository } from '../../cli/init-repository.ts';
import { isSandboxPodReady } from '../../sandbox/cluster/kubelet.ts';
import type { Labels } from '../../sandbox/counters.ts';
import { buildDeploymentManifest, buildManifest, buildServiceManifest } from '../../sandbox/manifests.ts';
import { waitMs } from '../harness/lifecycle.ts';
import { inShop, type Shop, type StepInputs } from '../harness/shop.ts';

const WITH_METRICS = { withoutMetrics: false };
const EMPTY_CLUSTER = { objects: [], prometheus: { scrapeIntervalMs: 5_000 } };

/** `release` runs the action with only the config file that `init` wrote, and a tag of the same image. */
const runInit = async (shop: Shop, flags: StepInputs = {}, options = WITH_METRICS) => {
  const { init, read, workspace } = openInitRepository(shop, {});
  const { code, output } = await init(flags, options);
  expect(code, output).toBe(0);
  const unset = { deployment: '', route: '', weights: '', interval: '', prometheus: '' };
  const release = (tag: string, inputs: StepInputs = {}) =>
    shop.release({ ...unset, image: `registry.example/app:${tag}`, ...inputs }, { workspace, timeoutMs: 3_600_000 });
  return { output, config: parse(read('canary.yml')), release };
};

describe('a worker', () => {
  /** Each pod finishes 4 jobs a second. A series exists only once it has counted, and the tag `broken` fails one. */
  const startWorker = async (shop: Shop, successes: Labels, failures: Labels): Promise<void> => {
    shop.skipAuditCheck('counts', "the jobs are not the sandbox's requests");
    shop.cluster.apply([buildDeploymentManifest('app', '1')]);
    await shop.ready('shop', 'app');
    const counts = new Map<string, number>();
    const add = (pod: string, labels: Labels, amount: number): void => {
      const key = JSON.stringify([pod, labels]);
      counts.set(key, (counts.get(key) ?? 0) + amount);
      shop.prometheus.set({ ...labels, namespace: 'shop', pod }, counts.get(key) ?? 0);
    };
    const timer = setInterval(() => {
      for (const { metadata, spec } of shop.cluster.list('v1', 'Pod', 'shop').filter(isSandboxPodReady)) {
        const hasWorkedBefore = (counts.get(JSON.stringify([metadata.name, successes])) ?? 0) > 100;
        const isFailing = hasWorkedBefore && JSON.stringify(spec).includes(':broken');
        add(metadata.name, successes, isFailing ? 3 : 4);
        if (isFailing) add(metadata.name, failures, 1);
      }
    }, 1_000);
    onTestFinished(() => clearInterval(timer));
    await waitMs(120_000);
  };

  test(
    'without a Service gets its job counter, which passes `plan` and rolls back failing jobs',
    inShop(EMPTY_CLUSTER, async (shop) => {
      await startWorker(shop, { __name__: 'jobs_total', result: 'ok' }, { __name__: 'jobs_total', result: 'oops' });

      const { config, output, release } = await runInit(shop);

      expect(output).toContain('jobs_total');
      expect(config).toMatchObject({
        prometheus: 'service://monitoring/prometheus:9090',
        metrics: [{ failures: expect.stringContaining('result!="ok"') }, { preset: 'logs' }],
      });
      const { result } = await release('2', { command: 'plan' });
      expect(result.status).toBe('planned');
      expect(result.findings.filter(({ rule }) => rule.startsWith('selector-'))).toEqual([]);
      expect((await release('broken')).result).toMatchObject({ status: 'rolled-back', reasonCode: 'metric-failed' });
    }),
  );

  test(
    'with a Service for scraping gets a pair of counters, and counts each job once when the first failure appears',
    inShop(EMPTY_CLUSTER, async (shop) => {
      shop.cluster.apply([buildServiceManifest('app')]);
      await startWorker(shop, { __name__: 'task_succeeded_total' }, { __name__: 'task_failed_total' });

      const { output, release } = await runInit(shop);

      expect(output).toMatch(/Warning: .*`failures`/s);
      const { result } = await release('broken');
      expect(result).toMatchObject({ status: 'rolled-back', reasonCode: 'metric-failed' });
      const [{ startedAt = '', endedAt = '', metrics = [] } = {}] = result.steps;
      const seconds = (Date.parse(endedAt) - Date.parse(startedAt)) / 1000;
      expect(metrics[0]?.requests?.canary).toBeLessThanOrEqual(4 * (seconds + 5));
    }),
  );

  test(
    'with a label and a counter of failures is rolled back if only the label gets them',
    inShop(EMPTY_CLUSTER, async (shop) => {
      await startWorker(shop, { __name__: 'jobs_total', status: 'ok' }, { __name__: 'jobs_total', status: 'failed' });
      for (const { metadata } of shop.cluster.list('v1', 'Pod', 'shop'))
        shop.prometheus.set({ __name__: 'jobs_errors_total', namespace: 'shop', pod: metadata.name }, 0);
      await waitMs(60_000);

      const { config, release } = await runInit(shop);

      expect(config.metrics[0].failures).toContain('jobs_errors_total');
      expect((await release('broken')).result).toMatchObject({ status: 'rolled-back', reasonCode: 'metric-failed' });
      expect((await release('2')).result.status).toBe('promoted');
    }),
  );

  test(
    'that also has a few users is a web app, and keeps its request metrics',
    inShop(EMPTY_CLUSTER, async (shop) => {
      shop.cluster.apply([buildServiceManifest('app')]);
      await startWorker(shop, { __name__: 'jobs_total', result: 'ok' }, {});
      shop.traffic.start({ rps: 0.05, target: 'service/app' });
      await waitMs(300_000);

      expect((await runInit(shop)).config.metrics).toEqual([{ preset: 'auto' }]);
    }),
  );

  test(
    'without job counters gets only the logs',
    inShop(EMPTY_CLUSTER, async (shop) => {
      await startWorker(shop, { __name__: 'cache_hits_total' }, {});

      const { config, output } = await runInit(shop);

      expect(output).toContain('docs/guides/workers.md');
      expect(config.metrics).toEqual([{ preset: 'logs' }]);
      expect(config).not.toHaveProperty('prometheus');
    }),
  );

  test(
    'without Prometheus gets the counter from its pods',
    inShop(EMPTY_CLUSTER, async (shop) => {
      const annotations = { 'prometheus.io/scrape': 'true' };
      const containers = [{ name: 'app', image: 'registry.example/app:1', ports: [{ containerPort: 8080 }] }];
      const template = { metadata: { labels: { app: 'app' }, annotations }, spec: { containers } };
      shop.cluster.apply([buildDeploymentManifest('app', '1', { spec: { template } })]);
      await shop.ready('shop', 'app');
      shop.cluster.podPages.unshift(
        () => `# TYPE jobs_total counter\njobs_total{result="ok"} ${Math.floor(Date.now() / 250) % 1e6}\n`,
      );

      const { config, release } = await runInit(shop);

      expect(config).toMatchObject({ scrape: 'auto', metrics: [{ name: 'failed jobs' }, { preset: 'logs' }] });
      expect((await release('2', { command: 'plan' })).result.status).toBe('planned');
    }),
  );
});

describe('gRPC on a plain Service', () => {
  const RULE = 'route-version-affinity';
  const GRPC_PORT = { name: 'grpc', port: 80, targetPort: 'http' };
  const relabel = [
    {
      source_labels: ['__name__'],
      regex: 'http_requests_total',
      target_label: '__name__',
      replacement: 'grpc_server_handled_total',
    },
    { source_labels: ['code'], regex: '200', target_label: 'grpc_code', replacement: 'OK' },
    { regex: 'code|status', action: 'labeldrop' as const },
  ];

  test(
    'gets a warning from `init` and a caveat in the forecast, if only its metrics show the protocol',
    inShop({ objects: [], prometheus: { scrapeIntervalMs: 1_000, relabel } }, async (shop) => {
      shop.cluster.apply([buildDeploymentManifest('app', '1'), buildServiceManifest('app')]);
      await shop.ready('shop', 'app');
      await waitMs(500);
      shop.traffic.start({ rps: 50, target: 'service/app' });
      await shop.measured();

      const { output, release } = await runInit(shop);

      expect(output).toContain(RULE);
      const { summary } = await release('2', { command: 'plan' });
      const lines = summary.split('\n').filter((line) => /plan for|connections/.test(line));
      await expect(`${lines.join('\n').replace(/about .*\)/, 'about …')}\n`).toMatchFileSnapshot(
        '../../cli/init/golden/grpc-plan.md',
      );
    }),
  );

  const ingress = buildManifest('networking.k8s.io/v1', 'Ingress', 'app', {
    spec: { defaultBackend: { service: { name: 'app', port: { number: 80 } } } },
  });
  const containers = ['app', 'linkerd-proxy'].map((name) => ({ name, image: `registry.example/${name}:1` }));
  const meshed = { template: { metadata: { labels: { app: 'app' } }, spec: { containers } } };

  test.for([
    ['a gRPC port and a metrics port', true, [GRPC_PORT, { name: 'metrics', port: 9090 }], [], {}],
    ['a gRPC port and an HTTP port', false, [GRPC_PORT, { name: 'http', port: 8080 }], [], {}],
    ['an Ingress in front', false, [GRPC_PORT], [ingress], {}],
    ['a mesh proxy', false, [GRPC_PORT], [], meshed],
  ] as const)('with %s, it is %s that `init` warns', ([, warns, ports, others, spec]) =>
    inShop(EMPTY_CLUSTER, async (shop) => {
      shop.cluster.apply([
        buildDeploymentManifest('app', '1', { spec }),
        buildServiceManifest('app', { ports }),
        ...others,
      ]);
      await shop.ready('shop', 'app');

      const { output } = await runInit(shop, { route: 'replicas' }, { withoutMetrics: true });

      expect(output.includes(RULE)).toBe(warns);
    })(),
  );
});

test(
  'behind a GRPCRoute without metrics, neither `init` nor `plan` advises `load`',
  inShop(EMPTY_CLUSTER, async (shop) => {
    const spec = { parentRefs: [{ name: 'public' }], rules: [{ backendRefs: [{ name: 'app', port: 80 }] }] };
    const route = buildManifest('gateway.networking.k8s.io/v1', 'GRPCRoute', 'app', { spec });
    shop.cluster.apply([buildDeploymentManifest('app', '1'), buildServiceManifest('app'), route]);
    await shop.ready('shop', 'app');

    const { config, output, release } = await runInit(shop);
    const { result, summary } = await release('2', { command: 'plan' });

    expect(config).toMatchObject({ route: 'grpcroute/app', metrics: [{ preset: 'logs' }] });
    expect(result.findings.map(({ rule }) => rule)).toContain('logs-only');
    expect(output + summary).not.toMatch(/--load|`load`/);
  }),
);

describe('a second Deployment behind the Service', () => {
  const startPair = async (shop: Shop, name: string, track: string, replicas: number): Promise<void> => {
    const build = (deployment: string, labels: Labels, count: number) => {
      const containers = [
        { name: 'app', image: 'registry.example/app:1', ports: [{ name: 'http', containerPort: 8080 }] },
      ];
      const template = { metadata: { labels }, spec: { containers } };
      return buildDeploymentManifest(deployment, '1', {
        spec: { replicas: count, selector: { matchLabels: labels }, template },
      });
    };
    shop.cluster.apply([
      build('app-primary', { app: 'app', track: 'stable' }, 5),
      build(name, { app: 'app', track }, replicas),
      buildServiceManifest('app'),
    ]);
    await shop.ready('shop', 'app-primary');
    await shop.ready('shop', name);
  };

  test.for([
    ['app-canary', 'next', 1, '16, 50'],
    ['app-next', 'canary', 3, '37, 50'],
  ] as const)(
    'becomes `canary-deployment` as %s with the track %s, and passes `plan`',
    ([name, track, pods, weights]) =>
      inShop(EMPTY_CLUSTER, async (shop) => {
        await startPair(shop, name, track, pods);

        const { config, release } = await runInit(shop, {}, { withoutMetrics: true });

        expect(config).toMatchObject({
          deployment: 'app-primary',
          'canary-deployment': name,
          route: 'replicas',
          weights,
        });
        expect((await release('2', { command: 'plan' })).result.status).toBe('planned');
        expect(shop.cluster.writes()).toEqual([]);
      })(),
  );

  test(
    'is left alone if nothing calls it a canary',
    inShop(EMPTY_CLUSTER, async (shop) => {
      await startPair(shop, 'app-eu', 'eu', 1);

      const { config } = await runInit(shop, { deployment: 'app-primary' }, { withoutMetrics: true });

      expect(config).not.toHaveProperty('canary-deployment');
    }),
  );
});

test.for([
  [['caddy:2.8'], false],
  [['myapp:1'], true],
  [['nginx:1.27', 'registry.example/php-fpm:1'], true],
  [['nginx:1.27', 'nginx/nginx-prometheus-exporter:1.4'], false],
] as const)('for manifests that run %s, it is %s that the workflow tags it with the commit', ([images, isTagged]) =>
  inShop(EMPTY_CLUSTER, async (shop) => {
    const containers = images.map((image, index) => ({ name: `container-${index}`, image }));
    const template = { metadata: { labels: { app: 'app' } }, spec: { containers } };
    const objects = [buildDeploymentManifest('app', '1', { spec: { template } }), buildServiceManifest('app')];
    shop.cluster.apply(objects);

    const { init, read } = openInitRepository(shop, { 'app.yaml': formatManifests(objects) });

    const { code, output } = await init({ apply: 'app.yaml' });

    expect(code).toBe(0);
    expect(read('workflows/release-app.yml').includes('GITHUB_SHA')).toBe(isTagged);
    expect(/Guessed:.*php-fpm/s.test(output)).toBe(isTagged && images.length > 1);
  })(),
);
