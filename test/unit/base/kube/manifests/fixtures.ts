import {
  type ManifestParseError,
  type ReadOptions,
  readManifestDocuments,
} from '../../../../../src/base/kube/manifests/read.ts';

export const readManifestValues = (text: string, options?: ReadOptions): readonly unknown[] =>
  [...readManifestDocuments(text, options)]
    .map((document) => (document.ok ? document.value.value : document.problem))
    .filter((value) => value !== null);

export const findParseError = (text: string, options?: ReadOptions): ManifestParseError | undefined =>
  [...readManifestDocuments(text, options)].flatMap((document) => (document.ok ? [] : [document.problem]))[0];
