// Reads the inputs that name a Kubernetes object, such as `deployment`, `service` and `namespace`.

import {
  findNonDeploymentWorkloadKind,
  formatNotDeploymentMessage,
  type OtherWorkload,
} from '../../base/kube/other-workloads.ts';
import type { InputName } from '../inputs/inputs.ts';
import { findRandomLookingStrings } from '../text/credentials.ts';
import { findObjectNameProblem, type NameForm, readObjectName } from '../text/names.ts';
import { withDefaultRule } from '../text/reporter.ts';
import { quoteUserValue } from '../text/words.ts';
import { type ConfigReader, getValidInput, readTextInput } from './fields.ts';

/**
 * The kind prefixes that each input accepts, as kubectl prints and accepts them, for example
 * `deployment.apps/checkout`.
 */
const KIND_PREFIX_BY_INPUT: Readonly<Partial<Record<InputName, RegExp>>> = {
  deployment: /^(?:deployments?|deploy)(?:\.apps)?(?:\/|\s+)/i,
  'canary-deployment': /^(?:deployments?|deploy)(?:\.apps)?(?:\/|\s+)/i,
  service: /^(?:services?|svc)(?:\/|\s+)/i,
  namespace: /^(?:namespaces?|ns)\//i,
  'watchdog-service-account': /^(?:serviceaccounts?|sa)\//i,
};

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

/**
 * Matches the address that clients use for a Service, such as `web:80`, `web.shop.svc.cluster.local` or `http://web`.
 */
const SERVICE_DNS_ADDRESS = /^(?:https?:\/\/)?([a-z0-9-]+)(?:\.([a-z0-9-]+)(?:\.svc(?:\.[a-z0-9.-]+)?)?)?(?::\w+)?\/?$/;

/**
 * Reduces a Service's DNS name to the Service name. Returns the text unchanged if it names a namespace other than the
 * `namespace` input.
 */
const extractServiceName = (text: string, reader: ConfigReader): string => {
  const namespace = readTextInput(reader, 'namespace');
  const [, name = text, addressNamespace = namespace] = SERVICE_DNS_ADDRESS.exec(text) ?? [];
  if (namespace === null && addressNamespace !== null)
    reader.warn(
      'service-read-from-address',
      `\`service\` is read as ${quoteUserValue(name)} in the Deployment's namespace. If that should be ${quoteUserValue(addressNamespace)}, set \`namespace\``,
    );
  return addressNamespace === namespace || namespace === null ? name : text;
};

/** Matches a manifest's file name, which users sometimes pass instead of the Deployment's name. */
const MANIFEST_FILE_NAME = /(?:^|[\w-])\.(?:ya?ml|json)$/i;

/**
 * Reads the name of a Kubernetes object from an input. A matching kind prefix, such as `service/`, is accepted and
 * removed.
 */
export const readObjectNameInput = (reader: ConfigReader, name: InputName, form: NameForm): string | null => {
  const tree = getValidInput(reader, name);
  if (tree?.kind !== 'scalar') return null;
  const hasOtherKindPrefix =
    name === 'deployment' && (readNonDeploymentKind(reader) !== null || isDeploymentInputAnArgoRollout(reader));
  const unprefixedName = tree.text
    .trim()
    .replace(hasOtherKindPrefix ? /^[^/]*\// : (KIND_PREFIX_BY_INPUT[name] ?? ''), '');
  const text = name === 'service' ? extractServiceName(unprefixedName, reader) : unprefixedName;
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
    { ...tree, text: lowerCaseInvalidObjectName(text, form) },
    form,
    withDefaultRule('invalid-name', reader).report,
  );
};

/**
 * Lowercases a name if that makes it valid, because `github.event.repository.name` may have capitals and Kubernetes
 * names cannot. Random-looking text is left unchanged, because it may be a misplaced secret whose lowercase form would
 * not be masked.
 */
const lowerCaseInvalidObjectName = (text: string, form: NameForm): string => {
  const lowerCaseName = text.toLowerCase();
  const isOnlyCaseWrong =
    findObjectNameProblem(text, form) !== null && findObjectNameProblem(lowerCaseName, form) === null;
  return isOnlyCaseWrong && findRandomLookingStrings(text).length === 0 ? lowerCaseName : text;
};

/** Reads `namespace` for a command on one Deployment, which does not accept `*`. */
export const readNamespaceInput = (reader: ConfigReader): string | null => {
  const tree = reader.getInput('namespace')?.tree;
  if (tree?.kind !== 'scalar' || tree.text.trim() !== '*') return readObjectNameInput(reader, 'namespace', 'label');
  reader.report(tree.place, "`namespace: *` is only valid with `status` and `sweep`. Use the Deployment's namespace");
  return null;
};

/**
 * Splits `deployment` at commas and line breaks, and at spaces between valid names. A space can also follow a kind, as
 * in `deployment web`.
 */
export const splitDeploymentList = (text: string): readonly string[] => {
  // Text that cannot be a list of names, such as a shell expression, gets one error instead of one for each piece.
  if (/[^\w\s,./-]/.test(text)) return [text];
  return text.split(/[,\n]/).flatMap((part) => {
    const entry = part.trim();
    const names = entry.replace(KIND_PREFIX_BY_INPUT.deployment ?? '', '').split(/\s+/);
    if (names.length > 1 && names.every((name) => findObjectNameProblem(name, 'subdomain') === null)) return names;
    return entry === '' ? [] : [entry];
  });
};
