// All secrets in this file are made up.
import { describe, expect, onTestFinished, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import type { AuditEntry } from '../../sandbox/cluster/requests.ts';
import { buildPullRequestEvent } from '../../sandbox/github/events.ts';
import { startMockNotificationTargets } from '../../sandbox/notification-targets.ts';
import { installApplication } from '../../sandbox/released-app.ts';
import type { ActionBundleOptions } from '../../sandbox/runner/index.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { inControllerShop } from '../harness/controller-shop.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { GOOD_IMAGE, HEAD_SHA, inShop, type Shop, type StepInputs } from '../harness/shop.ts';
import { createWorkspaceWithObject } from '../harness/workspace.ts';

/** Markdown and JSON escape this password, and no pattern recognises it. */
const PASSWORD = 'walrus_"tusk"&*ivory*';
const PASSWORD_WORDS = /walrus|tusk|ivory/;
const ON_PULL_REQUEST = { objects: [], github: { pulls: [{ number: 7, headSha: HEAD_SHA }] } };
const TEXT_WRITES = /^(?:events|configmaps|canaries|rollouts)/;

const buildSecret = (stringData: Readonly<Record<string, string>>) =>
  ({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData }) as KubeObject;

/**
 * Returns what was written to Events, the history, the saved state and a controller's annotations. The annotation from
 * which the sandbox takes a pod's log is left out of the saved pod template.
 */
const readClusterTexts = ({ cluster }: Shop): string =>
  JSON.stringify(cluster.writes().flatMap(({ resource, body }) => (TEXT_WRITES.test(resource) ? [body] : []))).replace(
    /sandbox\/logs.*?ivory/g,
    '',
  );

const releaseWithEveryReport = async (shop: Shop, inputs: StepInputs, run: Partial<ActionBundleOptions> = {}) => {
  const targets = await startMockNotificationTargets();
  const env = { OTEL_EXPORTER_OTLP_ENDPOINT: `${targets.url}/otlp`, OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json' };
  const event = buildPullRequestEvent({ number: 7, headSha: HEAD_SHA });
  const release = await shop
    .release(
      { ...targets.inputs, comment: 'true', 'commit-status': 'true', 'ready-timeout': '20s', ...inputs },
      { ...run, event, env: { ...env, ...run.env } },
    )
    .finally(targets.stop);
  const texts = {
    log: release.stdout,
    summary: release.summary,
    outputs: JSON.stringify(release.outputs),
    comment: JSON.stringify(shop.github.comments),
    statuses: JSON.stringify(shop.github.statuses),
    notifications: JSON.stringify(targets.requests),
    cluster: readClusterTexts(shop),
  };
  const listExitsWith = (pattern: RegExp): readonly string[] =>
    Object.entries(texts).flatMap(([exit, text]) => (pattern.test(text) ? [exit] : []));
  return { release, listExitsWith };
};

const installApp = async (shop: Shop, via: 'apply' | 'helm') => {
  const app = installApplication(shop.cluster, via, buildShopObjects());
  onTestFinished(app.close);
  await shop.ready('shop', 'checkout');
  return app;
};

const denyRequests = (shop: Shop, matches: (call: AuditEntry) => boolean, quoted: string): void => {
  const message = `admission webhook "policy.example" denied the request: cannot accept ${quoted}`;
  shop.cluster.faults.push({ matches, answer: { kind: 'status', code: 400, reason: 'BadRequest', message } });
};

const withContainerFields = (objects: readonly object[], fields: object): KubeObject[] =>
  JSON.parse(
    JSON.stringify(objects).replace('"readinessProbe"', (key) => `${JSON.stringify(fields).slice(1, -1)},${key}`),
  );

type ReleaseSetup = (shop: Shop) => Promise<readonly [StepInputs, Partial<ActionBundleOptions>]>;

const SETUPS_BY_SOURCE: Readonly<Record<string, ReleaseSetup>> = {
  'a Secret of `apply`': async (shop) => {
    const app = await installApp(shop, 'apply');
    app.edit = (objects) => [buildSecret({ anything: PASSWORD }), ...objects];
    return [app.inputs(GOOD_IMAGE), app.run];
  },
  '`--set-string`': async (shop) => {
    const app = await installApp(shop, 'helm');
    const inputs = app.inputs(GOOD_IMAGE);
    return [{ ...inputs, helm: `${inputs['helm']} --set-string 'licence=${PASSWORD}'` }, app.run];
  },
  'a Secret in `manifest`': async (shop) => {
    shop.cluster.apply(buildShopObjects());
    await shop.ready('shop', 'checkout');
    const items = [buildShopObjects({ image: GOOD_IMAGE })[0], buildSecret({ anything: PASSWORD })];
    const run = createWorkspaceWithObject('all.json', { apiVersion: 'v1', kind: 'List', items });
    return [{ image: '', manifest: 'all.json' }, run];
  },
  "stable's `env` in a release of an `image`": async (shop) => {
    shop.cluster.apply(withContainerFields(buildShopObjects(), { env: [{ name: 'DB_PASSWORD', value: PASSWORD }] }));
    await shop.ready('shop', 'checkout');
    return [{}, {}];
  },
};

describe.each(Object.entries(SETUPS_BY_SOURCE))('a password from %s', (_, setUp) => {
  const createsCanary = ({ verb, resource, body }: AuditEntry): boolean =>
    verb === 'create' && resource === 'deployments' && JSON.stringify(body).includes('checkout-canary');

  test(
    'is hidden if a webhook quotes it in pre-flight',
    inShop(ON_PULL_REQUEST, async (shop) => {
      const [inputs, run] = await setUp(shop);
      denyRequests(shop, createsCanary, PASSWORD);
      const { release, listExitsWith } = await releaseWithEveryReport(shop, inputs, run);

      expectStatus(release, 'rejected', 'refused-by-cluster', 1);
      expect(listExitsWith(/cannot accept/)).toEqual(expect.arrayContaining(['log', 'summary', 'outputs', 'comment']));
      expect(listExitsWith(PASSWORD_WORDS)).toEqual([]);
    }),
  );

  test(
    'is hidden if a webhook quotes it as JSON during the rollout',
    inShop(ON_PULL_REQUEST, async (shop) => {
      const [inputs, run] = await setUp(shop);
      denyRequests(shop, (call) => createsCanary(call) && !call.dryRun, JSON.stringify(PASSWORD));
      const { release, listExitsWith } = await releaseWithEveryReport(shop, inputs, run);

      expectStatus(release, 'rolled-back', 'refused-by-cluster', 1);
      expect(listExitsWith(/cannot accept/)).toEqual(
        expect.arrayContaining(['log', 'summary', 'outputs', 'comment', 'notifications', 'cluster']),
      );
      expect(listExitsWith(PASSWORD_WORDS)).toEqual([]);
    }),
  );
});

test.for([
  ['off', []],
  ['', []],
  ['summary', ['summary']],
  ['comment', ['summary', 'comment']],
] as const)('with `pod-logs: %s` in a public repository, a termination message is shown in %j', ([podLogs, exits]) =>
  inShop(ON_PULL_REQUEST, async (shop) => {
    const app = await installApp(shop, 'apply');
    const annotations = JSON.stringify({ 'sandbox/logs': `out of luck with ${PASSWORD}` });
    app.edit = (objects) => [
      buildSecret({ anything: PASSWORD }),
      ...JSON.parse(
        JSON.stringify(withContainerFields(objects, { terminationMessagePolicy: 'FallbackToLogsOnError' })).replace(
          '"template":{"metadata":{',
          () => `"template":{"metadata":{"annotations":${annotations},`,
        ),
      ),
    ];
    shop.cluster.faults.push({
      matches: ({ path }) => path.includes('/log?'),
      answer: { kind: 'status', code: 403, reason: 'Forbidden', message: 'forbidden' },
    });
    const inputs = { ...app.inputs(`${GOOD_IMAGE}-crash`), 'pod-logs': podLogs };
    const { release, listExitsWith } = await releaseWithEveryReport(shop, inputs, app.run);

    expectStatus(release, 'rolled-back', 'canary-not-ready', 1);
    expect(listExitsWith(/out of luck/)).toEqual(exits);
    expect(listExitsWith(PASSWORD_WORDS)).toEqual([]);
  })(),
);

test.for(['Flagger', 'Argo'] as const)("hides a password that an error leaves in %s's annotation", (name) =>
  inControllerShop(name, async (shop) => {
    await shop.start({ until: '20' }).ended;
    const changesRelease = ({ verb, resource, body }: AuditEntry): boolean =>
      verb === 'patch' && /^(?:canaries|rollouts)/.test(resource) && !JSON.stringify(body).includes('~1release');
    denyRequests(shop, changesRelease, 'postgres://shop:walrus@db/shop');
    const command = await shop.give('promote');

    for (const text of [command.everything, readClusterTexts(shop)]) {
      expect(text).toContain('postgres://***@db/shop');
      expect(text).not.toMatch(PASSWORD_WORDS);
    }
  })(),
);

test(
  'keeps statuses, names, images and the saved state intact if a Secret holds common words',
  inShop(ON_PULL_REQUEST, async (shop) => {
    const app = await installApp(shop, 'apply');
    const values = ['true', '8080', 'promoted', 'completed', 'progressing', 'passed', 'checkout', 'shop', GOOD_IMAGE];
    const secret = buildSecret(Object.fromEntries(values.map((value, index) => [`password${index}`, value])));
    app.edit = (objects) => [secret, ...objects];
    const inputs = app.inputs(GOOD_IMAGE);

    expectStatus(await shop.release({ ...inputs, weights: '20, 50', until: '20' }, app.run), 'paused', 'paused', 0);
    const { release } = await releaseWithEveryReport(shop, { ...inputs, command: 'resume' }, app.run);

    expectStatus(release, 'promoted', 'completed', 0);
    expect(release.result).toMatchObject({
      status: 'promoted',
      rollout: { namespace: 'shop', deployment: 'checkout', toImages: [GOOD_IMAGE] },
      steps: expect.arrayContaining([expect.objectContaining({ verdict: 'passed' })]),
    });
    expect(release.stdout).toContain('shop/checkout');
    expect(readClusterTexts(shop)).not.toContain('"***');
  }),
);
