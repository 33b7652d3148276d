// Checks that a release deletes a volume claim only if `allow` names that deletion.

import { isLeftOutOnOldest } from '../../harness/features.ts';
import { type HelmApp, type HelmCase, PROMOTED_OUTCOME, waitForCondition } from './app.ts';

const REJECTED_OUTCOME = 'rejected, invalid-config';

/** A claim that is being deleted lingers with a timestamp. */
const readClaimIdentity = (app: HelmApp, name: string): Promise<string> =>
  app.field(`pvc/${name}`, '.metadata.uid}{.metadata.deletionTimestamp');

const runRenamedClaimCase = async (app: HelmApp): Promise<void> => {
  await app.install('claim=uploads');
  const before = await readClaimIdentity(app, 'uploads');
  const args = '--set tag=v2,claim=media';
  const rejected = await app.upgrade(args, { allow: 'PersistentVolumeClaim/uploads, release-deletes-data' });
  app.expectOutcome('a release that renames a claim', rejected, REJECTED_OUTCOME);

  const [command = ''] = /kubectl annotate .*/.exec(rejected.summary) ?? [];
  await app.kubectl(command.split(' ').slice(1));
  app.expectOutcome("the release after the error's command", await app.upgrade(args), PROMOTED_OUTCOME);
  const rollback = await app.start({ command: 'rollback', helm: 'upgrade shop', 'skip-analysis': 'true' }).done;
  app.expectOutcome('`command: rollback`', rollback, PROMOTED_OUTCOME);
  app.expectEqual('the claim is the same after the rollback', await readClaimIdentity(app, 'uploads'), before);
};

const runAllowedDeletionCase = async (app: HelmApp): Promise<void> => {
  await app.install('claim=uploads');
  const release = await app.upgrade('--set tag=v2', { allow: 'delete:PersistentVolumeClaim/uploads' });
  app.expectOutcome('a release that may delete its claim', release, PROMOTED_OUTCOME);
  await waitForCondition('the claim is gone', async () => (await readClaimIdentity(app, 'uploads')) === '');
};

const runStatefulSetCase = async (app: HelmApp): Promise<void> => {
  if (isLeftOutOnOldest(app.context.claims, 'queue', 'persistentVolumeClaimRetentionPolicy')) return;
  await app.install('queueReplicas=2');
  await waitForCondition('the last claim exists', async () => (await readClaimIdentity(app, 'data-queue-1')) !== '');
  const before = await readClaimIdentity(app, 'data-queue-1');
  app.expectOutcome('a scale-down', await app.upgrade('--set tag=v2,queueReplicas=1'), REJECTED_OUTCOME);
  app.expectOutcome('a release without the StatefulSet', await app.upgrade('--set tag=v2'), REJECTED_OUTCOME);
  app.expectEqual("the StatefulSet's claim is unchanged", await readClaimIdentity(app, 'data-queue-1'), before);
};

const runFailedInstallCase = async (app: HelmApp): Promise<void> => {
  await app.helm('install', 'shop', app.chart, '--set', 'claim=uploads,worker=never', '--wait', '--timeout', '5s');
  await app.route('web');
  app.expectEqual('the install has failed', await app.revisions(), ['failed']);
  app.expectOutcome('a release without the claim', await app.upgrade('--set tag=v2'), REJECTED_OUTCOME);
};

const runClaimAddedDuringCanaryCase = async (app: HelmApp): Promise<void> => {
  await app.install();
  const inputs = { helm: `upgrade shop ${app.chart} --set tag=v2`, weights: '20, 50' };
  app.expectOutcome('the release', await app.start({ ...inputs, until: '20' }).done, 'paused, paused');
  const takeOver = app.major === 4 ? ['--force-conflicts'] : [];
  await app.helm('upgrade', 'shop', app.chart, '--set', 'claim=uploads', ...takeOver);
  const before = await readClaimIdentity(app, 'uploads');
  app.expectEqual("the team's own upgrade has added a claim", before !== '', true);

  const resumed = await app.start({ ...inputs, command: 'resume' }).done;
  app.expectOutcome('`command: resume`', resumed, PROMOTED_OUTCOME);
  app.expectEqual('the claim is unchanged', await readClaimIdentity(app, 'uploads'), before);
  app.expectEqual('the report names the claim', resumed.summary.includes('persistentvolumeclaim/uploads'), true);
};

const runScaledDuringCanaryCase = async (app: HelmApp): Promise<void> => {
  if (isLeftOutOnOldest(app.context.claims, 'late-scale-up', 'persistentVolumeClaimRetentionPolicy')) return;
  await app.install('queueReplicas=1');
  // Without this flag, Helm 4 refuses to write a field that `kubectl scale` has changed.
  const flag = app.major === 4 ? '--force-conflicts' : '';
  const inputs = { helm: `upgrade shop ${app.chart} --set tag=v2,queueReplicas=1 ${flag}`, weights: '20, 50' };
  app.expectOutcome('the release', await app.start({ ...inputs, until: '20' }).done, 'paused, paused');
  await app.kubectl(['scale', 'statefulset/queue', '--replicas=2']);
  await waitForCondition('the new claim exists', async () => (await readClaimIdentity(app, 'data-queue-1')) !== '');

  app.expectOutcome('`command: resume`', await app.start({ ...inputs, command: 'resume' }).done, PROMOTED_OUTCOME);
  app.expectEqual('the StatefulSet keeps its size', await app.field('statefulset/queue', '.spec.replicas'), '2');
};

/** `helm uninstall` leaves a chart's hooks, and plain Helm would replace them in the next install. */
const runReinstallCase = async (app: HelmApp): Promise<void> => {
  await app.install('claimHook=true');
  await app.helm('uninstall', 'shop', '--wait');
  const before = await readClaimIdentity(app, 'backups');
  app.expectOutcome('a new install', await app.upgrade('--install --set claimHook=true'), PROMOTED_OUTCOME);
  app.expectEqual("the hook's claim is unchanged", await readClaimIdentity(app, 'backups'), before);
};

const runAtomicAdoptionCase = async (app: HelmApp): Promise<void> => {
  const claim = (await app.helm('template', app.chart, '--set', 'claim=uploads', '-s', 'templates/claims.yaml')).output;
  await app.kubectl(['create', '-f', '-'], claim);
  const before = await readClaimIdentity(app, 'uploads');
  const args = '--install --take-ownership --set claim=uploads';
  const flag = app.major === 3 ? '--atomic' : '--rollback-on-failure';
  app.expectOutcome(`an install with ${flag}`, await app.upgrade(`${args} ${flag}`), REJECTED_OUTCOME);
  app.expectOutcome('the install without it', await app.upgrade(args), PROMOTED_OUTCOME);
  app.expectEqual('the adopted claim is unchanged', await readClaimIdentity(app, 'uploads'), before);
};

export const DELETED_CLAIM_CASES: readonly HelmCase[] = [
  { name: 'renamed-claim', short: [4], play: runRenamedClaimCase },
  { name: 'deleted-claim', short: [], play: runAllowedDeletionCase },
  { name: 'queue', short: [], play: runStatefulSetCase },
  { name: 'failed-install', short: [], play: runFailedInstallCase },
  { name: 'late-claim', short: [], play: runClaimAddedDuringCanaryCase },
  { name: 'late-scale-up', short: [], play: runScaledDuringCanaryCase },
  { name: 'reinstall', short: [], play: runReinstallCase },
  { name: 'adopted-claim', short: [], play: runAtomicAdoptionCase },
];
