import type { InputName } from '../inputs/inputs.ts';
import { NOTIFIER_INPUTS, type NotifierInput } from '../inputs/notifier-inputs.ts';
import { type HeaderLine, isHeaderName, parseHeaderLines, withBasicAuthHeader } from '../providers/header-formats.ts';
import {
  findAssignedSecrets,
  findCredentialsInText,
  findRandomLookingStrings,
  isCredentialName,
  isTenantHeader,
  listBasicAuthSecrets,
  PEM_CERTIFICATE,
} from '../text/credentials.ts';
import { listKubeconfigSecrets } from './kubeconfig-secrets.ts';

const MIN_SECRET_LENGTH = 3;

type Inputs = Readonly<Record<string, string>>;

/** A secret that was stored with its quotes is also masked without them. */
const stripSurroundingQuotes = (text: string): string => text.replace(/^["'`“‘](.*)["'`”’]$/s, '$1').trim();

/** Lists the parts of a header to mask: its value with and without quotes, and the credentials after a scheme. */
const listHeaderSecrets = ({ name, value }: HeaderLine): readonly string[] => {
  const line = `${name}: ${value}`;
  if (isTenantHeader(line)) return [];
  const unquotedValue = stripSurroundingQuotes(value);
  const [, scheme = '', secret = ''] = /^(?:bearer\s+(?=bearer\s))?(\S+)\s+(.*)$/is.exec(unquotedValue) ?? [];
  const secrets = [value, unquotedValue, secret];
  if (scheme.toLowerCase() === 'basic') {
    const pair = secret.includes(':') ? secret : Buffer.from(secret, 'base64').toString('utf8');
    secrets.push(pair, pair.slice(pair.indexOf(':') + 1));
  }
  secrets.push(...listTokenLikeWords(line));
  if (isHeaderName(name)) return secrets;
  // The word `Authorization` stays readable, because the error for this line needs it to show the right form.
  return [...secrets, ...listValuesInMalformedLine(line)].flatMap((text) => text.split(/authorization/i));
};

/** Matches each word that follows a colon, an equals sign or the scheme of an `Authorization` value. */
const WORD_AFTER_SEPARATOR = /(?<=[:=]|\b(?:bearer|basic)\s)(?=[\s"']*(?!(?:bearer|basic)\s)([^\s"',}\]]{1,500}))/gi;

/** A line that is not a header is rejected, but its secret may be any value in it, as in `-u user:password`. */
const listValuesInMalformedLine = (line: string): readonly string[] =>
  [...line.matchAll(WORD_AFTER_SEPARATOR)].map(([, word = '']) => word);

const listSecretsInHeaders = (text: string): readonly string[] => {
  const lines = parseHeaderLines(text);
  // A user name is not masked, because it is often an ordinary word or a number.
  const password = lines.filter(({ name }) => name.toLowerCase() === 'password');
  return [...withBasicAuthHeader(lines), ...password].flatMap(listHeaderSecrets);
};

const WORD_SEPARATORS = /[\s"'`,;{}[\]\\]+/;
const MIN_UNLABELLED_SECRET_LENGTH = 8;

/**
 * Lists the words of a line that may be tokens, without surrounding quotes and brackets. A word must contain a digit,
 * which excludes header names.
 */
const listTokenLikeWords = (line: string): readonly string[] =>
  line
    .split(WORD_SEPARATORS)
    .flatMap((word) => [word, word.slice(word.search(/[:=]/) + 1)])
    .filter((word) => word.length >= MIN_UNLABELLED_SECRET_LENGTH && /\d/.test(word) && !word.endsWith(':'));

/**
 * Lists the credentials in a URL. The user info extends to the last `@`, because a password may contain `@` and other
 * characters that would end a host name.
 */
const listUrlSecrets = (text: string): readonly string[] => {
  const atSignIndex = text.lastIndexOf('@');
  const pair = text.slice(0, Math.max(0, atSignIndex)).replace(/^\s*(?:[a-z][a-z0-9+.-]*:\/+|https?:|\/+)/i, '');
  const query = new URLSearchParams(/\?([^#]*)/.exec(text)?.[1] ?? '');
  const tokens = [...query].filter(([name]) => isCredentialName(name)).map(([, value]) => value);
  const userInfoSecrets = pair === '' ? [] : listBasicAuthSecrets(pair);
  return [...userInfoSecrets, ...tokens, ...tokens.map(encodeURIComponent)];
};

/** Certificates are public and are not masked. Any other text in a CA input may be a private key. */
const listSecretsInCaBundle = (text: string): readonly string[] =>
  text
    .replace(PEM_CERTIFICATE, '')
    .split(/[\r\n]+|(?:\\[rn])+/)
    .filter(
      (line) =>
        !line.includes('-----') && !line.trimStart().startsWith('#') && line.length >= MIN_UNLABELLED_SECRET_LENGTH,
    );

/**
 * Lists the secrets in a notification input. Besides the whole webhook URL, only its random-looking segments are
 * masked, because words such as `checkout` appear in every report.
 */
const listNotifierSecrets = ({ valueKind }: NotifierInput, text: string): readonly string[] => {
  if (valueKind === 'headers') return listSecretsInHeaders(text);
  const value = stripSurroundingQuotes(text.trim()).replace(/^bearer\s+/i, '');
  const secrets: string[] = [];
  if (value.length >= MIN_UNLABELLED_SECRET_LENGTH) secrets.push(value);
  secrets.push(...value.split(/[/?&=]/).flatMap(findRandomLookingStrings));
  secrets.push(...listUrlSecrets(value), ...findCredentialsInText(text));
  return secrets;
};

type SecretExtractor = (text: string) => readonly string[];

/** Maps each input that holds credentials to a function that lists its secret parts. */
const SECRET_EXTRACTORS: Readonly<Record<string, SecretExtractor>> = {
  ...Object.fromEntries(
    NOTIFIER_INPUTS.filter(({ secret }) => secret).map((input) => [
      input.name,
      (text: string) => listNotifierSecrets(input, text),
    ]),
  ),
  'github-token': (text) => [text, ...text.split(/\s+/)],
  kubeconfig: listKubeconfigSecrets,
  'prometheus-headers': listSecretsInHeaders,
  prometheus: (text) => [...listUrlSecrets(text), ...findCredentialsInText(text), ...findAssignedSecrets(text)],
  'prometheus-ca': listSecretsInCaBundle,
  'store-headers': listSecretsInHeaders,
  'store-url': (text) => [...listUrlSecrets(text), ...findCredentialsInText(text), ...findAssignedSecrets(text)],
  'store-ca': listSecretsInCaBundle,
  'web-headers': listSecretsInHeaders,
  'load-headers': listSecretsInHeaders,
  'load-url': (text) => [...listUrlSecrets(text), ...findCredentialsInText(text)],
  'web-ca': listSecretsInCaBundle,
} satisfies Partial<Record<InputName, SecretExtractor>>;

/**
 * In these inputs, `name=value` is not a credential: `secret="abc"` is a PromQL matcher, and `token=abc` sets a
 * container's image.
 */
const INPUTS_WITH_ASSIGNMENTS: readonly string[] = ['image', 'metrics'] satisfies InputName[];

/**
 * Lists every value that must be masked before anything is printed, including secrets that were put in the wrong input.
 * Multi-line values are split into lines, because the GitHub runner masks line by line. Only the credentials of a
 * kubeconfig are listed, because masking `kind: Config` would garble every report. Values under three characters are
 * omitted for the same reason.
 */
export const listInputSecrets = (inputs: Inputs): readonly string[] => {
  const secrets = Object.entries(inputs).flatMap(([name, text]) =>
    (SECRET_EXTRACTORS[name] ?? createDefaultSecretExtractor(name))(text),
  );
  const lines = secrets.flatMap((secret) => secret.split(/\r?\n/)).map((line) => line.trim());
  return [...new Set(lines.filter((line) => line.length >= MIN_SECRET_LENGTH))];
};

/**
 * Selects the secrets whose fragments must be masked too, in case a message prints only part of one. A one-line
 * kubeconfig and a webhook URL are left out, because they contain public names that must stay readable. The credentials
 * inside them are masked separately.
 */
export const selectSecretsForSubstringMasking = (secrets: readonly string[]): readonly string[] =>
  secrets.filter((secret) => !/^(?:\{|https?:\/\/)/.test(secret));

const createDefaultSecretExtractor =
  (name: string) =>
  (text: string): readonly string[] => {
    const credentials = findCredentialsInText(text);
    if (INPUTS_WITH_ASSIGNMENTS.includes(name)) return credentials;
    return [...credentials, ...findAssignedSecrets(text)];
  };
