// All secrets in this file are made up.
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { buildPullRequestEvent } from '../../sandbox/github/events.ts';
import { installApplication, NEW_DATA_OBJECTS } from '../../sandbox/released-app.ts';
import { createScratchFolder } from '../../sandbox/scratch.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { expectClusterUntouched, GOOD_IMAGE, HEAD_SHA, inShop, type Shop } from '../harness/shop.ts';
import { expectWholeReleaseCleanedUp, inWholeReleaseShop, readSettingsVersion } from '../harness/whole-release-shop.ts';

const PASSWORD = 'Zq7-made-up-41xV';
const ON_PULL_REQUEST = { objects: [], github: { pulls: [{ number: 7, headSha: HEAD_SHA }] } };
const event = buildPullRequestEvent({ number: 7, headSha: HEAD_SHA });

const replaceInObjects = (objects: readonly KubeObject[], from: string, to: string): KubeObject[] =>
  JSON.parse(JSON.stringify(objects).replaceAll(from, to));

const installShopApp = async (shop: Shop, via: 'apply' | 'helm') => {
  const app = installApplication(shop.cluster, via, buildShopObjects());
  await shop.ready('shop', 'checkout');
  return app;
};

test(
  "prints Helm's error in the log, but in no report",
  inShop(ON_PULL_REQUEST, async (shop) => {
    const app = await installShopApp(shop, 'helm');
    Object.assign(app.helm ?? {}, { failure: 'a word that nobody could know is secret: walrus' });
    const release = await shop
      .release({ ...app.inputs(GOOD_IMAGE), comment: 'true', 'commit-status': 'true' }, { ...app.run, event })
      .finally(app.close);

    expectStatus(release, 'rolled-back', 'promote-failed', 1);
    expect(release.stdout).toContain('walrus');
    expect([shop.github.comments.length, shop.github.statuses.length]).not.toContain(0);
    expect(
      JSON.stringify([
        shop.github.comments,
        shop.github.statuses,
        release.summary,
        release.outputs,
        release.annotations,
      ]),
    ).not.toContain('walrus');
  }),
);

test(
  'masks the value of a released Secret in the log of a crashing canary',
  inShop(ON_PULL_REQUEST, async (shop) => {
    const app = await installShopApp(shop, 'apply');
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { password: PASSWORD } };
    const logs = `"annotations":{"sandbox/logs":"cannot log in with ${PASSWORD}"},"labels"`;
    app.edit = (objects) => [
      secret,
      ...replaceInObjects(objects, '"template":{"metadata":{"labels"', `"template":{"metadata":{${logs}`),
    ];
    const inputs = {
      ...app.inputs(`${GOOD_IMAGE}-crash`),
      'ready-timeout': '20s',
      'pod-logs': 'comment',
      comment: 'true',
    };
    const release = await shop.release(inputs, { ...app.run, event }).finally(app.close);

    expect(release.summary).toContain('cannot log in with ***');
    expect(`${release.everything}${JSON.stringify(shop.github.comments)}`).not.toContain(PASSWORD);
  }),
);

test('keeps the ConfigMap content that a release replaced only in Secrets, and `command: rollback` restores it', () =>
  inWholeReleaseShop('apply', async (shop) => {
    await shop.deploy(GOOD_IMAGE, shop.app.inputs(GOOD_IMAGE, PASSWORD));
    await shop.deploy(`${GOOD_IMAGE}-next`);
    const configMaps = shop.cluster.list('v1', 'ConfigMap', 'shop');
    expect(configMaps.filter((configMap) => 'binaryData' in configMap)).toEqual([]);
    expect(JSON.stringify(configMaps)).not.toContain(PASSWORD);

    expectStatus(await shop.deploy(GOOD_IMAGE, { command: 'rollback' }), 'promoted', 'completed', 0);
    expect(readSettingsVersion(shop)).toBe(PASSWORD);
  }));

test('warns if it cannot create Secrets for the rollback record, and `command: rollback` still works', () =>
  inWholeReleaseShop('apply', async (shop) => {
    shop.cluster.faults.push({
      matches: ({ resource }) => resource === 'secrets',
      answer: { kind: 'status', code: 403, reason: 'Forbidden', message: 'forbidden' },
    });
    shop.app.edit = (objects) => objects.filter(({ kind }) => kind !== 'Secret');
    const release = await shop.deploy(GOOD_IMAGE);
    expectStatus(release, 'promoted', 'completed', 0);
    expect(release.result.warnings.filter((text) => text.includes('`create` on Secrets'))).toHaveLength(1);

    expectStatus(await shop.deploy(GOOD_IMAGE, { command: 'rollback' }), 'promoted', 'completed', 0);
    expect(readSettingsVersion(shop)).toBe('1.4.1');
  }));

test.each(['apply', 'helm'] as const)('keeps the `env` values of `%s` out of the files for the post step', (via) =>
  inShop(ON_PULL_REQUEST, async (shop) => {
    const app = await installShopApp(shop, via);
    const env = JSON.stringify([{ name: 'DATABASE', value: PASSWORD }]);
    app.edit = (objects) => replaceInObjects(objects, '"envFrom"', `"env":${env},"envFrom"`);
    const temp = createScratchFolder('canary-runner-temp-');
    onTestFinished(() => rmSync(temp, { recursive: true }));
    await shop
      .release(
        { ...app.inputs(GOOD_IMAGE), comment: 'true' },
        { ...app.run, event, env: { ...app.run.env, RUNNER_TEMP: temp } },
      )
      .finally(app.close);

    expect(JSON.stringify(shop.object('Deployment', 'checkout').spec)).toContain(PASSWORD);
    const files = readdirSync(temp).filter((name) => /^canary-rollout-(result|unsent)-/.test(name));
    expect(files.map((name) => readFileSync(join(temp, name)).includes(PASSWORD))).toEqual([false, false]);
  })(),
);

test("keeps a probe's header out of the saved state, but applies it to stable", () =>
  inWholeReleaseShop('apply', async (shop) => {
    const probe = { httpGet: { path: '/', port: 8080, httpHeaders: [{ name: 'Authorization', value: PASSWORD }] } };
    shop.app.edit = (objects) =>
      replaceInObjects(objects, '"envFrom"', `"startupProbe":${JSON.stringify(probe)},"envFrom"`);
    await shop.deploy(GOOD_IMAGE, { weights: '20, 50', until: '20' });
    expect(JSON.stringify(shop.object('ConfigMap', 'canary-rollout-checkout'))).not.toContain(PASSWORD);

    expectStatus(await shop.deploy(GOOD_IMAGE, { command: 'resume' }), 'promoted', 'completed', 0);
    expect(JSON.stringify(shop.object('Deployment', 'checkout').spec)).toContain(PASSWORD);
  }));

test("generates a chart's random password only once, even if another job promotes the release", () =>
  inWholeReleaseShop('helm', async (shop) => {
    let renderings = 0;
    shop.app.edit = (objects) => {
      renderings += 1;
      return [
        { ...NEW_DATA_OBJECTS[1], data: { password: btoa(`generated-${renderings}`) } } as KubeObject,
        ...objects,
      ];
    };
    const readPassword = (): unknown => shop.cluster.get('v1', 'Secret', 'shop', 'db')?.['data'];
    await shop.deploy(GOOD_IMAGE, { weights: '20, 50', until: '20' });
    const firstPassword = readPassword();

    expectStatus(await shop.deploy(GOOD_IMAGE, { command: 'resume' }), 'promoted', 'completed', 0);
    expect([readPassword(), shop.app.helm?.history.at(-1)?.objects[0]?.['data']]).toEqual([
      firstPassword,
      firstPassword,
    ]);
    expectWholeReleaseCleanedUp(shop, ['db', 'mail']);
  }));

test.each(['apply', 'migrations'])("rejects an object in `%s` that is outside the workflow's namespace", (input) =>
  inWholeReleaseShop('apply', async (shop) => {
    const spec = {
      template: { spec: { restartPolicy: 'Never', containers: [{ name: 'job', image: 'registry.example/other:1' }] } },
    };
    const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'job', namespace: 'billing' }, spec };
    writeFileSync(join(shop.app.run.workspace, 'job.json'), JSON.stringify(job));
    const release = await shop.deploy(GOOD_IMAGE, {
      namespace: 'shop',
      [input]: `${shop.app.inputs(GOOD_IMAGE)[input]}, job.json`,
    });

    expectFinding(release, 'application-other-namespace', 'error', 'Job billing/job');
    expectClusterUntouched(shop);
  }),
);
