import { getImageTag } from '../../sandbox/cluster/behaviour.ts';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { HELM_SECRET_PREFIX } from '../../sandbox/helm.ts';
import { SECOND_SERVICE, toGoodTag } from '../second-service.ts';
import type { ScheduleTrace } from '../trace.ts';
import {
  getObjectAtTime,
  getRunStatusOutput,
  getSnapshotImage,
  listFiredEvents,
  listObjectSnapshots,
  SHOP_CANARY_NAME,
} from '../trace-queries.ts';
import { findFirstViolation, type Invariant } from './invariant.ts';

const releasesConfig = ({ schedule: { shape } }: ScheduleTrace): boolean =>
  shape.whole !== undefined && shape.whole !== 'followers';

const getConfigVersion = (config: KubeObject | null): string =>
  (config?.['data'] as { VERSION?: string } | undefined)?.VERSION ?? 'none';

/** Returns the first snapshot of each canary Deployment that was created. */
const listCreatedCanaries = (trace: ScheduleTrace): readonly { readonly at: number; readonly object: KubeObject }[] =>
  listObjectSnapshots(trace, 'Deployment', SHOP_CANARY_NAME).flatMap(({ at, object }, index, snapshots) =>
    object !== null && snapshots[index - 1]?.object == null ? [{ at, object }] : [],
  );

const canaryUsesOwnConfig: Invariant = {
  description: 'the canary runs with the config of its own version',
  findViolation: (trace) =>
    findFirstViolation(releasesConfig(trace) ? listCreatedCanaries(trace) : [], ({ at, object }) => {
      const name = /"(settings[\w-]*)"/.exec(JSON.stringify(object.spec))?.[1] ?? '';
      const version = getConfigVersion(getObjectAtTime(trace, 'ConfigMap', name, at));
      return version === getImageTag(getSnapshotImage(object))
        ? null
        : `${getSnapshotImage(object)} read the config of ${version}`;
    }),
};

const migrationPrecedesCanary: Invariant = {
  description: 'the migration completes before the canary is created',
  findViolation: (trace) =>
    findFirstViolation(trace.schedule.shape.whole === undefined ? [] : listCreatedCanaries(trace), ({ at, object }) => {
      const job = getObjectAtTime(trace, 'Job', 'migrate', at);
      const isDone =
        getSnapshotImage(job) === getSnapshotImage(object) && JSON.stringify(job?.status).includes('"Complete"');
      return isDone ? null : `the canary for ${getSnapshotImage(object)} was created before its migration completed`;
    }),
};

const migrationRunsOnce: Invariant = {
  description: 'a release runs its migration at most once',
  findViolation: (trace) => {
    if (listFiredEvents(trace, 'run').length > 0) return null;
    const jobs = listObjectSnapshots(trace, 'Job', 'migrate').filter(
      ({ object }) => getSnapshotImage(object) === trace.runs[0]?.image,
    );
    const runCount = new Set(jobs.map(({ object }) => object?.metadata.uid)).size;
    return runCount <= 1 ? null : `the migration ran ${runCount} times`;
  },
};

const wholeReleaseIsAllOrNothing: Invariant = {
  description:
    'the worker and the config have the new version when a release is promoted, and not when it is rolled back',
  findViolation: (trace) => {
    if (trace.schedule.shape.whole === undefined || listFiredEvents(trace, 'run').length > 0) return null;
    return findFirstViolation([...trace.runs, ...trace.recoveryRuns], (run) => {
      const status = getRunStatusOutput(run);
      if (run.image === '' || !['promoted', 'passed', 'rolled-back', 'aborted'].includes(status)) return null;
      const versions = [
        getImageTag(getSnapshotImage(getObjectAtTime(trace, 'Deployment', 'worker', run.endedAt))),
        ...(releasesConfig(trace)
          ? [getConfigVersion(getObjectAtTime(trace, 'ConfigMap', 'settings', run.endedAt))]
          : []),
      ];
      const isRight = versions.every((version) => (version === getImageTag(run.image)) === (status === 'promoted'));
      return isRight ? null : `${run.name} ended as ${status}, but the worker or config has ${versions.join(' and ')}`;
    });
  },
};

const servicesEndOnOneVersion: Invariant = {
  description: 'the second service has the new version when a release is promoted, and not when it is rolled back',
  findViolation: (trace) => {
    if (!trace.schedule.shape.hasSecondService || listFiredEvents(trace, 'run').length > 0) return null;
    return findFirstViolation([...trace.runs, ...trace.recoveryRuns], (run) => {
      const status = getRunStatusOutput(run);
      if (run.image === '' || !['promoted', 'passed', 'rolled-back', 'aborted'].includes(status)) return null;
      const tag = getImageTag(getSnapshotImage(getObjectAtTime(trace, 'Deployment', SECOND_SERVICE, run.endedAt)));
      const isUpdated = tag === toGoodTag(getImageTag(run.image));
      return isUpdated === (status === 'promoted')
        ? null
        : `${run.name} ended as ${status}, but ${SECOND_SERVICE} has ${tag}`;
    });
  },
};

const dataIsNeverDeleted: Invariant = {
  description: "the application's PersistentVolumeClaims and Secrets are never deleted",
  findViolation: ({ versions }) =>
    findFirstViolation(versions, ({ kind, name, object, byHand }) => {
      const isData = kind === 'PersistentVolumeClaim' || (kind === 'Secret' && !/-(?:canary|rollback)-/.test(name));
      return isData && object === null && !byHand ? `${kind} ${name} was deleted` : null;
    }),
};

const runningMigrationIsKept: Invariant = {
  description: 'a running migration Job is never deleted',
  findViolation: (trace) => {
    const jobs = listObjectSnapshots(trace, 'Job', 'migrate');
    const deleted = jobs.filter((_, index) => jobs[index + 1]?.object === null);
    return findFirstViolation(deleted, ({ object }) =>
      /"(?:Complete|Failed)"/.test(JSON.stringify(object?.status))
        ? null
        : `the migration Job for ${getSnapshotImage(object)} was deleted`,
    );
  },
};

const noHelmRevisionStaysPending: Invariant = {
  description: 'no Helm revision is left pending',
  findViolation: ({ versions }) => {
    const records = new Map(
      versions.filter(({ name }) => name.startsWith(HELM_SECRET_PREFIX)).map(({ name, object }) => [name, object]),
    );
    return findFirstViolation([...records], ([name, record]) =>
      record?.metadata.labels?.['status']?.startsWith('pending') ? `${name} is still pending` : null,
    );
  },
};

export const WHOLE_RELEASE_INVARIANTS: readonly Invariant[] = [
  canaryUsesOwnConfig,
  migrationPrecedesCanary,
  migrationRunsOnce,
  wholeReleaseIsAllOrNothing,
  servicesEndOnOneVersion,
  dataIsNeverDeleted,
  runningMigrationIsKept,
  noHelmRevisionStaysPending,
];
