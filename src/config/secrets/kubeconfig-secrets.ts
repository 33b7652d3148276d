import { parseAllDocuments } from 'yaml';
import { listKubeconfigCredentials } from '../../base/kubeconfig/credentials.ts';
import { classifyKubeconfigInput } from '../../base/kubeconfig/text.ts';
import { findCredentialsInText } from '../text/credentials.ts';
import { findCredentialsInFile } from './patterns.ts';

/** In a kubeconfig that cannot be parsed, any fragment of this length or more may be part of a credential. */
const MIN_FRAGMENT_LENGTH = 12;
/** Matches text that is unlikely to be a path, and may be a token that was passed as `kubeconfig` by mistake. */
const TOKEN_LIKE_TEXT = /^[\w~+=-]{20,}$|^.{400,}$/;
/** Matches the start of a file path, or of a list of paths. */
const PATH_START = /^(?:[~.$/\\]|[a-z]:[\\/])/i;
/** The longest file name that Linux allows (NAME_MAX). */
const MAX_FILE_NAME_LENGTH = 255;
/** Matches one word of an ordinary file name, such as each part of `kubeconfig-checkout-2`. */
const FILE_NAME_WORD = /^(?:[a-z]{0,15}\d{0,4}|\d{0,14})$/i;

/**
 * Lists the values to mask in the `kubeconfig` input.
 *
 * In a plain kubeconfig the credentials are masked, and so is the whole text if it is one line. Cluster names and URLs
 * stay visible, because they appear in every report. An encoded or unparsable kubeconfig is masked entirely.
 */
export const listKubeconfigSecrets = (input: string): readonly string[] => {
  const kubeconfig = classifyKubeconfigInput(input);
  if (kubeconfig.kind === 'path') return isTokenLikePath(kubeconfig.path) ? [kubeconfig.path] : [];
  const documents = kubeconfig.kind === 'damaged' ? null : parseYamlObjects(kubeconfig.text);
  if (kubeconfig.kind === 'damaged' || documents === null) return listSecretsInRejectedKubeconfig(input);
  const isEncoded = !input.includes(':');
  const rawSecrets = isEncoded
    ? splitKubeconfigIntoPiecesToMask(input)
    : [input].filter((text) => !text.includes('\n'));
  const credentials = documents.flatMap((document) => listKubeconfigCredentials(document));
  return [
    ...rawSecrets,
    ...credentials,
    ...credentials.flatMap(listLongUnbrokenSubstrings),
    ...listLinesOfWrappedYamlValues(kubeconfig.text),
  ];
};

/**
 * A rejected kubeconfig has no known structure, so its pieces and its labelled values are masked. So is any text that
 * it holds in base64, because the user may print that text to find the mistake.
 */
const listSecretsInRejectedKubeconfig = (input: string): readonly string[] => {
  const text = input.replaceAll(/\\+[nr]/g, '\n').replaceAll('\\', '');
  const secrets = [
    ...splitKubeconfigIntoPiecesToMask(input),
    ...findCredentialsInFile(text),
    ...findCredentialsInText(text),
  ];
  // Node's decoder skips quotes and whitespace, but would decode a heading. UTF-16 has a zero byte in each character.
  const bytes = Buffer.from(text.replace(/^\W*[a-z]{1,11}\r?\n/, ''), 'base64');
  const decoded = bytes.toString('latin1').replaceAll('\0', '');
  const isText = decoded !== '' && !/[^\P{Cc}\s]/u.test(decoded.slice(0, 100));
  return isText ? [...secrets, ...listKubeconfigSecrets(decoded)] : secrets;
};

const isTokenLikePath = (path: string): boolean => {
  const isPathList =
    PATH_START.test(path) && path.split(/[\\/:;]/).every((name) => name.length <= MAX_FILE_NAME_LENGTH);
  return TOKEN_LIKE_TEXT.test(path) && !isPathList && !path.split(/[-_]/).every((word) => FILE_NAME_WORD.test(word));
};

/**
 * Splits a kubeconfig into the pieces to mask: each line, and each long run of characters without a separator. The runs
 * are needed because a damaged kubeconfig may be printed with different line breaks, and the GitHub runner masks line
 * by line. A line that is one short word, such as the heading `kubeconfig`, would garble the error, and is left out.
 */
const splitKubeconfigIntoPiecesToMask = (text: string): readonly string[] => [
  ...text.split('\n').filter((line) => !/^[a-z]{1,11}\r?$/.test(line)),
  ...listLongUnbrokenSubstrings(text),
];

const listLongUnbrokenSubstrings = (text: string): readonly string[] =>
  text.split(/\\[nr]|[\s"',{}[\]\\]+/).filter((piece) => piece.length >= MIN_FRAGMENT_LENGTH);

/**
 * Lists the lines of a long kubeconfig value, such as a token, that YAML has wrapped, so that each can be masked. Each
 * piece is either alone on its line or followed by a backslash.
 */
const listLinesOfWrappedYamlValues = (text: string): readonly string[] =>
  text.split('\n').flatMap((line) => {
    const match = /^\s*["']?([\w+/=.-]{32,})["'\\]*\s*$|(?<![\w+/=.-])([\w+/=.-]{32,})\\\s*$/.exec(line);
    return match?.[1] ?? match?.[2] ?? [];
  });

/** Parses all YAML documents in the text. Returns null if any of them is invalid or is a scalar. */
const parseYamlObjects = (text: string): readonly object[] | null => {
  try {
    // Parser warnings are turned off, because they would print parts of the kubeconfig to the log.
    const options = { merge: true, uniqueKeys: false, prettyErrors: false, logLevel: 'error' } as const;
    const values = [...parseAllDocuments(text, options)].map((document): unknown =>
      document.errors.length > 0 ? null : document.toJS(),
    );
    return values.every((value) => typeof value === 'object' && value !== null) ? values : null;
  } catch {
    return null;
  }
};
