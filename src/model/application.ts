// Types and schemas for a release with the `helm`, `apply`, `followers` or `migrations` input. The saved application
// plan lists the released objects by name, and never holds their content.
import { z } from 'zod';
import { reasonSchema } from './reason.ts';
import {
  containerImageSchema,
  countSchema,
  durationSchema,
  flagSchema,
  type Infer,
  instantSchema,
  objectNameSchema,
  textSchema,
} from './schema.ts';

/**
 * The `helm`, `apply` and related inputs as the user wrote them. They are parsed later, once the files and the cluster
 * can be read.
 */
export interface ApplicationSpec {
  /** The arguments of the `helm` input. They may contain secrets. */
  readonly helm: string | null;
  readonly apply: readonly string[];
  /**
   * The values of the `image` input. They also apply to the workloads in the `followers` input and the Jobs in the
   * `migrations` input.
   */
  readonly images: readonly string[];
  /** The workloads to update after the promotion, as `KIND/NAME` entries or as one label selector. */
  readonly followers: string | null;
  /** The migrations to run. Each entry is `job/NAME`, or the path of a file that contains Jobs. */
  readonly migrations: readonly string[];
  /** The label selector of the `prune` input. */
  readonly prune: string | null;
  /**
   * The digest that identifies the release. It is set once the release's files have been read. It stays unset for
   * `command: rollback`.
   */
  readonly digest?: string;
  /**
   * The digest that this action computed for the same Helm chart at commit bbafa646. A rollout that was started by that
   * version is recognised by this digest.
   */
  readonly earlierDigest?: string;
  /** True if the user set the `namespace` input. */
  readonly isNamespaceGiven?: true;
}

export const MAX_APPLICATION_CHANGES = 2_000;

/**
 * A reference to an object that a release creates, changes or deletes. A cluster-scoped object has the namespace ''.
 * The name pattern is loose because RBAC objects may have almost any name.
 */
export const applicationRefSchema = z.object({
  apiVersion: textSchema,
  kind: textSchema,
  plural: textSchema,
  namespace: z.union([objectNameSchema, z.literal('')]),
  name: z.string().regex(/^(?!\.\.?$)[^/%]{1,253}$/),
});

const changeSchema = z.object({
  /** The object that the release changes. */
  ref: applicationRefSchema,
  action: z.enum(['create', 'update', 'restart', 'delete']),
  /**
   * When the change is applied. `before`: before the canary starts. `canary`: as part of the canary, which tests it.
   * `after`: after stable is updated. `last`: once the workloads that change in `after` are ready. Deletions, routes
   * and autoscalers are `last`. With `helm`, the upgrade itself applies the `after` and `last` changes, except for
   * restarts.
   */
  when: z.enum(['before', 'canary', 'after', 'last']),
  /** The images to set on a workload that the `followers` input lists for updating after the promotion. */
  images: z.array(containerImageSchema).max(100).exactOptional(),
});
export type ApplicationChange = Infer<typeof changeSchema>;

const configCopySchema = z.object({
  kind: z.enum(['ConfigMap', 'Secret']),
  /** The name of the original ConfigMap or Secret. */
  name: objectNameSchema,
  /** The name of the ConfigMap's or Secret's copy, which the canary's pods read. */
  copy: objectNameSchema,
});
/**
 * A copy of a ConfigMap or Secret. The canary's pods read the object called `copy` instead of the one called `name`.
 */
export type ConfigCopy = Infer<typeof configCopySchema>;

const migrationSchema = z.object({
  /** The Job or Helm hook that the migration creates. */
  ref: applicationRefSchema,
  /**
   * The migration's position among those in the release's files. The position identifies it, because its name may be
   * random.
   */
  index: countSchema,
  /** True if the migration is a Helm hook. */
  isHook: flagSchema,
  /** When the migration runs. Helm's post-upgrade hooks run `after` the upgrade. */
  when: z.enum(['before', 'after']),
  /**
   * The ID by which a migration that has already run is recognised, written to an annotation on its object. For a Helm
   * hook, it is the rollout ID and `when`. For any other Job, it is the release's digest. A later rollout with the same
   * digest runs that Job again only if it failed or no longer exists.
   */
  mark: textSchema,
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
  ttl: countSchema.exactOptional(),
  /** The time limit of a Helm hook, which is Helm's `--timeout`. Unset for other migrations. */
  timeoutMs: durationSchema.exactOptional(),
});
/**
 * A Job that the user lists as a migration, or a Helm hook of any kind that the action runs itself. With `apply`, a Job
 * with Helm's `pre-upgrade` or Argo CD's `PreSync` annotation is also a migration.
 */
export type PlannedMigration = Infer<typeof migrationSchema>;

export const applicationSchema = z.object({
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
  undoes: textSchema.exactOptional(),
  /** The objects that the release creates, updates, restarts or deletes. */
  changes: z.array(changeSchema).max(MAX_APPLICATION_CHANGES),
  /**
   * The ConfigMaps and Secrets that are copied for the canary's pods. Without `helm`, migration Jobs read copies too.
   */
  copies: z.array(configCopySchema).max(200),
  migrations: z.array(migrationSchema).max(200),
  /**
   * True if only stable's ConfigMaps or Secrets change. Stable is then restarted through an annotation on its pod
   * template.
   */
  restartsStable: flagSchema,
  /** True if this release creates stable, or retries a first release that did not complete. */
  isFirst: flagSchema,
  /** The Helm release. Unset if the application is not released with `helm`. */
  helm: z
    .object({
      release: objectNameSchema,
      /** The latest Helm revision when the plan was made, or 0 if there was none. */
      revision: countSchema,
      rollbackTo: countSchema.exactOptional(),
      /**
       * True if the Helm chart contains the route or the autoscaler. The rollout then restores both before Helm runs,
       * because Helm would overwrite the canary weights or fail on them.
       */
      ownsRoute: flagSchema,
      /** True if Helm uses server-side apply for this release. */
      isServerSide: flagSchema,
      /**
       * True if the Helm chart generates values, such as a random password. Each rendering would produce new ones, so
       * the rollout keeps the values from the first rendering. Unset for a release without a canary that writes nothing
       * before Helm runs.
       */
      hasGenerated: flagSchema,
      /**
       * True if a hook of the chart may hold data, such as a volume, that deleting it would destroy. With `--atomic`,
       * the deployed revision's rollback hooks count too. Helm then gets `--no-hooks`, and the action runs the hooks
       * itself. Unset for a first install.
       */
      guardsHooks: flagSchema,
      /**
       * Helm's `--timeout`. If a workflow job is killed while Helm runs, the next job uses this value to decide how
       * long to wait for that Helm process.
       */
      timeoutMs: durationSchema.exactOptional(),
    })
    .exactOptional(),
});
export type PlannedApplication = Infer<typeof applicationSchema>;

export const applicationProgressSchema = z.object({
  /**
   * The start time of each task, such as a migration or the Helm upgrade, by task key. A task is recorded only if its
   * start must be saved before it runs, or once it has to wait.
   */
  started: z.record(textSchema, instantSchema),
  /**
   * The keys of the tasks that have finished. A failed `revert` or `clean-up` task is listed too, so that it is not
   * repeated.
   */
  done: z.array(textSchema).max(6 * MAX_APPLICATION_CHANGES),
  /**
   * Set if stable has the new version, but Helm or a task after the promotion failed. The remaining changes are then
   * not applied.
   */
  failure: reasonSchema.exactOptional(),
});
export type ApplicationProgress = Infer<typeof applicationProgressSchema>;

export const NO_APPLICATION_PROGRESS: ApplicationProgress = { started: {}, done: [] };

/**
 * The phases of a release with the `helm`, `apply` or `followers` input. `promote` and `revert` run before stable's pod
 * template is written.
 */
export type ApplicationStep = 'prepare' | 'promote' | 'revert' | 'finish' | 'clean-up';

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

export const releaseRecordSchema = z.object({
  ...applicationSchema.pick({ via: true, digest: true, isFirst: true }).shape,
  /** The digest of stable's pod template. Unset while stable is still being created. */
  template: textSchema.exactOptional(),
  changes: z.array(changeSchema.pick({ ref: true, action: true, when: true })).max(MAX_APPLICATION_CHANGES),
  migrations: z.array(textSchema).max(200),
  /**
   * True once all changes are applied, the changed workloads are ready and the post-upgrade migrations have finished.
   */
  isComplete: flagSchema,
});
export type ReleaseRecord = Infer<typeof releaseRecordSchema>;

/**
 * Describes the objects that a release changes and the migrations that it runs, with one line for each phase of the
 * rollout.
 */
export const describeApplicationChanges = ({ changes, migrations, copies }: PlannedApplication): readonly string[] => {
  const describeChanges = (phases: readonly ApplicationChange['when'][]): readonly string[] =>
    changes
      .filter((change) => phases.includes(change.when))
      .map(({ ref, action }) => `${action} ${ref.kind} ${ref.name}`);
  const describeMigrations = (when: PlannedMigration['when']): readonly string[] =>
    migrations.filter((migration) => migration.when === when).map(({ ref }) => `run ${ref.kind} ${ref.name}`);
  const isTested = changes.some(({ when }) => when === 'canary');
  const groups = [
    [isTested ? 'Before the canary' : 'First', [...describeChanges(['before']), ...describeMigrations('before')]],
    [
      `Tested by the canary${copies.length > 0 ? ', with its own copy of the config' : ''}`,
      describeChanges(['canary']),
    ],
    [
      isTested ? 'Applied untested at promotion' : 'Applied untested',
      [...describeChanges(['after', 'last']), ...describeMigrations('after')],
    ],
  ] as const;
  const formatList = (items: readonly string[]): string =>
    `${items.slice(0, 50).join(', ')}${items.length > 50 ? `, and ${items.length - 50} more` : ''}`;
  return groups.filter(([, items]) => items.length > 0).map(([title, items]) => `${title}: ${formatList(items)}`);
};
