// Reads what is released: renders the chart, or reads the manifests. The content stays in memory.
import { createHash } from 'node:crypto';
import { type Finding, finding } from '../findings/finding.ts';
import type { KubeObject } from '../kube/objects/objects.ts';
import type { Tools } from '../ports/application.ts';
import type { ApplicationSpec, Migration } from '../rollout/model/application.ts';
import { canonical, type Fields, fieldsOf, listOf, textOf } from '../util/shape.ts';
import { ok, problem, type Result } from '../util/units.ts';
import type { Helm, HelmRelease } from './helm/client.ts';
import { annotationOf } from './objects/apply.ts';
import { readObjects } from './objects/convert.ts';
import { imagesOf, isJob, matchingImages, withImages } from './objects/workloads.ts';

/** A migration with its content. */
export interface SourceMigration extends Pick<Migration, 'when' | 'replaces' | 'deleteOn'> {
  readonly object: KubeObject;
  readonly origin: 'hook' | 'release' | 'file';
}

export interface Source {
  readonly digest: string;
  /** Without the migrations. */
  readonly objects: readonly KubeObject[];
  /** In the order in which they run. */
  readonly migrations: readonly SourceMigration[];
  /** Of a chart; absent for one that cannot be rendered before its CRDs are installed. */
  readonly rendered?: HelmRelease;
}

export type Loaded<Value> = Result<Value, readonly Finding[]>;

export const digestOf = (content: unknown): string =>
  createHash('sha256').update(canonical(content)).digest('hex').slice(0, 16);

const all = <Value>(results: readonly Loaded<readonly Value[]>[]): Loaded<readonly Value[]> => {
  const findings = results.flatMap((one) => (one.ok ? [] : one.problem));
  return findings.length > 0 ? problem(findings) : ok(results.flatMap((one) => (one.ok ? one.value : [])));
};

export const objectsIn = async (
  tools: Tools,
  input: string,
  file: string,
  text: string,
): Promise<Loaded<readonly KubeObject[]>> => {
  const parsed = await readObjects(tools, file, text);
  return parsed.ok
    ? parsed
    : problem([finding(input === 'helm' ? 'helm-failed' : 'apply-unreadable', input, parsed.problem)]);
};

/** `kustomize` first: a team that has it builds with it, and it is newer than the one in kubectl. */
const build = async (
  tools: Tools,
  input: string,
  path: string,
  folder: string,
): Promise<Loaded<readonly KubeObject[]>> => {
  const own = await tools.run('kustomize', ['build', folder]);
  const built = own.kind === 'exited' ? own : await tools.run('kubectl', ['kustomize', folder]);
  if (built.kind === 'not-installed') {
    const message = `${path} is a kustomization, and neither \`kustomize\` nor \`kubectl\` is on the PATH`;
    return problem([finding('program-not-installed', input, message, 'Install one of them in an earlier step')]);
  }
  if (built.code === 0) return objectsIn(tools, input, `kustomize build ${path}`, built.stdout);
  // It quotes the literals of a secretGenerator, and whole objects.
  const error = built.stderr
    .trim()
    .split('\n')
    .at(-1)
    ?.replace(/(literal sources? |map\[|\{").*/, '$1…')
    .slice(0, 500);
  return problem([finding('apply-unreadable', input, `Kustomize cannot build ${path}: ${error}`)]);
};

const readPaths = async (
  tools: Tools,
  input: string,
  paths: readonly string[],
): Promise<Loaded<readonly KubeObject[]>> => {
  const read = async (path: string): Promise<Loaded<readonly KubeObject[]>> => {
    const found = tools.manifests(path);
    if (found.kind === 'refused') return problem([finding('apply-unreadable', input, `${path} ${found.why}`)]);
    if (found.kind === 'kustomization') return build(tools, input, path, found.folder);
    return all(await Promise.all(found.files.map((file) => objectsIn(tools, input, file.path, file.text))));
  };
  return all(await Promise.all(paths.map(read)));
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
  tools: Tools,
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
      const read = await readPaths(tools, 'migrations', [entry]);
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
  const named = all(await Promise.all([...new Set(entries)].map(ofEntry)));
  if (!named.ok) return named;
  const isNamed = (one: KubeObject): boolean =>
    isJob(one) && named.value.some(({ object }) => object.metadata.name === one.metadata.name);
  const marked = helm === null ? jobs.filter((job) => isMarkedAsHook(job) && !isNamed(job)) : [];
  return ok({
    objects: objects.filter((one) => !isNamed(one) && !marked.includes(one)),
    migrations: [...hooks, ...marked.map(asMigration('release')), ...named.value],
  });
};

export const loadManifests = async (tools: Tools, spec: ApplicationSpec): Promise<Loaded<Source>> => {
  const read = await readPaths(tools, 'apply', spec.apply);
  const split = read.ok ? await withMigrations(tools, spec, read.value, {}) : read;
  return split.ok ? ok({ ...split.value, digest: digestOf(split.value) }) : split;
};

/** By weight, then by name: https://helm.sh/docs/topics/charts_hooks/ */
const hooksOf = async (
  tools: Tools,
  hooks: readonly Fields[],
  event: string,
  when: Migration['when'],
): Promise<Loaded<readonly SourceMigration[]>> => {
  const sorted = hooks
    .filter(({ events }) => listOf(events).includes(event))
    .sort(
      (a, b) =>
        Number(a['weight'] ?? 0) - Number(b['weight'] ?? 0) ||
        Number(String(a['name']) > String(b['name'])) - Number(String(a['name']) < String(b['name'])),
    );
  return all(
    await Promise.all(
      sorted.map(async ({ path, manifest, delete_policies }) => {
        const parsed = await objectsIn(tools, 'helm', textOf(path) ?? 'hook', textOf(manifest) ?? '');
        const policies = listOf(delete_policies);
        const deleteOn = (['succeeded', 'failed'] as const).filter((result) => policies.includes(`hook-${result}`));
        const replaces = policies.length === 0 || policies.includes('before-hook-creation');
        const hook = (object: KubeObject): SourceMigration => ({ object, origin: 'hook', when, replaces, deleteOn });
        return parsed.ok ? ok(parsed.value.map(hook)) : parsed;
      }),
    ),
  );
};

/**
 * Pre-upgrade hooks must run before the canary, and only once, so Helm gets `--no-hooks`. That flag skips the post-upgrade
 * hooks too, which the action then runs as well.
 */
export const loadChart = async (
  tools: Tools,
  spec: ApplicationSpec,
  helm: Helm,
  isInstall: boolean,
): Promise<Loaded<Source>> => {
  const { unset, args, has } = helm.command;
  if (unset.length > 0) {
    const message = `The variable ${[...new Set(unset)].join(', ')} is not set`;
    return problem([finding('helm-arguments', 'helm', message, 'Set it under `env` of this step')]);
  }
  const rendered = await helm.render();
  // A dry run does not install the chart's own `crds/`, so this first install cannot be rendered.
  if (!rendered.ok && isInstall && rendered.problem.message.includes('ensure CRDs are installed first'))
    return ok({ objects: [], migrations: [], digest: digestOf(args) });
  if (!rendered.ok) return problem([rendered.problem]);
  const { manifest, hooks, sources } = rendered.value;
  const verb = isInstall ? 'install' : 'upgrade';
  const pre = await hooksOf(tools, has('--no-hooks') ? [] : hooks, `pre-${verb}`, 'before');
  const both = all([pre, await hooksOf(tools, pre.ok && pre.value.length > 0 ? hooks : [], `post-${verb}`, 'after')]);
  const objects = await objectsIn(tools, 'helm', 'the rendered chart', manifest);
  if (!both.ok) return both;
  if (!objects.ok) return objects;
  const split = await withMigrations(tools, spec, objects.value, { hooks: both.value });
  if (!split.ok) return split;
  const files = split.value.migrations.filter(({ origin }) => origin === 'file');
  const digest = digestOf([args, sources, objects.value.flatMap(imagesOf), files]);
  return ok({ ...split.value, digest, rendered: rendered.value });
};

/** In plain text and in base64. */
export const secretValuesOf = (objects: readonly KubeObject[]): readonly string[] =>
  objects
    .filter(({ kind }) => kind === 'Secret')
    .flatMap(({ data, stringData }) => [
      ...Object.values(fieldsOf(data)).map((value) => Buffer.from(String(value), 'base64')),
      ...Object.values(fieldsOf(stringData)).map((value) => Buffer.from(String(value))),
    ])
    .flatMap((bytes) => [bytes.toString(), bytes.toString('base64')]);
