// Collects the values of a release that may be secret, and hides them in text from tools, the API server and pods.
import { credentialsIn, isCredentialName, randomIn } from '../config/text/credentials.ts';
import type { KubeObject } from '../kube/objects/objects.ts';
import type { Cluster } from '../ports/cluster.ts';
import { fieldsOf, isFields } from '../util/shape.ts';
import type { HelmCommand } from './helm/command.ts';
import { imagesOf } from './objects/workloads.ts';

export interface Secrets {
  addCommand(command: HelmCommand): void;
  /** Adds every string of parsed Helm values. */
  addValues(values: unknown): void;
  /** Adds a values file that may not be valid YAML. */
  addValuesFile(text: string): void;
  /** Adds the data of Secrets. The names and images of all objects are public, and stay readable. */
  addObjects(objects: readonly KubeObject[]): void;
  /** For the log of a pod. Hides the data of Secrets, and values that are named or shaped like a credential. */
  hideCredentials(text: string): string;
  /** For a message of the API server. Also hides all other values and variables that are not plain words. */
  hideValues(text: string): string;
  /** For the error of a tool, which may quote files that the action has not read. Also hides what looks random. */
  hideInToolError(text: string): string;
}

const HIDDEN = '***';
/** Hiding shorter values would make messages unreadable. */
const MIN_SECRET_LENGTH = 4;
/** A longer value is hidden even inside a word. */
const MAX_WORD_LENGTH = 12;
const MAX_MESSAGE_LENGTH = 1_000;

/** Words such as `production`, `IfNotPresent` and `TCP`, ports, and quantities such as `256Mi`. */
const ORDINARY_WORD = /^(?:[A-Za-z][a-z]{0,14}(?:[A-Z][a-z]{2,9}){0,3}[A-Z]{0,3}|[A-Z]{1,10}|[\d.]{1,5}[A-Za-z]{0,2})$/;
const IMAGE_KEY = /(?:image|tag|repository|registry|digest|version)$/i;
/** `secretName` and `existingSecret` name an object, and `topologyKey` or the `key` of a toleration a label. */
const REFERENCE_KEY = /(?:name|ref|path|topologykey)$|^existing|^key$/i;
const SWITCH = /^(?:true|false|null|none)$/i;
/** A tool may quote, cut or split a value. Its runs of letters with digits are still recognised. */
const FRAGMENT = /[A-Za-z0-9]{6,}/g;
/** For an immutable or unknown field, the API server quotes the whole object. Helm 3 quotes its patch. */
const QUOTED_OBJECT = /(?<=Invalid value): (?:\S*\{.*\}"?|"map\[.*\]")|(?<=with patch:?) \S*\{.*\}"?/s;
const URL_USER = /(?<=:\/\/)[^\s/"'`]+(?=@)/g;
const URL_QUERY = /(?<=:\/\/[^\s"'`?]{1,2000}\?)[^\s"'`]+/g;

const isCredentialKey = (key: string): boolean =>
  (isCredentialName(key) || /(?:^|[^a-z])(?:pw|pass|pin)$/i.test(key)) && !REFERENCE_KEY.test(key);

const listFragments = (text: string): readonly string[] =>
  (text.match(FRAGMENT) ?? []).filter((run) => /\d/.test(run) && /[A-Za-z]/.test(run));

/** Replaces a short value only where it stands alone, so that the password `admin` does not mangle `administrator`. */
const replaceValue = (text: string, value: string): string => {
  if (value.length > MAX_WORD_LENGTH) return text.replaceAll(value, HIDDEN);
  return text.replaceAll(value, (match, offset: number) => {
    const neighbours = text.charAt(offset - 1) + text.charAt(offset + match.length);
    return /[A-Za-z0-9]/.test(neighbours) ? match : HIDDEN;
  });
};

interface Collection {
  readonly values: Set<string>;
  readonly fragments: Set<string>;
}

export const createSecrets = (): Secrets => {
  const credentials: Collection = { values: new Set(), fragments: new Set() };
  const otherValues: Collection = { values: new Set(), fragments: new Set() };
  const publicWords = new Set<string>();

  const collect = (collection: Collection, value: string): void => {
    for (const form of [value, value.trim(), JSON.stringify(value).slice(1, -1)])
      if (form.length >= MIN_SECRET_LENGTH) collection.values.add(form);
    for (const fragment of listFragments(value)) collection.fragments.add(fragment);
  };

  /** An ordinary word is a secret only if its key says so. */
  const addValue = (key: string, value: string, collection: Collection): void => {
    if (isCredentialKey(key) && !SWITCH.test(value)) {
      // Helm splits `--set` at commas, and quotes the piece that it cannot parse.
      for (const piece of value.length < 200 ? [value, ...value.split(/[,=]/)] : [value]) collect(credentials, piece);
      return;
    }
    for (const embedded of credentialsIn(value)) collect(credentials, embedded);
    if (!ORDINARY_WORD.test(value)) collect(collection, value);
  };

  const addValues = (values: unknown, key = ''): void => {
    if (Array.isArray(values)) for (const item of values) addValues(item, key);
    else if (isFields(values)) {
      // An entry of `env` has its key under `name`.
      const entryName = typeof values['name'] === 'string' ? values['name'] : 'value';
      for (const [name, value] of Object.entries(values)) addValues(value, name === 'value' ? entryName : name);
    } else if (typeof values === 'string' && !IMAGE_KEY.test(key)) addValue(key, values, otherValues);
    else if (typeof values === 'number' && isCredentialKey(key)) addValue(key, String(values), otherValues);
  };

  const addPublic = (text: string): void => {
    for (const word of [text, ...text.split(/[^A-Za-z0-9]+/), ...text.split(/[:@]/)]) publicWords.add(word);
  };

  const addCommand: Secrets['addCommand'] = ({ release, namespace, flags, variables }) => {
    addPublic(release);
    addPublic(namespace ?? '');
    for (const [name, value] of Object.entries(variables)) addValue(name, value, otherValues);
    for (const { name, value } of flags) {
      if (value === null) continue;
      if (name === '--password') addValue('password', value, credentials);
      if (!name.startsWith('--set') || name === '--set-file') continue;
      for (const assignment of value.split(/,(?=[\w.[\]\\-]+=)/)) {
        const [, key = '', text = assignment] = /^([^=]*)=(.*)$/s.exec(assignment) ?? [];
        addValues(text, key);
      }
      if (name === '--set-json') addValuesFile(value);
    }
  };

  const addValuesFile: Secrets['addValuesFile'] = (text) => {
    for (const [, key = '', value = ''] of text.matchAll(/([\w-]{1,100})["']?:[ \t]*["'*&!]?([^\s"',}]+)/g))
      if (!IMAGE_KEY.test(key)) addValue(key, value, otherValues);
  };

  const addObjects: Secrets['addObjects'] = (objects) => {
    for (const object of objects) {
      addPublic(object.metadata.name ?? '');
      for (const { image } of imagesOf(object)) addPublic(image);
      if (object.kind !== 'Secret') continue;
      const decoded = Object.entries(fieldsOf(object['data'])).map(([key, value]) => [
        key,
        Buffer.from(String(value), 'base64').toString(),
      ]);
      for (const [key = '', value] of [...decoded, ...Object.entries(fieldsOf(object['stringData']))]) {
        addValue(key, String(value), credentials);
        collect(credentials, Buffer.from(String(value)).toString('base64'));
      }
    }
  };

  const hide = (text: string, collections: readonly Collection[]): string => {
    const quoted = collections
      .flatMap(({ values }) => [...values])
      .filter((value) => !publicWords.has(value) && text.includes(value))
      .sort((first, second) => second.length - first.length);
    const isSecretFragment = (run: string): boolean =>
      !publicWords.has(run) && collections.some(({ fragments }) => fragments.has(run));
    return quoted.reduce(replaceValue, text).replace(FRAGMENT, (run) => (isSecretFragment(run) ? HIDDEN : run));
  };

  const hideInMessage = (text: string): string =>
    hide(text.replace(QUOTED_OBJECT, '').replace(URL_USER, HIDDEN).replace(URL_QUERY, HIDDEN), [
      credentials,
      otherValues,
    ]);

  const hideRandom = (text: string): string =>
    text.replace(/[A-Za-z0-9+_]{12,}/g, (run) => (randomIn(run).length > 0 && !publicWords.has(run) ? HIDDEN : run));

  return {
    addCommand,
    addValues: (values) => addValues(values),
    addValuesFile,
    addObjects,
    hideCredentials: (text) => hide(text, [credentials]),
    hideValues: (text) => hideInMessage(text).slice(0, MAX_MESSAGE_LENGTH),
    hideInToolError: (text) => hideRandom(hideInMessage(text)).replaceAll(/\s+/g, ' ').slice(0, MAX_MESSAGE_LENGTH),
  };
};

/** An app that fails to start often prints its connection string. */
export const withHiddenLogs = (cluster: Cluster, secrets: Secrets): Cluster => ({
  ...cluster,
  logs: async (...request) => {
    const answer = await cluster.logs(...request);
    return answer.kind === 'ok' ? { kind: 'ok', value: secrets.hideCredentials(answer.value) } : answer;
  },
});
