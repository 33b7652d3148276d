// Works out which files gave a Helm release its values. Helm stores only the merged result.

import { withValueAtPath } from '../../../base/kube/workloads.ts';
import { isRecord, toCanonicalJson, type UnknownRecord } from '../../../base/util/shape.ts';
import { findRandomLookingStrings } from '../../../config/text/credentials.ts';
import { findSecretSpans, isNonSecretValue, isSecretName } from './find-secrets.ts';
import { isSecretHelmValue } from './helm-secrets.ts';

/** A scalar, a list or an empty map, as in `emptyDir: {}`. Helm merges maps by key, and replaces lists as a whole. */
export interface HelmValue {
  readonly path: readonly string[];
  /** The path as `--set` takes it. */
  readonly key: string;
  readonly value: unknown;
}

export interface ValuesFile {
  readonly path: string;
  readonly values: readonly HelmValue[];
}

export const flattenHelmValues = (values: UnknownRecord, parents: readonly string[] = []): readonly HelmValue[] =>
  Object.entries(values).flatMap(([name, value]) => {
    const path = [...parents, name];
    if (isRecord(value) && Object.keys(value).length > 0) return flattenHelmValues(value, path);
    return [{ path, key: path.map((part) => part.replaceAll('.', '\\.')).join('.'), value }];
  });

export const nestHelmValues = (values: readonly HelmValue[]): UnknownRecord =>
  values.reduce<UnknownRecord>((nested, { path, value }) => withValueAtPath(nested, path, value) as UnknownRecord, {});

export const hasSameValue = (values: readonly HelmValue[], { key, value }: HelmValue): boolean =>
  values.some((other) => {
    // An empty map merges with any other.
    if (other.key !== key) return other.key.startsWith(`${key}.`) && toCanonicalJson(value) === '{}';
    // YAML 1.1 reads an unquoted date as a timestamp, which Helm keeps as text.
    if (value instanceof Date) return value.getTime() === Date.parse(String(other.value));
    return toCanonicalJson(other.value) === toCanonicalJson(value);
  });

export const hasValueKey = (values: readonly HelmValue[], { key }: HelmValue): boolean =>
  values.some((other) => other.key === key);

/**
 * Selects the files that explain most of the installed values, in the order of `-f`. A file fits if each of its values
 * is installed, is overridden by a later file, or is an empty placeholder. Of two equal files, the first one wins.
 */
export const selectValuesFiles = (
  installed: readonly HelmValue[],
  candidates: readonly ValuesFile[],
): readonly ValuesFile[] => {
  const selected: ValuesFile[] = [];
  for (;;) {
    const overrides = selected.flatMap(({ values }) => values);
    let best: { readonly file: ValuesFile; readonly count: number } | null = null;
    for (const file of candidates) {
      const effective = file.values.filter((entry) => !hasValueKey(overrides, entry));
      const differing = effective.filter((entry) => !hasSameValue(installed, entry));
      const fits = differing.every((entry) => (entry.value ?? '') === '' && hasValueKey(installed, entry));
      const count = effective.length - differing.length;
      if (fits && count > (best?.count ?? 0)) best = { file, count };
    }
    if (best === null) return selected;
    selected.unshift(best.file);
  }
};

/** Returns the values that the files give together. */
export const mergeValuesFiles = (files: readonly ValuesFile[]): readonly HelmValue[] => [
  ...new Map(files.flatMap(({ values }) => values).map((entry) => [entry.key, entry])).values(),
];

/** A shorter value, such as a replica count, appears inside a Secret's data by chance. */
const MIN_EMBEDDED_SECRET_LENGTH = 6;

/** `secretData` has the data of the release's Secrets. A value that ends up there is a secret, whatever its name. */
export const mayHoldSecret = (key: string, value: unknown, secretData: readonly string[]): boolean => {
  if (Array.isArray(value)) return value.some((item) => mayHoldSecret(key, item, secretData));
  if (isRecord(value)) {
    // In a pair such as an `env` entry, `name` says what `value` is.
    const getName = (name: string): string => (name === 'value' ? String(value['name'] ?? name) : name);
    return Object.entries(value).some(([name, item]) => mayHoldSecret(`${key}.${getName(name)}`, item, secretData));
  }
  const text = String(value);
  if (isNonSecretValue(text)) return false;
  if (secretData.some((data) => (text.length < MIN_EMBEDDED_SECRET_LENGTH ? data === text : data.includes(text))))
    return true;
  // In a list of arguments, the item after `--password` is a secret. A webhook's secret is in its URL's path.
  if (/^--?[\w-]+$/.test(text) && isSecretName(text)) return true;
  if (text.includes('://') && findRandomLookingStrings(text).length > 0) return true;
  return isSecretHelmValue(key.replace(/\.value$/, ''), text) || findSecretSpans(text, 'text').length > 0;
};
