import { problem } from '../base/util/units.ts';
import type { ConfigFile } from '../config/file.ts';
import { convertArgoRollout } from './argo/rollout.ts';
import { planArgoCutover } from './cutover/argo.ts';
import { planFlaggerCutover } from './cutover/flagger.ts';
import type { CutoverResult } from './cutover/script.ts';
import { convertFlaggerCanary } from './flagger/canary.ts';
import { detectFlaggerMeshProvider } from './flagger/provider.ts';
import { convertK8sDeployWorkflow } from './k8s-deploy.ts';
import { convertKruiseRollout } from './kruise.ts';
import { buildMigrationFiles } from './print/files.ts';
import { mergeAndValidateConvertedSettings, mergeConversionRowsIntoConfig } from './print/merge-rows.ts';
import { formatSourceName, getRootField, getSpecField, type SourceObject } from './read/field.ts';
import {
  ARGO_EXPERIMENT_KIND,
  ARGO_ROLLOUT_KIND,
  FLAGGER_CANARY_KIND,
  isSourceOfKind,
  KRUISE_ROLLOUT_KIND,
  REFERENCED_KINDS,
  type SkippedSource,
  type SourceReadResult,
  WORKFLOW_SOURCE_TYPE,
} from './read/sources.ts';
import type { MigrationContext, SourceRelease } from './release.ts';
import { buildUnrecognisedFieldRows, type Row } from './row.ts';

export interface MigrationRequest {
  /** The Deployment whose release is converted. Null converts all releases. */
  readonly deployment: string | null;
  readonly namespace: string | null;
  /** The reference to this action for `uses:` in the generated workflows. */
  readonly actionRef: string;
  readonly catalog: MigrationContext['catalog'];
}

export interface MigrationSources extends SourceReadResult {
  /** For each namespace, the resources that the cutover script depends on but that could not be listed. */
  readonly unlistedByNamespace?: ReadonlyMap<string, readonly string[]>;
}

export interface ConvertedRelease extends SourceRelease {
  readonly name: string;
  /**
   * The generated config file and workflows. Empty if the release cannot be converted, in which case `rows` gives the
   * reason.
   */
  readonly files: readonly ConfigFile[];
  /** The configuration warnings that every release with the generated files will show. */
  readonly warnings: readonly string[];
  /**
   * The plan for taking the workload over from Flagger or Argo Rollouts. Null if the source was not read from the
   * cluster, comes from another tool, or cannot be converted.
   */
  readonly cutover: CutoverResult | null;
}

export interface MigrationResult {
  readonly migrations: readonly ConvertedRelease[];
  readonly skipped: readonly SkippedSource[];
}

const convertSourceToReleases = (source: SourceObject, context: MigrationContext): readonly SourceRelease[] => {
  if (isSourceOfKind(source, FLAGGER_CANARY_KIND)) return [convertFlaggerCanary(source, context)];
  if (isSourceOfKind(source, ARGO_ROLLOUT_KIND)) return [convertArgoRollout(source, context)];
  if (isSourceOfKind(source, KRUISE_ROLLOUT_KIND)) return [convertKruiseRollout(source, context)];
  return source.groupKind === WORKFLOW_SOURCE_TYPE ? convertK8sDeployWorkflow(source, context) : [];
};

const NON_SETTING_KEYS = ['apiVersion', 'kind', 'metadata', 'status'];

/** Adds a row to the migration report for each unrecognised field of the release's Kubernetes objects. */
const withUnrecognisedFieldRows = (rows: readonly Row[]): readonly Row[] => [
  ...rows,
  ...[...new Set(rows.map(({ field }) => field.source))]
    .filter(({ groupKind }) => groupKind !== WORKFLOW_SOURCE_TYPE)
    .flatMap((source) => getRootField(source).children())
    .filter((field) => !NON_SETTING_KEYS.includes(field.key))
    .flatMap((field) => buildUnrecognisedFieldRows(field, rows)),
];

const planCutoverFromController = (
  source: SourceObject,
  context: MigrationContext,
  { unlistedByNamespace }: MigrationSources,
): CutoverResult | null => {
  if (source.file !== null || !isSourceOfKind(source, FLAGGER_CANARY_KIND, ARGO_ROLLOUT_KIND)) return null;
  const unlistedResources = unlistedByNamespace?.get(source.namespace ?? '') ?? [];
  if (unlistedResources.length > 0)
    return problem(
      `The cutover depends on resources that could not be listed: ${unlistedResources.map((resource) => `\`${resource}\``).join(', ')}. Grant \`list\` on them, then rerun \`migrate\`.`,
    );
  const namespaceContext = {
    ...context,
    sources: context.sources.filter(({ namespace }) => namespace === source.namespace),
  };
  if (isSourceOfKind(source, ARGO_ROLLOUT_KIND)) return planArgoCutover(source, namespaceContext);
  const provider = detectFlaggerMeshProvider(getSpecField(source), context.sources);
  return planFlaggerCutover(source, namespaceContext, provider);
};

const explainUnusedSource = (source: SourceObject): string | null => {
  if (isSourceOfKind(source, ...REFERENCED_KINDS)) return 'is not used by any converted release';
  if (isSourceOfKind(source, ARGO_EXPERIMENT_KIND))
    return 'is not supported. Every step compares the canary with stable instead';
  return /^(?:Canary|Rollout)\b/.test(source.groupKind)
    ? `is a \`${source.groupKind}\`, which is not from a supported API group`
    : null;
};

const listUnusedSources = (
  sources: readonly SourceObject[],
  releases: readonly SourceRelease[],
): readonly SkippedSource[] => {
  const usedSources = new Set(releases.flatMap(({ rows }) => rows.map(({ field }) => field.source)));
  const unusedSources: SkippedSource[] = [];
  for (const source of sources) {
    const why = usedSources.has(source) ? null : explainUnusedSource(source);
    if (why === null) continue;
    unusedSources.push({
      location: getRootField(source).formatLocation(),
      reason: `\`${formatSourceName(source)}\` ${why}`,
    });
  }
  return unusedSources;
};

const getReleaseName = ({ rows, field }: SourceRelease): string =>
  String(mergeConversionRowsIntoConfig(rows).config['deployment'] ?? field.source.name).replace(/^ksvc\//, '') || 'app';

const isReleaseRequested = (release: SourceRelease, { deployment, namespace }: MigrationRequest): boolean => {
  const { source } = release.field;
  const isInNamespace = namespace === null || (source.namespace ?? namespace) === namespace;
  return isInNamespace && (deployment === null || [getReleaseName(release), source.name].includes(deployment));
};

/** Converts each requested release to a config file and workflows that pass this action's validation. */
export const convertAllReleases = (migrationSources: MigrationSources, request: MigrationRequest): MigrationResult => {
  const context = { sources: migrationSources.sources, catalog: request.catalog };
  const releases = migrationSources.sources.flatMap((source) => convertSourceToReleases(source, context));
  const validatedReleases = releases
    .filter((release) => isReleaseRequested(release, request))
    .map((release) => ({
      ...release,
      name: getReleaseName(release),
      ...mergeAndValidateConvertedSettings(release.rows, request.catalog),
    }));
  const convertibleReleases = validatedReleases.filter(({ settings }) => settings !== null);
  const migrations = validatedReleases.map((release): ConvertedRelease => {
    const { settings, rows, name, ...rest } = release;
    if (settings === null)
      return { ...rest, name, rows: rows.filter(({ status }) => status !== 'carried'), files: [], cutover: null };
    const occurrence = convertibleReleases.filter((other) => other.name === name).indexOf(release) + 1;
    const naming = {
      releaseName: occurrence === 1 ? name : `${name}_${occurrence}`,
      isOnlyRelease: convertibleReleases.length === 1,
      actionRef: request.actionRef,
    };
    return {
      ...rest,
      name,
      rows: withUnrecognisedFieldRows(rows),
      files: buildMigrationFiles(
        settings.config,
        settings.inputs,
        naming,
        rows.some((row) => row.needsRollbackWorkflow),
      ),
      cutover: planCutoverFromController(release.field.source, context, migrationSources),
    };
  });
  const skipped = [...migrationSources.skipped];
  if (request.deployment === null) skipped.push(...listUnusedSources(migrationSources.sources, releases));
  return { migrations, skipped };
};
