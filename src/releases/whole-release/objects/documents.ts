// Parses the manifests of a release. Errors give a line and never quote the text, which may hold secrets.
import { listDocumentObjects } from '../../../base/kube/manifests/lists.ts';
import {
  findPasteMistakeInHeader,
  type ReadOptions,
  readManifestDocuments,
} from '../../../base/kube/manifests/read.ts';
import type { DocumentText } from '../../../base/kube/manifests/split.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { asRecord, asString } from '../../../base/util/shape.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';

/** Helm writes this comment above each document: `renderResources` in https://github.com/helm/helm/blob/v3.19.0/pkg/action/action.go */
const TEMPLATE_COMMENT = /^(?:---\n)?# Source: ([\w./@+-]{1,300})\n/;

const findMissingRequiredField = (content: unknown): string | null => {
  const { apiVersion, kind, metadata } = asRecord(content);
  const { name, generateName } = asRecord(metadata);
  if (!asString(apiVersion)) return 'apiVersion';
  if (!asString(kind)) return 'kind';
  return asString(name) || asString(generateName) ? null : 'metadata.name';
};

/**
 * The user never sees the rendered chart as a file, so the location also names the Helm template that produced the
 * object.
 */
const formatManifestLocation = (file: string, line: number, source: DocumentText): string => {
  const [comment, template] = TEMPLATE_COMMENT.exec(source.text) ?? [];
  if (comment === undefined) return `${file}:${line}`;
  const lineInDocument = line - source.line - comment.trimEnd().split('\n').length + 1;
  return `${file}:${line} (line ${Math.max(1, lineInDocument)} of an object rendered from ${template})`;
};

/**
 * Parses the Kubernetes objects in a manifest with the built-in parser only. Error messages start with `file:line`.
 * `readManifestObjects` also falls back to kubectl or Helm.
 */
export const parseKubeObjects = (
  file: string,
  text: string,
  options: ReadOptions = {},
): Result<readonly KubeObject[], string> => {
  const objects: KubeObject[] = [];
  for (const document of readManifestDocuments(text, options)) {
    if (!document.ok) {
      const { kind, line, documentText, message } = document.problem;
      const state = kind === 'unsupported' ? 'cannot be read' : 'is not valid YAML';
      return problem(`${formatManifestLocation(file, line, documentText)} ${state}: ${message}`);
    }
    const { value, locate, documentText: source } = document.value;
    for (const { content, path } of listDocumentObjects(value)) {
      const missingField = findMissingRequiredField(content);
      const hasStrayField = Object.keys(asRecord(content)).some((key) => key.startsWith('\u00a0'));
      const pasted = missingField !== null || hasStrayField ? findPasteMistakeInHeader(document.value) : null;
      if (pasted !== null)
        return problem(`${formatManifestLocation(file, pasted.line, source)} cannot be read: ${pasted.message}`);
      if (missingField !== null)
        return problem(
          `${formatManifestLocation(file, locate(path).line, source)} is not a Kubernetes object: it has no ${missingField}`,
        );
      objects.push(content as KubeObject);
    }
  }
  return ok(objects);
};
