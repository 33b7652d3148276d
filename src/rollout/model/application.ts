// A release of a whole application (`helm`, `apply`, `followers`). The saved state names its objects and never holds their content.
import { z } from 'zod';
import { reasonSchema } from './reason.ts';
import { count, duration, flag, type Infer, image, instant, name, text } from './schema.ts';

/** The inputs as written. They are parsed where the files and the cluster are at hand. */
export interface ApplicationSpec {
  /** The arguments of `helm`. They may hold secrets. */
  readonly helm: string | null;
  readonly apply: readonly string[];
  /** The input `image`, for followers and migrations. */
  readonly images: readonly string[];
  /** `KIND/NAME` entries, or one label selector. */
  readonly followers: string | null;
  /** `job/NAME`, or the path of a file with Jobs. */
  readonly migrations: readonly string[];
  /** A label selector. */
  readonly prune: string | null;
  /** Of the release, once its files are read. */
  readonly digest?: string;
  /** The digest that release bbafa646 gave the same chart. */
  readonly earlierDigest?: string;
  /** Whether the input `namespace` is set. */
  readonly isNamespaceGiven?: true;
}

export const MOST_CHANGES = 2_000;

/** The namespace of a cluster-scoped object is ''. RBAC objects may have any name. */
export const applicationRef = z.object({
  apiVersion: text,
  kind: text,
  plural: text,
  namespace: z.union([name, z.literal('')]),
  name: z.string().regex(/^(?!\.\.?$)[^/%]{1,253}$/),
});

const change = z.object({
  ref: applicationRef,
  action: z.enum(['create', 'update', 'restart', 'delete']),
  /** `before` the canary; tested by the `canary`; `after` stable is updated; `last`, when the followers are ready. */
  when: z.enum(['before', 'canary', 'after', 'last']),
  /** With `followers`: the images to set. */
  images: z.array(image).max(100).exactOptional(),
});
export type Change = Infer<typeof change>;

const configCopy = z.object({ kind: z.enum(['ConfigMap', 'Secret']), name, copy: name });
/** The canary reads `copy` instead of `name`. */
export type ConfigCopy = Infer<typeof configCopy>;

const migration = z.object({
  ref: applicationRef,
  /** Its position among the migrations of the files. The name may be random. */
  index: count,
  isHook: flag,
  /** Helm's post-upgrade hooks run `after` the upgrade. */
  when: z.enum(['before', 'after']),
  /** An existing object with this mark is this run of it, and is not run again. */
  mark: text,
  /** Whether an object that an earlier release left is deleted first. */
  replaces: z.boolean(),
  deleteOn: z.array(z.enum(['succeeded', 'failed'])).max(2),
  /** Its `ttlSecondsAfterFinished`, which is only set once the result is saved. */
  ttl: count.exactOptional(),
  timeoutMs: duration.exactOptional(),
});
/** A Job that the user names, or a Helm hook of any kind. */
export type Migration = Infer<typeof migration>;

export const applicationSchema = z.object({
  via: z.enum(['helm', 'apply', 'followers']),
  /** Identifies the release. A job whose files have another digest does not apply them. */
  digest: text,
  /** `command: rollback`: the digest of the release that is undone. */
  undoes: text.exactOptional(),
  changes: z.array(change).max(MOST_CHANGES),
  copies: z.array(configCopy).max(200),
  migrations: z.array(migration).max(200),
  /** Only stable's config changes, so an annotation on its pod template restarts it. */
  restartsStable: flag,
  /** Stable has never been ready: this release creates it. */
  isFirst: flag,
  helm: z
    .object({
      release: name,
      /** The latest revision when the plan was made; 0: none. */
      revision: count,
      rollbackTo: count.exactOptional(),
      /** The chart has the route or the autoscaler, so both are restored before Helm runs. */
      ownsRoute: flag,
      /** Helm applies this release on the server. */
      isServerSide: flag,
      /** The chart generates values, such as a password, and the rollout keeps the first ones. */
      hasGenerated: flag,
      /** A hook may hold data, so Helm gets `--no-hooks`, and the action runs the hooks. */
      guardsHooks: flag,
      /** Helm's `--timeout`, for a job that has to wait for the Helm of a killed one. */
      timeoutMs: duration.exactOptional(),
    })
    .exactOptional(),
});
export type PlannedApplication = Infer<typeof applicationSchema>;

export const applicationProgressSchema = z.object({
  /** When each task that must be known to the next run was started, by its key. */
  started: z.record(text, instant),
  done: z.array(text).max(6 * MOST_CHANGES),
  /** Stable has the new version, and the rest of the release failed or is still due. */
  failure: reasonSchema.exactOptional(),
});
export type ApplicationProgress = Infer<typeof applicationProgressSchema>;

export const NO_PROGRESS: ApplicationProgress = { started: {}, done: [] };

/** `promote` and `revert` precede the write of stable's pod template. */
export type ApplicationStep = 'prepare' | 'promote' | 'revert' | 'finish' | 'clean-up';

/** The first rendering of the objects in which a chart generates values. It is kept in a Secret, not in the state. */
export const generatedDocumentsSchema = z.array(
  z.object({
    /** Kind, namespace and name, and whether the object is a hook. */
    id: z.string(),
    text: z.string(),
    /** For a Secret, the keys whose values are generated. */
    keys: z.array(z.string()),
  }),
);
export type GeneratedDocument = Infer<typeof generatedDocumentsSchema>[number];

export const releaseRecordSchema = z.object({
  ...applicationSchema.pick({ via: true, digest: true, isFirst: true }).shape,
  /** Of stable's pod template; absent: stable is only being created. */
  template: text.exactOptional(),
  changes: z.array(change.pick({ ref: true, action: true, when: true })).max(MOST_CHANGES),
  migrations: z.array(text).max(200),
  /** All followers became ready. */
  isComplete: flag,
});
export type ReleaseRecord = Infer<typeof releaseRecordSchema>;

/** Changes that users recognise, by the point at which they are applied. */
export const changeLines = ({ changes, migrations, copies }: PlannedApplication): readonly string[] => {
  const named = (when: readonly Change['when'][]): readonly string[] =>
    changes.filter((one) => when.includes(one.when)).map(({ ref, action }) => `${action} ${ref.kind} ${ref.name}`);
  const run = (when: Migration['when']): readonly string[] =>
    migrations.filter((one) => one.when === when).map(({ ref }) => `run ${ref.kind} ${ref.name}`);
  const isTested = changes.some(({ when }) => when === 'canary');
  const groups = [
    [isTested ? 'Before the canary' : 'First', [...named(['before']), ...run('before')]],
    [`Tested by the canary${copies.length > 0 ? ', with its own copy of the config' : ''}`, named(['canary'])],
    [isTested ? 'Applied untested at promotion' : 'Applied untested', [...named(['after', 'last']), ...run('after')]],
  ] as const;
  const listed = (items: readonly string[]): string =>
    `${items.slice(0, 50).join(', ')}${items.length > 50 ? `, and ${items.length - 50} more` : ''}`;
  return groups.flatMap(([title, items]) => (items.length === 0 ? [] : [`${title}: ${listed(items)}`]));
};
