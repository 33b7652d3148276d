// Parses the Kubernetes objects in `manifest` and in Job files, with the position of each field and with advice for
// common mistakes.
import { type ConfigFinding, createConfigFinding } from '../../base/findings/position.ts';
import { type DocumentPath, listDocumentObjects } from '../../base/kube/manifests/lists.ts';
import {
  type Conversions,
  findPasteMistakeInHeader,
  type Location,
  type ManifestDocument,
  type ManifestParseError,
  readManifestDocuments,
} from '../../base/kube/manifests/read.ts';
import { asRecord, asString, isRecord, type UnknownRecord } from '../../base/util/shape.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import type { ConfigReader } from '../reader/fields.ts';
import { explainHtmlPage, type SourcePosition, toPasteFinding } from '../text/tree.ts';
import { appendKeyPath, quoteUserValue } from '../text/words.ts';

/** The size limit for a manifest file. Even the `kustomize build` output of a large application is far smaller. */
export const MAX_TEXT_BYTES = 1024 * 1024;
/**
 * The size limit for `manifest` after its YAML aliases are expanded. The limit is lower than for the `apply` input,
 * because the manifest's Deployment is saved with the rollout state.
 */
const MAX_EXPANDED_BYTES = 4 * MAX_TEXT_BYTES;
const RENDER_HINT = '. The file contains `{{ }}`. Render the template first, for example with `helm template`';

/** One Kubernetes object from a manifest file, with the source positions of its fields. */
export interface LocatedManifestObject {
  readonly content: UnknownRecord;
  readonly kind: string;
  readonly name: string;
  readonly namespace: string | null;
  /** Returns the position of a field, or of its nearest existing ancestor if the field is missing. */
  readonly locate: (path: readonly (string | number)[]) => SourcePosition;
}

export interface ParsedManifestFile {
  /** The objects in the file, or null if the file could not be parsed. */
  readonly objects: readonly LocatedManifestObject[] | null;
  readonly issues: readonly ConfigFinding[];
}

type ManifestParseHelpers = Pick<ConfigReader, 'findConversions'>;
type DocumentsResult = Result<readonly ManifestDocument[], ManifestParseError>;

/** Returns the Kubernetes objects in all of a file's YAML documents, including the items of Lists. Never throws. */
export const parseManifestObjects = (file: string, text: string, helpers: ManifestParseHelpers): ParsedManifestFile => {
  const reject = (message: string, { line, column }: Location = { line: 1, column: 1 }): ParsedManifestFile => ({
    objects: null,
    issues: [createConfigFinding('invalid-yaml', { file, line, column, path: '' }, message)],
  });
  if (text.length > MAX_TEXT_BYTES) return reject('The file is larger than 1 MiB');
  const documents = parseManifestWithConversions(text, helpers);
  if (!documents.ok) return reject(describeManifestParseError(documents.problem, text), documents.problem);
  const [duplicate] = documents.value.flatMap(findHarmfulDuplicateKeys);
  if (duplicate !== undefined) {
    const fix =
      duplicate.parentKind === 'list entry'
        ? 'add `- ` if a new list entry starts here'
        : 'separate the objects with `---`';
    return reject(`Invalid YAML: duplicate key with different values. Remove one, or ${fix}`, duplicate);
  }
  return collectManifestObjects(file, documents.value);
};

const parseYamlDocuments = (text: string, fallbackJsonByText?: Conversions): DocumentsResult => {
  const documents: ManifestDocument[] = [];
  for (const document of readManifestDocuments(text, { maxBytes: MAX_EXPANDED_BYTES, fallbackJsonByText })) {
    if (!document.ok) return document;
    documents.push(document.value);
  }
  return ok(documents);
};

/** Parses a manifest. Rare YAML forms are left to kubectl or Helm, whose output `findConversions` has. */
const parseManifestWithConversions = (text: string, { findConversions }: ManifestParseHelpers): DocumentsResult => {
  const plainResult = parseYamlDocuments(text);
  const conversions = plainResult.ok ? undefined : findConversions(text);
  return conversions === undefined ? plainResult : parseYamlDocuments(text, conversions);
};

const describeManifestParseError = ({ kind, message }: ManifestParseError, text: string): string => {
  if (kind === 'unsupported') return `Cannot read the YAML: ${message}`;
  const isTemplate = text.includes('{{') && text.includes('}}') && !message.includes('{{');
  return explainHtmlPage(text) ?? `Invalid YAML: ${message}${isTemplate ? RENDER_HINT : ''}`;
};

/**
 * Finds duplicate YAML keys that lose data, such as a second `env` in a workload, or a second `kind` from files joined
 * without `---`. Other duplicates are tolerated, because Helm installs charts that repeat label keys.
 */
const findHarmfulDuplicateKeys = ({ value, duplicateKeys }: ManifestDocument): ManifestDocument['duplicateKeys'] => {
  const isWorkload = /^(?:Deployment|Rollout|Job|\w*List)$/.test(asString(asRecord(value)['kind']) ?? '');
  const isTwoObjects = duplicateKeys.some(({ key, parentKind }) => key === 'kind' && parentKind === 'root');
  return isWorkload || isTwoObjects
    ? duplicateKeys.filter(({ hasDifferentValues }) => hasDifferentValues).sort((a, b) => a.offset - b.offset)
    : [];
};

/**
 * Detects the `Pulled` and `Digest` lines that `helm template oci://…` prints before the chart:
 * https://github.com/alchemy-run/alchemy/pull/1042
 */
const isHelmPullNotice = (content: unknown): boolean => Object.keys(asRecord(content)).join() === 'Pulled,Digest';

const collectManifestObjects = (file: string, documents: readonly ManifestDocument[]): ParsedManifestFile => {
  const objects: LocatedManifestObject[] = [];
  const issues: ConfigFinding[] = [];
  for (const document of documents) {
    const { value, locate } = document;
    if (isHelmPullNotice(value)) continue;
    for (const { content, path } of listDocumentObjects(value)) {
      const at = (innerPath: DocumentPath): SourcePosition => {
        const fullPath = [...path, ...innerPath];
        return { file, ...locate(fullPath), path: fullPath.reduce<string>(appendKeyPath, '') };
      };
      const object = identifyManifestObject(content, at);
      const pasted = object.ok ? null : findPasteMistakeInHeader(document);
      if (pasted !== null) return { objects: null, issues: [toPasteFinding(file, '', pasted)] };
      if (object.ok) objects.push(object.value);
      else issues.push(object.problem);
    }
  }
  return { objects, issues };
};

const identifyManifestObject = (
  content: unknown,
  at: LocatedManifestObject['locate'],
): Result<LocatedManifestObject, ConfigFinding> => {
  const reject = (path: DocumentPath, message: string) =>
    problem(createConfigFinding('invalid-yaml', at(path), message));
  const fields = asRecord(content);
  const kind = asString(fields['kind']);
  if (kind === null || asString(fields['apiVersion']) === null) {
    const hint =
      kind === null
        ? '. Remove any other content, and pass a chart as `helm` or a kustomization as `apply`'
        : `. This ${quoteUserValue(kind)} has no \`apiVersion\``;
    return reject([], `Expected a Kubernetes object with \`apiVersion\`, \`kind\` and \`metadata\`${hint}`);
  }
  const metadata = asRecord(fields['metadata']);
  const name = asString(metadata['name']) ?? asString(metadata['generateName']);
  if (name === null) {
    const hint = kind === 'Kustomization' ? '. Pass its folder as `apply`' : '';
    return reject(['metadata'], `The ${quoteUserValue(kind)} has no \`metadata.name\`${hint}`);
  }
  // If `metadata.namespace` is a map instead of a string, the Deployment is rejected. Ignoring the value would send the
  // release to the default namespace.
  if (kind === 'Deployment' && isRecord(metadata['namespace']))
    return reject(['metadata', 'namespace'], 'The namespace is not a string');
  return ok({ content: fields, kind, name, namespace: asString(metadata['namespace']), locate: at });
};
