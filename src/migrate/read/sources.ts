import { listDocumentObjects } from '../../base/kube/manifests/lists.ts';
import { readSingleManifestDocument } from '../../base/kube/manifests/read.ts';
import { type DocumentText, splitManifestDocuments } from '../../base/kube/manifests/split.ts';
import { getApiGroup } from '../../base/kube/objects.ts';
import type { ResourceKind } from '../../base/kube/refs.ts';
import { asRecord, asString } from '../../base/util/shape.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import type { ConfigFile } from '../../config/file.ts';
import { findMapEntry, parseYaml, type Tree, toPlainData } from '../../config/text/tree.ts';
import { getRootField, type SourceFieldPath, type SourceObject } from './field.ts';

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

export const FLAGGER_CANARY_KIND: ResourceKind = defineFlaggerKind('Canary', 'canaries');
export const METRIC_TEMPLATE_KIND: ResourceKind = defineFlaggerKind('MetricTemplate', 'metrictemplates');
export const ALERT_PROVIDER_KIND: ResourceKind = defineFlaggerKind('AlertProvider', 'alertproviders');
export const ARGO_ROLLOUT_KIND: ResourceKind = defineArgoKind('Rollout', 'rollouts');
export const ANALYSIS_TEMPLATE_KIND: ResourceKind = defineArgoKind('AnalysisTemplate', 'analysistemplates');
export const CLUSTER_ANALYSIS_TEMPLATE_KIND: ResourceKind = defineArgoKind(
  'ClusterAnalysisTemplate',
  'clusteranalysistemplates',
);
export const ARGO_EXPERIMENT_KIND: ResourceKind = defineArgoKind('Experiment', 'experiments');
export const KRUISE_ROLLOUT_KIND: ResourceKind = { ...ARGO_ROLLOUT_KIND, apiVersion: 'rollouts.kruise.io/v1beta1' };

export const DESTINATION_RULE: ResourceKind = {
  apiVersion: 'networking.istio.io/v1',
  kind: 'DestinationRule',
  plural: 'destinationrules',
};

/** Each object of these kinds defines how one workload is released. */
export const RELEASE_KINDS: readonly ResourceKind[] = [FLAGGER_CANARY_KIND, ARGO_ROLLOUT_KIND, KRUISE_ROLLOUT_KIND];
/** Objects of these kinds are converted only if a Canary or a Rollout refers to them. */
export const REFERENCED_KINDS: readonly ResourceKind[] = [
  METRIC_TEMPLATE_KIND,
  ALERT_PROVIDER_KIND,
  ANALYSIS_TEMPLATE_KIND,
  CLUSTER_ANALYSIS_TEMPLATE_KIND,
];

export const WORKFLOW_SOURCE_TYPE = 'Workflow';

export const formatKindWithGroup = (type: Pick<ResourceKind, 'apiVersion' | 'kind'>): string =>
  getApiGroup(type) === '' ? type.kind : `${type.kind}.${getApiGroup(type)}`;

/** An object or a file that `migrate` found but did not convert, with the reason. */
export interface SkippedSource {
  readonly location: string;
  readonly reason: string;
}

export interface SourceReadResult {
  readonly sources: readonly SourceObject[];
  readonly skipped: readonly SkippedSource[];
}

const CONVERTIBLE_SOURCE_PATTERN =
  /\bkind["']?\s*:\s*["']?(?:Canary|MetricTemplate|AlertProvider|Rollout|(?:Cluster)?AnalysisTemplate|Experiment)\b|azure\/k8s-deploy@/i;
/** Deployments and HelmReleases are read too, because they provide the image and the Flagger controller's settings. */
const SUPPORTING_KIND_PATTERN = /\bkind["']?\s*:\s*["']?(?:Deployment|HelmRelease)\b/;
/**
 * Matches a CustomResourceDefinition, so that `migrate` does not parse it. The CRDs of Flagger and Argo Rollouts are
 * long, and mention the kinds that `migrate` searches for.
 */
const CRD_PATTERN = /^kind: *CustomResourceDefinition/m;
/**
 * Detects an unrendered Helm template by expressions such as `.Values` or `include`. Double braces alone are not
 * enough, because metric queries and annotations also contain them.
 */
const HELM_TEMPLATE_PATTERN = /\{\{[^{}\n]*\.(?:Values|Release|Chart)\b|\{\{-? *include /;
const WORKFLOW_KEY_PATTERN = /^["']?(?:jobs|runs)["']?\s*:/m;
const RENDER_TEMPLATE_ADVICE =
  'This is a template. Render it first, for example with `helm template`, and pass the output in `from`';

const mayContainMigrationSource = (text: string): boolean =>
  CONVERTIBLE_SOURCE_PATTERN.test(text) || SUPPORTING_KIND_PATTERN.test(text);

export const createSourceObject = (
  content: unknown,
  file: string | null = null,
  findLine: SourceObject['findLine'] = () => null,
): SourceObject => {
  const { apiVersion, kind, metadata, jobs, runs } = asRecord(content);
  const { name, generateName, namespace } = asRecord(metadata);
  const type = formatKindWithGroup({ apiVersion: asString(apiVersion) ?? '', kind: asString(kind) ?? '' });
  return {
    groupKind: kind === undefined && (jobs ?? runs) !== undefined ? WORKFLOW_SOURCE_TYPE : type,
    name: asString(name) ?? asString(generateName) ?? '',
    namespace: asString(namespace) || null,
    file,
    content,
    findLine,
  };
};

/** Returns the line of a field's key instead of its value, which may begin on a later line. */
const findKeyLineNumber = (tree: Tree, [head, ...rest]: SourceFieldPath, line: number): number => {
  if (head === undefined || tree.kind === 'scalar') return line;
  const entry = tree.kind === 'map' ? findMapEntry(tree, String(head)) : null;
  const child = tree.kind === 'list' ? tree.items[Number(head)] : entry?.value;
  return child === undefined ? line : findKeyLineNumber(child, rest, (entry ?? child).place.line ?? line);
};

interface ParsedDocument {
  readonly content: unknown;
  readonly findLine: (path: SourceFieldPath) => number;
}

interface ParseError {
  readonly line: number;
  readonly reason: string;
}

/** GitHub reads workflows as YAML 1.2, in which the key `on` is a string and not a boolean. */
const parseWorkflowDocument = (file: string, text: string): Result<ParsedDocument, ParseError> => {
  const { tree, issues } = parseYaml(file, text, '');
  const [issue] = issues;
  if (issue !== undefined) return problem({ line: issue.position.line ?? 1, reason: issue.message });
  if (tree === null) return ok({ content: null, findLine: () => 1 });
  return ok({ content: toPlainData(tree), findLine: (path) => findKeyLineNumber(tree, path, tree.place.line ?? 1) });
};

/**
 * Manifests are parsed as kubectl parses them, because Flagger and Argo Rollouts act on the values that kubectl sent.
 */
const parseManifestDocument = (source: DocumentText): Result<ParsedDocument, ParseError> => {
  const document = readSingleManifestDocument({ ...source, line: 1 });
  if (!document.ok)
    return problem({ line: document.problem.line, reason: `Invalid YAML: ${document.problem.message}` });
  return ok({ content: document.value.value, findLine: (path) => document.value.locate(path, 'key').line });
};

const parseMigrationSourcesFromYamlDocument = (file: string, source: DocumentText): SourceReadResult => {
  const { text } = source;
  const lineOffset = source.line - 1;
  const uncommentedText = text.replace(/^[ \t]*#.*$/gm, '');
  const skip = (line: number, reason: string): SourceReadResult => ({
    sources: [],
    skipped: CONVERTIBLE_SOURCE_PATTERN.test(uncommentedText)
      ? [{ location: `${file}:${lineOffset + line}`, reason }]
      : [],
  });
  if (!mayContainMigrationSource(uncommentedText) || CRD_PATTERN.test(uncommentedText))
    return { sources: [], skipped: [] };
  if (HELM_TEMPLATE_PATTERN.test(uncommentedText))
    return skip(
      uncommentedText.slice(0, uncommentedText.search(HELM_TEMPLATE_PATTERN)).split('\n').length,
      RENDER_TEMPLATE_ADVICE,
    );
  const parseResult = WORKFLOW_KEY_PATTERN.test(uncommentedText)
    ? parseWorkflowDocument(file, text)
    : parseManifestDocument(source);
  if (!parseResult.ok) {
    const { line, reason: why } = parseResult.problem;
    return skip(line, /\{[{%]/.test(text.split('\n')[line - 1] ?? '') ? RENDER_TEMPLATE_ADVICE : why);
  }
  const { content, findLine } = parseResult.value;
  const sources = listDocumentObjects(content).map((object) =>
    createSourceObject(object.content, file, (path) => lineOffset + findLine([...object.path, ...path])),
  );
  return { sources, skipped: [] };
};

export const mergeSourceReadResults = (results: readonly SourceReadResult[]): SourceReadResult => ({
  sources: results.flatMap(({ sources }) => sources),
  skipped: results.flatMap(({ skipped }) => skipped),
});

/** Parses each YAML document separately, so that an error in an unrelated document does not hide the others. */
export const readSourcesFromFile = ({ path, text }: ConfigFile): SourceReadResult =>
  mergeSourceReadResults(
    splitManifestDocuments(text).map((document) => parseMigrationSourcesFromYamlDocument(path, document)),
  );

export const isSourceOfKind = (source: SourceObject, ...kinds: readonly ResourceKind[]): boolean =>
  kinds.some((kind) => source.groupKind === formatKindWithGroup(kind));

const countSharedPathSegments = ({ file: firstFile }: SourceObject, { file: secondFile }: SourceObject): number => {
  const firstSegments = (firstFile ?? '').split('/');
  const secondSegments = (secondFile ?? '').split('/');
  const firstDifference = firstSegments.findIndex((part, index) => part !== secondSegments[index]);
  return firstDifference < 0 ? firstSegments.length : firstDifference;
};

/**
 * Finds the object that `referrer` refers to by kind and name. Several may match, because files often omit the
 * namespace and repeat a name for each environment. An explicit namespace match wins, and then the file nearest to the
 * referrer's.
 */
export const findReferencedSource = (
  sources: readonly SourceObject[],
  referrer: SourceObject,
  kind: ResourceKind,
  name: string,
  namespace: string | null = referrer.namespace,
): SourceObject | null => {
  const scoreNamespaceMatch = (candidate: SourceObject): number =>
    Number(namespace !== null && candidate.namespace === namespace);
  return (
    sources
      .filter((candidate) => candidate.name === name && isSourceOfKind(candidate, kind))
      .filter((candidate) => candidate.namespace === null || namespace === null || candidate.namespace === namespace)
      .sort(
        (a, b) =>
          scoreNamespaceMatch(b) - scoreNamespaceMatch(a) ||
          countSharedPathSegments(referrer, b) - countSharedPathSegments(referrer, a),
      )[0] ?? null
  );
};

export const isSourceOwnedBy = (source: SourceObject, owner: SourceObject): boolean =>
  getRootField(source)
    .items('metadata', 'ownerReferences')
    .some(
      (reference) =>
        reference.text('uid') !== '' && reference.text('uid') === getRootField(owner).text('metadata', 'uid'),
    );
