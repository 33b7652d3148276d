// Replaces the credentials in the flags of `init` with references to repository secrets.
import type { InputDefinition } from '../../config/inputs/input-definition.ts';
import { expression } from '../../config/inputs/input-definition.ts';
import { INPUTS } from '../../config/inputs/inputs.ts';
import { secretsOf } from '../../config/secrets/secrets.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { isWritten, type SecretReference, type Values } from './files.ts';
import { findSecrets, type Syntax } from './find-secrets.ts';
import { replaceHelmSecrets } from './helm-secrets.ts';

export interface Referenced {
  readonly values: Values;
  readonly references: readonly SecretReference[];
}

const getSyntax = ({ name, type }: InputDefinition): Syntax => {
  if (type === 'url') return 'url';
  return name === 'metrics' || name === 'image' || name === 'followers' || name === 'prune' ? 'labels' : 'text';
};

/** `replacement` returns the text for a secret with this label. */
export const replaceSecrets = (text: string, syntax: Syntax, replacement: (label: string) => string): string => {
  let [replaced, offset] = ['', 0];
  for (const { start, end, label } of findSecrets(text, syntax)) {
    replaced += `${text.slice(offset, start)}${replacement(label)}`;
    offset = end;
  }
  return `${replaced}${text.slice(offset)}`;
};

/** Helm reads variables that start with `HELM_` itself. */
const nameSecret = (input: string, label: string, taken: readonly SecretReference[]): string => {
  const words = `${input === 'helm' ? 'chart' : input} ${label}`.replace(/([a-z\d])([A-Z])/g, '$1 $2');
  const base = (words.toUpperCase().match(/[A-Z\d]+/g) ?? []).join('_');
  let name = base;
  for (let count = 2; taken.some((reference) => reference.name === name); count += 1) name = `${base}_${count}`;
  return name;
};

/** The problem is an error message. */
export const referenceSecrets = (given: Values): Result<Referenced, string> => {
  const values = { ...given };
  const references: SecretReference[] = [];
  for (const input of INPUTS.filter(({ name, secret }) => name in given && isWritten(name) && !secret)) {
    const text = given[input.name] ?? '';
    const register = (label: string): string => {
      const name = nameSecret(input.name, label, references);
      references.push({ name, input: input.name, label });
      return name;
    };
    if (input.type === 'pem' && secretsOf({ [input.name]: text }).length > 0)
      return problem(`--${input.name} has more than certificates, and would be committed. Remove any private key`);
    if (input.name === 'helm') values['helm'] = replaceHelmSecrets(text, register);
    else if (input.type !== 'pem')
      values[input.name] = replaceSecrets(text, getSyntax(input), (label) => expression(`secrets.${register(label)}`));
  }
  return ok({ values, references });
};
