// Plans which migrations and hooks a release runs, and in which order.
import type { ReportFinding } from '../../../base/findings/finding.ts';
import { isSameConfig } from '../../../base/kube/config-names.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { isJobKind, workloadReadsConfig } from '../../../base/kube/workloads.ts';
import {
  type ConfigCopy,
  listJobsAfterPromotion,
  type PlannedMigration,
  type PlannedWholeRelease,
} from '../../../base/model/whole-release.ts';
import { asCount, asRecord } from '../../../base/util/shape.ts';
import { buildCreateRequest } from '../objects/apply.ts';
import { isFirstReleaseDue } from '../objects/record.ts';
import { serializeConfigData } from '../objects/secret-data.ts';
import { readSyncWave } from '../source/annotated-jobs.ts';
import type { SourceMigration } from '../source/manifests.ts';
import { type PlannedObject, withNameAndNamespace } from './compare.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';

const getNameOrPrefix = ({ metadata }: KubeObject): string =>
  metadata.name || String(asRecord(metadata)['generateName']);

const toPlannedMigration = (
  { wholeRelease, namespace, rolloutId }: PlanningContext,
  { digest, migrations }: DesiredRelease,
  ref: ObjectRef,
  source: SourceMigration,
): PlannedMigration => {
  const { object, origin, when, replaces, deleteOn, annotation } = source;
  const helm = wholeRelease.getHelmClient(namespace);
  const ttlSeconds = isJobKind(ref) ? asCount(asRecord(object['spec'])['ttlSecondsAfterFinished']) : null;
  return {
    ref,
    index: migrations.indexOf(source),
    when,
    deleteOn,
    replaces,
    // A hook runs for each event of each attempt. A Job from `migrations` is not repeated once it has completed.
    idempotencyKey: origin === 'hook' || annotation !== undefined ? `${rolloutId}-${when}` : digest,
    ...(ttlSeconds !== null && { ttlSeconds }),
    ...(origin === 'hook' && helm?.ok && { isHook: true, timeoutMs: helm.value.command.timeoutMs }),
  };
};

const compareByPhaseWaveAndName = (a: SourceMigration, b: SourceMigration): number => {
  const [nameA, nameB] = [getNameOrPrefix(a.object), getNameOrPrefix(b.object)];
  return (
    (a.annotation?.syncPhaseIndex ?? 0) - (b.annotation?.syncPhaseIndex ?? 0) ||
    readSyncWave(a.object) - readSyncWave(b.object) ||
    Number(nameA > nameB) - Number(nameA < nameB)
  );
};

/** Lists the migrations that this release runs, in order, and the dry runs that validate their Jobs. */
export const planMigrations = (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
  resolveRef: (object: KubeObject) => ObjectRef,
): { readonly migrations: readonly PlannedMigration[]; readonly dryRuns: readonly PlannedObject[] } => {
  const isFirst = isFirstReleaseDue(planning.stable);
  const annotatedJobs = desiredRelease.migrations
    .filter(
      ({ annotation }) => annotation?.runsOnReleases === 'all' || (isFirst && annotation?.runsOnReleases === 'first'),
    )
    .toSorted(compareByPhaseWaveAndName);
  const sources = [...annotatedJobs, ...desiredRelease.migrations.filter(({ annotation }) => annotation === undefined)];
  const buildDryRun = (job: KubeObject): PlannedObject => {
    const ref = resolveRef(job);
    const request = buildCreateRequest(ref, withNameAndNamespace(job, ref));
    return { ref, live: null, desired: job, afterRelease: job, request };
  };
  return {
    migrations: sources.map((source) =>
      toPlannedMigration(planning, desiredRelease, resolveRef(source.object), source),
    ),
    dryRuns: sources
      .map(({ object }) => object)
      .filter(isJobKind)
      .map(buildDryRun),
  };
};

/** Lists a chart's hook Jobs, so that the plan can also name those that Helm runs itself. */
export const listChartHookJobs = (
  hooks: readonly SourceMigration[],
): readonly { readonly name: string; readonly when: PlannedMigration['when'] }[] =>
  hooks.filter(({ object }) => isJobKind(object)).map(({ object, when }) => ({ name: getNameOrPrefix(object), when }));

/** Names the Jobs that the canary cannot rely on, and those that do not run at all. */
export const checkJobSchedule = (
  { migrations }: DesiredRelease,
  plan: PlannedWholeRelease,
  report: ReportFinding,
): void => {
  const lateJobs = listJobsAfterPromotion(plan);
  if (lateJobs.length > 0 && !plan.isFirst && plan.changes.some(({ when }) => when === 'canary')) {
    const message = `These Jobs run only after the canary: ${lateJobs.slice(0, 20).join(', ')}. If one migrates a database, the canary meets the old schema`;
    const advice =
      plan.via === 'helm'
        ? 'To run a Job before the canary, make it a `pre-upgrade` hook'
        : 'To run a Job before the canary, name it in `migrations`';
    report('job-after-canary', { where: plan.via, message, advice });
  }
  for (const { object, annotation } of migrations) {
    if (annotation?.runsOnReleases !== 'none' || plan.isDeployedByOtherTool) continue;
    const name = `Job ${getNameOrPrefix(object)}`;
    const message = `${name} is not run, because its hook annotation names no install, upgrade or sync`;
    const advice = 'To run it after each release, make it a `PostSync` hook';
    report('job-hook-not-run', { where: name, message, advice });
  }
};

/**
 * Moves the hooks that the canary tests in a copy behind the promotion. The other hooks read the copies, so they get
 * the same content as from Helm.
 */
export const withTestedHooksDeferred = (
  migrations: readonly PlannedMigration[],
  copies: readonly ConfigCopy[],
): readonly PlannedMigration[] =>
  migrations.flatMap((migration) => {
    if (!copies.some((copy) => copy.isHook && isSameConfig(copy, migration.ref))) return [migration];
    return migration.when === 'before' ? [{ ...migration, when: 'after' }] : [];
  });

export const checkHooksReplacingStableConfig = (
  stables: readonly (KubeObject | null)[],
  configHooks: readonly PlannedObject[],
  migrations: readonly PlannedMigration[],
  report: ReportFinding,
): void => {
  for (const { ref, live, afterRelease } of configHooks) {
    if (serializeConfigData(live) === serializeConfigData(afterRelease)) continue;
    if (!stables.some((stable) => workloadReadsConfig(stable, ref))) continue;
    if (!migrations.some((hook) => hook.when === 'before' && toCacheKey(hook.ref) === toCacheKey(ref))) continue;
    const message = `${ref.kind} ${ref.name} is a pre-upgrade hook and stable reads it. It changes before the canary starts, so a new pod of stable gets its new content`;
    report('helm-hook-changes-config', { where: 'helm', message, advice: 'Give the hook an object of its own' });
  }
};
