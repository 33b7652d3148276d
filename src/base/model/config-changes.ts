// The names of the settings that a release changes for a Deployment's pods. Values may be secrets, and are never held.

import { z } from 'zod';
import { countSchema, type Infer, textSchema } from './schema.ts';

const configChangeSchema = z.object({
  /** The place of the setting, such as `ConfigMap settings`, `env of container app` or `pod template`. */
  location: textSchema,
  /** The key, variable name or field path, such as `LOG_LEVEL` or `resources.limits.cpu`. */
  key: textSchema,
});
export type ConfigChange = Infer<typeof configChangeSchema>;

export const configChangesSchema = z.object({
  /** The first changes. Keys of ConfigMaps and Secrets come before fields of the pod template. */
  listed: z.array(configChangeSchema),
  omittedCount: countSchema,
});
export type ConfigChanges = Infer<typeof configChangesSchema>;

/**
 * These labels change with every release of a Helm chart, and do not affect behaviour:
 * https://helm.sh/docs/chart_best_practices/labels/
 */
export const CHART_VERSION_LABELS: ReadonlySet<string> = new Set([
  'helm.sh/chart',
  'chart',
  'app.kubernetes.io/version',
]);

/** True for a path within `metadata` such as `labels[helm.sh/chart]`, as `listChangedPaths` writes it. */
export const isVersionLabelPath = (path: string): boolean =>
  [...CHART_VERSION_LABELS].some((label) => path === `labels[${label}]` || path === `labels.${label}`);

/** The plans of all Deployments of a release must fit in one ConfigMap. */
const MAX_LISTED_CHANGES = 20;
const MAX_KEY_LENGTH = 253;

/** Puts `changes` before those that are already known, and only counts the ones that exceed the limit. */
export const collectConfigChanges = (changes: readonly ConfigChange[], known?: ConfigChanges): ConfigChanges => {
  const all = [...changes, ...(known?.listed ?? [])];
  const listed = all
    .slice(0, MAX_LISTED_CHANGES)
    .map(({ location, key }) => ({ location, key: key.slice(0, MAX_KEY_LENGTH) }));
  return { listed, omittedCount: all.length - listed.length + (known?.omittedCount ?? 0) };
};
