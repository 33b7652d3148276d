/**
 * The `kubeconfig` input, classified as a path, as a kubeconfig's content, or as unusable. Secret masking and
 * kubeconfig loading share this classification, because content that is mistaken for a path could have its credentials
 * printed.
 */
export type KubeconfigText =
  | { readonly kind: 'path'; readonly path: string }
  /** The kubeconfig as YAML or JSON, with any quotes, escapes or base64 encoding removed. */
  | { readonly kind: 'content'; readonly text: string }
  /** The input is unusable. `why` describes the likely cause without quoting the input. */
  | { readonly kind: 'damaged'; readonly why: string };

/**
 * The most layers of quoting, escaping or base64 that are removed from the `kubeconfig` input. It is enough for base64
 * in quotes in a JSON string, with a margin.
 */
const MAX_UNWRAP_DEPTH = 6;
/** The longest path that Linux allows (PATH_MAX). */
const MAX_PATH_LENGTH = 4_096;
/**
 * A `kubeconfig` input of base64 characters must be at least this long to count as encoded content. A shorter one is
 * taken as a file name, such as `kubeconfig-production-eu-west-1`.
 */
const MIN_BASE64_CONTENT_LENGTH = 80;
const BASE64 = /^[\w+/-]{16,}={0,2}$/;
/**
 * Matches the heading that linode-cli prints above the base64 kubeconfig unless `--no-headers` is set:
 * https://github.com/linode/linode-cli/issues/247
 */
const TABLE_HEADING = /^kubeconfig[ \t]*\r?\n/i;
/** Matches a top-level kubeconfig key and its colon, in YAML or JSON, with or without backslash escapes. */
const KUBECONFIG_KEY =
  /(?<![\w./-])(?:apiVersion|kind|clusters|contexts|users|current-context|preferences)(?:\\?["']\s*:|:(?=[\s[{\\]))/;

export const classifyKubeconfigInput = (input: string): KubeconfigText => unwrapKubeconfigInput(input, 0);

/**
 * Decodes a text file, or returns null if it is binary. PowerShell writes UTF-16, with or without a byte-order mark.
 * Characters in legacy encodings are replaced, because they occur only in comments and folder names.
 */
export const decodeTextFile = (bytes: Uint8Array): string | null => {
  const text = new TextDecoder(detectTextEncoding(bytes)).decode(bytes);
  // Control characters other than whitespace indicate binary data.
  return /[^\P{Cc}\s]/u.test(text) ? null : text;
};

/** Detects UTF-16 by its byte-order mark, or by the zero byte next to an ASCII first character. */
export const detectTextEncoding = (bytes: Uint8Array): string => {
  const [first, second] = bytes;
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be';
  return (first === 0xff && second === 0xfe) || (second === 0 && first !== 0) ? 'utf-16le' : 'utf-8';
};

const unwrapKubeconfigInput = (input: string, depth: number): KubeconfigText => {
  const text = input.replace(/^\uFEFF/, '').trim();
  if (depth < MAX_UNWRAP_DEPTH) {
    const unwrapped = unwrapQuotes(text) ?? unwrapHeredoc(text) ?? decodeBackslashEscapes(text);
    if (unwrapped !== null) return unwrapKubeconfigInput(unwrapped, depth + 1);
    const decoded = decodeBase64Kubeconfig(text.replace(TABLE_HEADING, ''));
    const decodedResult = decoded === null ? null : unwrapKubeconfigInput(decoded, depth + 1);
    if (decodedResult !== null && decodedResult.kind !== 'path') return decodedResult;
  }
  const why = describeKubeconfigDamage(text);
  if (why !== null) return { kind: 'damaged', why };
  const isContent = text.includes('\n') || text.startsWith('{');
  return isContent ? { kind: 'content', text: fixTrimmedIndentation(text) } : { kind: 'path', path: text };
};

/**
 * Removes quotes around the whole text, as a shell, JSON or `printf %q` writes them. The quotes of a leading YAML key
 * are kept.
 */
const unwrapQuotes = (text: string): string | null => {
  const match = /^\$?(["'`])([\s\S]*)\1$/.exec(text);
  if (match === null || /^(["'])[\w-]+\1\s*:/.test(text)) return null;
  return (text.startsWith('"') ? parseJsonString(text) : null) ?? match[2] ?? null;
};

/**
 * Without `-raw`, `terraform output` prints a multi-line value as a heredoc:
 * https://github.com/ovh/terraform-provider-ovh/issues/487
 */
const unwrapHeredoc = (text: string): string | null =>
  /^<<[-~]?(\w{1,20})\r?\n([\s\S]*)\n\s*\1$/.exec(text)?.[2] ?? null;

const parseJsonString = (text: string): string | null => {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'string' ? value : null;
  } catch {
    return null;
  }
};

/**
 * Decodes backslash-escaped newlines and quotes. Valid JSON is left alone, because its escapes belong to its strings.
 */
const decodeBackslashEscapes = (text: string): string | null => {
  if (text.includes('\n') || !KUBECONFIG_KEY.test(text)) return null;
  const isEscaped = text.startsWith('{') ? /^\{\s*\\/.test(text) : /\\[nr]/.test(text);
  return isEscaped ? text.replaceAll(/\\(.)/g, (_, letter: string) => ESCAPES[letter] ?? letter) : null;
};

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '', t: '\t' };

/**
 * Decodes a base64 kubeconfig, or returns null if the text is not one. Newlines, spaces and escaped newlines are
 * ignored. So is a trailing `%`, which a shell prints to mark a missing final newline.
 */
const decodeBase64Kubeconfig = (text: string): string | null => {
  const compact = text.replaceAll(/\\[nr]|\s/g, '').replace(/%$/, '');
  const isBase64 = BASE64.test(compact) && !(/[+/]/.test(compact) && /[-_]/.test(compact));
  const decoded = isBase64 ? decodeTextFile(Buffer.from(compact, 'base64')) : null;
  // A file name can also be valid base64, so the decoded text must look like a kubeconfig or like more base64.
  return decoded !== null && (KUBECONFIG_KEY.test(decoded) || BASE64.test(decoded.replaceAll(/\s/g, '')))
    ? decoded
    : null;
};

const describeKubeconfigDamage = (text: string): string | null => {
  if (text.startsWith('-----BEGIN')) return 'it is a certificate or key, not a full kubeconfig';
  if (/^\{\s*(?:apiVersion|kind):\w/.test(text)) return 'its JSON quotes were stripped, probably by a shell';
  if (text.includes('\n') || text.startsWith('{')) return null;
  if (KUBECONFIG_KEY.test(text)) return 'its line breaks were lost, probably through an unquoted shell variable';
  if (/^eyJ[\w-]+\.[\w-]+\./.test(text)) return 'it is a bare token, not a full kubeconfig';
  const compact = text.replaceAll(/\s/g, '');
  const isPathLike = text.includes('/') && !/[+=]/.test(text);
  if (BASE64.test(compact) && compact.length >= MIN_BASE64_CONTENT_LENGTH && !isPathLike) {
    return 'it looks like base64, but does not decode to a complete kubeconfig';
  }
  return text.length > MAX_PATH_LENGTH ? 'it is not a kubeconfig, and is too long to be a path' : null;
};

/**
 * Repairs an indented kubeconfig whose surrounding whitespace was trimmed. Trimming removes only the first line's
 * indentation, so the other lines are dedented to match.
 */
const fixTrimmedIndentation = (text: string): string => {
  const [first = '', ...rest] = text.split('\n');
  if (!/^(?:apiVersion|kind|clusters|contexts|users|current-context):/.test(first)) return text;
  const indents = rest.filter((line) => line.trim() !== '').map((line) => line.search(/\S/));
  const indent = Math.min(...indents);
  return indent > 0 && Number.isFinite(indent) ? [first, ...rest.map((line) => line.slice(indent))].join('\n') : text;
};
