// Parses the manifests of a release. Errors give a line and never quote the text, which may hold secrets.
import { LineCounter, parseAllDocuments, type Tags } from 'yaml';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { ok, problem, type Result } from '../../util/units.ts';

/** YAML 1.1 without timestamps and base 60, as kubectl and Helm read it. */
const asKubectl = (tags: Tags): Tags =>
  tags.filter(
    (tag) => typeof tag === 'string' || !(('format' in tag && tag.format === 'TIME') || /timestamp$/.test(tag.tag)),
  );

const itemsOf = (content: unknown): readonly unknown[] => {
  const { kind, items } = fieldsOf(content);
  return String(kind).endsWith('List') && items !== undefined ? listOf(items).flatMap(itemsOf) : [content];
};

const missingField = (content: unknown): string | null => {
  const { apiVersion, kind, metadata } = fieldsOf(content);
  const { name, generateName } = fieldsOf(metadata);
  if (!textOf(apiVersion)) return 'apiVersion';
  if (!textOf(kind)) return 'kind';
  return textOf(name) || textOf(generateName) ? null : 'metadata.name';
};

/** The problem begins with `file:line`. */
export const parseObjects = (file: string, text: string): Result<readonly KubeObject[], string> => {
  const lineCounter = new LineCounter();
  const at = (offset: number): string => `${file}:${lineCounter.linePos(offset).line}`;
  const options = {
    lineCounter,
    prettyErrors: false,
    version: '1.1',
    customTags: asKubectl,
    uniqueKeys: false,
  } as const;
  const objects: KubeObject[] = [];
  for (const document of parseAllDocuments(text, { ...options, logLevel: 'silent' })) {
    const [error] = document.errors;
    if (error !== undefined)
      return problem(`${at(error.pos[0])} is not valid YAML (${error.code.toLowerCase().replaceAll('_', ' ')})`);
    const where = at(document.contents?.range[0] ?? 0);
    try {
      const content: unknown = JSON.parse(JSON.stringify(document.toJS({ maxAliasCount: 10_000 }) ?? null));
      const items = content === null ? [] : itemsOf(content);
      const missing = items.map(missingField).find((field) => field !== null);
      if (missing !== undefined) return problem(`${where} is not a Kubernetes object: it has no ${missing}`);
      objects.push(...(items as readonly KubeObject[]));
    } catch {
      return problem(`${where} has a YAML alias that cannot be resolved`);
    }
  }
  return ok(objects);
};
