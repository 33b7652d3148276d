// Checks that plain Helm keeps working on a release that the action has upgraded.
import { type HelmApp, type HelmCase, PROMOTED_OUTCOME } from './app.ts';

const readFieldManagers = (app: HelmApp): Promise<string> =>
  app.field('configmap/flags', '.metadata.managedFields[*].manager');

const expectPlainHelmUpgradeWorks = async (app: HelmApp, subject: string, size: string, tag: string): Promise<void> => {
  const { ok, output } = await app.helm('upgrade', 'shop', app.chart, '--set', `tag=${tag},flags=${size}`);
  app.expectEqual(
    `a plain \`helm upgrade\` changes ${subject}`,
    ok ? await app.field('configmap/flags', '.data.SIZE') : output,
    size,
  );
};

const runNewObjectManagersCase = async (app: HelmApp): Promise<void> => {
  await app.install();
  app.expectOutcome('a release that adds a ConfigMap', await app.upgrade('--set tag=v2,flags=10'), PROMOTED_OUTCOME);
  app.expectEqual("Helm is the new ConfigMap's only field manager", await readFieldManagers(app), 'helm');
  await expectPlainHelmUpgradeWorks(app, 'the new ConfigMap', '20', 'v2');

  // Simulates version bbafa646 of the action, which created objects with its annotation and no field managers before
  // Helm applied them.
  await app.kubectl(['annotate', 'configmap/flags', 'canary-rollout.github.io/created-by=earlier']);
  await app.kubectl(['patch', 'configmap/flags', '--type=merge', '-p', '{"metadata":{"managedFields":[{}]}}']);
  await expectPlainHelmUpgradeWorks(app, 'nothing', '20', 'v2');
  app.expectEqual(
    'an object created by an earlier version of the action has a second field manager',
    await readFieldManagers(app),
    'helm before-first-apply',
  );
  app.expectOutcome(
    'a repeat of the same release',
    await app.upgrade('--set tag=v2,flags=20'),
    'unchanged, already-running',
  );
  await expectPlainHelmUpgradeWorks(app, 'the repaired object', '30', 'v2');
};

const runFieldConflictCase = async (app: HelmApp): Promise<void> => {
  await app.install();
  await app.kubectl(['scale', 'deployment/web', '--replicas=2']);
  app.expectOutcome(
    'a plan after `kubectl scale`',
    await app.upgrade('--set tag=v2', { command: 'plan' }),
    'rejected, refused-by-cluster',
  );
  // Plain Helm fails on the field conflict. So does its rollback, which marks the failed revision as superseded.
  await app.helm('upgrade', 'shop', app.chart, '--set', 'tag=v2');
  await app.helm('rollback', 'shop', '1');
  app.expectOutcome(
    'the release with `--force-conflicts`',
    await app.upgrade('--set tag=v3 --force-conflicts'),
    PROMOTED_OUTCOME,
  );
  app.expectEqual("Helm's history has a superseded revision that was never deployed", await app.revisions(), [
    'superseded',
    'superseded',
    'failed',
    'deployed',
  ]);
  await app.start({ command: 'rollback', helm: 'upgrade shop', 'skip-analysis': 'true' }).done;
  app.expectEqual(
    '`command: rollback` skips the revision that was never deployed',
    await app.field('deployment/web', '..image'),
    'registry.example/web:v1',
  );
};

const runHaltedRerunCase = async (app: HelmApp): Promise<void> => {
  await app.install('worker=v1');
  for (const attempt of ['the first attempt', 'the re-run']) {
    const run = await app.upgrade('--reuse-values --set tag=v2,worker=v2-never', { 'ready-timeout': '15s' });
    app.expectOutcome(`${attempt} with a broken worker`, run, 'halted, release-incomplete');
  }
};

/** The canary of the rollback needs a ConfigMap that the last release removed, and Helm 3 does not expect it to exist. */
const runRestoredConfigMapCase = async (app: HelmApp): Promise<void> => {
  await app.install('flags=10');
  await app.helm('upgrade', 'shop', app.chart, '--set', 'tag=v2', '--wait');
  const rollbackRun = await app.start({ command: 'rollback', helm: 'upgrade shop', 'skip-analysis': 'true' }).done;
  app.expectOutcome('a rollback that restores a ConfigMap', rollbackRun, PROMOTED_OUTCOME);
  await expectPlainHelmUpgradeWorks(app, 'the restored ConfigMap', '20', 'v1');
};

export const TEAM_HELM_CASES: readonly HelmCase[] = [
  { name: 'managers', short: [4], only: 4, play: runNewObjectManagersCase },
  { name: 'conflict', short: [4], only: 4, play: runFieldConflictCase },
  { name: 'halted', short: [], play: runHaltedRerunCase },
  { name: 'restored', short: [], play: runRestoredConfigMapCase },
];
