// Tests the errors and warnings of whole releases, which use `helm` or `apply`.
import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { withMergePatch } from '../../sandbox/controllers/mock-controller.ts';
import { registerMockProgram } from '../../sandbox/virtual/programs.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { expectRejected, GOOD_IMAGE, STABLE_IMAGE } from '../harness/shop.ts';
import { inWholeReleaseShop, type WholeReleaseShop } from '../harness/whole-release-shop.ts';

const PLAN = { command: 'plan' };

/** Makes the mock Helm report that it uses server-side apply, as Helm 4 does. */
const enableServerSideApply = ({ app: { helm, run } }: WholeReleaseShop): void => {
  if (helm === null) throw new Error('the application is not a Helm release');
  registerMockProgram(run.workspace, 'helm', async (args, readFile) => {
    const result = await helm.program(args, readFile);
    if (!('stdout' in result) || !args.includes('--dry-run=server')) return result;
    return { stdout: JSON.stringify({ ...JSON.parse(result.stdout), apply_method: 'ssa' }) };
  });
};

describe('findings of a release with `helm`', () => {
  test('rejects a chart whose path does not exist', () =>
    inWholeReleaseShop('helm', async (shop) => {
      const run = await shop.deploy(GOOD_IMAGE, { helm: 'upgrade shop ./nowhere' });

      expectRejected(shop, run, 'invalid-config');
      expectFinding(run, 'helm-failed', 'error', 'does not exist');
    }));

  test('reports a 403 inside Helm as the missing permission', () =>
    inWholeReleaseShop('helm', async (shop) => {
      const { program } = shop.app.helm ?? expect.fail('no Helm');
      const error =
        'poddisruptionbudgets.policy "shop" is forbidden: User "ci" cannot get resource "poddisruptionbudgets" in API group "policy" in the namespace "shop"';
      registerMockProgram(shop.app.run.workspace, 'helm', async (args, readFile) =>
        args.includes('--dry-run=server') ? { error } : program(args, readFile),
      );
      const run = await shop.deploy(GOOD_IMAGE);

      expectRejected(shop, run, 'forbidden');
      expectFinding(run, 'rbac-missing', 'error', 'poddisruptionbudgets.policy: get');
      expect(run.summary).toContain('canary-rollout rbac');
    }));

  test('rejects a chart whose server-side apply would conflict with another field manager', () =>
    inWholeReleaseShop('helm', async (shop) => {
      enableServerSideApply(shop);
      const cause = { reason: 'FieldManagerConflict', message: 'conflict with "kubectl-edit"', field: '.data.VERSION' };
      const conflict = {
        kind: 'status',
        code: 409,
        reason: 'Conflict',
        message: 'Apply failed with 1 conflict',
        details: { causes: [cause] },
      } as const;
      shop.cluster.faults.push({
        matches: ({ name, contentType }) => name === 'settings' && contentType === 'application/apply-patch+yaml',
        answer: conflict,
      });

      expectFinding(await shop.deploy(GOOD_IMAGE), 'helm-field-conflict', 'error', 'settings', '.data.VERSION');
    }));

  test('warns that a Secret left by a rolled-back release keeps its generated password', () =>
    inWholeReleaseShop('helm', async (shop) => {
      let renderCount = 0;
      shop.app.edit = (objects) => {
        renderCount += 1;
        const data = { password: btoa(`generated-password-${renderCount}`) };
        return [{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, data }, ...objects];
      };
      expect((await shop.deploy(`${GOOD_IMAGE}-broken-migration`)).outputs['status']).toBe('rolled-back');

      expectFinding(await shop.deploy(GOOD_IMAGE, PLAN), 'helm-generated-value', 'warning', 'Secret db', 'password');
    }));

  test('rejects `command: rollback` if the Helm release has only one revision', () =>
    inWholeReleaseShop('helm', async (shop) => {
      const run = await shop.deploy(GOOD_IMAGE, { command: 'rollback' });

      expectFinding(run, 'rollback-no-helm-revision', 'error');
    }));

  test('rejects `command: rollback` without `helm` if Helm made the last release', () =>
    inWholeReleaseShop('helm', async (shop) => {
      expectStatus(await shop.deploy(GOOD_IMAGE), 'promoted', 'completed', 0);
      const run = await shop.deploy(GOOD_IMAGE, { command: 'rollback', helm: '' });

      expectFinding(run, 'rollback-needs-helm', 'error');
    }));

  test('rejects a chart with more than 200 hooks', () =>
    inWholeReleaseShop('helm', async (shop) => {
      const hooks = Array.from({ length: 200 }, (_, index) => ({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: `hook-${index}`, annotations: { 'helm.sh/hook': 'pre-upgrade' } },
      }));
      shop.app.edit = (objects) => [...objects, ...hooks];

      expectFinding(await shop.deploy(GOOD_IMAGE), 'application-too-large', 'error', '201 hooks');
    }));
});

describe('findings of a release with `apply`', () => {
  test('warns that a new Secret stays if the migration of a release without a canary fails', () =>
    inWholeReleaseShop('apply', async (shop) => {
      const containers = [{ name: 'migrate', image: `${GOOD_IMAGE}-broken-migration` }];
      const failing = { spec: { template: { spec: { containers } } } };
      shop.app.edit = (objects) => [
        ...objects.map((object) => (object.kind === 'Job' ? (withMergePatch(object, failing) as KubeObject) : object)),
        { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'features', namespace: 'shop' } },
      ];

      expectFinding(await shop.deploy(STABLE_IMAGE), 'application-left-over', 'warning', 'Secret features');
    }));
});
