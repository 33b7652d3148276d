// Types and schemas for a release with the `helm`, `apply`, `followers` or `migrations` input. The saved application
// plan lists the released objects by name, and never holds their content.
import { z } from 'zod';
import { reasonSchema } from './reason.ts';
import {
  containerImageSchema,
  countSchema,
  durationSchema,
  fieldOwnersSchema,
  flagSchema,
  type Infer,
  instantSchema,
  objectNameSchema,
  textSchema,
} from './schema.ts';
import { portChangeSchema } from './service-ports.ts';

/**
 * The `helm`, `apply` and related inputs as the user wrote them. They are parsed later, once the files and the cluster
 * can be read.
 */
export interface WholeReleaseSpec {
  /** The arguments of the `helm` input. They may contain secrets. */
  readonly helmArguments: string | null;
  readonly applyPaths: readonly string[];
  /**
   * The values of the `image` input. They also apply to the workloads in the `followers` input and the Jobs in the
   * `migrations` input.
   */
  readonly images: readonly string[];
  /** The workloads to update after the promotion, as `KIND/NAME` entries or as one label selector. */
  readonly followers: string | null;
  /** The migrations to run. Each entry is `job/NAME`, or the path of a file that contains Jobs. */
  readonly migrations: readonly string[];
  readonly pruneSelector: string | null;
  /**
   * The digest that identifies the release. It is set once the release's files have been read. It stays unset for
   * `command: rollback`.
   */
  readonly digest?: string;
  /** The other digests under which the same release may be stored. */
  readonly digestAliases?: readonly string[];
  /** True if the user set the `namespace` input. */
  readonly isNamespaceGiven?: true;
}

export const MAX_OBJECT_CHANGES = 2_000;
/** The most hooks and migrations of one release, and the most ConfigMaps and Secrets that its canaries get copies of. */
export const MAX_MIGRATIONS_OR_COPIES = 200;
/** The most Deployments that one step releases. Their rollouts must fit in one ConfigMap. */
export const MAX_GROUP_SIZE = 30;

/**
 * A reference to an object that a release creates, changes or deletes. A cluster-scoped object has the namespace ''.
 * The name pattern is loose because RBAC objects may have almost any name.
 */
export const releasedRefSchema = z.object({
  apiVersion: textSchema,
  kind: textSchema,
  plural: textSchema,
  namespace: z.union([objectNameSchema, z.literal('')]),
  name: z.string().regex(/^(?!\.\.?$)[^/%]{1,253}$/),
});

const changeSchema = z.object({
  ref: releasedRefSchema,
  action: z.enum(['create', 'update', 'restart', 'delete']),
  /**
   * When the change is applied. `before`: before the canary starts. `canary`: as part of the canary, which tests it.
   * `after`: after stable is updated. `last`: once the workloads that change in `after` are ready. Deletions, routes
   * and autoscalers are `last`. With `helm`, the upgrade itself applies the `after` and `last` changes, except for
   * restarts.
   */
  when: z.enum(['before', 'canary', 'after', 'last']),
  /** True if only labels such as `helm.sh/chart` change. Reports count these objects instead of naming them. */
  isVersionLabelOnly: flagSchema,
  /** The images to set on a workload that the `followers` input lists for updating after the promotion. */
  images: z.array(containerImageSchema).max(100).exactOptional(),
});
export type ObjectChange = Infer<typeof changeSchema>;

const configCopySchema = z.object({
  kind: z.enum(['ConfigMap', 'Secret']),
  /** The name of the original ConfigMap or Secret. */
  name: objectNameSchema,
  /** The name of the ConfigMap's or Secret's copy, which the canary's pods read. */
  copy: objectNameSchema,
  /** True if the original is a Helm hook, which `helm upgrade` does not write. */
  isHook: flagSchema,
});
/**
 * A copy of a ConfigMap or Secret. The canary's pods read the object called `copy` instead of the one called `name`.
 */
export type ConfigCopy = Infer<typeof configCopySchema>;

const migrationSchema = z.object({
  /** The Job or Helm hook that the migration creates. */
  ref: releasedRefSchema,
  /**
   * The migration's position among those in the release's files. The position identifies it, because its name may be
   * random.
   */
  index: countSchema,
  isHook: flagSchema,
  /** When the migration runs. Helm's post-upgrade hooks run `after` the upgrade. */
  when: z.enum(['before', 'after']),
  /**
   * The ID by which a migration that has already run is recognised, written to an annotation on its object. For a
   * hook, it is the rollout ID and `when`. For any other Job, it is the release's digest. A later rollout with the same
   * digest runs that Job again only if it failed or no longer exists.
   */
  idempotencyKey: textSchema,
  /**
   * True if a Job or Helm hook left behind by an earlier release is deleted before the migration creates it again. A
   * hook that may hold data is kept instead.
   */
  replaces: z.boolean(),
  /** The results after which the migration's object is deleted, as a Helm hook's delete policy requests. */
  deleteOn: z.array(z.enum(['succeeded', 'failed'])).max(2),
  /**
   * The migration Job's `ttlSecondsAfterFinished`. The Job is created without it, so that Kubernetes cannot delete the
   * Job too early. It is added to the Job after the result has been saved.
   */
  ttlSeconds: countSchema.exactOptional(),
  /** The time limit of a Helm hook, which is Helm's `--timeout`. Unset for other migrations. */
  timeoutMs: durationSchema.exactOptional(),
});
/**
 * A Job that the user lists as a migration, or a Helm hook of any kind that the action runs itself. With `apply`, a Job
 * with a hook annotation of Helm or Argo CD is also a migration.
 */
export type PlannedMigration = Infer<typeof migrationSchema>;

/** Null stands for a field that is absent. */
const sizeFieldsSchema = z.partialRecord(
  z.enum(['replicas', 'minReplicas', 'maxReplicas', 'minReplicaCount', 'maxReplicaCount']),
  countSchema.nullable(),
);
const scaleUpSchema = z.object({ ref: releasedRefSchema, from: sizeFieldsSchema, to: sizeFieldsSchema });
/** The fields in the `spec` of stable or of its autoscaler with which a release adds pods. */
export type ScaleUp = Infer<typeof scaleUpSchema>;

/** A Deployment, with the digest of the pod template to which a statement about it applies. */
const deploymentVersionSchema = z.object({ name: textSchema, template: textSchema });
export type DeploymentVersion = Infer<typeof deploymentVersionSchema>;

/** A moving tag such as `latest`, with the digest that pods ran under it. */
const imagePinSchema = z.object({ image: textSchema, digest: z.string().regex(/^[a-z0-9]+:[0-9a-f]+$/) });
export type ImagePin = Infer<typeof imagePinSchema>;

/** The ConfigMap of a rollback record, with the digest that proves the record's content. */
const rollbackRecordRefSchema = z.object({ name: objectNameSchema, digest: textSchema });
export type RollbackRecordRef = Infer<typeof rollbackRecordRefSchema>;

export const wholeReleaseSchema = z.object({
  /**
   * The input that defines the released objects. It is `followers` whenever the release uses neither `helm` nor
   * `apply`, even if only `migrations` is set.
   */
  via: z.enum(['helm', 'apply', 'followers']),
  /**
   * The digest of the release's files and inputs. A later workflow job whose files have a different digest does not
   * apply them, because they belong to a different release. For `command: rollback`, it is the digest of the rollout
   * ID.
   */
  digest: textSchema,
  /**
   * With `command: rollback`, the digest of the release that is being undone. Unset for a Helm rollback, which sets
   * `helm.rollbackTo` instead.
   */
  undoneDigest: textSchema.exactOptional(),
  /** Set if a rollback cannot restore everything. It ends as `halted` then, with this text. */
  haltMessage: textSchema.exactOptional(),
  /** The rollback records of the last release, which are deleted once this release has replaced it. */
  staleRollbackRecords: z.array(objectNameSchema).exactOptional(),
  /** The objects that the release creates, updates, restarts or deletes. */
  changes: z.array(changeSchema).max(MAX_OBJECT_CHANGES),
  /**
   * The ConfigMaps and Secrets that are copied for the canary's pods. Without `helm`, migration Jobs read copies too.
   */
  configCopies: z.array(configCopySchema).max(MAX_MIGRATIONS_OR_COPIES),
  migrations: z.array(migrationSchema).max(MAX_MIGRATIONS_OR_COPIES),
  /** The ConfigMaps and Secrets that `prune` leaves until the next release, because a rollback needs them. */
  keptConfig: z.array(configCopySchema.omit({ copy: true })).exactOptional(),
  /**
   * True if only stable's ConfigMaps or Secrets change. Stable is then restarted through an annotation on its pod
   * template.
   */
  restartsStable: flagSchema,
  /** All Deployments that `deployment` names, if it names several. Each gets the release record. */
  group: z.array(objectNameSchema).max(MAX_GROUP_SIZE).exactOptional(),
  /** True if another Deployment's rollout runs the release's tasks. This plan then lists no changes or migrations. */
  leavesTasksToLead: flagSchema,
  /** The other Deployments that get a new version without a canary. */
  untested: z.array(deploymentVersionSchema).exactOptional(),
  /** The named Deployments that are new, and so get no canary. */
  newDeployments: z.array(objectNameSchema).exactOptional(),
  /** Those of `untested` that serve requests, unless `allow` accepts that. */
  untestedServices: z.array(objectNameSchema).exactOptional(),
  /** The other Deployments that read a changed ConfigMap or Secret, and are not restarted. */
  staleReaders: z.array(deploymentVersionSchema).exactOptional(),
  /** The routes and Services that must reach their pods after the last write, except for the listed paths. */
  trafficCheck: z.object({ entries: z.array(releasedRefSchema), ignoredPaths: z.array(textSchema) }).exactOptional(),
  /** The named Deployments that get no requests afterwards, on purpose. `why` follows the name in a sentence. */
  outOfService: z.array(z.object({ deployment: objectNameSchema, why: textSchema })).exactOptional(),
  /** The existing objects, such as a Role, that get the release's additions before the canary starts. */
  extendedObjects: z.array(releasedRefSchema).max(MAX_OBJECT_CHANGES).exactOptional(),
  /** The objects with data that `allow` lets the release delete. Any other such object is kept. */
  allowedDeletions: z.array(releasedRefSchema).exactOptional(),
  /** The existing objects that a Helm upgrade takes into its chart. A rollback must not delete them. */
  adoptedObjects: z.array(releasedRefSchema).max(MAX_OBJECT_CHANGES).exactOptional(),
  /** The Services of the canaries' Deployments whose ports change. */
  portChanges: z.array(portChangeSchema).exactOptional(),
  /** The writes that give this Deployment the additional pods of the release. */
  scaleUps: z.array(scaleUpSchema).max(2).exactOptional(),
  /** The workloads whose size an autoscaler sets, and which the files' `replicas` must not shrink. */
  autoscaledWorkloads: z.array(releasedRefSchema).exactOptional(),
  /** The builds that the previous version runs under moving tags. A rollback needs them. */
  previousBuilds: z.array(imagePinSchema).exactOptional(),
  /** In a rollback, the builds that are released in place of moving tags. */
  imagePins: z.array(imagePinSchema).exactOptional(),
  /** True for an `apply` release if the team has applied stable with `kubectl apply --server-side`. */
  isKubectlServerSide: flagSchema,
  /** The `managedFields` that the changed objects had before the release, keyed by `toCacheKey`. */
  fieldOwners: fieldOwnersSchema,
  /** True if an `apply` release changes no object and only runs Jobs. A rollback then undoes the release before it. */
  runsOnlyJobs: flagSchema,
  /** True if this Helm release changes no object, and only completes the last one. Its flags may differ. */
  isRetry: flagSchema,
  /** True if this release creates stable, or retries a first release that did not complete. */
  isFirst: flagSchema,
  /** True with `until: verdict`. Only the changes before the canary are made, and they are undone afterwards. */
  isDeployedByOtherTool: flagSchema,
  /** The Helm release. Unset if the application is not released with `helm`. */
  helm: z
    .object({
      release: objectNameSchema,
      /** The latest Helm revision when the plan was made, or 0 if there was none. */
      revision: countSchema,
      /** The revision that ran when the plan was made. Unset if that is the latest one. */
      installedRevision: countSchema.exactOptional(),
      /** The upgrades that have failed since the installed revision. */
      failedRevisions: z.array(countSchema).exactOptional(),
      /** True if someone else has upgraded the release since the attempts that stable's record lists. */
      followsOtherUpgrade: flagSchema,
      rollbackTo: countSchema.exactOptional(),
      /** In a rollback, the objects that Helm would delete, and that are marked to be kept while it runs. */
      keptObjects: z.array(releasedRefSchema).exactOptional(),
      /** In a rollback, the digest of the release whose rollback record corrects the revision in `rollbackTo`. */
      undoneDigest: textSchema.exactOptional(),
      /**
       * True if Helm runs last, because the chart has the route or the autoscaler, or removes stable's pods, Service or
       * one of its ports. Read it with `isHelmPlannedLast`.
       */
      runsLast: flagSchema,
      /** True if Helm runs last, and a target port of any Deployment with a canary moves. */
      movesPort: flagSchema,
      /** True if Helm uses server-side apply for this release. */
      isServerSide: flagSchema,
      /**
       * True if the Helm chart generates values, such as a random password. Each rendering would produce new ones, so
       * the rollout keeps the values from the first rendering. Unset for a release without a canary that writes nothing
       * before Helm runs.
       */
      generatesValues: flagSchema,
      /**
       * True if a hook of the chart may hold data, such as a volume, that deleting it would destroy. With `--atomic`,
       * the deployed revision's rollback hooks count too. Helm then gets `--no-hooks`, and the action runs the hooks
       * itself. In a first install, it is only set if such a hook's object already exists.
       */
      hasHookWithData: flagSchema,
      /** The chart's hook Jobs, whether Helm or the action runs them. */
      hookJobs: z.array(z.object({ name: textSchema, when: migrationSchema.shape.when })).exactOptional(),
      /**
       * Helm's `--timeout`. If a workflow job is killed while Helm runs, the next job uses this value to decide how
       * long to wait for that Helm process.
       */
      timeoutMs: durationSchema.exactOptional(),
    })
    .exactOptional(),
});
export type PlannedWholeRelease = Infer<typeof wholeReleaseSchema>;

export const isHelmPlannedLast = (plan: PlannedWholeRelease | undefined): boolean => plan?.helm?.runsLast === true;

export const isRollbackPlan = ({ undoneDigest, helm }: PlannedWholeRelease): boolean =>
  undoneDigest !== undefined || helm?.rollbackTo !== undefined;

export const wholeReleaseProgressSchema = z.object({
  /**
   * The start time of each task, such as a migration or the Helm upgrade, by task key. A task is recorded only if its
   * start must be saved before it runs, or once it has to wait.
   */
  startTimes: z.record(textSchema, instantSchema),
  /**
   * The keys of the tasks that have finished. A failed `revert` or `clean-up` task is listed too, so that it is not
   * repeated.
   */
  finishedTasks: z.array(textSchema).max(6 * MAX_OBJECT_CHANGES),
  /**
   * Set if stable has the new version, but Helm or a task after the promotion failed. The remaining changes are then
   * not applied.
   */
  failure: reasonSchema.exactOptional(),
});
export type WholeReleaseProgress = Infer<typeof wholeReleaseProgressSchema>;

export const NO_WHOLE_RELEASE_PROGRESS: WholeReleaseProgress = { startTimes: {}, finishedTasks: [] };

/**
 * The phases of a release with the `helm`, `apply` or `followers` input. `promote` and `revert` run before stable's pod
 * template is written. `upgrade` exists only if Helm runs last.
 */
export type WholeReleaseStep = 'prepare' | 'promote' | 'upgrade' | 'revert' | 'finish' | 'clean-up';

/**
 * The first rendering of each object in which a Helm chart generates values, such as random passwords. These are stored
 * in a Secret, not in the rollout state.
 */
export const generatedDocumentsSchema = z.array(
  z.object({
    /** Identifies the object by its kind, namespace and name, and by whether it is a Helm hook. */
    id: z.string(),
    text: z.string(),
    /** For a Secret, the keys whose values are generated. */
    keys: z.array(z.string()),
  }),
);
export type GeneratedDocument = Infer<typeof generatedDocumentsSchema>[number];

/** The most changes that fit into the annotation on stable. The rollback record has all of them. */
export const MAX_ANNOTATED_CHANGES = 500;

export const releaseRecordSchema = z.object({
  ...wholeReleaseSchema.pick({
    via: true,
    digest: true,
    isFirst: true,
    keptConfig: true,
    group: true,
    untested: true,
    staleReaders: true,
    previousBuilds: true,
    adoptedObjects: true,
  }).shape,
  /** The digest of a later release that only ran Jobs. */
  jobsDigest: textSchema.exactOptional(),
  /** The digest of stable's pod template. Unset while stable is still being created. */
  template: textSchema.exactOptional(),
  /** The digest of stable's images and last-applied configuration, which most hand edits leave as they are. */
  version: textSchema.exactOptional(),
  promotedAt: instantSchema.exactOptional(),
  /** The Helm revision that the release made, and the latest one before it. */
  revisions: z.object({ own: countSchema, earlier: countSchema }).exactOptional(),
  /** The Helm revisions that the release made, one for each attempt. A rollback undoes them all. */
  helmAttempts: z.array(countSchema).exactOptional(),
  /** Each attempt of the release saves one record of the objects that it replaces. Unset if none was saved. */
  rollbackRecords: z.array(rollbackRecordRefSchema).exactOptional(),
  /**
   * Set while a rollback of this release has not completed. The next rollback completes it. If `isComplete` is set too,
   * Helm was about to start, and only its history shows whether it did.
   */
  openRollback: z
    .object({ records: z.array(rollbackRecordRefSchema), revision: countSchema.exactOptional() })
    .exactOptional(),
  changes: z.array(changeSchema.pick({ ref: true, action: true, when: true })).max(MAX_OBJECT_CHANGES),
  migrations: z.array(textSchema).max(MAX_MIGRATIONS_OR_COPIES),
  /**
   * True once all changes are applied, the changed workloads are ready and the post-upgrade migrations have finished.
   */
  isComplete: flagSchema,
});
export type ReleaseRecord = Infer<typeof releaseRecordSchema>;

const listJobsRunByHelm = (
  { helm, migrations }: PlannedWholeRelease,
  when: PlannedMigration['when'],
): readonly string[] => {
  if (migrations.some(({ isHook }) => isHook)) return [];
  return (helm?.hookJobs ?? []).filter((job) => job.when === when).map(({ name }) => name);
};

/** Lists the names of the hook Jobs and ordinary Jobs that start only when the release is promoted. */
export const listJobsAfterPromotion = (plan: PlannedWholeRelease): readonly string[] => [
  ...[...plan.changes.filter(({ action }) => action === 'create'), ...plan.migrations]
    .filter(({ ref, when }) => ref.kind === 'Job' && when === 'after')
    .map(({ ref }) => ref.name),
  ...listJobsRunByHelm(plan, 'after'),
];

/** Names the migration Jobs and hooks that run before the canary, such as `Job migrate`. Returns null without any. */
export const describeJobsBeforeCanary = (plan: PlannedWholeRelease | undefined): string | null => {
  if (plan === undefined) return null;
  const ownJobs = plan.migrations
    .filter(({ ref, when }) => when === 'before' && (ref.kind === 'Job' || ref.kind === 'Pod'))
    .map(({ ref }) => `${ref.kind} ${ref.name}`);
  const jobs = [...ownJobs, ...listJobsRunByHelm(plan, 'before').map((name) => `Job ${name}`)];
  if (jobs.length > 2) return `${jobs[0]} and ${jobs.length - 1} others`;
  return jobs.length === 0 ? null : jobs.join(' and ');
};

const MAX_LISTED_CHANGES = 50;

/**
 * Describes the objects that a release changes and the migrations that it runs, with one line for each phase of the
 * rollout. The lines are shown before the release and after any outcome, so they never say that something was done.
 */
export const describeObjectChanges = (plan: PlannedWholeRelease): readonly string[] => {
  const { changes, migrations, configCopies, extendedObjects = [] } = plan;
  const describeChanges = (phases: readonly ObjectChange['when'][]): readonly string[] => {
    const phaseChanges = changes.filter(
      ({ when, action, isVersionLabelOnly }) =>
        phases.includes(when) && !isVersionLabelOnly && !(plan.isDeployedByOtherTool && action === 'restart'),
    );
    const texts = phaseChanges
      .filter(({ ref }, index) => index < MAX_LISTED_CHANGES || ref.kind === 'Job')
      .map(({ ref, action }) => `${action} ${ref.kind} ${ref.name}`);
    const unlistedCount = phaseChanges.length - texts.length;
    return unlistedCount === 0 ? texts : [...texts, `change ${unlistedCount} more`];
  };
  const describeMigrations = (when: PlannedMigration['when']): readonly string[] => [
    ...migrations.filter((migration) => migration.when === when).map(({ ref }) => `run ${ref.kind} ${ref.name}`),
    ...listJobsRunByHelm(plan, when).map((name) => `run Job ${name}`),
  ];
  const hasCanary = changes.some(({ when }) => when === 'canary');
  let untestedTitle = hasCanary ? 'Only on promotion, without a canary' : 'Without a canary';
  if (plan.isDeployedByOtherTool) untestedTitle = 'Not tested, and left to your deploy command';
  const groups = [
    [
      hasCanary ? 'Before the canary' : 'First',
      [
        ...describeChanges(['before']),
        ...extendedObjects.map(({ kind, name }) => `add to ${kind} ${name}`),
        ...describeMigrations('before'),
      ],
    ],
    [`In the canary${configCopies.length > 0 ? ', with its own copy of the config' : ''}`, describeChanges(['canary'])],
    [untestedTitle, [...describeChanges(['after', 'last']), ...describeMigrations('after')]],
  ] as const;
  const lines = groups.filter(([, items]) => items.length > 0).map(([title, items]) => `${title}: ${items.join(', ')}`);
  const count = changes.filter(({ isVersionLabelOnly }) => isVersionLabelOnly).length;
  if (count > 0) lines.push(`Version labels only: ${count} ${count === 1 ? 'object' : 'objects'}`);
  return lines;
};

/** Describes the named Deployments that serve no requests after the release. Returns null if all of them do. */
export const describeOutOfService = (plan: PlannedWholeRelease | undefined): string | null =>
  plan?.outOfService?.map(({ deployment, why }) => `${deployment} ${why}`).join(', ') ?? null;
