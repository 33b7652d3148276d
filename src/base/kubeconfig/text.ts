import { decodeText } from '../util/decode-text.ts';

/**
 * The `kubeconfig` input, classified as a path, as a kubeconfig's content, or as unusable. Secret masking and
 * kubeconfig loading share this classification, because content that is mistaken for a path could have its credentials
 * printed.
 */
export type KubeconfigText =
  | { readonly kind: 'path'; readonly path: string }
  /** The kubeconfig as YAML or JSON. If the input is in base64, this is the decoded text. */
  | { readonly kind: 'content'; readonly text: string }
  /** The input is unusable. `why` describes the likely cause without quoting the input. */
  | { readonly kind: 'damaged'; readonly why: string };

/** The longest path that Linux allows (PATH_MAX). */
const MAX_PATH_LENGTH = 4_096;
/**
 * A text of base64 characters must be at least this long to count as damaged content. A shorter one is taken as a file
 * name, such as `kubeconfig-production-eu-west-1`.
 */
const MIN_BASE64_CONTENT_LENGTH = 80;
/** Matches a top-level kubeconfig key and its colon, in YAML or JSON. */
const KUBECONFIG_KEY =
  /(?<![\w./-])(?:apiVersion|kind|clusters|contexts|users|current-context|preferences|extensions)(?:["']\s*:|:(?=[\s[{\\]))/;

/** No path or kubeconfig matches one of these patterns. */
const DAMAGED_FORMS: readonly (readonly [pattern: RegExp, why: string])[] = [
  [/^-----BEGIN/, 'it is a certificate or key, not a full kubeconfig'],
  [/^eyJ[\w-]+\.[\w-]+\./, 'it is a bare token, not a full kubeconfig'],
  // https://github.com/ovh/terraform-provider-ovh/issues/487
  [/^<<[-~]?\w/, 'it is wrapped in the markers that `terraform output` prints without `-raw`'],
  [/^\$?(["'])(?![\w-]+\1\s*:).*\1$/s, 'it is wrapped in quotes'],
  [/^\{\s*\\/, 'its JSON is escaped with backslashes'],
  [/^\{\s*[\w-]+:\w/, 'its JSON quotes were stripped, probably by a shell'],
];

export const classifyKubeconfigInput = (input: string): KubeconfigText => {
  const text = input.trim();
  const decoded = decodeBase64Kubeconfig(text);
  const why = describeKubeconfigDamage(decoded ?? text);
  if (why !== null) return { kind: 'damaged', why };
  if (decoded !== null) return { kind: 'content', text: decoded };
  if (text.includes('\n') || text.startsWith('{') || KUBECONFIG_KEY.test(text))
    return { kind: 'content', text: fixTrimmedIndentation(text) };
  return text.length > MAX_PATH_LENGTH
    ? { kind: 'damaged', why: 'it is not a kubeconfig, and is too long to be a path' }
    : { kind: 'path', path: text };
};

/** Returns null if the text is not a kubeconfig in base64. `base64` wraps its lines, so whitespace is ignored. */
const decodeBase64Kubeconfig = (text: string): string | null => {
  if (!/^[A-Za-z0-9+/=\s]+$/.test(text)) return null;
  const decoded = decodeText(Buffer.from(text, 'base64'));
  // A file name can also be valid base64, so the decoded text must look like a kubeconfig.
  return decoded.ok && KUBECONFIG_KEY.test(decoded.value) ? decoded.value : null;
};

/** Explains why a text cannot be a kubeconfig in YAML or JSON, without quoting it. Returns null if it may be one. */
export const describeKubeconfigDamage = (content: string): string | null => {
  const text = content.trim();
  const why = DAMAGED_FORMS.find(([pattern]) => pattern.test(text))?.[1];
  if (why !== undefined) return why;
  if (decodeBase64Kubeconfig(text) !== null) return 'it is still in base64';
  const compact = text.replaceAll(/\\[nr]|\s/g, '');
  const isPathLike = text.includes('/') && !/[+=]/.test(text);
  return /^[\w+/-]+=*%?$/.test(compact) && compact.length >= MIN_BASE64_CONTENT_LENGTH && !isPathLike
    ? 'it looks like base64, but does not decode to a kubeconfig in UTF-8. Encode the whole file once, and add nothing'
    : null;
};

/** Explains why a kubeconfig that is not valid YAML has only one line. Returns null for any other text. */
export const describeLostLineBreaks = (text: string): string | null => {
  if (/^\s*\{|\n/.test(text.trim()) || !KUBECONFIG_KEY.test(text)) return null;
  return /\\[nr]/.test(text)
    ? 'its line breaks are written as `\\n`'
    : 'its line breaks were lost, probably through an unquoted shell variable';
};

/**
 * Inputs are trimmed, which removes the indentation of only the first line. A kubeconfig that is indented as a whole is
 * valid YAML, so the other lines are dedented to match.
 */
const fixTrimmedIndentation = (text: string): string => {
  if (text.search(KUBECONFIG_KEY) !== 0) return text;
  const [first = '', ...rest] = text.split('\n');
  const indents = rest.filter((line) => line.trim() !== '').map((line) => /^ */.exec(line)?.[0].length ?? 0);
  const indent = indents.reduce((least, next) => Math.min(least, next), Number.POSITIVE_INFINITY);
  return [first, ...rest.map((line) => line.slice(indent))].join('\n');
};
