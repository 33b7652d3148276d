import { describe, expect, test } from 'vitest';
import { MAIL_KEY } from '../sandbox/application.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { expectFinding } from './findings.ts';
import { BAD, expectUntouched, GOOD, STABLE } from './shop.ts';
import { expectStatus, give } from './steering.ts';
import { expectNothingLeft, FORMS, type Form, inWholeShop, settingsOf } from './whole.ts';

const OLD = ['1.4.1', '1.4.1', '1.4.1'];

const replacing =
  (name: string, from: string, to: string) =>
  (objects: readonly KubeObject[]): readonly KubeObject[] =>
    objects.map((one) => (one.metadata.name === name ? JSON.parse(JSON.stringify(one).replaceAll(from, to)) : one));

const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'web' } };

const newIn = (form: Form): readonly string[] => ['1.4.2', '1.4.2', form === 'followers' ? '1.4.1' : '1.4.2'];

describe.concurrent.each(FORMS)('a whole release by %s', (form) => {
  test('migrates once, promotes everything, is then unchanged, and `command: rollback` takes it all back', () =>
    inWholeShop(form, async (shop) => {
      expectStatus(await shop.deploy(GOOD), 'promoted', 'completed', 0);
      expect([shop.versions(), shop.app.migrations]).toEqual([newIn(form), [GOOD]]);
      expectStatus(await shop.deploy(GOOD), 'unchanged', 'already-running', 0);

      const back = await shop.deploy(GOOD, { command: 'rollback', image: '' });
      expectStatus(back, 'promoted', 'completed', 0);
      expectFinding(back, 'rollback-incomplete', 'warning', 'Job migrate');
      if (form === 'apply') expectFinding(back, 'rollback-incomplete', 'warning', 'Secret mail');
      expect([shop.versions(), shop.app.migrations]).toEqual([OLD, [GOOD]]);
      expectNothingLeft(shop);
    }));
});

describe.concurrent.each(['apply', 'helm'] as const)('with %s', (form) => {
  test('a bad release reads copies of the config, and leaves its migration and its new objects', () =>
    inWholeShop(form, async (shop) => {
      shop.app.edit = (objects) => [
        account,
        ...replacing('checkout', '"containers"', '"serviceAccountName":"web","containers"')(objects),
      ];
      const during: string[] = [];
      shop.cluster.context.store.listeners.add(({ object }) => {
        const copy =
          object.metadata.name === 'checkout-canary'
            ? /settings-canary-\w+/.exec(JSON.stringify(object.spec))?.[0]
            : undefined;
        if (copy !== undefined && during.length === 0) during.push(settingsOf(shop, copy), settingsOf(shop));
      });
      const release = await shop.deploy(BAD, { metrics: ERRORS_METRIC, interval: '30s' });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(during).toEqual(['1.5.0-bad50', '1.4.1']);
      expect(shop.versions()).toEqual(OLD);
      expect(release.result.warnings.filter((text) => text.includes('Job migrate'))).toHaveLength(1);
      expect(shop.cluster.get('v1', 'ServiceAccount', 'shop', 'web')).not.toBeNull();
      expect(release.summary).toContain('kubectl delete --namespace shop serviceaccount/web');
      expect(shop.app.helm?.history.length ?? 1).toBe(1);
      expectNothingLeft(shop);
    }));

  test('a change of config alone gets a canary, and restarts stable and the worker', () =>
    inWholeShop(form, async (shop) => {
      const release = await shop.deploy(STABLE, shop.app.inputs(STABLE, 'tuned'));

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.steps).toHaveLength(1);
      expect(shop.versions()).toEqual(['1.4.1', '1.4.1', 'tuned']);
      const revisions = ['checkout', 'worker'].map(
        (name) => shop.object('Deployment', name).metadata.annotations?.['deployment.kubernetes.io/revision'],
      );
      expect(revisions).toEqual(['2', '2']);
    }));

  test('a change of the worker alone is applied without a canary', () =>
    inWholeShop(form, async (shop) => {
      shop.app.edit = replacing('worker', STABLE, GOOD);
      expectStatus(await shop.deploy(STABLE), 'promoted', 'completed', 0);
      expect(shop.versions()).toEqual(['1.4.1', '1.4.2', '1.4.1']);
      expect(shop.cluster.writes().filter(({ name }) => name === 'checkout-canary')).toEqual([]);
    }));

  test('a worker that does not start halts the release, and `command: rollback` takes it back', () =>
    inWholeShop(form, async (shop) => {
      shop.app.edit = replacing('worker', GOOD, `${GOOD}-crash`);
      const inputs = { 'ready-timeout': '10s' };
      expectStatus(await shop.deploy(GOOD, inputs), 'halted', 'release-incomplete', 1);
      expectNothingLeft(shop);
      expectStatus(await shop.deploy(GOOD, { command: 'rollback' }), 'promoted', 'completed', 0);
      expect(shop.versions()).toEqual(OLD);
    }));

  test('a worker that does not start fails the re-run too', () =>
    inWholeShop(form, async (shop) => {
      shop.app.edit = replacing('worker', GOOD, `${GOOD}-crash`);
      await shop.deploy(GOOD, { 'ready-timeout': '10s' });
      expectStatus(await shop.deploy(GOOD, { 'ready-timeout': '10s' }), 'halted', 'release-incomplete', 1);
    }));

  test('a moving tag that changes nothing is a warning', () =>
    inWholeShop(form, async (shop) => {
      await shop.deploy('registry.example/checkout:latest');
      const again = await shop.deploy('registry.example/checkout:latest');
      expectStatus(again, 'unchanged', 'already-running', 0);
      expectFinding(again, 'image-mutable-tag', 'warning', 'checkout:latest');
    }));

  test('a paused release is resumed only by a job with the same files', () =>
    inWholeShop(form, async (shop) => {
      expectStatus(await shop.deploy(GOOD, { weights: '20, 50', until: '20' }), 'paused', 'paused', 0);
      expectStatus(await give(shop, 'resume'), 'rejected', 'command-refused', 1);
      expectStatus(await shop.deploy(`${GOOD}-other`, { command: 'resume' }), 'rejected', 'command-refused', 1);
      expectStatus(await shop.deploy(GOOD, { command: 'resume' }), 'promoted', 'completed', 0);
      expect([shop.versions(), shop.app.migrations]).toEqual([['1.4.2', '1.4.2', '1.4.2'], [GOOD]]);
    }));
});

describe.concurrent('a whole release', () => {
  test('ends before the canary when its migration fails', () =>
    inWholeShop('followers', async (shop) => {
      expectStatus(await shop.deploy(`${GOOD}-broken-migration`), 'rolled-back', 'migration-failed', 1);
      expect(shop.cluster.writes().filter(({ name }) => name === 'checkout-canary')).toEqual([]);
      expect(shop.versions()).toEqual(OLD);
    }));

  test('is rolled back when `--atomic` restores stable, and does not show the values in the error', () =>
    inWholeShop('helm', async (shop) => {
      Object.assign(shop.app.helm ?? {}, { failure: `bad value ${MAIL_KEY}1.4.2` });
      expectStatus(await shop.deploy(GOOD), 'rolled-back', 'promote-failed', 1);
      expect(shop.versions()).toEqual(OLD);
      expect(shop.app.helm?.history.map(({ status }) => status)).toEqual(['superseded', 'failed', 'deployed']);
      expectNothingLeft(shop);
    }));

  test('prunes only applied objects with the labels, and only on request', () =>
    inWholeShop('apply', async (shop) => {
      const old = (name: string, labels: object, annotations: object): object => ({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name, namespace: 'shop', labels, annotations },
        data: { VERSION: name },
      });
      const applied = { 'kubectl.kubernetes.io/last-applied-configuration': '{"metadata":{}}' };
      shop.cluster.apply([
        old('gone', { part: 'shop' }, applied),
        old('by-hand', { part: 'shop' }, {}),
        old('other', {}, applied),
      ]);
      const left = (): readonly string[] => ['gone', 'by-hand', 'other'].map((name) => settingsOf(shop, name));
      await shop.deploy(GOOD);
      expect(left()).toEqual(['gone', 'by-hand', 'other']);
      expectStatus(await shop.deploy(GOOD, { prune: 'part=shop' }), 'promoted', 'completed', 0);
      expect(left()).toEqual(['', 'by-hand', 'other']);
    }));

  test('installs an application that does not exist yet', () =>
    inWholeShop('apply', async (shop) => {
      shop.app.edit = (objects) =>
        JSON.parse(JSON.stringify(objects).replaceAll(/"(checkout|worker|settings)"/g, '"$1-2"'));
      expectStatus(await shop.deploy(GOOD, { deployment: 'checkout-2', route: '' }), 'promoted', 'completed', 0);
      expect([settingsOf(shop, 'settings-2'), shop.app.migrations]).toEqual(['1.4.2', [GOOD]]);
    }));

  test('writes nothing for a plan or for bad input', () =>
    inWholeShop('apply', async (shop) => {
      const plan = await shop.deploy(GOOD, { command: 'plan' });
      expectStatus(plan, 'planned', 'planned', 0);
      for (const name of ['Job migrate', 'ConfigMap settings', 'Secret mail', 'Deployment worker'])
        expect(plan.summary).toContain(name);
      const rejects = async (inputs: Record<string, string>, rule: string): Promise<void> =>
        expectFinding(await shop.deploy(GOOD, inputs), rule, 'error');
      await rejects({ deployment: 'web' }, 'application-deployment-missing');
      await rejects({ apply: 'nowhere' }, 'apply-unreadable');
      await rejects({ migrations: 'job/seed' }, 'migration-missing');
      await rejects({ image: GOOD }, 'conflicting-inputs');
      await rejects({ apply: '', migrations: '', helm: 'upgrade shop ./chart' }, 'program-not-installed');
      await rejects({ apply: '', migrations: '', image: GOOD, followers: 'deployment/mailer' }, 'follower-invalid');
      shop.app.edit = (objects) => [
        ...objects,
        { apiVersion: 'example.com/v1', kind: 'Queue', metadata: { name: 'mail' } },
      ];
      await rejects({}, 'application-kind-unknown');
      shop.app.edit = replacing('worker', '"replicas"', '"replica"');
      await rejects({}, 'application-object-refused');
      expectUntouched(shop);
    }));

  test.each(['apply', 'helm'] as const)('by %s switches a Service with `route: selector`', (form) =>
    inWholeShop(form, async (shop) => {
      expectStatus(
        await shop.deploy(GOOD, { route: 'selector', weights: '', 'keep-stable': '5s' }),
        'promoted',
        'completed',
        0,
      );
      expect(shop.versions()).toEqual(['1.4.2', '1.4.2', '1.4.2']);
      expectNothingLeft(shop);
    }),
  );

  test('is rolled back after a minute in which the API server does not answer for the migration', () =>
    inWholeShop('followers', async (shop) => {
      const until = Date.now() + 200_000;
      shop.cluster.faults.push({
        matches: ({ resource }) => resource === 'jobs' && shop.app.migrations.length > 0 && Date.now() < until,
        answer: { kind: 'silence' },
      });
      expectStatus(await shop.deploy(GOOD), 'rolled-back', 'cluster-unreachable', 1);
      expect(shop.versions()).toEqual(OLD);
    }));

  test('refuses a Helm release that somebody else left pending', () =>
    inWholeShop('helm', async (shop) => {
      shop.app.helm?.history.push({ revision: 2, status: 'pending-upgrade', description: '', config: {}, objects: [] });
      expectFinding(await shop.deploy(GOOD), 'helm-release-pending', 'error', 'pending-upgrade');
      expectUntouched(shop);
    }));

  test('waits up to `lock-wait` for the Helm operation of somebody else', () =>
    inWholeShop('helm', async (shop) => {
      const pending = { revision: 2, status: 'pending-upgrade', description: '', config: {}, objects: [] };
      shop.app.helm?.history.push(pending);
      setTimeout(() => Object.assign(pending, { status: 'failed' }), 30_000);
      expectStatus(await shop.deploy(GOOD, { 'lock-wait': '2m' }), 'promoted', 'completed', 0);
    }));
});
