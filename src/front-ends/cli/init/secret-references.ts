// Replaces the credentials in the flags of `init` with references to repository secrets.

import { ok, problem, type Result } from '../../../base/util/units.ts';
import { formatWorkflowExpression, type InputDefinition } from '../../../config/inputs/input-definition.ts';
import { INPUTS } from '../../../config/inputs/inputs.ts';
import { listInputSecrets } from '../../../config/secrets/secrets.ts';
import { type InitInputValues, isInputWrittenToFiles, type SecretReference } from './files.ts';
import { findSecretSpans, type SecretSyntax } from './find-secrets.ts';
import { replaceHelmSecrets } from './helm-secrets.ts';

export interface InputsWithSecretReferences {
  readonly values: InitInputValues;
  readonly references: readonly SecretReference[];
}

const getSecretSearchModeForInput = ({ name, type }: InputDefinition): SecretSyntax => {
  if (type === 'url') return 'url';
  return name === 'metrics' || name === 'image' || name === 'followers' || name === 'prune' ? 'labels' : 'text';
};

/** Replaces each secret in a text. `getReplacement` returns the replacement for a secret's label, such as `api_key`. */
export const replaceSecretsInText = (
  text: string,
  syntax: SecretSyntax,
  getReplacement: (label: string) => string,
): string => {
  let [result, offset] = ['', 0];
  for (const { startOffset, endOffset, label } of findSecretSpans(text, syntax)) {
    result += `${text.slice(offset, startOffset)}${getReplacement(label)}`;
    offset = endOffset;
  }
  return `${result}${text.slice(offset)}`;
};

/**
 * Secrets from the `helm` input get the prefix `CHART_`, because Helm itself reads variables that start with `HELM_`.
 */
const buildUniqueSecretName = (
  input: string,
  label: string,
  existingReferences: readonly SecretReference[],
): string => {
  const words = `${input === 'helm' ? 'chart' : input} ${label}`.replace(/([a-z\d])([A-Z])/g, '$1 $2');
  const baseName = (words.toUpperCase().match(/[A-Z\d]+/g) ?? []).join('_');
  let name = baseName;
  for (let count = 2; existingReferences.some((reference) => reference.name === name); count += 1)
    name = `${baseName}_${count}`;
  return name;
};

/**
 * Replaces the credentials in each input with references to repository secrets. Returns an error message if a PEM input
 * contains more than certificates.
 */
export const replaceSecretsWithReferences = (
  flagValues: InitInputValues,
): Result<InputsWithSecretReferences, string> => {
  const values = { ...flagValues };
  const references: SecretReference[] = [];
  for (const input of INPUTS.filter(
    ({ name, secret }) => name in flagValues && isInputWrittenToFiles(name) && !secret,
  )) {
    const text = flagValues[input.name] ?? '';
    const registerSecret = (label: string): string => {
      const name = buildUniqueSecretName(input.name, label, references);
      references.push({ name, input: input.name, label });
      return name;
    };
    if (input.type === 'pem' && listInputSecrets({ [input.name]: text }).length > 0)
      return problem(`--${input.name} has more than certificates, and would be committed. Remove any private key`);
    if (input.name === 'helm') values['helm'] = replaceHelmSecrets(text, registerSecret);
    else if (input.type !== 'pem')
      values[input.name] = replaceSecretsInText(text, getSecretSearchModeForInput(input), (label) =>
        formatWorkflowExpression(`secrets.${registerSecret(label)}`),
      );
  }
  return ok({ values, references });
};
