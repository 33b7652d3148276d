// Reads the manifests and the migrations of a release. The content stays in memory.
import { createHash } from 'node:crypto';
import { type Finding, finding } from '../findings/finding.ts';
import type { ReadOptions } from '../kube/manifests/read.ts';
import type { KubeObject } from '../kube/objects/objects.ts';
import type { ApplicationSpec, GeneratedDocument, Migration } from '../rollout/model/application.ts';
import type { ContainerImage } from '../rollout/model/plan.ts';
import { inBatches } from '../util/batches.ts';
import { canonical } from '../util/shape.ts';
import { ok, problem, type Result } from '../util/units.ts';
import type { HelmRelease } from './helm/release.ts';
import { annotationOf } from './objects/apply.ts';
import { readObjects } from './objects/convert.ts';
import { isJob, matchingImages, withImages } from './objects/workloads.ts';
import type { SourceReader } from './source-reader.ts';

/** A migration with its content. */
export interface SourceMigration extends Pick<Migration, 'when' | 'replaces' | 'deleteOn'> {
  readonly object: KubeObject;
  readonly origin: 'hook' | 'release' | 'file';
}

/** A rendering, and how the user's command asks Helm to use it. */
export interface RenderedChart {
  readonly release: HelmRelease;
  readonly isInstall: boolean;
  readonly skipsHooks: boolean;
  /** The hooks of this install or upgrade, whether Helm or the action runs them. */
  readonly hooks: readonly SourceMigration[];
  /** One of its hooks may hold data, so Helm must not run any. */
  readonly guardsHooks: boolean;
  readonly generated: readonly GeneratedDocument[];
  readonly images: readonly ContainerImage[];
}

export interface Source {
  readonly digest: string;
  /** The digest that release bbafa646 gave a chart. Its open rollouts have that one. */
  readonly earlierDigest?: string;
  /** Without the migrations. */
  readonly objects: readonly KubeObject[];
  /** In the order in which they run. */
  readonly migrations: readonly SourceMigration[];
  /** Is unset for manifests, and for a chart that cannot be rendered before its CRDs are installed. */
  readonly chart?: RenderedChart;
}

export type Loaded<Value> = Result<Value, readonly Finding[]>;

export const digestOf = (content: unknown): string =>
  createHash('sha256').update(canonical(content)).digest('hex').slice(0, 16);

export const isSameRelease = (
  source: Partial<Pick<Source, 'digest' | 'earlierDigest'>>,
  digest: string | undefined,
): boolean => digest !== undefined && (digest === source.digest || digest === source.earlierDigest);

/** The objects in the manifest, including the Jobs that `migrations` names. */
export const listManifestObjects = ({
  objects,
  migrations,
}: Pick<Source, 'objects' | 'migrations'>): readonly KubeObject[] => [
  ...objects,
  ...migrations.filter(({ origin }) => origin === 'release').map(({ object }) => object),
];

/** Makes all hooks of a chart migrations, so that the action runs them and Helm runs none. */
export const withGuardedHooks = <Guarded extends Source>(source: Guarded): Guarded => {
  const { chart, migrations } = source;
  if (chart === undefined) return source;
  const others = migrations.filter(({ origin }) => origin !== 'hook');
  return { ...source, migrations: [...chart.hooks, ...others], chart: { ...chart, guardsHooks: true } };
};

export const concatLoaded = <Value>(results: readonly Loaded<readonly Value[]>[]): Loaded<readonly Value[]> => {
  const findings = results.flatMap((one) => (one.ok ? [] : one.problem));
  return findings.length > 0 ? problem(findings) : ok(results.flatMap((one) => (one.ok ? one.value : [])));
};

export const objectsIn = async (
  { tools, secrets }: SourceReader,
  input: string,
  file: string,
  text: string,
  options: ReadOptions = {},
): Promise<Loaded<readonly KubeObject[]>> => {
  const parsed = await readObjects(tools, file, text, options);
  if (parsed.ok) secrets.addObjects(parsed.value);
  return parsed.ok
    ? parsed
    : problem([finding(input === 'helm' ? 'helm-failed' : 'apply-unreadable', input, parsed.problem)]);
};

/** From these words on, Kustomize quotes a line of a `.env` file, a literal, a patch or a whole object. */
const KUSTOMIZE_QUOTES = /(utf8 bytes|literal sources?|key name|patch(?= ?[:"[])|patch from|map\[|\{).*/s;

/** `kustomize` first: a team that has it builds with it, and it is newer than the one in kubectl. */
const build = async (
  reader: SourceReader,
  input: string,
  path: string,
  folder: string,
): Promise<Loaded<readonly KubeObject[]>> => {
  const own = await reader.tools.run('kustomize', ['build', folder]);
  const built = own.kind === 'exited' ? own : await reader.tools.run('kubectl', ['kustomize', folder]);
  if (built.kind === 'not-installed') {
    const message = `${path} is a kustomization, and neither \`kustomize\` nor \`kubectl\` is on the PATH`;
    return problem([finding('program-not-installed', input, message, 'Install one of them in an earlier step')]);
  }
  if (built.code === 0) return objectsIn(reader, input, `kustomize build ${path}`, built.stdout);
  // A patch is quoted between backticks, over several lines.
  const text = built.stderr.slice(Math.max(0, built.stderr.search(/^error: /im))).replace(/`\n.*\n`/s, '…');
  const [error = ''] = text.split('\n');
  reader.logToolError('Kustomize', error.replace(/^error: /i, '').replace(KUSTOMIZE_QUOTES, '$1 …'));
  return problem([finding('apply-unreadable', input, `Kustomize cannot build ${path}. The log has its error`)]);
};

const readPaths = async (
  reader: SourceReader,
  input: string,
  paths: readonly string[],
): Promise<Loaded<readonly KubeObject[]>> => {
  const read = async (path: string): Promise<Loaded<readonly KubeObject[]>> => {
    const found = reader.tools.manifests(path);
    if (found.kind === 'refused') return problem([finding('apply-unreadable', input, `${path} ${found.why}`)]);
    if (found.kind === 'kustomization') return build(reader, input, path, found.folder);
    // A file that only kubectl can read starts a process.
    return concatLoaded(await inBatches(found.files, (file) => objectsIn(reader, input, file.path, file.text)));
  };
  return concatLoaded(await Promise.all(paths.map(read)));
};

const NAMED_JOB = /^jobs?(?:\.batch)?\/([a-z0-9][-a-z0-9.]*)$/i;
const jobNameIn = (entry: string): string | null =>
  /\.(?:ya?ml|json)$/.test(entry) ? null : (NAMED_JOB.exec(entry)?.[1] ?? null);

const asMigration =
  (origin: SourceMigration['origin']) =>
  (object: KubeObject): SourceMigration => ({ object, origin, when: 'before', replaces: true, deleteOn: [] });

/** Files that Helm or Argo CD never reads may still have their annotations. */
const isMarkedAsHook = (job: KubeObject): boolean =>
  /\bpre-upgrade\b/.test(annotationOf(job, 'helm.sh/hook') ?? '') ||
  /\bPreSync\b/.test(annotationOf(job, 'argocd.argoproj.io/hook') ?? '');

/** Takes the migrations out of `objects`, and adds those of other files, with `images` set. */
export const withMigrations = async (
  reader: SourceReader,
  { migrations: entries, helm }: ApplicationSpec,
  objects: readonly KubeObject[],
  { images = [], hooks = [] }: { readonly images?: readonly string[]; readonly hooks?: readonly SourceMigration[] },
): Promise<Loaded<Omit<Source, 'digest'>>> => {
  const jobs = objects.filter(isJob);
  const ofEntry = async (entry: string): Promise<Loaded<readonly SourceMigration[]>> => {
    const missing = (message: string): Loaded<never> =>
      problem([
        finding(
          'migration-missing',
          'migrations',
          message,
          'Write `job/NAME` for a Job of the release, or the path of a Job manifest',
        ),
      ]);
    const name = jobNameIn(entry);
    if (name === null) {
      const read = await readPaths(reader, 'migrations', [entry]);
      if (!read.ok) return read;
      if (read.value.length === 0 || !read.value.every(isJob))
        return missing(`${entry} must have Jobs, and no other objects`);
      return ok(read.value.map((job) => withImages(job, matchingImages(job, images))).map(asMigration('file')));
    }
    const named = jobs.filter(({ metadata }) => metadata.name === name);
    if (named.length > 0 || hooks.some(({ object }) => object.metadata.name === name))
      return ok(named.map(asMigration('release')));
    return missing(
      `The release has no Job ${name}. Its Jobs: ${jobs.map(({ metadata }) => metadata.name).join(', ') || 'none'}`,
    );
  };
  const named = concatLoaded(await Promise.all([...new Set(entries)].map(ofEntry)));
  if (!named.ok) return named;
  const isNamed = (one: KubeObject): boolean =>
    isJob(one) && named.value.some(({ object }) => object.metadata.name === one.metadata.name);
  const marked = helm === null ? jobs.filter((job) => isMarkedAsHook(job) && !isNamed(job)) : [];
  return ok({
    objects: objects.filter((one) => !isNamed(one) && !marked.includes(one)),
    migrations: [...hooks, ...marked.map(asMigration('release')), ...named.value],
  });
};

export const loadManifests = async (reader: SourceReader, spec: ApplicationSpec): Promise<Loaded<Source>> => {
  const read = await readPaths(reader, 'apply', spec.apply);
  const split = read.ok ? await withMigrations(reader, spec, read.value, {}) : read;
  return split.ok ? ok({ ...split.value, digest: digestOf(split.value) }) : split;
};
