// Reads the manifests and the migrations of a release. Their content is kept only in memory.
import { createHash } from 'node:crypto';
import { createFinding, type Finding } from '../../../base/findings/finding.ts';
import type { ReadOptions } from '../../../base/kube/manifests/read.ts';
import { getObjectAnnotation, type KubeObject } from '../../../base/kube/objects.ts';
import { isJobKind, isJobOrPod, matchImagesByRepository, withWorkloadImages } from '../../../base/kube/workloads.ts';
import type { ContainerImage } from '../../../base/model/plan.ts';
import type { GeneratedDocument, PlannedMigration, WholeReleaseSpec } from '../../../base/model/whole-release.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import type { HelmRelease } from '../helm/release.ts';
import { readManifestObjects } from '../objects/convert.ts';
import { type JobHook, listJobHooks, readHookDeleteResults } from './annotated-jobs.ts';
import type { SourceReader } from './reader.ts';

/** A migration together with its Kubernetes object. Its field names are part of the stored digest of a release. */
export interface SourceMigration extends Pick<PlannedMigration, 'when' | 'replaces' | 'deleteOn'> {
  readonly object: KubeObject;
  readonly origin: 'hook' | 'release' | 'file';
  /** Set for a Job in `apply` that is annotated as a hook, unless `migrations` names it. */
  readonly annotation?: JobHook;
}

/** A rendered Helm chart, with the options of the user's command that affect how it is applied. */
export interface RenderedChart {
  readonly release: HelmRelease;
  readonly isInstall: boolean;
  readonly skipsHooks: boolean;
  /** The hooks of this install or upgrade, whether Helm or the action runs them. */
  readonly hooks: readonly SourceMigration[];
  /** True if one of the chart's hooks may hold data, so Helm must not run any of them. */
  readonly hasHookWithData: boolean;
  readonly generated: readonly GeneratedDocument[];
  readonly images: readonly ContainerImage[];
}

export interface ReleaseSource {
  readonly digest: string;
  /** The other digests under which the same release may be stored. */
  readonly digestAliases?: readonly string[];
  /** The release's objects, excluding the migrations. */
  readonly objects: readonly KubeObject[];
  /** The migrations. A saved plan refers to them by their position in this list. */
  readonly migrations: readonly SourceMigration[];
  /** The rendered chart. Unset for manifests, and for a chart that cannot be rendered before its CRDs are installed. */
  readonly chart?: RenderedChart;
}

export type ResultOrFindings<Value> = Result<Value, readonly Finding[]>;

export const computeReleaseDigest = (content: unknown): string =>
  createHash('sha256').update(toCanonicalJson(content)).digest('hex').slice(0, 16);

export const hasSameReleaseDigest = (
  source: Partial<Pick<ReleaseSource, 'digest' | 'digestAliases'>>,
  digest: string | undefined,
): boolean => digest !== undefined && [source.digest, ...(source.digestAliases ?? [])].includes(digest);

/** Lists the objects in the release's manifest, including the Jobs that `migrations` names. */
export const listManifestObjects = ({
  objects,
  migrations,
}: Pick<ReleaseSource, 'objects' | 'migrations'>): readonly KubeObject[] => [
  ...objects,
  ...migrations.filter(({ origin }) => origin === 'release').map(({ object }) => object),
];

/** Lists the pre-upgrade hooks that stay afterwards, so that the app can use them too. */
export const listLastingHooks = (hooks: readonly SourceMigration[]): readonly KubeObject[] =>
  hooks
    .filter(({ object, when, deleteOn }) => when === 'before' && !deleteOn.includes('succeeded') && !isJobOrPod(object))
    .map(({ object }) => object);

export const listConfigHooks = (hooks: readonly SourceMigration[] = []): readonly KubeObject[] =>
  listLastingHooks(hooks).filter(
    ({ apiVersion, kind }) => apiVersion === 'v1' && (kind === 'ConfigMap' || kind === 'Secret'),
  );

/** Turns all of a chart's hooks into migrations, so that the action runs them and Helm runs none. */
export const withHooksAsMigrations = <Input extends ReleaseSource>(source: Input): Input => {
  const { chart, migrations } = source;
  if (chart === undefined) return source;
  const otherMigrations = migrations.filter(({ origin }) => origin !== 'hook');
  return { ...source, migrations: [...chart.hooks, ...otherMigrations], chart: { ...chart, hasHookWithData: true } };
};

export const concatResultLists = <Value>(
  results: readonly ResultOrFindings<readonly Value[]>[],
): ResultOrFindings<readonly Value[]> => {
  const findings = results.flatMap((result) => (result.ok ? [] : result.problem));
  if (findings.length > 0) return problem(findings);
  return ok(results.flatMap((result) => (result.ok ? result.value : [])));
};

export const parseManifestFile = async (
  { tools, secrets }: SourceReader,
  input: string,
  file: string,
  text: string,
  options: ReadOptions = {},
): Promise<ResultOrFindings<readonly KubeObject[]>> => {
  const parsed = await readManifestObjects(tools, file, text, options);
  if (!parsed.ok)
    return problem([
      createFinding(input === 'helm' ? 'helm-failed' : 'apply-unreadable', { where: input, message: parsed.problem }),
    ]);
  secrets.addObjects(parsed.value);
  return parsed;
};

/**
 * Matches the part of a Kustomize error that is cut off because it may contain secrets. After these words, Kustomize
 * quotes a line of a `.env` file, a literal, a patch or a whole object.
 */
const KUSTOMIZE_QUOTED_CONTENT = /(utf8 bytes|literal sources?|key name|patch(?= ?[:"[])|patch from|map\[|\{).*/s;

/**
 * Builds a kustomization. The standalone `kustomize` is tried before `kubectl kustomize`, because it is newer, and a
 * team that installs it uses it for its own builds.
 */
const buildKustomization = async (
  reader: SourceReader,
  input: string,
  path: string,
  folder: string,
): Promise<ResultOrFindings<readonly KubeObject[]>> => {
  let buildResult = await reader.tools.run('kustomize', ['build', folder]);
  if (buildResult.kind !== 'exited') buildResult = await reader.tools.run('kubectl', ['kustomize', folder]);
  if (buildResult.kind === 'not-installed') {
    const message = `${path} is a kustomization, and neither \`kustomize\` nor \`kubectl\` is on the PATH`;
    const advice = 'Install one of them';
    return problem([createFinding('program-not-installed', { where: input, message, advice })]);
  }
  if (buildResult.code === 0) return parseManifestFile(reader, input, `kustomize build ${path}`, buildResult.stdout);
  // A Kustomize error may quote a patch between backticks, across several lines. The patch is removed before the error
  // is logged.
  const text = buildResult.stderr.slice(Math.max(0, buildResult.stderr.search(/^error: /im))).replace(/`\n.*\n`/s, '…');
  const [error = ''] = text.split('\n');
  reader.logToolError('Kustomize', error.replace(/^error: /i, '').replace(KUSTOMIZE_QUOTED_CONTENT, '$1 …'));
  const message = `Kustomize cannot build ${path}. The log has its error`;
  return problem([createFinding('apply-unreadable', { where: input, message })]);
};

const readManifestPaths = async (
  reader: SourceReader,
  input: string,
  paths: readonly string[],
): Promise<ResultOrFindings<readonly KubeObject[]>> => {
  const readManifestPath = async (path: string): Promise<ResultOrFindings<readonly KubeObject[]>> => {
    const entry = reader.tools.loadManifests(path);
    if (entry.kind === 'refused')
      return problem([createFinding('apply-unreadable', { where: input, message: `${path} ${entry.why}` })]);
    if (entry.kind === 'kustomization') return buildKustomization(reader, input, path, entry.folder);
    // Only a few files are parsed at a time, to limit the number of processes. Each file that the built-in parser
    // rejects starts a kubectl process.
    return concatResultLists(
      await mapConcurrently(entry.files, (file) => parseManifestFile(reader, input, file.path, file.text)),
    );
  };
  return concatResultLists(await Promise.all(paths.map(readManifestPath)));
};

const NAMED_JOB = /^jobs?(?:\.batch)?\/([a-z0-9][-a-z0-9.]*)$/i;
const parseJobReference = (entry: string): string | null =>
  /\.(?:ya?ml|json)$/.test(entry) ? null : (NAMED_JOB.exec(entry)?.[1] ?? null);

const createMigrationMapper =
  (origin: SourceMigration['origin']) =>
  (object: KubeObject): SourceMigration => ({ object, origin, when: 'before', replaces: true, deleteOn: [] });

/**
 * True if a Job has Helm's `pre-upgrade` or Argo CD's `PreSync` hook annotation. In plain manifests, such a Job is run
 * as a migration, even though neither tool is involved.
 */
const hasPreUpgradeHookAnnotation = (job: KubeObject): boolean =>
  /\bpre-upgrade\b/.test(getObjectAnnotation(job, 'helm.sh/hook') ?? '') ||
  /\bPreSync\b/.test(getObjectAnnotation(job, 'argocd.argoproj.io/hook') ?? '');

/**
 * Separates a release's migration Jobs from its other objects. If the `migrations` input names a manifest file, the
 * Jobs in that file are added, with their images replaced by those in `images`.
 */
export const separateMigrationJobsFromObjects = async (
  reader: SourceReader,
  { migrations: entries, helmArguments }: WholeReleaseSpec,
  objects: readonly KubeObject[],
  { images = [], hooks = [] }: { readonly images?: readonly string[]; readonly hooks?: readonly SourceMigration[] },
): Promise<ResultOrFindings<Omit<ReleaseSource, 'digest'>>> => {
  const jobs = objects.filter(isJobKind);
  const resolveMigrationEntry = async (entry: string): Promise<ResultOrFindings<readonly SourceMigration[]>> => {
    const advice = 'Write `job/NAME` for a Job of the release, or the path of a Job manifest';
    const reject = (message: string): ResultOrFindings<never> =>
      problem([createFinding('migration-missing', { where: 'migrations', message, advice })]);
    const name = parseJobReference(entry);
    if (name === null) {
      const readResult = await readManifestPaths(reader, 'migrations', [entry]);
      if (!readResult.ok) return readResult;
      if (readResult.value.length === 0 || !readResult.value.every(isJobKind))
        return reject(`${entry} must have Jobs, and no other objects`);
      return ok(
        readResult.value
          .map((job) => withWorkloadImages(job, matchImagesByRepository(job, images)))
          .map(createMigrationMapper('file')),
      );
    }
    const matchingJobs = jobs.filter(({ metadata }) => metadata.name === name);
    if (matchingJobs.length > 0 || hooks.some(({ object }) => object.metadata.name === name))
      return ok(matchingJobs.map(createMigrationMapper('release')));
    return reject(
      `The release has no Job ${name}. Its Jobs: ${jobs.map(({ metadata }) => metadata.name).join(', ') || 'none'}`,
    );
  };
  const namedMigrations = concatResultLists(await Promise.all([...new Set(entries)].map(resolveMigrationEntry)));
  if (!namedMigrations.ok) return namedMigrations;
  const isNamedMigration = (candidate: KubeObject): boolean =>
    isJobKind(candidate) &&
    namedMigrations.value.some(({ object }) => object.metadata.name === candidate.metadata.name);
  const hookJobs =
    helmArguments === null ? jobs.filter((job) => hasPreUpgradeHookAnnotation(job) && !isNamedMigration(job)) : [];
  return ok({
    objects: objects.filter((candidate) => !isNamedMigration(candidate) && !hookJobs.includes(candidate)),
    migrations: [...hooks, ...hookJobs.map(createMigrationMapper('release')), ...namedMigrations.value],
  });
};

/** Turns each run of an annotated Job into a migration. The existing migrations keep their positions. */
const withAnnotatedJobsAsMigrations = (source: ReleaseSource, spec: WholeReleaseSpec): ReleaseSource => {
  const namedJobs = spec.migrations.map(parseJobReference);
  const migrations = [...source.migrations];
  for (const object of listManifestObjects(source)) {
    if (namedJobs.includes(object.metadata.name)) continue;
    for (const annotation of listJobHooks(object, source.objects)) {
      const deleteOn = readHookDeleteResults(object);
      const migration = { ...createMigrationMapper('release')(object), when: annotation.when, deleteOn, annotation };
      const index = migrations.findIndex((other) => other.object === object && other.annotation === undefined);
      if (index === -1) migrations.push(migration);
      else migrations[index] = migration;
    }
  }
  const objects = source.objects.filter((object) => !migrations.some((migration) => migration.object === object));
  return { ...source, objects, migrations };
};

export const loadManifests = async (
  reader: SourceReader,
  spec: WholeReleaseSpec,
): Promise<ResultOrFindings<ReleaseSource>> => {
  const readResult = await readManifestPaths(reader, 'apply', spec.applyPaths);
  if (!readResult.ok) return readResult;
  const splitResult = await separateMigrationJobsFromObjects(reader, spec, readResult.value, {});
  if (!splitResult.ok) return splitResult;
  // The digest is stored, so what it covers must not change: the objects before annotated Jobs become migrations.
  const digest = computeReleaseDigest(splitResult.value);
  return ok(withAnnotatedJobsAsMigrations({ ...splitResult.value, digest }, spec));
};
