import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, join, relative, sep } from 'node:path';
import { decodeText } from '../../../base/util/decode-text.ts';
import { ok, type Result } from '../../../base/util/units.ts';

const DEFAULT_MAX_FILE_KIB = 256;

export type WorkspaceFile =
  | { readonly kind: 'read'; readonly text: string }
  | { readonly kind: 'missing' }
  | { readonly kind: 'refused'; readonly why: string; readonly isTooLarge?: true };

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
    };
  if (!stat.isFile()) return { kind: 'refused', why: `\`${path}\` is not a file` };
  if (stat.size > limitKib * 1024)
    return { kind: 'refused', why: `\`${path}\` is larger than ${limitKib} KiB`, isTooLarge: true };
  const text = decodeUserFile(readFileSync(fullPath));
  return text.ok ? { kind: 'read', text: text.value } : { kind: 'refused', why: `\`${path}\` ${text.problem}` };
};

/**
 * Decodes a file that may be YAML. A lone carriage return becomes a newline, because the YAML parser does not treat it
 * as a line ending. A comment on the first line would otherwise hide the whole file.
 */
export const decodeUserFile = (bytes: Uint8Array): Result<string, string> => {
  const text = decodeText(bytes);
  return text.ok ? ok(text.value.replace(/\r(?!\n)/g, '\n')) : text;
};
