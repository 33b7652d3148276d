// Uses kubectl or Helm to convert YAML documents that the built-in manifest parser rejects. Neither tool contacts a
// cluster. The text may contain secrets, so it is passed on stdin and the tools' errors are discarded.
import { estimateMaxAliasExpansion } from '../../../base/kube/manifests/alias-bound.ts';
import {
  type Conversions,
  MAX_MANIFEST_BYTES,
  type ManifestParseError,
  type ReadOptions,
  readManifestDocuments,
} from '../../../base/kube/manifests/read.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { PrivateFolder, Tools } from '../../../base/ports/whole-release.ts';
import { asRecord, isRecord, parseJson } from '../../../base/util/shape.ts';
import type { Result } from '../../../base/util/units.ts';
import { parseKubeObjects } from './documents.ts';

/** The most YAML documents per manifest that are converted by kubectl or Helm. Each conversion starts a process. */
const MAX_CONVERSIONS = 100;

/**
 * This kubeconfig cannot reach any cluster, because its CA is not a valid certificate. An empty kubeconfig would fall
 * back to localhost or the pod's own cluster, and some kubectl wrappers query the server's version before every
 * command.
 */
const UNUSABLE_KUBECONFIG = JSON.stringify({
  apiVersion: 'v1',
  kind: 'Config',
  'current-context': 'none',
  contexts: [{ name: 'none', context: { cluster: 'none' } }],
  clusters: [{ name: 'none', cluster: { server: 'https://none.invalid', 'certificate-authority-data': 'bm9uZQ==' } }],
});

/**
 * True if kubectl and Helm are certain to read the whole YAML document. Both stop at the end of the top-level value and
 * silently ignore the rest. Only a map that starts in the first column is safe, because it ends only at a document
 * marker or a directive. An indented map, or a map in braces, can end anywhere.
 */
const wouldKubectlAndHelmReadWholeDocument = (document: string): boolean => {
  const body = document.replace(/^---(?=\s)/, '');
  const firstLine = /^(?![ \t]*(?:#|$)).*/m.exec(body)?.[0] ?? '';
  return /^[\w"']/.test(firstLine) && !/^(?:---|%|\.\.\.)/m.test(body.trimEnd().replace(/\n\.\.\.$/, ''));
};

/** Converts a YAML document to JSON. Returns null if the tool is not installed or rejects the document. */
type YamlConverter = (folder: PrivateFolder, document: string) => Promise<string | null>;

const convertYamlToJsonWithKubectl: YamlConverter = async (folder, document) => {
  const args = [
    'patch',
    '--local',
    '--type=merge',
    '--patch={}',
    '--output=json',
    '--show-managed-fields',
    '--filename=-',
  ];
  const extraEnv = { KUBECONFIG: folder.writeFile('kubeconfig', UNUSABLE_KUBECONFIG), KUBERC: 'off' };
  // The leading YAML comment stops kubectl from reading a document that starts with `{` as JSON.
  const result = await folder.run('kubectl', args, { stdin: `#\n${document}`, extraEnv });
  if (result.kind !== 'exited' || result.code !== 0) return null;
  // kubectl prints the items of a list as consecutive JSON objects, so they are joined into one List.
  const json = `{"kind":"List","items":[${result.stdout.replace(/\n\}\r?\n\{/g, '},{')}]}`;
  return parseJson(json) === undefined ? null : json;
};

const hasUnsafeInteger = (value: unknown): boolean => {
  if (typeof value === 'number') return Math.abs(value) > Number.MAX_SAFE_INTEGER;
  return typeof value === 'object' && value !== null && Object.values(value).some(hasUnsafeInteger);
};

/**
 * Helm's `fromYaml` function uses the same parser as kubectl:
 * https://github.com/helm/helm/blob/v3.19.0/pkg/engine/funcs.go
 */
const convertYamlToJsonWithHelm: YamlConverter = async (folder, document) => {
  folder.writeFile('chart/Chart.yaml', 'apiVersion: v2\nname: convert\nversion: 1.0.0\n');
  folder.writeFile(
    'chart/templates/json.yaml',
    'json: "{{ .Values.document | b64dec | fromYaml | toJson | b64enc }}"\n',
  );
  const result = await folder.run('helm', ['template', 'convert', `${folder.path}/chart`, '--values', '-'], {
    stdin: JSON.stringify({ document: Buffer.from(document).toString('base64') }),
    extraEnv: { KUBECONFIG: folder.writeFile('kubeconfig', UNUSABLE_KUBECONFIG) },
  });
  if (result.kind !== 'exited' || result.code !== 0) return null;
  const json = Buffer.from(/^json: "(.*)"/m.exec(result.stdout)?.[1] ?? '', 'base64').toString();
  const value = parseJson(json);
  // The result of Helm's `fromYaml` is discarded if it is an error, which comes as a map whose only key is `Error`. It
  // is also discarded if it has a large integer, which `fromYaml` rounds.
  const isError = !isRecord(value) || Object.keys(asRecord(value)).join() === 'Error';
  return isError || hasUnsafeInteger(value) ? null : json;
};

/**
 * True if a YAML document that the built-in parser rejected can safely be passed to kubectl or Helm. A document with
 * many aliases cannot, because neither tool limits how many bytes aliases expand to.
 */
const canKubectlOrHelmConvertDocument = ({ kind, documentText }: ManifestParseError): boolean =>
  kind === 'invalid' &&
  documentText.format === 'yaml' &&
  wouldKubectlAndHelmReadWholeDocument(documentText.text) &&
  documentText.text.length * estimateMaxAliasExpansion(documentText.text) <=
    MAX_MANIFEST_BYTES / MAX_CONVERSIONS + documentText.text.length;

/**
 * Uses kubectl or Helm to convert each YAML document that the built-in parser rejects. Stops at the first document that
 * neither tool can convert, because the whole file then fails anyway.
 */
export const convertUnparsedYaml = async (
  tools: Tools,
  text: string,
  options: ReadOptions = {},
): Promise<Conversions> => {
  const conversions = new Map<string, string>();
  for (const document of readManifestDocuments(text, options)) {
    if (document.ok || conversions.has(document.problem.documentText.text)) continue;
    if (!canKubectlOrHelmConvertDocument(document.problem) || conversions.size >= MAX_CONVERSIONS) break;
    const yaml = document.problem.documentText.text;
    const json = await tools.withFolder(async (folder) => {
      const kubectlJson = await convertYamlToJsonWithKubectl(folder, yaml);
      if (kubectlJson !== null) return kubectlJson;
      return convertYamlToJsonWithHelm(folder, yaml);
    });
    if (json === null) break;
    conversions.set(yaml, json);
  }
  return conversions;
};

/**
 * Parses the objects of a manifest file, a kustomization or a rendered chart. Error messages start with `file:line`.
 */
export const readManifestObjects = async (
  tools: Tools,
  file: string,
  text: string,
  options: ReadOptions = {},
): Promise<Result<readonly KubeObject[], string>> => {
  const parsed = parseKubeObjects(file, text, options);
  if (parsed.ok) return parsed;
  const fallbackJsonByText = await convertUnparsedYaml(tools, text, options);
  return fallbackJsonByText.size === 0 ? parsed : parseKubeObjects(file, text, { ...options, fallbackJsonByText });
};
