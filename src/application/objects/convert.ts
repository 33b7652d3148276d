// Lets kubectl or Helm convert the documents that the reader refuses. Neither contacts a cluster. The text may hold secrets, so
// it goes through standard input, and their errors are dropped.
import { boundAliasGrowth } from '../../kube/manifests/alias-bound.ts';
import {
  type Conversions,
  MAX_MANIFEST_BYTES,
  type ReadOptions,
  type Refusal,
  readManifest,
} from '../../kube/manifests/read.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { PrivateFolder, Tools } from '../../ports/application.ts';
import { fieldsOf, isFields, parseJson } from '../../util/shape.ts';
import type { Result } from '../../util/units.ts';
import { parseObjects } from './documents.ts';

/** Each costs a process. */
const MAX_CONVERSIONS = 100;

/**
 * No client can be built from this, because its CA is no certificate. An empty kubeconfig would mean localhost, or the pod's own
 * cluster, and some kubectl wrappers ask the server for its version before any command.
 */
const NO_CLUSTER = JSON.stringify({
  apiVersion: 'v1',
  kind: 'Config',
  'current-context': 'none',
  contexts: [{ name: 'none', context: { cluster: 'none' } }],
  clusters: [{ name: 'none', cluster: { server: 'https://none.invalid', 'certificate-authority-data': 'bm9uZQ==' } }],
});

/**
 * Both tools stop where the top-level value ends, and silently ignore the rest. A map that starts in the first column ends only
 * at a document marker or a directive. An indented one, or one in braces, can end anywhere.
 */
const isReadToTheEnd = (document: string): boolean => {
  const body = document.replace(/^---(?=\s)/, '');
  const firstLine = /^(?![ \t]*(?:#|$)).*/m.exec(body)?.[0] ?? '';
  return /^[\w"']/.test(firstLine) && !/^(?:---|%|\.\.\.)/m.test(body.trimEnd().replace(/\n\.\.\.$/, ''));
};

/** Returns JSON, or null if the tool is not installed or refuses the document. */
type Converter = (folder: PrivateFolder, document: string) => Promise<string | null>;

const convertWithKubectl: Converter = async (folder, document) => {
  const args = [
    'patch',
    '--local',
    '--type=merge',
    '--patch={}',
    '--output=json',
    '--show-managed-fields',
    '--filename=-',
  ];
  const environment = { KUBECONFIG: folder.writeFile('kubeconfig', NO_CLUSTER), KUBERC: 'off' };
  // The comment keeps kubectl from reading a document that starts with `{` as JSON.
  const result = await folder.run('kubectl', args, { stdin: `#\n${document}`, environment });
  if (result.kind !== 'exited' || result.code !== 0) return null;
  // The items of a list are printed one after another.
  const json = `{"kind":"List","items":[${result.stdout.replace(/\n\}\r?\n\{/g, '},{')}]}`;
  return parseJson(json) === undefined ? null : json;
};

const hasUnsafeInteger = (value: unknown): boolean => {
  if (typeof value === 'number') return Math.abs(value) > Number.MAX_SAFE_INTEGER;
  return typeof value === 'object' && value !== null && Object.values(value).some(hasUnsafeInteger);
};

/** `fromYaml` uses kubectl's parser: https://github.com/helm/helm/blob/v3.19.0/pkg/engine/funcs.go */
const convertWithHelm: Converter = async (folder, document) => {
  folder.writeFile('chart/Chart.yaml', 'apiVersion: v2\nname: convert\nversion: 1.0.0\n');
  folder.writeFile(
    'chart/templates/json.yaml',
    'json: "{{ .Values.document | b64dec | fromYaml | toJson | b64enc }}"\n',
  );
  const result = await folder.run('helm', ['template', 'convert', `${folder.path}/chart`, '--values', '-'], {
    stdin: JSON.stringify({ document: Buffer.from(document).toString('base64') }),
    environment: { KUBECONFIG: folder.writeFile('kubeconfig', NO_CLUSTER) },
  });
  if (result.kind !== 'exited' || result.code !== 0) return null;
  const json = Buffer.from(/^json: "(.*)"/m.exec(result.stdout)?.[1] ?? '', 'base64').toString();
  const value = parseJson(json);
  // `fromYaml` returns its error as a map with this one key, and rounds large integers.
  const isError = !isFields(value) || Object.keys(fieldsOf(value)).join() === 'Error';
  return isError || hasUnsafeInteger(value) ? null : json;
};

/** Neither tool limits the bytes that aliases add, so a document with many of them is not handed over. */
const isConvertible = ({ kind, source }: Refusal): boolean =>
  kind === 'invalid' &&
  source.format === 'yaml' &&
  isReadToTheEnd(source.text) &&
  source.text.length * boundAliasGrowth(source.text) <= MAX_MANIFEST_BYTES / MAX_CONVERSIONS + source.text.length;

/** Stops at the first document that stays unreadable, because that one fails the file. */
export const convertRefusedDocuments = async (
  tools: Tools,
  text: string,
  options: ReadOptions = {},
): Promise<Conversions> => {
  const conversions = new Map<string, string>();
  for (const document of readManifest(text, options)) {
    if (document.ok || conversions.has(document.problem.source.text)) continue;
    if (!isConvertible(document.problem) || conversions.size >= MAX_CONVERSIONS) break;
    const yaml = document.problem.source.text;
    const json = await tools.withFolder(
      async (folder) => (await convertWithKubectl(folder, yaml)) ?? convertWithHelm(folder, yaml),
    );
    if (json === null) break;
    conversions.set(yaml, json);
  }
  return conversions;
};

/** Reads the objects of a manifest file, a kustomization or a chart. The problem begins with `file:line`. */
export const readObjects = async (
  tools: Tools,
  file: string,
  text: string,
  options: ReadOptions = {},
): Promise<Result<readonly KubeObject[], string>> => {
  const parsed = parseObjects(file, text, options);
  if (parsed.ok) return parsed;
  const conversions = await convertRefusedDocuments(tools, text, options);
  return conversions.size === 0 ? parsed : parseObjects(file, text, { ...options, conversions });
};
