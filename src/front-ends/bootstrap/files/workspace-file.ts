import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, join, posix, relative, sep } from 'node:path';
import { detectTextEncoding } from '../../../base/kubeconfig/text.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';

const DEFAULT_MAX_FILE_KIB = 256;

export type WorkspaceFile =
  | { readonly kind: 'read'; readonly text: string }
  | { readonly kind: 'missing' }
  | { readonly kind: 'refused'; readonly why: string; readonly inside?: readonly string[] };

/** The file names are only used for a hint in an error message, so a folder that cannot be listed counts as empty. */
const listYamlFileNames = (folder: string): readonly string[] => {
  try {
    return readdirSync(folder).filter((name) => /\.ya?ml$/i.test(name));
  } catch {
    return [];
  }
};

/** Returns true if an existing path is the workspace or is inside it, after symlinks are resolved. */
export const isInsideWorkspace = (workspace: string, fullPath: string): boolean => {
  const relativePath = relative(realpathSync(workspace), realpathSync(fullPath));
  return relativePath.split(sep)[0] !== '..' && !isAbsolute(relativePath);
};

/**
 * Reads a file from the checked-out repository. Symlinks are followed, but their target must also be inside the
 * workspace.
 */
export const readWorkspaceFile = (workspace: string, path: string, limitKib = DEFAULT_MAX_FILE_KIB): WorkspaceFile => {
  const fullPath = join(workspace, path);
  if (!existsSync(fullPath)) return { kind: 'missing' };
  if (!isInsideWorkspace(workspace, fullPath)) return { kind: 'refused', why: `\`${path}\` is outside the workspace` };
  const stat = statSync(fullPath);
  if (stat.isDirectory())
    return {
      kind: 'refused',
      why: `\`${path}\` is a directory. Specify one file in it, or a file with the output of \`kustomize build\``,
      inside: listYamlFileNames(fullPath).map((name) => posix.join(path, name)),
    };
  if (!stat.isFile()) return { kind: 'refused', why: `\`${path}\` is not a file` };
  if (stat.size > limitKib * 1024) return { kind: 'refused', why: `\`${path}\` is larger than ${limitKib} KiB` };
  const text = decodeUserFile(readFileSync(fullPath));
  return text.ok ? { kind: 'read', text: text.value } : { kind: 'refused', why: `\`${path}\` ${text.problem}` };
};

/**
 * Decodes a user's file as UTF-8 or UTF-16. Other encodings are rejected, because a non-ASCII letter would reach the
 * cluster as `�`. The error is a sentence fragment that does not quote the file.
 *
 * In Windows PowerShell 5.1, `>` writes UTF-16 and `Set-Content` writes the ANSI code page:
 * https://learn.microsoft.com/powershell/module/microsoft.powershell.core/about/about_character_encoding
 */
export const decodeUserFile = (bytes: Uint8Array): Result<string, string> => {
  const encoding = detectTextEncoding(bytes);
  try {
    // A lone carriage return is converted to a newline, because the YAML parser does not treat it as a line ending. A
    // comment on the first line would otherwise hide the whole file.
    return ok(new TextDecoder(encoding, { fatal: true }).decode(bytes).replace(/\r(?!\n)/g, '\n'));
  } catch {
    const lineHint =
      encoding === 'utf-8' ? ` (line ${findFirstNonUtf8Line(bytes)} has a character in another encoding)` : '';
    return problem(`is not UTF-8${lineHint}. Save it as UTF-8, in PowerShell with \`-Encoding utf8\``);
  }
};

/** Each line can be validated separately, because the newline byte never occurs inside a multi-byte UTF-8 character. */
const findFirstNonUtf8Line = (bytes: Uint8Array): number =>
  splitBytesIntoLines(bytes).findIndex((line) => !isUtf8(line)) + 1;

const splitBytesIntoLines = (bytes: Uint8Array): readonly Uint8Array[] => {
  const lines: Uint8Array[] = [];
  let start = 0;
  for (let end = bytes.indexOf(10); end >= 0; end = bytes.indexOf(10, start)) {
    lines.push(bytes.subarray(start, end));
    start = end + 1;
  }
  return [...lines, bytes.subarray(start)];
};

const isUtf8 = (bytes: Uint8Array): boolean => {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
};
