import { percentDecoded } from '../../util/percent.ts';

const CREDENTIAL_NAME =
  /authorization|cookie|token|key|secret|passw|passphrase|pwd|credential|signature|^(?:auth|pass|sig)$/i;

/** Whether a header or parameter of this name holds a credential. */
export const isCredentialName = (name: string): boolean => CREDENTIAL_NAME.test(name);

/** An ordinary word in such a place is none. */
const VALUE = '([^\\s"\'`,;\\\\]{8,})';
const NAME = '(?:authorization|password|passwd|secret|token|api[-_]?key|client-key-data)["\'\\\\]*';
/** `Bearer abc`, `token: abc`, `"token":"abc"`; not the tag of an image with such a name. */
const BEHIND_A_NAME = [
  new RegExp(`\\b(?:bearer|basic)\\s+${VALUE}`, 'gi'),
  new RegExp(`${NAME}\\s*:(?:\\s+|(?=["'\\\\]))["'\\\\]*(?:[a-z]+\\s+)?${VALUE}`, 'gi'),
];
const ASSIGNED = new RegExp(`${NAME}\\s*=\\s*["'\\\\]*(?:[a-z]+\\s+)?${VALUE}`, 'gi');
/** By their own form: GitHub's, GitLab's and Slack's tokens; JSON in base64, which begins every JWT. */
const BY_FORM = [
  /\b(gh[oprsu]_\w{16,}|github_pat_\w{16,}|glpat-[\w-]{16,}|xox[a-z]-[\w-]{10,})/g,
  /\b(eyJ[\w-]{10,}(?:\.[\w-]+)*)/g,
  /-----BEGIN [A-Z ]*PRIVATE KEY-----(.*?)(?:-----END|$)/gs,
  // A text in base64, such as a whole kubeconfig: nothing else that inputs hold is as long without a break.
  /((?=[A-Za-z+/]{0,99}\d)[A-Za-z0-9+/]{100,}={0,2})/g,
];
const USER_IN_URL = /:\/\/([^\s/"'`]+)@/g;

/**
 * Finds credentials in an unrelated input or in the config file. Matches only certain cases, because the result is
 * masked everywhere.
 */
export const credentialsIn = (text: string): readonly string[] => {
  const named = BEHIND_A_NAME.flatMap((pattern) => found(pattern, text)).filter(hasDigit);
  const formed = BY_FORM.flatMap((pattern) => found(pattern, text));
  const users = found(USER_IN_URL, text).flatMap(pairSecrets);
  return [...named, ...formed.flatMap((value) => value.split(/\s+|(?:\\[rn])+/)), ...users];
};

/** `token=abc`: only where neither PromQL nor `container=image` is expected. */
export const assignedIn = (text: string): readonly string[] => found(ASSIGNED, text).filter(hasDigit);

const hasDigit = (text: string): boolean => /\d/.test(text);

const found = (pattern: RegExp, text: string): readonly string[] =>
  [...text.matchAll(pattern)].map(([, value = '']) => value);

/** `user:password` as written, decoded, and as the header that it becomes. */
export const pairSecrets = (pair: string): readonly string[] => {
  const plain = percentDecoded(pair);
  const passwords = [pair, plain].map((text) => text.slice(text.indexOf(':') + 1));
  return [pair, plain, ...passwords, Buffer.from(plain, 'utf8').toString('base64')];
};

const RUN = /[!?#$&]?[A-Za-z0-9+/=_%.-]{12,}[!?#$&]?/g;
const SHORTEST_RANDOM = 12;
const FEWEST_TURNS = 3;
/** What a name has few of, and a random text many, with the longest stretch from one to the next. */
const TURNS: readonly (readonly [turn: RegExp, stretch: number])[] = [
  // To a capital that begins no word, and between letters and digits.
  [/(?<=[a-z])[A-Z](?![a-z]{2})|(?<=[A-Za-z])\d|(?<=\d)[A-Za-z]/g, 8],
  // Words are longer than that.
  [/(?<=[a-z])[A-Z]/g, 5],
];

const isRandom = (text: string): boolean =>
  text.length >= SHORTEST_RANDOM &&
  TURNS.some(([turn, stretch]) => {
    const turns = text.match(turn)?.length ?? 0;
    return turns >= FEWEST_TURNS && turns * stretch >= text.length;
  });

/**
 * What looks random, with what hangs on it: no name that a message would help to find. Hashes of images are among them.
 * Short words in small letters are a name, such as `do-fra1-k8s-shop`.
 */
export const randomIn = (text: string): readonly string[] =>
  (text.match(RUN) ?? []).filter((run) => {
    const marked = run.split('.').filter((part) => /[A-Z]/.test(part));
    return [...marked, ...run.split(/[^A-Za-z0-9]+/)].some(isRandom);
  });

export const CERTIFICATE = /-----BEGIN CERTIFICATE-----\s[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----/g;
