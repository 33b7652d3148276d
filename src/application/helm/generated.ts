// A chart that calls `randAlphaNum` or `genCA` renders other values each time. The database that starts before the
// canary and the app that Helm upgrades after it must get the same ones, so the first rendering of such objects is kept.

import type { KubeObject } from '../../kube/objects/objects.ts';
import type { GeneratedDocument } from '../../rollout/model/application.ts';
import { canonical, fieldsOf, textOf } from '../../util/shape.ts';
import { parseObjects } from '../objects/documents.ts';
import { toYaml } from './inputs.ts';
import type { HelmRelease } from './release.ts';

/** Helm puts this line between the documents of a manifest. Splitting keeps it. */
const SEPARATOR = /(^---[ \t]*\r?\n)/m;

export const parseDocument = (text: string): KubeObject | null => {
  const parsed = parseObjects('', text);
  return parsed.ok ? (parsed.value[0] ?? null) : null;
};

const identify = (text: string, isHook: boolean): string | null => {
  const object = parseDocument(text);
  if (object === null || !object.metadata.name) return null;
  return [isHook ? 'hook' : 'object', object.kind, object.metadata.namespace ?? '', object.metadata.name].join('/');
};

const mapDocuments = (release: HelmRelease, map: (text: string, isHook: boolean) => string): HelmRelease => ({
  ...release,
  manifest: release.manifest
    .split(SEPARATOR)
    .map((part) => (SEPARATOR.test(part) ? part : map(part, false)))
    .join(''),
  hooks: release.hooks.map((hook) => ({ ...hook, manifest: map(textOf(hook['manifest']) ?? '', true) })),
});

const listDocuments = (release: HelmRelease): readonly { readonly text: string; readonly isHook: boolean }[] => {
  const documents: { text: string; isHook: boolean }[] = [];
  mapDocuments(release, (text, isHook) => {
    documents.push({ text, isHook });
    return text;
  });
  return documents;
};

/** The documents of `release` whose text is not in `other`, by their ids. */
const findDiffering = (release: HelmRelease, other: HelmRelease): ReadonlyMap<string, string> => {
  const otherTexts = new Set(listDocuments(other).map(({ text }) => text));
  const differing = new Map<string, string>();
  for (const { text, isHook } of listDocuments(release)) {
    const id = otherTexts.has(text) ? null : identify(text, isHook);
    if (id !== null) differing.set(id, text);
  }
  return differing;
};

/** Many charts restart their pods with a random annotation, and nothing else depends on its value. */
const withoutAnnotations = (text: string): string =>
  JSON.stringify(parseDocument(text), (key, value: unknown) => (key === 'annotations' ? undefined : value));

/** The data of a Secret in base64, as the API server stores it. */
const readSecretData = (secret: KubeObject | null): Readonly<Record<string, unknown>> => {
  if (secret?.kind !== 'Secret') return {};
  const plain = Object.entries(fieldsOf(secret['stringData']));
  const encoded = plain.map(([key, value]) => [key, Buffer.from(String(value)).toString('base64')]);
  return { ...fieldsOf(secret['data']), ...Object.fromEntries(encoded) };
};

/** The documents of `release` that a second rendering of the same chart and values does not repeat. */
export const findGenerated = (release: HelmRelease, second: HelmRelease): readonly GeneratedDocument[] => {
  const secondTexts = findDiffering(second, release);
  const generated: GeneratedDocument[] = [];
  for (const [id, text] of findDiffering(release, second)) {
    const secondText = secondTexts.get(id);
    if (secondText === undefined || withoutAnnotations(text) === withoutAnnotations(secondText)) continue;
    const data = readSecretData(parseDocument(text));
    const secondData = readSecretData(parseDocument(secondText));
    generated.push({ id, text, keys: Object.keys(data).filter((key) => data[key] !== secondData[key]) });
  }
  return generated;
};

/** Puts the kept documents into a later rendering. Returns the same object if that has their content already. */
export const withGenerated = (release: HelmRelease, generated: readonly GeneratedDocument[]): HelmRelease => {
  if (generated.length === 0) return release;
  let isChanged = false;
  const replaced = mapDocuments(release, (text, isHook) => {
    const id = identify(text, isHook);
    const kept = generated.find((document) => document.id === id)?.text;
    if (kept === undefined || canonical(parseDocument(kept)) === canonical(parseDocument(text))) return text;
    isChanged = true;
    return kept.endsWith('\n') ? kept : `${kept}\n`;
  });
  return isChanged ? replaced : release;
};

/** The Secret's document with the values that the live Secret has for its generated keys. */
export const withLiveValues = (document: GeneratedDocument, live: KubeObject): GeneratedDocument => {
  const secret = parseDocument(document.text);
  const liveData = readSecretData(live);
  const kept = document.keys.filter((key) => key in liveData).map((key) => [key, liveData[key]]);
  const data = { ...readSecretData(secret), ...Object.fromEntries(kept) };
  // A manifest that starts with `{` would be read as a stream of JSON.
  return {
    ...document,
    text: `# With the generated values of the live Secret\n${toYaml({ ...secret, stringData: undefined, data })}\n`,
  };
};
