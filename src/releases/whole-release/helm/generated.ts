// Detects and preserves the values that a chart generates anew on each render, for example with `randAlphaNum` or
// `genCA`. The first rendering of those objects is reused. Otherwise a database that starts before the canary could get
// another password than the app that Helm upgrades afterwards.

import type { KubeObject } from '../../../base/kube/objects.ts';
import type { GeneratedDocument } from '../../../base/model/whole-release.ts';
import type { Tools } from '../../../base/ports/whole-release.ts';
import { asRecord, asString, toCanonicalJson } from '../../../base/util/shape.ts';
import { readManifestObjects } from '../objects/convert.ts';
import { withStringDataEncoded } from '../objects/secret-data.ts';
import { toYamlSafeJson } from './inputs.ts';
import type { HelmRelease } from './release.ts';

/** Matches the `---` line that Helm puts between documents. The capture group keeps it in the result of a split. */
const DOCUMENT_SEPARATOR = /(^---[ \t]*\r?\n)/m;

interface RenderedDocument {
  readonly text: string;
  readonly isHook: boolean;
}

/**
 * Parses one rendered document with the same options as the whole manifest. Returns null if it contains no valid
 * object.
 */
export const parseRenderedDocument = async (tools: Tools, text: string): Promise<KubeObject | null> => {
  const parsed = await readManifestObjects(tools, '', text, { mayRoundIntegers: true });
  return parsed.ok ? (parsed.value[0] ?? null) : null;
};

export const buildDocumentId = ({ kind, metadata }: KubeObject, isHook: boolean): string =>
  [isHook ? 'hook' : 'object', kind, metadata.namespace ?? '', metadata.name].join('/');

const mapReleaseDocuments = (release: HelmRelease, map: (document: RenderedDocument) => string): HelmRelease => ({
  ...release,
  manifest: release.manifest
    .split(DOCUMENT_SEPARATOR)
    .map((text) => (DOCUMENT_SEPARATOR.test(text) ? text : map({ text, isHook: false })))
    .join(''),
  hooks: release.hooks.map((hook) => ({
    ...hook,
    manifest: map({ text: asString(hook['manifest']) ?? '', isHook: true }),
  })),
});

const listReleaseDocuments = (release: HelmRelease): readonly RenderedDocument[] => {
  const documents: RenderedDocument[] = [];
  mapReleaseDocuments(release, (document) => {
    documents.push(document);
    return document.text;
  });
  return documents;
};

/**
 * Finds the documents of `release` that contain a named object and whose text is not in `otherDocuments`. The result is
 * keyed by object id.
 */
const findDifferingRenderedDocuments = async (
  tools: Tools,
  release: HelmRelease,
  otherDocuments: readonly { readonly text: string }[],
): Promise<ReadonlyMap<string, { readonly text: string; readonly object: KubeObject }>> => {
  const otherTexts = new Set(otherDocuments.map(({ text }) => text));
  const differingDocuments = new Map<string, { text: string; object: KubeObject }>();
  for (const { text, isHook } of listReleaseDocuments(release)) {
    const object = otherTexts.has(text) ? null : await parseRenderedDocument(tools, text);
    if (object === null || !object.metadata.name) continue;
    differingDocuments.set(buildDocumentId(object, isHook), { text, object });
  }
  return differingDocuments;
};

/**
 * Serialises an object without its annotations, to compare two renderings of a chart. Many charts use a random
 * annotation to restart their pods, and nothing else depends on its value.
 */
const serializeWithoutAnnotations = (object: KubeObject): string =>
  JSON.stringify(object, (key, value: unknown) => (key === 'annotations' ? undefined : value));

/** Returns a Secret's data in base64, as the API server stores it. */
const readSecretData = (secret: KubeObject): Readonly<Record<string, unknown>> =>
  secret.kind === 'Secret' ? asRecord(withStringDataEncoded(secret)['data']) : {};

/**
 * Finds the rendered documents with generated values, such as random passwords, by comparing two renderings of the same
 * chart and values. Differences in annotations are ignored.
 */
export const findDocumentsWithGeneratedValues = async (
  tools: Tools,
  release: HelmRelease,
  secondRender: HelmRelease,
): Promise<readonly GeneratedDocument[]> => {
  const secondDocuments = await findDifferingRenderedDocuments(tools, secondRender, listReleaseDocuments(release));
  const firstDocuments = await findDifferingRenderedDocuments(tools, release, listReleaseDocuments(secondRender));
  const generated: GeneratedDocument[] = [];
  for (const [id, { text, object }] of firstDocuments) {
    const secondObject = secondDocuments.get(id)?.object;
    if (secondObject === undefined || serializeWithoutAnnotations(object) === serializeWithoutAnnotations(secondObject))
      continue;
    const data = readSecretData(object);
    const secondData = readSecretData(secondObject);
    generated.push({ id, text, keys: Object.keys(data).filter((key) => data[key] !== secondData[key]) });
  }
  return generated;
};

/**
 * Puts the saved documents that hold generated values, such as random passwords, into a later rendering of the chart.
 * Returns `release` itself if it already has the same content.
 */
export const restoreSavedDocumentsInHelmRelease = async (
  tools: Tools,
  release: HelmRelease,
  generated: readonly GeneratedDocument[],
): Promise<HelmRelease> => {
  if (generated.length === 0) return release;
  const replacements = new Map<string, string>();
  for (const [id, { text, object }] of await findDifferingRenderedDocuments(tools, release, generated)) {
    const keptText = generated.find((document) => document.id === id)?.text;
    if (
      keptText === undefined ||
      toCanonicalJson(await parseRenderedDocument(tools, keptText)) === toCanonicalJson(object)
    )
      continue;
    replacements.set(text, keptText.endsWith('\n') ? keptText : `${keptText}\n`);
  }
  return replacements.size === 0 ? release : mapReleaseDocuments(release, ({ text }) => replacements.get(text) ?? text);
};

/**
 * Returns a Secret's rendered document, with each value that the chart generates at random replaced by the value in the
 * live Secret.
 */
export const withLiveSecretValues = (
  document: GeneratedDocument,
  secret: KubeObject,
  live: KubeObject,
): GeneratedDocument => {
  const liveData = readSecretData(live);
  const liveEntries = document.keys.filter((key) => key in liveData).map((key) => [key, liveData[key]]);
  const data = { ...readSecretData(secret), ...Object.fromEntries(liveEntries) };
  // The leading comment is required, because a manifest that starts with `{` would be read as a JSON stream.
  return {
    ...document,
    text: `# With the generated values of the live Secret\n${toYamlSafeJson({ ...secret, stringData: undefined, data })}\n`,
  };
};
