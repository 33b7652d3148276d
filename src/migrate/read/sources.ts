import type { ConfigFile } from '../../config/file.ts';
import { entryOf, parseYaml, plain, type Tree } from '../../config/text/tree.ts';
import { listObjects } from '../../kube/manifests/lists.ts';
import { readSingleDocument } from '../../kube/manifests/read.ts';
import { type DocumentText, splitDocuments } from '../../kube/manifests/split.ts';
import { groupOf, type ResourceKind } from '../../kube/objects/objects.ts';
import { fieldsOf, textOf } from '../../util/shape.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { at, itemsOf, type Path, type Source, textAt, wholeOf } from './field.ts';

const defineFlaggerKind = (kind: string, plural: string): ResourceKind => ({
  apiVersion: 'flagger.app/v1beta1',
  kind,
  plural,
});
const defineArgoKind = (kind: string, plural: string): ResourceKind => ({
  apiVersion: 'argoproj.io/v1alpha1',
  kind,
  plural,
});

export const CANARY: ResourceKind = defineFlaggerKind('Canary', 'canaries');
export const METRIC_TEMPLATE: ResourceKind = defineFlaggerKind('MetricTemplate', 'metrictemplates');
export const ALERT_PROVIDER: ResourceKind = defineFlaggerKind('AlertProvider', 'alertproviders');
export const ROLLOUT: ResourceKind = defineArgoKind('Rollout', 'rollouts');
export const ANALYSIS_TEMPLATE: ResourceKind = defineArgoKind('AnalysisTemplate', 'analysistemplates');
export const CLUSTER_TEMPLATE: ResourceKind = defineArgoKind('ClusterAnalysisTemplate', 'clusteranalysistemplates');
export const EXPERIMENT: ResourceKind = defineArgoKind('Experiment', 'experiments');
export const KRUISE_ROLLOUT: ResourceKind = { ...ROLLOUT, apiVersion: 'rollouts.kruise.io/v1beta1' };

export const DESTINATION_RULE: ResourceKind = {
  apiVersion: 'networking.istio.io/v1',
  kind: 'DestinationRule',
  plural: 'destinationrules',
};

/** Each object of these kinds defines how one workload is released. */
export const RELEASE_KINDS: readonly ResourceKind[] = [CANARY, ROLLOUT, KRUISE_ROLLOUT];
/** Objects of these kinds are converted only if a Canary or a Rollout refers to them. */
export const NAMED_KINDS: readonly ResourceKind[] = [
  METRIC_TEMPLATE,
  ALERT_PROVIDER,
  ANALYSIS_TEMPLATE,
  CLUSTER_TEMPLATE,
];

export const WORKFLOW = 'Workflow';

export const typeOf = (type: Pick<ResourceKind, 'apiVersion' | 'kind'>): string =>
  groupOf(type) === '' ? type.kind : `${type.kind}.${groupOf(type)}`;

/** An object or a file that `migrate` found but did not convert, with the reason. */
export interface Skipped {
  readonly place: string;
  readonly why: string;
}

export interface Read {
  readonly sources: readonly Source[];
  readonly skipped: readonly Skipped[];
}

const CONVERTIBLE_SOURCE_PATTERN =
  /\bkind["']?\s*:\s*["']?(?:Canary|MetricTemplate|AlertProvider|Rollout|(?:Cluster)?AnalysisTemplate|Experiment)\b|azure\/k8s-deploy@/i;
/** Deployments and HelmReleases are read too, because they provide the image and the Flagger controller's settings. */
const SUPPORTING_KIND_PATTERN = /\bkind["']?\s*:\s*["']?(?:Deployment|HelmRelease)\b/;
/**
 * CustomResourceDefinitions are skipped. The controllers' CRDs are long, and would match because they mention their
 * kinds.
 */
const CRD_PATTERN = /^kind: *CustomResourceDefinition/m;
/** Matches only Helm's own expressions, because queries and annotations also contain double braces. */
const HELM_TEMPLATE_PATTERN = /\{\{[^{}\n]*\.(?:Values|Release|Chart)\b|\{\{-? *include /;
const WORKFLOW_KEY_PATTERN = /^["']?(?:jobs|runs)["']?\s*:/m;
const RENDER_TEMPLATE_ADVICE =
  'This is a template. Render it first, for example with `helm template`, and pass the output in `from`';

const isRelevantDocument = (text: string): boolean =>
  CONVERTIBLE_SOURCE_PATTERN.test(text) || SUPPORTING_KIND_PATTERN.test(text);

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

/** Returns the line of a field's key instead of its value, which may begin on a later line. */
const findKeyLineNumber = (tree: Tree, [head, ...rest]: Path, line: number): number => {
  if (head === undefined || tree.kind === 'scalar') return line;
  const entry = tree.kind === 'map' ? entryOf(tree, String(head)) : null;
  const child = tree.kind === 'list' ? tree.items[Number(head)] : entry?.value;
  return child === undefined ? line : findKeyLineNumber(child, rest, (entry ?? child).place.line ?? line);
};

interface ParsedDocument {
  readonly content: unknown;
  readonly findLine: (path: Path) => number;
}

interface ParseError {
  readonly line: number;
  readonly why: string;
}

/** GitHub reads workflows as YAML 1.2, in which the key `on` is a string and not a boolean. */
const parseWorkflowDocument = (file: string, text: string): Result<ParsedDocument, ParseError> => {
  const { tree, issues } = parseYaml(file, text, '');
  const [issue] = issues;
  if (issue !== undefined) return problem({ line: issue.at.line ?? 1, why: issue.message });
  if (tree === null) return ok({ content: null, findLine: () => 1 });
  return ok({ content: plain(tree), findLine: (path) => findKeyLineNumber(tree, path, tree.place.line ?? 1) });
};

/** Manifests are parsed as kubectl parses them, because the controller acts on the values that kubectl sent. */
const parseManifestDocument = (source: DocumentText): Result<ParsedDocument, ParseError> => {
  const document = readSingleDocument({ ...source, line: 1 });
  if (!document.ok) return problem({ line: document.problem.line, why: `Invalid YAML: ${document.problem.message}` });
  return ok({ content: document.value.value, findLine: (path) => document.value.locate(path, 'key').line });
};

const readDocumentSources = (file: string, source: DocumentText): Read => {
  const { text } = source;
  const lineOffset = source.line - 1;
  const uncommentedText = text.replace(/^[ \t]*#.*$/gm, '');
  const skip = (line: number, why: string): Read => ({
    sources: [],
    skipped: CONVERTIBLE_SOURCE_PATTERN.test(uncommentedText) ? [{ place: `${file}:${lineOffset + line}`, why }] : [],
  });
  if (!isRelevantDocument(uncommentedText) || CRD_PATTERN.test(uncommentedText)) return { sources: [], skipped: [] };
  if (HELM_TEMPLATE_PATTERN.test(uncommentedText))
    return skip(
      uncommentedText.slice(0, uncommentedText.search(HELM_TEMPLATE_PATTERN)).split('\n').length,
      RENDER_TEMPLATE_ADVICE,
    );
  const parseResult = WORKFLOW_KEY_PATTERN.test(uncommentedText)
    ? parseWorkflowDocument(file, text)
    : parseManifestDocument(source);
  if (!parseResult.ok) {
    const { line, why } = parseResult.problem;
    return skip(line, /\{[{%]/.test(text.split('\n')[line - 1] ?? '') ? RENDER_TEMPLATE_ADVICE : why);
  }
  const { content, findLine } = parseResult.value;
  const sources = listObjects(content).map((object) =>
    sourceOf(object.content, file, (path) => lineOffset + findLine([...object.path, ...path])),
  );
  return { sources, skipped: [] };
};

export const together = (results: readonly Read[]): Read => ({
  sources: results.flatMap(({ sources }) => sources),
  skipped: results.flatMap(({ skipped }) => skipped),
});

/** Parses each YAML document separately, so that an error in an unrelated document does not hide the others. */
export const readSources = ({ path, text }: ConfigFile): Read =>
  together(splitDocuments(text).map((document) => readDocumentSources(path, document)));

export const isA = (source: Source, ...kinds: readonly ResourceKind[]): boolean =>
  kinds.some((kind) => source.type === typeOf(kind));

const countSharedPathSegments = ({ file: firstFile }: Source, { file: secondFile }: Source): number => {
  const [firstSegments, secondSegments] = [(firstFile ?? '').split('/'), (secondFile ?? '').split('/')];
  const firstDifference = firstSegments.findIndex((part, index) => part !== secondSegments[index]);
  return firstDifference < 0 ? firstSegments.length : firstDifference;
};

/**
 * Finds the object that `referrer` refers to by kind and name. Files often omit the namespace and repeat a name for
 * each environment, so an explicit namespace match wins, then the nearest folder.
 */
export const named = (
  sources: readonly Source[],
  referrer: Source,
  kind: ResourceKind,
  name: string,
  namespace: string | null = referrer.namespace,
): Source | null => {
  const scoreNamespaceMatch = (candidate: Source): number =>
    Number(namespace !== null && candidate.namespace === namespace);
  return (
    sources
      .filter((candidate) => candidate.name === name && isA(candidate, kind))
      .filter((candidate) => candidate.namespace === null || namespace === null || candidate.namespace === namespace)
      .sort(
        (a, b) =>
          scoreNamespaceMatch(b) - scoreNamespaceMatch(a) ||
          countSharedPathSegments(referrer, b) - countSharedPathSegments(referrer, a),
      )[0] ?? null
  );
};

export const isOwnedBy = (source: Source, owner: Source): boolean =>
  itemsOf(at(wholeOf(source), 'metadata', 'ownerReferences')).some(
    (reference) =>
      textAt(reference, 'uid') !== '' && textAt(reference, 'uid') === textAt(wholeOf(owner), 'metadata', 'uid'),
  );
