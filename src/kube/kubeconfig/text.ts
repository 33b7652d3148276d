/**
 * Classifies the kubeconfig input. Masking and the loader must agree, or credentials that one of them treats as a path
 * would be printed.
 */
export type KubeconfigText =
  | { readonly kind: 'path'; readonly path: string }
  /** YAML or JSON, taken out of whatever it was wrapped in. */
  | { readonly kind: 'content'; readonly text: string }
  /** `why`: what was probably done to it, in words that quote nothing. */
  | { readonly kind: 'damaged'; readonly why: string };

/** Base64 in quotes in a JSON string, and some to spare. */
const DEEPEST = 6;
/** PATH_MAX of Linux. */
const LONGEST_PATH = 4_096;
/** Shorter ones are names of files: `kubeconfig-production-eu-west-1`. */
const SHORTEST_OPAQUE = 80;
const BASE64 = /^[\w+/-]{16,}={0,2}$/;
/** What a provider's command prints above the base64 without `--no-headers`: https://github.com/linode/linode-cli/issues/247 */
const HEADING = /^kubeconfig[ \t]*\r?\n/i;
/** A key of a kubeconfig, with what follows it in YAML, in JSON, and in either with backslashes. */
const KEY =
  /(?<![\w./-])(?:apiVersion|kind|clusters|contexts|users|current-context|preferences)(?:\\?["']\s*:|:(?=[\s[{\\]))/;

export const kubeconfigText = (given: string): KubeconfigText => read(given, 0);

/**
 * Decodes a text file; null if it is binary. PowerShell writes UTF-16, with or without a byte-order mark. Characters
 * in legacy encodings are replaced, since they only occur in comments and folder names.
 */
export const decodedText = (bytes: Uint8Array): string | null => {
  const text = new TextDecoder(encodingOf(bytes)).decode(bytes);
  // Control characters other than whitespace indicate binary data.
  return /[^\P{Cc}\s]/u.test(text) ? null : text;
};

/** By the byte-order mark, or by the zero beside a first letter of ASCII. */
export const encodingOf = (bytes: Uint8Array): string => {
  const [first, second] = bytes;
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be';
  return (first === 0xff && second === 0xfe) || (second === 0 && first !== 0) ? 'utf-16le' : 'utf-8';
};

const read = (given: string, depth: number): KubeconfigText => {
  const text = given.replace(/^\uFEFF/, '').trim();
  if (depth < DEEPEST) {
    const quoted = withoutQuotes(text) ?? withoutHeredoc(text) ?? withoutEscapes(text);
    if (quoted !== null) return read(quoted, depth + 1);
    const decoded = fromBase64(text.replace(HEADING, ''));
    const inner = decoded === null ? null : read(decoded, depth + 1);
    if (inner !== null && inner.kind !== 'path') return inner;
  }
  const why = damage(text);
  if (why !== null) return { kind: 'damaged', why };
  const isContent = text.includes('\n') || text.startsWith('{');
  return isContent ? { kind: 'content', text: withEvenIndent(text) } : { kind: 'path', path: text };
};

/** Quotes round the whole, as in a shell, in JSON, or as `printf %q` writes them; not those of a key that comes first. */
const withoutQuotes = (text: string): string | null => {
  const found = /^\$?(["'`])([\s\S]*)\1$/.exec(text);
  if (found === null || /^(["'])[\w-]+\1\s*:/.test(text)) return null;
  return (text.startsWith('"') ? jsonString(text) : null) ?? found[2] ?? null;
};

/** As `terraform output` prints a text of several lines without `-raw`: https://github.com/ovh/terraform-provider-ovh/issues/487. */
const withoutHeredoc = (text: string): string | null =>
  /^<<[-~]?(\w{1,20})\r?\n([\s\S]*)\n\s*\1$/.exec(text)?.[2] ?? null;

const jsonString = (text: string): string | null => {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'string' ? value : null;
  } catch {
    return null;
  }
};

/** Newlines and quotes written out as `\n` and `\"`. In JSON that stands as it should they belong to its strings. */
const withoutEscapes = (text: string): string | null => {
  if (text.includes('\n') || !KEY.test(text)) return null;
  const isEscaped = text.startsWith('{') ? /^\{\s*\\/.test(text) : /\\[nr]/.test(text);
  return isEscaped ? text.replaceAll(/\\(.)/g, (_, letter: string) => ESCAPES[letter] ?? letter) : null;
};

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '', t: '\t' };

/** Wrapped at any width, by newlines, spaces or `\n`. A `%` at the end is the mark of a shell for a missing newline. */
const fromBase64 = (text: string): string | null => {
  const compact = text.replaceAll(/\\[nr]|\s/g, '').replace(/%$/, '');
  const isOne = BASE64.test(compact) && !(/[+/]/.test(compact) && /[-_]/.test(compact));
  const decoded = isOne ? decodedText(Buffer.from(compact, 'base64')) : null;
  // The name of a file can be base64 of something too, but not of a kubeconfig.
  return decoded !== null && (KEY.test(decoded) || BASE64.test(decoded.replaceAll(/\s/g, ''))) ? decoded : null;
};

const damage = (text: string): string | null => {
  if (text.startsWith('-----BEGIN')) return 'it is a certificate or key, not a full kubeconfig';
  if (/^\{\s*(?:apiVersion|kind):\w/.test(text)) return 'its JSON quotes were stripped, probably by a shell';
  if (text.includes('\n') || text.startsWith('{')) return null;
  if (KEY.test(text)) return 'its line breaks were lost, probably through an unquoted shell variable';
  if (/^eyJ[\w-]+\.[\w-]+\./.test(text)) return 'it is a bare token, not a full kubeconfig';
  const compact = text.replaceAll(/\s/g, '');
  const isPathLike = text.includes('/') && !/[+=]/.test(text);
  if (BASE64.test(compact) && compact.length >= SHORTEST_OPAQUE && !isPathLike) {
    return 'it looks like base64, but does not decode to a complete kubeconfig';
  }
  return text.length > LONGEST_PATH ? 'it is not a kubeconfig, and is too long to be a path' : null;
};

/** Whoever trims an indented text takes the indent of its first line only. */
const withEvenIndent = (text: string): string => {
  const [first = '', ...rest] = text.split('\n');
  if (!/^(?:apiVersion|kind|clusters|contexts|users|current-context):/.test(first)) return text;
  const indents = rest.filter((line) => line.trim() !== '').map((line) => line.search(/\S/));
  const indent = Math.min(...indents);
  return indent > 0 && Number.isFinite(indent) ? [first, ...rest.map((line) => line.slice(indent))].join('\n') : text;
};
