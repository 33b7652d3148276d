// A chart that calls `randAlphaNum` or `genCA` renders other values each time. The database that starts before the
// canary and the app that Helm upgrades after it must get the same ones, so the first rendering of such objects is kept.

import type { KubeObject } from '../../kube/objects/objects.ts';
import type { Tools } from '../../ports/application.ts';
import type { GeneratedDocument } from '../../rollout/model/application.ts';
import { canonical, fieldsOf, textOf } from '../../util/shape.ts';
import { readObjects } from '../objects/convert.ts';
import { withEncodedData } from '../objects/secret-data.ts';
import { toYaml } from './inputs.ts';
import type { HelmRelease } from './release.ts';

/** Helm puts this line between the documents of a manifest. Splitting keeps it. */
const SEPARATOR = /(^---[ \t]*\r?\n)/m;

interface Document {
  readonly text: string;
  readonly isHook: boolean;
}

/** Reads a document as the whole manifest is read. Returns null if it has no object. */
export const parseDocument = async (tools: Tools, text: string): Promise<KubeObject | null> => {
  const parsed = await readObjects(tools, '', text, { mayRound: true });
  return parsed.ok ? (parsed.value[0] ?? null) : null;
};

const mapDocuments = (release: HelmRelease, map: (document: Document) => string): HelmRelease => ({
  ...release,
  manifest: release.manifest
    .split(SEPARATOR)
    .map((text) => (SEPARATOR.test(text) ? text : map({ text, isHook: false })))
    .join(''),
  hooks: release.hooks.map((hook) => ({
    ...hook,
    manifest: map({ text: textOf(hook['manifest']) ?? '', isHook: true }),
  })),
});

const listDocuments = (release: HelmRelease): readonly Document[] => {
  const documents: Document[] = [];
  mapDocuments(release, (document) => {
    documents.push(document);
    return document.text;
  });
  return documents;
};

/** The documents of `release` that have a named object, and whose text is not among `others`, by their ids. */
const findDiffering = async (
  tools: Tools,
  release: HelmRelease,
  others: readonly { readonly text: string }[],
): Promise<ReadonlyMap<string, { readonly text: string; readonly object: KubeObject }>> => {
  const otherTexts = new Set(others.map(({ text }) => text));
  const differing = new Map<string, { text: string; object: KubeObject }>();
  for (const { text, isHook } of listDocuments(release)) {
    const object = otherTexts.has(text) ? null : await parseDocument(tools, text);
    if (object === null || !object.metadata.name) continue;
    const { namespace, name } = object.metadata;
    differing.set([isHook ? 'hook' : 'object', object.kind, namespace ?? '', name].join('/'), { text, object });
  }
  return differing;
};

/** Many charts restart their pods with a random annotation, and nothing else depends on its value. */
const withoutAnnotations = (object: KubeObject): string =>
  JSON.stringify(object, (key, value: unknown) => (key === 'annotations' ? undefined : value));

/** The data of a Secret in base64, as the API server stores it. */
const readSecretData = (secret: KubeObject): Readonly<Record<string, unknown>> =>
  secret.kind === 'Secret' ? fieldsOf(withEncodedData(secret)['data']) : {};

/** The documents of `release` that a second rendering of the same chart and values does not repeat. */
export const findGenerated = async (
  tools: Tools,
  release: HelmRelease,
  second: HelmRelease,
): Promise<readonly GeneratedDocument[]> => {
  const secondDocuments = await findDiffering(tools, second, listDocuments(release));
  const generated: GeneratedDocument[] = [];
  for (const [id, { text, object }] of await findDiffering(tools, release, listDocuments(second))) {
    const secondObject = secondDocuments.get(id)?.object;
    if (secondObject === undefined || withoutAnnotations(object) === withoutAnnotations(secondObject)) continue;
    const data = readSecretData(object);
    const secondData = readSecretData(secondObject);
    generated.push({ id, text, keys: Object.keys(data).filter((key) => data[key] !== secondData[key]) });
  }
  return generated;
};

/** Puts the kept documents into a later rendering. Returns the same object if that has their content already. */
export const withGenerated = async (
  tools: Tools,
  release: HelmRelease,
  generated: readonly GeneratedDocument[],
): Promise<HelmRelease> => {
  if (generated.length === 0) return release;
  const replacements = new Map<string, string>();
  for (const [id, { text, object }] of await findDiffering(tools, release, generated)) {
    const kept = generated.find((document) => document.id === id)?.text;
    if (kept === undefined || canonical(await parseDocument(tools, kept)) === canonical(object)) continue;
    replacements.set(text, kept.endsWith('\n') ? kept : `${kept}\n`);
  }
  return replacements.size === 0 ? release : mapDocuments(release, ({ text }) => replacements.get(text) ?? text);
};

/** The Secret's document with the values that the live Secret has for its generated keys. */
export const withLiveValues = (
  document: GeneratedDocument,
  secret: KubeObject,
  live: KubeObject,
): GeneratedDocument => {
  const liveData = readSecretData(live);
  const kept = document.keys.filter((key) => key in liveData).map((key) => [key, liveData[key]]);
  const data = { ...readSecretData(secret), ...Object.fromEntries(kept) };
  // A manifest that starts with `{` would be read as a stream of JSON.
  return {
    ...document,
    text: `# With the generated values of the live Secret\n${toYaml({ ...secret, stringData: undefined, data })}\n`,
  };
};
