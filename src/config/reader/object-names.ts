// Reads the inputs that name a Kubernetes object, such as `deployment`, `service` and `namespace`.

import {
  findNonDeploymentWorkloadKind,
  formatNotDeploymentMessage,
  type OtherWorkload,
} from '../../base/kube/other-workloads.ts';
import type { InputName } from '../inputs/inputs.ts';
import { findRandomLookingStrings } from '../text/credentials.ts';
import { findObjectNameProblem, isDnsLabel, type NameForm, readObjectName } from '../text/names.ts';
import { withDefaultRule } from '../text/reporter.ts';
import { quoteUserValue } from '../text/words.ts';
import { type ConfigReader, getValidInput, readTextInput } from './fields.ts';

/**
 * Returns the workload kind if the `deployment` input has the prefix of another supported kind, such as `ksvc/`.
 * Returns null for a Deployment.
 */
export const readNonDeploymentKind = (reader: ConfigReader): OtherWorkload | null => {
  const [kind = '', ...rest] = (readTextInput(reader, 'deployment') ?? '').split('/');
  const workloadKind = rest.length === 1 ? findNonDeploymentWorkloadKind(kind) : null;
  return workloadKind?.adapterName === undefined ? null : workloadKind;
};

/** Returns true if `deployment` has the form `rollout/checkout` and an external controller runs the release. */
export const isDeploymentInputAnArgoRollout = (reader: ConfigReader): boolean =>
  reader.hasExternalController === true &&
  /^(?:ro|rollouts?(?:\.argoproj\.io)?)\//i.test(readTextInput(reader, 'deployment') ?? '');

/**
 * Explains why a name with the prefix of another workload kind cannot be released. Returns null if the name has no
 * known kind prefix.
 */
const findUnsupportedKindProblem = (name: InputName, text: string): string | null => {
  const [kind = '', ...rest] = text.split('/');
  const workloadKind = name.endsWith('deployment') && rest.length === 1 ? findNonDeploymentWorkloadKind(kind) : null;
  return workloadKind === null
    ? null
    : `${formatNotDeploymentMessage(quoteUserValue(text), workloadKind)}. ${workloadKind.advice}`;
};

/** Matches a manifest's file name, which users sometimes pass instead of the Deployment's name. */
const MANIFEST_FILE_NAME = /(?:^|[\w-])\.(?:ya?ml|json)$/i;

/** Reads the name of a Kubernetes object from an input. `deployment` may have a prefix such as `ksvc/`. */
export const readObjectNameInput = (reader: ConfigReader, name: InputName, form: NameForm): string | null => {
  const tree = getValidInput(reader, name);
  if (tree?.kind !== 'scalar') return null;
  const hasOtherKindPrefix =
    name === 'deployment' && (readNonDeploymentKind(reader) !== null || isDeploymentInputAnArgoRollout(reader));
  const text = hasOtherKindPrefix ? tree.text.trim().replace(/^[^/]*\//, '') : tree.text.trim();
  if (name === 'deployment' && MANIFEST_FILE_NAME.test(text)) {
    const hint = `${quoteUserValue(text)} looks like a file name. Pass the file as \`manifest\`, and the Deployment's name as \`deployment\``;
    if (findObjectNameProblem(text, form) === null) reader.warn('deployment-looks-like-file', hint);
    else {
      reader.report(tree.place, hint, 'invalid-name');
      return null;
    }
  }
  const kindProblem = findUnsupportedKindProblem(name, text);
  if (kindProblem !== null) {
    reader.report(tree.place, kindProblem, 'unsupported-workload-kind');
    return null;
  }
  return readObjectName(
    { ...tree, text: name === 'namespace' ? lowerCaseNamespace(text) : text },
    form,
    withDefaultRule('invalid-name', reader).report,
  );
};

/**
 * Lowercases a namespace if that makes it valid, because a reusable workflow may name it after the repository, which
 * may have capitals. Random-looking text is left unchanged, because it may be a misplaced secret whose lowercase form
 * would not be masked.
 */
const lowerCaseNamespace = (text: string): string =>
  isDnsLabel(text.toLowerCase()) && findRandomLookingStrings(text).length === 0 ? text.toLowerCase() : text;

/** Reads `namespace` for a command on one Deployment, which does not accept `*`. */
export const readNamespaceInput = (reader: ConfigReader): string | null => {
  const tree = reader.getInput('namespace')?.tree;
  if (tree?.kind !== 'scalar' || tree.text.trim() !== '*') return readObjectNameInput(reader, 'namespace', 'label');
  reader.report(tree.place, "`namespace: *` is only valid with `status` and `sweep`. Use the Deployment's namespace");
  return null;
};

/** Splits `deployment` at commas and line breaks. */
export const splitDeploymentList = (text: string): readonly string[] => {
  // Text that cannot be a list of names, such as a shell expression, gets one error instead of one for each piece.
  if (/[^\w\s,./-]/.test(text)) return [text];
  return text
    .split(/[,\n]/)
    .map((entry) => entry.trim())
    .filter((entry) => entry !== '');
};
