import { decodePercentEncoding } from '../../base/util/percent-encoding.ts';

const CREDENTIAL_NAME =
  /authorization|cookie|token|key|secret|passw|passphrase|pwd|credential|signature|^(?:auth|pass|sig)$/i;

/** Returns true if an HTTP header or URL parameter with this name is likely to hold a credential. */
export const isCredentialName = (name: string): boolean => CREDENTIAL_NAME.test(name);

/**
 * A secret value must have at least 8 characters, so that a short ordinary word after `token:` is not mistaken for one.
 */
const SECRET_VALUE_PATTERN = '([^\\s"\'`,;\\\\]{8,})';
const SECRET_KEY_PATTERN = '(?:authorization|password|passwd|secret|token|api[-_]?key|client-key-data)["\'\\\\]*';
/**
 * Matches a secret after a label, as in `Bearer abc`, `token: abc` or `"token":"abc"`. An image reference such as
 * `token:v1` does not match.
 */
const LABELLED_SECRET_PATTERNS = [
  new RegExp(`\\b(?:bearer|basic)\\s+${SECRET_VALUE_PATTERN}`, 'gi'),
  new RegExp(`${SECRET_KEY_PATTERN}\\s*:(?:\\s+|(?=["'\\\\]))["'\\\\]*(?:[a-z]+\\s+)?${SECRET_VALUE_PATTERN}`, 'gi'),
];
const ASSIGNED_SECRET = new RegExp(
  `${SECRET_KEY_PATTERN}\\s*=\\s*["'\\\\]*(?:[a-z]+\\s+)?${SECRET_VALUE_PATTERN}`,
  'gi',
);
/**
 * Matches secrets by their format: GitHub, GitLab and Slack tokens, and base64-encoded JSON, with which every JWT
 * starts.
 */
const TOKEN_FORMAT_PATTERNS = [
  /\b(gh[oprsu]_\w{16,}|github_pat_\w{16,}|glpat-[\w-]{16,}|xox[a-z]-[\w-]{10,})/g,
  /\b(eyJ[\w-]{10,}(?:\.[\w-]+)*)/g,
  /-----BEGIN [A-Z ]*PRIVATE KEY-----(.*?)(?:-----END|$)/gs,
  // Matches long base64 text, such as an encoded kubeconfig. No other input value is this long without a separator.
  /((?=[A-Za-z+/]{0,99}\d)[A-Za-z0-9+/]{100,}={0,2})/g,
];
const URL_USERINFO = /:\/\/([^\s/"'`]+)@/g;

/**
 * Finds credentials that were put in a non-secret input or in the config file. It only matches unambiguous patterns,
 * because every match is masked in all output.
 */
export const findCredentialsInText = (text: string): readonly string[] => {
  const labelledSecrets = LABELLED_SECRET_PATTERNS.flatMap((pattern) => listCapturedGroups(pattern, text)).filter(
    hasDigit,
  );
  const tokens = TOKEN_FORMAT_PATTERNS.flatMap((pattern) => listCapturedGroups(pattern, text));
  const urlSecrets = listCapturedGroups(URL_USERINFO, text).flatMap(listBasicAuthSecrets);
  return [...labelledSecrets, ...tokens.flatMap((value) => value.split(/\s+|(?:\\[rn])+/)), ...urlSecrets];
};

/** Finds credentials written as `token=abc`. Do not use it on text that may contain PromQL or `container=image`. */
export const findAssignedSecrets = (text: string): readonly string[] =>
  listCapturedGroups(ASSIGNED_SECRET, text).filter(hasDigit);

const hasDigit = (text: string): boolean => /\d/.test(text);

const listCapturedGroups = (pattern: RegExp, text: string): readonly string[] =>
  [...text.matchAll(pattern)].map(([, value = '']) => value);

/**
 * Lists every form of `user:password` to mask: as written, URL-decoded, the password alone, and base64-encoded as in a
 * Basic auth header.
 */
export const listBasicAuthSecrets = (pair: string): readonly string[] => {
  const decodedPair = decodePercentEncoding(pair);
  const passwords = [pair, decodedPair].map((text) => text.slice(text.indexOf(':') + 1));
  return [pair, decodedPair, ...passwords, Buffer.from(decodedPair, 'utf8').toString('base64')];
};

const TOKEN_CANDIDATE = /[!?#$&]?[A-Za-z0-9+/=_%.-]{12,}[!?#$&]?/g;
const MIN_RANDOM_LENGTH = 12;
const MIN_TRANSITIONS = 3;
/**
 * Patterns that tell a random secret from a name. Each matches a change of character class, such as letter to digit,
 * that is rare in names. A random string has on average at least one change every `maxAverageGap` characters.
 */
const CHARACTER_TRANSITIONS: readonly (readonly [transition: RegExp, maxAverageGap: number])[] = [
  // Matches a capital that does not start a word, or a change between letters and digits.
  [/(?<=[a-z])[A-Z](?![a-z]{2})|(?<=[A-Za-z])\d|(?<=\d)[A-Za-z]/g, 8],
  // Matches any change from lowercase to uppercase. One change every 5 characters suggests a random string, because the
  // words in a camelCase name are usually longer.
  [/(?<=[a-z])[A-Z]/g, 5],
];

const isRandomLooking = (text: string): boolean =>
  text.length >= MIN_RANDOM_LENGTH &&
  CHARACTER_TRANSITIONS.some(([transition, maxAverageGap]) => {
    const transitionCount = text.match(transition)?.length ?? 0;
    return transitionCount >= MIN_TRANSITIONS && transitionCount * maxAverageGap >= text.length;
  });

/**
 * Finds strings that look random and so may be secrets, including any attached prefix or suffix. Image digests match
 * too. Names made of short lowercase words, such as `do-fra1-k8s-shop`, do not.
 */
export const findRandomLookingStrings = (text: string): readonly string[] =>
  (text.match(TOKEN_CANDIDATE) ?? []).filter((candidate) => {
    const partsWithCapitals = candidate.split('.').filter((part) => /[A-Z]/.test(part));
    return [...partsWithCapitals, ...candidate.split(/[^A-Za-z0-9]+/)].some(isRandomLooking);
  });

export const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----\s[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----/g;

const TENANT_HEADER = /^\s*(?:X-Scope-OrgID|THANOS-TENANT)\s*:\s*[\w.|-]+\s*$/i;

/**
 * True for a header line that only names a tenant, which is not a secret. A tenant ID often equals a team, namespace or
 * Deployment name, and those appear in every report.
 */
export const isTenantHeader = (line: string): boolean =>
  TENANT_HEADER.test(line) && findRandomLookingStrings(line).length === 0;
