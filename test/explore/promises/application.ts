import { tagOf } from '../../sandbox/cluster/behaviour.ts';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { HELM_RECORD } from '../../sandbox/helm.ts';
import { asOf, CANARY, happenedOf, imageIn, statusOf, versionsOf } from '../reading.ts';
import type { Story } from '../story.ts';
import { first, type Promised } from './promise.ts';

const releasesConfig = ({ schedule: { shape } }: Story): boolean =>
  shape.whole !== undefined && shape.whole !== 'followers';

const getConfigVersion = (config: KubeObject | null): string =>
  (config?.['data'] as { VERSION?: string } | undefined)?.VERSION ?? 'none';

/** Returns the first snapshot of each canary Deployment that was created. */
const listCreatedCanaries = (trace: Story): readonly { readonly at: number; readonly object: KubeObject }[] =>
  versionsOf(trace, 'Deployment', CANARY).flatMap(({ at, object }, index, snapshots) =>
    object !== null && snapshots[index - 1]?.object == null ? [{ at, object }] : [],
  );

const canaryUsesOwnConfig: Promised = {
  says: 'the canary runs with the config of its own version',
  brokenBy: (trace) =>
    first(releasesConfig(trace) ? listCreatedCanaries(trace) : [], ({ at, object }) => {
      const name = /"(settings[\w-]*)"/.exec(JSON.stringify(object.spec))?.[1] ?? '';
      const version = getConfigVersion(asOf(trace, 'ConfigMap', name, at));
      return version === tagOf(imageIn(object)) ? null : `${imageIn(object)} read the config of ${version}`;
    }),
};

const migrationPrecedesCanary: Promised = {
  says: 'the migration completes before the canary is created',
  brokenBy: (trace) =>
    first(trace.schedule.shape.whole === undefined ? [] : listCreatedCanaries(trace), ({ at, object }) => {
      const job = asOf(trace, 'Job', 'migrate', at);
      const isDone = imageIn(job) === imageIn(object) && JSON.stringify(job?.status).includes('"Complete"');
      return isDone ? null : `the canary of ${imageIn(object)} came first`;
    }),
};

const migrationRunsOnce: Promised = {
  says: 'one release runs its migration once',
  brokenBy: (trace) => {
    if (happenedOf(trace, 'run').length > 0) return null;
    const jobs = versionsOf(trace, 'Job', 'migrate').filter(({ object }) => imageIn(object) === trace.runs[0]?.image);
    const runCount = new Set(jobs.map(({ object }) => object?.metadata.uid)).size;
    return runCount <= 1 ? null : `it ran ${runCount} times`;
  },
};

const applicationIsAllOrNothing: Promised = {
  says: 'the worker and the config have the new version when a release is promoted, and not when it is rolled back',
  brokenBy: (trace) => {
    if (trace.schedule.shape.whole === undefined || happenedOf(trace, 'run').length > 0) return null;
    return first([...trace.runs, ...trace.rescues], (run) => {
      const status = statusOf(run);
      if (run.image === '' || !['promoted', 'rolled-back', 'aborted'].includes(status)) return null;
      const versions = [
        tagOf(imageIn(asOf(trace, 'Deployment', 'worker', run.endedAt))),
        ...(releasesConfig(trace) ? [getConfigVersion(asOf(trace, 'ConfigMap', 'settings', run.endedAt))] : []),
      ];
      const isRight = versions.every((version) => (version === tagOf(run.image)) === (status === 'promoted'));
      return isRight ? null : `${run.name} is ${status}, and they have ${versions.join(' and ')}`;
    });
  },
};

const dataIsNeverDeleted: Promised = {
  says: 'no volume claim and no Secret of the application is deleted',
  brokenBy: ({ versions }) =>
    first(versions, ({ kind, name, object, byHand }) => {
      const isData = kind === 'PersistentVolumeClaim' || (kind === 'Secret' && !name.includes('-canary-'));
      return isData && object === null && !byHand ? `${kind} ${name} was deleted` : null;
    }),
};

const runningMigrationIsKept: Promised = {
  says: 'a migration is not deleted while it runs',
  brokenBy: (trace) => {
    const jobs = versionsOf(trace, 'Job', 'migrate');
    const deleted = jobs.filter((_, index) => jobs[index + 1]?.object === null);
    return first(deleted, ({ object }) =>
      /"(?:Complete|Failed)"/.test(JSON.stringify(object?.status)) ? null : `that of ${imageIn(object)} was`,
    );
  },
};

const noHelmRevisionStaysPending: Promised = {
  says: 'in the end no Helm revision is pending',
  brokenBy: ({ versions }) => {
    const records = new Map(
      versions.filter(({ name }) => name.startsWith(HELM_RECORD)).map(({ name, object }) => [name, object]),
    );
    return first([...records], ([name, record]) =>
      record?.metadata.labels?.['status']?.startsWith('pending') ? `${name} is` : null,
    );
  },
};

export const application: readonly Promised[] = [
  canaryUsesOwnConfig,
  migrationPrecedesCanary,
  migrationRunsOnce,
  applicationIsAllOrNothing,
  dataIsNeverDeleted,
  runningMigrationIsKept,
  noHelmRevisionStaysPending,
];
