import type { ConfigFile } from '../../config/file.ts';
import { entryOf, parseYaml, plain, type Tree } from '../../config/text/tree.ts';
import { listObjects } from '../../kube/manifests/lists.ts';
import { readSingleDocument } from '../../kube/manifests/read.ts';
import { type DocumentText, splitDocuments } from '../../kube/manifests/split.ts';
import { groupOf, type ResourceKind } from '../../kube/objects/objects.ts';
import { fieldsOf, textOf } from '../../util/shape.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { at, itemsOf, type Path, type Source, textAt, wholeOf } from './field.ts';

const flagger = (kind: string, plural: string): ResourceKind => ({ apiVersion: 'flagger.app/v1beta1', kind, plural });
const argo = (kind: string, plural: string): ResourceKind => ({ apiVersion: 'argoproj.io/v1alpha1', kind, plural });

export const CANARY: ResourceKind = flagger('Canary', 'canaries');
export const METRIC_TEMPLATE: ResourceKind = flagger('MetricTemplate', 'metrictemplates');
export const ALERT_PROVIDER: ResourceKind = flagger('AlertProvider', 'alertproviders');
export const ROLLOUT: ResourceKind = argo('Rollout', 'rollouts');
export const ANALYSIS_TEMPLATE: ResourceKind = argo('AnalysisTemplate', 'analysistemplates');
export const CLUSTER_TEMPLATE: ResourceKind = argo('ClusterAnalysisTemplate', 'clusteranalysistemplates');
export const EXPERIMENT: ResourceKind = argo('Experiment', 'experiments');
export const KRUISE_ROLLOUT: ResourceKind = { ...ROLLOUT, apiVersion: 'rollouts.kruise.io/v1beta1' };

export const DESTINATION_RULE: ResourceKind = {
  apiVersion: 'networking.istio.io/v1',
  kind: 'DestinationRule',
  plural: 'destinationrules',
};

/** Each object of these says how one workload is released. */
export const RELEASE_KINDS: readonly ResourceKind[] = [CANARY, ROLLOUT, KRUISE_ROLLOUT];
/** They mean something only with a release that names them. */
export const NAMED_KINDS: readonly ResourceKind[] = [
  METRIC_TEMPLATE,
  ALERT_PROVIDER,
  ANALYSIS_TEMPLATE,
  CLUSTER_TEMPLATE,
];

export const WORKFLOW = 'Workflow';

export const typeOf = (type: Pick<ResourceKind, 'apiVersion' | 'kind'>): string =>
  groupOf(type) === '' ? type.kind : `${type.kind}.${groupOf(type)}`;

/** Something that was met and became no release. */
export interface Skipped {
  readonly place: string;
  readonly why: string;
}

export interface Read {
  readonly sources: readonly Source[];
  readonly skipped: readonly Skipped[];
}

const OF_A_CONTROLLER =
  /\bkind["']?\s*:\s*["']?(?:Canary|MetricTemplate|AlertProvider|Rollout|(?:Cluster)?AnalysisTemplate|Experiment)\b|azure\/k8s-deploy@/i;
/** The kinds that provide the image and Flagger's own settings. */
const SUPPORTING_KINDS = /\bkind["']?\s*:\s*["']?(?:Deployment|HelmRelease)\b/;
/** The controllers' CRDs are long, and mention their kinds. */
const DEFINITION = /^kind: *CustomResourceDefinition/m;
/** Queries and annotations have braces too. */
const OF_HELM = /\{\{[^{}\n]*\.(?:Values|Release|Chart)\b|\{\{-? *include /;
const WORKFLOW_KEY = /^["']?(?:jobs|runs)["']?\s*:/m;
const RENDER = 'This is a template. Render it first, for example with `helm template`, and pass the output in `from`';

const isWorthReading = (text: string): boolean => OF_A_CONTROLLER.test(text) || SUPPORTING_KINDS.test(text);

export const sourceOf = (
  content: unknown,
  file: string | null = null,
  lineOf: Source['lineOf'] = () => null,
): Source => {
  const { apiVersion, kind, metadata, jobs, runs } = fieldsOf(content);
  const { name, generateName, namespace } = fieldsOf(metadata);
  const type = typeOf({ apiVersion: textOf(apiVersion) ?? '', kind: textOf(kind) ?? '' });
  return {
    type: kind === undefined && (jobs ?? runs) !== undefined ? WORKFLOW : type,
    name: textOf(name) ?? textOf(generateName) ?? '',
    namespace: textOf(namespace) || null,
    file,
    content,
    lineOf,
  };
};

/** The line of a key, not that of its value, which may begin below it. */
const lineIn = (tree: Tree, [head, ...rest]: Path, line: number): number => {
  if (head === undefined || tree.kind === 'scalar') return line;
  const entry = tree.kind === 'map' ? entryOf(tree, String(head)) : null;
  const next = tree.kind === 'list' ? tree.items[Number(head)] : entry?.value;
  return next === undefined ? line : lineIn(next, rest, (entry ?? next).place.line ?? line);
};

interface Parsed {
  readonly content: unknown;
  readonly findLine: (path: Path) => number;
}

interface Mistake {
  readonly line: number;
  readonly why: string;
}

/** GitHub reads workflows as YAML 1.2, in which `on` is text. */
const parseWorkflow = (file: string, text: string): Result<Parsed, Mistake> => {
  const { tree, issues } = parseYaml(file, text, '');
  const [issue] = issues;
  if (issue !== undefined) return problem({ line: issue.at.line ?? 1, why: issue.message });
  if (tree === null) return ok({ content: null, findLine: () => 1 });
  return ok({ content: plain(tree), findLine: (path) => lineIn(tree, path, tree.place.line ?? 1) });
};

/** A controller acts on the values that kubectl sent. */
const parseManifest = (source: DocumentText): Result<Parsed, Mistake> => {
  const document = readSingleDocument({ ...source, line: 1 });
  if (!document.ok) return problem({ line: document.problem.line, why: `Invalid YAML: ${document.problem.message}` });
  return ok({ content: document.value.value, findLine: (path) => document.value.locate(path, 'key').line });
};

const readDocument = (file: string, source: DocumentText): Read => {
  const { text } = source;
  const before = source.line - 1;
  const intended = text.replace(/^[ \t]*#.*$/gm, '');
  const skip = (line: number, why: string): Read => ({
    sources: [],
    skipped: OF_A_CONTROLLER.test(intended) ? [{ place: `${file}:${before + line}`, why }] : [],
  });
  if (!isWorthReading(intended) || DEFINITION.test(intended)) return { sources: [], skipped: [] };
  if (OF_HELM.test(intended)) return skip(intended.slice(0, intended.search(OF_HELM)).split('\n').length, RENDER);
  const parsed = WORKFLOW_KEY.test(intended) ? parseWorkflow(file, text) : parseManifest(source);
  if (!parsed.ok) {
    const { line, why } = parsed.problem;
    return skip(line, /\{[{%]/.test(text.split('\n')[line - 1] ?? '') ? RENDER : why);
  }
  const { content, findLine } = parsed.value;
  const sources = listObjects(content).map((object) =>
    sourceOf(object.content, file, (path) => before + findLine([...object.path, ...path])),
  );
  return { sources, skipped: [] };
};

export const together = (all: readonly Read[]): Read => ({
  sources: all.flatMap(({ sources }) => sources),
  skipped: all.flatMap(({ skipped }) => skipped),
});

/** Parse each document separately, so that an error in an unrelated one does not hide the others. */
export const readSources = ({ path, text }: ConfigFile): Read =>
  together(splitDocuments(text).map((document) => readDocument(path, document)));

export const isA = (source: Source, ...kinds: readonly ResourceKind[]): boolean =>
  kinds.some((kind) => source.type === typeOf(kind));

const nearness = ({ file: one }: Source, { file: other }: Source): number => {
  const [mine, theirs] = [(one ?? '').split('/'), (other ?? '').split('/')];
  const parting = mine.findIndex((part, index) => part !== theirs[index]);
  return parting < 0 ? mine.length : parting;
};

/**
 * The objects in `from`. Files often omit the namespace and repeat a name per environment. An explicit namespace wins,
 * then the nearest folder.
 */
export const named = (
  sources: readonly Source[],
  from: Source,
  kind: ResourceKind,
  name: string,
  namespace: string | null = from.namespace,
): Source | null => {
  const isExact = (one: Source): number => Number(namespace !== null && one.namespace === namespace);
  return (
    sources
      .filter((one) => one.name === name && isA(one, kind))
      .filter((one) => one.namespace === null || namespace === null || one.namespace === namespace)
      .sort((one, other) => isExact(other) - isExact(one) || nearness(from, other) - nearness(from, one))[0] ?? null
  );
};

export const isOwnedBy = (source: Source, owner: Source): boolean =>
  itemsOf(at(wholeOf(source), 'metadata', 'ownerReferences')).some(
    (one) => textAt(one, 'uid') !== '' && textAt(one, 'uid') === textAt(wholeOf(owner), 'metadata', 'uid'),
  );
