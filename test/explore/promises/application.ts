import { tagOf } from '../../sandbox/cluster/behaviour.ts';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { HELM_RECORD } from '../../sandbox/helm.ts';
import { asOf, CANARY, happenedOf, imageIn, statusOf, versionsOf } from '../reading.ts';
import type { Story } from '../story.ts';
import { first, type Promised } from './promise.ts';

const hasConfig = ({ schedule: { shape } }: Story): boolean => shape.whole !== undefined && shape.whole !== 'followers';

const versionIn = (config: KubeObject | null): string =>
  (config?.['data'] as { VERSION?: string } | undefined)?.VERSION ?? 'none';

/** The first version of each canary Deployment. */
const canaries = (story: Story): readonly { readonly at: number; readonly object: KubeObject }[] =>
  versionsOf(story, 'Deployment', CANARY).flatMap(({ at, object }, index, all) =>
    object !== null && all[index - 1]?.object == null ? [{ at, object }] : [],
  );

const ownConfig: Promised = {
  says: 'the canary runs with the config of its own version',
  brokenBy: (story) =>
    first(hasConfig(story) ? canaries(story) : [], ({ at, object }) => {
      const name = /"(settings[\w-]*)"/.exec(JSON.stringify(object.spec))?.[1] ?? '';
      const version = versionIn(asOf(story, 'ConfigMap', name, at));
      return version === tagOf(imageIn(object)) ? null : `${imageIn(object)} read the config of ${version}`;
    }),
};

const migratedFirst: Promised = {
  says: 'the migration completes before the canary is created',
  brokenBy: (story) =>
    first(story.schedule.shape.whole === undefined ? [] : canaries(story), ({ at, object }) => {
      const job = asOf(story, 'Job', 'migrate', at);
      const isDone = imageIn(job) === imageIn(object) && JSON.stringify(job?.status).includes('"Complete"');
      return isDone ? null : `the canary of ${imageIn(object)} came first`;
    }),
};

const migratedOnce: Promised = {
  says: 'one release runs its migration once',
  brokenBy: (story) => {
    if (happenedOf(story, 'run').length > 0) return null;
    const jobs = versionsOf(story, 'Job', 'migrate').filter(({ object }) => imageIn(object) === story.runs[0]?.image);
    const runs = new Set(jobs.map(({ object }) => object?.metadata.uid)).size;
    return runs <= 1 ? null : `it ran ${runs} times`;
  },
};

const allOrNothing: Promised = {
  says: 'the worker and the config have the new version when a release is promoted, and not when it is rolled back',
  brokenBy: (story) => {
    if (story.schedule.shape.whole === undefined || happenedOf(story, 'run').length > 0) return null;
    return first([...story.runs, ...story.rescues], (run) => {
      const status = statusOf(run);
      if (run.image === '' || !['promoted', 'rolled-back', 'aborted'].includes(status)) return null;
      const versions = [
        tagOf(imageIn(asOf(story, 'Deployment', 'worker', run.endedAt))),
        ...(hasConfig(story) ? [versionIn(asOf(story, 'ConfigMap', 'settings', run.endedAt))] : []),
      ];
      const isRight = versions.every((version) => (version === tagOf(run.image)) === (status === 'promoted'));
      return isRight ? null : `${run.name} is ${status}, and they have ${versions.join(' and ')}`;
    });
  },
};

const keepsData: Promised = {
  says: 'no volume claim and no Secret of the application is deleted',
  brokenBy: ({ versions }) =>
    first(versions, ({ kind, name, object, byHand }) => {
      const isData = kind === 'PersistentVolumeClaim' || (kind === 'Secret' && !name.includes('-canary-'));
      return isData && object === null && !byHand ? `${kind} ${name} was deleted` : null;
    }),
};

const keepsRunningJobs: Promised = {
  says: 'a migration is not deleted while it runs',
  brokenBy: (story) => {
    const jobs = versionsOf(story, 'Job', 'migrate');
    const deleted = jobs.filter((_, index) => jobs[index + 1]?.object === null);
    return first(deleted, ({ object }) =>
      /"(?:Complete|Failed)"/.test(JSON.stringify(object?.status)) ? null : `that of ${imageIn(object)} was`,
    );
  },
};

const unblocksHelm: Promised = {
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
  ownConfig,
  migratedFirst,
  migratedOnce,
  allOrNothing,
  keepsData,
  keepsRunningJobs,
  unblocksHelm,
];
