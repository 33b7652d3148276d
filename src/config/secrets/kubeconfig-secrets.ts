import { parseAllDocuments } from 'yaml';
import { credentialsIn } from '../../kube/kubeconfig/credentials.ts';
import { kubeconfigText } from '../../kube/kubeconfig/text.ts';

/** Long enough to be a credential, or a piece of one, in a text that cannot be understood. */
const SHORTEST_PIECE = 12;
/** No path that anybody would print, and perhaps a token in the place of one. */
const OPAQUE = /^[\w~+=-]{20,}$|^.{400,}$/;
/** Where a path begins, or a list of several. */
const PATHS = /^(?:[~.$/\\]|[a-z]:[\\/])/i;
/** NAME_MAX of Linux. */
const LONGEST_NAME = 255;
/** Of a file's name: `kubeconfig-checkout-2`. */
const WORD = /^(?:[a-z]{0,15}\d{0,4}|\d{0,14})$/i;

/**
 * The values to mask in an inline kubeconfig. For plain text, even in quotes, these are its credentials, plus the
 * whole value if it is one line; its names and URLs appear in every report. An encoded or damaged kubeconfig is also
 * masked whole.
 */
export const kubeconfigSecrets = (given: string): readonly string[] => {
  const found = kubeconfigText(given);
  if (found.kind === 'path') return isOpaque(found.path) ? [found.path] : [];
  const documents = found.kind === 'damaged' ? null : parsed(found.text);
  if (found.kind === 'damaged' || documents === null) return piecesOf(given);
  const outside = isWithin(found.text, given) ? [given].filter((text) => !text.includes('\n')) : piecesOf(given);
  const credentials = documents.flatMap((document) => credentialsIn(document));
  return [...outside, ...credentials, ...credentials.flatMap(longPieces), ...continued(found.text)];
};

/** Whether the text is an unencoded kubeconfig, which consists mostly of names and URLs. */
export const isPlainKubeconfig = (given: string): boolean => {
  const found = kubeconfigText(given);
  return found.kind === 'content' && isWithin(found.text, given);
};

/** Whatever quotes, backslashes and line breaks were put around and into it. */
const isWithin = (text: string, given: string): boolean => withoutMarks(given).includes(withoutMarks(text));

const withoutMarks = (text: string): string => text.replaceAll(/\\+[nrt]|[\\"'`\s]/g, '');

const isOpaque = (path: string): boolean => {
  const isList = PATHS.test(path) && path.split(/[\\/:;]/).every((name) => name.length <= LONGEST_NAME);
  return OPAQUE.test(path) && !isList && !path.split(/[-_]/).every((word) => WORD.test(word));
};

/** The runner masks line by line, and whoever prints a damaged text may break it elsewhere. */
const piecesOf = (text: string): readonly string[] => [...text.split('\n'), ...longPieces(text)];

const longPieces = (text: string): readonly string[] =>
  text.split(/\\[nr]|[\s"',{}[\]\\]+/).filter((piece) => piece.length >= SHORTEST_PIECE);

/** Lines of a long value that YAML puts together: alone on a line, or before a backslash at its end. */
const continued = (text: string): readonly string[] =>
  text.split('\n').flatMap((line) => {
    const found = /^\s*["']?([\w+/=.-]{32,})["'\\]*\s*$|(?<![\w+/=.-])([\w+/=.-]{32,})\\\s*$/.exec(line);
    return found?.[1] ?? found?.[2] ?? [];
  });

/** null: not YAML, or no mapping. */
const parsed = (text: string): readonly object[] | null => {
  try {
    // A warning would quote the text in the log.
    const options = { merge: true, uniqueKeys: false, prettyErrors: false, logLevel: 'error' } as const;
    const values = [...parseAllDocuments(text, options)].map((document): unknown =>
      document.errors.length > 0 ? null : document.toJS(),
    );
    return values.every((value) => typeof value === 'object' && value !== null) ? values : null;
  } catch {
    return null;
  }
};
