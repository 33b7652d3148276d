import type { ConfigFile } from '../config/file.ts';
import { problem } from '../util/units.ts';
import { fromRollout } from './argo/rollout.ts';
import { fromCanary } from './flagger/canary.ts';
import { providerOf } from './flagger/provider.ts';
import { fromWorkflow } from './k8s-deploy.ts';
import { fromKruise } from './kruise.ts';
import { leaveArgo } from './leave/argo.ts';
import { leaveFlagger } from './leave/flagger.ts';
import type { Leaving } from './leave/order.ts';
import { filesOf } from './print/files.ts';
import { keysOf, settle } from './print/settle.ts';
import { keyOf, partsOf, placeOf, type Source, specOf, titleOf, wholeOf } from './read/field.ts';
import {
  CANARY,
  EXPERIMENT,
  isA,
  KRUISE_ROLLOUT,
  NAMED_KINDS,
  type Read,
  ROLLOUT,
  type Skipped,
  WORKFLOW,
} from './read/sources.ts';
import type { Release, World } from './release.ts';
import { type Row, unaccounted } from './row.ts';

export interface MigrationRequest {
  /** The Deployment whose release is converted. Null converts all releases. */
  readonly deployment: string | null;
  readonly namespace: string | null;
  /** The reference to this action for `uses:` in the generated workflows. */
  readonly action: string;
  readonly catalogue: World['catalogue'];
}

export interface Found extends Read {
  /** For each namespace, the resources that the cutover script depends on but that could not be listed. */
  readonly unlisted?: ReadonlyMap<string, readonly string[]>;
}

export interface Migration extends Release {
  readonly name: string;
  /** The generated files. Empty if the release cannot be converted, in which case its rows give the reason. */
  readonly files: readonly ConfigFile[];
  /** The configuration warnings that every release with the generated files will show. */
  readonly warnings: readonly string[];
  /**
   * The cutover plan. Null if the source was not read from the cluster, or if there is no Flagger or Argo Rollouts
   * controller to remove.
   */
  readonly leaving: Leaving | null;
}

export interface Translation {
  readonly migrations: readonly Migration[];
  readonly skipped: readonly Skipped[];
}

const convertSourceToReleases = (source: Source, context: World): readonly Release[] => {
  if (isA(source, CANARY)) return [fromCanary(source, context)];
  if (isA(source, ROLLOUT)) return [fromRollout(source, context)];
  if (isA(source, KRUISE_ROLLOUT)) return [fromKruise(source, context)];
  return source.type === WORKFLOW ? fromWorkflow(source, context) : [];
};

const NON_SETTING_KEYS = ['apiVersion', 'kind', 'metadata', 'status'];

/** Adds rows for the unrecognised fields of every object that is part of the release. */
const withUnrecognisedFieldRows = (rows: readonly Row[]): readonly Row[] => [
  ...rows,
  ...[...new Set(rows.map(({ field }) => field.source))]
    .filter(({ type }) => type !== WORKFLOW)
    .flatMap((source) => partsOf(wholeOf(source)))
    .filter((field) => !NON_SETTING_KEYS.includes(keyOf(field)))
    .flatMap((field) => unaccounted(field, rows)),
];

const planCutover = (source: Source, context: World, { unlisted }: Found): Leaving | null => {
  if (source.file !== null || !isA(source, CANARY, ROLLOUT)) return null;
  const unlistedResources = unlisted?.get(source.namespace ?? '') ?? [];
  if (unlistedResources.length > 0)
    return problem(
      `The cutover depends on resources that could not be listed: ${unlistedResources.map((resource) => `\`${resource}\``).join(', ')}. Grant \`list\` on them, then rerun \`migrate\`.`,
    );
  const namespaceContext = {
    ...context,
    sources: context.sources.filter(({ namespace }) => namespace === source.namespace),
  };
  return isA(source, CANARY)
    ? leaveFlagger(source, namespaceContext, providerOf(specOf(source), context.sources))
    : leaveArgo(source, namespaceContext);
};

const explainUnusedSource = (source: Source): string | null => {
  if (isA(source, ...NAMED_KINDS)) return 'is not used by any converted release';
  if (isA(source, EXPERIMENT)) return 'is not supported. Every step compares the canary with stable instead';
  return /^(?:Canary|Rollout)\b/.test(source.type)
    ? `is a \`${source.type}\`, which is not from a supported API group`
    : null;
};

const listUnusedSources = (sources: readonly Source[], releases: readonly Release[]): readonly Skipped[] => {
  const usedSources = new Set(releases.flatMap(({ rows }) => rows.map(({ field }) => field.source)));
  return sources.flatMap((source) => {
    const why = usedSources.has(source) ? null : explainUnusedSource(source);
    return why === null ? [] : [{ place: placeOf(wholeOf(source)), why: `\`${titleOf(source)}\` ${why}` }];
  });
};

const getReleaseName = ({ rows, field }: Release): string =>
  String(keysOf(rows).config['deployment'] ?? field.source.name).replace(/^ksvc\//, '') || 'app';

const isReleaseRequested = (release: Release, { deployment, namespace }: MigrationRequest): boolean => {
  const { source } = release.field;
  const isInNamespace = namespace === null || (source.namespace ?? namespace) === namespace;
  return isInNamespace && (deployment === null || [getReleaseName(release), source.name].includes(deployment));
};

/** Converts each requested release to a config file and workflows that pass this action's validation. */
export const translate = (migrationSources: Found, request: MigrationRequest): Translation => {
  const context = { sources: migrationSources.sources, catalogue: request.catalogue };
  const releases = migrationSources.sources.flatMap((source) => convertSourceToReleases(source, context));
  const validatedReleases = releases
    .filter((release) => isReleaseRequested(release, request))
    .map((release) => ({ ...release, name: getReleaseName(release), ...settle(release.rows, request.catalogue) }));
  const convertibleReleases = validatedReleases.filter(({ keys }) => keys !== null);
  const migrations = validatedReleases.map((release): Migration => {
    const { keys, rows, name, ...rest } = release;
    if (keys === null)
      return { ...rest, name, rows: rows.filter(({ fate }) => fate !== 'carried'), files: [], leaving: null };
    const occurrence = convertibleReleases.filter((other) => other.name === name).indexOf(release) + 1;
    const naming = {
      name: occurrence === 1 ? name : `${name}_${occurrence}`,
      isAlone: convertibleReleases.length === 1,
      action: request.action,
    };
    return {
      ...rest,
      name,
      rows: withUnrecognisedFieldRows(rows),
      files: filesOf(
        keys.config,
        keys.inputs,
        naming,
        rows.some((row) => row.isFastRollback),
      ),
      leaving: planCutover(release.field.source, context, migrationSources),
    };
  });
  return {
    migrations,
    skipped: [
      ...migrationSources.skipped,
      ...(request.deployment === null ? listUnusedSources(migrationSources.sources, releases) : []),
    ],
  };
};
