// Collects the values of a run that may be secret. `front-ends/bootstrap/exits.ts` hides them where text leaves the
// program.
import type { KubeObject } from '../../base/kube/objects.ts';
import { mapTextFields } from '../../base/model/text-fields.ts';
import { asRecord, isRecord } from '../../base/util/shape.ts';
import { findCredentialsInText, findRandomLookingStrings, isCredentialName } from '../text/credentials.ts';
import { createKnownValues, isOrdinaryWord, listMixedRuns } from './known-values.ts';
import {
  findCredentialsInFile,
  hideCredentialsInMessage,
  hideLikelySecretsInLogLine,
  hideLikelySecretsInToolError,
} from './patterns.ts';

interface HelmArguments {
  readonly releaseName: string;
  readonly namespace: string | null;
  readonly flags: readonly { readonly name: string; readonly value: string | null }[];
  readonly expandedVariables: Readonly<Record<string, string>>;
}

export interface SecretMasker {
  addCredentials(values: readonly string[]): void;
  addCommand(command: HelmArguments): void;
  /** Registers the strings in parsed Helm values, except for image settings. */
  addValues(values: unknown): void;
  /** Registers the values in a Helm values file by pattern matching, because the file may not be valid YAML. */
  addValuesFile(text: string): void;
  /**
   * Registers the data of Secrets, and the credentials in `env`. Names and images become public, and are never masked.
   */
  addObjects(objects: readonly KubeObject[]): void;
  /** Hides secrets in a string, or in the text fields of any other value. */
  hide<Value>(value: Value): Value;
  /** Hides all Helm values and random-looking strings too, because a tool's error may quote any file. */
  hideInToolError(text: string): string;
}

/** The words of the action's own messages stay readable, even if a Secret has one as its password. */
const OWN_WORDS =
  'canary stable sha256 promoted passed unchanged planned paused accepted rolled-back aborted halted rejected';
const MAX_TOOL_ERROR_LENGTH = 1_000;

const IMAGE_KEY = /(?:image|tag|repository|registry|digest|version)$/i;
/**
 * Matches keys that only look like credentials. `secretName` and `existingSecret` name an object, and `topologyKey` or
 * a toleration's `key` names a label.
 */
const REFERENCE_KEY = /(?:name|ref|path|topologykey)$|^existing|^key$/i;
const BOOLEAN_OR_NULL = /^(?:true|false|null|none)$/i;

const isCredentialKey = (key: string): boolean =>
  (isCredentialName(key) || /(?:^|[^a-z])(?:pw|pass|pin)$/i.test(key)) && !REFERENCE_KEY.test(key);

const looksLikePassword = (value: string): boolean =>
  listMixedRuns(value).length > 0 || findRandomLookingStrings(value).length > 0;

/** True for a host, URL, path, label key or number. Reports need those, so they are not hidden for being a setting. */
const isAddressOrNumber = (value: string): boolean =>
  /^[a-z0-9.:/_%-]+$/.test(value) && /[./%]|^\d+$/.test(value) && !looksLikePassword(value);

/** Decides whether a value is secret although its key does not name a credential. */
type SecretTest = (value: string) => boolean;
const isSecretData: SecretTest = () => true;
const isSecretArgument: SecretTest = (value) => !isAddressOrNumber(value);
/** A values file also has many names, such as labels and classes, which findings and their advice quote. */
const isSecretFileValue: SecretTest = (value) => /[^\w.:/%-]/.test(value) || looksLikePassword(value);

export const createSecretMasker = (): SecretMasker => {
  const publicNames = new Set(OWN_WORDS.split(' '));
  const secrets = createKnownValues(publicNames);
  const otherHelmValues = createKnownValues(publicNames);

  const addCredentials: SecretMasker['addCredentials'] = (values) => {
    for (const value of values) if (!BOOLEAN_OR_NULL.test(value)) secrets.add(value);
  };

  /** An ordinary word counts as a secret only if its key names a credential. */
  const addSetting = (key: string, value: string, isSecret: SecretTest): void => {
    addCredentials(findCredentialsInText(value));
    // Helm splits `--set` at commas, and its error quotes the piece that it cannot parse.
    if (isCredentialKey(key)) addCredentials(value.length < 200 ? [value, ...value.split(/[,=]/)] : [value]);
    else if (!isOrdinaryWord(value)) (isSecret(value) ? secrets : otherHelmValues).add(value);
  };

  const addHelmValues = (values: unknown, key: string, isSecret: SecretTest): void => {
    if (Array.isArray(values)) for (const item of values) addHelmValues(item, key, isSecret);
    else if (isRecord(values)) {
      // In a `{ name, value }` pair such as an `env` entry, `name` shows whether the value is a credential.
      const entryName = typeof values['name'] === 'string' ? values['name'] : 'value';
      for (const [name, value] of Object.entries(values))
        addHelmValues(value, name === 'value' ? entryName : name, isSecret);
    } else if (typeof values === 'string' && !IMAGE_KEY.test(key)) addSetting(key, values, isSecret);
    else if (typeof values === 'number' && isCredentialKey(key)) addSetting(key, String(values), isSecret);
  };

  const addPublicName = (name: string): void => {
    for (const word of [name, ...name.split(/[^A-Za-z0-9]+/)]) publicNames.add(word);
  };

  const addCommand: SecretMasker['addCommand'] = ({ releaseName, namespace, flags, expandedVariables }) => {
    addPublicName(releaseName);
    addPublicName(namespace ?? '');
    for (const [name, value] of Object.entries(expandedVariables)) addSetting(name, value, isSecretArgument);
    for (const { name, value } of flags) {
      if (value === null) continue;
      if (name === '--password') addSetting('password', value, isSecretArgument);
      if (!name.startsWith('--set') || name === '--set-file') continue;
      for (const assignment of value.split(/,(?=[\w.[\]\\-]+=)/)) {
        const [, key = '', text = assignment] = /^([^=]*)=(.*)$/s.exec(assignment) ?? [];
        addHelmValues(text, key, isSecretArgument);
      }
      if (name === '--set-json') addValuesFile(value);
    }
  };

  const addValuesFile: SecretMasker['addValuesFile'] = (text) => {
    for (const [, key = '', value = ''] of text.matchAll(/([\w-]{1,100})["']?:[ \t]*["'*&!]?([^\s"',}]+)/g))
      addHelmValues(value, key, isSecretFileValue);
  };

  /** Searches the whole spec, because each kind of workload has its containers somewhere else. */
  const addImagesAndVariables = (spec: unknown): void => {
    if (typeof spec !== 'object' || spec === null) return;
    const { image, name, value } = asRecord(spec);
    if (typeof image === 'string') addPublicName(image);
    if (typeof name === 'string' && typeof value === 'string') {
      addCredentials(findCredentialsInText(value));
      if (isCredentialKey(name) && !isOrdinaryWord(value) && !isAddressOrNumber(value)) secrets.add(value);
    }
    for (const member of Object.values(spec)) addImagesAndVariables(member);
  };

  const addSecretData = ({ data, stringData }: KubeObject): void => {
    const entries = Object.entries(asRecord(stringData));
    for (const [key, value] of Object.entries(asRecord(data)))
      entries.push([key, Buffer.from(String(value), 'base64').toString()]);
    for (const [key, value] of entries) {
      addSetting(key, String(value), isSecretData);
      secrets.add(Buffer.from(String(value)).toString('base64'));
      addCredentials(findCredentialsInFile(String(value)));
    }
  };

  const addObjects: SecretMasker['addObjects'] = (objects) => {
    for (const object of objects) {
      const { name, namespace } = asRecord(object.metadata);
      for (const text of [name, namespace]) if (typeof text === 'string') addPublicName(text);
      addImagesAndVariables(object['spec']);
      if (object.kind === 'Secret') addSecretData(object);
    }
  };

  const hideInMessage = (text: string): string => hideCredentialsInMessage(secrets.hide(text), publicNames);

  return {
    addCredentials,
    addCommand,
    addValues: (values) => addHelmValues(values, '', isSecretFileValue),
    addValuesFile,
    addObjects,
    hide: (value) =>
      mapTextFields(value, (text, kind) =>
        kind === 'log-line' ? hideLikelySecretsInLogLine(secrets.hide(text)) : hideInMessage(text),
      ),
    hideInToolError: (text) =>
      hideLikelySecretsInToolError(otherHelmValues.hide(hideInMessage(text)), publicNames)
        .replaceAll(/\s+/g, ' ')
        .slice(0, MAX_TOOL_ERROR_LENGTH),
  };
};
