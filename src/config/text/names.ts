import type { ReportError } from './reporter.ts';
import type { Tree } from './tree.ts';
import { describeUnexpandedVariable, quoteUserValue } from './words.ts';

const DNS_LABEL = /^[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?$/;
const DNS_SUBDOMAIN = /^[a-z0-9](?:[-a-z0-9]*[a-z0-9])?(?:\.[a-z0-9](?:[-a-z0-9]*[a-z0-9])?)*$/;

/** A DNS label has at most 63 characters and no dots. Namespaces, Services and containers use this form of name. */
export const isDnsLabel = (name: string): boolean => DNS_LABEL.test(name);

/**
 * A DNS subdomain has at most 253 characters. Deployments and routes use this form of name:
 * https://kubernetes.io/docs/concepts/overview/working-with-objects/names/
 */
export const isDnsSubdomain = (name: string): boolean => name.length <= 253 && DNS_SUBDOMAIN.test(name);

/**
 * Accepts a port number or a port name. Port names are defined in https://www.rfc-editor.org/rfc/rfc6335#section-5.1
 */
export const isPortNumberOrName = (text: string): boolean =>
  /^\d+$/.test(text) ? Number(text) >= 1 && Number(text) <= 65_535 : /^[a-z0-9]([a-z0-9-]{0,13}[a-z0-9])?$/.test(text);

export type NameForm = 'label' | 'subdomain';

/** Explains why Kubernetes would reject an object name. Returns null if the name is valid. */
export const findObjectNameProblem = (name: string, form: NameForm): string | null => {
  const isValid = form === 'label' ? isDnsLabel(name) : isDnsSubdomain(name);
  if (isValid) return null;
  if (name === '') return 'The name is empty';
  const variableHint = describeUnexpandedVariable(name);
  if (variableHint !== null) return `Invalid name ${quoteUserValue(name)}. ${variableHint}`;
  const maxLength = form === 'label' ? 63 : 253;
  if (name.length > maxLength) return `${quoteUserValue(name)} exceeds the ${maxLength}-character limit for names`;
  const allowedCharacters =
    form === 'label' ? 'lowercase letters, digits and `-`' : 'lowercase letters, digits, `-` and `.`';
  if (name.includes('/'))
    return `${quoteUserValue(name)} is not a valid name. Use only ${allowedCharacters}. Omit any kind or namespace, and replace the \`/\` in a branch name with \`-\``;
  const lowerCaseName = name.toLowerCase();
  const isOnlyCaseWrong =
    lowerCaseName !== name && (form === 'label' ? isDnsLabel(lowerCaseName) : isDnsSubdomain(lowerCaseName));
  return `${quoteUserValue(name)} is not a valid name. Use only ${allowedCharacters}, starting and ending with a letter or digit${isOnlyCaseWrong ? `. Did you mean \`${lowerCaseName}\`?` : ''}`;
};

/** Reads a Kubernetes object name from a YAML node. Reports an invalid name, and returns null for it. */
export const readObjectName = (tree: Tree, form: NameForm, report: ReportError): string | null => {
  if (tree.kind !== 'scalar') return null;
  const name = tree.text.trim();
  const nameError = findObjectNameProblem(name, form);
  if (nameError !== null) report(tree.place, nameError);
  return nameError === null ? name : null;
};
