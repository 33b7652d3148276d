// Collects the values of a release that may be secret, and masks them in text from tools, the API server and pod logs.
import { findCredentialsInText, findRandomLookingStrings, isCredentialName } from '../config/text/credentials.ts';
import type { KubeObject } from '../kube/objects/objects.ts';
import type { Cluster } from '../ports/cluster.ts';
import { asRecord, isRecord } from '../util/shape.ts';
import type { HelmCommand } from './helm/command.ts';
import { listWorkloadImages } from './objects/workloads.ts';

export interface SecretMasker {
  addCommand(command: HelmCommand): void;
  /**
   * Registers the strings in parsed Helm values as possible secrets. Image settings are skipped, and so are ordinary
   * words unless their key is named like a credential.
   */
  addValues(values: unknown): void;
  /** Registers the values in a Helm values file by pattern matching, because the file may not be valid YAML. */
  addValuesFile(text: string): void;
  /** Registers the data of Secrets. The names and images of all objects are treated as public, and are never masked. */
  addObjects(objects: readonly KubeObject[]): void;
  /** Masks secrets in a pod log: the data of Secrets, and values whose name or format suggests a credential. */
  hideCredentials(text: string): string;
  /**
   * Masks secrets in an API server message. Besides credentials, Helm values and the command's environment variables
   * are hidden, except for ordinary words, object names and images.
   */
  hideValues(text: string): string;
  /**
   * Masks secrets in the error of a tool such as Helm. Random-looking strings are hidden too, because the error may
   * quote files that the action has not read.
   */
  hideInToolError(text: string): string;
}

const MASK = '***';
/** Masking shorter values would make messages unreadable. */
const MIN_SECRET_LENGTH = 4;
/**
 * A secret longer than this many characters is masked wherever it occurs. A shorter one is masked only as a whole word.
 */
const MAX_WORD_LENGTH = 12;
const MAX_MESSAGE_LENGTH = 1_000;

/**
 * Matches harmless values: words such as `production`, `IfNotPresent` and `TCP`, port numbers, and quantities such as
 * `256Mi`.
 */
const ORDINARY_WORD = /^(?:[A-Za-z][a-z]{0,14}(?:[A-Z][a-z]{2,9}){0,3}[A-Z]{0,3}|[A-Z]{1,10}|[\d.]{1,5}[A-Za-z]{0,2})$/;
const IMAGE_KEY = /(?:image|tag|repository|registry|digest|version)$/i;
/**
 * Matches keys that only look like credentials. `secretName` and `existingSecret` name an object, and `topologyKey` or
 * a toleration's `key` names a label.
 */
const REFERENCE_KEY = /(?:name|ref|path|topologykey)$|^existing|^key$/i;
const BOOLEAN_OR_NULL = /^(?:true|false|null|none)$/i;
/**
 * Matches a run of six or more letters and digits. If a secret contains a run with both, that run is also masked on its
 * own, because a tool may truncate or split the secret.
 */
const ALPHANUMERIC_RUN = /[A-Za-z0-9]{6,}/g;
/**
 * Matches an object that is quoted in an error. The API server quotes the whole object for an immutable or unknown
 * field, and Helm 3 quotes its patch.
 */
const QUOTED_OBJECT = /(?<=Invalid value): (?:\S*\{.*\}"?|"map\[.*\]")|(?<=with patch:?) \S*\{.*\}"?/s;
const URL_USER = /(?<=:\/\/)[^\s/"'`]+(?=@)/g;
const URL_QUERY = /(?<=:\/\/[^\s"'`?]{1,2000}\?)[^\s"'`]+/g;

const isCredentialKey = (key: string): boolean =>
  (isCredentialName(key) || /(?:^|[^a-z])(?:pw|pass|pin)$/i.test(key)) && !REFERENCE_KEY.test(key);

const listSecretFragments = (text: string): readonly string[] =>
  (text.match(ALPHANUMERIC_RUN) ?? []).filter((run) => /\d/.test(run) && /[A-Za-z]/.test(run));

/** Masks a short value only as a whole word, so that the password `admin` does not mangle `administrator`. */
const maskValueInText = (text: string, value: string): string => {
  if (value.length > MAX_WORD_LENGTH) return text.replaceAll(value, MASK);
  return text.replaceAll(value, (match, offset: number) => {
    const neighbours = text.charAt(offset - 1) + text.charAt(offset + match.length);
    return /[A-Za-z0-9]/.test(neighbours) ? match : MASK;
  });
};

interface SecretCollection {
  readonly values: Set<string>;
  readonly fragments: Set<string>;
}

export const createSecretMasker = (): SecretMasker => {
  const credentials: SecretCollection = { values: new Set(), fragments: new Set() };
  const otherValues: SecretCollection = { values: new Set(), fragments: new Set() };
  const publicWords = new Set<string>();

  const addToSecretCollection = (collection: SecretCollection, value: string): void => {
    for (const form of [value, value.trim(), JSON.stringify(value).slice(1, -1)])
      if (form.length >= MIN_SECRET_LENGTH) collection.values.add(form);
    for (const fragment of listSecretFragments(value)) collection.fragments.add(fragment);
  };

  /** An ordinary word counts as a secret only if its key is named like a credential. */
  const registerPossibleSecret = (key: string, value: string, collection: SecretCollection): void => {
    if (isCredentialKey(key) && !BOOLEAN_OR_NULL.test(value)) {
      // Each piece of a credential between commas or `=` is masked too, because Helm splits `--set` at commas, and its
      // error quotes the piece that it cannot parse.
      for (const piece of value.length < 200 ? [value, ...value.split(/[,=]/)] : [value])
        addToSecretCollection(credentials, piece);
      return;
    }
    for (const embeddedCredential of findCredentialsInText(value))
      addToSecretCollection(credentials, embeddedCredential);
    if (!ORDINARY_WORD.test(value)) addToSecretCollection(collection, value);
  };

  const registerHelmValues = (values: unknown, key = ''): void => {
    if (Array.isArray(values)) for (const item of values) registerHelmValues(item, key);
    else if (isRecord(values)) {
      // In a `{ name, value }` pair such as an `env` entry, `name` shows whether the value is a credential, so it is
      // used as the value's key.
      const entryName = typeof values['name'] === 'string' ? values['name'] : 'value';
      for (const [name, value] of Object.entries(values))
        registerHelmValues(value, name === 'value' ? entryName : name);
    } else if (typeof values === 'string' && !IMAGE_KEY.test(key)) registerPossibleSecret(key, values, otherValues);
    else if (typeof values === 'number' && isCredentialKey(key))
      registerPossibleSecret(key, String(values), otherValues);
  };

  const registerPublicWords = (text: string): void => {
    for (const word of [text, ...text.split(/[^A-Za-z0-9]+/), ...text.split(/[:@]/)]) publicWords.add(word);
  };

  const registerHelmCommand: SecretMasker['addCommand'] = ({ release, namespace, flags, variables }) => {
    registerPublicWords(release);
    registerPublicWords(namespace ?? '');
    for (const [name, value] of Object.entries(variables)) registerPossibleSecret(name, value, otherValues);
    for (const { name, value } of flags) {
      if (value === null) continue;
      if (name === '--password') registerPossibleSecret('password', value, credentials);
      if (!name.startsWith('--set') || name === '--set-file') continue;
      for (const assignment of value.split(/,(?=[\w.[\]\\-]+=)/)) {
        const [, key = '', text = assignment] = /^([^=]*)=(.*)$/s.exec(assignment) ?? [];
        registerHelmValues(text, key);
      }
      if (name === '--set-json') registerValuesFile(value);
    }
  };

  const registerValuesFile: SecretMasker['addValuesFile'] = (text) => {
    for (const [, key = '', value = ''] of text.matchAll(/([\w-]{1,100})["']?:[ \t]*["'*&!]?([^\s"',}]+)/g))
      if (!IMAGE_KEY.test(key)) registerPossibleSecret(key, value, otherValues);
  };

  const registerSecretsInObjects: SecretMasker['addObjects'] = (objects) => {
    for (const object of objects) {
      registerPublicWords(object.metadata.name ?? '');
      for (const { image } of listWorkloadImages(object)) registerPublicWords(image);
      if (object.kind !== 'Secret') continue;
      const decodedEntries = Object.entries(asRecord(object['data'])).map(([key, value]) => [
        key,
        Buffer.from(String(value), 'base64').toString(),
      ]);
      for (const [key = '', value] of [...decodedEntries, ...Object.entries(asRecord(object['stringData']))]) {
        registerPossibleSecret(key, String(value), credentials);
        addToSecretCollection(credentials, Buffer.from(String(value)).toString('base64'));
      }
    }
  };

  const maskCollectedSecrets = (text: string, collections: readonly SecretCollection[]): string => {
    const valuesInText = collections
      .flatMap(({ values }) => [...values])
      .filter((value) => !publicWords.has(value) && text.includes(value))
      .sort((a, b) => b.length - a.length);
    const isSecretFragment = (run: string): boolean =>
      !publicWords.has(run) && collections.some(({ fragments }) => fragments.has(run));
    return valuesInText
      .reduce(maskValueInText, text)
      .replace(ALPHANUMERIC_RUN, (run) => (isSecretFragment(run) ? MASK : run));
  };

  const maskSecretsInMessage = (text: string): string =>
    maskCollectedSecrets(text.replace(QUOTED_OBJECT, '').replace(URL_USER, MASK).replace(URL_QUERY, MASK), [
      credentials,
      otherValues,
    ]);

  const maskRandomStrings = (text: string): string =>
    text.replace(/[A-Za-z0-9+_]{12,}/g, (run) =>
      findRandomLookingStrings(run).length > 0 && !publicWords.has(run) ? MASK : run,
    );

  return {
    addCommand: registerHelmCommand,
    addValues: (values) => registerHelmValues(values),
    addValuesFile: registerValuesFile,
    addObjects: registerSecretsInObjects,
    hideCredentials: (text) => maskCollectedSecrets(text, [credentials]),
    hideValues: (text) => maskSecretsInMessage(text).slice(0, MAX_MESSAGE_LENGTH),
    hideInToolError: (text) =>
      maskRandomStrings(maskSecretsInMessage(text)).replaceAll(/\s+/g, ' ').slice(0, MAX_MESSAGE_LENGTH),
  };
};

/** Masks credentials in pod logs, because an app that fails to start often prints its connection string. */
export const withMaskedPodLogs = (cluster: Cluster, secrets: SecretMasker): Cluster => ({
  ...cluster,
  readLogs: async (...request) => {
    const result = await cluster.readLogs(...request);
    return result.kind === 'ok' ? { kind: 'ok', value: secrets.hideCredentials(result.value) } : result;
  },
});
